"""Converts JSON to CEL values according to a schema.

Conversion is lazy: a nested value that does not match its schema only causes an error when it is accessed.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any, Final

from typing_extensions import override

from crdkit.cel.comparison import equal
from crdkit.cel.errors import EvaluationError, no_such_overload
from crdkit.cel.openapi.escaping import escape, unescape
from crdkit.cel.openapi.formats import adapt_bytes, adapt_date, adapt_date_time, adapt_duration
from crdkit.cel.openapi.lists import Adapter, MapList, SetList, UnstructuredList
from crdkit.cel.openapi.unstructured import PreservedUnknown, Unstructured, same
from crdkit.cel.values import MAPS, MISSING, MapValue, Value, find
from crdkit.meta.features import Feature
from crdkit.meta.types import Json, JsonObject
from crdkit.meta.version import KubeVersion

_FORMATS: Final = {"byte": adapt_bytes, "date": adapt_date, "date-time": adapt_date_time, "duration": adapt_duration}
_GO_TYPES: Final = {
    bool: "bool", int: "int64", float: "float64", str: "string", dict: "map[string]interface {}", list: "[]interface {}",
}  # fmt: skip
_STRING: Final[JsonObject] = {"type": "string"}


def with_resource_fields(schema: JsonObject) -> JsonObject:
    """Return the schema with ``kind``, ``apiVersion``, ``metadata.name`` and ``generateName`` declared."""
    properties = schema.get("properties") or {}
    metadata = (properties.get("metadata") or {}).get("properties") or {}
    required = [
        properties.get("kind"),
        properties.get("apiVersion"),
        metadata.get("name"),
        metadata.get("generateName"),
    ]
    if (
        all(part and part.get("type") == "string" for part in required)
        and properties["metadata"].get("type") == "object"
    ):
        return schema
    minimal_metadata = {"type": "object", "properties": {"name": _STRING, "generateName": _STRING}}
    return {
        **schema,
        "properties": {**properties, "kind": _STRING, "apiVersion": _STRING, "metadata": minimal_metadata},
    }


def value_adapter(schema: JsonObject, kube: KubeVersion) -> Adapter:
    """Return a function that converts JSON of the given schema to a CEL value."""
    adapt = _non_null_adapter(schema, kube)
    nullable = bool(schema.get("nullable"))

    def adapt_nullable(raw: Json) -> Value:
        if raw is not None:
            return adapt(raw)
        if nullable:
            return None
        raise EvaluationError("invalid data, got null for schema with nullable=false")

    return adapt_nullable


def _non_null_adapter(schema: JsonObject, kube: KubeVersion) -> Adapter:
    if schema.get("x-kubernetes-int-or-string"):
        return _adapt_int_or_string
    match schema.get("type"):
        case "object":
            return _object_adapter(schema, kube)
        case "array":
            return _array_adapter(schema, kube)
        case "string":
            return _string_adapter(schema.get("format"))
        case "number":
            return _adapt_number
        case "integer":
            return _read_integer
        case "boolean":
            return _read_boolean
        case _:
            return PreservedUnknown if schema.get("x-kubernetes-preserve-unknown-fields") else _untyped


def _untyped(_raw: Json) -> Value:
    msg = "invalid type, expected object, array, number, integer, boolean or string, or no type with "
    msg += "x-kubernetes-int-or-string or x-kubernetes-preserve-unknown-fields is true, got "
    raise EvaluationError(msg)


def _go_type(raw: Json) -> str:
    return _GO_TYPES.get(raw.__class__, "<nil>")


def _adapt_int_or_string(raw: Json) -> Value:
    if raw.__class__ is str or raw.__class__ is int:
        return raw
    raise EvaluationError("invalid data, expected XIntOrString value to be either a string or integer")


def _adapt_number(raw: Json) -> Value:
    if raw.__class__ is float:
        return raw
    if raw.__class__ is int:
        return float(raw)
    raise EvaluationError(f"invalid data, expected float, got {_go_type(raw)}")


def _read_integer(raw: Json) -> Value:
    if raw.__class__ is int:
        return raw
    raise EvaluationError(f"invalid data, expected int, got {_go_type(raw)}")


def _read_boolean(raw: Json) -> Value:
    if raw.__class__ is bool:
        return raw
    raise EvaluationError(f"invalid data, expected bool, got {_go_type(raw)}")


def _adapt_string(raw: Json) -> Value:
    if raw.__class__ is str:
        return raw
    raise EvaluationError(f"invalid data, expected string, got {_go_type(raw)}")


def _string_adapter(name: Any) -> Adapter:
    convert = _FORMATS.get(name)
    if convert is None:
        return _adapt_string
    return lambda raw: convert(_adapt_string(raw))


def _array_adapter(schema: JsonObject, kube: KubeVersion) -> Adapter:
    items = schema.get("items")
    if not isinstance(items, dict):
        return _without_items
    fields, adapt = schema.get("x-kubernetes-list-type"), value_adapter(items, kube)
    if fields == "map":
        keys = [escape(key) or key for key in schema.get("x-kubernetes-list-map-keys") or ()]
        return lambda raw: MapList(_expect_array(raw), adapt, keys)
    kind = SetList if fields == "set" else UnstructuredList
    return lambda raw: kind(_expect_array(raw), adapt)


def _without_items(raw: Json) -> Value:
    _expect_array(raw)
    raise EvaluationError("invalid array type, expected Items with a non-empty Schema")


def _expect_array(raw: Json) -> list[Json]:
    if raw.__class__ is list:
        return raw
    raise EvaluationError("invalid data, expected an array for the provided schema with type=array")


def _expect_object(raw: Json) -> JsonObject:
    if raw.__class__ is dict:
        return raw
    raise EvaluationError("invalid data, expected a map for the provided schema with type=object")


def _object_adapter(schema: JsonObject, kube: KubeVersion) -> Adapter:
    if schema.get("x-kubernetes-embedded-resource"):
        schema = with_resource_fields(schema)
    properties, values = schema.get("properties"), schema.get("additionalProperties")
    if properties or not isinstance(values, dict):
        fields = _Fields(properties or {}, kube)
        return lambda raw: UnstructuredObject(_expect_object(raw), fields)
    adapt = value_adapter(values, kube)
    return lambda raw: UnstructuredMap(_expect_object(raw), adapt)


class UnstructuredMap(MapValue, Unstructured):
    """A CEL map backed by a JSON object whose schema has ``additionalProperties``."""

    __slots__ = ("adapt",)
    raw: JsonObject

    def __init__(self, raw: JsonObject, adapt: Adapter) -> None:
        self.raw = raw
        self.adapt = adapt

    def __len__(self) -> int:
        return len(self.raw)

    def __iter__(self) -> Iterator[Value]:
        return iter(self.raw)

    @override
    def find(self, key: Value) -> Value:
        if key.__class__ is not str:
            raise no_such_overload()
        raw = self.raw.get(key, MISSING)
        return MISSING if raw is MISSING else self.adapt(raw)

    def equals(self, other: Value) -> bool | None:
        """Compare entry by entry. Unlike for CEL's own maps, a failed comparison is an error."""
        if not isinstance(other, MAPS):
            raise no_such_overload()
        if len(self.raw) != len(other):
            return False
        for key, raw in self.raw.items():
            found = find(other, key)
            if found is MISSING or not equal(self.adapt(raw), found):
                return False
        return True


