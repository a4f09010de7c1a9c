"""Timeouts that share one timer, for frequent operations that rarely time out.

`asyncio.timeout` starts and cancels a timer each time, which would be a tenth of the cost of a GET request.
"""

import asyncio
import math
from time import monotonic
from typing import Final, Self

_MIN_CHECK_SECONDS: Final = 0.01
"""The shortest time between two checks, each of which visits all active timeouts."""


class Timeout:
    """A context manager like `asyncio.timeout`: it interrupts its block with `TimeoutError` after ``seconds``."""

    __slots__ = ("_task", "_timer", "deadline", "expired")

    def __init__(self, timer: SharedTimer, seconds: float) -> None:
        task = asyncio.current_task(timer.loop)
        assert task is not None, "a timeout needs a task to cancel"
        self._task, self._timer = task, timer
        self.deadline = monotonic() + seconds
        self.expired = False

    def __enter__(self) -> Self:
        self._timer.active.add(self)
        if self.deadline < self._timer.next_check:
            self._timer.schedule(self.deadline)
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, trace: object) -> None:
        self._timer.active.discard(self)
        if self.expired and self._task.uncancel() == 0 and kind is asyncio.CancelledError:
            raise TimeoutError from error

    def expire(self) -> None:
        """Cancel the task that is inside the ``with`` block."""
        self.expired = True
        self._task.cancel()


class SharedTimer:
    """One event loop timer that enforces the deadlines of many `Timeout` blocks, which is cheaper than a timer each."""

    def __init__(self) -> None:
        self.loop = asyncio.get_running_loop()
        self.active: set[Timeout] = set()
        self.next_check = math.inf
        self._handle: asyncio.TimerHandle | None = None

    def schedule(self, deadline: float) -> None:
        """Schedule the next check for timed-out requests at ``deadline``, a `time.monotonic` value."""
        if self._handle is not None:
            self._handle.cancel()
        self.next_check = deadline
        self._handle = self.loop.call_later(max(deadline - monotonic(), 0), self._check)

    def _check(self) -> None:
        now, self.next_check = monotonic(), math.inf
        for timeout in [timeout for timeout in self.active if timeout.deadline <= now]:
            self.active.remove(timeout)
            timeout.expire()
        if self.active:
            self.schedule(max(min(timeout.deadline for timeout in self.active), now + _MIN_CHECK_SECONDS))
