"""Times in the format of metav1.Time."""

from __future__ import annotations

import time
from functools import lru_cache


def now() -> str:
    """Return the current UTC time in whole seconds, such as ``2026-01-31T12:00:00Z``."""
    return format_seconds(int(time.time()))


@lru_cache(1)
def format_seconds(seconds: float) -> str:
    """Format a Unix time in UTC and whole seconds, such as ``2026-01-31T12:00:00Z``."""
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(seconds))
