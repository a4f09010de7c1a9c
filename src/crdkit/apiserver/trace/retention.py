"""Bounds the memory of a trace. The latest entries are all kept, and older ones are thinned out."""

from collections import OrderedDict, deque
from collections.abc import Hashable, Iterator
from typing import Final, NamedTuple

from crdkit.apiserver.trace.entries import AnyEntry, ChangeEntry, Delivery, Note, Origin, RequestEntry, Wait

WINDOW_BYTES: Final = 32 * 1024 * 1024
ARCHIVE_BYTES: Final = 8 * 1024 * 1024
"""The limit for the priority part of an `Archive`, and also that for the rest."""
_ENTRY_BYTES: Final = 1024
"""About the memory that an entry takes apart from its texts."""
_NEED_BYTES: Final = 350


class Kept(NamedTuple):
    """An entry, and the number of ``repeats``: earlier entries like it that are no longer kept."""

    entry: AnyEntry
    repeats: int = 0


def size_of(entry: AnyEntry) -> int:
    """Estimate the bytes of memory that an entry takes."""
    if isinstance(entry, RequestEntry):
        return _size_of_request(entry)
    if isinstance(entry, ChangeEntry):
        previous = entry.event.previous
        return _ENTRY_BYTES + max(len(entry.event.value), len(previous.value) if previous else 0)
    if isinstance(entry, Note):
        return _ENTRY_BYTES + len(entry.message) + sum(map(len, entry.details))
    if isinstance(entry, Wait):
        return _ENTRY_BYTES + len(entry.message) + sum(map(len, entry.subject))
    return _ENTRY_BYTES + len(entry.watcher.user) + sum(map(len, entry.watcher.subject))


def _size_of_request(entry: RequestEntry) -> int:
    effects = entry.effects
    texts = (entry.body, entry.content_type, entry.user, entry.agent, entry.audit_id, entry.info.name)
    # The segments of the path are kept a second time, as the group, namespace and so on.
    size = _ENTRY_BYTES + sum(map(len, texts)) + 2 * len(entry.info.path) + 40 * len(effects.revisions)
    size += _NEED_BYTES * len(effects.needs)
    size += len(entry.label_selector) + len(entry.field_selector)
    if entry.status or entry.warnings or any(effects.losses):
        size += len(repr((entry.status, entry.warnings, effects.losses, effects.attempted)))
    return size


class Window:
    """The latest entries of some sort, up to `WINDOW_BYTES`."""

    def __init__(self) -> None:
        self.entries: deque[AnyEntry] = deque()
        self.first_number = 0
        """The window has every entry that was added to it with this number or a higher one."""
        self._sizes: deque[int] = deque()
        self._size = 0

    def add(self, entry: AnyEntry) -> list[AnyEntry]:
        """Add an entry, and return the oldest ones that have to make room for it."""
        size = size_of(entry)
        self.entries.append(entry)
        self._sizes.append(size)
        self._size += size
        removed = []
        while self._size > WINDOW_BYTES:
            removed.append(self.entries.popleft())
            self._size -= self._sizes.popleft()
            self.first_number = removed[-1].number + 1
        return removed


class _Series:
    """The first and the last of some similar entries."""

    __slots__ = ("count", "first", "first_size", "last", "last_size")

    def __init__(self, entry: AnyEntry, size: int) -> None:
        self.first = self.last = entry
        self.first_size = size
        self.last_size = 0
        self.count = 1


class _SeriesTable:
    """Series of entries by their key, in the order of their last use."""

    def __init__(self) -> None:
        self.series: OrderedDict[Hashable, _Series] = OrderedDict()
        self.size = 0

    def add(self, key: Hashable, entry: AnyEntry) -> None:
        size = size_of(entry)
        self.size += size
        if (series := self.series.get(key)) is None:
            self.series[key] = _Series(entry, size)
            return
        self.size -= series.last_size
        series.last = entry
        series.last_size = size
        series.count += 1
        self.series.move_to_end(key)

    def remove_oldest(self) -> int:
        """Remove the series that has been unused for the longest time, and return its number of entries."""
        _, series = self.series.popitem(last=False)
        self.size -= series.first_size + series.last_size
        return series.count


class Archive:
    """Keeps the first and the last of similar entries, and counts those between them.

    Entries with priority, such as rejections, have their own limit, and later ones do not evict them. So no loop
    pushes out the one error before it. Among the others, the oldest are discarded.
    """

    def __init__(self) -> None:
        self.omitted = 0
        """The number of entries that are neither kept nor counted as repeats."""
        self.newest: AnyEntry | None = None
        """The entry with the highest number that has been added."""
        self._priority = _SeriesTable()
        self._ordinary = _SeriesTable()

    def add(self, entry: AnyEntry) -> None:
        """Add an entry that is newer than the similar ones."""
        if self.newest is None or entry.number > self.newest.number:
            self.newest = entry
        key = _series_key(entry)
        has_room = key in self._priority.series or self._priority.size < ARCHIVE_BYTES
        if has_room and _has_priority(entry):
            self._priority.add(key, entry)
        else:
            self._ordinary.add(key, entry)
        for table, limit in ((self._ordinary, ARCHIVE_BYTES), (self._priority, 2 * ARCHIVE_BYTES)):
            while table.size > limit:  # A series with priority can still grow when its last entry is replaced.
                self.omitted += table.remove_oldest()

    def __iter__(self) -> Iterator[Kept]:
        for table in (self._priority, self._ordinary):
            for series in table.series.values():
                yield Kept(series.first)
                if series.count > 1:
                    yield Kept(series.last, series.count - 2)


def _has_priority(entry: AnyEntry) -> bool:
    if not isinstance(entry, RequestEntry):
        return isinstance(entry, Note | Wait)
    if entry.origin is Origin.UNAUTHENTICATED or entry.code in (404, 409):  # The last two are part of reconciling.
        return False
    return entry.code >= 400 or any(entry.effects.losses)


def _series_key(entry: AnyEntry) -> Hashable:
    if isinstance(entry, ChangeEntry):
        return entry.event.key
    if isinstance(entry, Note):
        return entry.category, entry.message, entry.subject
    if isinstance(entry, Wait):
        return entry.subject, entry.message, entry.has_failed
    if isinstance(entry, Delivery):
        return entry.watcher, entry.has_ended
    info = entry.info
    effects = entry.effects
    endpoint = info.verb, info.group, info.resource or info.path, info.subresource
    target = info.namespace, effects.generate_name or entry.name, entry.label_selector, entry.field_selector
    outcome = entry.code, entry.changed, effects.losses, effects.is_dry_run
    return entry.user, entry.agent, endpoint, target, outcome
