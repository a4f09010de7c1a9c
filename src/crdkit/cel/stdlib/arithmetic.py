"""Arithmetic operators: overflow-checked 64-bit integers, IEEE 754 doubles, concatenation and time."""

import math
from collections.abc import Callable
from typing import Final

from crdkit.cel.costs import CallSite, Cost, Interval, by_sizes, saturating_add, string_cost
from crdkit.cel.declarations import Library, Overload
from crdkit.cel.errors import EvaluationError, no_such_overload
from crdkit.cel.limits import ELEMENT_BYTES, reserve
from crdkit.cel.time_values import checked_timestamp
from crdkit.cel.types import BYTES, DOUBLE, DURATION, INT, STRING, TIMESTAMP, UINT, list_of, parameter
from crdkit.cel.values import (
    LISTS,
    MAX_INT,
    MAX_UINT,
    MIN_INT,
    ConcatList,
    Duration,
    ListValue,
    MutableList,
    Timestamp,
    Uint,
    Value,
    size_of,
    unknown_operator,
)

LIBRARY: Final = Library("arithmetic")

_LIST_OF_A: Final = list_of(parameter("A"))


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


def _combined_size(site: CallSite) -> Interval:
    return site[0].size.plus(site[1].size)


_CONCATENATION: Final[Cost] = by_sizes(lambda left, right: string_cost(saturating_add(left, right)), dynamic=False)


@LIBRARY.operator(
    "_+_",
    Overload((BYTES, BYTES), BYTES, cost=_CONCATENATION, size=_combined_size),
    Overload((DOUBLE, DOUBLE), DOUBLE),
    Overload((DURATION, DURATION), DURATION),
    Overload((DURATION, TIMESTAMP), TIMESTAMP),
    Overload((TIMESTAMP, DURATION), TIMESTAMP),
    Overload((INT, INT), INT),
    Overload((_LIST_OF_A, _LIST_OF_A), _LIST_OF_A, size=_combined_size),
    Overload((STRING, STRING), STRING, cost=_CONCATENATION, size=_combined_size),
    Overload((UINT, UINT), UINT),
)
def add(left: Value, right: Value) -> Value:
    """Implement CEL's ``+``: add numbers, add a duration to a duration or timestamp, or concatenate two sequences."""
    kind = left.__class__
    if kind is int or kind is Uint:
        if right.__class__ is not kind:
            raise no_such_overload()
        return checked_int(left + right) if kind is int else checked_uint(int(left) + int(right))
    if kind is str or kind is float or kind is bytes:
        if right.__class__ is not kind:
            raise no_such_overload()
        reserve(size_of(left) + size_of(right))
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
        reserve(len(right) * ELEMENT_BYTES)
        left += list(right)
        return left
    if not len(right):
        return left if len(left) else right
    # A lazy list also allocates an object for each element that it converts.
    reserve(sum(len(part) * (1 if isinstance(part, list) else 4) for part in (left, right)) * ELEMENT_BYTES)
    if isinstance(left, ListValue):
        return left.plus(right)
    return ConcatList([*left, *right]) if left else right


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
    Overload((DOUBLE, DOUBLE), DOUBLE),
    Overload((DURATION, DURATION), DURATION),
    Overload((INT, INT), INT),
    Overload((TIMESTAMP, DURATION), TIMESTAMP),
    Overload((TIMESTAMP, TIMESTAMP), DURATION),
    Overload((UINT, UINT), UINT),
)
def subtract(left: Value, right: Value) -> Value:
    """Implement CEL's ``-`` for numbers, timestamps and durations."""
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


@LIBRARY.operator("_*_", Overload((DOUBLE, DOUBLE), DOUBLE), Overload((INT, INT), INT), Overload((UINT, UINT), UINT))
def multiply(left: Value, right: Value) -> Value:
    """Multiply two numbers."""
    if left.__class__ is float and right.__class__ is float:
        return left * right
    return _integer_operation("_*_", lambda first, second: first * second, left, right)


@LIBRARY.operator("_/_", Overload((DOUBLE, DOUBLE), DOUBLE), Overload((INT, INT), INT), Overload((UINT, UINT), UINT))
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


@LIBRARY.operator("_%_", Overload((INT, INT), INT), Overload((UINT, UINT), UINT))
def modulo(left: Value, right: Value) -> Value:
    """Return the remainder, which has the sign of the dividend."""
    if left.__class__ is float:
        raise unknown_operator("_%_", left)
    return _integer_operation("_%_", _remainder, left, right)


def _remainder(left: int, right: int) -> int:
    if not right:
        raise EvaluationError("modulus by zero")
    if left == MIN_INT and right == -1:
        raise EvaluationError("integer overflow")
    remainder = abs(left) % abs(right)
    return -remainder if left < 0 else remainder


@LIBRARY.operator("-_", Overload((DOUBLE,), DOUBLE), Overload((INT,), INT))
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
