"""Conflict detection and rollback within a SQLite batch."""

import asyncio

import pytest

from crdkit.apiserver.storage.sqlite.batches import COUNT, SIZE, Batch, Write
from crdkit.apiserver.storage.types import ABSENT, Conflict, Entry, KeyChange, Precondition, Revision

REVISIONS = {"/a": Revision(101), "/b": Revision(102)}


def write(key: str, value: bytes | None, expected: int, *preconditions: Precondition) -> Write:
    return Write(key, value, Revision(expected), preconditions, asyncio.get_running_loop().create_future())


async def test_each_write_sees_those_before_it() -> None:
    revisions = dict(REVISIONS)
    batch = Batch(revisions, Revision(102))
    created, changed, deleted = write("/c", b"1", ABSENT), write("/c", b"2", 103), write("/a", None, 101)
    late, stale, conditional = (
        write("/c", b"3", 103),
        write("/a", b"", 101),
        write("/d", b"", ABSENT, Precondition("/b", Revision(99))),
    )
    for pending in (created, changed, deleted, late, stale, conditional):
        batch.add(pending)
    assert batch.changes == [
        KeyChange("/c", b"1", Revision(103)),
        KeyChange("/c", b"2", Revision(104)),
        KeyChange("/a", None, Revision(105)),
    ]
    assert [row[:4] for row in batch.rows] == [(103, "/c", 0, False), (104, "/c", 103, False), (105, "/a", 101, True)]
    assert revisions == {"/b": 102, "/c": 104}
    assert batch.conflicting_revisions() == [102]
    batch.resolve({Revision(102): b"b"})
    assert [pending.future.result() for pending in (created, changed, deleted)] == [103, 104, 105]
    for rejected, key, current in (
        (late, "/c", Entry("/c", b"2", Revision(104))),
        (stale, "/a", None),
        (conditional, "/b", Entry("/b", b"b", Revision(102))),
    ):
        with pytest.raises(Conflict) as conflict:
            rejected.future.result()
        assert (conflict.value.key, conflict.value.current) == (key, current)


async def test_failed_batch_is_rolled_back() -> None:
    revisions = dict(REVISIONS)
    batch = Batch(revisions, Revision(102))
    writes = [
        write("/c", b"1", ABSENT),
        write("/c", None, 103),
        write("/a", b"2", 101),
        write("/a", None, 104),
        write("/b", b"", 7),
    ]
    for pending in writes:
        batch.add(pending)
    writes[0].future.cancel()
    batch.fail(OSError("no disk"))
    assert revisions == REVISIONS
    for pending in writes[1:]:
        with pytest.raises(OSError, match="no disk"):
            pending.future.result()


async def test_batch_is_limited_by_count_and_size() -> None:
    batch = Batch({}, Revision(100))
    batch.add(write("/a", b"x" * SIZE, ABSENT))
    assert not batch.full
    batch.add(write("/b", b"x", ABSENT))
    assert batch.full
    batch = Batch({}, Revision(100))
    for number in range(COUNT):
        assert not batch.full
        batch.add(write(f"/{number}", b"", ABSENT))
    assert batch.full
