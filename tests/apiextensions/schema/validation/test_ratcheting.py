"""Validation ratcheting on update."""

import pytest

from crdkit.apiextensions.schema.compiled import CompiledSchema
from crdkit.apimachinery.meta.version import V1_36
from tests.support.apiextensions.schemas import update_errors

ITEM = {"type": "object", "properties": {"name": {"type": "string"}, "size": {"type": "integer", "maximum": 5}}}
MAP_LIST = {"type": "array", "items": ITEM, "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["name"]}
TOO_BIG = "Invalid value: 9: {0} in body should be less than or equal to 5"


def test_unchanged_fields_are_not_validated() -> None:
    assert update_errors(ITEM, {"name": "a", "size": 9}, {"name": "b", "size": 9}) == []
    assert update_errors(ITEM, {"size": 8}, {"size": 9}) == ["spec.v.size: " + TOO_BIG.format("spec.v.size")]


def test_items_of_a_map_list_are_found_by_key() -> None:
    old = [{"name": "a", "size": 9}, {"name": "b", "size": 1}]
    assert update_errors(MAP_LIST, old, [{"name": "b", "size": 2}, {"name": "a", "size": 9}]) == []
    moved = [{"name": "c", "size": 9}]
    assert update_errors(MAP_LIST, old, moved) == ["spec.v[0].size: " + TOO_BIG.format("spec.v[0].size")]


def test_other_lists_are_compared_as_a_whole() -> None:
    atomic = {"type": "array", "items": ITEM}
    assert update_errors(atomic, [{"size": 9}], [{"size": 9}]) == []
    assert update_errors(atomic, [{"size": 9}], [{"size": 9}, {}]) == [
        "spec.v[0].size: " + TOO_BIG.format("spec.v[0].size")
    ]


def test_junctors_are_revalidated_if_anything_changed() -> None:
    field = {**ITEM, "allOf": [{"properties": {"size": {"maximum": 7}}}]}
    changed = {"name": "b", "size": 9}
    assert update_errors(field, {"name": "a", "size": 9}, changed) == [
        "spec.v.size: Invalid value: 9: spec.v.size in body should be less than or equal to 7",
        '<nil>: Invalid value: "": "spec.v" must validate all the schemas (allOf). None validated',
    ]


def test_duplicates_are_allowed_if_the_old_list_had_any() -> None:
    field = {"type": "array", "items": {"type": "string"}, "x-kubernetes-list-type": "set"}
    assert update_errors(field, ["a", "a"], ["a", "a", "b", "b"]) == []
    assert update_errors(field, ["a"], ["a", "a"]) == ['spec.v[1]: Duplicate value: "a"']


def test_a_newly_required_field_is_ratcheted() -> None:
    field = {**ITEM, "required": ["size"]}
    assert update_errors(field, {"name": "a"}, {"name": "a"}) == []
    assert update_errors(field, {"name": "a"}, {"name": "b"}) == ["spec.v.size: Required value"]


@pytest.mark.parametrize("field", ["kind", "apiVersion"])
def test_kind_and_api_version_are_never_ratcheted(field: str) -> None:
    rules = CompiledSchema({"type": "object", "properties": {field: {"type": "string", "enum": ["x"]}}}, kube=V1_36)
    obj = {field: "y"}
    found = rules.validate(obj, obj)
    assert [error.text(V1_36) for error in found] == []
    found = rules.validate({**obj, "metadata": {}}, obj)
    assert [error.text(V1_36) for error in found] == [f'{field}: Unsupported value: "y": supported values: "x"']
