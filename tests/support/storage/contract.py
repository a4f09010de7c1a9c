"""The contract that every driver must meet."""

import asyncio
from collections.abc import AsyncIterator

import pytest

from crdkit.apiserver.storage.errors import StorageClosed
from crdkit.apiserver.storage.types import (
    ABSENT,
    INITIAL_REVISION,
    Compacted,
    Conflict,
    Driver,
    Entry,
    Event,
    EventKind,
    FutureRevision,
    KeyChange,
    LocalDriver,
    Precondition,
    Revision,
    SharedDriver,
)


def changes_of(driver: Driver, *, after: Revision) -> AsyncIterator[KeyChange]:
    """Return the changes of a driver that is now at revision ``after``."""
    if isinstance(driver, SharedDriver):
        return _followed(driver, after)
    assert isinstance(driver, LocalDriver)
    reported: list[KeyChange] = []
    driver.set_listener(reported.append)
    return _replay(reported)


async def _followed(driver: SharedDriver, after: Revision) -> AsyncIterator[KeyChange]:
    async for step in driver.follow(after=after):
        for change in step.changes:
            yield change


async def _replay(changes: list[KeyChange]) -> AsyncIterator[KeyChange]:
    """Yield recorded changes; a local driver reports each one before its write returns."""
    for change in changes:
        yield change


async def take(changes: AsyncIterator[KeyChange], count: int) -> list[KeyChange]:
    return [await anext(changes) for _ in range(count)]


async def fill(driver: Driver, *keys: str) -> list[Revision]:
    return [await driver.put(key, key.encode(), expected=ABSENT) for key in keys]


async def test_the_first_commit_comes_after_the_revision_of_an_empty_store(driver: Driver) -> None:
    assert await driver.revision() == INITIAL_REVISION
    assert await driver.put("/a", b"1", expected=ABSENT) == INITIAL_REVISION + 1
    assert await driver.revision() == INITIAL_REVISION + 1


async def test_put_then_get(driver: Driver) -> None:
    revision = await driver.put("/a", b"\x00\xff", expected=ABSENT)
    assert await driver.get("/a") == Entry("/a", b"\x00\xff", revision)
    assert await driver.get("/b") is None


async def test_stale_put_conflicts_with_the_current_entry(driver: Driver) -> None:
    first = await driver.put("/a", b"1", expected=ABSENT)
    second = await driver.put("/a", b"2", expected=first)
    with pytest.raises(Conflict) as raised:
        await driver.put("/a", b"3", expected=first)
    assert (raised.value.key, raised.value.current) == ("/a", Entry("/a", b"2", second))


async def test_update_of_a_missing_key_conflicts(driver: Driver) -> None:
    with pytest.raises(Conflict) as raised:
        await driver.put("/a", b"1", expected=Revision(101))
    assert (raised.value.key, raised.value.current) == ("/a", None)
    assert str(raised.value) == "/a does not exist"


async def test_second_creation_conflicts(driver: Driver) -> None:
    first = await driver.put("/a", b"1", expected=ABSENT)
    with pytest.raises(Conflict) as raised:
        await driver.put("/a", b"2", expected=ABSENT)
    assert raised.value.current == Entry("/a", b"1", first)
    assert str(raised.value) == "/a is at revision 101"


async def test_stale_delete_conflicts(driver: Driver) -> None:
    (first,) = await fill(driver, "/a")
    second = await driver.put("/a", b"2", expected=first)
    with pytest.raises(Conflict):
        await driver.delete("/a", expected=first)
    assert await driver.delete("/a", expected=second) == second + 1
    assert await driver.get("/a") is None
    with pytest.raises(Conflict):
        await driver.delete("/a", expected=second)


async def test_delete_requires_a_revision(driver: Driver) -> None:
    with pytest.raises(ValueError, match="a deletion needs the revision that it deletes"):
        await driver.delete("/a", expected=ABSENT)


async def test_deleted_key_can_be_recreated(driver: Driver) -> None:
    (first,) = await fill(driver, "/a")
    gone = await driver.delete("/a", expected=first)
    again = await driver.put("/a", b"2", expected=ABSENT)
    assert [await driver.get("/a", at=at) for at in (first, gone, again)] == [
        Entry("/a", b"/a", first),
        None,
        Entry("/a", b"2", again),
    ]


async def test_conflicting_write_changes_nothing(driver: Driver) -> None:
    (first,) = await fill(driver, "/a")
    with pytest.raises(Conflict):
        await driver.put("/a", b"2", expected=ABSENT)
    assert await driver.revision() == first
    assert await driver.get("/a") == Entry("/a", b"/a", first)


