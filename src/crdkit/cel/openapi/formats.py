"""Converts strings with the formats date, date-time, duration and byte to CEL values."""

from contextlib import suppress
from typing import Final

from crdkit.apimachinery.gocompat import duration, rfc3339, std_base64
from crdkit.cel.errors import EvaluationError
from crdkit.cel.time_values import parse_timestamp
from crdkit.cel.values import Duration, Timestamp

_DATE_LAYOUT: Final = "2006-01-02"
_LOCAL_LAYOUT: Final = "2006-01-02T15:04:05"


def adapt_date(string: str) -> Timestamp:
    """Convert a date to the timestamp of its midnight in UTC."""
    with suppress(ValueError):
        return parse_timestamp(f"{string}T00:00:00Z")
    raise EvaluationError(f"Invalid date formatted string {string}: {rfc3339.parse_error(string, _DATE_LAYOUT)}")


def adapt_date_time(string: str) -> Timestamp:
    """Convert a string of OpenAPI format ``date-time``, such as ``2024-01-02T03:04:05Z``, to a CEL timestamp.

    A missing time zone means UTC, and an empty string means the Unix epoch.
    """
    if not string:
        return Timestamp(0)
    for candidate in (string, f"{string}Z"):
        with suppress(ValueError):
            return parse_timestamp(candidate)
    raise EvaluationError(f"Invalid date-time formatted string {string}: {rfc3339.parse_error(string, _LOCAL_LAYOUT)}")


def adapt_duration(string: str) -> Duration:
    """Convert a string of OpenAPI format ``duration``, such as ``1h30m`` or ``2 weeks``, to a CEL duration."""
    try:
        return Duration(duration.parse_lenient(string))
    except duration.DurationError as error:
        raise EvaluationError(f"Invalid duration {string}: {error}") from error


def adapt_bytes(string: str) -> bytes:
    """Convert a string of OpenAPI format ``byte``, which is base64, to CEL bytes."""
    try:
        return std_base64.decode(string)
    except std_base64.CorruptInput as error:
        raise EvaluationError(f"Invalid byte formatted string {string}: {error}") from error
