import pytest

from crdkit.apiserver.storage.memory import MemoryDriver
from crdkit.apiserver.storage.retention import CompactionSchedule, Retention
from crdkit.apiserver.storage.types import ABSENT, Compacted, Entry, Revision


class Clock:
    def __init__(self) -> None:
        self.now = 1_000.0

    def __call__(self) -> float:
        return self.now


def test_history_is_compacted_by_age() -> None:
    clock = Clock()
    schedule = CompactionSchedule(Retention(age=300, count=1_000), clock=clock)
    targets = []
    for revision in (100, 150, 180, 190):
        targets.append(schedule.mark(Revision(revision)))
        clock.now += 200
    assert targets == [0, 0, 100, 150]


def test_history_is_compacted_by_count() -> None:
    assert CompactionSchedule(Retention(count=1_000), clock=Clock()).mark(Revision(5_100)) == 4_100


async def test_memory_driver_compacts_on_write() -> None:
    clock = Clock()
    driver = MemoryDriver(retention=Retention(age=300), clock=clock)
    first = await driver.put("/a", b"1", expected=ABSENT)
    second = await driver.put("/a", b"2", expected=first)
    clock.now += 301
    third = await driver.put("/a", b"3", expected=second)
    clock.now += 301
    await driver.put("/a", b"4", expected=third)
    with pytest.raises(Compacted) as raised:
        await driver.get("/a", at=second)
    assert raised.value.oldest == third
    await driver.close()


async def test_memory_driver_compacts_by_size() -> None:
    driver = MemoryDriver(size=100_000)
    kept = await driver.put("/kept", b"x" * 1_000, expected=ABSENT)
    last = ABSENT
    for _ in range(500):
        last = await driver.put("/a", b"x" * 1_000, expected=last)
        assert (await driver.get("/kept")) == Entry("/kept", b"x" * 1_000, kept)
    with pytest.raises(Compacted) as raised:
        await driver.get("/a", at=Revision(last - 100))
    assert 70 <= last - raised.value.oldest <= 80
    assert (await driver.get("/a", at=Revision(last - 60))) == Entry("/a", b"x" * 1_000, Revision(last - 60))
    await driver.close()


async def test_memory_driver_accepts_a_value_larger_than_its_history() -> None:
    driver = MemoryDriver(size=1_000)
    first = await driver.put("/a", b"x" * 2_000, expected=ABSENT)
    second = await driver.put("/b", b"y" * 2_000, expected=ABSENT)
    assert (await driver.read("")).entries == [Entry("/a", b"x" * 2_000, first), Entry("/b", b"y" * 2_000, second)]
    await driver.close()


async def test_memory_driver_counts_deleted_values() -> None:
    driver = MemoryDriver(size=100_000)
    created = [await driver.put(f"/{number}", bytes(10_000), expected=ABSENT) for number in range(50)]
    assert await driver.get("/0", at=created[0]) is not None
    await driver.compact(created[-1])
    deleted = [await driver.delete(f"/{number}", expected=revision) for number, revision in enumerate(created)]
    with pytest.raises(Compacted):
        await driver.read("", at=deleted[-11])
    await driver.close()