@pytest.mark.parametrize("deletes", [False, True])
async def test_write_fails_if_a_precondition_does_not_hold(driver: Driver, deletes: bool) -> None:
    target, dependency = await fill(driver, "/a", "/dependency")
    moved = await driver.put("/dependency", b"2", expected=dependency)
    preconditions = [Precondition("/dependency", dependency)]
    write = (
        driver.delete("/a", expected=target, preconditions=preconditions)
        if deletes
        else driver.put("/a", b"2", expected=target, preconditions=preconditions)
    )
    with pytest.raises(Conflict) as raised:
        await write
    assert (raised.value.key, raised.value.current) == ("/dependency", Entry("/dependency", b"2", moved))
    assert await driver.get("/a") == Entry("/a", b"/a", target)


async def test_write_succeeds_if_preconditions_hold(driver: Driver) -> None:
    (dependency,) = await fill(driver, "/dependency")
    await driver.put(
        "/a",
        b"2",
        expected=ABSENT,
        preconditions=[Precondition("/dependency", dependency), Precondition("/absent", ABSENT)],
    )
    with pytest.raises(Conflict) as raised:
        await driver.put(
            "/b",
            b"2",
            expected=ABSENT,
            preconditions=[Precondition("/dependency", dependency), Precondition("/a", ABSENT)],
        )
    assert raised.value.key == "/a"


async def test_concurrent_writes_are_compared_one_by_one(driver: Driver) -> None:
    """Within one batch the first creation wins, and only conflicting writes fail."""
    (dependency,) = await fill(driver, "/dependency")
    results = await asyncio.gather(
        driver.put("/a", b"1", expected=ABSENT),
        driver.put("/a", b"2", expected=ABSENT),
        driver.put("/b", b"3", expected=ABSENT, preconditions=[Precondition("/dependency", dependency)]),
        driver.put("/dependency", b"4", expected=dependency),
        driver.put("/c", b"5", expected=ABSENT, preconditions=[Precondition("/dependency", dependency)]),
        driver.put("/d", b"6", expected=ABSENT),
        return_exceptions=True,
    )
    committed = [result for result in results if isinstance(result, int)]
    assert committed == [dependency + 1, dependency + 2, dependency + 3, dependency + 4]
    assert [type(result) for result in results] == [int, Conflict, int, int, Conflict, int]
    lost, stale = results[1], results[4]
    assert isinstance(lost, Conflict)
    assert isinstance(stale, Conflict)
    assert lost.current == Entry("/a", b"1", Revision(dependency + 1))
    assert (stale.key, stale.current) == ("/dependency", Entry("/dependency", b"4", Revision(dependency + 3)))


async def test_cancelled_write_does_not_affect_others(driver: Driver) -> None:
    first = asyncio.ensure_future(driver.put("/a", b"1", expected=ABSENT))
    second = asyncio.ensure_future(driver.put("/b", b"2", expected=ABSENT))
    await asyncio.wait([first], timeout=0)
    first.cancel()
    revision = await second
    assert await driver.get("/b") == Entry("/b", b"2", revision)


async def test_read_returns_keys_in_byte_order(driver: Driver) -> None:
    await fill(driver, "/x/b", "/x/a", "/x/a/1", "/x/ä", "/x/😀", "/x/\ufffd", "/xy", "/y/a", "/w")
    page = await driver.read("/x/")
    assert [entry.key for entry in page.entries] == ["/x/a", "/x/a/1", "/x/b", "/x/ä", "/x/\ufffd", "/x/😀"]
    assert (page.revision, page.more, page.remaining) == (await driver.revision(), False, 0)


async def test_pagination(driver: Driver) -> None:
    await fill(driver, *(f"/x/{number:02}" for number in range(7)), "/y")
    first = await driver.read("/x/", limit=3)
    second = await driver.read("/x/", at=first.revision, after="/x/02", limit=3)
    third = await driver.read("/x/", at=first.revision, after="/x/05", limit=3)
    assert [[entry.key[-1] for entry in page.entries] for page in (first, second, third)] == [
        list("012"),
        list("345"),
        list("6"),
    ]
    assert [(page.more, page.remaining) for page in (first, second, third)] == [(True, 4), (True, 1), (False, 0)]


async def test_read_at_an_earlier_revision(driver: Driver) -> None:
    first, _ = await fill(driver, "/x/a", "/x/b")
    then = await driver.revision()
    await driver.put("/x/a", b"2", expected=first)
    await driver.delete("/x/b", expected=then)
    await fill(driver, "/x/c")
    assert await driver.read("/x/", at=then) == await past(driver, then, "/x/a", "/x/b")
    assert [entry.key for entry in (await driver.read("/x/")).entries] == ["/x/a", "/x/c"]
    assert (await driver.read("/x/", at=INITIAL_REVISION)).entries == []


