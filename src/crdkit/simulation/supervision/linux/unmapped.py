"""Finds the directories that the user may change, but whose owner or group has no ID in this user namespace.

Without root, a user namespace has only one user and one group. An overlay cannot copy a directory with any other to
its upper layer, so every write below it fails with EOVERFLOW, unless the upper layer has that directory from the start.
"""

import contextlib
import os
import stat
from collections import deque
from collections.abc import Iterable
from pathlib import Path
from typing import Final

_OVERFLOW_ID: Final = 65534
"""The ID that Linux shows for an unmapped user or group."""
_MAX_DIRECTORIES: Final = 1000
"""The limit of the search, which delays the start of each container."""


def find_directories(starts: Iterable[Path], excluded: set[Path]) -> set[Path]:
    """Return the unmapped directories among ``starts`` and below those, without entering any that is ``excluded``."""
    found: set[Path] = set()
    starts = [path for path in starts if _is_unmapped_and_writable(path) and excluded.isdisjoint(path.parents)]
    pending = deque(sorted(starts, key=lambda path: len(path.parts), reverse=True))
    while pending and len(found) < _MAX_DIRECTORIES:
        directory = pending.popleft()
        if directory in found or directory in excluded or directory.name == ".git":
            continue
        with contextlib.suppress(OSError):  # It has gone, or the user cannot list it.
            if _is_unmapped_and_writable(directory):
                found.add(directory)
                with os.scandir(directory) as entries:
                    pending.extend(directory / entry.name for entry in entries if entry.is_dir(follow_symlinks=False))
    return found


def _is_unmapped_and_writable(directory: Path) -> bool:
    try:
        status = directory.lstat()
    except OSError:
        return False
    if not stat.S_ISDIR(status.st_mode) or status.st_mode & stat.S_ISVTX:  # /tmp may have many entries of other users.
        return False
    return _OVERFLOW_ID in (status.st_uid, status.st_gid) and os.access(directory, os.W_OK)
