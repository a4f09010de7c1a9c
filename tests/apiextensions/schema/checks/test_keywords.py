import pytest

from crdkit.apimachinery.meta.types import Json, JsonObject
from tests.support.apiextensions.checks import field, schema_errors

V = "S.properties[spec].properties[v]"


@pytest.mark.parametrize(
    ("keyword", "value"),
    [
        ("id", "x"),
        ("$ref", ""),
        ("$ref", "#/x"),
        ("definitions", {"d": {"type": "string"}}),
        ("dependencies", {}),
        ("patternProperties", {"^a": {"type": "bad"}}),
        ("additionalItems", False),
    ],
)
def test_unsupported_keywords(keyword: str, value: Json) -> None:
    assert schema_errors(field({"type": "object", keyword: value})) == [
        f"{V}.{keyword}: Forbidden: {keyword} is not supported"
    ]


@pytest.mark.parametrize(("keyword", "value"), [("id", ""), ("definitions", {}), ("patternProperties", {})])
def test_some_unsupported_keywords_may_be_empty(keyword: str, value: Json) -> None:
    assert schema_errors(field({"type": "object", keyword: value})) == []


def test_schemas_under_unsupported_keywords_are_checked() -> None:
    node = {
        "type": "object",
        "definitions": {"d": {"type": "text"}},
        "dependencies": {"a": ["b"], "c": {"uniqueItems": True}},
    }
    assert schema_errors(field(node)) == [
        f"{V}.definitions: Forbidden: definitions is not supported",
        (
            f'{V}.definitions[d].type: Unsupported value: "text": '
            'supported values: "array", "boolean", "integer", "number", "object", "string"'
        ),
        f"{V}.dependencies: Forbidden: dependencies is not supported",
        f"{V}.dependencies[c].uniqueItems: Forbidden: uniqueItems cannot be set to true since the runtime complexity becomes quadratic",
    ]


def test_items_must_not_be_an_array() -> None:
    assert schema_errors(field({"type": "array", "items": [{"type": "null"}]})) == [
        f"{V}.items: Forbidden: items must be a schema object and not an array",
        f"{V}.items[0].type: Forbidden: type cannot be set to null, use nullable as an alternative",
        f'{V}.items[0].type: Unsupported value: "null": supported values: "array", "boolean", "integer", "number", "object", "string"',
    ]


@pytest.mark.parametrize("values", [False, {"type": "string"}])
def test_additional_properties_and_properties_are_mutually_exclusive(values: Json) -> None:
    node = {"type": "object", "properties": {"a": {"type": "string"}}, "additionalProperties": values}
    assert schema_errors(field(node)) == [
        f"{V}.additionalProperties: Forbidden: additionalProperties and properties are mutual exclusive"
    ]
    assert schema_errors(field({**node, "additionalProperties": True})) == []
    assert schema_errors(field({**node, "properties": {}})) == []


def test_preserve_unknown_fields_may_not_be_false() -> None:
    assert schema_errors(field({"type": "object", "x-kubernetes-preserve-unknown-fields": False})) == [
        f"{V}.x-kubernetes-preserve-unknown-fields: Invalid value: false: must be true or undefined"
    ]


def test_unsupported_keywords_hide_structural_errors() -> None:
    hidden: JsonObject = {"type": "array"}
    schema = {"type": "object", "properties": {"a": hidden, "b": {"id": "x", "type": "string"}}}
    assert schema_errors(schema) == ["S.properties[b].id: Forbidden: id is not supported"]


def test_the_schema_keyword_is_reported_only_without_other_errors() -> None:
    assert schema_errors(field({"type": "string", "$schema": "x"})) == [
        "S: Invalid value: \"\": OpenAPIV3Schema 'schema' is not supported"
    ]
    assert schema_errors({"type": "object", "nullable": True, "$schema": "x"}) == [
        "S.nullable: Forbidden: nullable cannot be true at the root"
    ]
    assert schema_errors(field({"type": "string", "$schema": "x", "id": "y"})) == [
        f"{V}.id: Forbidden: id is not supported"
    ]
