"""The SQLite driver: batches writes, runs reads in threads, and schedules checkpoints and compaction."""

from __future__ import annotations

import asyncio
import contextlib
import functools
import logging
import sqlite3
import threading
import time
from collections import deque
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import TYPE_CHECKING, Final, cast, override

from crdkit.apiserver.storage.errors import Corrupted, StorageClosed, StorageError
from crdkit.apiserver.storage.expiry import Expirer, TimeToLive
from crdkit.apiserver.storage.gathering import call_when_gathered
from crdkit.apiserver.storage.lock import DirectoryLock
from crdkit.apiserver.storage.retention import DEFAULT_RETENTION, CompactionSchedule, Retention, compact_periodically
from crdkit.apiserver.storage.sqlite import connections, queries
from crdkit.apiserver.storage.sqlite.batches import Batch, Write
from crdkit.apiserver.storage.sqlite.committer import Committer, Job
from crdkit.apiserver.storage.sqlite.integrity import IntegrityCheck
from crdkit.apiserver.storage.sqlite.readers import Readers
from crdkit.apiserver.storage.types import (
    ABSENT,
    Entry,
    Event,
    FutureRevision,
    KeyChange,
    LocalDriver,
    Page,
    Precondition,
    Revision,
    require_present,
)

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

logger = logging.getLogger(__name__)

CHECKPOINT_SIZE: Final = 4 * 1024 * 1024
"""Approximate bytes written to the write-ahead log between checkpoints."""

ROW_OVERHEAD: Final = 8 * 1024
"""Approximate log bytes per row besides its value; the log holds whole pages."""

COMPACTION_STEP: Final = 500
"""Revisions compacted per transaction, which bounds how long writes wait."""

COMPACTION_STEP_SIZE: Final = 4 * 1024 * 1024
"""Approximate bytes compacted per transaction. Some builds of SQLite overwrite them, through the write-ahead log."""

COMPACTION_TRIGGER_SIZE: Final = 8 * 1024 * 1024
"""Bytes of written values after which the size of the history is checked without waiting for the next interval."""

CHECK_AFTER: Final = 2.0
"""Seconds before the integrity check starts, so that it does not slow down start-up or short-lived servers."""


