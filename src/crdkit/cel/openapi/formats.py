"""Converts strings with the formats date, date-time, duration and byte to CEL values."""

from __future__ import annotations

import re
from typing import Final

from crdkit.cel.errors import EvaluationError
from crdkit.cel.time_values import DAY, NANOS, parse_timestamp
from crdkit.cel.values import Duration, Timestamp
from crdkit.gocompat import duration, std_base64
from crdkit.gocompat.fmt import quote

_DATE_LAYOUT: Final = "2006-01-02"
_LOCAL_LAYOUT: Final = "2006-01-02T15:04:05"
_DATE_PARTS: Final = (("2006", r"[0-9]{4}"), ("-", "-"), ("01", "[0-9]{2}"), ("-", "-"), ("02", "[0-9]{2}"))
_LOCAL_PARTS: Final = (
    *_DATE_PARTS,
    *(("T", "T"), ("15", "[0-9]{1,2}"), (":", ":"), ("04", "[0-9]{2}"), (":", ":"), ("05", r"[0-9]{2}(?:[.,][0-9]+)?")),
)
_LOOSE: Final = re.compile(r"([0-9]+)[\t\n\f\r ]*([A-Za-zµ]+)")
_UNITS: Final = (
    (1, ("ns", "nano")),
    (1000, ("us", "µs", "micro")),
    (1_000_000, ("ms", "milli")),
    (NANOS, ("s", "sec")),
    (60 * NANOS, ("m", "min")),
    (3600 * NANOS, ("h", "hr", "hour")),
    (DAY * NANOS, ("d", "day")),
    (7 * DAY * NANOS, ("w", "wk", "week")),
)


def adapt_date(string: str) -> Timestamp:
    """Convert a date to the timestamp of its midnight in UTC."""
    error = _layout_error(string, _DATE_LAYOUT, _DATE_PARTS)
    if error is None:
        try:
            return parse_timestamp(f"{string}T00:00:00Z")
        except ValueError:
            error = f"parsing time {quote(string)}: {_out_of_range(string)} out of range"
    raise EvaluationError(f"Invalid date formatted string {string}: {error}")


def adapt_date_time(string: str) -> Timestamp:
    """Convert an RFC 3339 timestamp. The offset is optional, and an empty string is the Unix epoch."""
    if not string:
        return Timestamp(0)
    for candidate in (string, f"{string}Z"):
        try:
            return parse_timestamp(candidate)
        except ValueError:
            continue
    error = _layout_error(string, _LOCAL_LAYOUT, _LOCAL_PARTS)
    if error is None:
        error = f"parsing time {quote(string)}: {_out_of_range(string)} out of range"
    raise EvaluationError(f"Invalid date-time formatted string {string}: {error}")


def _layout_error(string: str, layout: str, parts: tuple[tuple[str, str], ...]) -> str | None:
    """Return the error of Go's time.Parse if a string does not match a layout, otherwise None."""
    rest = string
    for part, pattern in parts:
        match = re.match(pattern, rest)
        if match is None:
            return f"parsing time {quote(string)} as {quote(layout)}: cannot parse {quote(rest)} as {quote(part)}"
        rest = rest[match.end() :]
    return f"parsing time {quote(string)}: extra text: {quote(rest)}" if rest else None


def _out_of_range(string: str) -> str:
    numbers = [int(number) for number in re.findall("[0-9]+", string)[:6]]
    bounds = (("month", 1, 12, 1), ("hour", 0, 23, 3), ("minute", 0, 59, 4), ("second", 0, 59, 5))
    for name, low, high, index in bounds:
        if index < len(numbers) and not low <= numbers[index] <= high:
            return name
    return "day"


def adapt_duration(string: str) -> Duration:
    """Convert a Go duration, or a string with amounts and units such as ``2 weeks``."""
    try:
        return Duration(duration.parse(string))
    except ValueError:
        nanos = _loose_duration(string)
    if nanos is None:
        raise EvaluationError(f"Invalid duration {string}: unable to parse {string} as duration")
    return Duration(nanos)


def _loose_duration(string: str) -> int | None:
    total: int | None = None
    for amount, name in _LOOSE.findall(string):
        unit = name.lower()
        for nanos, names in _UNITS:
            if unit in names or unit.startswith(names[-1]):
                total = (total or 0) + int(amount) * nanos
    return total


def adapt_bytes(string: str) -> bytes:
    """Decode a base64 string."""
    try:
        return std_base64.decode(string)
    except std_base64.CorruptInput as error:
        raise EvaluationError(f"Invalid byte formatted string {string}: {error}") from error
