"""Backs up and restores the server's storage, and repairs a corrupt SQLite store.

A backup is always a SQLite file, and can be restored into either SQLite or etcd. It is a consistent snapshot, even
if servers are writing while it is taken.
"""

import asyncio
import contextlib
import os
import re
import sqlite3
from collections.abc import Iterator
from pathlib import Path
from typing import Final, NamedTuple

from crdkit.apiserver.storage.errors import Corrupted, StorageError
from crdkit.apiserver.storage.lock import DirectoryLock
from crdkit.apiserver.storage.orphans import orphan_dependents
from crdkit.apiserver.storage.sqlite import connections, queries
from crdkit.apiserver.storage.types import ABSENT, INITIAL_REVISION, Conflict, Driver, Entry, Revision, SharedDriver
from crdkit.system import SYSTEM, lookup, own_files

REVISION_BUMP: Final = 1_000_000
"""A restored store skips this many revisions, so that every client gets 410 and lists again."""

DAMAGED: Final = "damaged pages of the database, which may have held objects"
_CONCURRENT_WRITES: Final = 50
_WRITE_ERRORS: Final = (sqlite3.SQLITE_FULL, sqlite3.SQLITE_IOERR_WRITE, sqlite3.SQLITE_IOERR_FSYNC)
_BACKUP: Final = re.compile(
    rb"(?s)\ASQLite format 3\x00..\x01\x01.*CREATE TABLE compaction \(revision INTEGER NOT NULL\)"
)
"""Recognizes a backup, even if SQLite cannot read it.

Bytes 18 and 19 are 1 in a database without a write-ahead log, and so not in the store of a server.
"""


class NotEmpty(StorageError):
    """The restore target has objects, and replacing them was not requested."""


class Incomplete(StorageError):
    """A backup has been written, but lacks some objects."""


# Backup


def back_up_directory(directory: Path, file: Path) -> int:
    """Copy a SQLite store, which may be in use, to ``file`` and return the object count. Raises `StorageError`."""
    source = directory / connections.NAME
    if not lookup.may_exist(source):
        raise StorageError(f"there is no store in {directory}")
    with connections.translated(source):
        connections.reject_remains(source)
    with _opened(source) as connection:
        queries.check_is_store(connection, source)
    with _atomic_write(file, _BACKUP) as temporary, _created(temporary) as copy:
        with _opened(source) as connection:
            _copy(connection, copy, file)
        copy.execute("PRAGMA journal_mode = DELETE")
        _check(copy, source)
        count = len(_current_entries(copy))
        if not count:  # A truncated file must not replace the last backup.
            raise StorageError("the store has no objects")
        return count


def _copy(source: sqlite3.Connection, copy: sqlite3.Connection, file: Path) -> None:
    """Copy a database to the one that will become ``file``, and name that if it cannot be written."""
    try:
        source.backup(copy)  # A single-step copy reads one snapshot. In WAL mode it does not block writers.
    except sqlite3.Error as error:
        if error.sqlite_errorcode in _WRITE_ERRORS:
            raise connections.storage_error(error, file) from error
        raise


async def back_up(driver: Driver, file: Path) -> int:
    """Write a snapshot of any store to ``file`` and return the object count. Raises `StorageError`.

    It is an error if a value cannot be decoded. The other objects are then written only if that replaces nothing.
    """
    page = await driver.read("")
    if not page.entries:  # A wrong prefix must not replace the last backup.
        raise StorageError("the store has no objects")
    unreadable = len(driver.unreadable) if isinstance(driver, SharedDriver) else 0
    problem = f"{unreadable} of {unreadable + len(page.entries)} objects cannot be read"
    if unreadable and await asyncio.to_thread(_has_content, file):
        raise StorageError(f"{problem}, so {file} was not replaced; to back up the others, name a new file")
    await asyncio.to_thread(_write, page.entries, page.revision, file, _BACKUP)
    if unreadable:
        raise Incomplete(f"{problem}, so the backup has only the others")
    return len(page.entries)


def _has_content(file: Path) -> bool:
    with connections.translated(file):
        return file.exists() and file.stat().st_size > 0


def _write(entries: list[Entry], newest: Revision, file: Path, signature: re.Pattern[bytes]) -> None:
    with _atomic_write(file, signature) as temporary, _created(temporary) as connection:
        queries.migrate(connection)
        connection.execute("BEGIN")
        for revision, entry in _with_unique_revisions(entries):
            queries.insert(connection, [queries.make_row(revision, entry.key, ABSENT, entry.value)])
            newest = max(newest, revision)
        connection.execute("UPDATE compaction SET revision = ?", (max(newest, INITIAL_REVISION),))
        connection.execute("COMMIT")


