"""Opening SQLite connections with durable settings, and converting their errors to storage errors."""

from __future__ import annotations

import errno
import os
import sqlite3
from contextlib import closing, contextmanager
from pathlib import Path
from typing import TYPE_CHECKING, Final

from crdkit.apiserver.storage.errors import Corrupted, DiskFull, ReadOnly, StorageError
from crdkit.apiserver.storage.sqlite import queries
from crdkit.system import SYSTEM, own_files

if TYPE_CHECKING:
    from collections.abc import Iterator

NAME: Final = "state.db"
WAL_SIZE_LIMIT: Final = 16 * 1024 * 1024
"""Bytes to which the write-ahead log is truncated after a checkpoint."""

SETTINGS: Final = f"""
PRAGMA synchronous = FULL;         -- flush the log with every commit
PRAGMA fullfsync = ON;             -- macOS: also flush the drive's cache
PRAGMA checkpoint_fullfsync = ON;
PRAGMA wal_autocheckpoint = 0;     -- the driver checkpoints on another connection
PRAGMA journal_size_limit = {WAL_SIZE_LIMIT};
"""

BUSY_TIMEOUT_SECONDS: Final = 0.05
"""Busy timeout of all but the write connection. Short, because writers wait while a checkpoint waits for readers."""

STATEMENTS: Final = 250
"""Size of the prepared statement cache: one insert per batch size, plus the other queries."""

WRITE_BUSY_TIMEOUT_MS: Final = 5_000
"""Busy timeout of the write connection, in case another program is writing to the file."""

_HEADER_BYTES: Final = 100
"""The size of the header with which every SQLite database begins."""


def create(path: Path) -> sqlite3.Connection:
    """Open the SQLite database for writing, and create or upgrade its tables. Raises `StorageError`."""
    with translated(path):
        own_files.check(path, own_files.ANY)  # SQLite itself rejects a file that is no database.
        reject_remains(path)
        if not path.exists():
            _create_file(path)
        os.close(os.open(path, os.O_RDWR))  # SQLite would silently open an unwritable file as read-only.
        connection = connect(path)
        try:
            queries.check_is_store(connection, path)
            connection.execute("PRAGMA journal_mode = WAL")
            connection.execute(f"PRAGMA busy_timeout = {WRITE_BUSY_TIMEOUT_MS}")
            queries.migrate(connection)
        except BaseException:
            connection.close()
            raise
    return connection


def connect(path: Path) -> sqlite3.Connection:
    """Open an autocommit connection, for use by one thread at a time."""
    connection = sqlite3.connect(
        path, timeout=BUSY_TIMEOUT_SECONDS, isolation_level=None, check_same_thread=False, cached_statements=STATEMENTS
    )
    try:
        connection.executescript(SETTINGS)
    except BaseException:
        connection.close()
        raise
    return connection


def reject_remains(path: Path) -> None:
    """Raise `Corrupted` if a store has lost its database, since SQLite would take it for a new one and drop its log."""
    log = path.with_name(f"{path.name}-wal")
    if path.exists() and path.stat().st_size < _HEADER_BYTES:
        problem = "has been truncated"
    elif not path.exists() and log.exists() and log.stat().st_size:
        problem = "is missing, although its write-ahead log exists"
    else:
        return
    raise Corrupted(f"{path} {problem}; restore a backup with --replace, or delete {path}* to start with no objects")


def _create_file(path: Path) -> None:
    """Create a database without tables, with mode 0600. A crash leaves all of it or no file, and never an empty one."""
    with own_files.replacing(path, own_files.EMPTY) as temporary, closing(connect(temporary)) as connection:
        connection.execute("PRAGMA journal_mode = WAL")  # This writes and flushes the header.
    SYSTEM.sync_directory(path.parent)


def make_directory(directory: Path) -> None:
    """Create the data directory if it is missing, and flush its parent to disk so that it survives a power failure."""
    if directory.is_dir():
        return
    directory.mkdir(mode=0o700, parents=True, exist_ok=True)
    SYSTEM.sync_directory(directory.parent)


@contextmanager
def translated(path: Path) -> Iterator[None]:
    """Convert SQLite and OS errors to `StorageError`."""
    try:
        yield
    except sqlite3.Error as error:
        raise storage_error(error, path) from error
    except OSError as error:
        raise system_error(error, path) from error


def storage_error(error: sqlite3.Error, path: Path) -> StorageError:
    """Convert a SQLite error to a storage error."""
    # Errors raised by the Python module have no code. The low byte of an extended code is the primary code.
    match getattr(error, "sqlite_errorcode", 0) & 0xFF:
        case sqlite3.SQLITE_FULL:
            return DiskFull(f"cannot write {path}: the disk is full")
        case sqlite3.SQLITE_READONLY | sqlite3.SQLITE_PERM:
            return ReadOnly(f"{path} is not writable: {error}")
        case sqlite3.SQLITE_CORRUPT | sqlite3.SQLITE_NOTADB:
            return Corrupted(f"{path} is corrupt: {error}")
        case _:
            return StorageError(f"{path}: {error}")


def system_error(error: OSError, path: Path) -> StorageError:
    """Convert an OS error to a storage error."""
    match error.errno:
        case errno.ENOSPC | errno.EDQUOT:
            return DiskFull(f"cannot write {path}: the disk is full")
        case errno.EACCES | errno.EPERM | errno.EROFS:
            return ReadOnly(f"{path} is not writable: {error.strerror}")
        case _:
            return StorageError(f"{path}: {error.strerror}")
