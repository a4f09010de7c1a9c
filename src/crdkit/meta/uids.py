"""Object UIDs and other random identifiers."""

from __future__ import annotations

import os
from typing import Final

_BATCH_BYTES: Final = 4096
_pool: Final[list[bytes]] = []
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_pool.clear)


def random_bytes() -> bytes:
    """Return 16 cryptographically secure random bytes, from a buffer that saves a system call on most calls."""
    try:
        return _pool.pop()
    except IndexError:
        batch = os.urandom(_BATCH_BYTES)
        _pool.extend([batch[start : start + 16] for start in range(16, _BATCH_BYTES, 16)])
        return batch[:16]


def new_uid() -> str:
    """Return a random (version 4) UUID."""
    data = random_bytes()
    digits, variant = data.hex(), "89ab"[data[8] >> 6]
    return f"{digits[:8]}-{digits[8:12]}-4{digits[13:16]}-{variant}{digits[17:20]}-{digits[20:]}"
