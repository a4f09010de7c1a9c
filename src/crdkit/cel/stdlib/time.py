"""The ``timestamp`` and ``duration`` conversions and their accessors, such as ``getHours``."""

import zoneinfo
from collections.abc import Callable, Iterator, Mapping
from datetime import UTC, datetime, timedelta, tzinfo
from typing import Final

from crdkit.apimachinery.gocompat import duration, numeric
from crdkit.apimachinery.gocompat.lru import cache_short_strings
from crdkit.cel.ast import Call, Literal, Node
from crdkit.cel.declarations import Library
from crdkit.cel.errors import EvaluationError
from crdkit.cel.stdlib.conversions import conversion_error
from crdkit.cel.time_values import (
    DAY,
    MAX_SECONDS,
    MIN_SECONDS,
    NANOS,
    checked_timestamp,
    civil_from_days,
    days_from_civil,
    parse_timestamp,
)
from crdkit.cel.types import DURATION, INT, STRING, TIMESTAMP, Type
from crdkit.cel.values import Duration, Timestamp, Value

LIBRARY: Final = Library("time")
LEGACY_INT_DURATION: Final = Library("duration of an int")
_MAX_ZONE_NAME: Final = 64
"""Longer than any time zone name. Truncating bounds the lookup, which recurses on each path segment."""
_EPOCH: Final = datetime(1970, 1, 1, tzinfo=UTC)


@LIBRARY.function("duration", (STRING,), DURATION)
def string_to_duration(string: str) -> Duration:
    """Parse a Go duration such as ``1h30m``."""
    try:
        return Duration(duration.parse(string))
    except ValueError as error:
        raise conversion_error(string, DURATION) from error


@LEGACY_INT_DURATION.function("duration", (INT,), DURATION)
def int_to_duration(value: int) -> Duration:
    """Fail the CEL call ``duration(n)`` for an int ``n``, which type-checks but never succeeds in kube-apiserver.

    With a constant, as in ``duration(5)``, the call is already rejected at compile time.
    """
    raise conversion_error(value, DURATION)


@LIBRARY.function("timestamp", (INT,), TIMESTAMP)
def int_to_timestamp(seconds: int) -> Timestamp:
    """Convert Unix time in seconds to a timestamp."""
    return checked_timestamp(seconds * NANOS)


@LIBRARY.function("timestamp", (STRING,), TIMESTAMP)
def string_to_timestamp(string: str) -> Timestamp:
    """Parse an RFC 3339 timestamp."""
    try:
        parsed = parse_timestamp(string)
    except ValueError as error:
        raise conversion_error(string, TIMESTAMP) from error
    return checked_timestamp(parsed.nanos, parsed.offset)


def _declare_validator(function: str, convert: Mapping[type, Callable[[Value], Value]]) -> None:
    def check(call: Call, _types: Mapping[int, Type]) -> Iterator[tuple[Node, str]]:
        argument = call.arguments[0] if call.arguments else None
        if not isinstance(argument, Literal):
            return
        try:
            convert[argument.value.__class__](argument.value)
        except EvaluationError, KeyError:
            yield argument, f"invalid {function} argument"

    LIBRARY.declare(function).validate = check


_declare_validator("duration", {str: string_to_duration, int: int_to_duration})
_declare_validator("timestamp", {str: string_to_timestamp, int: int_to_timestamp})


@cache_short_strings
def _time_zone(name: str) -> tzinfo | int:
    """Parse a CEL time zone argument into a `tzinfo` (for ``Europe/Paris``) or a fixed offset in seconds.

    For example, ``+01:00`` gives 3600 and ``UTC`` gives 0.
    """
    if ":" in name:
        return _fixed_offset(name)
    if name in ("", "UTC", "Local"):
        return 0
    if ".." in name or name[0] in "/\\" or "\\" in name:
        raise EvaluationError("time: invalid location name")
    try:
        return zoneinfo.ZoneInfo(name[:_MAX_ZONE_NAME])
    except (zoneinfo.ZoneInfoNotFoundError, ValueError, OSError, TypeError) as error:
        raise EvaluationError(f"unknown time zone {name}") from error


def _fixed_offset(name: str) -> int:
    try:
        hours, minutes = map(numeric.atoi, name.split(":", 1))
    except ValueError as error:
        raise EvaluationError(str(error)) from error
    total = hours * 60 - minutes if name[0] == "-" else hours * 60 + minutes
    return total * 60


def _local_seconds(value: Timestamp, zone: str) -> int:
    """Return a timestamp's Unix time plus the UTC offset that applies in a time zone."""
    seconds = value.nanos // NANOS
    location = _time_zone(zone)
    if isinstance(location, int):
        return seconds + location
    # Clamp the time, so that applying the offset stays within datetime's range.
    clamped = min(max(seconds, MIN_SECONDS + 2 * DAY), MAX_SECONDS - 2 * DAY)
    offset = location.utcoffset((_EPOCH + timedelta(seconds=clamped)).astimezone(location))
    return seconds + int((offset or timedelta()).total_seconds())


def _date(seconds: int) -> tuple[int, int, int]:
    return civil_from_days(seconds // DAY)


def _day_of_year(seconds: int) -> int:
    days = seconds // DAY
    return days - days_from_civil(civil_from_days(days)[0], 1, 1)


_ACCESSORS: Final[dict[str, Callable[[int], int]]] = {
    "getFullYear": lambda seconds: _date(seconds)[0],
    "getMonth": lambda seconds: _date(seconds)[1] - 1,
    "getDayOfYear": _day_of_year,
    "getDayOfMonth": lambda seconds: _date(seconds)[2] - 1,
    "getDate": lambda seconds: _date(seconds)[2],
    "getDayOfWeek": lambda seconds: (seconds // DAY + 4) % 7,
    "getHours": lambda seconds: seconds % DAY // 3600,
    "getMinutes": lambda seconds: seconds % 3600 // 60,
    "getSeconds": lambda seconds: seconds % 60,
}


def _declare_timestamp_accessor(function: str, part: Callable[[int], int]) -> None:
    @LIBRARY.member(function, (TIMESTAMP,), INT)
    def get(value: Timestamp) -> int:
        return part(value.nanos // NANOS)

    @LIBRARY.member(function, (TIMESTAMP, STRING), INT)
    def get_in_zone(value: Timestamp, zone: str) -> int:
        return part(_local_seconds(value, zone))


for _function, _part in _ACCESSORS.items():
    _declare_timestamp_accessor(_function, _part)


@LIBRARY.member("getMilliseconds", (TIMESTAMP,), INT)
def get_milliseconds(value: Timestamp) -> int:
    """Return the milliseconds within a timestamp's second."""
    return value.nanos % NANOS // 1_000_000


@LIBRARY.member("getMilliseconds", (TIMESTAMP, STRING), INT)
def get_milliseconds_in_zone(value: Timestamp, zone: str) -> int:
    """Implement CEL's ``getMilliseconds(zone)``. The zone does not affect the result, but must be valid."""
    _time_zone(zone)
    return get_milliseconds(value)


def _declare_duration_accessor(function: str, unit: int) -> None:
    @LIBRARY.member(function, (DURATION,), INT)
    def get(value: Duration) -> int:
        whole = abs(value.nanos) // unit
        return -whole if value.nanos < 0 else whole


_declare_duration_accessor("getHours", 3600 * NANOS)
_declare_duration_accessor("getMinutes", 60 * NANOS)
_declare_duration_accessor("getSeconds", NANOS)
_declare_duration_accessor("getMilliseconds", 1_000_000)
