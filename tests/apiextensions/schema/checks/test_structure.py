import pytest

from crdkit.apiextensions.schema.checks.structure import check_structure
from crdkit.apiextensions.schema.structural import build
from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import V1_36
from tests.support.apiextensions.checks import field, schema_errors, spec

V = "S.properties[spec].properties[v]"


def test_a_minimal_schema_is_valid() -> None:
    assert schema_errors(field({"type": "string"})) == []


@pytest.mark.parametrize(
    ("schema", "error"),
    [
        ({}, "S.type: Required value: must not be empty at the root"),
        ({"type": "array", "items": {"type": "string"}}, 'S.type: Invalid value: "array": must be object at the root'),
        (field({}), f"{V}.type: Required value: must not be empty for specified object fields"),
        (
            field({"type": "object", "additionalProperties": {}}),
            f"{V}.additionalProperties.type: Required value: must not be empty for specified object fields",
        ),
        (
            field({"type": "array", "items": {}}),
            f"{V}.items.type: Required value: must not be empty for specified array items",
        ),
        (field({"type": "array"}), f"{V}.items: Required value: must be specified"),
        (
            {"type": "object", "additionalProperties": False},
            "S.additionalProperties: Forbidden: must not be used at the root",
        ),
        ({"type": "object", "nullable": True}, "S.nullable: Forbidden: nullable cannot be true at the root"),
        (
            spec({"type": "string", "items": {}}),
            "S.properties[spec].items.type: Required value: must not be empty for specified array items",
        ),
    ],
    ids=[
        "root",
        "root of another type",
        "field",
        "map value",
        "item",
        "no items",
        "map at the root",
        "nullable root",
        "stray items",
    ],
)
def test_every_node_requires_a_type(schema: JsonObject, error: str) -> None:
    assert schema_errors(schema) == [error]


@pytest.mark.parametrize("switch", ["x-kubernetes-int-or-string", "x-kubernetes-preserve-unknown-fields"])
def test_int_or_string_and_preserve_unknown_fields_need_no_type(switch: str) -> None:
    assert schema_errors(field({switch: True})) == []
    assert schema_errors({"x-kubernetes-preserve-unknown-fields": True}) == []


def test_int_or_string_excludes_other_extensions() -> None:
    node = {
        "x-kubernetes-int-or-string": True,
        "x-kubernetes-preserve-unknown-fields": True,
        "x-kubernetes-embedded-resource": True,
        "type": "object",
    }
    assert schema_errors(field(node)) == [
        f"{V}.x-kubernetes-embedded-resource: Invalid value: true: must be false if x-kubernetes-int-or-string is true",
        f"{V}.x-kubernetes-preserve-unknown-fields: Invalid value: true: must be false if x-kubernetes-int-or-string is true",
    ]


def test_an_embedded_resource_is_an_object_with_fields() -> None:
    assert schema_errors(
        field({"x-kubernetes-embedded-resource": True, "x-kubernetes-preserve-unknown-fields": True})
    ) == [
        f"{V}.type: Required value: must be object if x-kubernetes-embedded-resource is true",
    ]
    assert schema_errors(
        field({"type": "object", "x-kubernetes-embedded-resource": True, "additionalProperties": {"type": "string"}})
    ) == [
        f"{V}.additionalProperties: Forbidden: must not be used if x-kubernetes-embedded-resource is set",
        (
            f"{V}.properties: Required value: must not be empty if x-kubernetes-embedded-resource is true"
            " without x-kubernetes-preserve-unknown-fields"
        ),
    ]


def test_structural_errors_are_sorted_by_message() -> None:
    schema = {"properties": {"b": {}, "a": {"type": "array"}}}
    messages = [error.text(V1_36) for error in check_structure(build(schema), ROOT / "S", kube=V1_36)]
    assert messages == sorted(messages)
    assert len(messages) == 3
