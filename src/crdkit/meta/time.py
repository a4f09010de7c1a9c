"""The current time in the format of metav1.Time."""

from __future__ import annotations

import time


def now() -> str:
    """Return the current UTC time in whole seconds, such as ``2026-01-31T12:00:00Z``."""
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time()))
