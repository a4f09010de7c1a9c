"""Durations in the syntax of Go's time.ParseDuration."""

from __future__ import annotations

import re
from typing import Final

from crdkit.gocompat.fmt import quote
from crdkit.gocompat.numeric import parse_decimal

SECOND: Final = 1_000_000_000
_UNITS: Final = {
    "ns": 1, "us": 1000, "µs": 1000, "μs": 1000, "ms": 1_000_000, "s": SECOND, "m": 60 * SECOND, "h": 3600 * SECOND,
}  # fmt: skip
_COMPONENT: Final = re.compile(r"(?!\Z)([0-9]*+)(?:\.([0-9]*+))?+([^0-9.]*+)")
_LIMIT: Final = 1 << 63


class DurationError(ValueError):
    """A string is not a duration. The message is Go's."""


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
