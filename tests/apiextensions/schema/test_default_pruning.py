"""Pruning of the defaults that CRD validation does not check for unknown fields."""

from typing import Any

import pytest

from crdkit.apiextensions.schema.compiled import CompiledSchema
from crdkit.apimachinery.meta.version import V1_36

KNOWN: Any = {"type": "object", "properties": {"a": {"type": "integer"}}}
DEFAULT: Any = {"a": 1, "b": {"c": 2}}


def defaulted(schema: Any, value: Any) -> Any:
    obj = {"spec": value}
    CompiledSchema({"type": "object", "properties": {"spec": schema}}, kube=V1_36).apply_defaults(obj)
    return obj["spec"]


@pytest.mark.parametrize(
    ("values", "default"),
    [
        ({**KNOWN, "default": DEFAULT}, {"a": 1}),
        ({**KNOWN, "default": DEFAULT, "x-kubernetes-preserve-unknown-fields": True}, DEFAULT),
        ({"x-kubernetes-int-or-string": True, "default": DEFAULT}, {}),
        ({"type": "array", "items": KNOWN, "default": [DEFAULT, {"b": 1}]}, [{"a": 1}, {}]),
    ],
)
def test_a_null_map_value_gets_the_pruned_default(values: Any, default: Any) -> None:
    assert defaulted({"type": "object", "additionalProperties": values}, {"k": None}) == {"k": default}


def test_defaults_nested_in_map_values_are_pruned() -> None:
    values = {
        "type": "object",
        "properties": {
            "o": {**KNOWN, "default": DEFAULT},
            "l": {"type": "array", "items": {**KNOWN, "default": DEFAULT}},
        },
    }
    schema = {"type": "object", "properties": {"m": {"type": "object", "additionalProperties": values}}}
    assert defaulted(schema, {"m": {"k": {"l": [None]}}}) == {"m": {"k": {"o": {"a": 1}, "l": [{"a": 1}]}}}


@pytest.mark.parametrize(
    ("metadata", "expected"),
    [
        ({"default": {"name": "n", "junk": "x"}}, {"name": "n"}),
        ({"default": {}, "properties": {"junk": {"type": "string", "default": "x"}}}, {}),
        ({"default": {}, "properties": {"labels": {"type": "object", "default": {}}}}, {}),
        ({"default": {}, "properties": {"labels": {"type": "object", "default": {"a": "b"}}}}, {"labels": {"a": "b"}}),
    ],
)
def test_defaults_in_embedded_metadata_are_pruned(metadata: Any, expected: Any) -> None:
    schema = {
        "type": "object",
        "x-kubernetes-embedded-resource": True,
        "properties": {"metadata": {"type": "object", **metadata}},
    }
    assert defaulted(schema, {"apiVersion": "v1", "kind": "K"})["metadata"] == expected


def test_each_object_gets_its_own_copy_of_a_default() -> None:
    lists = {"type": "array", "items": KNOWN, "default": [{"a": 1}]}
    first, second = defaulted({"type": "array", "items": {"type": "object", "properties": {"l": lists}}}, [{}, {}])
    first["l"][0]["a"] = 2
    assert second == {"l": [{"a": 1}]}
