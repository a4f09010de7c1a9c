"""The SQLite tables and the queries on them.

Every write or deletion adds a row with a new revision number. A key's value at revision N is in its newest row that
is not newer than N. Each row's ``previous`` column has the revision of the row that it replaced (0 for a new key),
which tells compaction which rows to delete.
"""

import sqlite3
import time
import zlib
from collections.abc import Sequence
from itertools import chain
from operator import attrgetter
from pathlib import Path
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.garbage import paused_garbage_collection
from crdkit.apiserver.storage.errors import Corrupted, StorageError, UnknownFormat
from crdkit.apiserver.storage.keys import prefix_end
from crdkit.apiserver.storage.types import (
    INITIAL_REVISION,
    Compacted,
    Entry,
    Event,
    EventKind,
    FutureRevision,
    Page,
    Revision,
)

FORMAT: Final = 2
"""The schema version, stored as SQLite's user_version."""

_SCHEMA: Final = f"""
BEGIN IMMEDIATE;
CREATE TABLE entries (
    revision INTEGER PRIMARY KEY,
    key TEXT NOT NULL,
    previous INTEGER NOT NULL,
    deleted INTEGER NOT NULL,
    value BLOB NOT NULL,
    checksum INTEGER,  -- CRC-32 of key and value
    written REAL       -- Unix time, for expiry
);
CREATE INDEX entries_by_key ON entries (key, revision, deleted);
CREATE TABLE compaction (revision INTEGER NOT NULL);
INSERT INTO compaction VALUES ({INITIAL_REVISION});
PRAGMA user_version = {FORMAT};
COMMIT;
"""  # noqa: S608 - constants

_UPGRADE_FROM_1: Final = """
BEGIN IMMEDIATE;
ALTER TABLE entries ADD COLUMN checksum INTEGER;
ALTER TABLE entries ADD COLUMN written REAL;
UPDATE entries SET
    checksum = initial_checksum(CAST(key AS BLOB), CAST(value AS BLOB), deleted), written = strftime('%s', 'now');
PRAGMA user_version = 2;
COMMIT;
"""

# In a query with max() and no other aggregate, SQLite takes the other columns from the row that has the maximum.
_LIVE_ROWS: Final = """
    SELECT key, max(revision) AS revision, deleted FROM entries INDEXED BY entries_by_key
    WHERE key >= ? AND key > ? AND key < ? AND revision <= ?
    GROUP BY key HAVING NOT deleted
"""

_READ: Final = f"""
    SELECT CAST(key AS BLOB), CAST(value AS BLOB), checksum, revision FROM entries
    WHERE revision IN (SELECT revision FROM ({_LIVE_ROWS} ORDER BY key LIMIT ?))
"""  # noqa: S608 - a constant
"""Selects by key but fetches by revision, which is the order on disk."""

_BYTES_REACHED: Final = """
    SELECT revision FROM (
        SELECT new.revision, sum(length(old.value)) OVER (ORDER BY new.revision {order}) AS total
        FROM entries AS new JOIN entries AS old ON old.revision = new.previous
        WHERE new.revision > ? AND new.revision <= ?
    ) WHERE total > ? LIMIT 1
"""

_key = attrgetter("key")

Row = tuple[Revision, str, Revision, bool, bytes, int, float]
"""Revision, key, previous, deleted, value, checksum, write time."""


def format_of(connection: sqlite3.Connection, path: Path) -> int:
    """Return the format of the store or backup at a path, or 0 if it is another database. Raises `UnknownFormat`."""
    version = _number(connection, "PRAGMA user_version")
    if version > FORMAT:
        raise UnknownFormat(path, version, FORMAT)
    columns = [name for _, name, *_ in connection.execute("PRAGMA table_info(entries)")]
    return max(version, 0) if columns[:5] == ["revision", "key", "previous", "deleted", "value"] else 0


def check_is_store(connection: sqlite3.Connection, path: Path) -> None:
    """Raise `StorageError` if the database at a path has tables, but is not a store that this version can read."""
    if not format_of(connection, path) and _number(connection, "SELECT count(*) FROM sqlite_master"):
        raise StorageError(f"{path}: it exists, and crdkit did not create it")


def migrate(connection: sqlite3.Connection) -> None:
    """Create the tables of a database that `check_is_store` accepts, or upgrade them to the current format."""
    version = _number(connection, "PRAGMA user_version")
    if version == 0:
        connection.executescript(_SCHEMA)
    elif version == 1:
        connection.create_function("initial_checksum", 3, _initial_checksum)
        connection.executescript(_UPGRADE_FROM_1)


