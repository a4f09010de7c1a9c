"""Formats durations as in the AGE column of ``kubectl get``, such as ``5m30s`` or ``12d``."""

from datetime import datetime

from crdkit.apimachinery.meta import time
from crdkit.apimachinery.meta.types import JsonObject

_MINUTE = 60
_HOUR = 60 * _MINUTE
_DAY = 24 * _HOUR
_YEAR = 365 * _DAY


def age(obj: JsonObject) -> str:
    """Return the time since an object was created, for an Age column."""
    return elapsed(obj["metadata"].get("creationTimestamp") or "")


def elapsed(timestamp: str) -> str:
    """Return the time since an RFC 3339 timestamp, or ``<unknown>`` if it is empty."""
    if timestamp in ("", "null"):  # Go parses both as the zero time
        return "<unknown>"
    try:
        moment = datetime.fromisoformat(timestamp) if "T" in timestamp else None
    except ValueError:
        moment = None
    if moment is None or moment.tzinfo is None:
        return "<invalid>"
    return human_duration(time.OFFSET.get().now() - moment.timestamp())


def human_duration(seconds: float) -> str:
    """Format a duration in one or two units, such as ``2m5s`` or ``3h``, as kubectl does.

    A negative duration is ``<invalid>``, except that less than two seconds counts as clock skew and gives ``0s``.
    """
    whole = int(seconds)
    if whole < 0:
        return "<invalid>" if whole < -1 else "0s"
    if whole < 2 * _MINUTE:
        return f"{whole}s"
    if whole < 10 * _MINUTE:
        return _two_units(whole, _MINUTE, "m", 1, "s")
    if whole < 3 * _HOUR:
        return f"{whole // _MINUTE}m"
    if whole < 8 * _HOUR:
        return _two_units(whole, _HOUR, "h", _MINUTE, "m")
    if whole < 2 * _DAY:
        return f"{whole // _HOUR}h"
    if whole < 8 * _DAY:
        return _two_units(whole, _DAY, "d", _HOUR, "h")
    if whole < 2 * _YEAR:
        return f"{whole // _DAY}d"
    if whole < 8 * _YEAR:
        return _two_units(whole, _YEAR, "y", _DAY, "d")
    return f"{whole // _YEAR}y"


def _two_units(seconds: int, unit: int, name: str, part: int, part_name: str) -> str:
    count, rest = divmod(seconds, unit)
    return f"{count}{name}{rest // part}{part_name}" if rest // part else f"{count}{name}"
