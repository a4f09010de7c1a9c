"""Checks and normalizes the JSON of built-in kinds such as Pod, with the same results and errors as kube-apiserver."""

import copy
from collections.abc import Callable, Iterable, Mapping
from functools import cache, partial
from typing import Final, override

from crdkit.apimachinery.gocompat import rfc3339
from crdkit.apimachinery.gocompat.lru import cache_short_strings
from crdkit.apimachinery.gocompat.numeric import canonical
from crdkit.apimachinery.meta import quantity
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import deep_copy
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.decode_errors import DecodeError
from crdkit.apimachinery.scheme.decode_state import Decoder, DecodeState
from crdkit.apimachinery.scheme.decoders import (
    PRIMITIVE_DECODERS,
    MapDecoder,
    SliceDecoder,
    StructDecoder,
    number_literal,
)
from crdkit.apimachinery.scheme.sent_values import SentValues
from crdkit.apimachinery.scheme.types import OBJECT_META, STRUCT, get_type, go_type_name, json_fields, split_container

_SCHEMA: Final = "apiextensions.v1.JSONSchemaProps"
_ZERO_TIMES: Final = ("0001-01-01T00:00:00Z", "0001-01-01T00:00:00.000000Z")


@record
class Decoded:
    """The result of decoding JSON as a built-in type: the normalized value and its unknown or duplicate fields."""

    value: Json
    strict_errors: list[str]
    """Messages such as ``unknown field "spec.a"`` and ``duplicate field "spec.b"``, in document order."""
    strict_paths: list[FieldPath]
    """The field path of each strict error."""
    converter_errors: list[str]
    """The "unknown field" messages as worded for a strategic merge patch: sorted, without map keys in their paths."""
    sent_values: SentValues


def decode(
    type_name: str,
    value: Json,
    *,
    kube: KubeVersion,
    duplicates: Iterable[str] = (),
    keep_empty: bool = False,
    converted: bool = False,
) -> Decoded:
    """Check a JSON value against a built-in type such as ``core.v1.Pod``, and return a normalized copy.

    A field of the wrong type raises `DecodeError`. Unknown fields are dropped, as are empty optional lists and maps
    unless ``keep_empty`` is set. Free-form values (FieldsV1 and RawExtension) are not copied.

    For ``fieldValidation``, the result also lists unknown and repeated fields. The repeated ones come from
    ``duplicates``, the JSON parser's messages such as ``duplicate field "spec"``.

    Set ``converted`` for a value that kube-apiserver converts instead of parsing it, such as the result of a strategic
    merge patch or of an apply. An integer field then accepts any whole number, such as ``3.0``.
    """
    state = DecodeState(kube, duplicates, keep_empty=keep_empty, converted=converted)
    decoded = _run(type_name, value, state)
    errors = state.strict_errors
    return Decoded(decoded, list(errors), list(errors.values()), sorted(state.converter_errors), state.sent_values)


def normalize(type_name: str, obj: JsonObject, *, kube: KubeVersion) -> JsonObject:
    """Return a built-in object as kube-apiserver would read it back after storing it as protobuf.

    Unknown fields are dropped, and so are optional fields that are empty. An empty list or map in a field that is
    not optional becomes null.
    """
    normalized: JsonObject = _run(type_name, obj, DecodeState(kube, as_stored=True))
    return normalized


def _run(type_name: str, value: Json, state: DecodeState) -> Json:
    decoded = state.run(_decoder_for(type_name, state.kube), value)
    # Before 1.34 an unset creationTimestamp is null. Only templates keep that: the server sets an object's own.
    metadata = decoded if type_name == OBJECT_META else decoded.get("metadata") if type(decoded) is dict else None
    if metadata and metadata.get("creationTimestamp", "") is None:
        del metadata["creationTimestamp"]
    return decoded


@cache
def _decoder_for(expression: str, kube: KubeVersion) -> Decoder:
    if decoder := PRIMITIVE_DECODERS.get(expression) or _CUSTOM_DECODERS.get(expression):
        return decoder
    go_name = go_type_name(expression)
    container, element = split_container(expression)
    if container:
        return (SliceDecoder if container == "[]" else MapDecoder)(go_name, _decoder_for(element, kube))
    underlying = get_type(expression, kube).underlying
    if underlying == STRUCT:
        return StructDecoder(go_name, json_fields(expression, kube), lambda name: _decoder_for(name, kube))
    named = copy.copy(_decoder_for(underlying, kube))
    named.go_name = go_name
    return named


