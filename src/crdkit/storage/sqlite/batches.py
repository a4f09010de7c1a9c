"""Group commit: several writes in one transaction, each checked as if the earlier ones had committed."""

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
    """A write that failed a comparison, with the compared key and its actual revision."""

    future: asyncio.Future[Revision]
    key: str
    actual: Revision


class Batch:
    """The writes of one transaction that follows ``revision``.

    ``revisions`` maps each key to its current revision and is updated in place as writes are added.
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
        """Whether the batch has reached its limits."""
        return self._size > SIZE or len(self._accepted) + len(self._rejections) >= COUNT

    def add(self, write: Write) -> None:
        """Add a write to the transaction, or record its conflict."""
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
        """Return the revisions whose values must be read from the file to report conflicts."""
        return [rejection.actual for rejection in self._rejections if ABSENT < rejection.actual <= self._revision]

    def resolve(self, values: Mapping[Revision, bytes]) -> None:
        """Resolve every write after the commit. ``values`` holds the values of `conflicting_revisions`."""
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
        """Roll back ``revisions`` and fail every write. Conflicts fail too, since this batch may have caused them."""
        for _, key, actual, *_ in reversed(self.rows):
            if actual == ABSENT:
                self._revisions.pop(key, None)
            else:
                self._revisions[key] = actual
        for future in [future for future, _ in self._accepted] + [rejection.future for rejection in self._rejections]:
            if not future.done():
                future.set_exception(error)