def _initial_checksum(key: bytes, value: bytes, deleted: bool) -> int | None:
    """Compute a row's checksum while upgrading a database from the format that had no checksums.

    Returns None, which marks the row as corrupt, if it holds neither a deletion nor a Kubernetes object.
    """
    try:
        key.decode()
        is_intact = deleted or "name" in json.decode(value)["metadata"]
    except json.JsonError, UnicodeError, KeyError, TypeError:
        return None
    return _checksum(key, value) if is_intact else None


def _checksum(key: bytes, value: bytes) -> int:
    return zlib.crc32(value, zlib.crc32(key))


def _is_intact(key: bytes | None, value: bytes | None, checksum: int | None) -> bool:
    return key is not None and value is not None and _checksum(key, value) == checksum


def _verified(key: bytes, value: bytes, checksum: int | None, revision: Revision) -> Entry:
    if not _is_intact(key, value, checksum):
        raise Corrupted(
            f"the stored value of {key.decode(errors='replace')} is corrupt (checksum mismatch);"
            ' restore a backup, or run "crdkit storage repair" to remove the object'
        )
    return Entry(key.decode(), value, revision)


def make_row(revision: Revision, key: str, previous: Revision, value: bytes | None) -> Row:
    """Return the database row for a write made now.

    ``previous`` is the key's revision before the write, or 0 for a new key. ``value`` is None for a deletion.
    """
    return revision, key, previous, value is None, value or b"", _checksum(key.encode(), value or b""), time.time()


def insert(connection: sqlite3.Connection, rows: Sequence[Row]) -> None:
    """Insert rows atomically. A single statement is used, so that the thread has to regain the GIL only once."""
    placeholders = ", ".join(["(?, ?, ?, ?, ?, ?, ?)"] * len(rows))
    connection.execute(f"INSERT INTO entries VALUES {placeholders}", list(chain.from_iterable(rows)))  # noqa: S608


def newest(connection: sqlite3.Connection) -> Revision:
    """Return the store's current revision, even if compaction has removed the row of the last write."""
    return Revision(
        _number(
            connection, "SELECT max(c.revision, coalesce((SELECT max(revision) FROM entries), 0)) FROM compaction AS c"
        )
    )


def compacted(connection: sqlite3.Connection) -> Revision:
    """Return the revision up to which history has been compacted, which is the oldest one that can still be read."""
    return Revision(_number(connection, "SELECT revision FROM compaction"))


def ages(connection: sqlite3.Connection, prefix: str) -> dict[Revision, float]:
    """Return ``{revision: seconds since it was written}`` for the rows whose keys start with ``prefix``."""
    query = "SELECT revision, max(? - coalesce(written, 0), 0) FROM entries WHERE key >= ? AND key < ?"
    return dict(connection.execute(query, (time.time(), prefix, prefix_end(prefix))))


def salvage(connection: sqlite3.Connection) -> tuple[list[Entry], list[Entry]]:
    """Read the latest version of every object from a damaged database, and return ``(intact, corrupt)`` entries.

    An entry is corrupt if it fails its checksum. The whole table is scanned, because its index may be damaged too.
    """
    intact: list[Entry] = []
    corrupt: list[Entry] = []
    for key, value, checksum, revision in connection.execute(
        "SELECT CAST(key AS BLOB), CAST(value AS BLOB), checksum, revision FROM entries NOT INDEXED"
        " WHERE NOT deleted AND revision NOT IN (SELECT previous FROM entries)"
    ):
        entry = Entry(key.decode(errors="replace"), value or b"", revision)
        (intact if _is_intact(key, value, checksum) else corrupt).append(entry)
    return intact, corrupt


def entry_at(connection: sqlite3.Connection, revision: Revision) -> Entry:
    """Return the entry written at a revision. Raises `Corrupted`."""
    query = "SELECT CAST(key AS BLOB), CAST(value AS BLOB), checksum, revision FROM entries WHERE revision = ?"
    row = connection.execute(query, (revision,)).fetchone()
    if row is None:
        raise Corrupted(f"revision {revision} is missing from the store")
    return _verified(*row)


def get(connection: sqlite3.Connection, key: str, at: Revision | None) -> Entry | None:
    """Return the entry that a key had at revision ``at`` (None for the latest), or None if it did not exist."""
    row = connection.execute(
        "SELECT revision, deleted FROM entries WHERE key = ? AND revision <= ? ORDER BY revision DESC LIMIT 1",
        (key, _read_revision(connection, at)),
    ).fetchone()
    return None if row is None or row[1] else entry_at(connection, row[0])


