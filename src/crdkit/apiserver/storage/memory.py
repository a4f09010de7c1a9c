"""A storage driver that keeps everything in memory. It behaves like the others, but loses its data on exit."""

from __future__ import annotations

import time
from bisect import bisect_right
from operator import attrgetter
from typing import TYPE_CHECKING, Final, override

from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apiserver.storage.errors import StorageClosed
from crdkit.apiserver.storage.expiry import Expirer, TimeToLive
from crdkit.apiserver.storage.reservation import RevisionReservation
from crdkit.apiserver.storage.retention import DEFAULT_RETENTION, CompactionSchedule, Retention
from crdkit.apiserver.storage.types import (
    ABSENT,
    INITIAL_REVISION,
    Compacted,
    Conflict,
    Entry,
    Event,
    EventKind,
    FutureRevision,
    KeyChange,
    LocalDriver,
    Page,
    Revision,
    require_present,
)

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from crdkit.apiserver.storage.types import Precondition

LOG_SIZE: Final = 8 * 1024 * 1024
"""Limit on the history in bytes, regardless of its age. A change counts with the value that it replaces or deletes."""
CHANGE_OVERHEAD: Final = 250
"""Approximate size of a change in bytes, excluding its value."""
COMPACTION_FRACTION: Final = 16
"""When the history is full, 1/COMPACTION_FRACTION of its bytes are compacted."""

_revision = attrgetter("revision")


