"""Implements the CEL literals ``Object{...}`` and ``JSONPatch{...}``, and converts their values to JSON.

A MutatingAdmissionPolicy uses these literals to say how to change an object.
"""

import base64
import math
from collections.abc import Callable, Iterator, Mapping
from dataclasses import field
from typing import ClassVar, Final, override

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import Json
from crdkit.cel.errors import EvaluationError, no_such_overload
from crdkit.cel.time_values import format_seconds, format_timestamp
from crdkit.cel.types import Type, object_type
from crdkit.cel.values import LISTS, MAPS, NONE, Duration, Opaque, Optional, Timestamp, Uint, Value, find

OBJECT: Final = object_type("Object")
_MAX_SAFE_INTEGER: Final = 2**53 - 1
"""Larger integers are encoded as strings, because a double cannot hold them exactly."""
_MAX_WHOLE_DOUBLE: Final = 1e19
"""Whole doubles of this magnitude are no longer decoded as integers."""
JSON_PATCH: Final = object_type("JSONPatch")


class NotJson(ValueError):
    """A CEL value cannot be represented in JSON."""


@record
class ObjectValue(Opaque):
    """The value of a CEL literal such as ``Object.spec{replicas: 3}`` in a MutatingAdmissionPolicy.

    ``type_name`` is the part before the brace, which says where in the resource the fields belong.
    """

    cel_type: ClassVar[Type] = OBJECT
    type_name: str
    fields: Mapping[str, Value] = field(hash=False)

    @override
    def equals(self, other: Value) -> bool:
        return isinstance(other, ObjectValue) and self.type_name == other.type_name and self.fields == other.fields


def type_name_errors(value: Value, path: str) -> Iterator[str]:
    """Yield an error message for each CEL ``Object`` literal whose type name does not match its position.

    For example, the ``spec`` of an ``Object{...}`` must be an ``Object.spec{...}``. ``path`` is the name that
    ``value`` itself should have.
    """
    if isinstance(value, ObjectValue):
        if value.type_name != path:
            yield (
                f'unexpected type name "{value.type_name}", expected "{path}", '
                "which matches field name path from root Object type"
            )
        for name, child in value.fields.items():
            yield from type_name_errors(child, f"{path}.{name}")
    elif isinstance(value, list):
        for element in value:
            yield from type_name_errors(element, path)
    elif isinstance(value, dict):
        for child in value.values():
            yield from type_name_errors(child, path)


@record
class PatchOperation(Opaque):
    """The value of a CEL literal such as ``JSONPatch{op: "remove", path: "/spec/a"}``, with only the fields it sets."""

    cel_type: ClassVar[Type] = JSON_PATCH
    fields: Mapping[str, Value] = field(hash=False)

    @override
    def equals(self, other: Value) -> bool:
        if not isinstance(other, PatchOperation):
            raise no_such_overload()
        return bool(self.fields == other.fields)


def construct(type_name: str, fields: Mapping[str, Value]) -> Value:
    """Build the value of a CEL ``Object{...}`` or ``JSONPatch{...}`` literal from its evaluated fields.

    Raises `EvaluationError` if the ``op``, ``path`` or ``from`` of a patch is not a string.
    """
    if type_name == JSON_PATCH.name:
        for name in ("op", "path", "from"):
            if name in fields and not isinstance(fields[name], str):
                raise EvaluationError(f"unexpected type for JSONPatchType '{name}' field")
        return PatchOperation(dict(fields))
    return ObjectValue(type_name, dict(fields))


def to_patch_value(value: Value, encode_object: Callable[[ObjectValue], Json]) -> Json:
    """Convert the CEL ``value`` of a ``JSONPatch{...}`` operation to JSON. Raises `NotJson` if that is impossible.

    As in protobuf's JSON mapping, bytes, timestamps, durations and very large integers become strings.
    ``encode_object`` converts the ``Object`` literals within the value.
    """
    if isinstance(value, ObjectValue):
        return encode_object(value)
    if isinstance(value, Optional) and value is not NONE:
        return to_patch_value(value.unwrap(), encode_object)
    if isinstance(value, LISTS):
        return [to_patch_value(element, encode_object) for element in value]
    if isinstance(value, MAPS):
        return {_patch_key(key): to_patch_value(find(value, key), encode_object) for key in value}
    if value is None or isinstance(value, bool | str):
        return value
    if isinstance(value, float):
        return encode_double(value, "*structpb.Value")
    if isinstance(value, int):
        return int(value) if abs(value) <= _MAX_SAFE_INTEGER else str(int(value))
    return _encode_non_json(value)


def _encode_non_json(value: Value) -> Json:
    if isinstance(value, bytes):
        return base64.b64encode(value).decode()
    if isinstance(value, Timestamp):
        return format_timestamp(value)
    if isinstance(value, Duration):
        return format_seconds(value)
    if value is NONE:
        raise NotJson("optional.none() dereference")
    if isinstance(value, Type):
        raise NotJson("type conversion not supported for 'type'")
    raise NotJson(f"{type(value).__name__.lower()} cannot be represented in JSON")


def encode_double(value: float, go_type: str) -> Json:
    """Return the JSON of a double within a value of the type ``go_type``. Raises `NotJson` for NaN or an infinity."""
    if math.isfinite(value):
        return int(value) if value.is_integer() and abs(value) < _MAX_WHOLE_DOUBLE else value
    formatted = "NaN" if math.isnan(value) else "-Inf" if value < 0 else "+Inf"
    problem = f"proto: google.protobuf.Value.number_value: invalid {formatted} value"
    raise NotJson(f"json: error calling MarshalJSON for type {go_type}: {problem}")


def _patch_key(key: Value) -> str:
    if isinstance(key, str):
        return key
    if isinstance(key, bool):
        msg = "type conversion error from bool to 'string'"
    else:
        msg = f"unsupported type conversion from '{'uint' if isinstance(key, Uint) else 'int'}' to string"
    raise NotJson(msg)
