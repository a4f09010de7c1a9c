"""Detection and repair of corrupt values in a SQLite store."""

import contextlib
import sqlite3

import pytest

from crdkit.apiserver.storage.backup import back_up_directory, repair_directory, restore, restore_directory
from crdkit.apiserver.storage.errors import Corrupted
from crdkit.apiserver.storage.memory import MemoryDriver
from crdkit.apiserver.storage.sqlite import SqliteDriver
from crdkit.apiserver.storage.types import ABSENT, Compacted

OLD, GOOD, VICTIM = (b'{"metadata":{"name":"%s"}}' % name for name in (b"old", b"good", b"victim"))
TO_FORMAT_1 = "ALTER TABLE entries DROP checksum; ALTER TABLE entries DROP written; PRAGMA user_version = 1;"


@pytest.fixture
async def store(tmp_path):
    driver = await SqliteDriver.open(tmp_path / "store")
    await driver.put("/good", GOOD, expected=await driver.put("/good", OLD, expected=ABSENT))
    await driver.delete("/deleted", expected=await driver.put("/deleted", GOOD, expected=ABSENT))
    await driver.put("/victim", VICTIM, expected=ABSENT)
    await driver.close()
    return tmp_path / "store"


def execute(store, script):
    with contextlib.closing(sqlite3.connect(store / "state.db")) as connection:
        connection.executescript(script)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("script", "value"), [("", b"{x"), ("", VICTIM.replace(b"v", b"w")), (TO_FORMAT_1, b"{x"), (TO_FORMAT_1, b"[]")]
)
async def test_corrupt_value_is_reported_and_repaired(store, tmp_path, script, value):
    execute(store, f"{script} UPDATE entries SET value = '{value.decode()}' WHERE key = '/victim'")
    assert list(repair_directory(store, dry_run=True).files) == ["/victim"]
    with pytest.raises(Corrupted, match=r"stored value of /victim is corrupt.*crdkit storage repair"):
        await SqliteDriver.open(store)
    with pytest.raises(Corrupted, match="/victim"):
        back_up_directory(store, tmp_path / "backup")

    assert repair_directory(store, dry_run=False).files["/victim"].read_bytes() == value
    driver = await SqliteDriver.open(store)
    assert [(entry.key, entry.value) for entry in (await driver.read("")).entries] == [("/good", GOOD)]
    with pytest.raises(Compacted):
        await driver.read("", at=105)
    await driver.close()


async def test_corrupt_history_only_shortens_the_history(store):
    execute(store, "UPDATE entries SET value = 'x' WHERE revision = 101")
    driver = await SqliteDriver.open(store)
    oldest, events = await driver.recent(count=100, size=10_000)
    assert (oldest, [event.revision for event in events]) == (102, [103, 104, 105])
    with pytest.raises(Corrupted, match="/good"):
        await driver.read("", at=101)
    await driver.close()


async def test_files_without_checksums_are_upgraded(store, tmp_path):
    execute(store, TO_FORMAT_1)
    assert await restore(store / "state.db", MemoryDriver(), replace=False) == 2
    assert restore_directory(store / "state.db", tmp_path / "restored", replace=False) == 2
    assert back_up_directory(store, tmp_path / "backup") == 2
    driver = await SqliteDriver.open(store)
    assert (await driver.get("/victim")).value == VICTIM
    await driver.close()
