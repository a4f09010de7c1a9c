"""Finds the local directory for the repository URL and the path in a Flux or Argo CD object.

crdkit does not clone such a repository. It compares the URL with the git remotes to decide whether it is the checkout.
The module also lists the hidden files of the input, which Flux and Argo CD deploy like any others.
"""

from __future__ import annotations

import difflib
import glob
import os
import re
from itertools import chain
from pathlib import Path
from typing import Final

from crdkit.checkers.manifests import files
from crdkit.checkers.manifests.documents import NoInput
from crdkit.checkers.manifests.git_repository import GitError, GitRepository, NoRepository
from crdkit.checkers.manifests.tree import Tree, once_per_tree
from crdkit.checkers.report.unchecked import NotChecked, Reason, Unchecked

_USUAL_BRANCHES: Final = ("", "HEAD", "main", "master", "develop", "trunk")
_NETWORK_URL: Final = re.compile(r"(?!file:)[^/:]{2,}+:")
_LIST_FILES: Final = ("ls-files", "-z", "-co", "--exclude-standard")
_OWN_BRANCHES: Final = "--format=%(if)%(HEAD)%(then)%(refname:lstrip=2)%(end) %(symref:lstrip=3)"
"""The flag that makes ``git branch`` print the current branch and the default branch of each remote."""


class Repository:
    """The repository and revision that an object in ``file`` names. ``url`` is empty if it is unknown."""

    def __init__(self, tree: Tree, file: Path, url: str, revision: str, *, is_git: bool = True) -> None:
        self.url = url
        self.revision = revision
        self.is_git = is_git
        self._tree = tree
        self._file = file
        is_copy = tree.working_directory != files.real(".")
        checkout = files.Checkout.around(".") if is_copy else tree.scope(file).checkout
        name = _name(url)
        remotes = [_name(word) for word in _git(tree, checkout.root, "remote", "-v") if _NETWORK_URL.match(word)]
        self.is_own = is_git and name in remotes
        """Whether the repository is a git remote of the checkout."""
        self._may_be_other = bool(is_git and url and remotes) and not self.is_own and "${" not in url
        own_names = [checkout.root.name.lower(), *(remote[-1] for remote in remotes)]
        self.is_other = self._may_be_other and name[-1] not in own_names
        """Whether the repository is neither the checkout nor, by its name, a fork or a mirror of the checkout.

        Both this and ``is_own`` are false in case of doubt, as when the checkout has no remotes.
        """
        if url.startswith("oci://") and remotes and "${" not in url:  # An artifact may be made from the checkout.
            words = {word for remote in remotes for word in remote} | set(own_names)
            self.is_other = not any(word in url.lower() for word in words)
        self.other_revision: Unchecked | None = None
        """The reason to report if the revision may differ from the checkout, as a tag may. Otherwise None."""
        branches = (*_USUAL_BRANCHES, *_git(tree, checkout.root, "branch", "--all", _OWN_BRANCHES))
        if revision.removeprefix("refs/heads/") not in branches:
            self.other_revision = Unchecked(Reason.OTHER_REPOSITORY, revision)

    def root(self) -> Path:
        """Return the root of the repository in the checkout. Raises `NotChecked` if it is another repository."""
        if self.is_other:
            raise NotChecked(Reason.OTHER_REPOSITORY, self.url)
        return roots(self._tree, self._file)[0]

    def find(self, path: str) -> tuple[Path, Path]:
        """Return the root of the repository in the checkout, and the local path for a path in the repository.

        Raises `NoInput` if the path is wrong, and `NotChecked` if it is or may be in another repository.
        """
        path = os.path.normpath(path.lstrip("/") or ".")
        if self.is_other or (path == "." and self._may_be_other):
            raise NotChecked(Reason.OTHER_REPOSITORY, self.url)
        if path.startswith("..") or "\0" in path:
            raise NoInput(f"the path {path} leads out of the repository")
        candidates = roots(self._tree, self._file)
        for root in candidates:
            if os.path.exists(root / path) or ("*" in path and glob.glob(path, root_dir=root)):  # noqa: PTH110, PTH207
                self._tree.scope(self._file).checkout.check(root / path)
                return root, files.real(root / path)
        if "${" in path:
            raise NotChecked(Reason.NEEDS_VARIABLE, path)
        if self.other_revision or not self.is_git:
            raise NotChecked(Reason.OTHER_REPOSITORY, path)
        for root in candidates:
            if similar := _similar(root, Path(path)):
                raise NoInput(f"the path {path} does not exist; did you mean {similar}?")
        if self.is_own:
            raise NoInput(f"the path {path} does not exist")
        raise NotChecked(Reason.NOT_IN_INPUT, path, "no such path, and no git remote shows whose repository it is")


