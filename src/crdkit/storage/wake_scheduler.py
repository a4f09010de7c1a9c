"""Event batching: watchers are woken immediately when the server is quiet, and less often under load."""

from __future__ import annotations

import asyncio
from time import perf_counter
from typing import Final, Protocol

PAUSE_FACTOR: Final = 5.0
"""After waking watchers, pause for this multiple of the time they took, so that other requests can run."""
MAX_PAUSE: Final = 0.01
"""Upper limit on that pause, in seconds."""


class Waiter(Protocol):
    """A watcher that is waiting for events."""

    def wake(self) -> None:
        """Resume the watcher."""


class WakeScheduler:
    """Wakes all watchers that have new events together, then pauses briefly so that other requests can run.

    The pause is proportional to the time that the watchers took, so under load they get events in larger batches.
    """

    def __init__(self) -> None:
        self._due: dict[Waiter, None] = {}
        self._waking = False
        self._not_before = 0.0

    def wake(self, waiter: Waiter) -> None:
        """Schedule a watcher to resume, together with the others that have new events."""
        self._due[waiter] = None
        if not self._waking:
            self._schedule()

    def _schedule(self) -> None:
        self._waking = True
        loop = asyncio.get_running_loop()
        delay = self._not_before - perf_counter()
        if delay > 0:
            loop.call_later(delay, self._wake_all, loop)
        else:
            loop.call_soon(self._wake_all, loop)

    def _wake_all(self, loop: asyncio.AbstractEventLoop) -> None:
        started = perf_counter()
        due, self._due = self._due, {}
        for waiter in due:
            waiter.wake()
        loop.call_soon(self._finish_round, started)  # runs after the tasks just woken

    def _finish_round(self, started: float) -> None:
        now = perf_counter()
        self._not_before = now + min(PAUSE_FACTOR * (now - started), MAX_PAUSE)
        self._waking = False
        if self._due:
            self._schedule()
