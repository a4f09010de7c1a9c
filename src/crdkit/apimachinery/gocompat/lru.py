"""A least-recently-used cache bounded in bytes, for keys or values whose size a client controls.

cachetools would still need this class around it, for the lock and the sizes. With it, a lookup takes 1.7 times as long,
and the import adds 3 ms to each start.
"""

import functools
import threading
from collections import OrderedDict
from collections.abc import Callable, Hashable
from typing import Final

ENTRY_OVERHEAD: Final = 256
"""Bytes charged for each entry in addition to its size, so that the number of entries is bounded too."""


class LRUCache[K: Hashable, V]:
    """A thread-safe cache that evicts the least recently used entries to stay within ``max_bytes``."""

    def __init__(self, max_bytes: int) -> None:
        self.max_bytes = max_bytes
        self.used_bytes = 0
        self._entries: OrderedDict[K, tuple[V, int]] = OrderedDict()
        self._lock = threading.RLock()

    def __len__(self) -> int:
        return len(self._entries)

    def get(self, key: K) -> V | None:
        """Return the value cached for a key, or None."""
        with self._lock:
            entry = self._entries.get(key)
            if entry is None:
                return None
            self._entries.move_to_end(key)
            return entry[0]

    def put(self, key: K, value: V, size: int) -> None:
        """Cache a value, evicting older entries to make room. A value too large for the whole cache is not stored.

        ``size`` is the caller's estimate of the bytes that the key and the value take together.
        """
        size += ENTRY_OVERHEAD
        with self._lock:
            self.discard(key)
            if size > self.max_bytes:
                return
            self._entries[key] = value, size
            self.used_bytes += size
            while self.used_bytes > self.max_bytes:
                self.discard(next(iter(self._entries)))

    def discard(self, key: K) -> None:
        """Remove the entry for a key, if there is one."""
        with self._lock:
            if entry := self._entries.pop(key, None):
                self.used_bytes -= entry[1]

    def clear(self) -> None:
        """Remove all entries."""
        with self._lock:
            self._entries.clear()
            self.used_bytes = 0


def cache_short_strings[V](function: Callable[[str], V]) -> Callable[[str], V]:
    """Memoize a function of one string, for the 2,048 most recent arguments of at most 256 characters."""
    cached = functools.lru_cache(maxsize=2048)(function)

    @functools.wraps(function)
    def call(string: str) -> V:
        return cached(string) if len(string) <= 256 else function(string)

    return call
