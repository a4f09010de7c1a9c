"""Lets concurrent API requests share one query for etcd's current revision."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable

from crdkit.storage.types import Revision


class RevisionPoller:
    """Asks etcd for its current revision on behalf of many callers, with at most one query in flight.

    A query that has already been sent might miss a newer write, so callers that arrive later share the next one.
    """

    def __init__(self, revision: Callable[[], Awaitable[Revision]]) -> None:
        self._revision = revision
        self._running: asyncio.Task[Revision] | None = None
        self._next: asyncio.Task[Revision] | None = None

    async def poll(self) -> Revision:
        """Return etcd's current revision, which covers every write completed before this call.

        Raises `StorageError` if the query fails.
        """
        if self._next is None:
            self._next = asyncio.create_task(self._send(self._running), name="storage revision")
            self._next.add_done_callback(_retrieve_exception)  # every caller may have been cancelled
        return await asyncio.shield(self._next)

    async def _send(self, previous: asyncio.Task[Revision] | None) -> Revision:
        if previous is not None:
            await asyncio.wait((previous,))
        self._running, self._next = self._next, None
        return await self._revision()


def _retrieve_exception(task: asyncio.Task[Revision]) -> None:
    """Mark a task's exception as retrieved, so that asyncio does not log it."""
    if not task.cancelled():
        task.exception()
