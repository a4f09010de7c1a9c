"""The separate home directories that commands get where crdkit cannot mount. POSIX only.

They last from run to run. Each has only what commands have written there, and the file ``.kube/config``. That file
names one test server, so runs at the same time get different directories.
"""

import errno
import fcntl
import itertools
import os
import stat
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

from crdkit.isolation.plan import Machine
from crdkit.isolation.survey import read
from crdkit.system import own_files

assert sys.platform != "win32"

# ruff: noqa: PTH103, PTH104 (a test may have mocked Path)


class SeparateHome:
    """A home directory, in which crdkit provides a kubeconfig."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self.kubeconfig = path / ".kube/config"
        self._copy = path.with_suffix(".provided")
        """What crdkit has provided last. Any other content is a command's."""

    def provide(self, content: bytes) -> None:
        """Write the kubeconfig, and keep one that a command has put in its place. Raises `OSError`."""
        for directory in (self.path, self.kubeconfig.parent):
            with suppress(FileExistsError):
                os.makedirs(directory, 0o700)
            if not stat.S_ISDIR(os.lstat(directory).st_mode):  # It may lead to the user's own.
                raise NotADirectoryError(errno.ENOTDIR, "it is a link or a file, so remove it", str(directory))
        present = None if os.path.islink(self.kubeconfig) else read(self.kubeconfig)  # noqa: PTH114
        if present is not None and present == read(self._copy):
            if present == content:
                return
        elif os.path.lexists(self.kubeconfig):
            kept = f"{self.kubeconfig}.{time.time_ns()}"
            os.rename(self.kubeconfig, kept)
            sys.stderr.write(f"crdkit: what a command wrote to ~/.kube/config is now in {kept}\n")
        for path in (self._copy, self.kubeconfig):
            own_files.write(path, content, own_files.ANY)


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
        yield SeparateHome(directory / str(number))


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
