"""Sharing queries for the current revision."""

from __future__ import annotations

import asyncio

import pytest

from crdkit.storage.errors import Unavailable
from crdkit.storage.revision_poller import RevisionPoller
from crdkit.storage.types import Revision


class Queries(asyncio.Queue[asyncio.Future[Revision]]):
    """The queries that have been sent, for a test to respond to."""

    def send(self) -> asyncio.Future[Revision]:
        response: asyncio.Future[Revision] = asyncio.Future()
        self.put_nowait(response)
        return response


async def test_late_callers_share_the_next_query() -> None:
    queries = Queries()
    poller = RevisionPoller(queries.send)
    early = poller.poll()
    first = await queries.get()
    late = [poller.poll(), poller.poll()]
    first.set_result(Revision(1))
    (await queries.get()).set_result(Revision(2))
    assert await asyncio.gather(early, *late) == [1, 2, 2]


async def test_failure_and_cancellation_do_not_affect_later_callers() -> None:
    queries = Queries()
    poller = RevisionPoller(queries.send)
    failing = poller.poll()
    (await queries.get()).set_exception(Unavailable("down"))
    with pytest.raises(Unavailable):
        await failing
    asyncio.ensure_future(poller.poll()).cancel()
    later = poller.poll()
    (await queries.get()).set_result(Revision(3))
    assert await later == 3