def _with_unique_revisions(entries: list[Entry]) -> Iterator[tuple[Revision, Entry]]:
    """Yield ``(revision, entry)`` pairs, oldest first, increasing revisions where needed to make them unique.

    Keys written in one etcd transaction share a revision, but a backup uses the revision as its primary key. For
    example, the revisions 5, 5, 6 become 5, 6, 7.
    """
    last = 0
    for entry in sorted(entries, key=lambda entry: entry.revision):
        last = max(last + 1, entry.revision)
        yield Revision(last), entry


# Restore


def restore_directory(file: Path, directory: Path, *, replace: bool) -> int:
    """Restore the backup ``file`` as the SQLite store in ``directory``, and return the number of objects.

    Raises `StorageError` if a server is using the directory, or if it has a store already and ``replace`` is false.
    """
    target = directory / connections.NAME
    with _opened_backup(file) as backup, _locked(directory):
        # After a crash, the write-ahead log alone can have all objects.
        if (target.exists() or Path(f"{target}-wal").exists()) and not replace:
            raise NotEmpty(f"{directory} already contains a store")
        replaced = _revision_of(target)
        with _atomic_write(target, own_files.ANY) as temporary, _created(temporary) as copy:
            backup.backup(copy)
            count = len(_current_entries(copy))
            newest = max(queries.newest(copy), replaced)
            queries.compact(copy, Revision(newest + REVISION_BUMP))
            _remove_wal(target)
        return count


@contextlib.contextmanager
def _locked(directory: Path) -> Iterator[None]:
    """Create a store directory if needed and hold its lock."""
    with connections.translated(directory):
        connections.make_directory(directory)
        lock = DirectoryLock(directory)
    try:
        yield
    finally:
        lock.release()


def _revision_of(path: Path) -> Revision:
    """Return the revision of a store file, or the initial revision if it is missing or unreadable.

    Raises `StorageError` for another program's database, and for a store of a newer format.
    """
    with contextlib.suppress(sqlite3.Error), contextlib.closing(_connect(path)) as connection:
        queries.check_is_store(connection, path)
        return queries.newest(connection)
    return INITIAL_REVISION


def _remove_wal(path: Path) -> None:
    """Delete the old store's write-ahead log, which SQLite would otherwise apply to the new file."""
    for suffix in ("-wal", "-shm"):
        path.with_name(path.name + suffix).unlink(missing_ok=True)


async def restore(file: Path, driver: Driver, *, replace: bool) -> int:
    """Restore the backup ``file`` into an open store, such as etcd, and return the number of objects.

    With ``replace``, existing objects are overwritten or deleted. Without it, the store must be empty. Raises
    `StorageError`.
    """
    desired = {entry.key: entry for entry in await asyncio.to_thread(_read, file)}
    existing = {entry.key: entry for entry in (await driver.read("")).entries}
    if existing and not replace:
        raise NotEmpty(f"the store already contains {len(existing)} objects")
    semaphore = asyncio.Semaphore(_CONCURRENT_WRITES)
    # Delete first, then write CRDs and namespaces before the objects that depend on them.
    for keys in ((existing.keys() - desired.keys()), *_in_dependency_order(desired)):
        await asyncio.gather(*(_set(driver, key, desired.get(key), existing.get(key), semaphore) for key in keys))
    return len(desired)


def _in_dependency_order(desired: dict[str, Entry]) -> tuple[list[str], list[str]]:
    first = ("/registry/apiextensions.k8s.io/", "/registry/namespaces/")
    return [key for key in desired if key.startswith(first)], [key for key in desired if not key.startswith(first)]


async def _set(
    driver: Driver, key: str, desired: Entry | None, existing: Entry | None, semaphore: asyncio.Semaphore
) -> None:
    """Restore one storage key to ``desired``, its entry in the backup, or delete the key if ``desired`` is None.

    ``existing`` is the entry last seen in the store; the write is retried if that has changed. ``semaphore`` limits
    the number of concurrent writes.
    """
    async with semaphore:
        while (desired.value if desired else None) != (existing.value if existing else None):
            expected = existing.revision if existing else ABSENT
            try:
                if desired is not None:
                    await driver.put(key, desired.value, expected=expected)
                else:
                    await driver.delete(key, expected=expected)
            except Conflict as conflict:
                existing = conflict.current
            else:
                return


def _read(file: Path) -> list[Entry]:
    with _opened_backup(file) as backup, contextlib.closing(sqlite3.connect(":memory:")) as copy:
        backup.backup(copy)
        return _current_entries(copy)


