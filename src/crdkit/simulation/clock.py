"""The clock of a simulated cluster, which runs at normal speed and which tests can advance."""

import asyncio
from collections.abc import Awaitable, Callable, Hashable, Iterator
from contextlib import contextmanager
from typing import Final, NamedTuple

from crdkit.apimachinery.meta import time

MAX_OFFSET: Final = 100 * 366 * 86400
"""How many seconds the clock may be ahead of the real time."""
MAX_STEPS: Final = 2000
"""How many times one call of `Clock.advance` may stop for timers."""
_MAX_DELAY: Final = 86400.0


class _Timer(NamedTuple):
    due: float
    callback: Callable[[], None]
    handle: asyncio.TimerHandle


class Clock:
    """The time of one server, and the timers that wait for it. Times are seconds since the Unix epoch."""

    def __init__(self) -> None:
        self.offset: Final = time.Offset()
        self._timers: dict[Hashable, _Timer] = {}

    def now(self) -> float:
        """Return the current time on this clock."""
        return self.offset.now()

    @contextmanager
    def active(self) -> Iterator[None]:
        """Make this clock the source of all timestamps in a block, and in the tasks that it starts."""
        token = time.OFFSET.set(self.offset)
        try:
            yield
        finally:
            time.OFFSET.reset(token)

    def call_at(self, name: Hashable, due: float, callback: Callable[[], None]) -> None:
        """Call ``callback`` at the time ``due``, or earlier. If the timer ``name`` is already set, the earlier wins."""
        if (timer := self._timers.get(name)) is None or due < timer.due:
            self.cancel(name)
            handle = asyncio.get_running_loop().call_later(min(due - self.now(), _MAX_DELAY), self._fire, name)
            self._timers[name] = _Timer(due, callback, handle)

    def cancel(self, name: Hashable) -> None:
        """Cancel the timer ``name``, if it is set."""
        if timer := self._timers.pop(name, None):
            timer.handle.cancel()

    def cancel_all(self) -> None:
        """Cancel every timer."""
        for name in list(self._timers):
            self.cancel(name)

    async def advance(self, seconds: float, settle: Callable[[], Awaitable[None]]) -> None:
        """Move the clock forward, stopping at each timer on the way until ``settle`` returns.

        Raises `ValueError` if ``seconds`` is out of range, or spans so many timers that the clock stops short.
        """
        if not 0 <= seconds <= MAX_OFFSET - self.offset.seconds:
            raise ValueError("the clock can only move forward, by at most 100 years in total")
        start = self.offset.seconds
        try:
            for _ in range(MAX_STEPS):
                await settle()
                left = start + seconds - self.offset.seconds
                wait = min((timer.due for timer in self._timers.values()), default=float("inf")) - self.now()
                if wait > left:
                    self.offset.seconds = start + seconds
                    return
                self.offset.seconds += max(wait, 0)
                now = self.now()
                for name in [name for name, timer in self._timers.items() if timer.due <= now]:
                    self._fire(name)
            raise ValueError(
                f"the clock stopped after {self.offset.seconds - start:.0f} seconds and {MAX_STEPS} timers; "
                "advance it in smaller steps"
            )
        finally:
            for name, timer in list(self._timers.items()):
                self.cancel(name)
                self.call_at(name, timer.due, timer.callback)

    def _fire(self, name: Hashable) -> None:
        callback = self._timers[name].callback
        self.cancel(name)
        callback()
