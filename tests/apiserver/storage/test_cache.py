"""Reads, writes, watches and callbacks of the watch cache."""

import asyncio
import tracemalloc
from collections.abc import Callable
from pathlib import Path
from typing import cast

import pytest
from hypothesis import given
from hypothesis import strategies as st

from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.errors import StorageClosed
from crdkit.apiserver.storage.memory import MemoryDriver
from crdkit.apiserver.storage.sqlite import SqliteDriver
from crdkit.apiserver.storage.subscription import BufferLimit
from crdkit.apiserver.storage.types import (
    ABSENT,
    INITIAL_REVISION,
    Compacted,
    Conflict,
    Entry,
    Event,
    EventKind,
    FutureRevision,
    KeyChange,
    Page,
    Revision,
    WatchOverflow,
)


async def test_write_is_visible_as_soon_as_it_returns(cache: Cache) -> None:
    first = await cache.put("/a", b"1", expected=ABSENT)
    assert (cache.get("/a"), cache.revision) == (Entry("/a", b"1", first), first)
    second = await cache.delete("/a", expected=first)
    assert (cache.get("/a"), cache.revision, len(cache)) == (None, second, 0)


async def test_conflicting_write_is_visible_after_a_conflict(cache: Cache) -> None:
    first = await cache.put("/a", b"1", expected=ABSENT)
    results = await asyncio.gather(
        cache.put("/a", b"2", expected=first), cache.put("/a", b"3", expected=first), return_exceptions=True
    )
    assert isinstance(results[1], Conflict)
    assert cache.get("/a") == results[1].current == Entry("/a", b"2", Revision(first + 1))


async def test_list_is_sorted_and_paginated(cache: Cache) -> None:
    await asyncio.gather(*(cache.put(f"/x/{number}", b"", expected=ABSENT) for number in (3, 1, 2, 0)))
    page = cache.list("/x/", limit=3)
    assert ([entry.key for entry in page.entries], page.revision, page.more, page.remaining) == (
        ["/x/0", "/x/1", "/x/2"],
        cache.revision,
        True,
        1,
    )
    assert [entry.key for entry in cache.list("/x/", after="/x/2").entries] == ["/x/3"]


async def test_an_earlier_state_can_be_listed(cache: Cache) -> None:
    first = await cache.put("/x/a", b"1", expected=ABSENT)
    await cache.put("/y/a", b"1", expected=ABSENT)
    unchanged = await cache.list_at("/x/", at=first)
    await cache.put("/x/a", b"2", expected=first)
    assert await cache.list_at("/x/", at=first) == unchanged == Page([Entry("/x/a", b"1", first)], first)
    with pytest.raises(FutureRevision):
        await cache.list_at("/x/", at=Revision(cache.revision + 1))
    with pytest.raises(Compacted):
        await cache.list_at("/x/", at=Revision(1))


@pytest.mark.slow
@given(
    st.lists(st.tuples(st.sampled_from(["/x/a", "/x/b", "/x/c", "/x/cc", "/y/a"]), st.booleans()), max_size=25),
    st.data(),
)
async def test_snapshots_match_the_driver(steps: list[tuple[str, bool]], data: st.DataObject) -> None:
    driver = MemoryDriver()
    cache = Cache(driver)
    await cache.start()
    for number, (key, puts) in enumerate(steps):
        entry = cache.get(key)
        if puts:
            await cache.put(key, b"%d" % number, expected=entry.revision if entry else ABSENT)
        elif entry:
            await cache.delete(key, expected=entry.revision)
    at = Revision(data.draw(st.integers(INITIAL_REVISION, cache.revision)))
    after, limit = data.draw(st.sampled_from(["", "/x/a", "/x/bb", "/x/c"])), data.draw(st.integers(0, 4))
    assert await cache.list_at("/x/", at=at, after=after, limit=limit) == await driver.read(
        "/x/", at=at, after=after, limit=limit
    )
    await cache.close()


