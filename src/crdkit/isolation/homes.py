"""The separate home directories that commands get where crdkit cannot mount. POSIX only.

They last from run to run. Each has what commands have written there, ``.gitconfig`` and ``.kube/config``. That file
names one test server, so runs at the same time get different directories.
"""

import errno
import fcntl
import itertools
import os
import re
import stat
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import Final

from crdkit.isolation.plan import Machine
from crdkit.isolation.survey import read
from crdkit.system import own_files

assert sys.platform != "win32"

# ruff: noqa: PTH103, PTH104 (a test may have mocked Path)

_RELATIVE_TO_HOME: Final = re.compile(rb"""(?im)([=:][ \t]*"?)~/|(^[ \t]*path[ \t]*=[ \t]*+"?+)(?![/~])""")
"""The start of a path in git's settings that begins with a tilde, or of a relative one in an include."""


class SeparateHome:
    """A home directory, in which crdkit provides a kubeconfig and git's settings."""

    def __init__(self, path: Path, real: Path | None) -> None:
        """Create the directory, for a user whose own is ``real``. Raises `OSError`."""
        self.path = path
        self.kubeconfig = path / ".kube/config"
        settings = _git_settings(real) if real else b""
        if settings != read(self._record(path / ".gitconfig")):  # Until then, a command's changes stay in effect.
            self._provide(path / ".gitconfig", settings)

    def provide(self, kubeconfig: bytes) -> None:
        """Write the kubeconfig. Raises `OSError`."""
        self._provide(self.kubeconfig, kubeconfig)

    def _provide(self, file: Path, content: bytes) -> None:
        """Write a file, and keep one that a command has put in its place."""
        for directory in (self.path, file.parent):
            with suppress(FileExistsError):
                os.makedirs(directory, 0o700)
            if not stat.S_ISDIR(os.lstat(directory).st_mode):  # It may lead to the user's own.
                raise NotADirectoryError(errno.ENOTDIR, "it is a link or a file, so remove it", str(directory))
        present = None if os.path.islink(file) else read(file)  # noqa: PTH114
        if present is not None and present == read(self._record(file)):
            if present == content:
                return
        elif os.path.lexists(file):
            kept = f"{file}.{time.time_ns()}"
            os.rename(file, kept)
            sys.stderr.write(f"crdkit: what a command wrote to ~/{file.relative_to(self.path)} is now in {kept}\n")
        for path in (self._record(file), file):
            own_files.write(path, content, own_files.ANY)

    def _record(self, file: Path) -> Path:
        """Return the copy of what crdkit has last written to a file. Any other content is a command's."""
        return self.path / ".crdkit" / file.name


def _git_settings(home: Path) -> bytes:
    """Return the user's ``.gitconfig``, with the paths in it made absolute.

    With git's variable for the real file, ``includeIf "gitdir:~/"`` would pick another identity. And a test that sets a
    ``HOME`` of its own, to be free to run ``git config --global``, would change the user's.
    """
    prefix = os.fsencode(home).replace(b"\\", b"\\\\")
    return _RELATIVE_TO_HOME.sub(rb"\1\2" + prefix + b"/", read(home / ".gitconfig") or b"")


@contextmanager
def reserved(machine: Machine) -> Iterator[SeparateHome]:
    """Provide the first home directory that no other process uses. Raises `OSError`."""
    directory = parent_directory(machine)
    with ExitStack() as stack:
        for number in itertools.count():
            lock = os.open(directory / f"{number}.lock", os.O_RDWR | os.O_CREAT, 0o600)
            stack.callback(os.close, lock)
            with suppress(BlockingIOError):
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
                break
        yield SeparateHome(directory / str(number), machine.home)


def parent_directory(machine: Machine) -> Path:
    """Create and return the directory of the homes. It is not in the cache, which people delete. Raises `OSError`."""
    state = Path(machine.environment.get("XDG_STATE_HOME", ""))
    if not state.is_absolute() and machine.home and machine.home.is_dir():
        state = machine.home / ".local/state"
    if state.is_absolute():
        with suppress(OSError):  # A container's home directory is often read-only.
            (directory := state / "crdkit/separate-homes").mkdir(0o700, parents=True, exist_ok=True)
            if os.access(directory, os.W_OK):
                return directory
    (directory := Path(tempfile.gettempdir(), f"crdkit-separate-homes-{os.geteuid()}")).mkdir(0o700, exist_ok=True)
    status = directory.lstat()
    if status.st_uid != os.geteuid() or not stat.S_ISDIR(status.st_mode) or status.st_mode & 0o077:
        raise PermissionError(errno.EACCES, "it is not a private directory of yours", str(directory))
    return directory
