"""Large response bodies, produced as they are sent so that they are never in memory all at once."""

from collections.abc import Iterable, Iterator, Sequence
from itertools import chain
from typing import Final, Protocol

CHUNKING_THRESHOLD: Final = 128 * 1024
"""Bodies up to this many bytes are sent whole."""


class ChunkedBody:
    """A response body of known size whose chunks are produced as they are sent.

    ``len()`` is the size in bytes. The body can be iterated only once, possibly from another thread.
    """

    __slots__ = ("_chunks", "_size")

    def __init__(self, size: int, chunks: Iterable[bytes]) -> None:
        self._size, self._chunks = size, chunks

    def __len__(self) -> int:
        return self._size

    def __iter__(self) -> Iterator[bytes]:
        return iter(self._chunks)

    def joined(self) -> bytes:
        """Consume the chunks and return the whole body."""
        return b"".join(self._chunks)


class Batch(Protocol):
    """Some consecutive items of a list response, at least one."""

    @property
    def size(self) -> int:
        """The length of the result of `encode`."""

    def items(self) -> Sequence[bytes]:
        """Return the JSON of each item."""

    def encode(self) -> bytes:
        """Return the JSON of all items, separated by commas."""


class EncodedBatch:
    """A `Batch` of items whose JSON is at hand."""

    def __init__(self, items: Sequence[bytes]) -> None:
        self._items = items
        self.size = sum(map(len, items)) + len(items) - 1

    def items(self) -> Sequence[bytes]:
        """Return the JSON of each item."""
        return self._items

    def encode(self) -> bytes:
        """Return the JSON of all items, separated by commas."""
        return b",".join(self._items)


class ListBody:
    """The JSON of a list or a Table: ``opening``, the items of the ``batches`` separated by commas, and ``closing``.

    The items stay apart until they are sent, so that each can be converted to another encoding by itself. ``len()``
    is the size in bytes.
    """

    def __init__(self, opening: bytes, batches: Sequence[Batch], closing: bytes) -> None:
        self._opening, self._batches, self._closing = opening, batches, closing
        self._size = len(opening) + sum([batch.size for batch in batches]) + max(len(batches) - 1, 0) + len(closing)

    def __len__(self) -> int:
        return self._size

    def without_items(self) -> bytes:
        """Return the JSON that the list would have if it were empty."""
        return self._opening + self._closing

    def items(self) -> Iterator[bytes]:
        """Return the JSON of each item."""
        return chain.from_iterable(batch.items() for batch in self._batches)

    def joined(self) -> bytes:
        """Return the JSON of the whole list."""
        return b"".join(self._chunks(b""))

    def followed_by(self, end: bytes) -> bytes | ChunkedBody:
        """Return the JSON of the whole list and then ``end``, in chunks if it is large."""
        return joined_if_small(ChunkedBody(self._size + len(end), self._chunks(end)))

    def _chunks(self, end: bytes) -> Iterator[bytes]:
        before = self._opening
        for batch in self._batches:
            yield before + batch.encode()
            before = b","
        yield (self._closing if self._batches else self.without_items()) + end


def joined_if_small(body: ChunkedBody) -> bytes | ChunkedBody:
    """Return a body as bytes if it is small enough to be sent whole."""
    return body if len(body) > CHUNKING_THRESHOLD else body.joined()
