"""The fields in which two states of an object differ."""

from typing import Any

import pytest

from crdkit.apimachinery.meta.paths import format_path
from crdkit.apimachinery.meta.types import ABSENT
from crdkit.apiserver.trace.differences import differences


def found(old: dict[str, Any], new: dict[str, Any]) -> list[tuple[str, Any, Any]]:
    return [(format_path(path), before, after) for path, before, after in differences(old, new)]


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        ({"a": 1}, {"a": True}, [("a", 1, True)]),
        ({}, {"a": {"b": 1, "c": {}}}, [("a.b", ABSENT, 1), ("a.c", ABSENT, {})]),
        ({"a": {"b": 1}}, {"a": "text"}, [("a", {"b": 1}, "text")]),
        ({"a": [1, 2]}, {"a": [1]}, [("a", [1, 2], [1])]),
        ({"a": [{"b": 1}]}, {"a": [{"b": 2}]}, [("a[0].b", 1, 2)]),
        ({"a": [{"type": "x"}, {"type": "y", "b": 1}]}, {"a": [{"type": "x"}, {"type": "y"}]}, [("a[y].b", 1, ABSENT)]),
        ({"metadata": {"resourceVersion": "1", "uid": "a"}}, {"metadata": {"resourceVersion": "2"}}, []),
    ],
)
def test_differences(old: dict[str, Any], new: dict[str, Any], expected: list[tuple[str, Any, Any]]) -> None:
    assert found(old, new) == expected


def test_new_order_of_named_items_is_a_difference() -> None:
    items = [{"name": "a"}, {"name": "b"}]
    assert found({"env": items}, {"env": items[::-1]}) == [("env", items, items[::-1])]


def test_large_or_deep_value_is_reported_as_a_whole() -> None:
    assert len(found({}, {"data": {str(number): number for number in range(5000)}})) == 1
    deep: Any = 1
    for _ in range(500):
        deep = {"a": deep}
    assert [path for path, _, _ in found({}, deep)] == [".".join("a" * 12)]


def test_equal_values_that_are_too_deep_to_encode_do_not_differ() -> None:
    first: Any = 1
    second: Any = 1
    for _ in range(300):
        first, second = [first], [second]
    assert found({"a": first, "b": 1}, {"a": second, "b": 2}) == [("b", 1, 2)]
