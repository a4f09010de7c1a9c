"""Caches the JSON of list responses in pieces, so that a repeated list only encodes what has changed.

The watch cache keeps objects in chunks of consecutive keys. The JSON for a chunk is attached to that chunk, and is
freed when any object in it changes.
"""

import weakref
from collections import deque
from collections.abc import Sequence
from itertools import islice
from typing import Any, Final

from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apiserver.registry.chunked_body import Batch
from crdkit.apiserver.registry.encoding.serialization import ListItems
from crdkit.apiserver.registry.resource import Resource
from crdkit.apiserver.storage.sorted_chunks import ChunkSlice
from crdkit.apiserver.storage.types import Entry

MAX_BYTES: Final = 6 * 1024 * 1024
"""Limit for all cached bytes. The least recently used chunk is evicted first."""
MAX_BYTES_PER_LIST: Final = MAX_BYTES // 2
"""The maximum cached bytes for one list response. Further items are encoded as they are sent."""
MAX_VARIANTS: Final = 16
"""The maximum number of cached encodings of one storage chunk. They differ by API version and page boundary."""
ITEMS_PER_CHUNK: Final = 64


class _EncodedChunk:
    """One cacheable piece of a list response, covering several objects.

    ``data`` is their JSON, or None if not cached.
    """

    __slots__ = ("__weakref__", "data", "size", "source")

    def __init__(self, items: ListItems) -> None:
        self.source = items
        self.size = items.size
        self.data: bytes | None = None

    def items(self) -> Sequence[bytes]:
        return self.source.items()

    def encode(self) -> bytes:
        return self.data or self.source.encode()


class ListCache:
    """Encodes the ``items`` of list responses as JSON, and caches up to `MAX_BYTES` of it for later requests.

    It is used only for requests without a label or field selector.
    """

    def __init__(self) -> None:
        self._sizes: dict[weakref.ref[_EncodedChunk], int] = {}
        """Size of each cached chunk, least recently used first."""
        self._freed: deque[weakref.ref[_EncodedChunk]] = deque()  # appended to from any thread
        self.size = 0

    async def batches(self, resource: Resource, slices: Sequence[ChunkSlice]) -> Sequence[Batch]:
        """Return the ``items`` of a list response.

        Each of the ``slices`` is a group of consecutive stored objects, whose JSON is cached for later requests.
        Raises `StatusError` if an object cannot be converted to the requested version.
        """
        # Slices are only valid until the first await.
        slots = [(part.chunk.derived, (resource.serial, part.begin, part.end)) for part in slices]
        chunks: list[Any] = [variants.get(key) for variants, key in slots]
        missing = {index: slices[index].entries for index, chunk in enumerate(chunks) if chunk is None}
        rendered = iter(await resource.serialize_all([entry for entries in missing.values() for entry in entries]))
        async for index, entries in time_sliced(missing.items()):
            variants, key = slots[index]
            if len(variants) >= MAX_VARIANTS:
                variants.clear()
            chunks[index] = variants[key] = _EncodedChunk(
                resource.serializations.list_items(entries, list(islice(rendered, len(entries))))
            )
        size = 0
        for chunk in chunks:
            size += chunk.size
            if size <= MAX_BYTES_PER_LIST:
                self._retain(chunk)
        return chunks

    def _retain(self, chunk: _EncodedChunk) -> None:
        chunk.data = chunk.encode()
        reference = weakref.ref(chunk, self._freed.append)
        self._drop(reference)
        self._sizes[reference] = chunk.size
        self.size += chunk.size
        while self._freed:
            self._drop(self._freed.popleft())
        while self.size > MAX_BYTES:
            oldest = next(iter(self._sizes))
            self._drop(oldest)
            if (dropped := oldest()) is not None:
                dropped.data = None

    def _drop(self, reference: weakref.ref[_EncodedChunk]) -> None:
        self.size -= self._sizes.pop(reference, 0)


async def batches(resource: Resource, entries: Sequence[Entry], metadata_head: bytes = b"") -> Sequence[Batch]:
    """Return stored objects as the ``items`` of a list response. See `SerializationCache.list_items` for the head.

    The result is not cached, which suits lists with a selector or at an old revision. Raises `StatusError` if an
    object cannot be converted to the requested version.
    """
    rendered = await resource.serialize_all(entries)
    parts = (slice(start, start + ITEMS_PER_CHUNK) for start in range(0, len(entries), ITEMS_PER_CHUNK))
    list_items = resource.serializations.list_items
    return [list_items(entries[part], rendered[part], metadata_head) async for part in time_sliced(parts)]
