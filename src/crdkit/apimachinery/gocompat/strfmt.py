"""Checks for the date, date-time, base64 and UUID string formats, which both CRD schemas and CEL rules use.

They accept the same strings as the strfmt package of kube-openapi.
"""

import re
from typing import Final

_DATE: Final = re.compile(r"(\d{4})-(\d\d)-(\d\d)", re.ASCII).fullmatch
_CLOCK: Final = re.compile(r"(\d\d):(\d\d):(\d\d)(?:[^\n]\d+)?(?:z|[+-]\d\d:\d\d)", re.ASCII).fullmatch
_DAYS_IN_MONTH: Final = (31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31)


def is_date(string: str) -> bool:
    """Return whether a string is an RFC 3339 date. Unlike in Python, the year 0 is valid."""
    match = _DATE(string)
    if match is None:
        return False
    year, month, day = (int(part) for part in match.groups())
    if not 1 <= month <= len(_DAYS_IN_MONTH):
        return False
    leap = month == 2 and (year % 4 == 0 and (year % 100 != 0 or year % 400 == 0))
    return 1 <= day <= _DAYS_IN_MONTH[month - 1] + leap


def is_date_time(string: str) -> bool:
    """Return whether a string has the OpenAPI format ``date-time``, such as ``2026-01-31T12:00:00Z``.

    Kubernetes stops reading at a second ``T``, so ``2026-01-31T12:00:00ZTjunk`` is accepted too.
    """
    parts = string.lower().split("t")
    if len(parts) < 2 or not is_date(parts[0]):
        return False
    match = _CLOCK(parts[1])
    if match is None:
        return False
    hour, minute, second = match.groups()
    return hour <= "23" and minute <= "59" and second <= "59"


_BASE64: Final = re.compile(r"(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=|[A-Za-z0-9+/]{4})").fullmatch
_UUID: Final = re.compile(
    r"[0-9a-f]{8}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{12}", re.IGNORECASE | re.ASCII
).fullmatch


def is_base64(string: str) -> bool:
    """Return whether a string is non-empty, padded base64 on a single line."""
    return _BASE64(string) is not None


def is_uuid(string: str) -> bool:
    """Return whether a string is a UUID of any version, with or without dashes."""
    return _UUID(string) is not None
