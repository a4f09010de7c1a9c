"""Backup and restore within and between kinds of store."""

import asyncio
import sqlite3
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path

import pytest

from crdkit.apiserver.storage import backup as backup_module
from crdkit.apiserver.storage.backup import (
    DAMAGED,
    REVISION_BUMP,
    NotEmpty,
    back_up,
    back_up_directory,
    repair_directory,
    restore,
    restore_directory,
)
from crdkit.apiserver.storage.errors import Corrupted, DirectoryInUse, DiskFull, StorageError, UnknownFormat
from crdkit.apiserver.storage.memory import MemoryDriver
from crdkit.apiserver.storage.sqlite import SqliteDriver
from crdkit.apiserver.storage.sqlite import driver as driver_module
from crdkit.apiserver.storage.types import ABSENT, Compacted, Driver, Entry


async def fill(driver: Driver, count: int, value: bytes = b"x") -> None:
    await asyncio.gather(*(driver.put(f"/registry/{number}", value, expected=ABSENT) for number in range(count)))


async def contents(driver: Driver) -> dict[str, bytes]:
    return {entry.key: entry.value for entry in (await driver.read("")).entries}


async def test_backup_during_writes_is_consistent(tmp_path: Path) -> None:
    driver = await SqliteDriver.open(tmp_path / "a")
    await fill(driver, 300)
    writing = asyncio.create_task(fill_more(driver))
    count = await asyncio.to_thread(back_up_directory, tmp_path / "a", tmp_path / "backup")
    await writing
    assert count >= 300
    newest = await driver.revision()
    await driver.close()

    assert restore_directory(tmp_path / "backup", tmp_path / "b", replace=False) == count
    restored = await SqliteDriver.open(tmp_path / "b")
    found = await contents(restored)
    assert len(found) == count
    assert found.items() >= {f"/registry/{number}": b"x" for number in range(300)}.items()
    # Every revision that a client may have seen is compacted and never reused.
    assert await restored.revision() >= newest
    with pytest.raises(Compacted):
        await restored.read("", at=newest)
    assert await restored.put("/registry/new", b"", expected=ABSENT) > newest
    await restored.close()


async def fill_more(driver: Driver) -> None:
    for number in range(200):
        await driver.put(f"/registry/more/{number}", b"y", expected=ABSENT)


async def test_restore_requires_replace_to_overwrite(tmp_path: Path) -> None:
    for name, count in (("a", 3), ("b", 1)):
        driver = await SqliteDriver.open(tmp_path / name)
        await fill(driver, count)
        newest = await driver.revision()
        await driver.close()
    back_up_directory(tmp_path / "a", tmp_path / "backup")
    with pytest.raises(NotEmpty, match=r"already contains a store$"):
        restore_directory(tmp_path / "backup", tmp_path / "b", replace=False)
    assert restore_directory(tmp_path / "backup", tmp_path / "b", replace=True) == 3
    driver = await SqliteDriver.open(tmp_path / "b")
    assert len(await contents(driver)) == 3
    assert await driver.revision() > newest + REVISION_BUMP
    with pytest.raises(DirectoryInUse):
        restore_directory(tmp_path / "backup", tmp_path / "b", replace=True)
    await driver.close()


async def test_backup_and_restore_work_through_any_driver(tmp_path: Path) -> None:
    source = MemoryDriver()
    await fill(source, 10)
    assert await back_up(source, tmp_path / "backup") == 10
    target = MemoryDriver()
    await target.put("/registry/0", b"other", expected=ABSENT)
    await target.put("/registry/unwanted", b"", expected=ABSENT)
    with pytest.raises(NotEmpty, match=r"^the store already contains 2 objects$"):
        await restore(tmp_path / "backup", target, replace=False)
    assert await restore(tmp_path / "backup", target, replace=True) == 10
    assert await contents(target) == await contents(source)
    assert restore_directory(tmp_path / "backup", tmp_path / "b", replace=False) == 10
    restored = await SqliteDriver.open(tmp_path / "b")
    assert (await restored.read("")).entries == (await source.read("")).entries
    await restored.close()


