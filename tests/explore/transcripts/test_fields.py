"""The fields of an object, and patches of a single one."""

import pytest

from crdkit.apimachinery.meta.paths import format_path, parse
from crdkit.explore.transcripts.fields import changed_paths, flatten, json_patch


@pytest.mark.parametrize(
    ("stored", "wanted", "field", "patch"),
    [
        ({"a": [{"b": 1, "c": 2}]}, {"a": [{"b": 3}]}, "a[0].b", {"op": "replace", "path": "/a/0/b", "value": 3}),
        ({"a": {}}, {"a": {"b": {"c": 1}}}, "a.b.c", {"op": "add", "path": "/a/b", "value": {"c": 1}}),
        ({"a": {"b": {"c": 1}}}, {"a": {}}, "a.b.c", {"op": "remove", "path": "/a/b"}),
        ({"a": [1, 2]}, {"a": [1]}, "a[1]", {"op": "remove", "path": "/a/1"}),
        ({"a": [1]}, {"a": [1, 2]}, "a[1]", {"op": "add", "path": "/a/1", "value": 2}),
        ({"a": None}, {"a": {"b": 1}}, "a.b", {"op": "replace", "path": "/a", "value": {"b": 1}}),
        ({}, {"x/y~": 1}, "['x/y~']", {"op": "add", "path": "/x~1y~0", "value": 1}),
    ],
)
def test_a_patch_touches_one_field(stored: dict, wanted: dict, field: str, patch: dict) -> None:
    assert json_patch(stored, wanted, parse(field)) == [patch]


def test_a_field_that_is_already_absent_needs_no_patch() -> None:
    assert json_patch({"a": {}}, {"a": {}}, parse("a.b")) == []


def test_a_path_names_a_list_item_by_its_name_or_else_by_its_index() -> None:
    spec = {"a.b": 1, "ports": [{"name": "0"}], "rules": [{}], "class": "", "selector": {}, "none": None, "map": {}}
    assert list(map(format_path, flatten({"spec": spec}))) == [
        "spec[a.b]",
        'spec.ports["0"].name',
        "spec.rules[0]",
        "spec.class",
        "spec.selector",
    ]


def test_paths_with_names_and_with_indexes_can_be_sorted() -> None:
    named = flatten({"ports": [{"name": "a"}]})
    unnamed = flatten({"ports": [{"port": 1}]})
    assert list(map(format_path, changed_paths(named, unnamed))) == ["ports[0].port", "ports[a].name"]
