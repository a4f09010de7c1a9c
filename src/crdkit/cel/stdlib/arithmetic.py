"""Arithmetic operators: overflow-checked 64-bit integers, IEEE 754 doubles, concatenation and time."""

from __future__ import annotations

import math
from collections.abc import Callable
from typing import Final

from crdkit.cel.costs import Cost, by_sizes, saturating_add, string_cost
from crdkit.cel.declarations import Library, Overload
from crdkit.cel.errors import EvaluationError, no_such_overload
from crdkit.cel.growing import MutableList
from crdkit.cel.time_values import MAX_SECONDS, MIN_SECONDS, NANOS
from crdkit.cel.types import BYTES, DOUBLE, DURATION, INT, STRING, TIMESTAMP, UINT, Type, list_of, parameter
from crdkit.cel.values import LISTS, ConcatList, Duration, ListValue, Timestamp, Uint, Value, unknown_operator

LIBRARY: Final = Library("arithmetic")

MIN_INT: Final = -(2**63)
MAX_INT: Final = 2**63 - 1
MAX_UINT: Final = 2**64 - 1
_LIST_OF_A: Final = list_of(parameter("A"))


def _overload(id: str, left: Type, right: Type, result: Type, inline: str | None = None) -> Overload:
    return Overload(id, (left, right), result, member=False, inline=inline, checked=result is INT)


def checked_int(value: int) -> int:
    """Return the value, or raise `EvaluationError` if it overflows an int."""
    if MIN_INT <= value <= MAX_INT:
        return value
    raise EvaluationError("integer overflow")


def checked_uint(value: int) -> Uint:
    """Return the value as a uint, or raise `EvaluationError` if it is out of range."""
    if 0 <= value <= MAX_UINT:
        return Uint(value)
    raise EvaluationError("unsigned integer overflow")


def checked_timestamp(nanos: int, offset: int) -> Timestamp:
    """The timestamp, if there is one."""
    if MIN_SECONDS <= nanos // NANOS <= MAX_SECONDS:
        return Timestamp(nanos, offset)
    raise EvaluationError("timestamp overflow")


_CONCATENATION: Final[Cost] = by_sizes(
    lambda left, right: string_cost(saturating_add(left, right)), dynamic=False, inline="STRING_COSTS[{0} + {1}]"
)


@LIBRARY.operator(
    "_+_",
    Overload(
        "add_bytes",
        (BYTES, BYTES),
        BYTES,
        member=False,
        cost=_CONCATENATION,
        size=lambda site: site[0].size.plus(site[1].size),
    ),
    _overload("add_double", DOUBLE, DOUBLE, DOUBLE),
    _overload("add_duration_duration", DURATION, DURATION, DURATION),
    _overload("add_duration_timestamp", DURATION, TIMESTAMP, TIMESTAMP),
    _overload("add_timestamp_duration", TIMESTAMP, DURATION, TIMESTAMP),
    _overload("add_int64", INT, INT, INT, "{0} + {1}"),
    Overload(
        "add_list",
        (_LIST_OF_A, _LIST_OF_A),
        _LIST_OF_A,
        member=False,
        size=lambda site: site[0].size.plus(site[1].size),
    ),
    Overload(
        "add_string",
        (STRING, STRING),
        STRING,
        member=False,
        cost=_CONCATENATION,
        size=lambda site: site[0].size.plus(site[1].size),
        inline="{0} + {1}",
    ),
    _overload("add_uint64", UINT, UINT, UINT),
)
def add(left: Value, right: Value) -> Value:
    """Add two numbers or times, or concatenate two strings, bytes or lists."""
    kind = left.__class__
    if kind is int or kind is Uint:
        if right.__class__ is not kind:
            raise no_such_overload()
        return checked_int(left + right) if kind is int else checked_uint(int(left) + int(right))
    if kind is str or kind is float or kind is bytes:
        if right.__class__ is not kind:
            raise no_such_overload()
        return left + right
    if isinstance(left, LISTS):
        return _add_lists(left, right)
    if kind is Timestamp or kind is Duration:
        return _add_times(left, right)
    raise unknown_operator("_+_", left)


def _add_lists(left: Value, right: Value) -> Value:
    if not isinstance(right, LISTS):
        raise no_such_overload()
    if left.__class__ is MutableList:
        left.extend(right)
        return left
    if isinstance(left, ListValue) and len(right) and (own := left.plus(right)) is not None:
        return own
    if not len(left):
        return right
    return left if not len(right) else ConcatList([*left, *right])


