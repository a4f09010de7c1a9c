"""Parsing and normalization of the RFC 3339 timestamps in Kubernetes objects, with Go's error messages."""

import re
from datetime import UTC, datetime, timedelta
from typing import Final

from crdkit.apimachinery.gocompat.fmt import quote
from crdkit.apimachinery.gocompat.lru import cache_short_strings

LAYOUT: Final = "2006-01-02T15:04:05Z07:00"
MICRO_LAYOUT: Final = "2006-01-02T15:04:05.000000Z07:00"

_RFC3339: Final = re.compile(r"(\d{4})-(\d\d)-(\d\d)T(\d\d?):(\d\d):(\d\d)(?:[.,](\d+))?(Z|[+-]\d\d:\d\d)\Z", re.ASCII)
_LAYOUT_ELEMENT: Final = re.compile(r"2006|\.000000|Z07:00|[0-9]{2}|.")
_TWO_DIGITS: Final = re.compile("[0-9]{2}").match
_MATCHERS: Final = {
    "2006": re.compile("[0-9]{4}").match,
    "15": re.compile("[0-9]{1,2}").match,
    "05": re.compile("[0-9]{2}(?:[.,][0-9]+)?").match,
    ".000000": re.compile("[.,][0-9]{6}").match,
    "Z07:00": re.compile("Z|[+-][0-9]{2}:[0-9]{2}").match,
    **{separator: re.compile(separator).match for separator in "-T:"},
}
_RANGES: Final = {"01": ("month", 1, 12), "15": ("hour", 0, 23), "04": ("minute", 0, 59), "05": ("second", 0, 59)}


class TimeError(ValueError):
    """Raised for a string that is not a valid timestamp, with the message that Go gives for it."""


def parse_error(string: str, layout: str) -> TimeError:
    """Build Go's error for an invalid timestamp, such as ``parsing time "2024-13-01": month out of range``.

    ``layout`` is the expected format in Go's notation, in which ``2006-01-02`` means year-month-day.
    """
    rest, prefix = string, f"parsing time {quote(string)}"
    matchers = _MATCHERS | {"05": _TWO_DIGITS} if layout == MICRO_LAYOUT else _MATCHERS
    for element in _LAYOUT_ELEMENT.findall(layout):
        match = matchers.get(element, _TWO_DIGITS)(rest)
        if match is None:
            return TimeError(f"{prefix} as {quote(layout)}: cannot parse {quote(rest)} as {quote(element)}")
        if element in _RANGES:
            name, low, high = _RANGES[element]
            if not low <= int(match[0][:2]) <= high:
                return TimeError(f"{prefix}: {name} out of range")
        rest = rest[match.end() :]
    return TimeError(f"{prefix}: extra text: {quote(rest)}" if rest else f"{prefix}: day out of range")


def _parse(string: str, layout: str) -> datetime:
    match = _RFC3339.match(string)
    if match is None or (layout == MICRO_LAYOUT and len(match[7] or "") != 6):
        raise parse_error(string, layout)
    year, month, day, hour, minute, second = (int(match[group]) for group in range(1, 7))
    try:
        micros = int((match[7] or "0")[:6].ljust(6, "0"))
        time = datetime(year, month, day, hour, minute, second, micros, tzinfo=UTC)
        if match[8] != "Z":
            offset = timedelta(hours=int(match[8][1:3]), minutes=int(match[8][4:]))
            time = time + offset if match[8][0] == "-" else time - offset
    except ValueError, OverflowError:
        raise parse_error(string, layout) from None
    return time


def canonical(string: str, layout: str = LAYOUT) -> str:
    """Normalize an RFC 3339 timestamp to UTC, as Kubernetes stores it. Raises `TimeError`.

    ``layout`` is `LAYOUT` for whole seconds (metav1.Time) or `MICRO_LAYOUT` for microseconds (metav1.MicroTime).
    """
    return _canonical_seconds(string) if layout == LAYOUT else _canonical(string, layout)


@cache_short_strings
def _canonical_seconds(string: str) -> str:
    return _canonical(string, LAYOUT)


def _canonical(string: str, layout: str) -> str:
    time = _parse(string, layout)
    formatted = f"{time.year:04d}-{time:%m-%dT%H:%M:%S}"
    return f"{formatted}.{time.microsecond:06d}Z" if layout == MICRO_LAYOUT else f"{formatted}Z"
