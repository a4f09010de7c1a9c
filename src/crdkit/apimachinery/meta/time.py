"""The current time of a server, and times in the format of metav1.Time."""

import time
from contextvars import ContextVar
from functools import lru_cache
from typing import Final

from crdkit.apimachinery.meta.records import record


@record(frozen=False)
class Offset:
    """How far a server's clock is ahead of the real time. Only the clock of a simulated cluster ever is."""

    seconds: float = 0

    def now(self) -> float:
        """Return the time on that clock, in seconds since the Unix epoch."""
        return time.time() + self.seconds


OFFSET: Final = ContextVar("offset", default=Offset())  # noqa: B039 (the default is never advanced)
"""The offset of the server that is handling the current request. One process may run several servers."""


def now() -> str:
    """Return the current UTC time in whole seconds, such as ``2026-01-31T12:00:00Z``."""
    return format_seconds(int(OFFSET.get().now()))


@lru_cache(1)
def format_seconds(seconds: float) -> str:
    """Format a Unix time in UTC and whole seconds, such as ``2026-01-31T12:00:00Z``."""
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(seconds))