async def past(driver: Driver, at: Revision, *keys: str) -> object:
    entries = [await driver.get(key, at=at) for key in keys]
    page = await driver.read("/nothing", at=at)
    return type(page)([entry for entry in entries if entry is not None], at)


async def test_future_revision_cannot_be_read(driver: Driver) -> None:
    (revision,) = await fill(driver, "/a")
    for future in (driver.get("/a", at=Revision(revision + 1)), driver.read("", at=Revision(revision + 1))):
        with pytest.raises(FutureRevision) as raised:
            await future
        assert raised.value.current == revision
    with pytest.raises(FutureRevision):
        await driver.compact(Revision(revision + 1))


async def test_revision_one_is_too_old(driver: Driver) -> None:
    with pytest.raises(Compacted) as raised:
        await driver.read("", at=Revision(1))
    assert raised.value.oldest == INITIAL_REVISION


async def test_changes_are_reported_once_and_in_order(driver: Driver) -> None:
    first, second = await fill(driver, "/x/a", "/x/b")
    changes = changes_of(driver, after=second)
    await fill(driver, "/y/other")
    third = await driver.put("/x/a", b"2", expected=first)
    with pytest.raises(Conflict):
        await driver.put("/x/a", b"3", expected=first)
    fourth = await driver.delete("/x/b", expected=second)
    assert await take(changes, 3) == [
        KeyChange("/y/other", b"/y/other", Revision(second + 1)),
        KeyChange("/x/a", b"2", third),
        KeyChange("/x/b", None, fourth),
    ]


async def test_burst_of_changes_is_reported_in_full(driver: Driver) -> None:
    count = 1_200
    changes = changes_of(driver, after=INITIAL_REVISION)
    await asyncio.gather(*(driver.put(f"/{number}", b"", expected=ABSENT) for number in range(count)))
    assert [change.revision for change in await take(changes, count)] == list(
        range(INITIAL_REVISION + 1, INITIAL_REVISION + count + 1)
    )


async def test_compaction_only_drops_superseded_values(driver: Driver) -> None:
    kept, replaced, gone = await fill(driver, "/kept", "/replaced", "/gone")
    deleted = await driver.delete("/gone", expected=gone)
    middle = await driver.put("/replaced", b"2", expected=replaced)
    last = await driver.put("/replaced", b"3", expected=middle)
    await driver.compact(middle)
    await driver.compact(deleted)  # an earlier revision has no effect
    with pytest.raises(Compacted) as raised:
        await driver.get("/replaced", at=deleted)
    assert raised.value.oldest == middle
    assert [await driver.get("/replaced", at=at) for at in (middle, last)] == [
        Entry("/replaced", b"2", middle),
        Entry("/replaced", b"3", last),
    ]
    assert await driver.get("/kept") == Entry("/kept", b"/kept", kept)
    assert await driver.get("/gone") is None


async def test_revision_survives_full_compaction(driver: Driver) -> None:
    (first,) = await fill(driver, "/a")
    gone = await driver.delete("/a", expected=first)
    await driver.compact(gone)
    assert await driver.revision() == gone
    assert (await driver.read("")).entries == []
    assert await fill(driver, "/a") == [gone + 1]


async def test_recent_events_include_the_previous_entry(driver: Driver) -> None:
    first, _ = await fill(driver, "/a", "/b")
    second = await driver.put("/a", b"2", expected=first)
    gone = await driver.delete("/a", expected=second)
    assert await driver.recent(count=2, size=1_000) == (
        second - 1,
        [
            Event(EventKind.PUT, "/a", b"2", second, Entry("/a", b"/a", first)),
            Event(EventKind.DELETE, "/a", b"", gone, Entry("/a", b"2", second)),
        ],
    )
    oldest, events = await driver.recent(count=100, size=2)
    assert (oldest, [event.revision for event in events]) == (second - 1, [second, gone])
    assert (await driver.recent(count=100, size=1_000))[0] == INITIAL_REVISION


async def test_closed_driver_rejects_writes(driver: Driver) -> None:
    changes = changes_of(driver, after=INITIAL_REVISION)
    await fill(driver, "/a")
    assert len(await take(changes, 1)) == 1
    await driver.close()
    with pytest.raises(StorageClosed):
        await driver.put("/b", b"", expected=ABSENT)
