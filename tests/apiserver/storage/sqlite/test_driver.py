"""SQLite-specific behaviour: restarts, files, maintenance and errors."""

import asyncio
import errno
import os
import sqlite3
import sys
from pathlib import Path

import pytest

from crdkit.apiserver.storage.errors import (
    Corrupted,
    DirectoryInUse,
    DiskFull,
    ReadOnly,
    StorageClosed,
    StorageError,
    UnknownFormat,
)
from crdkit.apiserver.storage.retention import Retention
from crdkit.apiserver.storage.sqlite import SqliteDriver, connections
from crdkit.apiserver.storage.sqlite import driver as driver_module
from crdkit.apiserver.storage.types import ABSENT, Compacted, Conflict, Entry, Event, EventKind, Page, Revision
from scripts.support.waiting import eventually


async def on_writing_connection(driver: SqliteDriver, statement: str) -> object:
    return await driver._job(lambda connection: connection.execute(statement).fetchall())


async def test_history_and_revision_outlive_a_restart(tmp_path: Path) -> None:
    driver = await SqliteDriver.open(tmp_path)
    first = await driver.put("/a", b"1", expected=ABSENT)
    second = await driver.put("/a", b"2", expected=first)
    await driver.close()
    driver = await SqliteDriver.open(tmp_path)
    assert await driver.get("/a", at=first) == Entry("/a", b"1", first)
    assert await driver.recent(count=1, size=99) == (
        first,
        [Event(EventKind.PUT, "/a", b"2", second, Entry("/a", b"1", first))],
    )
    with pytest.raises(Conflict):
        await driver.put("/a", b"3", expected=first)
    assert await driver.put("/a", b"3", expected=second) == second + 1
    await driver.close()


async def test_directory_is_locked(tmp_path: Path) -> None:
    driver = await SqliteDriver.open(tmp_path)
    with pytest.raises(DirectoryInUse) as raised:
        await SqliteDriver.open(tmp_path)
    assert str(raised.value) == f"the data directory {tmp_path} is in use by another process (pid {os.getpid()})"
    await driver.close()
    await (await SqliteDriver.open(tmp_path)).close()


