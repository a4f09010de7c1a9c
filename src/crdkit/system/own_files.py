"""Replaces and deletes files, without destroying any that crdkit did not make.

A user can mistype the path of an output, and a repository or a pod can leave a link there. So outside its temporary
directories and its cache, crdkit touches a file only if it is a regular file whose beginning shows that it is crdkit's.
Each function takes that ``signature`` as a regular expression. An empty file has nothing to lose, and always qualifies.

An output that the user names may also be one of the `streams`, and a file may be a mount point, as in a container.

The mocks of a failed test may still be active, and often replace ``open()`` and the methods of ``Path``.
"""

# ruff: noqa: PTH103, PTH105, PTH108, PTH116, PTH101 (see above)

import contextlib
import errno
import io
import os
import re
import stat
import tempfile
import threading
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Final

from crdkit.system import streams

ANY: Final = re.compile(rb"")
"""The signature for a file in a private directory, or for one that the user has asked to rewrite."""
EMPTY: Final = re.compile(rb"\A\Z")
PRIVATE: Final = 0o600
PUBLIC: Final = 0o666
"""The mode for a file in the user's project. The umask applies to a new file, and an existing one keeps its mode."""
NO_FOLLOW: Final = getattr(os, "O_NOFOLLOW", 0) | getattr(os, "O_BINARY", 0)
"""The flags of `os.open` for a file that must not be a link."""
_SEARCHED_BYTES: Final = 64 * 1024
_COPIED_BYTES: Final = 1024 * 1024
_MOUNT_POINT: Final = (errno.EBUSY, errno.EXDEV)
_READ_ONLY_DIRECTORY: Final = (errno.EACCES, errno.EPERM, errno.EROFS)


def check(path: Path, signature: re.Pattern[bytes]) -> None:
    """Raise `OSError` if there is something at a path that crdkit must not replace."""
    try:
        status = os.lstat(path)
        if stat.S_ISLNK(status.st_mode):
            raise FileExistsError(errno.EEXIST, "it is a link, which crdkit does not replace or follow", str(path))
        if not stat.S_ISREG(status.st_mode) or (status.st_size and not signature.search(_beginning(path))):
            raise FileExistsError(errno.EEXIST, "it exists, and crdkit did not create it", str(path))
    except FileNotFoundError:
        return


def check_output(path: Path, signature: re.Pattern[bytes]) -> None:
    """Raise `OSError` if there is something at a path that `write_output` must not write to."""
    if not streams.is_stream(path):
        check(path, signature)


def _beginning(path: Path) -> bytes:
    with io.FileIO(os.open(path, os.O_RDONLY | NO_FOLLOW)) as file:
        return file.read(_SEARCHED_BYTES)


@contextlib.contextmanager
def replacing(path: Path, signature: re.Pattern[bytes], mode: int = PRIVATE) -> Iterator[Path]:
    """Provide a new, empty file, which replaces ``path`` if the ``with`` block succeeds.

    That is atomic, unless the file is a mount point or its directory is read-only. Raises an `OSError` that names
    ``path``. The old file is then unchanged, and nothing is left behind.
    """
    check(path, signature)
    try:
        with _temporary(path, mode) as temporary:
            yield temporary
            if temporary.parent != path.parent or not _rename(temporary, path):
                check(path, signature)
                _overwrite(path, temporary, mode)
    except OSError as error:
        raise OSError(error.errno, error.strerror, str(path)) from error


@contextlib.contextmanager
def _temporary(path: Path, mode: int) -> Iterator[Path]:
    """Provide an empty file for the next content of a path: beside it, or else in a private directory."""
    temporary = path.with_name(f".{path.name[-100:]}.{os.getpid()}.{threading.get_ident()}")
    with contextlib.ExitStack() as cleanup:
        try:
            with contextlib.suppress(FileNotFoundError):  # A killed process with the same ID may have left it.
                os.unlink(temporary)
            os.close(os.open(temporary, os.O_WRONLY | os.O_CREAT | os.O_EXCL, mode))
        except OSError as error:
            if error.errno not in _READ_ONLY_DIRECTORY or not os.access(path, os.W_OK):
                raise
            temporary = Path(cleanup.enter_context(tempfile.TemporaryDirectory(prefix="crdkit-")), "new")
            os.close(os.open(temporary, os.O_WRONLY | os.O_CREAT | os.O_EXCL, mode))
        try:
            if mode == PUBLIC and os.path.lexists(path):
                _copy_permissions(path, temporary)
            yield temporary
        finally:
            with contextlib.suppress(OSError):
                os.unlink(temporary)


