"""Caches of the labels and selectable fields of stored objects, so that selectors need not decode every object."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.gocompat.lru import ENTRY_OVERHEAD, LRUCache
from crdkit.apiserver.registry.encoding.serialization import metadata_before_managed_fields
from crdkit.apiserver.storage.types import Entry, Revision

MAX_BYTES: Final = 64 * 1024 * 1024
"""The size of each cache. A resource has one for labels and one for fields."""
_MAX_REPLACED_BYTES: Final = 256 * 1024
_BYTES_PER_VALUE: Final = 100

type Values = Mapping[str, str]
"""The labels of an object, or its selectable fields by names such as ``spec.nodeName``."""


class ValueCache:
    """Holds the `Values` of the latest known revision of each object, and of a few earlier revisions.

    A full cache takes no further objects. Evicting others would not help, since every list reads them in the same
    order.
    """

    def __init__(self) -> None:
        self._latest: dict[str, tuple[Revision, Values, int]] = {}
        """The revision, the values and their size in bytes, by storage key."""
        self._replaced: LRUCache[tuple[str, int], Values] = LRUCache(_MAX_REPLACED_BYTES)
        """Each watch with a selector also needs the revision that a write has just replaced."""
        self._bytes = 0

    def __iter__(self) -> Iterator[str]:
        return iter(self._latest)

    def get(self, entry: Entry) -> Values | None:
        """Return the cached values of a stored object, or None."""
        cached = self._latest.get(entry.key)
        if cached is not None and cached[0] == entry.revision:
            return cached[1]
        return self._replaced.get((entry.key, entry.revision))

    def get_latest(self, entries: Sequence[Entry]) -> list[Values | None]:
        """Return the values of each entry if it is the latest known revision of its object, and otherwise None."""
        find = self._latest.get
        return [hit[1] if (hit := find(entry.key)) and hit[0] == entry.revision else None for entry in entries]

    def add(self, entry: Entry, values: Values) -> Values:
        """Cache the values of a stored object, and return them."""
        size = ENTRY_OVERHEAD + _BYTES_PER_VALUE * len(values) + sum(map(len, (entry.key, *values, *values.values())))
        added = entry.revision, values, size
        if (other := self._latest.get(entry.key)) is not None and other[0] != entry.revision:
            added, other = (added, other) if other[0] < entry.revision else (other, added)
            self._replaced.put((entry.key, other[0]), other[1], other[2])
        self.forget(entry.key)
        if self._bytes + added[2] <= MAX_BYTES:
            self._latest[entry.key] = added
            self._bytes += added[2]
        return values

    def forget(self, key: str) -> None:
        """Drop the values of the latest revision of an object."""
        if (removed := self._latest.pop(key, None)) is not None:
            self._bytes -= removed[2]


def decode_labels(stored: bytes) -> Values:
    """Return ``metadata.labels`` from an object's stored JSON.

    For speed, this first tries parsing only the text before ``managedFields``, where the labels usually are.
    """
    if b'"labels"' not in stored:
        return {}
    labels = metadata_before_managed_fields(stored).get("labels") or json.decode(stored)["metadata"].get("labels")
    return as_read(labels or {})


def as_read(labels: Mapping[str, str | None]) -> Values:
    """Return a copy of stored labels as clients read them. An apply can store a null, which is an empty string."""
    return {key: value or "" for key, value in labels.items()}