@once_per_tree
def _git(tree: Tree, root: Path, *arguments: str, separator: str | None = None) -> list[str]:
    """Return the words in the output of a git command, or its parts between separators."""
    try:
        output = GitRepository(root).run(*arguments)
    except NoRepository:
        return []
    except GitError as error:
        tree.options.notices.add(f"The remotes, branches and ignored files of {root} are unknown: {error}")
        return []
    return list(filter(None, os.fsdecode(output).split(separator)))


@once_per_tree
def files_in(tree: Tree, root: Path) -> list[str]:
    """Return the relative paths of the files below a directory. In a git repository, ignored files are left out."""
    tracked = _git(tree, root, *_LIST_FILES, separator="\0") if (root / ".git").exists() else []
    paths = tracked or [path.relative_to(root).as_posix() for path in files.walk(root)]
    return sorted(path for path in paths if files.is_file(root / path))


@once_per_tree
def hidden_files(tree: Tree) -> dict[Path, list[Path]]:
    """Return the files at or below each hidden path of the input, apart from those that git ignores."""
    candidates: set[Path] = set()
    for checkout in {scope.checkout for scope in tree.listing.hidden.values()}:
        root = files.real(checkout.root)
        tracked = _git(tree, root, *_LIST_FILES, separator="\0") if checkout.is_repository else []
        candidates.update(root / name for name in tracked if "/." in f"/{name}")
        for entry, scope in tree.listing.hidden.items():
            if scope.checkout == checkout and not tracked and not entry.is_symlink():
                candidates.update([entry], (entry / name for name in files_in(tree, entry)))
    found: dict[Path, list[Path]] = {}
    for path in sorted(candidates):
        if files.is_file(path):
            for entry in tree.listing.hidden.keys() & {path, *path.parents}:
                scope = tree.listing.hidden[entry]
                if scope.checkout.contains(path) and not scope.is_excluded(path):
                    found.setdefault(entry, []).append(path)
    return found


def all_below(tree: Tree, directory: Path) -> list[Path]:
    """Return the YAML and JSON files of the input below a directory, including hidden ones, as Flux and Argo CD do."""
    hidden = [path for paths in hidden_files(tree).values() for path in paths if path.is_relative_to(directory)]
    return list(dict.fromkeys([*tree.below(directory), *(path for path in hidden if path.suffix in files.SUFFIXES)]))


def _name(url: str) -> list[str]:
    """Return the owner and the name in the URL of a repository."""
    return re.split("[/:]", url.lower().rstrip("/").removesuffix(".git"))[-2:]


def roots(tree: Tree, file: Path) -> list[Path]:
    """Return the directories above a file that may be the root of its repository, the outermost first."""
    checkout = files.real(tree.scope(file).checkout.root)
    return [parent for parent in reversed(file.parents) if parent.is_relative_to(checkout)] or [checkout]


def directories(tree: Tree, file: Path, pattern: str) -> list[Path]:
    """Return the input's directories that match a glob pattern, below the first of a file's `roots` that has any."""
    pattern = os.path.normpath(pattern.lstrip("/") or ".")
    if pattern.startswith("..") or "\0" in pattern:
        return []
    for root in roots(tree, file):
        names = glob.glob(pattern, root_dir=root)  # noqa: PTH207 (tolerates any pattern)
        if found := _input_directories(tree).intersection(files.real(root / name) for name in names):
            return sorted(found)
    return []


@once_per_tree
def _input_directories(tree: Tree) -> set[Path]:
    paths = chain(tree.listing.found, *hidden_files(tree).values())
    return {parent for path in paths for parent in path.parents}


def _similar(root: Path, path: Path) -> str:
    """Return the existing directory that a path is a misspelling of, if there is one."""
    found = root
    for part in path.parts:
        names = [entry.name for entry in found.iterdir() if entry.is_dir() and not entry.is_symlink()]
        if not (close := difflib.get_close_matches(part, names, 1, 0.75)):
            return ""
        found /= close[0]
    return found.relative_to(root).as_posix()
