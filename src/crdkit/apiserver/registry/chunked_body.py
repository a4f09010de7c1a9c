"""Large response bodies, produced as they are sent so that they are never in memory all at once."""

from collections.abc import Iterable, Iterator
from itertools import chain
from typing import Final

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

    def followed_by(self, end: bytes) -> ChunkedBody:
        """Return this body with ``end`` appended."""
        return ChunkedBody(self._size + len(end), chain(self._chunks, (end,)))

    def enclosed(self, opening: bytes, closing: bytes) -> ChunkedBody:
        """Wrap list items in the JSON that opens and closes the list, and return the result as a new body.

        This body must consist of items that each start with a comma (``,{...},{...}``). The first comma is removed.
        """
        return ChunkedBody(len(opening) + max(self._size - 1, 0) + len(closing), self._between(opening, closing))

    def _between(self, opening: bytes, closing: bytes) -> Iterator[bytes]:
        chunks = iter(self._chunks)
        yield opening + next(chunks, b"")[1:]
        yield from chunks
        yield closing

    def joined(self) -> bytes:
        """Consume the chunks and return the whole body."""
        return b"".join(self._chunks)
