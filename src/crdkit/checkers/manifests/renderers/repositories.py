"""Decides whether the git repository that an object names is the checkout, and finds the object's path in it."""

from __future__ import annotations

import difflib
import os
import re
from collections.abc import Sequence
from functools import cache
from pathlib import Path
from typing import Final

from crdkit.checkers.manifests import files
from crdkit.checkers.manifests.documents import DocumentError, NoInput
from crdkit.checkers.manifests.renderers import programs
from crdkit.checkers.manifests.renderers.base import Incomplete
from crdkit.checkers.manifests.tree import Tree

_USUAL_BRANCHES: Final = ("", "HEAD", "main", "master", "develop", "trunk")
_NETWORK_URL: Final = re.compile(r"(?!file:)[^/:]{2,}+:")
_OWN_BRANCHES: Final = "--format=%(if)%(HEAD)%(then)%(refname:lstrip=2)%(end) %(symref:lstrip=3)"
"""Makes ``git branch`` print the current branch and the default branch of each remote."""


class Repository:
    """The source at a ``url``, which may be unknown, that an object in a ``file`` names."""

    def __init__(self, tree: Tree, file: Path, url: str, revision: str, *, is_git: bool = True) -> None:
        self.url, self.revision, self._is_git, self._tree, self._file = url, revision, is_git, tree, file
        is_copy = tree.working_directory != files.real(".")
        root = (files.Checkout.around(".") if is_copy else tree.scope(file).checkout).root
        name, remotes = _name(url), [_name(it) for it in _git(root, "remote", "-v") if _NETWORK_URL.match(it)]
        self.is_own = is_git and name in remotes
        """Whether it is a remote of the checkout."""
        self._may_be_other = bool(is_git and url and remotes) and not self.is_own
        self.is_other = self._may_be_other and name[-1] not in (root.name.lower(), *(it[-1] for it in remotes))
        """Whether it is neither the checkout nor, by its name, a fork or a mirror of it."""
        usual = (*_USUAL_BRANCHES, *_git(root, "branch", "--all", _OWN_BRANCHES))
        self.doubt = "" if revision.removeprefix("refs/heads/") in usual else f"from another revision: {revision}"
        """Why its files may differ from those of the checkout."""

    def find(self, path: str) -> tuple[Path, Path]:
        """Return the root of the repository in the checkout, and the place of a path in it.

        Raises `NoInput` if the path is wrong, and `Incomplete` if it is or may be in another repository.
        """
        path, candidates = os.path.normpath(path.lstrip("/") or "."), roots(self._tree, self._file)
        if self.is_other or (path == "." and self._may_be_other):
            raise Incomplete(f"in another repository: {self.url}")
        if path.startswith("..") or "\0" in path:
            raise NoInput(f"the path {path} leads out of the repository")
        for root in candidates:
            if os.path.exists(root / path):  # noqa: PTH110 (tolerates long names)
                self._tree.scope(self._file).checkout.check(root / path)
                return root, files.real(root / path)
        if "${" in path or self.doubt or not self._is_git:
            raise Incomplete(f"path not in the checkout: {path}")
        similar = next(filter(None, (_similar(root, Path(path)) for root in candidates)), "")
        if self.is_own or similar:
            raise NoInput(f"the path {path} does not exist" + (f"; did you mean {similar}?" if similar else ""))
        raise Incomplete(f"path not in the checkout: {path}", is_suspicious=True)


@cache
def _git(root: Path, *arguments: str) -> Sequence[str]:
    try:
        return programs.run(["git", "-C", str(root), *arguments], allow_remote=False).decode(errors="replace").split()
    except DocumentError:  # There is no git, or no repository.
        return ()


def _name(url: str) -> list[str]:
    return re.split("[/:]", url.lower().rstrip("/").removesuffix(".git"))[-2:]


def roots(tree: Tree, file: Path) -> list[Path]:
    """Return the directories that the paths in a file may be relative to. None is stated, so the outermost is first."""
    checkout = files.real(tree.scope(file).checkout.root)
    return [parent for parent in reversed(file.parents) if parent.is_relative_to(checkout)] or [checkout]


def _similar(root: Path, path: Path) -> str:
    """Return the existing directory that a path is a misspelling of, if there is one."""
    found = root
    for part in path.parts:
        names = [entry.name for entry in found.iterdir() if entry.is_dir() and not entry.is_symlink()]
        if not (close := difflib.get_close_matches(part, names, 1, 0.75)):
            return ""
        found /= close[0]
    return found.relative_to(root).as_posix()
