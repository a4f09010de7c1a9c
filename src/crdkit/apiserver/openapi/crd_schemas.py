"""Converts the schemas of CRDs to the form served under ``/openapi``.

OpenAPI v3 gets them almost unchanged. For v2, everything that it cannot express is removed.
"""

from collections.abc import Callable, Iterable, Mapping
from typing import Final

from crdkit.apiextensions.crd.model import CRDVersion
from crdkit.apiextensions.schema.structural import PLAIN_KEYWORDS
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.openapi import META, annotate, group_version_kind, reference
from crdkit.apiserver.openapi.builtin_schemas import descriptions

_FLAGS: Final = frozenset(
    {
        "nullable",
        "exclusiveMaximum",
        "exclusiveMinimum",
        "uniqueItems",
        "x-kubernetes-preserve-unknown-fields",
        "x-kubernetes-embedded-resource",
        "x-kubernetes-int-or-string",
    }
)
_COMBINATORS: Final = ("allOf", "anyOf", "oneOf")
_TEXT_KEYWORDS: Final = frozenset({"type", "format", "description"})
_NESTING: Final = frozenset({"properties", "items", "additionalProperties", "not", *_COMBINATORS})
_RARE: Final = _NESTING - {"properties"} | {"x-kubernetes-int-or-string", "x-kubernetes-embedded-resource"}
_DOCUMENTATION: Final = frozenset({"example", "externalDocs"})
_INTEGER_OR_STRING: Final = [{"type": "integer"}, {"type": "string"}]


def schema_name(version: CRDVersion, kind: str) -> str:
    """Return the name under which a kind's schema is published, such as ``com.example.v1.Kite``."""
    return ".".join([*reversed(version.crd.group.split(".")), version.name, kind])


def collect(versions: Iterable[CRDVersion], object_schema: Callable[[CRDVersion], JsonObject]) -> dict[str, JsonObject]:
    """Return the OpenAPI schemas of each CRD version's kind and list kind, by names like ``com.example.v1.Kite``.

    ``object_schema`` builds the schema of the kind, for either OpenAPI v2 or v3.
    """
    schemas = {}
    for version in versions:
        names = version.crd.spec_names
        schemas[schema_name(version, names.kind)] = object_schema(version)
        schemas[schema_name(version, names.list_kind)] = list_schema(version)
    return schemas


def object_schema_v3(version: CRDVersion) -> JsonObject:
    """Return the OpenAPI v3 schema of a custom resource."""
    publish = _Publisher(version.crd.kube, v2=False)
    return _as_root(publish(version.schema)) | _kind_extensions(version)


def object_schema_v2(version: CRDVersion) -> JsonObject:
    """Return the OpenAPI v2 schema of a custom resource. The caller must still convert its ``$ref``s to v2 syntax.

    Clients of v2 reject any field that ``properties`` does not list. A schema that preserves unknown fields is
    therefore published without ``properties``.
    """
    if version.schema.get("x-kubernetes-preserve-unknown-fields") or version.crd.spec.get("preserveUnknownFields"):
        return {"type": "object", **_kind_extensions(version)}
    publish = _Publisher(version.crd.kube, v2=True)
    return _as_root(publish(_reduce_to_v2(version.schema))) | _kind_extensions(version)


def list_schema(version: CRDVersion) -> JsonObject:
    """Return the schema of a list of custom resources."""
    names = version.crd.spec_names
    properties = _standard_properties("apiVersion", "kind")
    properties["metadata"] = _describe(reference(f"{META}ListMeta"), "listMetadata")
    properties["items"] = {
        "type": "array",
        "description": f"The {names.plural} in the list.",
        "items": reference(schema_name(version, names.kind)),
    }
    return {
        "type": "object",
        "description": f"{names.list_kind} is a list of {names.kind}",
        "required": ["items"],
        "properties": dict(sorted(properties.items())),
        **_kind_extensions(version, names.list_kind),
    }


def _kind_extensions(version: CRDVersion, kind: str = "") -> JsonObject:
    gvk = group_version_kind(version.api_version, kind or version.crd.spec_names.kind)
    extensions = {"x-kubernetes-group-version-kind": [gvk]}
    if paths := version.selectable_fields:
        extensions["x-kubernetes-selectable-fields"] = [{"fieldPath": path.removeprefix(".")} for path in paths]
    return extensions


def _describe(schema: JsonObject, key: str) -> JsonObject:
    return annotate(schema, {"description": descriptions()["common"][key]})


def _standard_properties(api_version_key: str, kind_key: str) -> JsonObject:
    """Return the OpenAPI schemas of the apiVersion, kind and metadata fields, by field name.

    The arguments select the ``description`` texts for apiVersion and kind, which differ for embedded resources.
    """
    return {
        "apiVersion": _describe({"type": "string"}, api_version_key),
        "kind": _describe({"type": "string"}, kind_key),
        "metadata": _describe(reference(f"{META}ObjectMeta"), "metadata"),
    }