class _CustomDecoder(Decoder):
    """Decodes a type with a special JSON form, such as a timestamp or a quantity, by calling ``function``."""

    def __init__(self, function: Callable[[Json, DecodeState], Json], zero: str | int | None = None) -> None:
        self._function = function
        self.zero_value = zero

    @override
    def decode(self, value: Json, state: DecodeState) -> Json:
        return self._function(value, state)


def _nested(expression: str, value: Json, state: DecodeState) -> Json:
    return state.run_nested(_decoder_for(expression, state.kube), value)


def _decode_time(layout: str, value: Json, state: DecodeState) -> Json:
    try:
        timestamp = rfc3339.canonical(value if type(value) is str else _nested("string", value, state), layout)
    except rfc3339.TimeError as error:
        raise DecodeError(str(error)) from error
    return None if timestamp in _ZERO_TIMES else timestamp


def _decode_quantity(value: Json, state: DecodeState) -> Json:
    # Go parses the raw JSON token, so a bool, array or object fails like a malformed string.
    literal = value.strip(" ") if type(value) is str else number_literal(value) if type(value) in (int, float) else ""
    result = _canonical_quantity(literal)
    if result != literal:
        state.note_sent(literal)
    return result


@cache_short_strings
def _canonical_quantity(literal: str) -> str:
    try:
        return str(quantity.parse_quantity(literal))
    except quantity.QuantityError as error:
        raise DecodeError(str(error)) from error


def _decode_int_or_string(value: Json, state: DecodeState) -> Json:
    is_valid = type(value) is str or (type(value) is int and -(2**31) <= value < 2**31)
    return value if is_valid else _nested("int32", value, state)


def _decode_any(value: Json, state: DecodeState) -> Json:
    return deep_copy(value) if state.keep_empty else canonical(value)


def _decode_schema_or_bool(value: Json, state: DecodeState) -> Json:
    if isinstance(value, bool):
        return value
    if isinstance(value, dict):
        return _nested(_SCHEMA, value, state)
    raise DecodeError("boolean or JSON schema expected")


def _decode_schema_or_array(value: Json, state: DecodeState) -> Json:
    """Decode the ``items`` keyword of a CRD schema, which holds a schema or a list of schemas.

    As in kube-apiserver, another value such as ``items: 5`` is not a decoding error. It gives None, or True if
    ``state.keep_empty`` is set, so that CRD validation can still see that ``items`` was present.
    """
    if isinstance(value, dict):
        return _nested(_SCHEMA, value, state)
    decoded = _nested(f"[]{_SCHEMA}", value, state) if isinstance(value, list) else True
    return decoded if state.keep_empty or decoded not in ([], True) else None


def _decode_schema_or_strings(value: Json, state: DecodeState) -> Json:
    if isinstance(value, dict):
        return _nested(_SCHEMA, value, state)
    return _nested("[]string", value, state) if isinstance(value, list) and value else None


_RAW: Final = _CustomDecoder(lambda value, _state: value)
_CUSTOM_DECODERS: Final[Mapping[str, Decoder]] = {
    "meta.v1.Time": _CustomDecoder(partial(_decode_time, rfc3339.LAYOUT)),
    "meta.v1.MicroTime": _CustomDecoder(partial(_decode_time, rfc3339.MICRO_LAYOUT)),
    "meta.v1.FieldsV1": _RAW,
    "runtime.RawExtension": _RAW,
    "resource.Quantity": _CustomDecoder(_decode_quantity, zero="0"),
    "intstr.IntOrString": _CustomDecoder(_decode_int_or_string, zero=0),
    "apiextensions.v1.JSON": _CustomDecoder(_decode_any),
    "apiextensions.v1.JSONSchemaPropsOrArray": _CustomDecoder(_decode_schema_or_array),
    "apiextensions.v1.JSONSchemaPropsOrBool": _CustomDecoder(_decode_schema_or_bool),
    "apiextensions.v1.JSONSchemaPropsOrStringArray": _CustomDecoder(_decode_schema_or_strings),
}