def read(connection: sqlite3.Connection, prefix: str, at: Revision | None, after: str, limit: int) -> Page:
    """Return up to ``limit`` entries (0 for all) whose keys start with ``prefix`` and sort after ``after``.

    They are read at revision ``at``, or the latest if it is None. Raises `Corrupted` if a value fails its checksum.
    """
    revision = _read_revision(connection, at)
    bounds = (prefix, after, prefix_end(prefix), revision)
    with paused_garbage_collection():
        entries = [_verified(*row) for row in connection.execute(_READ, (*bounds, limit or -1))]
    entries.sort(key=_key)
    remaining = _count(connection, bounds) - len(entries) if limit and len(entries) == limit else 0
    return Page(entries, revision, more=remaining > 0, remaining=remaining)


def _count(connection: sqlite3.Connection, bounds: tuple[str, str, str, Revision]) -> int:
    return _number(connection, f"SELECT count(*) FROM ({_LIVE_ROWS})", *bounds)  # noqa: S608 - a constant


def recent(connection: sqlite3.Connection, count: int, size: int) -> tuple[Revision, list[Event]]:
    """Load the latest changes, up to ``count`` events and ``size`` bytes, so that watches can resume after a restart.

    Returns ``(start, events)``, with every event after the revision ``start``. To avoid gaps, the events go back no
    further than the latest corrupt row.
    """
    last = newest(connection)
    oldest = Revision(max(last - count, compacted(connection)))
    query = "SELECT revision, previous, deleted FROM entries WHERE revision > ? ORDER BY revision DESC"
    events: list[Event] = []
    for revision, previous, deleted in connection.execute(query, (oldest,)).fetchall():
        try:
            entry, replaced = entry_at(connection, revision), entry_at(connection, previous) if previous else None
        except Corrupted:
            oldest = revision
            break
        size -= len(entry.value)
        if size < 0:
            oldest = revision
            break
        events.append(Event(EventKind.DELETE if deleted else EventKind.PUT, entry.key, entry.value, revision, replaced))
    events.reverse()
    return oldest, events


def revision_beyond(connection: sqlite3.Connection, size: int, *, upto: Revision, backwards: bool) -> Revision | None:
    """Return the write at which the replaced and deleted values in the history add up to more than ``size`` bytes.

    The sum runs from the oldest write to ``upto``, or ``backwards``. The result is None if the history is smaller.
    """
    query = _BYTES_REACHED.format(order="DESC" if backwards else "ASC")
    row = connection.execute(query, (compacted(connection), upto, size)).fetchone()
    return Revision(row[0]) if row else None


def is_mostly_free(connection: sqlite3.Connection, spare: int) -> bool:
    """Return whether the unused pages are over two thirds of the file, and more than ``spare`` bytes."""
    free, total = (_number(connection, f"PRAGMA {name}") for name in ("freelist_count", "page_count"))
    return free > 2 * (total - free) and free * _number(connection, "PRAGMA page_size") > spare


def shrink(connection: sqlite3.Connection) -> None:
    """Give the unused pages back to the file system. This rewrites all others, through the write-ahead log."""
    connection.execute("VACUUM")


def compact(connection: sqlite3.Connection, upto: Revision) -> None:
    """Discard old history: delete the rows that no read at revision ``upto`` or later needs, in one transaction."""
    connection.execute("BEGIN IMMEDIATE")
    try:
        since = compacted(connection)
        upto = max(since, upto)
        connection.execute(
            "DELETE FROM entries WHERE revision IN (SELECT previous FROM entries WHERE revision > ? AND revision <= ?)",
            (since, upto),
        )
        connection.execute("DELETE FROM entries WHERE revision > ? AND revision <= ? AND deleted", (since, upto))
        connection.execute("UPDATE compaction SET revision = ?", (upto,))
        connection.execute("COMMIT")
    except BaseException:
        if connection.in_transaction:
            connection.execute("ROLLBACK")
        raise


def checkpoint(connection: sqlite3.Connection, mode: str) -> None:
    """Copy SQLite's write-ahead log into the database file, as far as active readers allow.

    ``mode`` is the argument of ``PRAGMA wal_checkpoint``: ``PASSIVE``, ``RESTART`` or ``TRUNCATE``.
    """
    connection.execute(f"PRAGMA wal_checkpoint({mode})").fetchall()


def quick_check(connection: sqlite3.Connection) -> str | None:
    """Read the whole file and return SQLite's description of the first structural problem, or None."""
    result: str = connection.execute("PRAGMA quick_check(1)").fetchone()[0]
    return None if result == "ok" else result


def _read_revision(connection: sqlite3.Connection, at: Revision | None) -> Revision:
    """Return ``at``, or the latest revision if it is None. Raises `Compacted` or `FutureRevision` if out of range."""
    last = newest(connection)
    if at is None:
        return last
    if at < (oldest := compacted(connection)):
        raise Compacted(oldest)
    if at > last:
        raise FutureRevision(last)
    return at


def _number(connection: sqlite3.Connection, query: str, *values: object) -> int:
    row: tuple[int] = connection.execute(query, values).fetchone()
    return row[0]
