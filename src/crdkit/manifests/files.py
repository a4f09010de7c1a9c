"""Finds the manifest files below directories, without following links out of the checkout."""

from __future__ import annotations

import glob
import os
from collections.abc import Iterable, Sequence
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Final, NamedTuple

from crdkit.manifests.documents import STDIN, NoInput

EXCLUDED: Final = "excluded"
OUTSIDE: Final = "link that leads out of the checkout"
_SUFFIXES: Final = (".yaml", ".yml", ".json")


class Checkout(NamedTuple):
    """The directory tree that the files of an untrusted author may refer to."""

    root: Path
    is_repository: bool

    @classmethod
    def around(cls, path: str | Path) -> Checkout:
        """Return the git repository that contains a path, or else the working directory, or else the path itself."""
        path = absolute(path)
        for directory in (path, *path.parents):
            if os.path.lexists(directory / ".git") and not directory.is_symlink():
                return cls(directory, is_repository=True)
        return cls(Path.cwd() if path.is_relative_to(Path.cwd()) else path, is_repository=False)

    def check(self, path: str | Path) -> None:
        """Raise `NoInput` if a path leads out of the checkout.

        Without a repository, the extent of the project is unknown, so only links are rejected, and not ``../base``.
        """
        is_bound = self.is_repository or absolute(path).is_relative_to(self.root)
        if is_bound and not real(path).is_relative_to(real(self.root)):
            raise NoInput(f"{relative_path(str(path))} leads out of the checkout; name its target to read it")


class Listing:
    """The files at some paths: ``found`` may be manifests, and ``skipped`` gives the reason for each of the others.

    A path is a file, a directory, a glob pattern or ``-``. ``exclude`` has the patterns of `is_excluded`. Raises
    `NoInput` if a path is missing, or if a manifest is a link that leads out of the checkout.
    """

    def __init__(self, paths: Iterable[str], exclude: Sequence[str] = ()) -> None:
        self.found: dict[Path, str] = {}
        """The name of each file as the user would write it, by `locate`."""
        self.skipped: dict[str, str] = {}
        self.checkouts: dict[Path, Checkout] = {}
        self._exclude = exclude
        self._visited: set[Path] = set()
        self._links: list[tuple[str, Checkout]] = []
        for path in paths:
            self._add_path(path)
        for link, checkout in self._links:  # Last, so that files keep their own names. The list grows meanwhile.
            try:
                checkout.check(link)
            except NoInput:
                self.skipped[link] = OUTSIDE
            else:
                self._add_directory(link, checkout)

    def _add_path(self, path: str) -> None:
        if path == STDIN:
            self.found[Path(STDIN)] = STDIN
        elif os.path.lexists(path):
            checkout = Checkout.around(path)
            checkout.check(path)
            if is_excluded(path, self._exclude):
                self.skipped[path] = EXCLUDED
            elif Path(path).is_dir():
                self._add_directory(path, checkout)
            else:
                self._add_file(path, checkout)
        elif matched := sorted(glob.glob(path, recursive=True)):  # noqa: PTH207 (Path.glob takes no absolute patterns)
            for entry in matched:
                self._add_entry(Path(entry), Checkout.around(entry))
        else:
            raise NoInput(f"the path {path} does not exist")

    def _add_directory(self, directory: str, checkout: Checkout) -> None:
        if real(directory) in self._visited:
            return
        self._visited.add(real(directory))
        try:
            entries = sorted(Path(directory).iterdir(), key=lambda entry: f"{entry.name}{'/' * entry.is_dir()}")
        except OSError as error:
            raise NoInput(f"cannot read {error.filename}: {error.strerror}") from error
        for entry in entries:
            if not entry.name.startswith("."):
                self._add_entry(entry, checkout)
            elif entry.name not in (".git", ".crdkit.yaml"):
                self.skipped[str(entry)] = "hidden"

    def _add_entry(self, entry: Path, checkout: Checkout) -> None:
        name = str(entry)
        if is_excluded(name, self._exclude):
            self.skipped[name] = EXCLUDED
        elif entry.is_dir() and entry.is_symlink():
            self._links.append((name, checkout))
        elif entry.is_dir():
            self._add_directory(name, checkout)
        elif not (name.lower().endswith(_SUFFIXES) or entry.name == "Kustomization"):
            self.skipped[name] = "not YAML or JSON"
        elif not entry.is_file():
            self.skipped[name] = "not a regular file"
        else:
            checkout.check(name)
            self._add_file(name, checkout)

    def _add_file(self, name: str, checkout: Checkout) -> None:
        path = locate(name)
        self.found.setdefault(path, name)
        self.checkouts.setdefault(path, checkout)


def expand_paths(paths: Iterable[str], exclude: Sequence[str] = ()) -> list[str]:
    """Expand files, directories (recursively) and glob patterns to a list of distinct files. Raises `NoInput`."""
    found: dict[Path, str] = {}
    for path in paths:
        listing = Listing([path], exclude)
        if not listing.found and EXCLUDED not in listing.skipped.values():
            raise NoInput(f"no YAML or JSON files in {path}")
        found |= {file: name for file, name in listing.found.items() if file not in found}
    return list(found.values())


def absolute(path: str | Path) -> Path:
    """Return an absolute path without ``..``. Links are not resolved."""
    return Path(os.path.abspath(path))  # noqa: PTH100 (Path.absolute keeps "..")


def real(path: str | Path) -> Path:
    """Return a path with all links resolved. Unlike `Path.resolve`, this tolerates loops."""
    return Path(os.path.realpath(path))


def locate(file: str | Path) -> Path:
    """Return the identity of a file: its name in its real directory, which stays the same if the file is a link."""
    return real(Path(file).parent) / Path(file).name


def relative_path(path: str) -> str:
    """Return a path relative to the working directory, or unchanged if it is on another Windows drive."""
    try:
        return os.path.relpath(path)
    except ValueError:
        return path


def is_excluded(file: str, patterns: Sequence[str]) -> bool:
    """Return whether a file or one of its parent directories matches a glob pattern like ``*.json`` or ``vendor``."""
    return any(
        fnmatchcase(f"/{Path(file).as_posix()}/", f"*/{Path(variant).as_posix().strip('/')}/*")
        for pattern in patterns
        for variant in (pattern, pattern.replace("**/", ""))
    )
