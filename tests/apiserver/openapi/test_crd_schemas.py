"""The published schemas of CRDs."""

import pytest

from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.version import V1_33, V1_36, KubeVersion
from crdkit.apimachinery.scheme.openapi import META, REF_PREFIX
from crdkit.apiserver.openapi import crd_schemas, v2
from tests.support.apiserver.kites import kite, version

INTEGER_OR_STRING = [{"type": "integer"}, {"type": "string"}]
KEEPS = {"x-kubernetes-preserve-unknown-fields": True}


def published(field: JsonObject, kube: KubeVersion = V1_36) -> Json:
    crd = kite(version(schema={"type": "object", "properties": {"f": field}}), kube=kube)
    return crd_schemas.object_schema_v3(crd.versions[0])["properties"]["f"]


def published_v2(field: JsonObject, **more: Json) -> JsonObject:
    crd = kite(version(schema={"type": "object", "properties": {"f": field}, **more}))
    return v2.convert_schema(crd_schemas.object_schema_v2(crd.versions[0]))


@pytest.mark.parametrize(
    "field",
    [
        {
            "type": "string",
            "enum": ["red"],
            "default": "red",
            "example": "red",
            "externalDocs": {"url": "https://example.com"},
        },
        {"type": "object", "additionalProperties": True},
        {"type": "object", "additionalProperties": {"type": "string"}, "x-kubernetes-map-type": "atomic"},
        {"type": "array", "items": {"type": "string"}, "x-kubernetes-list-type": "set", "minItems": 0},
        {"type": "string", "nullable": True, "anyOf": [{"pattern": "a"}], "not": {"enum": ["z"]}},
        {"type": "number", "exclusiveMinimum": True, "x-kubernetes-validations": [{"rule": "self > 0.0"}]},
        {"x-kubernetes-int-or-string": True, "anyOf": INTEGER_OR_STRING},
        {"x-kubernetes-int-or-string": True, "allOf": [{"anyOf": INTEGER_OR_STRING}]},
        KEEPS,
    ],
)
def test_v3_publishes_a_field_unchanged(field: JsonObject) -> None:
    assert published(field) == field


@pytest.mark.parametrize(
    "empty",
    [
        {"default": None},
        {"uniqueItems": False},
        {"description": ""},
        {"required": []},
        {"properties": {}},
        {"example": {}},
    ],
)
def test_empty_keywords_are_omitted(empty: JsonObject) -> None:
    assert published({"type": "string", **empty}) == {"type": "string"}


def test_1_33_omits_examples() -> None:
    assert published({"type": "string", "example": "a", "externalDocs": {"url": "u"}}, V1_33) == {"type": "string"}


def test_empty_external_docs_are_published() -> None:
    assert published({"type": "string", "externalDocs": {}}) == {"type": "string", "externalDocs": {}}


def test_int_or_string_is_expanded_to_any_of() -> None:
    assert published({"x-kubernetes-int-or-string": True})["anyOf"] == INTEGER_OR_STRING
    other = published({"x-kubernetes-int-or-string": True, "anyOf": [{"minimum": 1}]})
    assert other["allOf"] == [{"anyOf": INTEGER_OR_STRING}]
    assert other["anyOf"] == [{"minimum": 1}]


def test_embedded_root_gets_the_embedded_descriptions() -> None:
    crd = kite(
        version(
            schema={
                "type": "object",
                "x-kubernetes-embedded-resource": True,
                "properties": {"spec": {"type": "object"}},
            }
        )
    )
    for result in (crd_schemas.object_schema_v3(crd.versions[0]), crd_schemas.object_schema_v2(crd.versions[0])):
        assert result["properties"]["kind"]["description"] == "The type of the embedded object."
        assert result["required"] == ["kind", "apiVersion"]


def test_embedded_resources_get_the_standard_properties() -> None:
    field = {
        "type": "object",
        "x-kubernetes-embedded-resource": True,
        "required": ["spec"],
        "properties": {"spec": {"type": "object"}},
    }
    result = published(field)
    assert list(result["properties"]) == ["spec", "apiVersion", "kind", "metadata"]
    assert result["required"] == ["spec", "kind", "apiVersion"]


def test_metadata_schema_is_replaced() -> None:
    own = {
        "type": "object",
        "properties": {"metadata": {"type": "object", "description": "mine"}, "kind": {"type": "string"}},
    }
    properties = crd_schemas.object_schema_v3(kite(version(schema=own)).versions[0])["properties"]
    assert properties["metadata"]["allOf"] == [{"$ref": f"{REF_PREFIX}{META}ObjectMeta"}]
    assert properties["kind"]["description"].startswith("The type of the object")


def test_selectable_fields_are_published() -> None:
    crd = kite(version(selectableFields=[{"jsonPath": ".spec.color"}])).versions[0]
    assert crd_schemas.object_schema_v3(crd)["x-kubernetes-selectable-fields"] == [{"fieldPath": "spec.color"}]
    assert crd_schemas.list_schema(crd)["x-kubernetes-selectable-fields"] == [{"fieldPath": "spec.color"}]


@pytest.mark.parametrize(
    ("field", "expected"),
    [
        ({"type": "string", "default": "a", "allOf": [{"minLength": 1}], "not": {"enum": ["z"]}}, {"type": "string"}),
        ({"type": "object", "nullable": True, "properties": {"a": {"type": "string"}}}, {}),
        ({"type": "object", **KEEPS, "properties": {"a": {"type": "string"}}}, KEEPS),
        ({"type": "array", **KEEPS, "items": {"type": "string"}}, KEEPS),
        ({"x-kubernetes-int-or-string": True}, {"x-kubernetes-int-or-string": True}),
        (
            {"type": "object", "x-kubernetes-embedded-resource": True, **KEEPS},
            {"x-kubernetes-embedded-resource": True, **KEEPS},
        ),
    ],
)
def test_v2_drops_unsupported_keywords(field: JsonObject, expected: JsonObject) -> None:
    assert published_v2(field)["properties"]["f"] == expected


def test_v2_makes_nullable_fields_optional() -> None:
    assert "required" not in published_v2({"type": "string", "nullable": True}, required=["f"])


def test_v2_lists_no_properties_if_unknown_fields_are_preserved() -> None:
    assert published_v2({"type": "string"}, **KEEPS) == {
        "type": "object",
        "x-kubernetes-group-version-kind": [{"group": "example.com", "version": "v1", "kind": "Kite"}],
    }


def test_v2_references_point_to_definitions() -> None:
    metadata = published_v2({"type": "string"})["properties"]["metadata"]
    assert metadata["$ref"] == f"#/definitions/{META}ObjectMeta"
