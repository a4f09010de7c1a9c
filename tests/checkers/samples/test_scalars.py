"""Other values for a field that has one."""

import pytest

from crdkit.apiextensions.schema.structural import Structural
from crdkit.checkers.samples import scalars

NO_SCHEMA = Structural()


@pytest.mark.parametrize(
    ("text", "changed"),
    [("v1", "v2"), ('{"user": "a"}', '{"user": "a-edited"}'), ("a: b\nc: d\n", "a: b\nc: d-edited\n")],
)
def test_a_changed_text_keeps_its_syntax(text: str, changed: str) -> None:
    assert scalars.changed_text(text) == changed


@pytest.mark.parametrize(
    ("value", "expected"),
    [
        (True, [False]),
        (3, [4, 2]),
        ("1Gi", ["2Gi"]),
        ("web", ["web-edited"]),
        ("Always", ["IfNotPresent"]),
        ("Fast", []),
    ],
)
def test_similar(value, expected):
    assert scalars.similar(value, NO_SCHEMA) == expected


def test_other_values_first_change_every_word_and_number():
    assert list(scalars.other_values("web1:80", NO_SCHEMA)) == ["aeb2:81", "web2:81", "web1:81"]


def test_other_values_change_one_scalar_at_a_time():
    schema = Structural(properties={"mode": Structural(enum=("a", "b"))})
    assert list(scalars.other_values({"mode": "a", "flags": [True]}, schema)) == [
        {"mode": "b", "flags": [True]},
        {"mode": "a", "flags": [False]},
    ]