def _copy_permissions(path: Path, temporary: Path) -> None:
    if not os.access(path, os.W_OK):
        raise PermissionError(errno.EACCES, os.strerror(errno.EACCES))
    status = os.stat(path)
    if hasattr(os, "chown"):  # In a container, crdkit is often root and the project is the user's.
        with contextlib.suppress(OSError):  # Only root may give a file away.
            os.chown(temporary, status.st_uid, status.st_gid, follow_symlinks=False)
    os.chmod(temporary, stat.S_IMODE(status.st_mode))


def _rename(temporary: Path, path: Path) -> bool:
    """Move a file to a path. Return False if that is a mount point."""
    try:
        os.replace(temporary, path)
    except OSError as error:
        if error.errno not in _MOUNT_POINT:
            raise
        return False
    return True


def _overwrite(path: Path, replacement: Path, mode: int) -> None:
    """Copy a file's content into another. What makes that longer goes first, so that a full disk spares the old."""
    with io.FileIO(replacement) as source, io.FileIO(os.open(path, os.O_WRONLY | NO_FOLLOW), "w") as target:
        old, size = os.fstat(target.fileno()), os.fstat(source.fileno()).st_size
        if mode == PRIVATE and stat.S_IMODE(old.st_mode) != mode and hasattr(os, "fchmod"):
            os.fchmod(target.fileno(), mode)
        try:
            _copy_range(source, target, old.st_size, size)
            os.fsync(target)  # Some file systems report a full disk only now.
        except OSError:
            target.truncate(old.st_size)
            raise
        _copy_range(source, target, 0, min(old.st_size, size))
        target.truncate(size)
        os.fsync(target)


def _copy_range(source: io.FileIO, target: io.FileIO, start: int, end: int) -> None:
    while start < end:
        source.seek(start)
        target.seek(start)
        start += target.write(source.read(min(end - start, _COPIED_BYTES)))


def write(path: Path, content: bytes | Iterable[bytes], signature: re.Pattern[bytes], mode: int = PRIVATE) -> None:
    """Create or atomically replace a file, and create its directory if need be. Raises `OSError`."""
    os.makedirs(path.parent, exist_ok=True)
    with replacing(path, signature, mode) as temporary:
        descriptor = os.open(temporary, os.O_WRONLY | NO_FOLLOW)
        with io.BufferedWriter(io.FileIO(descriptor, "w")) as file:
            file.writelines([content] if isinstance(content, bytes) else content)


def write_output(path: Path, content: bytes, signature: re.Pattern[bytes], mode: int = PRIVATE) -> None:
    """Write an output that the user has named: as `write` does, or else to a stream. Raises `OSError`."""
    if streams.is_stream(path):
        with contextlib.closing(streams.Stream(path)) as stream:
            stream.write(content)
    else:
        write(path, content, signature, mode)


def remove(path: Path, signature: re.Pattern[bytes]) -> None:
    """Delete a file if it exists and is crdkit's, or empty it if only that is possible. Otherwise do nothing."""
    with contextlib.suppress(OSError):
        check(path, signature)
        try:
            os.unlink(path)
        except OSError as error:
            if is_fixed(error):
                os.close(os.open(path, os.O_WRONLY | os.O_TRUNC | NO_FOLLOW))


def is_fixed(error: OSError) -> bool:
    """Return whether renaming or deleting has failed because a file is a mount point or its directory is read-only."""
    return error.errno in (*_MOUNT_POINT, *_READ_ONLY_DIRECTORY)


def below(directory: Path, name: str) -> Path:
    """Return the path of a name in a directory. Raises `OSError` if it leads out of that, or through a link."""
    parts = Path(name).parts
    if Path(name).anchor or ".." in parts:
        raise OSError(errno.EINVAL, f"it is not in {directory}", name)
    for length in range(1, len(parts)):
        if (parent := directory.joinpath(*parts[:length])).is_symlink():
            raise FileExistsError(
                errno.EEXIST, f"{parent} is a link, which crdkit does not follow", str(directory / name)
            )
    return directory / name
