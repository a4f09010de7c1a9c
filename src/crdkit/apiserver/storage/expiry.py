"""Deletes keys when their time to live has passed, which is how Kubernetes Events expire.

The memory and SQLite stores use `Expirer` for this. The etcd store uses etcd's own leases.
"""

import asyncio
import contextlib
import logging
import time
from collections import OrderedDict
from itertools import islice, takewhile
from typing import Final, NamedTuple

from crdkit.apiserver.storage.errors import StorageError
from crdkit.apiserver.storage.types import Conflict, Driver, KeyChange, Revision

logger = logging.getLogger(__name__)

RETRY_SECONDS: Final = 5.0
_BATCH_SIZE: Final = 100
_MAX_SLEEP: Final = 60.0
"""Seconds between checks at most, since deadlines are wall-clock times and timers stop while a machine is suspended."""


class TimeToLive(NamedTuple):
    """Keys under ``prefix`` are deleted ``seconds`` after their last write."""

    prefix: str
    seconds: float


class _Deadline(NamedTuple):
    key: str
    revision: Revision
    time: float


class Expirer:
    """Deletes keys from the memory or SQLite store, in a background task, when their time to live has passed."""

    def __init__(self, driver: Driver, ttl: TimeToLive | None) -> None:
        self._driver, self._ttl = driver, ttl
        self._deadlines: OrderedDict[str, _Deadline] = OrderedDict()
        self._task: asyncio.Task[None] | None = None

    def observe(self, change: KeyChange, age: float = 0.0) -> None:
        """Restart the time to live of a key that was written ``age`` seconds ago, or forget a key that was deleted.

        Keys without a time to live are ignored. Changes must be passed in the order in which they were committed.
        """
        if self._ttl is None or not change.key.startswith(self._ttl.prefix):
            return
        self._deadlines.pop(change.key, None)
        if change.value is not None:
            self._deadlines[change.key] = _Deadline(change.key, change.revision, time.time() + self._ttl.seconds - age)
            if self._task is None or self._task.done():
                self._task = asyncio.create_task(self._run(), name="storage expiry")

    async def stop(self) -> None:
        """Stop expiring keys."""
        self._ttl = None
        if self._task is not None:
            self._task.cancel()
            await asyncio.gather(self._task, return_exceptions=True)

    async def _run(self) -> None:
        while self._deadlines:
            await asyncio.sleep(min(next(iter(self._deadlines.values())).time - time.time(), _MAX_SLEEP))
            expired = takewhile(lambda deadline: deadline.time <= time.time(), self._deadlines.values())
            try:
                await asyncio.gather(*map(self._delete, islice(expired, _BATCH_SIZE)))
            except StorageError as error:
                logger.warning("cannot delete expired keys, will retry: %s", error)
                await asyncio.sleep(RETRY_SECONDS)

    async def _delete(self, deadline: _Deadline) -> None:
        with contextlib.suppress(Conflict):  # a concurrent write has already replaced the deadline
            await self._driver.delete(deadline.key, expected=deadline.revision)
