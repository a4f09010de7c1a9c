"""Patches of a single field."""

from __future__ import annotations

import pytest

from crdkit.explore.traces import pointers


@pytest.mark.parametrize(
    ("stored", "wanted", "pointer", "patch"),
    [
        ({"a": [{"b": 1, "c": 2}]}, {"a": [{"b": 3}]}, "a 0 b", {"op": "replace", "path": "/a/0/b", "value": 3}),
        ({"a": {}}, {"a": {"b": {"c": 1}}}, "a b c", {"op": "add", "path": "/a/b", "value": {"c": 1}}),
        ({"a": {"b": {"c": 1}}}, {"a": {}}, "a b c", {"op": "remove", "path": "/a/b"}),
        ({"a": [1, 2]}, {"a": [1]}, "a 1", {"op": "remove", "path": "/a/1"}),
        ({"a": [1]}, {"a": [1, 2]}, "a 1", {"op": "add", "path": "/a/1", "value": 2}),
        ({"a": None}, {"a": {"b": 1}}, "a b", {"op": "replace", "path": "/a", "value": {"b": 1}}),
        ({}, {"x/y~": 1}, "x/y~", {"op": "add", "path": "/x~1y~0", "value": 1}),
    ],
)
def test_a_patch_touches_one_field(stored: dict, wanted: dict, pointer: str, patch: dict) -> None:
    assert pointers.json_patch(stored, wanted, tuple(pointer.split())) == [patch]


def test_a_field_that_is_already_absent_needs_no_patch() -> None:
    assert pointers.json_patch({"a": {}}, {"a": {}}, ("a", "b")) == []


def test_a_replacement_leaves_the_original_alone() -> None:
    original = {"ports": [{"port": 1}]}
    assert pointers.replaced(original, ("ports", "0", "port"), 2) == {"ports": [{"port": 2}]}
    assert original == {"ports": [{"port": 1}]}
