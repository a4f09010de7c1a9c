"""Equality and ordering of CEL values."""

import math
from typing import Final

from crdkit.cel.errors import EvaluationError, no_such_overload
from crdkit.cel.limits import check_time
from crdkit.cel.types import Type
from crdkit.cel.values import (
    LISTS,
    MAPS,
    MISSING,
    NONE,
    Duration,
    ListValue,
    MapValue,
    Opaque,
    Optional,
    Timestamp,
    Uint,
    Value,
    find,
)

_NUMBERS: Final = frozenset({int, Uint, float})
_NON_NUMERIC_SCALARS: Final = frozenset({str, bytes, bool, Timestamp, Duration})


COMPARABLE: Final = _NUMBERS | _NON_NUMERIC_SCALARS
"""The Python types of the values that have an ordering."""


def equal(left: Value, right: Value) -> bool:
    """Return whether two values are equal under CEL's ``==``.

    Some Kubernetes types, such as quantities, raise `EvaluationError` when compared with another type.
    """
    kind, right_kind = left.__class__, right.__class__
    if kind in _NON_NUMERIC_SCALARS:
        return bool(kind is right_kind and left == right)
    if left is None or right is None:
        return left is right
    if kind in _NUMBERS:
        return right_kind in _NUMBERS and _numbers_equal(left, right)
    check_time()  # a value that shares its parts can be exponentially larger than its cost
    if isinstance(left, LISTS):
        return _lists_equal(left, right)
    if isinstance(left, MAPS):
        return _maps_equal(left, right)
    if kind is Optional:
        return right_kind is Optional and _optionals_equal(left, right)
    if kind is Type:
        return right_kind is Type and bool(left.name == right.name)
    return isinstance(left, Opaque) and left.equals(right)


def _numbers_equal(left: Value, right: Value) -> bool:
    if left.__class__ is float or right.__class__ is float:
        return float(left) == float(right)
    return bool(left == right)


def _elements_equal(left: Value, right: Value) -> bool:
    """Return whether two elements count as equal when CEL's ``==`` compares the lists or maps that hold them.

    cel-go ignores errors here, so elements that cannot be compared, such as a quantity and an int, count as equal.
    """
    try:
        return equal(left, right)
    except EvaluationError:
        return True


def _lists_equal(left: Value, right: Value) -> bool:
    if isinstance(left, ListValue):
        return left.equals(right)
    return isinstance(right, LISTS) and len(left) == len(right) and all(map(_elements_equal, left, right))


def _maps_equal(left: Value, right: Value) -> bool:
    if isinstance(left, MapValue) and (result := left.equals(right)) is not None:
        return result
    if not isinstance(right, MAPS) or len(left) != len(right):
        return False
    for key in left:
        found = find(right, key)
        if found is MISSING or not _elements_equal(find(left, key), found):
            return False
    return True


def _optionals_equal(left: Optional, right: Optional) -> bool:
    if left is NONE or right is NONE:
        return left is right
    return equal(left.value, right.value)


def compare(left: Value, right: Value) -> int:
    """Return -1, 0 or 1 as ``left`` is less than, equal to or greater than ``right``.

    Raises `EvaluationError` for NaN and for types that cannot be ordered.
    """
    kind, right_kind = left.__class__, right.__class__
    if kind in _NUMBERS and right_kind in _NUMBERS:
        if float in (kind, right_kind):
            left, right = float(left), float(right)
            if math.isnan(left) or math.isnan(right):
                raise EvaluationError("NaN values cannot be ordered")
    elif kind is not right_kind or kind not in _NON_NUMERIC_SCALARS:
        raise no_such_overload()
    if kind is Timestamp or kind is Duration:
        left, right = left.nanos, right.nanos
    return -1 if left < right else int(left != right)


def compare_or_tie(left: Value, right: Value) -> int:
    """Return -1, 0 or 1 as ``left`` is less than, equal to or greater than ``right``; 0 if they cannot be ordered."""
    try:
        return compare(left, right)
    except EvaluationError:
        return 0


def equal_or_false(left: Value, right: Value) -> bool:
    """Return whether two CEL values are equal, or False if comparing them is an error."""
    try:
        return equal(left, right)
    except EvaluationError:
        return False


def list_contains(values: Value, element: Value) -> bool:
    """Return whether a list contains an equal element."""
    if isinstance(values, ListValue):
        return values.contains(element)
    return element in values if element.__class__ is str else any(equal_or_false(element, value) for value in values)
