"""Numbers as Go handles them: parsing of int64 strings, and whole floats that become integers in JSON."""

from decimal import Decimal
from typing import Any, Final

from crdkit.apimachinery.gocompat.fmt import quote

_MAX_DIGITS: Final = 40
"""More digits than any 64-bit integer has."""
_OVERFLOW: Final = int("1" * _MAX_DIGITS)
_EXACT: Final = 1 << 53
"""A float64 represents every integer below this exactly."""


def parse_decimal(string: str) -> int:
    """Parse a decimal integer such as ``-42`` for a caller that then checks whether it fits into 64 bits.

    `int` is slow or fails on huge input, so a number with more than 40 digits just gives a fixed out-of-range value.
    """
    if len(string) <= _MAX_DIGITS:
        return int(string)
    digits = string.lstrip("+-0")
    magnitude = int(digits or "0") if len(digits) <= _MAX_DIGITS else _OVERFLOW
    return -magnitude if string[0] == "-" else magnitude


def round_trip(value: float) -> int | float:
    """Return the number that results when kube-apiserver writes a float as JSON and reads it back.

    2.5 is unchanged, but 2.0 becomes the integer 2. Very large whole numbers are also rounded: 9223372036854774784.0
    gives 9223372036854775000.
    """
    if not value.is_integer() or not -(1 << 63) <= value < 1 << 63:
        return value
    return int(value) if abs(value) < _EXACT else int(Decimal(repr(value)))


def canonical(value: Any) -> Any:
    """Return a copy of a JSON value in which whole floats are integers (2.0 becomes 2), as they are once stored."""
    if type(value) is float:
        return round_trip(value)
    if type(value) is list:
        return [canonical(item) for item in value]
    if type(value) is dict:
        return {key: canonical(item) for key, item in value.items()}
    return value


def atoi(string: str) -> int:
    """Parse a decimal integer. Raises `ValueError` with Go's message if it is malformed or exceeds an int64."""
    digits = string[1:] if string.startswith(("+", "-")) else string
    if not (digits.isascii() and digits.isdigit()):
        raise ValueError(f"strconv.Atoi: parsing {quote(string)}: invalid syntax")
    number = parse_decimal(string)
    if not -(1 << 63) <= number < 1 << 63:
        raise ValueError(f"strconv.Atoi: parsing {quote(string)}: value out of range")
    return number
