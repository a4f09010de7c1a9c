"""Converts JSON to CEL values according to a schema.

Conversion is lazy: a nested value that does not match its schema only causes an error when it is accessed.
"""

from collections.abc import Iterator
from typing import Any, Final, override

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import deep_equal
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.cel.comparison import equal
from crdkit.cel.errors import EvaluationError, no_such_overload
from crdkit.cel.openapi.escaping import escape, unescape
from crdkit.cel.openapi.formats import adapt_bytes, adapt_date, adapt_date_time, adapt_duration
from crdkit.cel.openapi.lists import Adapter, MapList, SetList, StrictSetList, UnstructuredList
from crdkit.cel.openapi.unstructured import PreservedUnknown, Unstructured
from crdkit.cel.values import MAPS, MISSING, MapValue, Value, find

_FORMATS: Final = {"byte": adapt_bytes, "date": adapt_date, "date-time": adapt_date_time, "duration": adapt_duration}
_STRING: Final[JsonObject] = {"type": "string"}


def declares_resource_fields(properties: JsonObject) -> bool:
    """Return whether a schema declares apiVersion, kind, metadata.name and metadata.generateName, all as strings."""
    metadata = properties.get("metadata") or {}
    names = metadata.get("properties") or {}
    fields = (properties.get("kind"), properties.get("apiVersion"), names.get("name"), names.get("generateName"))
    return metadata.get("type") == "object" and all(field and field.get("type") == "string" for field in fields)


def with_resource_fields(schema: JsonObject) -> JsonObject:
    """Return a resource's schema with the fields added that CEL can always read.

    These are ``apiVersion``, ``kind``, ``metadata.name`` and ``metadata.generateName``.
    """
    properties = schema.get("properties") or {}
    if declares_resource_fields(properties):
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
            return _scalar_adapter(int, "int")
        case "boolean":
            return _scalar_adapter(bool, "bool")
        case _:
            return PreservedUnknown if schema.get("x-kubernetes-preserve-unknown-fields") else _untyped


def _untyped(_raw: Json) -> Value:
    raise EvaluationError(
        "invalid type, expected object, array, number, integer, boolean or string, or no type with "
        "x-kubernetes-int-or-string or x-kubernetes-preserve-unknown-fields is true, got "
    )


def _adapt_int_or_string(raw: Json) -> Value:
    if raw.__class__ is str or raw.__class__ is int:
        return raw
    raise EvaluationError("invalid data, expected XIntOrString value to be either a string or integer")


def _adapt_number(raw: Json) -> Value:
    if raw.__class__ is float:
        return raw
    if raw.__class__ is int:
        return float(raw)
    raise EvaluationError(f"invalid data, expected float, got {fmt.type_of(raw)}")


def _scalar_adapter(kind: type, name: str) -> Adapter:
    def adapt(raw: Json) -> Value:
        if raw.__class__ is not kind:
            raise EvaluationError(f"invalid data, expected {name}, got {fmt.type_of(raw)}")
        return raw

    return adapt


def _string_adapter(format: Any) -> Adapter:
    adapt, convert = _scalar_adapter(str, "string"), _FORMATS.get(format)
    return adapt if convert is None else lambda raw: convert(adapt(raw))


def _array_adapter(schema: JsonObject, kube: KubeVersion) -> Adapter:
    items = schema.get("items")
    if not isinstance(items, dict):
        return _without_items
    list_type, adapt = schema.get("x-kubernetes-list-type"), value_adapter(items, kube)
    is_strict = kube.has(Feature.CEL_STRICT_LIST_TYPES)
    if list_type == "map":
        keys = [escape(key) or key for key in schema.get("x-kubernetes-list-map-keys") or ()]
        return lambda raw: MapList(_expect_array(raw), adapt, keys, is_strict=is_strict)
    kind = UnstructuredList
    if list_type == "set":
        kind = StrictSetList if is_strict else SetList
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
        """Return whether two CEL maps have the same entries. Raises `EvaluationError` if they cannot be compared."""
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
    """Reads the fields of JSON objects as CEL values, given the ``properties`` of their schema."""

    __slots__ = ("_adapters", "_kube", "_schemas", "nulls_differ")

    def __init__(self, properties: JsonObject, kube: KubeVersion) -> None:
        self._kube = kube
        self._schemas = properties
        self._adapters: dict[str, Adapter] = {}
        self.nulls_differ = not kube.has(Feature.CEL_NULL_PROPERTY_EQUALITY)

    def __contains__(self, name: str) -> bool:
        return name in self._schemas

    def get(self, obj: JsonObject, identifier: str) -> Value:
        """Return a JSON object's field as a CEL value, or `MISSING` if it is absent, null or not in the schema.

        ``identifier`` is the name as written in CEL, such as ``a__dash__b`` for ``a-b``.
        """
        name = unescape(identifier) if "__" in identifier else identifier
        if name is None or name not in self._schemas or (raw := obj.get(name)) is None:
            return MISSING
        if name not in self._adapters:
            self._adapters[name] = value_adapter(self._schemas[name], self._kube)
        return self._adapters[name](raw)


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
        return self.fields.get(self.raw, key)

    def equals(self, other: Value) -> bool | None:
        """Implement CEL's ``==`` for objects. Fields not in the schema are compared only if both objects have them."""
        if not isinstance(other, MAPS):
            raise no_such_overload()
        if len(self.raw) != len(other):
            return False
        for name, raw in self.raw.items():
            if name not in self.fields:
                if not isinstance(other, UnstructuredObject):
                    raise no_such_overload()
                if name in other.raw and not deep_equal(raw, other.raw[name]):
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
