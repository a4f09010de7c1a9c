"""The lock that gives one process exclusive use of a data directory."""

import contextlib
import os
import re
from pathlib import Path
from typing import Final

from filelock import BaseFileLock, FileLock, Timeout

from crdkit.apiserver.storage.errors import DirectoryInUse
from crdkit.system import own_files

_PID: Final = re.compile(rb"\A[0-9]+\s*\Z")
_held: Final[set[BaseFileLock]] = set()
"""Keeps locks alive, since filelock releases a lock when it is garbage collected."""


class DirectoryLock:
    """An exclusive lock on a data directory, held from construction until `release` or the end of the process.

    The constructor raises `DirectoryInUse` if the directory is already locked, or `OSError`.
    """

    def __init__(self, directory: Path) -> None:
        self._lock = FileLock(directory / "lock", timeout=0, mode=0o600, thread_local=False)
        pid_file = directory / "lock.pid"  # separate, because Windows cannot read a locked file
        own_files.check(directory / "lock", _PID)  # Some releases of filelock empty the file.
        try:
            self._lock.acquire()
        except Timeout as error:
            raise DirectoryInUse(
                f"the data directory {directory} is in use by another process (pid {_read_pid(pid_file)})"
            ) from error
        _held.add(self._lock)
        # The pid only improves an error message, so a full disk must not prevent a start.
        with contextlib.suppress(OSError):
            own_files.write(pid_file, b"%d" % os.getpid(), _PID)

    def release(self) -> None:
        """Unlock the directory."""
        self._lock.release()
        _held.discard(self._lock)


def _read_pid(path: Path) -> str:
    try:
        return path.read_text(encoding="utf-8", errors="replace") or "unknown"
    except OSError:
        return "unknown"
