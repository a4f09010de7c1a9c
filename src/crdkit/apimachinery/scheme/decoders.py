"""JSON decoders for Go's primitives, slices, maps and structs."""

import base64
from collections.abc import Callable, Mapping
from decimal import Decimal
from functools import cached_property
from typing import Final, override

from crdkit.apimachinery.gocompat import std_base64
from crdkit.apimachinery.gocompat.numeric import round_trip
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.scheme.decode_errors import DecodeError
from crdkit.apimachinery.scheme.decode_state import Decoder, DecodeState, FieldStep
from crdkit.apimachinery.scheme.types import Field

_EMPTY: Final[tuple[Json, ...]] = ([], {}, "")
"""An empty list, map and byte slice."""
_INT64_LIMIT: Final = 1 << 63


def number_literal(value: float) -> str:
    """Format a number for a decoding error as a Go client would have sent it: ``1e-05`` gives ``0.00001``.

    kube-apiserver quotes the request's own text, which is no longer available here after parsing.
    """
    literal = repr(value)
    if "e" not in literal or not 1e-6 <= abs(value) < 1e21:
        return literal
    return str(int(value)) if abs(value) > 1 else format(Decimal(literal), "f")


class ScalarDecoder(Decoder):
    """Decodes a string or bool field of a built-in kind, which only requires checking the JSON value's type."""

    def __init__(self, go_name: str, zero: str | bool) -> None:
        self.go_name = self.reflect_kind = go_name
        self.passthrough = type(zero)
        self.zero_value = zero

    @override
    def decode(self, value: Json, state: DecodeState) -> Json:
        return value if type(value) is self.passthrough else state.mismatch(value, self)


class IntegerDecoder(Decoder):
    """Decodes an integer field of a built-in kind, which has ``bits`` bits.

    The JSON parser rejects floats and numbers that do not fit. The unstructured converter casts any whole number.
    """

    def __init__(self, bits: int, *, signed: bool = True) -> None:
        self.go_name = self.reflect_kind = f"int{bits}" if signed else f"uint{bits}"
        self._minimum = -(1 << (bits - 1)) if signed else 0
        self._limit = self._minimum + (1 << bits)
        self.zero_value = 0

    @override
    def decode(self, value: Json, state: DecodeState) -> Json:
        if type(value) is int and self._minimum <= value < self._limit:
            return value
        if isinstance(value, bool) or not isinstance(value, int | float):
            return state.mismatch(value, self)
        if state.converted and (isinstance(value, int) or value.is_integer()):
            return self._cast(int(value))
        return state.mismatch(value, self, f"number {number_literal(value)}")

    def _cast(self, number: int) -> int:
        """Return the low bits of a number, as a cast in Go does: 2**32 + 5 becomes the int32 5."""
        if not -_INT64_LIMIT <= number < _INT64_LIMIT:
            number = -_INT64_LIMIT  # what an x86 processor makes of a float that is out of range
        return (number - self._minimum) % (self._limit - self._minimum) + self._minimum


_BYTE: Final = IntegerDecoder(8, signed=False)


class FloatDecoder(Decoder):
    """Decodes a float64 field of a built-in kind. As in Go's JSON output, ``2.0`` becomes ``2``."""

    go_name = reflect_kind = "float64"
    zero_value = 0

    @override
    def decode(self, value: Json, state: DecodeState) -> Json:
        if isinstance(value, int | float) and not isinstance(value, bool):
            return round_trip(float(value))
        return state.mismatch(value, self)


class BytesDecoder(Decoder):
    """Decodes a base64 field, such as a value in a Secret's ``data``, and returns it as base64 without line breaks.

    As in Go, the bytes may also be an array of numbers, which is how Rust's serde writes them.
    """

    go_name = "[]uint8"
    reflect_kind = "slice"

    @override
    def decode(self, value: Json, state: DecodeState) -> Json:
        if type(value) is list:
            return base64.b64encode(bytes(_decode_byte(item, state) for item in value)).decode("ascii")
        if not isinstance(value, str):
            return state.mismatch(value, self)
        try:
            return base64.b64encode(std_base64.decode(value)).decode("ascii")
        except std_base64.CorruptInput as error:
            state.error = state.error or DecodeError(str(error))
            return None


def _decode_byte(item: Json, state: DecodeState) -> int:
    """Return an item of a byte array. A null is 0, and so is an invalid item, whose error is recorded in ``state``."""
    return 0 if item is None else _BYTE.decode(item, state) or 0


class SliceDecoder(Decoder):
    """Decodes a JSON array as a Go slice. A null item becomes the item type's zero value, such as ``""``."""

    reflect_kind = "slice"

    def __init__(self, go_name: str, element: Decoder) -> None:
        self.go_name = go_name
        self._element = element

    @override
    def decode(self, value: Json, state: DecodeState) -> Json:
        if type(value) is not list:
            return state.mismatch(value, self)
        path, element = state.path, self._element
        result = value.copy()
        for index, item in enumerate(value):
            if type(item) is not element.passthrough:
                path.append(index)
                result[index] = element.zero() if item is None else element.decode(item, state)
                path.pop()
        return None if state.as_stored and not result else result