def _as_root(schema: JsonObject) -> JsonObject:
    """Return a CRD's top-level schema with the apiVersion, kind and metadata properties added.

    A schema marked ``x-kubernetes-embedded-resource`` has them already and is returned unchanged.
    """
    if schema.get("x-kubernetes-embedded-resource"):
        return schema
    return {**schema, "properties": schema.get("properties", {}) | _standard_properties("apiVersion", "kind")}


def _as_embedded(schema: JsonObject) -> JsonObject:
    properties = schema.get("properties", {}) | _standard_properties("embeddedApiVersion", "embeddedKind")
    required = list(schema.get("required", ()))
    required += [name for name in ("kind", "apiVersion") if name not in required]
    return {**schema, "properties": properties, "required": required}


class _Publisher:
    """Recursively converts a CRD schema to the form that kube-apiserver serves in OpenAPI v3, or in v2 if ``v2``.

    The result shares unchanged parts with the schema, and must not be modified.
    """

    def __init__(self, kube: KubeVersion, *, v2: bool) -> None:
        self._keywords = (
            PLAIN_KEYWORDS if kube.has(Feature.STRUCTURAL_DOCUMENTATION) else PLAIN_KEYWORDS - _DOCUMENTATION
        )
        self._v2 = v2

    def __call__(self, node: JsonObject) -> JsonObject:
        if node.keys() <= _TEXT_KEYWORDS and all(node.values()):  # Most nodes are such leaves.
            return node
        result = {
            key: value
            for key, value in node.items()
            if (value if key in _TEXT_KEYWORDS else key not in _NESTING and self._is_published(key, value))
        }
        if properties := node.get("properties"):
            result["properties"] = {name: self(child) for name, child in properties.items()}
        return result if _RARE.isdisjoint(node) else self._complete(node, result)

    def _is_published(self, key: str, value: Json) -> bool:
        """Return whether a CRD schema keyword, such as ``maxLength: 3``, is copied as it is to the OpenAPI document.

        This is false for most empty values, and for keywords such as ``items`` whose nested schemas need converting.
        """
        if key == "default":
            return value is not None and not self._v2
        if key in _FLAGS:
            return value is True
        return (
            key in self._keywords
            and value is not None
            and value not in ("", [])
            and not (key == "example" and value == {})
        )

    def _complete(self, node: JsonObject, result: JsonObject) -> JsonObject:
        """Add to ``result`` what follows from the `_RARE` keywords of the CRD's ``node``, and return it."""
        for key in ("items", "additionalProperties", "not"):
            if (child := node.get(key)) is not None:
                result[key] = self(child) if isinstance(child, dict) else child
        for key in _COMBINATORS:
            if branches := node.get(key):
                result[key] = [self(branch) for branch in branches]
        if node.get("x-kubernetes-int-or-string") and not self._v2:
            _unfold_int_or_string(result)
        if node.get("x-kubernetes-embedded-resource") and not (
            self._v2 and node.get("x-kubernetes-preserve-unknown-fields")
        ):
            return _as_embedded(result)
        return result


def _unfold_int_or_string(result: JsonObject) -> None:
    """Add ``anyOf: [{type: integer}, {type: string}]`` to an int-or-string schema, in place, if it is missing."""
    any_of, all_of = result.get("anyOf"), result.get("allOf", [])
    if _is_int_or_string(any_of) or (all_of and _is_int_or_string(all_of[0].get("anyOf"))):
        return
    if any_of is None:
        result["anyOf"] = [dict(branch) for branch in _INTEGER_OR_STRING]
    else:
        result["allOf"] = [{"anyOf": [dict(branch) for branch in _INTEGER_OR_STRING]}, *all_of]


def _is_int_or_string(any_of: Json) -> bool:
    return bool(any_of == _INTEGER_OR_STRING)


def _reduce_to_v2(node: JsonObject) -> JsonObject:
    """Return a copy of a schema without the keywords that OpenAPI v2 lacks, such as ``oneOf`` and ``nullable``.

    ``type``, ``items`` and ``properties`` are also removed where they would make kubectl reject valid objects.
    """
    result = {key: value for key, value in node.items() if key not in (*_COMBINATORS, "not", "nullable")}
    preserves_unknown = node.get("x-kubernetes-preserve-unknown-fields")
    if node.get("nullable") or preserves_unknown:
        result.pop("items", None)
        result.pop("properties", None)
    if (
        node.get("nullable")
        or (preserves_unknown and node.get("type") == "object")
        or (node.get("type") == "array" and "items" not in result)
    ):
        result.pop("type", None)
    _loosen_required(result)
    if "properties" in result:
        result["properties"] = {name: _reduce_to_v2(child) for name, child in result["properties"].items()}
    for key in ("items", "additionalProperties"):
        if isinstance(result.get(key), dict):
            result[key] = _reduce_to_v2(result[key])
    return result


def _loosen_required(result: JsonObject) -> None:
    """Remove nullable fields from a schema's ``required`` list, because OpenAPI v2 clients treat null as missing."""
    values = result.get("additionalProperties")
    if isinstance(values, dict) and values.get("nullable"):
        result.pop("required", None)
    if required := result.get("required"):
        properties: Mapping[str, JsonObject] = result.get("properties") or {}
        result["required"] = [name for name in required if not properties.get(name, {}).get("nullable")]
