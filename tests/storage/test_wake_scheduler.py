"""Batching of watcher wake-ups."""

from __future__ import annotations

import asyncio
from time import perf_counter

from crdkit.storage.subscription import Watchers
from crdkit.storage.types import Event, EventKind, Revision
from crdkit.storage.wake_scheduler import WakeScheduler
from tests.support.waiting import eventually


class Waiter:
    """Records when it is woken, then keeps the CPU busy."""

    def __init__(self, busy: float = 0) -> None:
        self.woken: list[float] = []
        self._busy = busy

    def wake(self) -> None:
        self.woken.append(perf_counter())
        while perf_counter() < self.woken[-1] + self._busy:
            pass


async def run_pending_callbacks() -> None:
    """Run the event loop for a few iterations."""
    for _ in range(3):
        await asyncio.sleep(0)


async def test_idle_scheduler_wakes_immediately() -> None:
    scheduler, waiter = WakeScheduler(), Waiter()
    for count in (1, 2):
        scheduler.wake(waiter)
        await run_pending_callbacks()
        assert len(waiter.woken) == count
        await eventually(lambda: perf_counter() > scheduler._not_before)  # outlast the pause that follows a wake-up


async def test_slow_round_delays_the_next() -> None:
    scheduler, waiter = WakeScheduler(), Waiter(busy=0.003)
    scheduler.wake(waiter)
    await run_pending_callbacks()
    scheduler.wake(waiter)
    scheduler.wake(waiter)
    await eventually(lambda: len(waiter.woken) > 1)
    first, second = waiter.woken
    assert second - first > 0.006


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


async def test_watcher_without_events_is_not_woken() -> None:
    watchers = Watchers()
    reader = watchers.join("/a/")
    waiting = asyncio.create_task(reader.next())
    await run_pending_callbacks()
    reader.wake()
    await run_pending_callbacks()
    assert not waiting.done()
    watchers.close()
    assert await waiting is None
