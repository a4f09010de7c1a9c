"""Decides whether the git repository that an object names is the checkout, and finds the object's path in it."""

from __future__ import annotations

import difflib
import os
import re
from collections.abc import Sequence
from functools import cache
from pathlib import Path
from typing import Final, NamedTuple

from crdkit.manifests import files
from crdkit.manifests.documents import DocumentError, NoInput
from crdkit.manifests.renderers import programs
from crdkit.manifests.renderers.base import Incomplete
from crdkit.manifests.tree import Tree

_PINNED: Final = re.compile(r"[0-9a-f]{7,40}|[v<>=~^ ]*+\d++\..*+")


class Repository(NamedTuple):
    """The source of a release or a Flux Kustomization. The ``url`` is empty if it is unknown."""

    url: str = ""
    revision: str = ""
    is_git: bool = True

    @property
    def doubt(self) -> str:
        """Why the files may differ from those of the checkout."""
        return f"pinned to another revision: {self.revision}" if _PINNED.fullmatch(self.revision) else ""


def is_checkout(tree: Tree, file: Path, url: str) -> bool | None:
    """Return whether a URL is a remote of the checkout with a file, or None if it may be a fork or a mirror."""
    root, urls = _remotes(tree, file)
    name, remotes = _name(url), list(map(_name, urls))
    if name in remotes:
        return True
    return None if not (url and remotes) or name[-1] in (root.name.lower(), *(it[-1] for it in remotes)) else False


def _remotes(tree: Tree, file: Path) -> tuple[Path, Sequence[str]]:
    """Return the working tree that a file or its revision belongs to, and the URLs of its remotes."""
    is_copy = tree.working_directory != files.real(".")
    root = (files.Checkout.around(".") if is_copy else tree.scope(file).checkout).root
    return root, _remote_urls(root)


@cache
def _remote_urls(root: Path) -> Sequence[str]:
    try:
        output = programs.run(["git", "-C", str(root), "remote", "-v"], allow_remote=False)
    except DocumentError:  # There is no git, or no repository.
        return ()
    return [
        word for word in output.decode(errors="replace").split() if ":" in word[2:] and not word.startswith("file:")
    ]


def _name(url: str) -> list[str]:
    return re.split("[/:]", url.lower().rstrip("/").removesuffix(".git"))[-2:]


def roots(tree: Tree, file: Path) -> list[Path]:
    """Return the directories that the paths in a file may be relative to. None is stated, so the outermost is first."""
    checkout = files.real(tree.scope(file).checkout.root)
    return [parent for parent in reversed(file.parents) if parent.is_relative_to(checkout)] or [checkout]


def find(tree: Tree, file: Path, path: str, source: Repository) -> tuple[Path, Path]:
    """Return the root of the source of an object in ``file``, and the place of a path in it.

    Raises `NoInput` if the path is wrong, and `Incomplete` if it is or may be in another repository.
    """
    path, checkout = os.path.normpath(path.lstrip("/") or "."), tree.scope(file).checkout
    is_own = is_checkout(tree, file, source.url) if source.is_git else None
    if is_own is False or (path == "." and not is_own and source.url and _remotes(tree, file)[1]):
        raise Incomplete(f"in another repository: {source.url}")
    if path.startswith("..") or "\0" in path:
        raise NoInput(f"the path {path} leads out of the repository")
    for root in roots(tree, file):
        if os.path.exists(root / path):  # noqa: PTH110 (tolerates long names)
            checkout.check(root / path)
            return root, files.real(root / path)
    if "${" in path or source.doubt or not source.is_git:
        raise Incomplete(f"path not in the checkout: {path}")
    similar = next(filter(None, (_similar(root, Path(path)) for root in roots(tree, file))), "")
    if is_own or similar:
        raise NoInput(f"the path {path} does not exist" + (f"; did you mean {similar}?" if similar else ""))
    raise Incomplete(f"path not in the checkout: {path}", is_suspicious=True)


def _similar(root: Path, path: Path) -> str:
    """Return the existing directory that a path is a misspelling of, if there is one."""
    found = root
    for part in path.parts:
        names = [entry.name for entry in found.iterdir() if entry.is_dir() and not entry.is_symlink()]
        if not (close := difflib.get_close_matches(part, names, 1, 0.75)):
            return ""
        found /= close[0]
    return found.relative_to(root).as_posix()
