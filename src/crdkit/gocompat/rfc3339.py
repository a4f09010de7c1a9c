"""Times as Go's time.Parse reads them, with its errors, and as metav1.Time and MicroTime are written."""

from __future__ import annotations

import re
from datetime import UTC, datetime, timedelta
from typing import Final

from crdkit.gocompat import fmt
from crdkit.gocompat.lru import cache_short_strings


class TimeError(ValueError):
    """The text is no time; ``str()`` is Go's text."""


_RFC3339: Final = re.compile(r"(\d{4})-(\d\d)-(\d\d)T(\d\d):(\d\d):(\d\d)(?:[.,](\d+))?(Z|[+-]\d\d:\d\d)\Z", re.ASCII)
LAYOUT: Final = "2006-01-02T15:04:05Z07:00"
MICRO_LAYOUT: Final = "2006-01-02T15:04:05.000000Z07:00"
_TWO_DIGITS: Final = re.compile("[0-9]{2}").match
_PART_MATCHERS: Final = {
    "2006": re.compile("[0-9]{4}").match,
    "05": re.compile("[0-9]{2}(?:[.,][0-9]+)?").match,
    ".000000": re.compile("[.,][0-9]{6}").match,
    "Z07:00": re.compile("Z|[+-][0-9]{2}:[0-9]{2}").match,
    **{separator: re.compile(separator).match for separator in "-T:"},
}
_LAYOUT_PARTS: Final = [
    (_PART_MATCHERS.get(part, _TWO_DIGITS), part)
    for part in ("2006", "-", "01", "-", "02", "T", "15", ":", "04", ":", "05", "Z07:00")
]
_MICRO_PARTS: Final = [
    *_LAYOUT_PARTS[:-2],
    (_TWO_DIGITS, "05"),
    (_PART_MATCHERS[".000000"], ".000000"),
    _LAYOUT_PARTS[-1],
]
_MICRO_DIGITS: Final = 6


def _time_error(text: str, layout: str) -> TimeError:
    """time.Parse's text for a time that does not look like one, or does not exist."""
    rest = text
    begin = f"parsing time {fmt.quote(text)} as {fmt.quote(layout)}: "
    for matcher, part in _MICRO_PARTS if layout == MICRO_LAYOUT else _LAYOUT_PARTS:
        match = matcher(rest)
        if match is None:
            return TimeError(f"{begin}cannot parse {fmt.quote(rest)} as {fmt.quote(part)}")
        rest = rest[match.end() :]
    if rest:
        return TimeError(f"parsing time {fmt.quote(text)}: extra text: {fmt.quote(rest)}")
    return TimeError(f"parsing time {fmt.quote(text)}: {_out_of_range(text)} out of range")


def _out_of_range(text: str) -> str:
    match = _RFC3339.match(text)
    if match is None:
        return "day"
    month, hour, minute, second = int(match[2]), int(match[4]), int(match[5]), int(match[6])
    parts = (("month", 1 <= month <= 12), ("hour", hour < 24), ("minute", minute < 60), ("second", second < 60))
    return next((name for name, fits in parts if not fits), "day")


def _parse_time(text: str, layout: str) -> datetime:
    match = _RFC3339.match(text)
    if match is None or (layout == MICRO_LAYOUT and len(match[7] or "") != _MICRO_DIGITS):
        raise _time_error(text, layout)
    year, month, day, hour, minute, second = (int(match[group]) for group in range(1, 7))
    try:
        micros = int((match[7] or "0")[:6].ljust(6, "0"))
        moment = datetime(year, month, day, hour, minute, second, micros, tzinfo=UTC)
        if match[8] != "Z":
            offset = timedelta(hours=int(match[8][1:3]), minutes=int(match[8][4:]))
            moment = moment + offset if match[8][0] == "-" else moment - offset
    except (ValueError, OverflowError):
        raise _time_error(text, layout) from None
    return moment


def canonical(text: str, layout: str = LAYOUT) -> str:
    """The time in UTC, as a field of that layout is written. Raises `TimeError`."""
    return _canonical_seconds(text) if layout == LAYOUT else _canonical(text, layout)


@cache_short_strings
def _canonical_seconds(text: str) -> str:
    return _canonical(text, LAYOUT)


def _canonical(text: str, layout: str) -> str:
    moment = _parse_time(text, layout)
    written = f"{moment.year:04d}-{moment:%m-%dT%H:%M:%S}"
    return f"{written}.{moment.microsecond:06d}Z" if layout == MICRO_LAYOUT else f"{written}Z"
