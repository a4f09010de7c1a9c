"""Lets concurrent API requests share one query for etcd's current revision."""

import asyncio
from collections.abc import Awaitable, Callable
from typing import Final

from crdkit.apiserver.storage.gathering import call_when_gathered
from crdkit.apiserver.storage.types import Revision

MAX_DEFERRAL_SECONDS: Final = 0.01
"""The longest time that a query waits for this server's own writes to finish."""


class RevisionPoller:
    """Asks etcd for its current revision, letting concurrent callers share one query.

    Only one query runs at a time. Callers that arrive while it runs wait for the next query, because the running one
    could return a revision from before they arrived.
    """

    def __init__(self, read_revision: Callable[[], Awaitable[Revision]]) -> None:
        self._read_revision = read_revision
        self._waiting: list[asyncio.Future[Revision]] = []
        """The callers for which no query has been sent yet."""
        self._busy = False
        self._writes = 0
        self._deferral: asyncio.TimerHandle | None = None
        self._reading: asyncio.Task[None] | None = None

    def poll(self) -> Awaitable[Revision]:
        """Return etcd's current revision, which covers every write completed before this call.

        Raises `StorageError` if the query fails.
        """
        future: asyncio.Future[Revision] = asyncio.Future()
        self._waiting.append(future)
        self._schedule_read()
        return future

    async def defer_during(self, write: Awaitable[Revision]) -> Revision:
        """Await ``write``, and meanwhile delay queries for etcd's revision by up to `MAX_DEFERRAL_SECONDS`.

        The delay improves throughput. API requests that are waiting for the revision resume at the same moment, so
        etcd can commit their own writes in one batch.
        """
        self._writes += 1
        try:
            return await write
        finally:
            self._writes -= 1
            if not self._writes and self._deferral is not None:
                self._deferral.cancel()
                self._deferral = None
                call_when_gathered(self._waiting, self._start_read)

    def _schedule_read(self) -> None:
        if self._waiting and not self._busy:
            self._busy = True
            call_when_gathered(self._waiting, self._start_unless_writing)

    def _start_unless_writing(self) -> None:
        if self._writes:
            self._deferral = asyncio.get_running_loop().call_later(MAX_DEFERRAL_SECONDS, self._start_read)
        else:
            self._start_read()

    def _start_read(self) -> None:
        self._deferral = None
        self._reading = asyncio.create_task(self._read(), name="storage revision")

    async def _read(self) -> None:
        callers, self._waiting = self._waiting, []
        try:
            revision = await self._read_revision()
            for caller in _pending(callers):
                caller.set_result(revision)
        except Exception as error:  # noqa: BLE001 (raised in the callers)
            for caller in _pending(callers):
                caller.set_exception(error)
        finally:
            for caller in callers:
                caller.cancel()  # has an effect only if the read was cancelled
            self._busy = False
            self._schedule_read()


def _pending(futures: list[asyncio.Future[Revision]]) -> list[asyncio.Future[Revision]]:
    return [future for future in futures if not future.done()]
