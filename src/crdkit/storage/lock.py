"""The lock that gives one process exclusive use of a data directory."""

from __future__ import annotations

import contextlib
import os
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Final

from crdkit.storage.errors import DirectoryInUse

_held: Final[set[DirectoryLock]] = set()
"""Keeps locks alive, since filelock releases a lock when it is garbage collected."""


class DirectoryLock:
    """An exclusive lock on a data directory, held from construction until `release` or the end of the process.

    The constructor raises `DirectoryInUse` if the directory is already locked, or `OSError`.
    """

    def __init__(self, directory: Path) -> None:
        pid_file = directory / "lock.pid"  # separate, because Windows cannot read a locked file
        try:
            self._unlock = _lock_file(directory / "lock")
        except (BlockingIOError, TimeoutError) as error:
            raise DirectoryInUse(
                f"the data directory {directory} is in use by another process (pid {_read_pid(pid_file)})"
            ) from error
        _held.add(self)
        # The pid only improves an error message, so a full disk must not prevent a start.
        with contextlib.suppress(OSError):
            pid_file.touch(mode=0o600)
            pid_file.write_text(str(os.getpid()), encoding="utf-8")

    def release(self) -> None:
        """Unlock the directory."""
        self._unlock()
        _held.discard(self)


def _lock_file(path: Path) -> Callable[[], None]:
    """Lock a file and return a function that unlocks it. Raises `BlockingIOError` or `TimeoutError` if it is taken."""
    if sys.platform == "win32":
        from filelock import FileLock  # noqa: PLC0415 (takes 14 ms to import)

        lock = FileLock(path, timeout=0, mode=0o600, thread_local=False)
        lock.acquire()
        return lock.release
    import fcntl  # noqa: PLC0415 (not available on Windows)

    path.parent.mkdir(parents=True, exist_ok=True)
    with contextlib.ExitStack() as cleanup:
        descriptor = os.open(path, os.O_RDWR | os.O_CREAT | os.O_NOFOLLOW, 0o600)
        cleanup.callback(os.close, descriptor)
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        cleanup.callback(fcntl.flock, descriptor, fcntl.LOCK_UN)  # a forked child may still have the file open
        return cleanup.pop_all().close


def _read_pid(path: Path) -> str:
    try:
        return path.read_text(encoding="utf-8", errors="replace") or "unknown"
    except OSError:
        return "unknown"
