"""Converts the OpenAPI schemas of CRDs and built-in kinds to the simpler schemas that server-side apply uses.

Those *merge schemas* keep only field types, defaults, list keys and which maps and lists are atomic.
"""

from __future__ import annotations

import threading
from functools import cache
from typing import TYPE_CHECKING, Final

from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.openapi import openapi_schema
from crdkit.apiserver.managedfields.typed.schema import DEDUCED, UNTYPED_ATOMIC, ListType, MapType, Scalar, Type

if TYPE_CHECKING:
    from crdkit.apiextensions.schema.structural import Structural

_NUMERIC: Final = frozenset(("integer", "number"))
_STRING_FORMATS: Final = frozenset(("", "byte"))
_PREFIX: Final = "#/components/schemas/"
_OBJECT_META: Final = "io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta"
_QUANTITY: Final = "io.k8s.apimachinery.pkg.api.resource.Quantity"
_RAW_EXTENSION: Final = "io.k8s.apimachinery.pkg.runtime.RawExtension"
_SCALARS: Final = {scalar: Type(scalar) for scalar in Scalar}
_lock: Final = threading.Lock()


def from_structural(schema: Structural, kube: KubeVersion) -> Type:
    """Convert a CRD's structural schema to the schema for server-side apply, adding apiVersion, kind and metadata."""
    builder = _StructuralBuilder(kube)
    return builder.type_of(schema, preserve=False, resource=True)


def from_builtin(name: str, kube: KubeVersion) -> Type:
    """Return the server-side apply schema of a built-in type, given a name like ``io.k8s.api.core.v1.ConfigMap``."""
    with _lock:  # another thread must not see a partly built type
        return _builtin_types(kube).named(name)


@cache
def _builtin_types(kube: KubeVersion) -> _OpenApiBuilder:
    return _OpenApiBuilder(kube)


def _scalar(kind: str, format: str) -> Scalar:
    if kind in _NUMERIC:
        return Scalar.NUMERIC
    if kind == "boolean":
        return Scalar.BOOLEAN
    return Scalar.STRING if kind == "string" and format in _STRING_FORMATS else Scalar.UNTYPED


class _StructuralBuilder:
    """Converts the nodes of a CRD's structural schema to the types that server-side apply merges by.

    In its methods, ``preserve`` is true at and below a node with ``x-kubernetes-preserve-unknown-fields``.
    """

    def __init__(self, kube: KubeVersion) -> None:
        self._kube = kube

    def type_of(self, schema: Structural, *, preserve: bool, resource: bool = False) -> Type:
        preserve = preserve or schema.preserve_unknown_fields
        if schema.type == "object":
            return Type(map=self._map(schema, preserve=preserve, resource=resource or schema.embedded_resource))
        if schema.type == "array":
            return Type(list=self._list(schema, preserve=preserve))
        if schema.type:
            return _SCALARS[_scalar(schema.type, schema.format)]
        map_ = self._map(schema, preserve=preserve, resource=resource or schema.embedded_resource)
        return Type(scalar=Scalar.UNTYPED, list=self._list(schema, preserve=preserve), map=map_)

    def _map(self, schema: Structural, *, preserve: bool, resource: bool) -> MapType:
        fields = {name: self.type_of(child, preserve=preserve) for name, child in schema.properties.items()}
        if resource:
            fields["apiVersion"] = fields["kind"] = _SCALARS[Scalar.STRING]
            fields["metadata"] = from_builtin(_OBJECT_META, self._kube)
        defaults = {name: child.default for name, child in schema.properties.items() if child.has_default}
        return MapType(
            fields,
            defaults,
            self._values(schema, has_fields=bool(fields), preserve=preserve),
            schema.map_type == "atomic",
        )

    def _values(self, schema: Structural, *, has_fields: bool, preserve: bool) -> Type | None:
        values = schema.additional_properties
        if values is None:
            return DEDUCED if preserve or not has_fields else None
        if not isinstance(values, bool):
            return self.type_of(values, preserve=preserve)
        return DEDUCED if values else None

    def _list(self, schema: Structural, *, preserve: bool) -> ListType:
        items = self.type_of(schema.items, preserve=preserve) if schema.items is not None else UNTYPED_ATOMIC
        return _list_type(items, schema.list_type, schema.list_map_keys, self._kube)


