"""Builds the protobuf encoder and decoder of each built-in type on first use, from its field definitions."""

from collections.abc import Callable, Mapping
from datetime import UTC, datetime, timedelta
from functools import cache, partial
from typing import Final

from crdkit.apimachinery.gocompat.protobuf_wire import ProtobufError
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme import types
from crdkit.apimachinery.scheme.protobuf import codec
from crdkit.apimachinery.scheme.protobuf.codec import (
    Adapter,
    Codec,
    Field,
    InlineField,
    MapField,
    Message,
    RepeatedField,
)

_EPOCH: Final = datetime(1970, 1, 1, tzinfo=UTC)
_PRIMITIVE_CODECS: Final[Mapping[str, Codec]] = {
    "string": codec.STRING,
    "bool": codec.BOOL,
    "int32": codec.INT32,
    "int64": codec.INT64,
    "float64": codec.DOUBLE,
    "[]byte": codec.BASE64,
    "raw": codec.RAW_JSON,
}


@cache
def codec_for(name: str, kube: KubeVersion) -> Codec:
    """Return the protobuf codec (encoder and decoder) for a Go type, such as ``string`` or ``core.v1.Pod``.

    Decoded values are not normalized: an unset field may be missing or hold a zero value. Use
    `crdkit.apimachinery.scheme.decoding` to get the JSON that kube-apiserver would produce.
    """
    if name in _PRIMITIVE_CODECS:
        return _PRIMITIVE_CODECS[name]
    go_type = types.get_type(name, kube)
    if go_type.wrapped:
        return codec.wrapper(RepeatedField("items", 1, codec_for(go_type.underlying.removeprefix("[]"), kube)))
    fields = [field for field in go_type.fields if field.number]
    message = Message(name.rpartition(".")[2], lambda: [_message_field(field, kube) for field in fields], memoizes=True)
    return Adapter(message, *_CUSTOM_TYPES[name]) if go_type.underlying == types.CUSTOM else message


def _message_field(field: types.Field, kube: KubeVersion) -> Field:
    container, element = types.split_container(_resolve(field.type, kube))
    element = _resolve(element, kube)
    arguments = field.name, field.number, codec_for(element, kube)
    if container == "[]":
        return RepeatedField(*arguments, go_name=field.go_name)
    if container:
        return MapField(*arguments, go_name=field.go_name)
    if field.inline:
        return InlineField(*arguments, go_name=field.go_name)
    return Field(*arguments, always=not field.pointer and element not in ("[]byte", "raw"), go_name=field.go_name)


def _resolve(expression: str, kube: KubeVersion) -> str:
    """Return the type as which the Go type ``expression`` is encoded in protobuf.

    For example, ``core.v1.Protocol`` gives ``string``. ``core.v1.Pod`` is returned unchanged, because it has its own
    protobuf message.
    """
    if expression in types.PRIMITIVES or types.split_container(expression)[0]:
        return expression
    go_type = types.get_type(expression, kube)
    return expression if go_type.wrapped or go_type.underlying in (types.STRUCT, types.CUSTOM) else go_type.underlying


def _time_to_fields(value: str | None) -> JsonObject:
    if value is None:
        return {}
    elapsed = datetime.fromisoformat(value) - _EPOCH
    return {"seconds": elapsed // timedelta(seconds=1), "nanos": elapsed.microseconds * 1000}


def _time_from_fields(precision: str, fields: JsonObject) -> str | None:
    if not fields:
        return None
    try:
        moment = _EPOCH + timedelta(seconds=fields.get("seconds", 0), microseconds=fields.get("nanos", 0) // 1000)
    except OverflowError:
        raise ProtobufError(f"proto: timestamp {fields['seconds']} is out of range") from None
    return moment.isoformat(timespec=precision).replace("+00:00", "Z")


_RAW: Final = (lambda value: {"raw": value}, lambda fields: fields.get("raw"))
_SCHEMA_OR_LIST: Final = (
    lambda value: {"list" if isinstance(value, list) else "schema": value},
    lambda fields: fields.get("list") or fields.get("schema"),
)
_CUSTOM_TYPES: Final[Mapping[str, tuple[Callable[[Json], JsonObject], Callable[[JsonObject], Json]]]] = {
    "meta.v1.Time": (_time_to_fields, partial(_time_from_fields, "seconds")),
    "meta.v1.MicroTime": (_time_to_fields, partial(_time_from_fields, "microseconds")),
    "meta.v1.FieldsV1": _RAW,
    "runtime.RawExtension": _RAW,
    "resource.Quantity": (lambda value: {"string": str(value or 0)}, lambda fields: fields.get("string", "0")),
    "intstr.IntOrString": (
        lambda value: {"type": 1, "strVal": value} if isinstance(value, str) else {"intVal": value},
        lambda fields: fields.get("strVal", "") if fields.get("type") else fields.get("intVal", 0),
    ),
    "apiextensions.v1.JSON": _RAW,
    "apiextensions.v1.JSONSchemaPropsOrArray": _SCHEMA_OR_LIST,
    "apiextensions.v1.JSONSchemaPropsOrStringArray": _SCHEMA_OR_LIST,
    "apiextensions.v1.JSONSchemaPropsOrBool": (
        lambda value: {"allows": value} if isinstance(value, bool) else {"allows": True, "schema": value},
        lambda fields: fields.get("schema", fields.get("allows", False)),
    ),
}
"""For each custom type, the functions from its JSON form to the fields of its message, and back."""
