"""Reads the submodules of a revision, at the commits that it records, from the objects that are already local.

A revision is untrusted, and so are its ``.gitmodules`` and any repository that lies in the checkout. So neither that
file nor the configuration of a submodule is read. Git runs on the checkout's own repository, without a network, and is
only given the object directories of the submodules. The ID of a commit is enough to find it in those.

The submodules of the working tree are read as ordinary files. `not_checked_out` finds those that are absent or stale.
"""

import os
import re
import shlex
from collections.abc import Collection, Iterable, Iterator
from contextlib import suppress
from pathlib import Path, PurePosixPath
from typing import Final

from crdkit.checkers.manifests.find import files
from crdkit.checkers.manifests.find.git_repository import (
    MAX_OUTPUT_BYTES,
    NOT_FOUND,
    GitError,
    GitRepository,
    TreeEntry,
)

_MAX_SUBMODULES: Final = 1000
_MAX_FILES: Final = 1_000_000
_MAX_PATH_BYTES: Final = 64 << 20
_MAX_DIRECTORY_BYTES: Final = 4000
"""The limit for a submodule's path. No checkout has a longer one, and resolving it needs quadratic memory."""
_MAX_GIT_FILE_BYTES: Final = 4 << 20
_UPDATE: Final = "'git submodule update --init --recursive'"
_CHECK_OUT: Final = f"check out that revision once, and run {_UPDATE} there"
_INCOMPLETE: Final = f"some of its files are missing; {_CHECK_OUT}"
_NOT_FETCHED: Final = "from promisor remote"
"""Part of git's error message for an object that is missing from a partial clone."""


class Submodules(GitRepository):
    """The submodules among the ``entries`` of a revision of the repository in ``root``, and those nested in them.

    ``files`` has the files and links of the readable submodules, with paths from the root. ``missing`` has the reason
    and advice for each unreadable submodule. Raises `GitError` if there are too many submodules or files.
    """

    def __init__(self, root: Path, entries: Iterable[TreeEntry]) -> None:
        super().__init__(root)
        self.files: list[TreeEntry] = []
        self.missing: dict[PurePosixPath, str] = {}
        self._object_directories: list[Path] = []
        submodules = [entry for entry in entries if entry.is_submodule]
        if submodules:
            common_directory = self.root / os.fsdecode(self.run("rev-parse", "--git-common-dir")).removesuffix("\n")
            for directory in {Path(self._git_directory), files.real(common_directory)}:  # They differ in a worktree.
                self._object_directories += _object_directories(files.real(directory / "modules"))
        path_bytes = 0
        for submodule in submodules:  # The loop appends nested submodules.
            listed = self._list(submodule)
            path_bytes += len(listed) * len(bytes(submodule.path)) + sum(len(bytes(entry.path)) for entry in listed)
            if path_bytes > _MAX_PATH_BYTES:
                raise GitError(f"it has more than {_MAX_PATH_BYTES} bytes in the paths of its submodules' files")
            for entry in listed:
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

    def _list(self, submodule: TreeEntry) -> list[TreeEntry]:
        """Return the entries of a submodule, or add it to ``missing``."""
        self._add_embedded_repository(self.root / submodule.path)
        try:
            if not self._has_commit(submodule.object_id):
                self.missing[submodule.path] = f"the commit {submodule.object_id} is missing; {self._advice(submodule)}"
                return []
            entries = self.entries(submodule.object_id)
        except GitError as error:
            self.missing[submodule.path] = _INCOMPLETE if _NOT_FETCHED in str(error) else str(error)
            return []
        if any(entry.size is None and not entry.is_submodule for entry in entries):
            self.missing[submodule.path] = _INCOMPLETE
            return []
        return entries

    def _has_commit(self, object_id: str) -> bool:
        try:
            return bool(self._object_directories and self.download("rev-parse", "--verify", "-q", f"{object_id}^0"))
        except GitError as error:
            if error.status != NOT_FOUND and _NOT_FETCHED not in str(error):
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
        if len(bytes(directory)) > _MAX_DIRECTORY_BYTES:
            return False
        is_inside = files.Checkout(self.root, is_repository=True).contains(directory) and directory != self.root
        return is_inside and files.real(directory) == directory and directory.is_dir()

    def _advice(self, submodule: TreeEntry) -> str:
        """Return advice for the user on how to get the missing commit of a submodule."""
        directory = self.root / submodule.path
        if not self._is_plain_directory(directory):
            return _CHECK_OUT
        if not os.path.lexists(directory / ".git"):
            return f"run {_UPDATE}"
        if files.real(_git_directory_of(directory) / "objects") not in self._object_directories:
            return "its .git is broken, or refers to a repository outside the checkout, which is not read"
        name = shlex.quote(files.relative_path(str(directory)))
        return f"run 'git -C {name} fetch origin {submodule.object_id}'"


