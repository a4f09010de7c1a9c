"""A second home directory, with a link to each entry of the user's own apart from ``.kube``. POSIX only.

A program that gets it as ``HOME`` keeps its caches and logins. What it creates beside the links is moved to the user's
home directory afterwards. Programs record paths below ``HOME``, as in a virtual environment. So the same few
directories are used again and again, and each is a link to the user's home while it is not in use.
"""

from __future__ import annotations

import fcntl
import itertools
import os
import re
import shutil
import sys
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import Final

assert sys.platform != "win32"

HOMES: Final = Path(".local/state/crdkit/homes")
"""Where the directories are, below the user's home. People archive crdkit's cache, and some tools then follow links."""
_KUBE: Final = ".kube"
_BUILD_DIRECTORIES: Final = (
    ("go", "GOPATH", "go"),
    ("cargo", "CARGO_HOME", ".cargo"),
    ("rustup", "RUSTUP_HOME", ".rustup"),
)
"""A program, its variable and the default of that. Go and Cargo compile everything again if the path of a library
changes, so these keep their usual paths. Maven does not read ``HOME``, and pip's cache does not depend on its path."""
_GO_SETTINGS: Final = (".config/go/env", "Library/Application Support/go/env")


class LinkedHome:
    """The directory ``path``, which shows the home directory ``home``, but with ``kube`` in place of ``.kube``."""

    def __init__(self, path: Path, home: Path, kube: Path) -> None:
        self._path = path
        self._home = home
        self.variables = {"HOME": str(path)} | {
            variable: str(home / name)
            for program, variable, name in _BUILD_DIRECTORIES
            if not os.environ.get(variable) and shutil.which(program) and not _is_go_setting(variable, home)
        }
        """The variables for a program that uses the directory."""
        if path.is_symlink():
            path.unlink()
        path.mkdir(parents=True, exist_ok=True)
        for entry in path.iterdir():  # An earlier user may have been killed.
            if entry.name == _KUBE or (entry.is_symlink() and os.path.lexists(home / entry.name)):
                _delete(entry)
        (path / _KUBE).symlink_to(kube)

    def synchronize(self) -> None:
        """Move what is new here to the user's home directory, and link what is new there."""
        links = set()
        for name in set(os.listdir(self._path)) - {_KUBE}:  # noqa: PTH208 (this runs around each test)
            if _target(f"{self._path}/{name}") == f"{self._home}/{name}":
                links.add(name)
            elif os.access(self._home, os.W_OK):
                _move(self._path / name, self._home / name)
        names = set()
        with suppress(FileNotFoundError, NotADirectoryError, PermissionError):  # The user has no home directory.
            names = set(os.listdir(self._home)) - {_KUBE}  # noqa: PTH208
        for name in links - names:
            os.unlink(f"{self._path}/{name}")  # noqa: PTH108
        for name in names - links:
            with suppress(FileExistsError):  # A program has been faster, and the next call moves its file.
                os.symlink(f"{self._home}/{name}", f"{self._path}/{name}")  # noqa: PTH211

    @contextmanager
    def in_use(self) -> Iterator[None]:
        """Fill the directory with links, and turn it into a single one after a ``with`` block."""
        with ExitStack() as cleanup:
            for directory in map(Path, self.variables.values()):
                with suppress(OSError):  # It exists, or the program cannot create it either.
                    directory.mkdir()  # A program that is installed there must be found below HOME at once.
                    cleanup.callback(_remove_if_empty, directory)
            self.synchronize()
            cleanup.callback(self._retire)
            yield

    def _retire(self) -> None:
        self.synchronize()
        for entry in self._path.iterdir():
            if entry.name == _KUBE or _target(entry) == f"{self._home}/{entry.name}":
                _delete(entry)
        with suppress(OSError):  # It has files that could not be moved.
            self._path.rmdir()
            self._path.symlink_to(self._home)


@contextmanager
def reserved(home: Path | None, kube: Path, *, fallback: Path) -> Iterator[LinkedHome]:
    """Provide a `LinkedHome` that no other process uses. It is at ``fallback`` if the user's home cannot hold it."""
    home = home or Path(os.devnull)
    with ExitStack() as stack:
        try:
            path = _lock_unused(home, stack)
        except OSError:
            path = fallback
        linked = LinkedHome(path, home, kube)
        stack.enter_context(linked.in_use())
        yield linked


def _lock_unused(home: Path, stack: ExitStack) -> Path:
    home.stat()  # A missing home directory is not created.
    (home / HOMES).mkdir(mode=0o700, parents=True, exist_ok=True)
    directory = (home / HOMES).resolve()  # The user's home may itself be one of these.
    for number in itertools.count():
        lock = os.open(directory / f"{number}.lock", os.O_RDWR | os.O_CREAT, 0o600)
        stack.callback(os.close, lock)
        with suppress(BlockingIOError):
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            break
    return directory / str(number)


def _is_go_setting(variable: str, home: Path) -> bool:
    """Return whether ``go env -w`` has saved a value, which the variable would hide."""
    paths = [os.environ.get("GOENV", ""), f"{os.environ.get('XDG_CONFIG_HOME', '')}/go/env"]
    for path in (*map(Path, paths), *(home / name for name in _GO_SETTINGS)):
        with suppress(OSError):  # Most users have no such file.
            if re.search(rf"(?m)^{variable}=", path.read_text(encoding="utf-8", errors="replace")):
                return True
    return False


def _move(source: Path, target: Path) -> None:
    """Move a file or directory. Directories are merged, and a file replaces only an older file."""
    try:
        is_directory = source.is_dir() and not source.is_symlink()
        if is_directory and target.is_dir():
            for entry in source.iterdir():
                _move(entry, target / entry.name)
            _remove_if_empty(source)
            return
        if os.path.lexists(target) and (
            is_directory or (target.is_dir() and not target.is_symlink()) or _is_older(source, target)
        ):
            target = target.with_name(f"{target.name}.crdkit-{source.lstat().st_mtime_ns}")
            sys.stderr.write(f"crdkit: the test's {source.name} is in {target}, because another one has its place\n")
        if target.is_symlink():
            target.unlink()  # shutil.move would follow it.
        shutil.move(source, target)
    except OSError as error:
        sys.stderr.write(f"crdkit: cannot move {source} to {target}: {error.strerror}\n")


def _is_older(path: Path, other: Path) -> bool:
    return path.lstat().st_mtime_ns < other.lstat().st_mtime_ns


def _target(link: str | Path) -> str | None:
    try:
        return os.readlink(link)  # noqa: PTH115
    except OSError:  # It is not a link.
        return None


def _delete(path: Path) -> None:
    if path.is_dir() and not path.is_symlink():
        shutil.rmtree(path)
    else:
        path.unlink()


def _remove_if_empty(directory: Path) -> None:
    with suppress(OSError):
        directory.rmdir()
