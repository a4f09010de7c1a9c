"""Adds description texts to the schemas of built-in types, for the ``/openapi`` endpoints."""

import tomllib
from collections.abc import Iterable, Mapping
from functools import cache, lru_cache
from pathlib import Path

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.openapi import META, REF_PREFIX, annotate, openapi_schema
from crdkit.apimachinery.scheme.types import from_openapi_name


@cache
def descriptions() -> Mapping[str, Mapping[str, str]]:
    """Return the description texts for the OpenAPI documents, as ``{type name: {field name: text}}``.

    The field ``_`` describes the type itself. Two keys are not types: ``common`` has the fields that all kinds
    share, and ``parameters`` has the request parameters.
    """
    return tomllib.loads(Path(__file__).with_name("descriptions.toml").read_text(encoding="utf-8"))


def collect(names: Iterable[str], kube: KubeVersion) -> dict[str, JsonObject]:
    """Return the OpenAPI schemas of the named built-in types and of every type that they refer to, by name.

    ObjectMeta and ListMeta are always included, because the schemas of CRDs refer to them.
    """
    schemas: dict[str, JsonObject] = {}
    pending = [*names, f"{META}ObjectMeta", f"{META}ListMeta"]
    while pending:
        name = pending.pop()
        if name not in schemas:
            schemas[name], references = _published(name, kube)
            pending += references
    return schemas


@lru_cache(maxsize=64)  # Every document has the types of meta/v1.
def _published(name: str, kube: KubeVersion) -> tuple[JsonObject, list[str]]:
    """Return the schema of a type with its descriptions, and the names of the types to which it refers."""
    schema = _with_descriptions(name, openapi_schema(name, kube))
    return schema, _references(schema)


def _with_descriptions(name: str, schema: JsonObject) -> JsonObject:
    described = descriptions().get(from_openapi_name(name), {})
    if "x-kubernetes-group-version-kind" in schema:
        described = {**_kind_descriptions(name.rpartition(".")[2]), **described}

    def describe(key: str, node: JsonObject) -> JsonObject:
        return annotate(node, {"description": described[key]}) if key in described else node

    if properties := schema.get("properties"):
        schema = schema | {"properties": {key: describe(key, node) for key, node in properties.items()}}
    return describe("_", schema)


def _kind_descriptions(kind: str) -> Mapping[str, str]:
    """Return the OpenAPI descriptions of a kind's standard fields, such as apiVersion and metadata, by field name."""
    common = descriptions()["common"]
    if kind == "Status":
        return {**common, "metadata": common["listMetadata"]}
    if kind.endswith("List"):
        summary = f"{kind} is a list of {kind.removesuffix('List')} objects."
        return {**common, "_": summary, "metadata": common["listMetadata"], "items": "The objects in the list."}
    return common


def _references(schema: JsonObject) -> list[str]:
    names, pending = [], [schema]
    while pending:
        for key, value in pending.pop().items():
            if key == "$ref":
                names.append(value.removeprefix(REF_PREFIX))
            elif key in ("properties", "allOf"):
                pending += value.values() if key == "properties" else value
            elif key in ("items", "additionalProperties"):
                pending.append(value)
    return names
