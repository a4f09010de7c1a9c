"""Parsing of durations such as ``1h30m``, with the syntax and error messages of Go's time.ParseDuration."""

import re
from contextlib import suppress
from typing import Final

from crdkit.apimachinery.gocompat.fmt import quote
from crdkit.apimachinery.gocompat.numeric import parse_decimal

SECOND: Final = 1_000_000_000
_UNITS: Final = {
    "ns": 1, "us": 1000, "µs": 1000, "μs": 1000, "ms": 1_000_000, "s": SECOND, "m": 60 * SECOND, "h": 3600 * SECOND,
}  # fmt: skip
_COMPONENT: Final = re.compile(r"(?!\Z)([0-9]*+)(?>\.([0-9]*+))?+([^0-9.]*+)")
_LIMIT: Final = 1 << 63
_AMOUNT: Final = re.compile(r"(?<![0-9])([0-9]++)[\t\n\f\r ]*+([A-Za-zµ]++)")
_LENIENT_UNITS: Final = _UNITS | {"hr": 3600 * SECOND, "d": 86400 * SECOND, "w": 604800 * SECOND, "wk": 604800 * SECOND}
_UNIT_PREFIXES: Final = {
    "nano": "ns", "micro": "us", "milli": "ms", "sec": "s", "min": "m", "hour": "h", "day": "d", "week": "w",
}  # fmt: skip


class DurationError(ValueError):
    """Raised for a string that is not a valid duration, with the message that Go gives for it."""


def parse(string: str) -> int:
    """Return the nanoseconds in a duration such as ``1h30m`` or ``-1.5s``. Raises `DurationError`."""
    unsigned = string[1:] if string.startswith(("+", "-")) else string
    if unsigned == "0":
        return 0
    total = 0
    for component in _COMPONENT.finditer(unsigned):
        total += _nanoseconds(string, *component.groups(""))
        if total > _LIMIT:
            raise _invalid(string)
    if string.startswith("-"):
        total = -total
    if not unsigned or total == _LIMIT:
        raise _invalid(string)
    return total


def parse_lenient(string: str) -> int:
    """Return the nanoseconds in a string of OpenAPI format ``duration``. Raises `DurationError`.

    Besides Go's syntax, kube-openapi accepts any string that contains amounts and units, such as ``about 2 weeks``.
    """
    with suppress(DurationError):
        return parse(string)
    total = None
    for match in _AMOUNT.finditer(string):
        count, word = parse_decimal(match[1]), match[2].lower()
        if count >= _LIMIT:
            raise DurationError(f"strconv.Atoi: parsing {quote(match[1])}: value out of range")
        unit = next((unit for prefix, unit in _UNIT_PREFIXES.items() if word.startswith(prefix)), word)
        if unit in _LENIENT_UNITS:
            total = (total or 0) + count * _LENIENT_UNITS[unit]
    if total is None:
        raise DurationError(f"unable to parse {string} as duration")
    return (total + _LIMIT) % (2 * _LIMIT) - _LIMIT  # int64 arithmetic wraps around


def _nanoseconds(string: str, whole: str, fraction: str, unit: str) -> int:
    count = parse_decimal(whole or "0")
    if not (whole or fraction) or count > _LIMIT:
        raise _invalid(string)
    if not unit:
        raise DurationError(f"time: missing unit in duration {quote(string)}")
    if unit not in _UNITS:
        raise DurationError(f"time: unknown unit {quote(unit)} in duration {quote(string)}")
    scale, digits = _UNITS[unit], fraction[:18]
    return count * scale + (int(int(digits) * (scale / 10.0 ** len(digits))) if digits else 0)


def _invalid(string: str) -> DurationError:
    return DurationError(f"time: invalid duration {quote(string)}")