async def test_restoring_identical_contents_writes_nothing(tmp_path: Path) -> None:
    driver = MemoryDriver()
    await fill(driver, 3)
    await back_up(driver, tmp_path / "backup")
    before = await driver.revision()
    await restore(tmp_path / "backup", driver, replace=True)
    assert await driver.revision() == before
    assert await driver.get("/registry/1") == Entry("/registry/1", b"x", before - 1)


async def test_backup_replaces_an_earlier_backup(tmp_path: Path) -> None:
    driver = MemoryDriver()
    await fill(driver, 2)
    for _ in range(2):
        await back_up(driver, tmp_path / "backup")
    with pytest.raises(StorageError, match="has no objects"):
        await back_up(MemoryDriver(), tmp_path / "backup")
    assert restore_directory(tmp_path / "backup", tmp_path / "b", replace=False) == 2


def test_backup_keeps_the_log_of_a_truncated_store(tmp_path: Path) -> None:
    (tmp_path / "state.db").touch()
    (tmp_path / "state.db-wal").write_bytes(b"the latest writes")
    with pytest.raises(Corrupted, match="has been truncated"):
        back_up_directory(tmp_path, tmp_path / "backup.db")
    assert (tmp_path / "state.db-wal").read_bytes() == b"the latest writes"


async def test_restore_rejects_other_files(tmp_path: Path) -> None:
    with pytest.raises(StorageError, match=r"^there is no store in "):
        back_up_directory(tmp_path, tmp_path / "backup")
    with pytest.raises(StorageError, match=r"does not exist$"):
        restore_directory(tmp_path / "none", tmp_path / "a", replace=False)
    (tmp_path / "text").write_text("no database, but a text that is longer than a header" * 10)
    with pytest.raises(StorageError, match=r"text is not a crdkit backup$"):
        restore_directory(tmp_path / "text", tmp_path / "a", replace=False)
    with pytest.raises(StorageError, match=r"text is not a crdkit backup$"):
        await restore(tmp_path / "text", MemoryDriver(), replace=True)
    for version, error, message in (
        (0, StorageError, "is not a crdkit backup$"),
        (1, StorageError, "is not a crdkit backup$"),
        (99, UnknownFormat, "has format 99"),
    ):
        with sqlite3.connect(tmp_path / str(version)) as connection:
            connection.execute("CREATE TABLE other (x)")
            connection.execute(f"PRAGMA user_version = {version}")
        connection.close()
        with pytest.raises(error, match=message):
            restore_directory(tmp_path / str(version), tmp_path / "a", replace=False)
    assert not (tmp_path / "a").exists()


async def test_restore_rejects_a_corrupt_backup(tmp_path: Path) -> None:
    await create_corrupt_store(tmp_path / "a")
    with pytest.raises(Corrupted, match="is corrupt"):
        restore_directory(tmp_path / "a" / "state.db", tmp_path / "b", replace=False)
    assert not (tmp_path / "b").exists()


async def create_corrupt_store(directory: Path) -> None:
    """Create a store with an overwritten page that only holds deleted values, so that it still opens."""
    driver = await SqliteDriver.open(directory)
    await fill(driver, 200, bytes(8_000))
    for entry in (await driver.read("")).entries:
        await driver.delete(entry.key, expected=entry.revision)
    await driver.close()
    file = directory / "state.db"
    content = bytearray(file.read_bytes())
    middle = len(content) // 2 // 4096 * 4096
    content[middle : middle + 4096] = b"\xff" * 4096
    file.write_bytes(content)