async def test_watch_starts_at_the_revision_of_a_list(cache: Cache) -> None:
    keys = [f"/x/{number:03}" for number in range(200)]
    writes = [asyncio.ensure_future(cache.put(key, b"", expected=ABSENT)) for key in keys]
    await writes[50]
    page = cache.list("/x/")
    with cache.watch("/x/", after=page.revision) as events:
        await asyncio.gather(*writes)
        received: list[Event] = []
        while len(received) + len(page.entries) < len(keys):
            received += await anext(events)
    assert [event.revision for event in received] == list(range(page.revision + 1, INITIAL_REVISION + 201))
    assert {entry.key for entry in page.entries} | {event.key for event in received} == set(keys)


async def test_a_watch_resumes_from_any_revision(cache: Cache) -> None:
    for number in range(5):
        await cache.put(f"/x/{number}", b"", expected=ABSENT)
    for after in range(INITIAL_REVISION, INITIAL_REVISION + 5):
        with cache.watch("/x/", after=Revision(after)) as events:
            assert [event.revision for event in await anext(events)] == list(range(after + 1, INITIAL_REVISION + 6))


async def test_watch_is_limited_to_its_prefix(cache: Cache) -> None:
    with cache.watch("/x/a") as events, cache.watch("/y/") as others:
        for key in ("/x/a", "/x/b", "/x/ab", "/y", "/x/a/deep"):
            await cache.put(key, b"", expected=ABSENT)
        assert [event.key for event in await anext(events)] == ["/x/a", "/x/ab", "/x/a/deep"]
        assert others.idle


async def test_events_include_the_previous_entry(cache: Cache) -> None:
    with cache.watch("") as events:
        first = await cache.put("/a", b"1", expected=ABSENT)
        second = await cache.put("/a", b"2", expected=first)
        third = await cache.delete("/a", expected=second)
        assert await anext(events) == [
            Event(EventKind.PUT, "/a", b"1", first, None),
            Event(EventKind.PUT, "/a", b"2", second, Entry("/a", b"1", first)),
            Event(EventKind.DELETE, "/a", b"", third, Entry("/a", b"2", second)),
        ]


async def test_watch_before_the_history_is_compacted(driver: MemoryDriver) -> None:
    cache = Cache(driver, history_count=2)
    await cache.start()
    revisions = [await cache.put(f"/{number}", b"", expected=ABSENT) for number in range(4)]
    with pytest.raises(Compacted) as raised:
        cache.watch("", after=revisions[0])
    assert raised.value.oldest == revisions[1]
    with cache.watch("", after=revisions[1]) as events:
        assert [event.revision for event in await anext(events)] == revisions[2:]
    with pytest.raises(FutureRevision):
        cache.watch("", after=Revision(revisions[3] + 1))
    await cache.close()


async def test_the_history_is_bounded_by_the_bytes_that_it_keeps() -> None:
    """Only replaced values and a per-event overhead count; current values are in memory anyway."""
    cache = Cache(MemoryDriver(), history_size=2_500)
    await cache.start()
    start = cache.revision
    revisions = [await cache.put("/0", bytes(1_000), expected=ABSENT)]
    revisions += [await cache.put(f"/{number}", bytes(50_000), expected=ABSENT) for number in range(1, 4)]
    with cache.watch("", after=start) as events:
        assert [event.revision for event in await anext(events)] == revisions
    for _ in range(3):
        revisions.append(
            await cache.put("/0", bytes(1_000), expected=revisions[-1] if len(revisions) > 4 else revisions[0])
        )
    with pytest.raises(Compacted) as raised:
        cache.watch("", after=start)
    assert start < raised.value.oldest < revisions[-1]
    with cache.watch("", after=raised.value.oldest) as events:
        assert [event.previous and len(event.previous.value) for event in await anext(events)] == [1_000, 1_000]
    await cache.close()


@pytest.mark.parametrize("limit", [BufferLimit(count=2), BufferLimit(size=25)])
async def test_only_the_slow_watcher_overflows(cache: Cache, limit: BufferLimit) -> None:
    with cache.watch("", limit=limit) as slow, cache.watch("") as unlimited:
        for number in range(3):
            await cache.put(f"/{number}", bytes(10), expected=ABSENT)
        with pytest.raises(WatchOverflow):
            await anext(slow)
        assert len(await anext(unlimited)) == 3
        with pytest.raises(WatchOverflow):
            await slow.next()


