"""Lets concurrent API requests share one query for etcd's current revision."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable

from crdkit.storage.gathering import call_when_gathered
from crdkit.storage.types import Revision


class RevisionPoller:
    """Asks etcd for its current revision on behalf of many callers, with at most one query in flight.

    A query that has already been sent might miss a newer write, so callers that arrive later share the next one.
    """

    def __init__(self, read_revision: Callable[[], Awaitable[Revision]]) -> None:
        self._read_revision = read_revision
        self._waiting: list[asyncio.Future[Revision]] = []
        """The callers for which no query has been sent yet."""
        self._busy = False
        self._reading: asyncio.Task[None] | None = None

    def poll(self) -> Awaitable[Revision]:
        """Return etcd's current revision, which covers every write completed before this call.

        Raises `StorageError` if the query fails.
        """
        future: asyncio.Future[Revision] = asyncio.Future()
        self._waiting.append(future)
        self._schedule_read()
        return future

    def _schedule_read(self) -> None:
        if self._waiting and not self._busy:
            self._busy = True
            call_when_gathered(self._waiting, self._start_read)

    def _start_read(self) -> None:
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
