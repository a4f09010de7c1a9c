"""How much history a store keeps, and when to compact it."""

from __future__ import annotations

import asyncio
import logging
import time
from collections import deque
from collections.abc import Awaitable
from contextlib import suppress
from typing import TYPE_CHECKING, Final

from crdkit.apimachinery.meta.records import record
from crdkit.apiserver.storage.errors import StorageError
from crdkit.apiserver.storage.types import Revision

if TYPE_CHECKING:
    from collections.abc import Callable

logger = logging.getLogger(__name__)

INTERVAL: Final = 10.0
"""Seconds between compactions."""


@record
class Retention:
    """How long a store keeps old versions of objects: ``age`` seconds or ``count`` revisions, whichever ends first."""

    age: float = 300.0
    count: int = 100_000
    size: int = 32 * 1024 * 1024
    """The bytes of replaced and deleted values at which SQLite compacts sooner. The memory store has its own limit."""


DEFAULT_RETENTION: Final = Retention()


class CompactionSchedule:
    """Decides which revisions are old enough to compact, by noting the store's revision from time to time."""

    def __init__(
        self, retention: Retention = DEFAULT_RETENTION, *, clock: Callable[[], float] = time.monotonic
    ) -> None:
        self._retention = retention
        self._clock = clock
        self._marks: deque[tuple[float, Revision]] = deque()

    @property
    def due(self) -> bool:
        """Whether it is time to look for old revisions to compact, which is done every `INTERVAL` seconds."""
        return not self._marks or self._clock() >= self._marks[-1][0] + INTERVAL

    def mark(self, newest: Revision) -> Revision:
        """Record the store's current revision, ``newest``, and return the oldest revision that must be kept.

        Earlier history may be compacted. The result is 0 if nothing is old enough yet.
        """
        now = self._clock()
        self._marks.append((now, newest))
        while len(self._marks) > 1 and self._marks[1][0] <= now - self._retention.age:
            self._marks.popleft()
        time_of_oldest, oldest = self._marks[0]
        aged = oldest if time_of_oldest <= now - self._retention.age else 0
        return Revision(max(aged, newest - self._retention.count, 0))


async def compact_periodically(compact: Callable[[], Awaitable[None]], sooner: asyncio.Event | None = None) -> None:
    """Call ``compact`` every `INTERVAL` seconds and whenever ``sooner`` is set, until cancelled. Log storage errors."""
    sooner = sooner or asyncio.Event()
    while True:
        sooner.clear()
        try:
            await compact()
        except StorageError as error:
            logger.warning("compaction failed, will retry: %s", error)
        with suppress(TimeoutError):
            async with asyncio.timeout(INTERVAL):
                await sooner.wait()
