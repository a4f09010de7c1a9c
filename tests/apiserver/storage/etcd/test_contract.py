"""The driver contract, run against etcd."""

import asyncio
from collections.abc import AsyncIterator, Iterator

import pytest

from crdkit.apiserver.storage.etcd.driver import EtcdDriver
from crdkit.apiserver.storage.types import (
    ABSENT,
    INITIAL_REVISION,
    Compacted,
    Conflict,
    Driver,
    FutureRevision,
    KeyChange,
    Precondition,
    Revision,
)
from scripts.support.etcd import Etcd, running
from tests.support.programs import needs_etcd
from tests.support.storage.contract import *  # noqa: F403 (the tests themselves)
from tests.support.storage.contract import changes_of, fill, take

pytestmark = needs_etcd


@pytest.fixture
def etcd() -> Iterator[Etcd]:
    """Start an empty etcd."""
    with running() as etcd:
        yield etcd


@pytest.fixture
async def driver(etcd: Etcd) -> AsyncIterator[EtcdDriver]:
    driver = await EtcdDriver.open(etcd.settings(), key_root="")
    yield driver
    await driver.close()


async def test_concurrent_writes_are_compared_one_by_one(driver: Driver) -> None:
    """In any arrival order, one creation wins and no write commits after its precondition has changed."""
    dependency = await driver.put("/dependency", b"", expected=ABSENT)
    results = await asyncio.gather(
        *(driver.put("/a", b"%d" % number, expected=ABSENT) for number in range(5)),
        driver.put("/dependency", b"4", expected=dependency),
        *(
            driver.put(f"/{name}", b"5", expected=ABSENT, preconditions=[Precondition("/dependency", dependency)])
            for name in "bcd"
        ),
        return_exceptions=True,
    )
    assert [type(result) for result in results[:5]].count(Conflict) == 4
    moved = results[5]
    assert isinstance(moved, int)
    for result in results[6:]:
        assert isinstance(result, Conflict) if not isinstance(result, int) else result < moved


async def test_slow_follower_misses_nothing(driver: EtcdDriver) -> None:
    changes = changes_of(driver, after=INITIAL_REVISION)
    first = await driver.put("/a", b"", expected=ABSENT)
    assert (await anext(changes)).revision == first
    count = 1_010
    await asyncio.gather(*(driver.put(f"/{number}", b"", expected=ABSENT) for number in range(count)))
    assert [change.revision for change in await take(changes, count)] == list(range(first + 1, first + count + 1))


async def test_follow_replays_history_and_ends_on_close(driver: EtcdDriver) -> None:
    first, second = await fill(driver, "/a", "/b")
    changes = changes_of(driver, after=first)
    assert await anext(changes) == KeyChange("/b", b"/b", second)
    (third,) = await fill(driver, "/c")
    assert await anext(changes) == KeyChange("/c", b"/c", third)
    await driver.close()
    with pytest.raises(StopAsyncIteration):
        await anext(changes)


async def test_follow_rejects_compacted_and_future_revisions(driver: EtcdDriver) -> None:
    first, second, _ = await fill(driver, "/a", "/b", "/c")
    newest = await driver.delete("/a", expected=first)
    with pytest.raises(FutureRevision):
        await anext(changes_of(driver, after=Revision(newest + 1)))
    await driver.compact(newest)
    with pytest.raises(Compacted):
        await anext(changes_of(driver, after=second))
