"""Keeps the results of authenticators and authorizers for as long as kube-apiserver does."""

import time
from collections.abc import Hashable
from hashlib import blake2b
from typing import Any, Final

from crdkit.apimachinery.gocompat.lru import LRUCache

_MAX_BYTES: Final = 16 << 20
_BYTES_PER_CHARACTER: Final = 4


class ExpiringCache:
    """Has the results of all authenticators and authorizers of a server, so that one call forgets them.

    A key is the ``owner`` of a result and its ``question``. That may contain a token, so only its hash is kept.
    """

    def __init__(self) -> None:
        self._entries: LRUCache[tuple[Hashable, bytes], tuple[Any, float]] = LRUCache(_MAX_BYTES)

    def get(self, owner: Hashable, question: bytes) -> Any:
        """Return a result that has not expired, or None."""
        result, expiry = self._entries.get((owner, blake2b(question).digest())) or (None, 0)
        return result if time.monotonic() < expiry else None

    def put(self, owner: Hashable, question: bytes, result: object, seconds: float) -> None:
        """Keep a result for some seconds."""
        size = _BYTES_PER_CHARACTER * len(repr(result))
        self._entries.put((owner, blake2b(question).digest()), (result, time.monotonic() + seconds), size)

    def clear(self) -> None:
        """Forget all results."""
        self._entries.clear()
