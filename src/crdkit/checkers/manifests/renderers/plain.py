"""Reads the files that need no rendering."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from pathlib import Path

from typing_extensions import override

from crdkit.checkers.manifests.origin import PLAIN, Origin
from crdkit.checkers.manifests.renderers.base import Build, Renderer
from crdkit.checkers.manifests.tree import Tree


class Plain(Renderer):
    """Claims all files that are left, and reads those that are manifests."""

    _files: Sequence[Path] = ()

    @override
    def claim(self, paths: Sequence[Path]) -> Collection[Path]:
        self.tree.read_all(paths)
        self._files = paths
        return paths

    @override
    def builds(self) -> Iterable[Build]:
        return [prepare(self.tree, path) for path in self._files if is_readable(self.tree, path)]


def is_readable(tree: Tree, path: Path) -> bool:
    """Return whether a file has manifests. If not, record why it is skipped."""
    if tree.read(path) and tree.has_manifests(path):
        return True
    tree.skip([path], "not a manifest" if tree.read(path) else "empty")
    return False


def prepare(tree: Tree, path: Path, origin: Origin = PLAIN) -> Build:
    """Return the build that reads a file as it is."""
    return Build(file=path, sources=[path], origin=origin, trace=lambda _: tree.read(path))