class _Fields:
    """The properties of an object: by name how each is read, and by identifier which one it means."""

    __slots__ = ("_kube", "_schemas", "fields", "nulls_differ", "readers")

    def __init__(self, properties: JsonObject, kube: KubeVersion) -> None:
        self._kube = kube
        self._schemas = properties
        self.nulls_differ = not kube.has(Feature.CEL_NULL_PROPERTY_EQUALITY)
        self.fields: dict[str, tuple[str, Adapter]] = {}
        self.readers: dict[str, Adapter] = {}

    def __contains__(self, name: str) -> bool:
        return name in self._schemas

    def __bool__(self) -> bool:
        return bool(self._schemas)

    def adapt(self, name: str) -> Adapter:
        """How a property is read."""
        adapt = self.readers.get(name)
        if adapt is None:
            adapt = self.readers[name] = value_adapter(self._schemas[name], self._kube)
        return adapt

    def field(self, identifier: str) -> tuple[str, Adapter] | None:
        """The property that an identifier means, and how it is read."""
        found = self.fields.get(identifier)
        if found is None:
            name = unescape(identifier) if self._schemas else None
            if name is None or name not in self._schemas:
                return None
            found = self.fields[identifier] = (name, self.adapt(name))
        return found


class UnstructuredObject(MapValue, Unstructured):
    """A CEL object backed by a JSON object whose schema has ``properties``. Null fields count as absent."""

    __slots__ = ("fields",)
    raw: JsonObject

    def __init__(self, raw: JsonObject, fields: _Fields) -> None:
        self.raw = raw
        self.fields = fields

    def __len__(self) -> int:
        return len(self.raw)

    def __iter__(self) -> Iterator[Value]:
        # kube-apiserver counts unknown fields but leaves their keys nil.
        fields = self.fields
        known = [escape(name) or name for name in self.raw if name in fields]
        return iter([*known, *([None] * (len(self.raw) - len(known)))])

    @override
    def find(self, key: Value) -> Value:
        if key.__class__ is not str:
            raise no_such_overload()
        field = self.fields.field(key)
        if field is None:
            return MISSING
        raw = self.raw.get(field[0])
        return MISSING if raw is None else field[1](raw)

    def property(self, name: str) -> Value:
        """The value of a property by the name that the schema has for it."""
        raw = self.raw.get(name)
        return MISSING if raw is None else self.fields.adapt(name)(raw)

    def equals(self, other: Value) -> bool | None:
        """Compare field by field. Fields unknown to the schema are compared only if both objects have them."""
        if not isinstance(other, MAPS):
            raise no_such_overload()
        if len(self.raw) != len(other):
            return False
        for name, raw in self.raw.items():
            if name not in self.fields:
                if not isinstance(other, UnstructuredObject):
                    raise no_such_overload()
                if name in other.raw and not same(raw, other.raw[name]):
                    return False
            elif not self._same_property(name, other):
                return False
        return True

    def _same_property(self, name: str, other: Value) -> bool:
        # kube-apiserver uses the property name as an identifier here, so it misses names that look escaped.
        left, right = self.find(name), find(other, name)
        if left is MISSING or right is MISSING:
            return left is right and not self.fields.nulls_differ
        return equal(left, right)
