"""Reads the submodules of a revision, at the commits that it records, from the objects that are already local.

A revision is untrusted, and so are its ``.gitmodules`` and any repository that lies in the checkout. So neither that
file nor the configuration of a submodule is read. Git runs on the checkout's own repository, without a network, and is
only given the object directories of the submodules. The ID of a commit is enough to find it in those.
"""

from __future__ import annotations

import os
import re
import shlex
from collections.abc import Iterable, Iterator
from pathlib import Path, PurePosixPath
from typing import Final

from crdkit.checkers.manifests import files
from crdkit.checkers.manifests.git_repository import MAX_OUTPUT_BYTES, NOT_FOUND, Entry, GitError, GitRepository

_MAX_SUBMODULES: Final = 1000
_MAX_FILES: Final = 1_000_000
_MAX_GIT_FILE_BYTES: Final = 4096
_UPDATE: Final = "'git submodule update --init --recursive'"
_CHECK_OUT: Final = f"check out that revision once, and run {_UPDATE} there"


class Submodules(GitRepository):
    """The submodules among the ``entries`` of a revision of the repository in ``root``, and those nested in them.

    ``files`` has their files and links, with paths from the root. ``missing`` says why each of the others cannot be
    read, and what would fetch it. Raises `GitError` if there are too many submodules or files.
    """

    def __init__(self, root: Path, entries: Iterable[Entry]) -> None:
        super().__init__(root)
        self.files: list[Entry] = []
        self.missing: dict[PurePosixPath, str] = {}
        self._object_directories: list[Path] = []
        submodules = [entry for entry in entries if entry.is_submodule]
        if submodules:
            common_directory = self.root / os.fsdecode(self.run("rev-parse", "--git-common-dir")).removesuffix("\n")
            for directory in {Path(self._git_directory), files.real(common_directory)}:  # They differ in a worktree.
                self._object_directories += _object_directories(files.real(directory / "modules"))
        for submodule in submodules:  # The list grows meanwhile.
            for entry in self._list(submodule):
                found = submodules if entry.is_submodule else self.files
                found.append(entry._replace(path=submodule.path / entry.path))
            if len(submodules) > _MAX_SUBMODULES or len(self.files) > _MAX_FILES:
                raise GitError(f"it has more than {_MAX_SUBMODULES} submodules, or {_MAX_FILES} files in them")

    def download(self, *arguments: str, stdin: bytes = b"", max_bytes: int = MAX_OUTPUT_BYTES) -> bytes:
        """Return the output of a git command that sees only the submodules' objects, and never fetches."""
        # Without quotes, a colon in the name of a submodule would start the path of another directory.
        quoted = ['"' + re.sub(r'["\\]', r"\\\g<0>", str(path)) + '"' for path in self._object_directories]
        environment = self._offline | {
            "GIT_OBJECT_DIRECTORY": str(self._object_directories[0]),
            "GIT_ALTERNATE_OBJECT_DIRECTORIES": os.pathsep.join(quoted[1:]),
            "GIT_NO_LAZY_FETCH": "1",
        }
        return self._start([f"--git-dir={self._git_directory}", *arguments], environment, stdin, max_bytes)

    def _list(self, submodule: Entry) -> list[Entry]:
        """Return the entries of a submodule, or add it to ``missing``."""
        self._add_embedded_repository(self.root / submodule.path)
        try:
            if not self._has_commit(submodule.object_id):
                self.missing[submodule.path] = f"the commit {submodule.object_id} is missing; {self._advice(submodule)}"
                return []
            entries = self.entries(submodule.object_id)
        except GitError as error:
            self.missing[submodule.path] = str(error)
            return []
        if any(entry.size is None and not entry.is_submodule for entry in entries):
            self.missing[submodule.path] = f"some of its files are missing; {_CHECK_OUT}"
            return []
        return entries

    def _has_commit(self, object_id: str) -> bool:
        try:
            return bool(self._object_directories and self.download("rev-parse", "--verify", "-q", f"{object_id}^0"))
        except GitError as error:
            if error.status != NOT_FOUND:
                raise
            return False

    def _add_embedded_repository(self, directory: Path) -> None:
        """Use the objects of a submodule whose ``.git`` is a directory, unless they can lead to another repository."""
        if not self._is_plain_directory(directory) or files.has_link(directory / ".git"):
            return
        for objects in _object_directories(directory / ".git"):
            if objects in self._object_directories or files.has_link(objects):
                continue
            if not any(path.is_symlink() or path.name.casefold() == "alternates" for path in files.walk(objects)):
                self._object_directories.append(objects)

    def _is_plain_directory(self, directory: Path) -> bool:
        """Return whether a path is a directory below the root, and has no link or ``..`` in it."""
        is_inside = files.Checkout(self.root, is_repository=True).contains(directory) and directory != self.root
        return is_inside and files.real(directory) == directory and directory.is_dir()

    def _advice(self, submodule: Entry) -> str:
        """Return what would make the commit of a submodule available."""
        directory = self.root / submodule.path
        if not self._is_plain_directory(directory):
            return _CHECK_OUT
        repository = directory / ".git"
        if not os.path.lexists(repository):
            return f"run {_UPDATE}"
        if files.is_file(repository) and not repository.is_symlink():
            with repository.open("rb") as stream:
                content = os.fsdecode(stream.read(_MAX_GIT_FILE_BYTES).replace(b"\0", b"?"))
            repository = directory / content.removeprefix("gitdir: ").strip()
        if files.real(repository / "objects") not in self._object_directories:
            return "its .git is broken, or refers to a repository outside the checkout, which is not read"
        name = shlex.quote(files.relative_path(str(directory)))
        return f"run 'git -C {name} fetch origin {submodule.object_id}'"


def _object_directories(directory: Path) -> Iterator[Path]:
    """Yield the object directories of the repositories at or below a directory. No link is followed below it."""
    for parent, names, file_names in os.walk(directory):
        if "HEAD" in file_names and "objects" in names:
            yield Path(parent, "objects")
            names[:] = [name for name in names if name == "modules"]