class MapDecoder(Decoder):
    """Decodes a JSON object as a Go map, with sorted keys. A null value becomes a zero value, such as ``""``."""

    reflect_kind = "map"

    def __init__(self, go_name: str, element: Decoder) -> None:
        self.go_name = go_name
        self._element = element

    @override
    def decode(self, value: Json, state: DecodeState) -> Json:
        if type(value) is not dict:
            return state.mismatch(value, self)
        path, element = state.path, self._element
        result = dict(sorted(value.items())) if len(value) > 1 else value.copy()
        for key, item in state.items_with_duplicates(value, value) if state.duplicates else value.items():
            if type(item) is not element.passthrough:
                path.append(key)
                result[key] = element.zero() if item is None else element.decode(item, state)
                path.pop()
        return None if state.as_stored and not result else result


type _FieldPlan = tuple[int, type | None, Callable[[Json, DecodeState], Json], FieldStep, bool]
"""A struct field's output position, `Decoder.passthrough`, decode method, path step and whether it is dropped if empty.

A named tuple would take several times as long to unpack.
"""


class StructDecoder(Decoder):
    """Checks a JSON object against the fields of a Go struct, and normalizes it as kube-apiserver would.

    For a ContainerPort, ``{"name": "", "typo": 1}`` gives ``{"containerPort": 0}``: unknown and empty optional
    fields are dropped, and missing required fields get zero values. Keys come out in the order of ``fields``.

    ``resolve`` takes the name of a field's type and returns its `Decoder`.
    """

    def __init__(self, go_name: str, fields: Mapping[str, Field], resolve: Callable[[str], Decoder]) -> None:
        self.go_name = go_name
        self._fields = fields
        self._resolve = resolve
        self._positions = {name: position for position, name in enumerate(fields)}
        self._plans: dict[str, _FieldPlan] = {}

    @override
    def decode(self, value: Json, state: DecodeState) -> Json:
        if type(value) is not dict:
            return state.mismatch(value, self)
        plans, path = self._plans, state.path
        result: JsonObject = {}
        ordered, previous = True, -1
        for name, item in state.items_with_duplicates(value, self._fields) if state.duplicates else value.items():
            if name not in plans and not self._plan(name):
                state.add_unknown_field(name)
                continue
            position, passthrough, decode, step, omit_empty = plans[name]
            if type(item) is passthrough:
                if item or not omit_empty:
                    result[name] = item
            elif item is not None:
                path.append(step)
                decoded = decode(item, state)
                path.pop()
                if decoded or (decoded is not None and (not omit_empty or (state.keep_empty and decoded in _EMPTY))):
                    result[name] = decoded
                elif decoded in _EMPTY:
                    state.note_sent(decoded, step)
            if position < previous:
                ordered = False
            previous = position
        for name, zero in self._always_written:
            if name not in result:
                result[name], ordered = zero(), False
        return result if ordered else self._in_order(result)

    def _in_order(self, struct: JsonObject) -> JsonObject:
        return {name: struct[name] for name in sorted(struct, key=self._positions.__getitem__)}

    @override
    def zero(self) -> Json:
        return {name: zero() for name, zero in self._always_written}

    def _plan(self, name: str) -> _FieldPlan | None:
        field = self._fields.get(name)
        if field is None:
            return None
        decoder = self._resolve(field.type)
        step = FieldStep(self.go_name.rpartition(".")[2], name, field.embedded_in)
        omit_empty = not field.pointer and self._is_omitted_when_unset(field)
        plan = self._plans[name] = self._positions[name], decoder.passthrough, decoder.decode, step, omit_empty
        return plan

    @cached_property
    def _always_written(self) -> list[tuple[str, Callable[[], Json]]]:
        """The fields that Go writes even when they are unset, each with a function that returns its zero value."""
        return [
            (name, (lambda: None) if field.pointer else self._resolve(field.type).zero)
            for name, field in self._fields.items()
            if not self._is_omitted_when_unset(field)
        ]

    def _is_omitted_when_unset(self, field: Field) -> bool:
        if field.omitempty:  # has no effect on a struct
            return field.pointer or self._resolve(field.type).reflect_kind != "struct"
        return field.omitzero


PRIMITIVE_DECODERS: Final[Mapping[str, Decoder]] = {
    "string": ScalarDecoder("string", ""),
    "bool": ScalarDecoder("bool", False),
    "int32": IntegerDecoder(32),
    "int64": IntegerDecoder(64),
    "float64": FloatDecoder(),
    "[]byte": BytesDecoder(),
}
