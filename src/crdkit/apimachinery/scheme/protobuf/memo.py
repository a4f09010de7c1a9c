"""Remembers how parts of objects were encoded, because the objects in a list have most of their parts in common.

For example, the pods of a Deployment have the same probes, variables and managedFields. Writing such a part as JSON to
look it up takes a tenth of the time that encoding it as protobuf does.
"""

from collections.abc import Callable
from typing import Final

import orjson

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.gocompat.lru import ENTRY_OVERHEAD
from crdkit.apimachinery.meta.types import Json

MAX_BYTES: Final = 1024 * 1024
_MAX_ENTRY_BYTES: Final = 32 * 1024
_PATIENCE: Final = 32
"""A field that has had so many new values in a row, as ``metadata`` does, looks up only two values in so many."""

type _Encoder = Callable[[Json], bytes]


class _Memo:
    """Encoded values, by their encoder and their JSON. It is emptied when it is full, which is faster than evicting.

    Threads need no lock: a race can only lose an entry, or miscount one until the memo is next emptied.
    """

    def __init__(self) -> None:
        self.encoded: dict[tuple[_Encoder, bytes], bytes] = {}
        self.size = 0

    def add(self, encode: _Encoder, value: bytes, encoded: bytes) -> None:
        size = len(value) + len(encoded) + ENTRY_OVERHEAD
        if size > _MAX_ENTRY_BYTES:
            return
        if self.size + size > MAX_BYTES:
            self.encoded.clear()
            self.size = 0
        self.size += size
        self.encoded[encode, json.compact(value)] = encoded


_memo: Final = _Memo()


def memoize(encode: _Encoder) -> _Encoder:
    """Return a function that gives the same results as ``encode``, and is faster for a value that it has just seen."""
    find, misses = _memo.encoded.get, 0

    def encode_once(value: Json) -> bytes:
        nonlocal misses
        misses += 1
        if misses > _PATIENCE and misses % _PATIENCE > 1:
            return encode(value)
        try:
            text = orjson.dumps(value)
        except orjson.JSONEncodeError:  # more than 254 levels, or a surrogate
            return encode(value)
        if (encoded := find((encode, text))) is None:
            _memo.add(encode, text, encoded := encode(value))
        else:
            misses = 0
        return encoded

    return encode_once
