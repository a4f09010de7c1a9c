"""Settings for the C library's memory allocator in a server process."""

from __future__ import annotations

import sys
from typing import Final

MMAP_THRESHOLD_BYTES: Final = 320 * 1024
TRIM_THRESHOLD_BYTES: Final = 2 * 1024 * 1024
"""malloc thresholds. Both exceed the 256 KiB that a TLS read allocates, which saves three system calls per read."""

# Parameters of mallopt(3).
_M_TRIM_THRESHOLD: Final = -1
_M_MMAP_THRESHOLD: Final = -3
_M_ARENA_MAX: Final = -8


def tune_malloc() -> None:
    """Reduce memory use by making glibc's malloc share one pool among threads and return large freed blocks to the OS.

    Call this before starting threads, or they get pools of their own. Repeated calls are harmless.
    """
    if sys.platform != "linux":
        return
    import ctypes  # noqa: PLC0415 (needed only on Linux)

    mallopt = getattr(ctypes.CDLL(None), "mallopt", None)
    if mallopt is not None:
        mallopt(_M_MMAP_THRESHOLD, MMAP_THRESHOLD_BYTES)
        mallopt(_M_TRIM_THRESHOLD, TRIM_THRESHOLD_BYTES)
        mallopt(_M_ARENA_MAX, 1)
