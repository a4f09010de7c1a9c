"""Builds the OpenAPI v3 schemas of built-in types, without their descriptions, for publishing and server-side apply."""

from collections.abc import Mapping
from functools import cache
from typing import Final
from urllib.parse import unquote

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme import types
from crdkit.apimachinery.scheme.feature_gates import is_enabled
from crdkit.apimachinery.scheme.kinds import registered_api_versions
from crdkit.apimachinery.scheme.types import CUSTOM, STRUCT, Field, get_type

REF_PREFIX: Final = "#/components/schemas/"
META: Final = types.to_openapi_name("meta.v1.")
"""The prefix of the schema names of meta/v1 types."""

_PRIMITIVE_SCHEMAS: Final[Mapping[str, JsonObject]] = {
    "string": {"type": "string"},
    "bool": {"type": "boolean"},
    "int32": {"type": "integer", "format": "int32"},
    "int64": {"type": "integer", "format": "int64"},
    "float64": {"type": "number", "format": "double"},
    "[]byte": {"type": "string", "format": "byte"},
}
_CUSTOM_SCHEMAS: Final[Mapping[str, JsonObject]] = {
    "meta.v1.Time": {"type": "string", "format": "date-time"},
    "meta.v1.MicroTime": {"type": "string", "format": "date-time"},
    "meta.v1.FieldsV1": {"type": "object"},
    "runtime.RawExtension": {"type": "object"},
    "resource.Quantity": {"oneOf": [{"type": "string"}, {"type": "number"}]},
    "intstr.IntOrString": {"format": "int-or-string", "oneOf": [{"type": "integer"}, {"type": "string"}]},
}
_ZERO_VALUES: Final[Mapping[str, Json]] = {"string": "", "bool": False, "int32": 0, "int64": 0, STRUCT: {}}
_STRING_EXTENSIONS: Final = {
    "listType": "x-kubernetes-list-type",
    "mapType": "x-kubernetes-map-type",
    "patchMergeKey": "x-kubernetes-patch-merge-key",
    "patchStrategy": "x-kubernetes-patch-strategy",
}


@cache
def openapi_schema(openapi_name: str, kube: KubeVersion) -> JsonObject:
    """Return the schema of a built-in type such as ``io.k8s.api.core.v1.Pod``, which must not be modified.

    Raises `KeyError` if the Kubernetes version does not have the type.
    """
    name = types.from_openapi_name(openapi_name)
    go_type = get_type(name, kube)
    if go_type.underlying == CUSTOM:
        return _CUSTOM_SCHEMAS.get(name, {})
    schema: JsonObject = {"type": "object"}
    fields = types.json_fields(name, kube)
    if required := [field.name for field in fields.values() if field.required]:
        schema["required"] = required
    if fields:
        schema["properties"] = {key: _field_schema(fields[key], kube) for key in sorted(fields)}
    if api_version := go_type.options.get("apiVersion"):
        kind = name.rpartition(".")[2]
        api_versions = registered_api_versions(kube) if kind == "DeleteOptions" else [api_version]
        schema["x-kubernetes-group-version-kind"] = [
            group_version_kind(api_version, kind) for api_version in api_versions
        ]
    return schema | _extensions(go_type.options)


def reference(openapi_name: str) -> JsonObject:
    """Return the OpenAPI ``{"$ref": ...}`` that points to a schema such as ``io.k8s.api.core.v1.Pod``."""
    return {"$ref": REF_PREFIX + openapi_name}


def annotate(schema: JsonObject, keywords: JsonObject) -> JsonObject:
    """Return a copy of an OpenAPI schema with ``keywords``, such as a description, added.

    OpenAPI ignores keywords next to ``$ref``, so such a schema becomes ``{"allOf": [schema], **keywords}``.
    """
    return {"allOf": [schema], **keywords} if keywords and "$ref" in schema else schema | keywords


def group_version_kind(api_version: str, kind: str) -> JsonObject:
    """Return an item of the ``x-kubernetes-group-version-kind`` extension."""
    group, _, version = api_version.rpartition("/")
    return {"group": group, "version": version, "kind": kind}


def _field_schema(field: Field, kube: KubeVersion) -> JsonObject:
    keywords = _zero_default(field.type, kube)
    if "default" in field.options:
        keywords = {"default": json.decode(field.options["default"].encode())}
    elif field.pointer or (field.omitempty and keywords != {"default": {}}):
        keywords = {}
    return annotate(_expression_schema(field.type, kube), keywords | _extensions(field.options))


def _expression_schema(expression: str, kube: KubeVersion) -> JsonObject:
    if expression in _PRIMITIVE_SCHEMAS:
        return _PRIMITIVE_SCHEMAS[expression]
    container, element = types.split_container(expression)
    if container:
        child = _expression_schema(element, kube)
        if not kube.has(Feature.OPENAPI_OMITS_ELEMENT_DEFAULTS):
            child = annotate(child, _zero_default(element, kube))
        if container == "[]":
            return {"type": "array", "items": child}
        return {"type": "object", "additionalProperties": child}
    go_type = get_type(expression, kube)
    if go_type.underlying in (STRUCT, CUSTOM):
        return reference(types.to_openapi_name(expression))
    schema = _expression_schema(go_type.underlying, kube)
    if "enum" in go_type.options and is_enabled("OpenAPIEnums", kube):
        return schema | {"enum": [unquote(value) for value in go_type.options["enum"].split(",")]}
    return schema


def _zero_default(expression: str, kube: KubeVersion) -> JsonObject:
    """Return the OpenAPI default for the Go type named by ``expression``: ``string`` gives ``{"default": ""}``.

    The default is the type's zero value. Types such as slices, maps and timestamps have none and give ``{}``.
    """
    if expression not in types.PRIMITIVES and not types.split_container(expression)[0]:
        expression = get_type(expression, kube).underlying
    return {"default": _ZERO_VALUES[expression]} if expression in _ZERO_VALUES else {}


def _extensions(options: Mapping[str, str]) -> JsonObject:
    extensions: JsonObject = {name: options[key] for key, name in _STRING_EXTENSIONS.items() if key in options}
    if "listMapKeys" in options:
        extensions["x-kubernetes-list-map-keys"] = options["listMapKeys"].split(",")
    if "unions" in options:
        extensions["x-kubernetes-unions"] = json.decode(options["unions"].encode())
    return extensions
