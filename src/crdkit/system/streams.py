"""Writes to outputs that are not files of their own: devices, named pipes and the descriptors of this process.

Such a *stream* is written in order. It is never read, replaced, deleted or given another mode.
"""

# ruff: noqa: PTH116 (the mocks of a failed test often replace the methods of Path)

import contextlib
import errno
import os
import select
import stat
import time
from pathlib import Path
from typing import Final

READER_SECONDS: Final = 10.0
"""How long a named pipe may lack a reader. Without a limit, a server that waits for one could not be stopped."""
_POLL_SECONDS: Final = 0.02
_STANDARD_OUTPUTS: Final = {("dev", "stdout"): 1, ("dev", "stderr"): 2}
_DESCRIPTOR_DIRECTORIES: Final = (("dev", "fd"), ("proc", "self", "fd"))
_WRITE_FLAGS: Final = os.O_WRONLY | getattr(os, "O_NOCTTY", 0) | getattr(os, "O_BINARY", 0)


def reserve_standard_descriptors() -> None:
    """Occupy each of the descriptors 0 to 2 that is closed, with one on which reading or writing fails just the same.

    Otherwise the next file would get that number and receive the output, and libuv would abort when it closes one.
    """
    for descriptor, wrong_direction in enumerate((os.O_WRONLY, os.O_RDONLY, os.O_RDONLY)):
        try:
            os.fstat(descriptor)
        except OSError:
            os.set_inheritable(os.open(os.devnull, wrong_direction), True)  # It gets the lowest free number.


def named_descriptor(path: Path) -> int | None:
    """Return the descriptor of this process that a path such as ``/dev/stdout`` or ``/dev/fd/3`` names, if any."""
    parts = path.parts[1:] if path.root else ()
    if parts[:-1] in _DESCRIPTOR_DIRECTORIES and path.name.isdecimal():
        return int(path.name) if len(path.name) < 10 else None
    return _STANDARD_OUTPUTS.get((parts[0], parts[1])) if len(parts) == 2 else None


def is_stream(path: Path, *, follow_link: bool = False) -> bool:
    """Return whether a path names a descriptor, a character device or a named pipe."""
    if named_descriptor(path) is not None:
        return True
    try:
        return _is_device_or_pipe(os.stat(path, follow_symlinks=follow_link))
    except OSError:
        return False


def _is_device_or_pipe(status: os.stat_result) -> bool:
    return stat.S_ISCHR(status.st_mode) or stat.S_ISFIFO(status.st_mode)


class Stream:
    """An open stream. The reader of a pipe sees its end once it is closed. Raises an `OSError` that names the path."""

    def __init__(self, path: Path) -> None:
        self._path = path
        # Opening /dev/stdout again would give a redirected file a second position, and fails for a socket.
        borrowed = named_descriptor(path)
        self._descriptor = _open(path) if borrowed is None else _duplicate(borrowed, path)

    def write(self, data: bytes) -> None:
        """Write some data as `write_lines` does."""
        try:
            write_lines(self._descriptor, data)
        except OSError as error:
            raise OSError(error.errno, error.strerror, str(self._path)) from error

    def close(self) -> None:
        """Close the stream. A descriptor that the process was given stays open."""
        os.close(self._descriptor)


def _duplicate(descriptor: int, path: Path) -> int:
    try:
        return os.dup(descriptor)
    except OSError as error:
        raise OSError(error.errno, error.strerror, str(path)) from error


def _open(path: Path) -> int:
    deadline = time.monotonic() + READER_SECONDS
    while True:
        try:
            descriptor = os.open(path, _WRITE_FLAGS | getattr(os, "O_NONBLOCK", 0))
            break
        except OSError as error:
            if error.errno != errno.ENXIO or not stat.S_ISFIFO(os.stat(path).st_mode):
                raise
            if time.monotonic() >= deadline:
                raise OSError(errno.ENXIO, "no program reads from this pipe", str(path)) from error
        time.sleep(_POLL_SECONDS)
    if not _is_device_or_pipe(os.fstat(descriptor)):  # A file has taken its place since `is_stream`.
        os.close(descriptor)
        raise FileExistsError(errno.EEXIST, "it is no device or pipe", str(path))
    return descriptor


def write_lines(descriptor: int, data: bytes) -> None:
    """Write all of some data. Raises `OSError`, after removing from a file the part of a line that did not fit."""
    view, written = memoryview(data), 0
    try:
        while written < len(data):
            try:
                written += os.write(descriptor, view[written:])
            except BlockingIOError:
                select.select([], [descriptor], [])
    except OSError:
        _take_back(descriptor, written - (data.rfind(b"\n", 0, written) + 1))
        raise


def _take_back(descriptor: int, count: int) -> None:
    """Remove the last bytes that were written to a file, unless another process has added to it since."""
    with contextlib.suppress(OSError):  # A pipe or a device cannot do this. The caller reports the first error.
        end = os.lseek(descriptor, 0, os.SEEK_CUR)
        if count and end == os.fstat(descriptor).st_size:
            os.ftruncate(descriptor, end - count)
            os.lseek(descriptor, end - count, os.SEEK_SET)