@pytest.mark.slow
@pytest.mark.parametrize("size", [1, 100_000])
async def test_buffered_events_are_read_in_batches(cache: Cache, size: int) -> None:
    before = cache.revision
    with cache.watch("/a") as slow:
        revisions = [await cache.put(f"/a/{number}", bytes(size), expected=ABSENT) for number in range(250)]
        late = cache.watch("/a", after=before)
        for events in (slow, late):
            batches = [await anext(events)]
            while not events.idle:
                batches.append(await anext(events))
            assert [event.revision for batch in batches for event in batch] == revisions
            assert {len(batch) for batch in batches} == ({2} if size == 100_000 else {200, 50})
        late.close()


async def test_deletion_counts_the_deleted_value(cache: Cache) -> None:
    revisions = [await cache.put(f"/{number}", bytes(100_000), expected=ABSENT) for number in range(5)]
    with cache.watch("", limit=BufferLimit(size=450_000)) as slow, cache.watch("") as unlimited:
        for number, revision in enumerate(revisions):
            await cache.delete(f"/{number}", expected=revision)
        with pytest.raises(WatchOverflow):
            await anext(slow)
        assert [len(await anext(unlimited)) for _ in range(3)] == [2, 2, 1]


async def test_oversized_event_forms_its_own_batch(cache: Cache) -> None:
    with cache.watch("") as events:
        await cache.put("/a", bytes(1_000_000), expected=ABSENT)
        await cache.put("/b", b"", expected=ABSENT)
        assert [[event.key for event in await anext(events)] for _ in range(2)] == [["/a"], ["/b"]]


async def test_backlog_does_not_count_against_the_buffer_limit(cache: Cache) -> None:
    before = cache.revision
    for number in range(5):
        await cache.put(f"/{number}", bytes(10), expected=ABSENT)
    with cache.watch("", after=before, limit=BufferLimit(count=2)) as events:
        for number in range(5, 7):
            await cache.put(f"/{number}", bytes(10), expected=ABSENT)
        await cache.flush_watches()
        assert len(await anext(events)) == 7


async def test_waiting_for_events_can_time_out(cache: Cache) -> None:
    with cache.watch("") as events:
        assert await events.next(deadline=0) == []
        waiting = asyncio.ensure_future(events.next())
        await asyncio.wait([waiting], timeout=0)
        waiting.cancel()
        await cache.put("/a", b"", expected=ABSENT)
        assert [event.key for event in await events.next(deadline=asyncio.get_running_loop().time() + 60) or []] == [
            "/a"
        ]


async def test_closed_subscription_drains_its_buffer(cache: Cache) -> None:
    events = cache.watch("")
    await cache.put("/a", b"", expected=ABSENT)
    events.close()
    await cache.put("/b", b"", expected=ABSENT)
    assert [[event.key for event in batch] async for batch in events] == [["/a"]]
    assert await events.next() is None


async def test_closing_ends_a_waiting_subscription(cache: Cache) -> None:
    events = cache.watch("")
    waiting = asyncio.ensure_future(events.next())
    await asyncio.wait([waiting], timeout=0)
    await cache.close()
    assert await waiting is None
    assert not cache.live
    with pytest.raises(StorageClosed):
        await cache.put("/a", b"", expected=ABSENT)
    with pytest.raises(StorageClosed):
        await cache.wait_for_revision(Revision(999))


async def test_callback_runs_before_the_write_returns(cache: Cache) -> None:
    index: dict[str, Revision] = {}
    end = cache.subscribe("/x/", lambda event: index.update({event.key: event.revision}))
    revision = await cache.put("/x/a", b"", expected=ABSENT)
    await cache.put("/y/a", b"", expected=ABSENT)
    assert index == {"/x/a": revision}
    end()
    await cache.put("/x/b", b"", expected=ABSENT)
    assert index == {"/x/a": revision}


