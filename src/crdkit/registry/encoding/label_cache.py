"""A cache of the labels of stored objects, so that label selectors need not decode them on every request."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Final

from crdkit.gocompat import json
from crdkit.storage.types import Entry

_NO_LABELS: Final[Mapping[str, str]] = {}


class LabelCache:
    """Caches the labels of stored objects, so that label selectors need not parse each object's JSON again.

    Only one revision of each object is kept, so the cache grows no faster than the stored data.
    """

    def __init__(self) -> None:
        self._labels: dict[str, tuple[int, Mapping[str, str]]] = {}

    def __iter__(self) -> Iterator[str]:
        return iter(self._labels)

    def get(self, entry: Entry) -> Mapping[str, str]:
        """Return the labels of a stored object."""
        cached = self._labels.get(entry.key)
        if cached is None or cached[0] != entry.revision:
            labels = json.decode(entry.value)["metadata"].get("labels") if b'"labels"' in entry.value else None
            cached = self._labels[entry.key] = (entry.revision, labels or _NO_LABELS)
        return cached[1]

    def forget(self, key: str) -> None:
        """Evict the labels of a deleted object."""
        self._labels.pop(key, None)
