"""Type conversions: ``int``, ``uint``, ``double``, ``string``, ``bytes``, ``bool``, ``type`` and ``dyn``."""

import math
import re
from typing import Final

from crdkit.apimachinery.gocompat import numeric
from crdkit.apimachinery.gocompat.fmt import format_float
from crdkit.cel.costs import MAX_COST, CallSite, Interval, traversal
from crdkit.cel.declarations import Library, Overload
from crdkit.cel.errors import EvaluationError
from crdkit.cel.limits import reserve
from crdkit.cel.stdlib.arithmetic import checked_int, checked_uint
from crdkit.cel.time_values import NANOS, format_seconds, format_timestamp
from crdkit.cel.types import (
    BOOL,
    BYTES,
    DOUBLE,
    DURATION,
    DYN,
    INT,
    PRIMITIVES,
    STRING,
    TIMESTAMP,
    UINT,
    Type,
    parameter,
    type_of_type,
)
from crdkit.cel.values import MAX_INT, MIN_INT, Uint, Value, type_of

LIBRARY: Final = Library("conversions")
for _name in (*PRIMITIVES, "type", "dyn"):
    LIBRARY.declare(_name).foldable = True
for _name, _type in PRIMITIVES.items():
    LIBRARY.function(_name, (_type,), _type)(lambda value: value)

_A: Final = parameter("A")
_TRUE: Final = frozenset({"1", "t", "T", "true", "TRUE", "True"})
_FALSE: Final = frozenset({"0", "f", "F", "false", "FALSE", "False"})
_INT: Final = re.compile(r"\A[+-]?[0-9]++\Z")
_UINT: Final = re.compile(r"\A[0-9]++\Z")
_DECIMAL: Final = re.compile(r"\A[+-]?(?:[0-9]++\.?[0-9]*+|\.[0-9]++)(?:[eE][+-]?[0-9]++)?\Z")
_HEX: Final = re.compile(r"\A[+-]?0[xX](?:[0-9a-fA-F]++\.?[0-9a-fA-F]*+|\.[0-9a-fA-F]++)[pP][+-]?[0-9]++\Z")
_MISPLACED_UNDERSCORE: Final = re.compile(r"(?<![0-9a-fA-FxX])_|_(?![0-9a-fA-F])")
_SPECIAL: Final = re.compile(r"(?:[+-]?(?:inf|infinity)|nan)\Z", re.IGNORECASE | re.ASCII)


def conversion_error(value: Value, to: Type) -> EvaluationError:
    """Return the error for a value that cannot be converted to a type."""
    return EvaluationError(f"type conversion error from '{type_of(value).name}' to '{to.name}'")


@LIBRARY.function("bool", (STRING,), BOOL)
def string_to_bool(string: str) -> bool:
    """Implement CEL's ``bool(string)``, which accepts 1, t, T, true, True and TRUE, and likewise for false."""
    if string in _TRUE:
        return True
    if string in _FALSE:
        return False
    raise conversion_error(string, BOOL)


def _encoded_size(site: CallSite) -> Interval:
    low, high = site[0].size
    return Interval(low, high * 4 & MAX_COST)


def _decoded_size(site: CallSite) -> Interval:
    low, high = site[0].size
    return Interval(low // 4, high)


@LIBRARY.function("bytes", (STRING,), BYTES, cost=traversal(0, dynamic=False), size=_encoded_size)
def string_to_bytes(string: str) -> bytes:
    """Implement CEL's ``bytes(string)``, which encodes the string as UTF-8."""
    reserve(len(string))
    return string.encode("utf-8", "surrogatepass")


@LIBRARY.function("double", (STRING,), DOUBLE)
def string_to_double(string: str) -> float:
    """Implement CEL's ``double(string)`` with the syntax of Go's strconv.ParseFloat: ``'1e3'`` gives 1000.0."""
    value = _parse_double(string)
    if value is None:
        raise conversion_error(string, DOUBLE)
    return value


def _parse_double(string: str) -> float | None:
    if _SPECIAL.match(string):
        return float(string)
    if _MISPLACED_UNDERSCORE.search(string):
        return None
    string = string.replace("_", "")
    try:
        value = float.fromhex(string) if _HEX.match(string) else float(string) if _DECIMAL.match(string) else math.inf
    except OverflowError:
        return None
    return None if math.isinf(value) else value


@LIBRARY.function("int", (DOUBLE,), INT)
def double_to_int(value: float) -> int:
    """Implement CEL's ``int(double)``: -1.9 gives -1. The value must be strictly between -2**63 and 2**63."""
    if not float(MIN_INT) < value < float(MAX_INT):
        raise EvaluationError("integer overflow")
    return int(value)


@LIBRARY.function("int", (STRING,), INT)
def string_to_int(string: str) -> int:
    """Implement CEL's ``int(string)``, which accepts decimal digits with an optional sign, such as ``'-42'``."""
    if _INT.match(string) and MIN_INT <= (value := numeric.parse_decimal(string)) <= MAX_INT:
        return value
    raise conversion_error(string, INT)


@LIBRARY.function("uint", (DOUBLE,), UINT)
def double_to_uint(value: float) -> Uint:
    """Implement CEL's ``uint(double)``, which drops the fraction: 1.9 gives 1."""
    if not 0 <= value < 2.0**64:
        raise EvaluationError("unsigned integer overflow")
    return Uint(value)


@LIBRARY.function("uint", (STRING,), UINT)
def string_to_uint(string: str) -> Uint:
    """Implement CEL's ``uint(string)``, which accepts decimal digits without a sign, such as ``'42'``."""
    if _UINT.match(string) and (value := numeric.parse_decimal(string)) < 2**64:
        return Uint(value)
    raise conversion_error(string, UINT)


@LIBRARY.function("string", (BYTES,), STRING, cost=traversal(0, dynamic=False), size=_decoded_size)
def bytes_to_string(value: bytes) -> str:
    """Implement CEL's ``string(bytes)``, which decodes the bytes as UTF-8."""
    reserve(len(value))
    try:
        return value.decode()
    except UnicodeDecodeError as error:
        raise EvaluationError("invalid UTF-8 in bytes, cannot convert to string") from error


@LIBRARY.function("string", (DOUBLE,), STRING)
def double_to_string(value: float) -> str:
    """Implement CEL's ``string(double)`` in Go's ``%g`` format: 2.0 gives ``2``, and 1000000.0 gives ``1e+06``."""
    return format_float(value, high=6)


LIBRARY.function("double", (INT,), DOUBLE)(float)
LIBRARY.function("double", (UINT,), DOUBLE)(float)
LIBRARY.function("int", (DURATION,), INT)(lambda duration: duration.nanos)
LIBRARY.function("int", (TIMESTAMP,), INT)(lambda timestamp: timestamp.nanos // NANOS)
LIBRARY.function("int", (UINT,), INT)(lambda value: checked_int(int(value)))
LIBRARY.function("uint", (INT,), UINT)(checked_uint)
LIBRARY.function("string", (BOOL,), STRING)(lambda value: "true" if value else "false")
LIBRARY.function("string", (DURATION,), STRING)(format_seconds)
LIBRARY.function("string", (INT,), STRING)(str)
LIBRARY.function("string", (UINT,), STRING)(str)
LIBRARY.function("string", (TIMESTAMP,), STRING)(format_timestamp)
LIBRARY.operator("type", Overload((_A,), type_of_type(_A)))(type_of)
LIBRARY.operator("dyn", Overload((_A,), DYN))(lambda value: value)
