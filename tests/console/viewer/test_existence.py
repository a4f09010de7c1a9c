"""What the viewer says about the creation, the deletion and the existence of an object."""

import pytest

from crdkit.console.viewer import existence
from crdkit.console.viewer.objects import ObjectIndex
from crdkit.testing.traces.index import Index
from tests.support.console.traces import END, SECTION, change, parse_section, request

ALICE = "kubectl (alice)"
UNCHANGED = "Nobody has created, changed or deleted it since the trace began."
UNKNOWN = "No response shows whether it existed."
TERMINATING = {"deletionTimestamp": "2030-01-01T00:00:00Z", "finalizers": ["a.test/b"]}


def describe(*lines: dict) -> list[str]:
    section = parse_section(lines)
    obj = ObjectIndex(section).by_id["configmaps/default/a"]
    return [
        existence.state_of(obj, section),
        *(statement.text for statement in existence.statements(obj, Index(section))),
    ]


CASES = {
    "collected": (
        [change("create", "a", 1), change("delete", "a", 2, manager="gc", user="system", reason="its owner is gone")],
        ["Deleted", f"Created by {ALICE}.", "Deleted by gc (system), because its owner is gone."],
    ),
    "terminating": (
        [change("create", "a", 1), change("update", "a", 2, TERMINATING), change("update", "a", 3, TERMINATING)],
        [
            "Terminating",
            f"Created by {ALICE}.",
            f"Marked for deletion by {ALICE}.",
            "It still waited for these finalizers at the end: a.test/b.",
        ],
    ),
    "older than the section": (
        [change("delete", "a", 2, verb="patch", previous={"metadata": TERMINATING})],
        [
            "Deleted",
            "It existed before its first change in this section, which does not show who created it.",
            f"Finalized by {ALICE}.",
        ],
    ),
    "thinned out": (
        [change("create", "a", 1, resource="", user="", manager=""), change("update", "a", 9, repeats=7)],
        [
            "Exists",
            "Created by an unknown writer.",
            "The trace has only counted 7 of its changes, which may have deleted or created it.",
            "It still existed at the end.",
        ],
    ),
    "unchanged": (
        [change("", "a", 0, type="object")],
        ["Exists", UNCHANGED, "It still existed at the end."],
    ),
    "stored by another server": (
        [request("create", "a", 201, manager="")],
        ["Unknown", UNKNOWN, "This section has no change of it, but an extension API server stores this resource."],
    ),
    "after a reset": (
        [{"type": "note", "category": "reset"}, request("get", "a", 404)],
        [
            "Not found",
            f"It did not exist when {ALICE} asked for it.",
            "Nobody has created, changed or deleted it since the server was reset.",
        ],
    ),
    "only read": (
        [request("get", "a")],
        ["Exists", f"It existed when {ALICE} sent a request to get it.", UNCHANGED],
    ),
    "not found": (
        [request("get", "a", 404), request("patch", "a", 404, repeats=2)],
        ["Not found", f"It did not exist when {ALICE} asked for it. 4 requests for it got a 404.", UNCHANGED],
    ),
    "missing namespace": (
        [request("create", "a", 404)],
        ["Unknown", f"A request of {ALICE} to create it was rejected with 404.", UNKNOWN, UNCHANGED],
    ),
    "dry run, watch and injected fault": (
        [request("create", "a", 201), request("watch", "a"), request("get", "a", 404, fault="404")],
        ["Unknown", UNKNOWN, UNCHANGED],
    ),
}


@pytest.mark.parametrize(("lines", "expected"), CASES.values(), ids=CASES)
def test_statements(lines, expected) -> None:
    assert describe(SECTION, *lines, END) == expected


def test_incomplete_section_does_not_rule_out_a_creation() -> None:
    lookup = request("get", "a", 404)
    assert "lacks 5 old entries, which may include one" in describe(SECTION | {"omitted": 5}, lookup, END)[-1]
    assert "is cut off" in describe(SECTION, lookup)[-1]


def test_object_that_no_line_names_may_have_existed_earlier() -> None:
    assert existence.unnamed(Index(parse_section([SECTION, END]))) == f"{UNCHANGED} It may have existed before."


def test_many_creations_are_counted() -> None:
    changes = [change("delete" if revision % 2 else "create", "a", revision) for revision in range(2, 102)]
    statements = describe(SECTION, *changes, END)
    assert (len(statements), statements[4], statements[-1]) == (8, "94 more such steps follow.", f"Deleted by {ALICE}.")
