"""Turning JSON Schemas back into CRDs."""

from typing import Any

import pytest

import crdkit
from crdkit.checkers.manifests.parse.identity import GroupKind
from crdkit.checkers.validate.crd_sources import json_schemas
from tests.support.checkers.repository import obj

KIND = GroupKind("a.k8s.io", "Widget")
STRING, INTEGER = {"type": "string"}, {"type": "integer"}
CLOSED = {"type": "object", "properties": {"a": INTEGER, "b": INTEGER}, "additionalProperties": False}
ALTERNATIVES = [{"properties": {name: {}}, "required": [name], "additionalProperties": False} for name in "ab"]


@pytest.mark.parametrize(
    ("schema", "valid", "invalid"),
    [
        ({"type": ["integer", "null"], "description": "a", "title": "a"}, [1, None], ["a"]),
        ({"type": "array", "items": {"type": ["integer", "null"]}}, [[1, None]], [["a"]]),
        ({"type": "array", "items": INTEGER}, [[1]], [[None]]),
        ({"oneOf": [STRING, INTEGER]}, [1, "a"], [True, {}]),
        ({"type": "string", "anyOf": [{"type": ["string", "null"]}, INTEGER, {"type": "null"}]}, [1, "a"], [True]),
        (STRING | {"oneOf": [{"enum": ["a"]}, {"minLength": 3}]}, ["a", "abc"], ["b", 1]),
        ({"type": ["string", "boolean"]}, ["a", True], []),
        ({}, [1, {"a": 1}], []),
        ({"type": "object"}, [{"a": 1}], [1]),
        ({"type": "object", "additionalProperties": False}, [{}], [{"a": 1}]),
        ({"type": "object", "additionalProperties": CLOSED}, [{"x": {"a": 1}}], [{"x": {"c": 1}}]),
        (CLOSED | {"oneOf": ALTERNATIVES}, [{"a": 1}], [{}, {"a": 1, "b": 1}, {"a": 1, "c": 1}]),
    ],
)
def test_crd_accepts_what_the_schema_does(schema: dict[str, Any], valid: list[Any], invalid: list[Any]) -> None:
    root = {"$schema": "a", "properties": {"metadata": CLOSED, "spec": schema}}
    crd = crdkit.load(json_schemas.to_crd(KIND, {"v1": {"type": "object"}, "v2": root}))
    accepted = [not crd.validate(obj("Widget", "a", "a.k8s.io/v2", spec=value)) for value in (*valid, *invalid)]
    assert accepted == [True] * len(valid) + [False] * len(invalid)


def test_scalars_do_not_preserve_unknown_fields() -> None:
    crd = json_schemas.to_crd(KIND, {"v1": {"properties": {"a": STRING}}})
    assert crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"] == {"type": "object", "properties": {"a": STRING}}
    assert (json_schemas.is_converted(crd), json_schemas.is_converted({})) == (True, False)
