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
from crdkit.apiserver.registry.chunked_body import ChunkedBody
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

    __slots__ = ("__weakref__", "data", "items", "size")

    def __init__(self, items: ListItems) -> None:
        self.items = items
        self.size = len(items)
        self.data: bytes | None = None


class ListCache:
    """Encodes the ``items`` of list responses as JSON, and caches up to `MAX_BYTES` of it for later requests.

    It is used only for requests without a label or field selector.
    """

    def __init__(self) -> None:
        self._sizes: dict[weakref.ref[_EncodedChunk], int] = {}
        """Size of each cached chunk, least recently used first."""
        self._freed: deque[weakref.ref[_EncodedChunk]] = deque()  # appended to from any thread
        self.size = 0

    async def items(self, resource: Resource, slices: Sequence[ChunkSlice]) -> ChunkedBody:
        """Return the JSON for the ``items`` of a list response, in the form ``,{...},{...}``.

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
        return ChunkedBody(size, (chunk.data or chunk.items.encode() for chunk in chunks))

    def _retain(self, chunk: _EncodedChunk) -> None:
        if chunk.data is None:
            chunk.data = chunk.items.encode()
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


async def items(resource: Resource, entries: Sequence[Entry]) -> ChunkedBody:
    """Return stored objects as JSON for the ``items`` of a list response, with a comma before each object.

    The result is not cached, which suits lists with a selector or at an old revision. Raises `StatusError` if an
    object cannot be converted to the requested version.
    """
    rendered = await resource.serialize_all(entries)
    size, chunks = 0, []
    async for start in time_sliced(range(0, len(entries), ITEMS_PER_CHUNK)):
        end = start + ITEMS_PER_CHUNK
        chunks.append(resource.serializations.list_items(entries[start:end], rendered[start:end]))
        size += len(chunks[-1])
    return ChunkedBody(size, (chunk.encode() for chunk in chunks))
