"""Groups concurrent writes into one SQLite transaction, so that they share one flush to disk.

Each write's expected revision is checked as if the earlier writes in the batch had already committed.
"""

from __future__ import annotations

import asyncio
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from crdkit.storage.sqlite.queries import Row, make_row
from crdkit.storage.types import ABSENT, Change, Conflict, Entry, Precondition, Revision

COUNT: Final = 200
SIZE: Final = 8 * 1024 * 1024
"""Limits on a batch, in writes and in bytes of values."""


@dataclass(slots=True, eq=False)
class Write:
    """A pending write and the future that receives its revision."""

    key: str
    value: bytes | None
    """None for a deletion."""
    expected: Revision
    preconditions: Sequence[Precondition]
    future: asyncio.Future[Revision]


@dataclass(slots=True, eq=False)
class _Rejection:
    """A write that lost its compare-and-swap because ``key`` was at revision ``actual``, not the expected one."""

    future: asyncio.Future[Revision]
    key: str
    actual: Revision


class Batch:
    """A group of writes that will be committed in one SQLite transaction.

    The writes are numbered from ``revision + 1``. The ``revisions`` dict maps every stored key to its current
    revision. The batch updates that dict as writes are added, so each write is checked against the earlier ones.
    """

    def __init__(self, revisions: dict[str, Revision], revision: Revision) -> None:
        self.changes: list[Change] = []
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
        """Add a write to the transaction if its expected revisions match, or else set it aside as a conflict."""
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
        self.changes.append(Change(key, value, revision))
        self.rows.append(make_row(revision, key, actual, value))
        self._accepted.append((write.future, revision))
        if value is None:
            del revisions[key]
        else:
            revisions[key] = revision
            self._size += len(value)

    def conflicting_revisions(self) -> list[Revision]:
        """Return the revisions that the caller must read from the database to report this batch's conflicts.

        A rejected write gets a `Conflict` error, which includes the current value of the conflicting key.
        """
        return [rejection.actual for rejection in self._rejections if ABSENT < rejection.actual <= self._revision]

    def resolve(self, values: Mapping[Revision, bytes]) -> None:
        """After the commit, complete each write's future with its new revision or with a `Conflict` error.

        ``values`` has the stored values to include in those errors, for the revisions from `conflicting_revisions`.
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
        """Fail every write with ``error`` after a failed commit, and roll back the in-memory revision of each key.

        A write that was rejected as a conflict gets ``error`` too, since the conflict may have been with a write
        that is now rolled back.
        """
        for _, key, actual, *_ in reversed(self.rows):
            if actual == ABSENT:
                self._revisions.pop(key, None)
            else:
                self._revisions[key] = actual
        for future in [future for future, _ in self._accepted] + [rejection.future for rejection in self._rejections]:
            if not future.done():
                future.set_exception(error)
