"""Converts floats to integers as kube-apiserver's schema validation does, including its rounding and overflow."""

import math
from decimal import Decimal
from typing import Final

from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.version import KubeVersion

INT32: Final = range(-(2**31), 2**31)
INT64: Final = range(-(2**63), 2**63)
FLOAT32_OVERFLOW: Final = 3.4028235677973366e38
"""The smallest float64 that rounds to infinity as a float32."""
_MAX_SAFE_INTEGER: Final = float(2**53 - 1)
_TOLERANCE: Final = 1e-9


def to_int64(value: float) -> int:
    """Truncate like Go's ``int64(value)`` on amd64, where an overflow gives the smallest int64."""
    return int(value) if INT64.start <= value < INT64.stop else INT64.start


def is_int64(value: float) -> bool:
    """Return whether a number is whole and fits into an int64: true for 2.0, false for 2.5 and 1e19.

    A float is checked as Go prints it. So the float -2**63, printed as -9223372036854776000, is out of range.
    """
    if isinstance(value, int):
        return value in INT64
    return value.is_integer() and int(Decimal(repr(value))) in INT64


def counts_as_integer(value: float, kube: KubeVersion) -> bool:
    """Return whether kube-apiserver accepts a float as an integer.

    It must be smaller than 2**53 in magnitude, and within a relative error of about 1e-9 of a whole number.
    """
    if not abs(value) <= _MAX_SAFE_INTEGER:
        return False
    truncated = int(value)
    if value == truncated:
        return True
    if not kube.has(Feature.SYMMETRIC_INTEGER_TOLERANCE):
        return truncated > 0 and (value - truncated) / (value + truncated) < _TOLERANCE
    rounded = math.floor(abs(value) + 0.5)
    return abs(abs(value) - rounded) < _TOLERANCE * rounded
