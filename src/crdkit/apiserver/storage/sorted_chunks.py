"""The watch cache's sorted index of stored objects, which serves list requests.

It is split into small chunks, so that a write changes one chunk and the JSON cached for the others stays valid.
"""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from operator import attrgetter
from typing import TYPE_CHECKING, Any, Final, NamedTuple

from crdkit.apiserver.storage.keys import prefix_end
from crdkit.apiserver.storage.types import Entry

if TYPE_CHECKING:
    from collections.abc import Iterable

LENGTH: Final = 32
"""A chunk is split when it has more than twice this many entries."""


_key_of: Final = attrgetter("key")


class Chunk:
    """A segment of the watch cache's sorted index: a few dozen stored objects with consecutive keys.

    It also caches data computed from those objects, such as their part of a list response.
    """

    __slots__ = ("derived", "entries")

    def __init__(self, entries: list[Entry]) -> None:
        self.entries = entries
        self.derived: dict[Any, Any] = {}
        """A cache for values computed from these entries. It is replaced whenever an entry changes."""

    def invalidate(self) -> str:
        """Discard the data cached for this chunk after one of its objects changed, and return the chunk's last key.

        The cache dictionary is replaced, not cleared, because a list request in progress may still write stale data
        to it.
        """
        self.derived = {}
        return self.entries[-1].key


class ChunkSlice(NamedTuple):
    """A view of consecutive objects in the watch cache's sorted index, namely ``chunk.entries[begin:end]``.

    The objects are not copied, so the view is valid only until the index changes.
    """

    chunk: Chunk
    begin: int
    end: int

    @property
    def entries(self) -> list[Entry]:
        """A new list of the stored objects that this slice covers."""
        return self.chunk.entries[self.begin : self.end]


class SortedChunks:
    """Storage entries sorted by key, in the same order as in etcd, and kept in small chunks to make writes cheap."""

    def __init__(self, entries: Iterable[Entry] = ()) -> None:
        ordered = sorted(entries, key=_key_of)
        self._chunks = [Chunk(ordered[start : start + LENGTH]) for start in range(0, len(ordered), LENGTH)]
        self._last_keys = [chunk.entries[-1].key for chunk in self._chunks]

    def put(self, entry: Entry) -> None:
        """Add an entry, or replace the one with the same key."""
        if not self._chunks:
            self._chunks.append(Chunk([entry]))
            self._last_keys.append(entry.key)
            return
        index = min(bisect_left(self._last_keys, entry.key), len(self._chunks) - 1)
        entries = self._chunks[index].entries
        position = bisect_left(entries, entry.key, key=_key_of)
        if position < len(entries) and entries[position].key == entry.key:
            entries[position] = entry
        else:
            entries.insert(position, entry)
        self._last_keys[index] = self._chunks[index].invalidate()
        if len(entries) > 2 * LENGTH:
            self._split(index)

    def _split(self, index: int) -> None:
        chunk = self._chunks[index]
        rest = Chunk(chunk.entries[LENGTH:])
        del chunk.entries[LENGTH:]
        self._last_keys[index] = chunk.invalidate()
        self._chunks.insert(index + 1, rest)
        self._last_keys.insert(index + 1, rest.invalidate())

    def remove(self, key: str) -> None:
        """Remove the entry for a key, which must exist."""
        index = bisect_left(self._last_keys, key)
        chunk = self._chunks[index]
        del chunk.entries[bisect_left(chunk.entries, key, key=_key_of)]
        if chunk.entries:
            self._last_keys[index] = chunk.invalidate()
        else:
            del self._chunks[index], self._last_keys[index]

    def has_prefix(self, prefix: str) -> bool:
        """Return whether any key starts with ``prefix``."""
        index, position = self._locate(prefix)
        return index < len(self._chunks) and self._chunks[index].entries[position].key.startswith(prefix)

    def slices(self, prefix: str, after: str = "", limit: int = 0) -> tuple[list[ChunkSlice], int]:
        """Select up to ``limit`` entries (0 for all) whose keys start with ``prefix`` and sort after ``after``.

        Returns them as slices of consecutive chunks, together with the number of entries that the limit left out.
        """
        first, start = self._locate(after, past=True) if after >= prefix else self._locate(prefix)
        last, stop = self._locate(prefix_end(prefix))
        parts: list[ChunkSlice] = []
        capacity = limit
        for index in range(first, min(last + 1, len(self._chunks))):
            chunk = self._chunks[index]
            begin = start if index == first else 0
            end = stop if index == last else len(chunk.entries)
            if limit and end - begin > capacity:
                parts.append(ChunkSlice(chunk, begin, begin + capacity))
                remaining = end - begin - capacity
                return [part for part in parts if part.begin < part.end], remaining + self._count(index + 1, last, stop)
            parts.append(ChunkSlice(chunk, begin, end))
            capacity -= end - begin
        return [part for part in parts if part.begin < part.end], 0

    def _count(self, first: int, last: int, stop: int) -> int:
        """Count the entries from the start of chunk ``first`` to position ``stop`` in chunk ``last``."""
        if first > last:
            return 0
        return sum([len(chunk.entries) for chunk in self._chunks[first:last]]) + stop

    def _locate(self, key: str, *, past: bool = False) -> tuple[int, int]:
        """Return ``(chunk index, position in the chunk)`` of the first entry whose key is ``key`` or sorts after it.

        With ``past``, an entry with exactly that key is skipped.
        """
        bisect = bisect_right if past else bisect_left
        index = bisect(self._last_keys, key)
        return index, bisect(self._chunks[index].entries, key, key=_key_of) if index < len(self._chunks) else 0