def _add_times(left: Value, right: Value) -> Value:
    if left.__class__ is Duration:
        if right.__class__ is Duration:
            return Duration(checked_int(left.nanos + right.nanos))
        if right.__class__ is Timestamp:
            return checked_timestamp(left.nanos + right.nanos, right.offset)
    elif right.__class__ is Duration:
        return checked_timestamp(left.nanos + right.nanos, left.offset)
    raise no_such_overload()


@LIBRARY.operator(
    "_-_",
    _overload("subtract_double", DOUBLE, DOUBLE, DOUBLE),
    _overload("subtract_duration_duration", DURATION, DURATION, DURATION),
    _overload("subtract_int64", INT, INT, INT, "{0} - {1}"),
    _overload("subtract_timestamp_duration", TIMESTAMP, DURATION, TIMESTAMP),
    _overload("subtract_timestamp_timestamp", TIMESTAMP, TIMESTAMP, DURATION),
    _overload("subtract_uint64", UINT, UINT, UINT),
)
def subtract(left: Value, right: Value) -> Value:
    """Subtract two numbers or times."""
    kind, same_type = left.__class__, left.__class__ is right.__class__
    if kind is int and same_type:
        return checked_int(left - right)
    if kind is float and same_type:
        return left - right
    if kind is Uint and same_type:
        return checked_uint(int(left) - int(right))
    if kind in (Timestamp, Duration) and same_type:
        return Duration(checked_int(left.nanos - right.nanos))
    if kind is Timestamp and right.__class__ is Duration:
        return checked_timestamp(left.nanos + checked_int(-right.nanos), left.offset)
    raise no_such_overload() if kind in _NUMBERS else unknown_operator("_-_", left)


_NUMBERS: Final = frozenset({int, Uint, float})


def _integer_operation(function: str, operation: Callable[[int, int], int], left: Value, right: Value) -> Value:
    kind, same_type = left.__class__, left.__class__ is right.__class__
    if kind is int and same_type:
        return checked_int(operation(left, right))
    if kind is Uint and same_type:
        return checked_uint(operation(int(left), int(right)))
    raise no_such_overload() if kind in _NUMBERS else unknown_operator(function, left)


@LIBRARY.operator(
    "_*_",
    _overload("multiply_double", DOUBLE, DOUBLE, DOUBLE),
    _overload("multiply_int64", INT, INT, INT, "{0} * {1}"),
    _overload("multiply_uint64", UINT, UINT, UINT),
)
def multiply(left: Value, right: Value) -> Value:
    """Multiply two numbers."""
    if left.__class__ is float and right.__class__ is float:
        return left * right
    return _integer_operation("_*_", lambda first, second: first * second, left, right)


@LIBRARY.operator(
    "_/_",
    _overload("divide_double", DOUBLE, DOUBLE, DOUBLE),
    _overload("divide_int64", INT, INT, INT),
    _overload("divide_uint64", UINT, UINT, UINT),
)
def divide(left: Value, right: Value) -> Value:
    """Divide two numbers; integer division truncates toward zero."""
    if left.__class__ is float and right.__class__ is float:
        return _divide_doubles(left, right)
    return _integer_operation("_/_", _quotient, left, right)


def _divide_doubles(left: float, right: float) -> float:
    if right:
        return left / right
    if not left or math.isnan(left):
        return math.nan
    return math.copysign(math.inf, left) * math.copysign(1.0, right)


def _quotient(left: int, right: int) -> int:
    if not right:
        raise EvaluationError("division by zero")
    quotient = abs(left) // abs(right)
    return quotient if (left < 0) is (right < 0) else -quotient


@LIBRARY.operator(
    "_%_",
    _overload("modulo_int64", INT, INT, INT),
    _overload("modulo_uint64", UINT, UINT, UINT),
)
def modulo(left: Value, right: Value) -> Value:
    """Return the remainder, which has the sign of the dividend."""
    if left.__class__ is float:
        raise unknown_operator("_%_", left)
    return _integer_operation("_%_", _remainder, left, right)


def _remainder(left: int, right: int) -> int:
    if not right:
        raise EvaluationError("modulus by zero")
    if left == MIN_INT and right == -1:
        return MAX_INT + 1
    remainder = abs(left) % abs(right)
    return -remainder if left < 0 else remainder


@LIBRARY.operator(
    "-_",
    Overload("negate_double", (DOUBLE,), DOUBLE, member=False),
    Overload("negate_int64", (INT,), INT, member=False),
)
def negate(value: Value) -> Value:
    """Negate a number or duration."""
    kind = value.__class__
    if kind is int:
        return checked_int(-value)
    if kind is float:
        return -value
    if kind is Duration:
        return Duration(checked_int(-value.nanos))
    raise no_such_overload() if kind is bool else unknown_operator("-_", value)