class MemoryDriver(LocalDriver):
    """An in-memory key-value store that, like etcd, keeps old versions of each key until they are compacted."""

    def __init__(
        self,
        *,
        retention: Retention = DEFAULT_RETENTION,
        size: int = LOG_SIZE,
        clock: Callable[[], float] = time.monotonic,
        ttl: TimeToLive | None = None,
        reservation: RevisionReservation | None = None,
    ) -> None:
        self._reservation = reservation
        self._expirer = Expirer(self, ttl)
        self._compacted = INITIAL_REVISION if reservation is None else reservation.start
        self._free_bytes, self._compaction_bytes = size, size // COMPACTION_FRACTION
        self._log: list[KeyChange] = []  # one change per revision after the compacted one
        self._sizes: list[int] = []  # the bytes that each change in the log retains
        self._newest_of: dict[str, KeyChange] = {}
        self._earlier: dict[str, list[KeyChange]] = {}  # superseded versions, oldest first
        self._listener: Callable[[KeyChange], object] | None = None
        self._schedule = CompactionSchedule(retention, clock=clock)
        self._closed = False

    @override
    async def get(self, key: str, *, at: Revision | None = None) -> Entry | None:
        return self._entry_at(key, self._read_revision(at))

    @override
    async def read(self, prefix: str, *, at: Revision | None = None, after: str = "", limit: int = 0) -> Page:
        revision = self._read_revision(at)
        # Keys are not kept sorted, since the watch cache serves all but the oldest snapshots.
        keys = sorted(key for key in self._newest_of if key.startswith(prefix) and key > after)
        entries = [entry async for key in time_sliced(keys) if (entry := self._entry_at(key, revision)) is not None]
        self._read_revision(revision)  # it may have been compacted in the meantime
        remaining = max(len(entries) - limit, 0) if limit else 0
        return Page(entries[:limit] if limit else entries, revision, more=remaining > 0, remaining=remaining)

    @override
    async def put(
        self, key: str, value: bytes, *, expected: Revision, preconditions: Sequence[Precondition] = ()
    ) -> Revision:
        return self._commit(key, value, expected, preconditions)

    @override
    async def delete(self, key: str, *, expected: Revision, preconditions: Sequence[Precondition] = ()) -> Revision:
        require_present(expected)
        return self._commit(key, None, expected, preconditions)

    @override
    def set_listener(self, listener: Callable[[KeyChange], object]) -> None:
        self._listener = listener

    @override
    async def recent(self, *, count: int, size: int) -> tuple[Revision, list[Event]]:
        events: list[Event] = []
        oldest = self._newest
        for change in reversed(self._log[-count:]):
            if (size := size - len(change.value or b"")) < 0:
                break
            previous = self._entry_at(change.key, Revision(change.revision - 1))
            kind = EventKind.DELETE if change.value is None else EventKind.PUT
            events.append(Event(kind, change.key, change.value or b"", change.revision, previous))
            oldest = Revision(change.revision - 1)
        events.reverse()
        return oldest, events

    @override
    async def revision(self) -> Revision:
        return self._newest

    @override
    async def compact(self, before: Revision) -> None:
        if before > self._newest:
            raise FutureRevision(self._newest)
        self._compact(before)

    @override
    async def close(self) -> None:
        await self._expirer.stop()
        self._closed = True

    @property
    def _newest(self) -> Revision:
        return Revision(self._compacted + len(self._log))

    def _read_revision(self, at: Revision | None) -> Revision:
        """Return the revision that a read should use: ``at``, or the latest if ``at`` is None.

        Raises `Compacted` if ``at`` is too old, and `FutureRevision` if it does not exist yet.
        """
        newest = self._newest
        if at is None:
            return newest
        if at < self._compacted:
            raise Compacted(self._compacted)
        if at > newest:
            raise FutureRevision(newest)
        return at

    def _entry_at(self, key: str, revision: Revision) -> Entry | None:
        change = self._newest_of.get(key)
        if change is None:
            return None
        if change.revision > revision:
            earlier = self._earlier.get(key, ())
            index = bisect_right(earlier, revision, key=_revision)
            if index == 0:
                return None
            change = earlier[index - 1]
        return None if change.value is None else Entry(key, change.value, change.revision)

    def _commit(
        self, key: str, value: bytes | None, expected: Revision, preconditions: Sequence[Precondition]
    ) -> Revision:
        if self._closed:
            raise StorageClosed
        self._compare(key, expected)
        for precondition in preconditions:
            self._compare(precondition.key, precondition.revision)
        change = KeyChange(key, value, Revision(self._newest + 1))
        if self._reservation is not None:
            self._reservation.cover(change.revision)
        self._log.append(change)
        self._expirer.observe(change)
        size = CHANGE_OVERHEAD
        if (before := self._newest_of.get(key)) is not None:
            self._earlier.setdefault(key, []).append(before)
            size += len(before.value or b"")
        self._sizes.append(size)
        self._free_bytes -= size
        self._newest_of[key] = change
        if self._listener is not None:
            self._listener(change)
        if self._schedule.due:
            self._compact(self._schedule.mark(change.revision))
        if self._free_bytes < 0:
            self._compact_to_fit()
        return change.revision

    def _compare(self, key: str, expected: Revision) -> None:
        last = self._newest_of.get(key)
        if (last.revision if last is not None and last.value is not None else ABSENT) != expected:
            raise Conflict(key, self._entry_at(key, self._newest))

    def _compact(self, before: Revision) -> None:
        count = before - self._compacted
        if count <= 0:
            return
        dropped = self._log[:count]
        self._free_bytes += sum(self._sizes[:count])
        del self._log[:count], self._sizes[:count]
        for key in {change.key for change in dropped}:
            self._compact_key(key, before)
        self._compacted = before

    def _compact_to_fit(self) -> None:
        before, free_bytes = self._compacted, self._free_bytes
        for change, size in zip(self._log, self._sizes, strict=True):
            if free_bytes >= self._compaction_bytes:
                break
            before, free_bytes = change.revision, free_bytes + size
        self._compact(before)

    def _compact_key(self, key: str, before: Revision) -> None:
        """Discard the old values of a key that no read at revision ``before`` or later can return."""
        newest = self._newest_of[key]
        if newest.revision <= before:
            self._earlier.pop(key, None)
            if newest.value is None:
                del self._newest_of[key]
            return
        earlier = self._earlier[key]
        index = bisect_right(earlier, before, key=_revision) - 1
        if earlier[index].value is None:
            index += 1
        del earlier[:index]
        if not earlier:
            del self._earlier[key]
