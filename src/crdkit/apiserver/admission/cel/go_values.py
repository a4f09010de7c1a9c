"""Converts the ``Object{...}`` that a mutating policy's CEL expression returns into data to merge into an object.

kube-apiserver cannot convert some values, such as a timestamp or ``[[1]]``, so a policy that returns one fails. To
fail with the same message, this module replaces such a value with a `NonJsonValue`.
"""

import base64
import calendar
from collections.abc import Iterable
from typing import Final

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apiserver.admission.cel.mutation_types import NotJson, ObjectValue, encode_double
from crdkit.apiserver.managedfields.value import NonJsonValue
from crdkit.cel.time_values import format_timestamp
from crdkit.cel.types import Type
from crdkit.cel.values import (
    LISTS,
    MAPS,
    NONE,
    ConcatList,
    Duration,
    Optional,
    StringList,
    Timestamp,
    Uint,
    Value,
    find,
)

_NULL: Final = NonJsonValue("NULL_VALUE", "0", "structpb.NullValue")
_UNITS: Final = (("h", 3600 * 10**9), ("m", 60 * 10**9))


class NonStringKey(Exception):
    """Raised, with kube-apiserver's message, when a CEL map cannot become JSON because a key is not a string."""


class GoValueConverter:
    """Converts the ``Object{...}`` result of a mutating policy's CEL expression to JSON, as kube-apiserver does.

    ``inputs`` holds the values of the expression's variables, such as ``object``. A list or map that the result
    takes from a variable, such as ``object.metadata.labels``, is already JSON and needs no conversion.
    """

    def __init__(self, inputs: Iterable[Value]) -> None:
        self._inputs = inputs
        self._input_ids: set[int] | None = None

    def convert(self, value: ObjectValue) -> JsonObject:
        """Convert a CEL ``Object{...}`` to a dict. Raises `NonStringKey` for a map with a key that is not a string.

        A value without a JSON form, such as a timestamp, becomes a `NonJsonValue` placeholder for error messages.
        """
        converted: JsonObject = {}
        for name, field in value.fields.items():
            try:
                converted[name] = self._field(field)
            except NonStringKey as error:
                raise NonStringKey(f"fail to convert field {fmt.quote(name)}: {error}") from error
        return converted

    def _field(self, value: Value) -> Json:
        value = _unwrap_optional(value)
        if isinstance(value, LISTS) and not isinstance(value, StringList):
            return value if self._is_from_input(value) else [self._element(element) for element in value]
        if isinstance(value, MAPS):
            return (
                value if self._is_from_input(value) else {_key(key): self._element(find(value, key)) for key in value}
            )
        return self._element(value)

    def _element(self, value: Value) -> Json:
        value = _unwrap_optional(value)
        if value is NONE:
            return None
        if isinstance(value, Type):
            return value.name
        if isinstance(value, ObjectValue):
            try:
                return self.convert(value)
            except NonStringKey as error:
                return NonJsonValue(str(error), "(*types.Err)", "*types.Err")
        if isinstance(value, ConcatList):
            return [self._element(element) for element in value]
        if isinstance(value, (*LISTS, *MAPS)):
            return value if self._is_from_input(value) else self._container(value)
        if isinstance(value, bool | float | str) or (isinstance(value, int) and not isinstance(value, Uint)):
            return value
        return _scalar(value)

    def _container(self, value: Value) -> NonJsonValue:
        if isinstance(value, LISTS):
            elements = [self._element(element) for element in value]
            kind = "[]string" if isinstance(value, StringList) else "[]ref.Val"
            return NonJsonValue(
                fmt.format_value(elements), fmt.go_syntax(elements).replace("[]interface {}", kind, 1), kind
            )
        entries = {str(key): self._element(find(value, key)) for key in value}
        syntax = fmt.go_syntax(entries).replace("map[string]interface {}", "map[ref.Val]ref.Val", 1)
        return NonJsonValue(fmt.format_value(entries), syntax, "map[ref.Val]ref.Val")

    def _is_from_input(self, value: Value) -> bool:
        if self._input_ids is None:
            self._input_ids = set()
            for root in self._inputs:
                _collect_ids(root, self._input_ids)
        return id(value) in self._input_ids


