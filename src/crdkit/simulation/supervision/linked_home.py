"""A second home directory, with a link to each entry of the user's own apart from ``.kube``. POSIX only.

A program that gets it as ``HOME`` keeps its caches and logins. What it creates beside the links is moved to the user's
home directory afterwards, and an entry whose link it has renamed is renamed too. It may also have moved a link to any
other place, so an entry is never deleted, and one that is replaced is put aside.

Programs record paths below ``HOME``, as in a virtual environment. So the same few directories are used again and again,
and each is a link to the user's home while it is not in use.
"""

import fcntl
import filecmp
import itertools
import os
import shutil
import sys
import tempfile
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
        self._linked: set[str] = set()
        if path.is_symlink():
            path.unlink()
        path.mkdir(parents=True, exist_ok=True)
        for entry in path.iterdir():  # An earlier user may have been killed, and may have had another home directory.
            is_foreign = entry.is_symlink() and not self._linked_name(entry) and os.path.lexists(home / entry.name)
            if entry.name == _KUBE or (is_foreign and entry.readlink().name == entry.name):
                _delete(entry)
        (path / _KUBE).symlink_to(kube)

    def synchronize(self) -> None:
        """Apply to the user's home directory what was renamed or created here, and link what is new there."""
        if os.access(self._home, os.W_OK):
            self._apply_renames()
            for entry in self._entries():
                if self._linked_name(entry) != entry.name:
                    self._move(entry, self._home / entry.name, merges=entry.name not in self._linked)
        names = set()
        with suppress(FileNotFoundError, NotADirectoryError, PermissionError):  # The user has no home directory.
            names = {entry.name for entry in self._home.iterdir()} - {_KUBE}
        for entry in self._entries():
            if self._linked_name(entry) == entry.name and entry.name not in names:
                entry.unlink()
        for name in names:
            with suppress(FileExistsError):
                (self._path / name).symlink_to(self._home / name)
        self._linked = names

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
            if entry.name in (_KUBE, self._linked_name(entry)):
                _delete(entry)
        with suppress(OSError):  # It has files that could not be moved.
            self._path.rmdir()
            self._path.symlink_to(self._home)

    def _entries(self) -> list[Path]:
        return [entry for entry in self._path.iterdir() if entry.name != _KUBE]

    def _linked_name(self, entry: Path) -> str | None:
        """Return the name of the entry in the user's home directory to which a path is a link, if it is one."""
        target = entry.readlink() if entry.is_symlink() else None
        return target.name if target and target.parent == self._home else None

    def _apply_renames(self) -> None:
        """Put each entry whose link has been renamed in the place of that link. It then counts as a new entry."""
        for entry in self._entries():
            name = self._linked_name(entry)
            is_renamed = name and self._linked_name(self._path / name) != name
            if name and is_renamed and os.path.lexists(self._home / name) and name != HOMES.parts[0]:
                entry.unlink()
                shutil.move(self._home / name, entry)

    def _move(self, source: Path, target: Path, *, merges: bool) -> None:
        """Move a file or directory. If the target is not known to have been replaced, the move ``merges`` with that."""
        try:
            if merges and _is_directory(source) and target.is_dir():
                for entry in source.iterdir():
                    self._move(entry, target / entry.name, merges=True)
                _remove_if_empty(source)
                return
            if source.is_file() and target.is_file() and filecmp.cmp(source, target, shallow=False):
                source.unlink()
                return
            if os.path.lexists(target):
                is_outdated = merges and source.lstat().st_mtime_ns < target.lstat().st_mtime_ns
                self._put_aside(source if is_outdated else target, target)
                if is_outdated:
                    return
            shutil.move(source, target)
        except OSError as error:
            sys.stderr.write(f"crdkit: cannot move {source} to {target}: {error.strerror}\n")

    def _put_aside(self, path: Path, place: Path) -> None:
        directory = Path(tempfile.mkdtemp(prefix="replaced-", dir=self._path.parent))
        shutil.move(path, directory / place.name)
        sys.stderr.write(f"crdkit: the earlier version of {place} is in {directory}\n")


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
            if f"\n{variable}=".encode() in b"\n" + path.read_bytes():
                return True
    return False


def _is_directory(path: Path) -> bool:
    return path.is_dir() and not path.is_symlink()


def _delete(path: Path) -> None:
    if _is_directory(path):
        shutil.rmtree(path)
    else:
        path.unlink()


def _remove_if_empty(directory: Path) -> None:
    with suppress(OSError):
        directory.rmdir()
