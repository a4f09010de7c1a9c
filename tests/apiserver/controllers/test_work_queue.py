"""Deduplication, concurrency, delays and retries in the work queue."""

import asyncio
from collections import Counter

import pytest

from crdkit.apiserver.controllers import work_queue
from crdkit.apiserver.controllers.work_queue import WorkQueue
from crdkit.apiserver.storage.errors import Unavailable
from crdkit.apiserver.storage.fencing import fence, fenced
from crdkit.apiserver.storage.types import ABSENT, Precondition
from scripts.support.waiting import eventually


class Reconciler:
    """Counts calls, which block until released and then raise the queued errors."""

    def __init__(self):
        self.calls = Counter()
        self.release = asyncio.Event()
        self.errors = []

    async def __call__(self, key):
        self.calls[key] += 1
        self.preconditions = fenced(())
        await self.release.wait()
        if self.errors:
            raise self.errors.pop()


@pytest.fixture
def reconciler():
    return Reconciler()


@pytest.fixture
async def queue(reconciler):
    queue = WorkQueue(reconciler, name="test", workers=3)
    yield queue
    await queue.stop()


async def test_each_key_is_processed_once_by_a_limited_number_of_workers(queue, reconciler):
    queue.add(*"abcdeabcde")
    await queue.drain()
    assert not reconciler.calls
    queue.start()
    await eventually(lambda: reconciler.calls)
    assert reconciler.calls == Counter("abc")
    reconciler.release.set()
    await queue.drain()
    assert (reconciler.calls, len(queue)) == (Counter("abcde"), 0)


async def test_key_added_during_processing_is_processed_once_more(queue, reconciler):
    queue.start()
    queue.add("a")
    await eventually(lambda: reconciler.calls)
    queue.add("a", "a", "b")
    await eventually(lambda: reconciler.calls["b"])
    assert reconciler.calls["a"] == 1
    reconciler.release.set()
    await queue.drain()
    assert reconciler.calls == Counter("aab")


async def test_adding_a_key_cancels_its_delay(queue, reconciler):
    reconciler.release.set()
    queue.start()
    queue.add_after("a", 3600)
    await queue.drain()
    assert (reconciler.calls["a"], len(queue)) == (0, 1)
    queue.add("a")
    await queue.drain()
    assert (reconciler.calls["a"], len(queue)) == (1, 0)


@pytest.mark.parametrize(("error", "has_traceback"), [(ValueError("not yet"), True), (Unavailable("not yet"), False)])
async def test_failures_are_retried_with_backoff(queue, reconciler, error, has_traceback, monkeypatch, caplog):
    monkeypatch.setattr(work_queue, "INITIAL_BACKOFF", 0.001)
    reconciler.errors = [error, error]
    reconciler.release.set()
    queue.start()
    queue.add("a")
    await eventually(lambda: not len(queue))
    assert caplog.messages == [f"test: retrying a in {delay} seconds: not yet" for delay in (0.001, 0.002)]
    assert [bool(record.exc_info) for record in caplog.records] == [has_traceback, False]
    assert not queue._backoff


async def test_workers_inherit_the_fence_of_start(queue, reconciler):
    leadership = Precondition("/leader", ABSENT)
    with fence(leadership):
        queue.start()
    queue.add("a")
    await eventually(lambda: reconciler.calls)
    assert reconciler.preconditions == (leadership,)


async def test_stop_cancels_running_and_delayed_work(queue, reconciler):
    queue.start()
    queue.add("a")
    queue.add_after("b", 3600)
    await eventually(lambda: reconciler.calls)
    await queue.stop()
    assert not len(queue)
