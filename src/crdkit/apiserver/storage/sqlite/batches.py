"""Groups concurrent writes into one SQLite transaction, so that they share one flush to disk.

Each write's expected revision is checked as if the earlier writes in the batch had already committed.
"""

import asyncio
from collections.abc import Mapping, Sequence
from typing import Final

from crdkit.apimachinery.meta.records import record
from crdkit.apiserver.storage.sqlite.queries import Row, make_row
from crdkit.apiserver.storage.types import ABSENT, Conflict, Entry, KeyChange, Precondition, Revision

COUNT: Final = 200
SIZE: Final = 8 * 1024 * 1024
"""Limits on a batch, in writes and in bytes of values."""


@record(frozen=False, eq=False)
class Write:
    """A put or delete that is waiting to be committed to SQLite. Its caller awaits ``future`` for the new revision."""

    key: str
    value: bytes | None
    """None for a deletion."""
    expected: Revision
    preconditions: Sequence[Precondition]
    future: asyncio.Future[Revision]


@record(frozen=False, eq=False)
class _Rejection:
    """A write that lost its compare-and-swap because ``key`` was at revision ``actual``, not the expected one."""

    future: asyncio.Future[Revision]
    key: str
    actual: Revision


class Batch:
    """A group of writes that will be committed in one SQLite transaction.

    ``revision`` is the store's latest revision before the batch. ``revisions`` maps every stored key to the revision
    of its last write. Adding a write updates that dict, so that conflicts within the batch are detected too.
    """

    def __init__(self, revisions: dict[str, Revision], revision: Revision) -> None:
        self.changes: list[KeyChange] = []
        """The accepted writes, at consecutive revisions."""
        self.rows: list[Row] = []
        """The rows to insert."""
        self._revisions = revisions
        self._revision = revision
        self._accepted: list[tuple[asyncio.Future[Revision], Revision]] = []
        self._rejections: list[_Rejection] = []
        self._size = 0

    @property
    def full(self) -> bool:
        """Whether the batch holds as many writes or bytes as one transaction may."""
        return self._size > SIZE or len(self._accepted) + len(self._rejections) >= COUNT

    def add(self, write: Write) -> None:
        """Add a write to the transaction, unless its key or a precondition's key is not at the expected revision.

        In that case, the write is not stored, and `resolve` later fails it with `Conflict`.
        """
        key, value, revisions = write.key, write.value, self._revisions
        actual = revisions.get(key, ABSENT)
        if actual != write.expected:
            self._rejections.append(_Rejection(write.future, key, actual))
            return
        for precondition in write.preconditions:
            if revisions.get(precondition.key, ABSENT) != precondition.revision:
                self._rejections.append(
                    _Rejection(write.future, precondition.key, revisions.get(precondition.key, ABSENT))
                )
                return
        revision = Revision(self._revision + len(self.changes) + 1)
        self.changes.append(KeyChange(key, value, revision))
        self.rows.append(make_row(revision, key, actual, value))
        self._accepted.append((write.future, revision))
        if value is None:
            del revisions[key]
        else:
            revisions[key] = revision
            self._size += len(value)

    def conflicting_revisions(self) -> list[Revision]:
        """Return the revisions of the database rows with which writes in this batch conflicted.

        The caller reads those rows and passes them to `resolve`, so that each `Conflict` error has the key's current
        value.
        """
        return [rejection.actual for rejection in self._rejections if ABSENT < rejection.actual <= self._revision]

    def resolve(self, values: Mapping[Revision, bytes]) -> None:
        """Give each waiting writer its result once the batch is committed: the new revision, or a `Conflict` error.

        A `Conflict` includes the key's current value, so ``values`` must have the value for each of
        `conflicting_revisions`.
        """
        for future, revision in self._accepted:
            if not future.done():
                future.set_result(revision)
        for rejection in self._rejections:
            if not rejection.future.done():
                rejection.future.set_exception(Conflict(rejection.key, self._entry(rejection, values)))

    def _entry(self, rejection: _Rejection, values: Mapping[Revision, bytes]) -> Entry | None:
        actual = rejection.actual
        if actual == ABSENT:
            return None
        value = values[actual] if actual <= self._revision else self.changes[actual - self._revision - 1].value
        assert value is not None, "a live key was last written by a put"
        return Entry(rejection.key, value, actual)

    def fail(self, error: Exception) -> None:
        """After a failed commit, pass ``error`` to every waiting writer and restore each key's revision.

        Even writers that were due a `Conflict` get ``error``, since the write that beat them may never have been
        stored.
        """
        for _, key, actual, *_ in reversed(self.rows):
            if actual == ABSENT:
                self._revisions.pop(key, None)
            else:
                self._revisions[key] = actual
        for future in [future for future, _ in self._accepted] + [rejection.future for rejection in self._rejections]:
            if not future.done():
                future.set_exception(error)
