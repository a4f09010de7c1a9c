"""Parsing and formatting of timestamps and durations, and the calendar arithmetic behind them."""

from __future__ import annotations

import re
from typing import Final

from crdkit.cel.values import Duration, Timestamp
from crdkit.gocompat.fmt import format_float

NANOS: Final = 1_000_000_000
"""Nanoseconds per second."""
MIN_SECONDS: Final = -62135596800
"""0001-01-01T00:00:00Z as Unix time."""
MAX_SECONDS: Final = 253402300799
"""9999-12-31T23:59:59Z as Unix time."""
DAY: Final = 86400


_RFC3339: Final = re.compile(
    r"([0-9]{4})-([0-9]{2})-([0-9]{2})T([0-9]{1,2}):([0-9]{2}):([0-9]{2})(?:[.,]([0-9]+))?(?:Z|([+-])([0-9]{2}):([0-9]{2}))\Z"
)
_DAYS: Final = (31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31)


class TimestampRangeError(ValueError):
    """A moment outside the years 1 to 9999."""


def parse_timestamp(string: str) -> Timestamp:
    """Raises `ValueError`; `TimestampRangeError` for what can be read but is out of range."""
    value = read_timestamp(string)
    if not MIN_SECONDS <= value.nanos // NANOS <= MAX_SECONDS:
        raise TimestampRangeError(string)
    return value


def read_timestamp(string: str) -> Timestamp:
    """Likewise, in whatever year. Raises `ValueError`."""
    match = _RFC3339.match(string)
    if match is None:
        raise ValueError(string)
    year, month, day, hour, minute, second = (int(part) for part in match.group(1, 2, 3, 4, 5, 6))
    if not (1 <= month <= 12 and 1 <= day <= _month_length(year, month) and hour < 24 and minute < 60 and second < 60):
        raise ValueError(string)
    offset = _parse_offset(match)
    seconds = days_from_civil(year, month, day) * DAY + hour * 3600 + minute * 60 + second - offset
    return Timestamp(seconds * NANOS + int(((match[7] or "") + "000000000")[:9]), offset)


def _month_length(year: int, month: int) -> int:
    leap = year % 4 == 0 and (year % 100 != 0 or year % 400 == 0)
    return 29 if month == 2 and leap else _DAYS[month - 1]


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
    return f"{year:04d}-{month:02d}-{day:02d}T{rest // 3600:02d}:{rest // 60 % 60:02d}:{rest % 60:02d}{fraction}{_format_offset(value.offset)}"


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


def days_from_civil(year: int, month: int, day: int) -> int:
    """Days from 1970-01-01 to a date of the proleptic Gregorian calendar, year 0 and before included."""
    year -= month <= 2
    era = year // 400
    year_of_era = year - era * 400
    day_of_year = (153 * (month + (-3 if month > 2 else 9)) + 2) // 5 + day - 1
    return era * 146097 + year_of_era * 365 + year_of_era // 4 - year_of_era // 100 + day_of_year - 719468


def civil_from_days(days: int) -> tuple[int, int, int]:
    """Year, month and day of a day counted from 1970-01-01."""
    days += 719468
    era = days // 146097
    day_of_era = days - era * 146097
    year_of_era = (day_of_era - day_of_era // 1460 + day_of_era // 36524 - day_of_era // 146096) // 365
    day_of_year = day_of_era - (365 * year_of_era + year_of_era // 4 - year_of_era // 100)
    shifted = (5 * day_of_year + 2) // 153
    month = shifted + 3 if shifted < 10 else shifted - 9
    return year_of_era + era * 400 + (month <= 2), month, day_of_year - (153 * shifted + 2) // 5 + 1
