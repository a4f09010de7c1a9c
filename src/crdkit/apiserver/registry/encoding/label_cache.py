"""A cache of the labels of stored objects, so that label selectors need not decode them on every request."""

from collections.abc import Iterator, Mapping
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import Json
from crdkit.apiserver.registry.encoding.serialization import metadata_before_managed_fields
from crdkit.apiserver.storage.types import Entry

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
            cached = self._labels[entry.key] = (entry.revision, _decode_labels(entry.value) or _NO_LABELS)
        return cached[1]

    def forget(self, key: str) -> None:
        """Evict the labels of a deleted object."""
        self._labels.pop(key, None)


def _decode_labels(value: bytes) -> Json:
    """Return ``metadata.labels`` from an object's stored JSON, or None if it has no labels.

    For speed, this first tries parsing only the text before ``managedFields``, where the labels usually are.
    """
    if b'"labels"' not in value:
        return None
    return metadata_before_managed_fields(value).get("labels") or json.decode(value)["metadata"].get("labels")