def _list_type(items: Type, list_type: str | None, keys: tuple[str, ...], kube: KubeVersion) -> ListType:
    if list_type == "set":
        return ListType(items, atomic=False)
    if list_type == "map":
        return ListType(items, keys, atomic=False, needs_all_keys=not kube.has(Feature.PARTIAL_LIST_MAP_KEYS))
    return ListType(items)


class _OpenApiBuilder:
    """Converts the OpenAPI schemas of built-in types, which may be recursive, to cached server-side apply schemas."""

    def __init__(self, kube: KubeVersion) -> None:
        self._kube = kube
        self._named: dict[str, Type] = {_QUANTITY: Type(scalar=Scalar.UNTYPED), _RAW_EXTENSION: UNTYPED_ATOMIC}

    def named(self, name: str) -> Type:
        return self._named.get(name) or self._build(openapi_schema(name, self._kube), name)

    def _build(self, schema: JsonObject, name: str = "") -> Type:
        kind = schema.get("type", "")
        type_ = Type(None if kind in ("array", "object") else _scalar(kind, schema.get("format", "")))
        if name:
            self._named[name] = type_  # registered first, since it may refer to itself
        if kind in ("", "array"):
            type_.list = self._list(schema)
        if kind in ("", "object"):
            type_.map = self._map(schema)
        return type_

    def _type_of(self, schema: JsonObject) -> Type:
        name = _reference(schema)
        if not name:
            return self._build(schema)
        type_ = self.named(name)
        map_type = schema.get("x-kubernetes-map-type")
        if map_type is None or type_.map is None:
            return type_
        return Type(map=MapType(type_.map.fields, type_.map.defaults, type_.map.values, map_type == "atomic"))

    def _map(self, schema: JsonObject) -> MapType:
        properties = schema.get("properties") or {}
        fields = {name: self._type_of(child) for name, child in properties.items()}
        defaults = {name: child["default"] for name, child in properties.items() if "default" in child}
        return MapType(fields, defaults, self._values(schema), schema.get("x-kubernetes-map-type") == "atomic")

    def _values(self, schema: JsonObject) -> Type | None:
        values: Json = schema.get("additionalProperties")
        if isinstance(values, dict):
            return self._type_of(values)
        if values is None:
            return None if schema.get("properties") else DEDUCED
        return DEDUCED if values else None

    def _list(self, schema: JsonObject) -> ListType:
        items = self._type_of(schema["items"]) if "items" in schema else UNTYPED_ATOMIC
        list_type, keys = _list_semantics(schema)
        return _list_type(items, list_type, keys, self._kube)


def _reference(schema: JsonObject) -> str:
    """Return the type name in a schema's ``$ref``, which may be wrapped in ``allOf``, or "" if there is none."""
    ref: str = schema.get("$ref", "")
    parts: list[JsonObject] = schema.get("allOf") or []
    if not ref and len(parts) == 1:
        ref = parts[0].get("$ref", "")
    return ref.removeprefix(_PREFIX)


def _list_semantics(schema: JsonObject) -> tuple[str | None, tuple[str, ...]]:
    """Return how server-side apply merges a list, as its list type and key fields, such as ``("map", ("name",))``.

    If the schema has no ``x-kubernetes-list-type``, the result is derived from ``x-kubernetes-patch-strategy`` and
    ``x-kubernetes-patch-merge-key``. A list type of None means that the list is replaced as a whole.
    """
    if list_type := schema.get("x-kubernetes-list-type"):
        return list_type, tuple(schema.get("x-kubernetes-list-map-keys") or ())
    if schema.get("x-kubernetes-patch-strategy") not in ("merge", "merge,retainKeys"):
        return None, ()
    key: str = schema.get("x-kubernetes-patch-merge-key", "")
    if key:
        return "map", (key,)
    return "set", ()
