"""The order in which watchers and writers are woken."""

import asyncio

from crdkit.apiserver.storage.subscription import Watchers
from crdkit.apiserver.storage.types import Event, EventKind, Revision
from crdkit.apiserver.storage.wake_scheduler import MAX_ROUNDS


def put(key: str, revision: int) -> Event:
    return Event(EventKind.PUT, key, b"", Revision(revision), None)


async def test_bursts_are_delivered_once_and_in_order() -> None:
    watchers = Watchers()
    readers = [watchers.join("/a/") for _ in range(3)]

    async def read(number: int) -> list[int]:
        return [change.revision async for batch in readers[number] for change in batch]

    reading = [asyncio.create_task(read(number)) for number in range(3)]
    for revision in range(1, 200):
        watchers.publish(put(f"/a/{revision}", revision))
        watchers.publish(put(f"/b/{revision}", revision))
        if revision % 7 == 0:
            await asyncio.sleep(0)
    watchers.close()
    assert await asyncio.gather(*reading) == [list(range(1, 200))] * 3


async def read_into(seen: list[int], watchers: Watchers, prefix: str) -> asyncio.Task[None]:
    """Start a watcher that appends the revisions of its events to ``seen``, and wait until it is listening."""

    async def read() -> None:
        async for batch in watchers.join(prefix):
            seen.extend(event.revision for event in batch)

    task = asyncio.create_task(read())
    await asyncio.sleep(0)
    return task


async def test_events_of_one_transaction_reach_different_watchers_in_commit_order() -> None:
    watchers, seen = Watchers(), []
    readers = [await read_into(seen, watchers, prefix) for prefix in ("/a/", "/b/", "/c/")]
    for revision, kind in enumerate("cabbacab", 1):
        watchers.publish(put(f"/{kind}/x", revision))
    await watchers.scheduler.flush()
    assert seen == list(range(1, 9))
    watchers.close()
    await asyncio.gather(*readers)


async def test_watcher_that_does_not_read_does_not_delay_a_writer() -> None:
    watchers = Watchers()
    stuck = watchers.join("/a/")
    watchers.publish(put("/a/x", 1))
    await watchers.scheduler.flush()
    assert not stuck.idle


async def test_backlog_of_a_busy_server_is_released_at_once() -> None:
    watchers, seen = Watchers(), []
    readers = [await read_into(seen, watchers, prefix) for prefix in ("/a/", "/b/")]
    for revision in range(10 * MAX_ROUNDS):
        watchers.publish(put(f"/{'ab'[revision % 2]}/x", revision))
    for _ in range(3):
        await asyncio.sleep(0)
    assert sorted(seen) == list(range(10 * MAX_ROUNDS))
    watchers.close()
    await asyncio.gather(*readers)


async def test_cancelled_writer_does_not_disturb_the_others() -> None:
    watchers, seen = Watchers(), []
    reader = await read_into(seen, watchers, "/a/")
    watchers.publish(put("/a/x", 1))
    cancelled, other = (asyncio.create_task(watchers.scheduler.flush()) for _ in range(2))
    await asyncio.sleep(0)
    cancelled.cancel()
    await other
    assert seen == [1]
    watchers.close()
    await reader
