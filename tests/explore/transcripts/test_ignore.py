"""The entries of ``--ignore``."""

import pytest

from crdkit.apimachinery.meta.paths import METADATA, parse
from crdkit.checkers.manifests.parse.identity import GroupKind, ObjectKey
from crdkit.explore.transcripts.ignore import Ignore, entry_for
from crdkit.explore.transcripts.transcript import Line

KEY = ObjectKey(GroupKind("example.com", "Kite"), "default", "a")
PATH = parse("status.conditions[A].status")


@pytest.mark.parametrize(
    ("entry", "matches"),
    [
        ("Kite", True),
        ("Kite.example.com", True),
        ("Kite */a: status", True),
        ("*: status.conditions[A].s*", True),
        (entry_for(KEY, PATH), True),
        ("Kite.other.com", False),
        ("Kite default/b", False),
        ("Kite: spec", False),
        ("Log: *", False),
        ("edits:*", False),
    ],
)
def test_objects_and_fields(entry: str, matches: bool) -> None:
    assert Ignore([entry]).matches(KEY, PATH) is matches


@pytest.mark.parametrize(
    ("entry", "matches"),
    [
        ("edits:Kite/a:set:spec.a[0]", True),
        ("edits:Kite/a:set:spec['a'][0]", True),
        ("edits:*", True),
        ("edits:Kite/a", False),
        ("*", False),
        ("*: spec", False),
    ],
)
def test_histories(entry: str, matches: bool) -> None:
    assert Ignore([entry]).matches_history("edits:Kite/a:set:spec.a[0]") is matches


@pytest.mark.parametrize(("entry", "matches"), [("Log: *license*", True), ("Log: license", False), ("*", False)])
def test_lines_of_output(entry: str, matches: bool) -> None:
    assert Ignore([entry]).matches_line(Line(0, "ERROR no license")) is matches


@pytest.mark.parametrize("key", ["example.com/tier", "a: b", "0", "a]"])
def test_the_entry_for_a_key_matches_only_that_key(key: str) -> None:
    ignore = Ignore([entry_for(KEY, METADATA / "labels" / key)])
    assert not ignore.matches(KEY, METADATA / "labels" / "example")
    assert ignore.matches(KEY, METADATA / "labels" / key)
