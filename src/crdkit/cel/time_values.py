"""Parsing and formatting of timestamps and durations, and the calendar arithmetic behind them."""

import re
from datetime import date
from typing import Final

from crdkit.apimachinery.gocompat.fmt import format_float
from crdkit.cel.errors import EvaluationError
from crdkit.cel.values import Duration, Timestamp

NANOS: Final = 1_000_000_000
"""Nanoseconds per second."""
MIN_SECONDS: Final = -62135596800
"""0001-01-01T00:00:00Z as Unix time."""
MAX_SECONDS: Final = 253402300799
"""9999-12-31T23:59:59Z as Unix time."""
DAY: Final = 86400


_RFC3339: Final = re.compile(
    r"\A(\d{4})-(\d\d)-(\d\d)T(\d\d?):(\d\d):(\d\d)(?:[.,](\d++))?(?:Z|([+-])(\d\d):(\d\d))\Z", re.ASCII
)
_EPOCH: Final = date(1970, 1, 1).toordinal()
_CYCLE_DAYS: Final = 146097
"""The calendar repeats every 400 years, which extends ``date`` to years such as 0 and 10000."""


def days_from_civil(year: int, month: int, day: int) -> int:
    """Return the days from 1970-01-01 to a date. Raises `ValueError` for an invalid month or day."""
    cycles, year_in_cycle = divmod(year - 1, 400)
    return cycles * _CYCLE_DAYS + date(year_in_cycle + 1, month, day).toordinal() - _EPOCH


def civil_from_days(days: int) -> tuple[int, int, int]:
    """Return the year, month and day of the date that is ``days`` after 1970-01-01."""
    cycles, day_in_cycle = divmod(days + _EPOCH - 1, _CYCLE_DAYS)
    civil = date.fromordinal(day_in_cycle + 1)
    return cycles * 400 + civil.year, civil.month, civil.day


def checked_timestamp(nanos: int, offset: int = 0) -> Timestamp:
    """Return a timestamp, or raise `EvaluationError` if it is outside the years 1 to 9999."""
    if not MIN_SECONDS <= nanos // NANOS <= MAX_SECONDS:
        raise EvaluationError("timestamp overflow")
    return Timestamp(nanos, offset)


def parse_timestamp(string: str) -> Timestamp:
    """Parse an RFC 3339 timestamp as Go does, without checking its range. Raises `ValueError`."""
    match = _RFC3339.match(string)
    if match is None:
        raise ValueError(string)
    year, month, day, hour, minute, second = (int(part) for part in match.group(1, 2, 3, 4, 5, 6))
    if hour > 23 or minute > 59 or second > 59:
        raise ValueError(string)
    offset = _parse_offset(match)
    seconds = days_from_civil(year, month, day) * DAY + hour * 3600 + minute * 60 + second - offset
    return Timestamp(seconds * NANOS + int(((match[7] or "") + "000000000")[:9]), offset)


def _parse_offset(match: re.Match[str]) -> int:
    if not match[8]:
        return 0
    hours, minutes = int(match[9]), int(match[10])
    if hours > 24 or minutes > 60:
        raise ValueError(match[0])
    return (hours * 3600 + minutes * 60) * (-1 if match[8] == "-" else 1)


def format_timestamp(value: Timestamp) -> str:
    """Format a timestamp as RFC 3339 with its original offset and no trailing zeros."""
    seconds, nanos = divmod(value.nanos, NANOS)
    days, rest = divmod(seconds + value.offset, DAY)
    year, month, day = civil_from_days(days)
    fraction = f".{nanos:09d}".rstrip("0") if nanos else ""
    clock = f"{rest // 3600:02d}:{rest // 60 % 60:02d}:{rest % 60:02d}"
    return f"{year:04d}-{month:02d}-{day:02d}T{clock}{fraction}{_format_offset(value.offset)}"


def _format_offset(offset: int) -> str:
    if not offset:
        return "Z"
    minutes = abs(offset) // 60
    return f"{'-' if offset < 0 else '+'}{minutes // 60:02d}:{minutes % 60:02d}"


def format_seconds(value: Duration) -> str:
    """Format a duration as CEL's ``string()`` does, such as ``90.5s``."""
    seconds = abs(value.nanos) // NANOS
    nanos = abs(value.nanos) % NANOS
    total = float(seconds) + nanos / 1e9
    return format_float(-total if value.nanos < 0 else total, low=-400, high=400) + "s"
