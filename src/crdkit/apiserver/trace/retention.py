"""Bounds the memory of a trace. The latest entries are all kept, and older ones are thinned out."""

from __future__ import annotations

from collections import OrderedDict, deque
from collections.abc import Hashable, Iterator
from typing import Final, NamedTuple

from crdkit.apiserver.trace.entries import AnyEntry, Change, Note, Origin, RequestEntry

WINDOW_BYTES: Final = 32 * 1024 * 1024
ARCHIVE_BYTES: Final = 8 * 1024 * 1024
"""The limit for the notable part of an `Archive`, and also that for the rest."""
_MAX_BODIES: Final = 20
"""Without this limit, one loop that sends a timestamp would fill the notable part."""
_ENTRY_BYTES: Final = 1024
"""About the memory that an entry takes apart from its texts."""


class Kept(NamedTuple):
    """An entry, and the number of ``repeats``: earlier entries like it that are no longer kept."""

    entry: AnyEntry
    repeats: int = 0


def size_of(entry: AnyEntry) -> int:
    """Estimate the bytes of memory that an entry takes."""
    if isinstance(entry, Change):
        previous = entry.event.previous
        return _ENTRY_BYTES + max(len(entry.event.value), len(previous.value) if previous else 0)
    if isinstance(entry, Note):
        return _ENTRY_BYTES + len(entry.message) + sum(map(len, entry.details))
    effects = entry.effects
    texts = (entry.body, entry.content_type, entry.user, entry.agent, entry.audit_id, entry.info.name)
    # The segments of the path are kept a second time, as the group, namespace and so on.
    size = _ENTRY_BYTES + sum(map(len, texts)) + 2 * len(entry.info.path) + 40 * len(effects.revisions)
    if entry.status or entry.warnings or any(effects.losses):
        size += len(repr((entry.status, entry.warnings, effects.losses)))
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


class _Shelf:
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

    Notable entries, such as rejections, have their own limit, and never make room for later ones. So no loop pushes
    out the one error before it. Among the others, the oldest are discarded.
    """

    def __init__(self) -> None:
        self.omitted = 0
        """The number of entries that are neither kept nor counted as repeats."""
        self._notable = _Shelf()
        self._ordinary = _Shelf()
        self._rejected: set[Hashable] = set()
        """The targets of the notable rejections that no success has followed."""
        self._unnamed: dict[Hashable, set[Hashable]] = {}
        """The keys of the notable series of rejected creates with a generateName, by their target."""

    def add(self, entry: AnyEntry) -> None:
        """Add an entry that is newer than the similar ones."""
        key = self._key(entry)
        has_room = key in self._notable.series or self._notable.size < ARCHIVE_BYTES
        retry_key = self._retry_key(entry)
        if self._ends_rejection(entry) or retry_key or (has_room and _is_notable(entry)):
            self._notable.add((key, retry_key) if retry_key else key, entry)
            if isinstance(entry, RequestEntry) and entry.code >= 400:
                self._await_success(entry, key)
        else:
            self._ordinary.add(key, entry)
        for shelf, limit in ((self._ordinary, ARCHIVE_BYTES), (self._notable, 2 * ARCHIVE_BYTES)):
            while shelf.size > limit:  # The notable series can still grow when their last entries are replaced.
                self.omitted += shelf.remove_oldest()

    def _key(self, entry: AnyEntry) -> Hashable:
        """Return the key of an entry's series. The first rejected bodies with one generateName each get their own."""
        key = _series_key(entry)
        if isinstance(entry, RequestEntry) and entry.effects.generate_name and entry.code >= 400 and _is_notable(entry):
            own_key = key, hash(entry.body)
            keys = self._unnamed.get(_target(entry, _name(entry)), ())
            if own_key in keys or (len(keys) < _MAX_BODIES and self._notable.size < ARCHIVE_BYTES // 2):
                return own_key
        return key

    def _await_success(self, rejection: RequestEntry, key: Hashable) -> None:
        target = _target(rejection, _name(rejection))
        self._rejected.add(target)
        if rejection.effects.generate_name:
            self._unnamed.setdefault(target, set()).add(key)

    def _retry_key(self, entry: AnyEntry) -> Hashable | None:
        """Return a key for the kept rejection whose body a successful create repeats, or None.

        Only its body identifies an object with a generateName, so no other success makes up for that rejection.
        """
        if not self._unnamed or not isinstance(entry, RequestEntry) or entry.code >= 400:
            return None
        for key in self._unnamed.get(_target(entry, _name(entry)), ()):
            if series := self._notable.series.get(key):
                for position, rejection in enumerate((series.first, series.last)):
                    if isinstance(rejection, RequestEntry) and rejection.body == entry.body:
                        return key, position
        return None

    def _ends_rejection(self, entry: AnyEntry) -> bool:
        """Return whether an entry is the first success after a notable rejection, which must not outlive it."""
        if not self._rejected or not isinstance(entry, RequestEntry) or entry.code >= 400:
            return False
        # A create that the authorizer has denied has no name.
        ended = self._rejected & {_target(entry, _name(entry)), _target(entry, entry.info.name)}
        self._rejected -= ended
        return bool(ended)

    def __iter__(self) -> Iterator[Kept]:
        for shelf in (self._notable, self._ordinary):
            for series in shelf.series.values():
                yield Kept(series.first)
                if series.count > 1:
                    yield Kept(series.last, series.count - 2)


def _is_notable(entry: AnyEntry) -> bool:
    if not isinstance(entry, RequestEntry):
        return isinstance(entry, Note)
    if entry.origin is Origin.STRANGER or entry.code in (404, 409):  # The last two are part of reconciling.
        return False
    return entry.code >= 400 or any(entry.effects.losses)


def _name(request: RequestEntry) -> str:
    return request.effects.generate_name or request.name


def _target(request: RequestEntry, name: str) -> Hashable:
    info = request.info
    return request.user, info.verb, info.group, info.resource or info.path, info.subresource, info.namespace, name


def _series_key(entry: AnyEntry) -> Hashable:
    if isinstance(entry, Change):
        return entry.event.key
    if isinstance(entry, Note):
        return entry.category, entry.message, entry.subject
    return _target(entry, _name(entry)), entry.code, entry.effects.losses, entry.effects.is_dry_run