async def test_failing_callback_does_not_affect_others(cache: Cache, caplog: pytest.LogCaptureFixture) -> None:
    cache.subscribe("", lambda event: 1 // (event.revision - event.revision))
    seen: list[str] = []
    cache.subscribe("", lambda event: seen.append(event.key))
    await cache.put("/a", b"", expected=ABSENT)
    assert seen == ["/a"]
    assert "a subscriber of the cache failed on /a" in caplog.text


async def test_restart_loads_state_and_history(tmp_path: Path) -> None:
    cache = Cache(await SqliteDriver.open(tmp_path))
    await cache.start()
    first = await cache.put("/a", b"1", expected=ABSENT)
    second = await cache.put("/a", b"2", expected=first)
    await cache.close()
    cache = Cache(await SqliteDriver.open(tmp_path))
    await cache.start()
    assert (cache.get("/a"), cache.revision) == (Entry("/a", b"2", second), second)
    with cache.watch("", after=first) as events:
        assert await anext(events) == [Event(EventKind.PUT, "/a", b"2", second, Entry("/a", b"1", first))]
    assert await cache.put("/b", b"", expected=ABSENT) == second + 1
    await cache.close()


async def test_direct_driver_writes_are_visible() -> None:
    driver = MemoryDriver()
    cache = Cache(driver)
    await cache.start()
    theirs = await driver.put("/theirs", b"1", expected=ABSENT)
    assert cache.get("/theirs") == Entry("/theirs", b"1", theirs)
    with pytest.raises(Conflict):
        await cache.put("/theirs", b"2", expected=ABSENT)
    await cache.close()


class WritingDriver(MemoryDriver):
    """A store that is written to while the cache loads it."""

    async def recent(self, *, count: int, size: int) -> tuple[Revision, list[Event]]:
        found = await super().recent(count=count, size=size)
        await self.put("/meanwhile", b"1", expected=ABSENT)
        return found


async def test_writes_during_loading_are_visible() -> None:
    driver = WritingDriver()
    await driver.put("/before", b"1", expected=ABSENT)
    cache = Cache(driver)
    await cache.start()
    assert [entry.key for entry in cache.list("").entries] == ["/before", "/meanwhile"]
    await cache.close()


class FailingDriver(MemoryDriver):
    """A store that reports malformed changes."""

    def set_listener(self, listener: Callable[[KeyChange], object]) -> None:
        super().set_listener(lambda change: listener(KeyChange(cast("str", 0), change.value, change.revision)))


async def test_cache_stops_after_a_driver_failure(caplog: pytest.LogCaptureFixture) -> None:
    cache = Cache(FailingDriver())
    await cache.start()
    events = cache.watch("")
    await cache.put("/a", b"", expected=ABSENT)
    assert not cache.live
    assert await events.next() is None
    with pytest.raises(AttributeError):
        await cache.put("/b", b"", expected=ABSENT)
    assert "the watch cache has stopped following the store" in caplog.text
    await cache.close()


@pytest.mark.slow
async def test_memory_overhead_per_entry_is_small(tmp_path: Path) -> None:
    cache = Cache(await SqliteDriver.open(tmp_path))
    await cache.start()
    size = 2_000
    tracemalloc.start()
    for start in range(0, 10_000, 1_000):
        await asyncio.gather(
            *(
                cache.put(f"/registry/example.com/widgets/default/{number:06}", bytes(size), expected=ABSENT)
                for number in range(start, start + 1_000)
            )
        )
    used, _ = tracemalloc.get_traced_memory()
    tracemalloc.stop()
    assert used < 1.35 * 10_000 * size
    await cache.close()


async def test_revisions_need_not_be_consecutive() -> None:
    """A shared store may skip revisions, or change several keys in one."""
    cache = Cache(MemoryDriver())
    await cache.start()
    cache._apply(KeyChange("/a", b"1", Revision(200)))
    cache._apply(KeyChange("/b", b"1", Revision(200)))
    cache._apply(KeyChange("/gone", None, Revision(207)))
    assert [entry.key for entry in cache.list("").entries] == ["/a", "/b"]
    with cache.watch("", after=Revision(150)) as events:
        assert [event.revision for event in await anext(events)] == [200, 200, 207]
    await cache.close()


async def test_abandoned_wait_for_a_future_revision_does_not_leak(cache: Cache) -> None:
    with pytest.raises(TimeoutError):
        await asyncio.wait_for(cache.wait_for_revision(Revision(10**9)), 0.001)
    assert not cache._waiting