async def test_compaction_failure_is_logged_without_a_traceback(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    tried = asyncio.Event()

    async def compact_expired(_: SqliteDriver) -> None:
        tried.set()
        raise DiskFull("the disk is full")

    monkeypatch.setattr(SqliteDriver, "compact_expired", compact_expired)
    driver = await SqliteDriver.open(tmp_path)
    await tried.wait()
    await driver.close()
    assert caplog.messages == ["compaction failed, will retry: the disk is full"]
    assert not caplog.records[0].exc_info


async def test_every_commit_is_flushed(tmp_path: Path) -> None:
    driver = await SqliteDriver.open(tmp_path)
    assert await on_writing_connection(driver, "PRAGMA synchronous") == [(2,)]
    assert await on_writing_connection(driver, "PRAGMA journal_mode") == [("wal",)]
    await driver.close()


@pytest.mark.slow
async def test_write_ahead_log_size_is_bounded(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(driver_module, "CHECKPOINT_SIZE", 256 * 1024)
    driver = await SqliteDriver.open(tmp_path)
    for start in range(0, 4_000, 50):
        await asyncio.gather(*(driver.put(f"/{start + number}", bytes(2_000), expected=ABSENT) for number in range(50)))
    assert (tmp_path / "state.db-wal").stat().st_size < 3_000_000
    await driver.close()
    assert not (tmp_path / "state.db-wal").exists()


async def test_old_history_is_compacted(tmp_path: Path) -> None:
    now = 1_000.0
    driver = await SqliteDriver.open(tmp_path, retention=Retention(age=300), clock=lambda: now)
    first = await driver.put("/a", b"1", expected=ABSENT)
    second = await driver.put("/a", b"2", expected=first)
    await driver.compact_expired()
    now += 301
    await driver.put("/a", b"3", expected=second)
    await driver.compact_expired()
    with pytest.raises(Compacted) as raised:
        await driver.get("/a", at=first)
    assert raised.value.oldest == second
    await driver.close()


async def test_long_history_is_compacted_in_steps(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(driver_module, "COMPACTION_STEP", 7)
    driver = await SqliteDriver.open(tmp_path)
    revision = ABSENT
    for number in range(30):
        revision = await driver.put("/a", bytes(number), expected=revision)
    await asyncio.gather(driver.compact(Revision(revision - 5)), driver.compact(Revision(revision - 1)))
    assert await on_writing_connection(driver, "SELECT count(*) FROM entries") == [(2,)]
    await driver.close()


async def test_writes_fail_until_disk_space_is_freed(tmp_path: Path) -> None:
    driver = await SqliteDriver.open(tmp_path)
    revision = await driver.put("/a", b"1", expected=ABSENT)
    await on_writing_connection(driver, "PRAGMA max_page_count = 1")
    results = await asyncio.gather(
        driver.put("/b", bytes(100_000), expected=ABSENT),
        driver.put("/b", b"", expected=ABSENT),
        return_exceptions=True,
    )
    path = tmp_path / "state.db"
    assert [(type(result), str(result)) for result in results] == [
        (DiskFull, f"cannot write {path}: the disk is full")
    ] * 2
    assert await driver.get("/a") == Entry("/a", b"1", revision)
    await on_writing_connection(driver, "PRAGMA max_page_count = 1000000")
    assert await driver.put("/b", bytes(100_000), expected=ABSENT) == revision + 1
    await driver.close()


async def test_read_only_database(tmp_path: Path) -> None:
    driver = await SqliteDriver.open(tmp_path)
    await on_writing_connection(driver, "PRAGMA query_only = ON")
    with pytest.raises(ReadOnly, match=r"state\.db is not writable: attempt to write a readonly database"):
        await driver.put("/a", b"1", expected=ABSENT)
    await driver.close()


@pytest.mark.parametrize(
    ("number", "kind", "message"),
    [
        (errno.EACCES, ReadOnly, "{} is not writable: Permission denied"),
        (errno.EROFS, ReadOnly, "{} is not writable: Read-only file system"),
        (errno.ENOSPC, DiskFull, "cannot write {}: the disk is full"),
        (errno.EMFILE, StorageError, "{}: Too many open files"),
    ],
)
async def test_os_errors_are_converted(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, number: int, kind: type[StorageError], message: str
) -> None:
    def fail(path: Path, flags: int, mode: int = 0o777) -> int:
        raise OSError(number, os.strerror(number))

    monkeypatch.setattr(connections.os, "open", fail)
    with pytest.raises(kind) as raised:
        await SqliteDriver.open(tmp_path)
    assert str(raised.value) == message.format(tmp_path)


async def test_file_that_is_not_a_database(tmp_path: Path) -> None:
    (tmp_path / "state.db").write_bytes(b"no database" * 1_000)
    with pytest.raises(Corrupted) as raised:
        await SqliteDriver.open(tmp_path)
    assert str(raised.value) == f"{tmp_path / 'state.db'} is corrupt: file is not a database"


@pytest.mark.parametrize("content", [b"", b"S", None], ids=["empty", "one byte", "deleted"])
async def test_store_that_has_lost_its_database_is_not_taken_for_a_new_one(
    tmp_path: Path, content: bytes | None
) -> None:
    (tmp_path / "state.db-wal").write_bytes(b"the latest writes")
    if content is not None:
        (tmp_path / "state.db").write_bytes(content)
    with pytest.raises(Corrupted, match=r"state\.db (has been truncated|is missing).*restore a backup"):
        await SqliteDriver.open(tmp_path)
    assert (tmp_path / "state.db-wal").read_bytes() == b"the latest writes"


@pytest.mark.slow
@pytest.mark.parametrize("step", ["sqlite3.connect", "os.replace", "connections.queries.migrate"])
async def test_store_opens_after_its_first_start_was_killed(tmp_path: Path, step: str) -> None:
    script = f"""
import os, pathlib, sqlite3, sys
from crdkit.apiserver.storage.sqlite import connections
{step} = lambda *arguments, **options: os._exit(9)
connections.create(pathlib.Path(sys.argv[1], "state.db"))
"""
    process = await asyncio.create_subprocess_exec(sys.executable, "-c", script, tmp_path)
    assert await process.wait() == 9
    driver = await SqliteDriver.open(tmp_path)
    await driver.put("/a", b"1", expected=ABSENT)
    await driver.close()


async def test_corrupt_pages(tmp_path: Path) -> None:
    driver = await SqliteDriver.open(tmp_path)
    await asyncio.gather(*(driver.put(f"/{number}", bytes(2_000), expected=ABSENT) for number in range(500)))
    await driver.close()
    path = tmp_path / "state.db"
    content = path.read_bytes()
    path.write_bytes(content[:8_192] + b"\xff" * (len(content) - 8_192))
    with pytest.raises(Corrupted, match="is corrupt: database disk image is malformed"):
        await SqliteDriver.open(tmp_path)
    path.write_bytes(content)
    await (await SqliteDriver.open(tmp_path)).close()


async def test_newer_format_is_rejected(tmp_path: Path) -> None:
    await (await SqliteDriver.open(tmp_path)).close()
    connection = sqlite3.connect(tmp_path / "state.db")
    connection.execute("PRAGMA user_version = 9")
    connection.close()
    with pytest.raises(UnknownFormat) as raised:
        await SqliteDriver.open(tmp_path)
    assert str(raised.value) == f"{tmp_path / 'state.db'} has format 9: this crdkit reads up to 2, use a newer one"


async def test_directory_that_cannot_be_created(tmp_path: Path) -> None:
    (tmp_path / "file").touch()
    with pytest.raises(StorageError) as raised:
        await SqliteDriver.open(tmp_path / "file" / "data")
    assert str(raised.value) == f"{tmp_path / 'file' / 'data'}: Not a directory"


async def test_closed_driver_rejects_reads(tmp_path: Path) -> None:
    driver = await SqliteDriver.open(tmp_path)
    await driver.close()
    await driver.close()
    for read in (driver.get("/a"), driver.read(""), driver.recent(count=1, size=1)):
        with pytest.raises(StorageClosed):
            await read


async def test_close_finishes_pending_writes(tmp_path: Path) -> None:
    driver = await SqliteDriver.open(tmp_path)
    writes = [asyncio.ensure_future(driver.put(f"/{number}", b"", expected=ABSENT)) for number in range(50)]
    await asyncio.wait(writes, timeout=0)
    await driver.close()
    assert [write.exception() for write in writes] == [None] * 50


async def test_failed_job_raises(tmp_path: Path) -> None:
    driver = await SqliteDriver.open(tmp_path)
    with pytest.raises(StorageError, match="no such table: absent"):
        await on_writing_connection(driver, "SELECT * FROM absent")
    await driver.close()


async def test_initial_state_is_only_reused_while_current(tmp_path: Path) -> None:
    driver = await SqliteDriver.open(tmp_path)
    first = await driver.put("/a", b"1", expected=ABSENT)
    second = await driver.put("/b", b"2", expected=ABSENT)
    third = await driver.delete("/b", expected=second)
    await driver.close()
    driver = await SqliteDriver.open(tmp_path)
    pages = [await driver.read("") for _ in range(2)]
    assert pages[0] == pages[1] == Page([Entry("/a", b"1", first)], third)
    await driver.close()
    driver = await SqliteDriver.open(tmp_path)
    fourth = await driver.put("/a", b"4", expected=first)
    assert (await driver.read("")).entries == [Entry("/a", b"4", fourth)]
    await driver.close()
    driver = await SqliteDriver.open(tmp_path)
    await driver.close()
    with pytest.raises(StorageClosed):
        await driver.read("")


async def test_writes_without_fsync_keep_their_order_around_maintenance(tmp_path: Path) -> None:
    driver = await SqliteDriver.open(tmp_path, fsync=False)
    first = driver.put("/a", b"1", expected=ABSENT)
    assert first.done()
    compaction = asyncio.create_task(driver.compact(first.result()))
    revisions = [first.result()]
    while not compaction.done():
        revisions.append(await driver.put("/a", b"%d" % len(revisions), expected=revisions[-1]))
        await asyncio.sleep(0)
    await compaction
    await driver.close()

    assert revisions == list(range(revisions[0], revisions[-1] + 1))
    reopened = await SqliteDriver.open(tmp_path)
    entry = await reopened.get("/a")
    await reopened.close()
    assert entry is not None
    assert entry.revision == revisions[-1]


MIB = 1024 * 1024


def size_of(directory: Path) -> int:
    return sum(path.stat().st_size for path in directory.glob("state.db*"))


@pytest.mark.slow
async def test_history_is_bounded_in_bytes(tmp_path: Path) -> None:
    driver = await SqliteDriver.open(tmp_path)
    revision, largest = ABSENT, 0
    for _ in range(200):
        revision = await driver.put("/a", bytes(MIB), expected=revision)
        largest = max(largest, size_of(tmp_path))
    assert largest < 100 * MIB
    await driver.compact_expired()
    assert await driver.get("/a", at=Revision(revision - 32)) is not None
    with pytest.raises(Compacted):
        await driver.get("/a", at=Revision(revision - 34))
    await driver.close()


@pytest.mark.slow
async def test_large_history_of_an_earlier_run_is_given_back(tmp_path: Path) -> None:
    driver = await SqliteDriver.open(tmp_path, retention=Retention(size=1000 * MIB), fsync=False)
    kept = await driver.put("/kept", b"1", expected=ABSENT)
    for _ in range(60):
        await driver.delete("/a", expected=await driver.put("/a", bytes(MIB), expected=ABSENT))
    await driver.close()
    assert size_of(tmp_path) > 60 * MIB
    driver = await SqliteDriver.open(tmp_path, retention=Retention(size=2 * MIB))
    await eventually(lambda: size_of(tmp_path) < 4 * MIB)
    assert (await driver.read("")).entries == [Entry("/kept", b"1", kept)]
    await driver.close()