def _current_entries(copy: sqlite3.Connection) -> list[Entry]:
    """Return the latest version of every object in a SQLite store. Raises `Corrupted` if a checksum is wrong.

    The database is first upgraded to the current format, so pass a copy and never the user's backup.
    """
    queries.migrate(copy)
    return queries.read(copy, "", None, "", 0).entries


# Repair


class Repair(NamedTuple):
    """The result of `repair_directory`: the corrupt keys, and the objects that depend on them."""

    files: dict[str, Path]
    """The file in which the value of each corrupt key is saved. The key `DAMAGED` stands for the whole database."""
    orphans: list[str]
    """The keys of the objects that lose their reference to a removed owner."""


def repair_directory(directory: Path, *, dry_run: bool) -> Repair:
    """Rebuild a SQLite store without its corrupt objects, saving each of those to a file for inspection.

    If the database itself is damaged, objects can be missing unnoticed, so all of it is saved. With ``dry_run``,
    nothing is saved or changed. Raises `StorageError`.
    """
    path = directory / connections.NAME
    if not lookup.may_exist(path):
        raise StorageError(f"there is no store in {directory}")
    with _locked(directory), connections.translated(path):
        with contextlib.closing(connections.create(path)) as connection:
            intact, corrupt = queries.salvage(connection)
            newest = queries.newest(connection)
            is_damaged = queries.quick_check(connection) is not None
        files = {entry.key: directory / f"corrupt-{entry.revision}.json" for entry in corrupt}
        if is_damaged:
            files[DAMAGED] = directory / f"corrupt-{newest}.db"
        orphans = orphan_dependents(intact, corrupt, is_damaged=is_damaged)
        if not dry_run:
            if is_damaged:
                _save(files[DAMAGED], path.read_bytes())
            for entry in corrupt:
                _save(files[entry.key], entry.value)
            entries = [entry for entry in intact if entry.key not in orphans]
            entries += [Entry(key, value, Revision(newest + 1)) for key, value in orphans.items()]
            _write(entries, Revision(newest + REVISION_BUMP), path, own_files.ANY)
    return Repair(files, sorted(orphans))


def _save(file: Path, content: bytes) -> None:
    """Write damaged content to a file, which may exist only from an interrupted attempt to do the same."""
    is_same = file.is_file() and file.stat().st_size == len(content) and file.read_bytes() == content
    with _atomic_write(file, own_files.ANY if is_same else own_files.EMPTY) as temporary:
        temporary.write_bytes(content)


# Files


@contextlib.contextmanager
def _atomic_write(path: Path, signature: re.Pattern[bytes]) -> Iterator[Path]:
    """Give a ``with`` block an empty file, which then replaces ``path`` durably. Raises `StorageError`."""
    if signature == _BACKUP and path.name == connections.NAME and path.with_name("lock").exists():
        raise StorageError(f"{path} is the store of a server")  # One that was just restored looks like a backup.
    with connections.translated(path):
        with own_files.replacing(path, signature) as temporary:
            if signature == _BACKUP:
                _revision_of(path)  # rejects any database that is not a backup of a known format
            yield temporary
            with temporary.open("r+b") as file:  # Windows cannot flush a read-only descriptor
                os.fsync(file)
        SYSTEM.sync_directory(path.parent)


@contextlib.contextmanager
def _opened(path: Path) -> Iterator[sqlite3.Connection]:
    with connections.translated(path), contextlib.closing(_connect(path)) as connection:
        yield connection


def _connect(path: Path) -> sqlite3.Connection:
    return sqlite3.connect(f"{path.absolute().as_uri()}?mode=ro", uri=True)


@contextlib.contextmanager
def _created(path: Path) -> Iterator[sqlite3.Connection]:
    with contextlib.closing(sqlite3.connect(path, isolation_level=None)) as connection:
        yield connection


@contextlib.contextmanager
def _opened_backup(file: Path) -> Iterator[sqlite3.Connection]:
    """Open and verify a backup. Raises `StorageError`."""
    if not lookup.may_be_file(file):
        raise StorageError(f"{file} does not exist")
    with _opened(file) as connection:
        if not _is_backup(connection, file):
            raise StorageError(f"{file} is not a crdkit backup")
        _check(connection, file)
        yield connection


def _is_backup(connection: sqlite3.Connection, file: Path) -> bool:
    try:
        return queries.format_of(connection, file) > 0
    except sqlite3.DatabaseError as error:
        if error.sqlite_errorcode == sqlite3.SQLITE_NOTADB:
            return False
        raise


def _check(connection: sqlite3.Connection, path: Path) -> None:
    if (problem := queries.quick_check(connection)) is not None:
        raise Corrupted(f"{path} is corrupt: {problem}")
