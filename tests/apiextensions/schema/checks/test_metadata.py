import pytest

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import V1_33
from tests.support.apiextensions.checks import field, schema_errors

ONLY_NAMES = "S.properties[metadata]: Forbidden: must not specify anything other than name and generateName, but metadata is implicitly specified"


def with_metadata(metadata: JsonObject) -> JsonObject:
    return {"type": "object", "properties": {"metadata": metadata}}


@pytest.mark.parametrize("keyword", ["required", "x-kubernetes-list-map-keys", "x-kubernetes-validations"])
def test_keyword_with_an_empty_list_counts_as_set(keyword: str) -> None:
    assert schema_errors(with_metadata({"type": "object", keyword: []})) == [ONLY_NAMES]


@pytest.mark.parametrize(
    "metadata",
    [
        {"type": "object"},
        {"type": "object", "properties": {"name": {"type": "string", "pattern": "^a"}}},
        {"type": "object", "properties": {}},
        {
            "type": "object",
            "properties": {"name": {"type": "string"}, "generateName": {"type": "string", "maxLength": 9}},
        },
    ],
)
def test_names_may_be_restricted(metadata: JsonObject) -> None:
    assert schema_errors(with_metadata(metadata)) == []


@pytest.mark.parametrize(
    "addition",
    [
        {"properties": {"labels": {"type": "object"}}},
        {"description": "d"},
        {"required": ["name"]},
        {"x-kubernetes-map-type": "atomic"},
    ],
)
def test_other_metadata_fields_may_not_be_restricted(addition: JsonObject) -> None:
    assert schema_errors(with_metadata({"type": "object", **addition})) == [ONLY_NAMES]


def test_1_33_ignores_documentation_keywords() -> None:
    schema = with_metadata({"type": "object", "example": {"name": "a"}, "externalDocs": {"url": "u"}})
    assert schema_errors(schema) == [ONLY_NAMES]
    assert schema_errors(schema, kube=V1_33) == []


def test_types_of_api_version_kind_and_metadata() -> None:
    schema = {"type": "object", "properties": {"kind": {"type": "integer"}, "metadata": {}}}
    assert schema_errors(schema) == [
        'S.properties[kind].type: Invalid value: "integer": must be string',
        'S.properties[metadata].type: Invalid value: "": must be object',
        "S.properties[metadata].type: Required value: must not be empty for specified object fields",
    ]


def test_ordinary_objects_may_reuse_resource_field_names() -> None:
    assert (
        schema_errors(
            field({"type": "object", "properties": {"kind": {"type": "integer"}, "metadata": {"type": "string"}}})
        )
        == []
    )


def test_no_defaults_in_metadata_at_the_root() -> None:
    schema = {
        "type": "object",
        "properties": {
            "kind": {"type": "string", "default": "A"},
            "metadata": {"type": "object", "properties": {"name": {"type": "string", "default": "a"}}},
        },
    }
    assert schema_errors(schema) == [
        "S.properties[kind].default: Forbidden: must not be set in top-level kind",
        "S.properties[metadata].properties[name].default: Forbidden: must not be set in top-level metadata",
    ]


def test_no_defaults_in_maps_within_metadata_and_no_embedded_resources() -> None:
    node = {
        "type": "object",
        "x-kubernetes-embedded-resource": True,
        "properties": {
            "metadata": {
                "type": "object",
                "properties": {
                    "labels": {"type": "object", "additionalProperties": {"type": "string", "default": "x"}},
                    "o": {
                        "type": "object",
                        "x-kubernetes-embedded-resource": True,
                        "x-kubernetes-preserve-unknown-fields": True,
                    },
                },
            },
        },
    }
    at = "S.properties[spec].properties[v].properties[metadata].properties"
    assert schema_errors(field(node)) == [
        f"{at}[labels].additionalProperties.default: Forbidden: must not be set inside additionalProperties applying to object metadata",
        f"{at}[o].x-kubernetes-embedded-resource: Forbidden: must not be used inside of resource meta",
    ]