class _WorkingTree(GitRepository):
    """The submodules in the index of the repository in ``root``. Git never runs on their own repositories."""

    def _recorded(self, directory: Path) -> dict[Path, str]:
        """Return the commit that the root or a submodule records for each of its submodules. Raises `GitError`."""
        if not (directory / ".gitmodules").is_file():
            return {}
        environment = self._offline | {"GIT_INDEX_FILE": str(_git_directory_of(directory) / "index")}
        output = self._start([f"--git-dir={self._git_directory}", "ls-files", "--stage", "-z"], environment)
        found = re.findall(r"(?:^|\0)160000 (\w++) \d\t([^\0]++)", os.fsdecode(output))
        return {directory / name: object_id for object_id, name in found}

    def empty_submodules(self, listing: files.Listing, used: Collection[Path], notices: set[str]) -> dict[Path, str]:
        """Return the listed submodules that are not checked out, each with advice. Raises `GitError`.

        A notice is added for each submodule that was listed or ``used``, and is not at its recorded commit.
        """
        read = {parent for path in (*listing.directories, *used) for parent in (path, *path.parents)}
        empty = {}
        parents = [self.root]
        for parent in parents:  # The loop appends the submodules that are checked out.
            for directory, object_id in self._recorded(parent).items():
                if directory not in read:
                    continue
                command = ["git", "-C", files.relative_path(str(parent)), "submodule", "update", "--init"]
                command += ["--recursive", "--checkout", "--", directory.relative_to(parent).as_posix()]
                if _is_empty(directory, listing):
                    empty[directory] = f"it is not checked out; run '{shlex.join(command)}', or use --exclude"
                elif os.path.lexists(directory / ".git"):
                    parents.append(directory)
                    if _head(_git_directory_of(directory)) not in (object_id, ""):
                        notices.add(
                            f"The submodule {files.relative_path(str(directory))} was read at another commit than the"
                            f" recorded one; to check that one, run '{shlex.join(command)}'"
                        )
        return empty


def not_checked_out(listing: files.Listing, used: Collection[Path], notices: set[str]) -> dict[Path, str]:
    """Return the directories of a listing that are submodules and are not checked out, each with advice.

    A message is added to ``notices`` for each listed or ``used`` submodule that is not at its recorded commit.
    """
    checkouts = {scope.checkout for scope in (*listing.directories.values(), *listing.scopes.values())}
    if checkouts:
        checkouts.add(files.Checkout.around("."))  # A named path may be inside one of its submodules.
    empty: dict[Path, str] = {}
    for root in sorted(files.real(checkout.root) for checkout in checkouts if checkout.is_repository):
        if not (root / ".gitmodules").is_file():
            continue
        try:
            empty |= _WorkingTree(root).empty_submodules(listing, used, notices)
        except GitError as error:
            notices.add(f"The submodules of {root} are unknown: {error}")
            suspects = [path for path in listing.directories if path.is_relative_to(root) and _is_empty(path, listing)]
            empty |= dict.fromkeys(suspects, "it is empty, and git cannot say whether it is a submodule")
    return empty


def _is_empty(directory: Path, listing: files.Listing) -> bool:
    """Return whether a directory was listed and is empty, unless all that it could contain is excluded."""
    scope = listing.directories.get(directory)
    return scope is not None and not any(directory.iterdir()) and not scope.is_excluded(directory / "*")


def _read(file: Path) -> str:
    """Return the start of one of git's own files, or "" if it is not a readable regular file."""
    if file.is_file() and not file.is_symlink():
        with suppress(OSError), file.open("rb") as stream:
            return os.fsdecode(stream.read(_MAX_GIT_FILE_BYTES).replace(b"\0", b"?")).strip()
    return ""


def _git_directory_of(directory: Path) -> Path:
    """Return the ``.git`` of a working tree, or the directory that this names if it is a file."""
    return directory / (_read(directory / ".git").removeprefix("gitdir: ") or ".git")


def _head(git_directory: Path) -> str:
    """Return the ID of the commit that is checked out, or "" if it is unknown.

    The files are read directly, since git would load the submodule's untrusted configuration.
    """
    head = _read(git_directory / "HEAD")
    if not head.startswith("ref: "):
        return head
    branch = head.removeprefix("ref: ")
    packed = (line.partition(" ") for line in _read(git_directory / "packed-refs").splitlines())
    return _read(git_directory / branch) or next((object_id for object_id, _, name in packed if name == branch), "")


def _object_directories(directory: Path) -> Iterator[Path]:
    """Yield the object directories of the repositories at or below a directory. No link is followed below it."""
    for parent, names, file_names in os.walk(directory):
        if "HEAD" in file_names and "objects" in names:
            yield Path(parent, "objects")
            names[:] = [name for name in names if name == "modules"]
