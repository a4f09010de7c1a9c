"""A bounded history of recent events, for watches and lists that start at an earlier revision."""

from __future__ import annotations

from collections import deque
from itertools import takewhile
from typing import TYPE_CHECKING, Final

from crdkit.apiserver.storage.retention import CompactionSchedule
from crdkit.apiserver.storage.types import Compacted

if TYPE_CHECKING:
    from collections.abc import Iterable

    from crdkit.apiserver.storage.types import Entry, Event, Revision

COUNT: Final = 10_000
SIZE: Final = 8 * 1024 * 1024
"""The maximum bytes of replaced and deleted values that the watch history retains."""
OVERHEAD: Final = 200
"""Approximate size of an event in bytes, excluding its values."""


class History:
    """Keeps the most recent storage events, so that watches and lists can start from an earlier revision.

    It holds at most ``count`` events and ``size`` bytes. ``oldest`` is the earliest revision that one can start
    from, and advances as old events are dropped.
    """

    def __init__(self, oldest: Revision, events: Iterable[Event] = (), *, count: int = COUNT, size: int = SIZE) -> None:
        self.oldest = oldest
        self.oldest_listable = 0
        """The revision before which a store's history is due for compaction, even if the events are still here."""
        self._schedule = CompactionSchedule()
        self._count = count
        self._limit = size
        self._events: deque[Event] = deque()
        self._size = 0
        for event in events:
            self.append(event)

    def append(self, event: Event) -> None:
        """Add an event, evicting the oldest ones to stay within the limits."""
        if self._schedule.due:
            self.oldest_listable = self._schedule.mark(event.revision)
        self._events.append(event)
        self._size += _retained_bytes(event)
        while self._size > self._limit or len(self._events) > self._count:
            first = self._events.popleft()
            self._size -= _retained_bytes(first)
            self.oldest = first.revision

    def after(self, revision: Revision) -> list[Event]:
        """Return the storage events after ``revision``. Raises `Compacted` if the history does not go back that far."""
        if revision < self.oldest:
            raise Compacted(self.oldest)
        later = list(takewhile(lambda event: event.revision > revision, reversed(self._events)))
        later.reverse()
        return later

    def changed(self, prefix: str, since: Revision) -> dict[str, Entry | None]:
        """Return the keys under ``prefix`` that changed after revision ``since``, with the entries they had then.

        A key that did not exist then maps to None. Raises `Compacted` if the history does not go back that far.
        """
        if since < self.oldest:
            raise Compacted(self.oldest)
        previous: dict[str, Entry | None] = {}
        for event in reversed(self._events):
            if event.revision <= since:
                break
            if event.key.startswith(prefix):
                previous[event.key] = event.previous
        return previous


def _retained_bytes(event: Event) -> int:
    """Estimate the memory, in bytes, that keeping a storage event in the history uses.

    Of the object's two values, only the previous one counts. The new one is held anyway, as the current value or by
    a later event.
    """
    return OVERHEAD if event.previous is None else OVERHEAD + len(event.previous.value)