class SqliteDriver(LocalDriver):
    """A key-value store with etcd-like revisions in one SQLite file, for one process. Create one with `open`.

    By default, a write returns only after it has been flushed to disk. History survives restarts.
    """

    def __init__(  # noqa: PLR0913 (only `open` calls this)
        self,
        path: Path,
        lock: DirectoryLock,
        connection: sqlite3.Connection,
        state: Page,
        retention: Retention,
        ttl: TimeToLive | None,
        *,
        clock: Callable[[], float],
        fsync: bool,
    ) -> None:
        self._loop = asyncio.get_running_loop()
        # Handed to the cache's first read, which saves a second scan and a second copy of every key.
        self._initial_state: Page | None = state
        self._path = path
        self._lock = lock
        self._connection = connection
        self._schedule = CompactionSchedule(retention, clock=clock)
        self._history_size = retention.size
        self._measured_revision = ABSENT
        self._unmeasured_bytes = 0
        self._has_grown = asyncio.Event()
        self._fsync = fsync
        self._revisions = {entry.key: entry.revision for entry in state.entries}
        self._committer = Committer(connection, path, self._on_done)
        self._committing = False
        self._waiting: deque[Write | Job] = deque()
        self._revision = queries.newest(connection)
        self._readers = Readers(path)
        self._checkpointer = ThreadPoolExecutor(1, thread_name_prefix="crdkit-checkpoint")
        self._checkpoint_connection: sqlite3.Connection | None = None
        self._checkpoint_lock = threading.Lock()
        self._listener: Callable[[KeyChange], object] | None = None
        self._wal_path = path.with_name(path.name + "-wal")
        self._wal_bytes = _size(self._wal_path)
        self._checkpointing: asyncio.Task[None] | None = None
        self._closed = False
        self._expirer = Expirer(self, ttl)
        if ttl is not None:
            self._resume_expiry(state, queries.ages(connection, ttl.prefix))
        self._committer.start()
        self._compactor = asyncio.create_task(
            compact_periodically(self.compact_expired, self._has_grown), name="storage compaction"
        )
        self._check = IntegrityCheck(path)
        self._checking = asyncio.create_task(self._verify(), name="storage check")
        self._check_started = False
        self._corruption: Corrupted | None = None

    def _resume_expiry(self, state: Page, ages: dict[Revision, float]) -> None:
        expiring = [entry for entry in state.entries if entry.revision in ages]
        for entry in sorted(expiring, key=lambda entry: entry.revision):
            self._expirer.observe(KeyChange(entry.key, entry.value, entry.revision), ages[entry.revision])

    @classmethod
    async def open(
        cls,
        directory: Path,
        *,
        retention: Retention = DEFAULT_RETENTION,
        clock: Callable[[], float] = time.monotonic,
        ttl: TimeToLive | None = None,
        fsync: bool = True,
    ) -> SqliteDriver:
        """Open the store in a directory, creating it if needed. Raises `StorageError`.

        Without ``fsync``, writes survive a crash of the process but not of the machine.
        """
        path = directory / connections.NAME
        lock, connection, state = await asyncio.to_thread(_prepare, directory)
        try:
            with connections.translated(path):
                if not fsync:
                    connection.execute("PRAGMA synchronous = OFF")
                return cls(path, lock, connection, state, retention, ttl, clock=clock, fsync=fsync)
        except BaseException:
            connection.close()
            lock.release()
            raise

    @override
    async def get(self, key: str, *, at: Revision | None = None) -> Entry | None:
        return await self._readers.run(lambda connection: queries.get(connection, key, at))

    @override
    async def read(self, prefix: str, *, at: Revision | None = None, after: str = "", limit: int = 0) -> Page:
        state, self._initial_state = self._initial_state, None
        if state is not None and not prefix and at is None and not after and not limit and not self._closed:
            return state
        return await self._readers.run(lambda connection: queries.read(connection, prefix, at, after, limit))

    @override
    def put(
        self, key: str, value: bytes, *, expected: Revision, preconditions: Sequence[Precondition] = ()
    ) -> asyncio.Future[Revision]:
        return self._submit(key, value, expected, preconditions)

    @override
    def delete(
        self, key: str, *, expected: Revision, preconditions: Sequence[Precondition] = ()
    ) -> asyncio.Future[Revision]:
        require_present(expected)
        return self._submit(key, None, expected, preconditions)

    @override
    def set_listener(self, listener: Callable[[KeyChange], object]) -> None:
        self._listener = listener

    @override
    async def recent(self, *, count: int, size: int) -> tuple[Revision, list[Event]]:
        return await self._readers.run(lambda connection: queries.recent(connection, count, size))

    @override
    async def revision(self) -> Revision:
        return self._revision

    @override
    async def compact(self, before: Revision) -> None:
        if before > self._revision:
            raise FutureRevision(self._revision)
        oldest = await self._readers.run(queries.compacted)
        while oldest < before:
            upto = Revision(min(oldest + COMPACTION_STEP, before))
            full = await self._revision_beyond(COMPACTION_STEP_SIZE, upto, backwards=False)
            oldest = full or upto
            await self._job(functools.partial(queries.compact, upto=oldest))
            if full or _size(self._wal_path) > connections.WAL_SIZE_LIMIT:
                await self._job(lambda _: self._copy_log("RESTART"))

    async def _revision_beyond(self, size: int, upto: Revision, *, backwards: bool) -> Revision | None:
        query = functools.partial(queries.revision_beyond, size=size, upto=upto, backwards=backwards)
        return await self._readers.run(query)

    @override
    async def close(self) -> None:
        await self._expirer.stop()
        if self._closed:
            return
        self._compactor.cancel()
        self._check.stop()
        if not self._check_started:
            self._checking.cancel()
        last = self._job(lambda _: None, last=True)
        self._closed = True
        await last
        if self._checkpointing is not None:
            await asyncio.gather(self._checkpointing, return_exceptions=True)
        await asyncio.gather(self._checking, return_exceptions=True)
        await asyncio.to_thread(self._release)

    def _release(self) -> None:
        self._committer.join()
        self._readers.close()
        self._checkpointer.shutdown()
        if self._checkpoint_connection is not None:
            self._checkpoint_connection.close()
        self._connection.close()  # closing the last connection checkpoints the log
        self._lock.release()

    def _submit(
        self, key: str, value: bytes | None, expected: Revision, preconditions: Sequence[Precondition]
    ) -> asyncio.Future[Revision]:
        if self._closed:
            raise StorageClosed
        if self._corruption is not None:
            raise Corrupted(str(self._corruption))
        future: asyncio.Future[Revision] = self._loop.create_future()
        write = Write(key, value, expected, preconditions, future)
        if self._fsync or self._committing:
            self._enqueue(write)
        else:
            self._commit_now(write)
        return future

    def _commit_now(self, write: Write) -> None:
        """Commit a write on the event loop. Without a flush, that is cheaper than waking the commit thread."""
        self._committing = True
        batch = Batch(self._revisions, self._revision)
        batch.add(write)
        self._deliver(batch, self._committer.perform(batch))

    def _job(self, work: Callable[[sqlite3.Connection], object], *, last: bool = False) -> asyncio.Future[object]:
        if self._closed:
            raise StorageClosed
        future: asyncio.Future[object] = self._loop.create_future()
        self._enqueue(Job(work, future, last))
        return future

    def _enqueue(self, item: Write | Job) -> None:
        self._waiting.append(item)
        self._schedule_next()

    def _schedule_next(self) -> None:
        if self._waiting and not self._committing:
            self._committing = True
            call_when_gathered(self._waiting, self._submit_next)  # A commit costs as much CPU time as a request.

    def _submit_next(self) -> None:
        """Pass the next queued work to the thread that writes to SQLite: a maintenance job or a batch of writes.

        The previous batch must have finished, because the new writes are checked for conflicts against its result.
        """
        if isinstance(first := self._waiting[0], Job):
            self._waiting.popleft()
            self._committer.submit(first)
            return
        batch = Batch(self._revisions, self._revision)
        while self._waiting and isinstance(write := self._waiting[0], Write) and not batch.full:
            batch.add(write)
            self._waiting.popleft()
        self._committer.submit(batch)

    def _on_done(self, done: Batch | Job, result: object) -> None:
        """Pass a result from the commit thread to the event loop."""
        # If the loop has closed, nothing is waiting for the result.
        with contextlib.suppress(RuntimeError):
            self._loop.call_soon_threadsafe(self._deliver, done, result)

    def _deliver(self, done: Batch | Job, result: object) -> None:
        """Wake the callers waiting for a finished write batch or maintenance job, then schedule the next one."""
        if isinstance(done, Job):
            _resolve(done.future, result)
        elif isinstance(result, Exception):
            done.fail(result)
        else:
            self._publish(done)
            done.resolve(cast("dict[Revision, bytes]", result))
        self._committing = False
        self._schedule_next()

    def _publish(self, batch: Batch) -> None:
        """Report committed writes to the watch cache, and checkpoint SQLite's write-ahead log if it has grown large."""
        self._initial_state = None
        for change in batch.changes:
            self._revision = change.revision
            self._expirer.observe(change)
            if self._listener is not None:
                self._listener(change)
            self._wal_bytes += len(change.value or b"") + ROW_OVERHEAD
            self._unmeasured_bytes += len(change.value or b"")
        if self._unmeasured_bytes > COMPACTION_TRIGGER_SIZE:
            self._has_grown.set()
        if self._wal_bytes > CHECKPOINT_SIZE and self._checkpointing is None and not self._closed:
            self._wal_bytes = 0
            self._checkpointing = asyncio.create_task(self._checkpoint(), name="storage checkpoint")

    async def _checkpoint(self) -> None:
        """Copy SQLite's write-ahead log into the database file, so that the log does not grow without bound.

        Most of it is copied while writes continue. They are paused only to copy the rest and reset the log.
        """
        try:
            await self._loop.run_in_executor(self._checkpointer, self._copy_log, "PASSIVE")
            await self._job(lambda _: self._copy_log("RESTART"))
        except StorageClosed:
            return
        except StorageError as error:
            logger.warning("checkpoint failed, will retry after more writes: %s", error)
        finally:
            self._checkpointing = None

    def _copy_log(self, mode: str) -> None:
        with self._checkpoint_lock, connections.translated(self._path):
            if self._checkpoint_connection is None:
                self._checkpoint_connection = connections.connect(self._path)
            queries.checkpoint(self._checkpoint_connection, mode)

    async def _verify(self) -> None:
        """Check the database file for corruption, `CHECK_AFTER` seconds after start-up.

        If the file is corrupt, the driver rejects all further writes, since they might be lost.
        """
        await asyncio.sleep(CHECK_AFTER)
        self._check_started = True
        try:
            await asyncio.to_thread(self._check.run)
        except StorageClosed:
            return
        except Corrupted as error:
            self._corruption = error
            logger.error("%s; restore it from a backup", error)  # noqa: TRY400  # a traceback would not help
        except StorageError as error:
            logger.warning("the integrity check could not run: %s", error)

    async def compact_expired(self) -> None:
        """Delete the old versions of objects that the retention settings no longer require, and free their space."""
        newest = self._revision
        before = self._schedule.mark(newest)
        self._unmeasured_bytes = 0
        if newest != self._measured_revision:
            before = max(before, await self._revision_beyond(self._history_size, newest, backwards=True) or before)
        await self.compact(before)
        self._measured_revision = newest
        # Writes wait while the file shrinks, so a few free pages are left for them to use again.
        shrinks = await self._readers.run(functools.partial(queries.is_mostly_free, spare=self._history_size // 2))
        if shrinks:
            await self._job(queries.shrink)
        if shrinks or _size(self._wal_path) > connections.WAL_SIZE_LIMIT:  # A reader may have held up checkpoints.
            await self._job(lambda _: self._copy_log("TRUNCATE"))


def _prepare(directory: Path) -> tuple[DirectoryLock, sqlite3.Connection, Page]:
    """Lock a data directory and open its database. Return the lock, the connection and all current objects."""
    with connections.translated(directory):
        connections.make_directory(directory)
        lock = DirectoryLock(directory)
    path = directory / connections.NAME
    with contextlib.ExitStack() as on_failure, connections.translated(path):
        on_failure.callback(lock.release)
        connection = connections.create(path)
        on_failure.callback(connection.close)
        state = queries.read(connection, "", None, "", 0)
        on_failure.pop_all()
    return lock, connection, state


def _resolve(future: asyncio.Future[object], result: object) -> None:
    if future.done():
        return
    if isinstance(result, Exception):
        future.set_exception(result)
    else:
        future.set_result(result)


def _size(path: Path) -> int:
    return path.stat().st_size if path.exists() else 0
