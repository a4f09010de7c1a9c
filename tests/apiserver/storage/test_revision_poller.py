"""Sharing queries for the current revision."""

import asyncio

import pytest

from crdkit.apiserver.storage import revision_poller
from crdkit.apiserver.storage.errors import Unavailable
from crdkit.apiserver.storage.revision_poller import RevisionPoller
from crdkit.apiserver.storage.types import Revision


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


@pytest.mark.parametrize("write_finishes", [True, False])
async def test_query_waits_for_a_write_but_not_forever(monkeypatch: pytest.MonkeyPatch, write_finishes: bool) -> None:
    queries, writes = Queries(), Queries()
    poller = RevisionPoller(queries.send)
    write = writes.send()
    writing = asyncio.create_task(poller.defer_during(write))
    polled = poller.poll()
    if write_finishes:
        monkeypatch.setattr(revision_poller, "MAX_DEFERRAL_SECONDS", 3600)
        for _ in range(20):
            await asyncio.sleep(0)
        assert queries.empty()
        write.set_result(Revision(1))
    (await queries.get()).set_result(Revision(2))
    assert await polled == 2
    writing.cancel()