@pytest.mark.slow
async def test_failed_integrity_check_blocks_writes(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(driver_module, "CHECK_AFTER", 0.0)
    await create_corrupt_store(tmp_path / "a")
    driver = await SqliteDriver.open(tmp_path / "a")
    await driver._checking
    with pytest.raises(Corrupted, match=r"state.db is corrupt: "):
        await driver.put("/registry/new", b"", expected=ABSENT)
    await driver.close()
    with pytest.raises(Corrupted, match=r"state.db is corrupt: "):
        back_up_directory(tmp_path / "a", tmp_path / "backup")
    assert not (tmp_path / "backup").exists()


async def test_passed_integrity_check_allows_writes(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(driver_module, "CHECK_AFTER", 0.0)
    driver = await SqliteDriver.open(tmp_path / "a")
    await driver._checking
    await driver.put("/registry/new", b"", expected=ABSENT)
    await driver.close()


async def test_repair_reports_and_keeps_a_database_whose_pages_are_damaged(tmp_path: Path) -> None:
    driver = MemoryDriver()
    await fill(driver, 5, b"{}")
    await back_up(driver, tmp_path / "state.db")
    with (tmp_path / "state.db").open("r+b") as file:
        page_size = int.from_bytes(file.read(18)[16:])
        file.seek(page_size + 3)  # The number of rows in the first page of the table.
        file.write((1).to_bytes(2))
    assert DAMAGED in repair_directory(tmp_path, dry_run=True).files
    assert repair_directory(tmp_path, dry_run=False).files[DAMAGED].is_file()
    assert repair_directory(tmp_path, dry_run=True).files == {}


@pytest.mark.parametrize("version", [0, 1, 2])
async def test_database_of_another_program_is_kept(tmp_path: Path, version: int) -> None:
    driver = MemoryDriver()
    await fill(driver, 1)
    await back_up(driver, tmp_path / "backup")
    foreign = tmp_path / "state.db"
    with sqlite3.connect(foreign) as connection:
        connection.executescript(
            f"CREATE TABLE compaction (x); CREATE TABLE entries (x); PRAGMA user_version = {version}"
        )
    connection.close()
    content = foreign.read_bytes()
    with pytest.raises(StorageError, match="crdkit did not create it"):
        await back_up(driver, foreign)
    with pytest.raises(StorageError, match="crdkit did not create it"):
        restore_directory(tmp_path / "backup", tmp_path, replace=True)
    with pytest.raises(StorageError, match="crdkit did not create it"):
        await SqliteDriver.open(tmp_path)
    assert foreign.read_bytes() == content


async def test_database_that_cannot_be_read_at_present_is_kept(tmp_path: Path) -> None:
    driver = MemoryDriver()
    await fill(driver, 1)
    with closing(sqlite3.connect(tmp_path / "app.db", isolation_level=None)) as connection:
        connection.executescript("CREATE TABLE compaction_jobs (x); BEGIN EXCLUSIVE")
        with pytest.raises(StorageError, match="crdkit did not create it"):
            await back_up(driver, tmp_path / "app.db")


async def test_full_disk_names_the_file_that_is_written(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    driver = await SqliteDriver.open(tmp_path / "a")
    await fill(driver, 20, bytes(8_000))
    back_up_directory(tmp_path / "a", tmp_path / "backup")
    created = backup_module._created

    @contextmanager
    def on_a_full_disk(path: Path) -> Iterator[sqlite3.Connection]:
        with created(path) as connection:
            connection.execute("PRAGMA max_page_count = 5")
            yield connection

    monkeypatch.setattr(backup_module, "_created", on_a_full_disk)
    with pytest.raises(DiskFull, match=r"backup: the disk is full"):
        back_up_directory(tmp_path / "a", tmp_path / "backup")
    with pytest.raises(DiskFull, match=r"backup: the disk is full"):
        await back_up(driver, tmp_path / "backup")
    with pytest.raises(DiskFull, match=r"b.state\.db: the disk is full"):
        restore_directory(tmp_path / "backup", tmp_path / "b", replace=False)
    await driver.close()