def _key(key: Value) -> str:
    if isinstance(key, str):
        return key
    if isinstance(key, bool):
        msg = f"map key %!q(types.Bool={'true' if key else 'false'}) is of type types.Bool, not string"
    else:
        display = f"'{fmt.quote(chr(key))[1:-1]}'" if 0 <= key < 0xD800 else "'\ufffd'"
        msg = f"map key {display} is of type types.{'Uint' if isinstance(key, Uint) else 'Int'}, not string"
    raise NonStringKey(msg)


def _unwrap_optional(value: Value) -> Value:
    while isinstance(value, Optional) and value is not NONE:
        value = value.unwrap()
    return value


def _collect_ids(value: Value, ids: set[int]) -> None:
    if isinstance(value, dict | list):
        ids.add(id(value))
        for child in value.values() if isinstance(value, dict) else value:
            _collect_ids(child, ids)


def _scalar(value: Value) -> NonJsonValue:
    if value is None:
        return _NULL
    if isinstance(value, Uint):
        return NonJsonValue(str(int(value)), hex(value), "uint64")
    if isinstance(value, bytes):
        return NonJsonValue(fmt.format_value(list(value)), f"[]uint8{{{', '.join(map(hex, value))}}}", "[]uint8")
    if isinstance(value, Duration):
        return NonJsonValue(_format_duration(value.nanos), str(value.nanos), "time.Duration")
    if isinstance(value, Timestamp):
        return _timestamp(value)
    name = type(value).__name__.lower()
    return NonJsonValue(name, name, name)


def _format_duration(nanos: int) -> str:
    """Format a duration as Go does, for example ``1m30s``."""
    sign, rest = "-" if nanos < 0 else "", abs(nanos)
    if 0 < rest < 10**9:
        unit, size = next(pair for pair in (("ms", 10**6), ("µs", 10**3), ("ns", 1)) if rest >= pair[1])
        return f"{sign}{_fraction(rest, size)}{unit}"
    formatted = sign
    for unit, size in _UNITS:
        if abs(nanos) >= size:
            formatted += f"{rest // size}{unit}"
        rest %= size
    return f"{formatted}{_fraction(rest, 10**9)}s"


def _fraction(value: int, size: int) -> str:
    whole, rest = divmod(value, size)
    return f"{whole}.{rest:0{len(str(size)) - 1}d}".rstrip("0") if rest else str(whole)


def _timestamp(value: Timestamp) -> NonJsonValue:
    formatted = format_timestamp(value)
    date, _, clock = formatted.partition("T")
    clock, zone = (clock[:-1], "Z") if clock.endswith("Z") else (clock[:-6], clock[-6:])
    offset = zone.replace(":", "")
    display = f"{date} {clock} {'+0000 UTC' if zone == 'Z' else f'{offset} {offset}'}"
    year, month, day = map(int, date.split("-"))
    hour, minute, second = map(int, clock.partition(".")[0].split(":"))
    location = "time.UTC" if zone == "Z" else 'time.Location("")'
    nanos = value.nanos % 10**9
    return NonJsonValue(
        display,
        f"time.Date({year}, time.{calendar.month_name[month]}, {day}, {hour}, {minute}, {second}, {nanos}, {location})",
        "time.Time",
    )


def to_struct_value(value: Json, go_type: str) -> Json:
    """Convert a value for a mutating policy's JSON Patch, with the same loss of precision as kube-apiserver.

    kube-apiserver passes the value through a protobuf Struct, so numbers are rounded to doubles (2**53 + 1 becomes
    2**53) and bytes become base64. Raises `NotJson` for a value that a Struct cannot hold. ``go_type`` is the
    type that its message names.
    """
    if isinstance(value, dict):
        return {name: to_struct_value(child, go_type) for name, child in value.items()}
    if isinstance(value, list):
        return [to_struct_value(element, go_type) for element in value]
    if isinstance(value, NonJsonValue):
        return _non_json_to_struct_value(value, go_type)
    if isinstance(value, int | float) and not isinstance(value, bool):
        return encode_double(float(value), go_type)
    return value


def _non_json_to_struct_value(value: NonJsonValue, go_type: str) -> Json:
    if value.go_type == "uint64":
        return encode_double(float(value), go_type)
    if value.go_type == "[]uint8":
        return base64.b64encode(bytes(map(int, value[1:-1].split()))).decode()
    raise NotJson(f"proto: invalid type: {value.go_type}")
