"""Builds the kustomizations that no tool deploys, and decides what the files around them are."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Final

from typing_extensions import override

from crdkit.checkers.manifests.identity import group_kind
from crdkit.checkers.manifests.origin import Origin
from crdkit.checkers.manifests.renderers import installation, plain
from crdkit.checkers.manifests.renderers.base import Build, Renderer, Stage, Task
from crdkit.checkers.manifests.renderers.kustomize import builds
from crdkit.checkers.manifests.renderers.kustomize.sources import FILE_NAMES, Sources, is_kustomization
from crdkit.checkers.manifests.tree import Tree
from crdkit.checkers.report.unchecked import Reason, Unchecked

UNUSED_PATCH: Final = Unchecked(Reason.NOT_DEPLOYED, "patch that no kustomization uses")
_PATCH_NAME: Final = re.compile(r"(?i)(?<![a-z])patch(?:es)?(?![a-z])")


class Kustomize(Renderer):
    """Claims kustomizations, the files that they refer to, the other files below them, and unused patches."""

    marker_files = FILE_NAMES

    def __init__(self, tree: Tree) -> None:
        super().__init__(tree)
        self._sources: dict[Path, Sources] = {}
        """The inputs of the kustomization in each directory."""
        self._resource_directories: set[Path] = set()
        self._claimed: list[Path] = []
        self._left_out: list[Path] = []
        self._is_for_flux = False

    @override
    def claim(self, paths: Sequence[Path]) -> Collection[Path]:
        tree = self.tree
        for path in paths:
            if is_kustomization(tree, path):
                self._sources[path.parent] = Sources(tree, path)
        if not self._sources:
            return ()
        resources = {path for sources in self._sources.values() for path in sources.resources}
        self._resource_directories = {path.parent for path in resources}
        self._is_for_flux = any(
            group_kind(document.value).group == "kustomize.toolkit.fluxcd.io" for document in tree.objects(*paths)
        )
        used = {path for sources in self._sources.values() for path in sources.files}
        for path in paths:
            if path in used:
                self._claimed.append(path)
            elif self._is_unused_patch(path):
                self._claimed.append(path)
                tree.coverage.skip([path], UNUSED_PATCH)
            elif self._nearest(path):
                self._claimed.append(path)
                self._left_out.append(path)
        return self._claimed

    @override
    def tasks(self) -> Iterable[Task]:
        yield Task(Stage.STANDALONE, partial(self._read, self._left_out))
        yield Task(Stage.STANDALONE, lambda: map(self._prepare, self._roots()))
        yield Task(Stage.LEFTOVER, self._read_resources_of_unused_components)

    def _prepare(self, sources: Sources) -> Build:
        tree = self.tree
        directory = sources.file.parent
        flags = [installation.NO_LOAD_RESTRICTIONS] if self._is_for_flux else installation.argo_kustomize_flags(tree)
        build = builds.prepare(tree, sources, Origin(tree.name(directory), tree.overlay(directory)), flags)
        return replace(build, is_fallback=True)

    def _buildable(self) -> list[Sources]:
        """Return the kustomizations other than components."""
        all_sources = self._sources.values()
        return [sources for sources in all_sources if sources.kustomizations[sources.file].get("kind") != "Component"]

    def _roots(self) -> list[Sources]:
        """Return the kustomizations that the user named or that no other one includes."""
        buildable = self._buildable()
        # The bases of a kustomization that cannot be built without the network are built on their own.
        available = [sources for sources in buildable if self.tree.options.allow_remote or not sources.remote_changes]
        included = {path for sources in available for path in sources.kustomizations if path != sources.file}
        roots = [
            sources for sources in buildable if sources.file not in included or sources.file.parent in self.tree.named
        ]
        # Kustomizations that include each other have no root. Building one of them reports the cycle.
        reached = {path for sources in roots for path in sources.kustomizations}
        return roots + [sources for sources in buildable if sources.file not in reached][:1]

    def _read_resources_of_unused_components(self) -> Iterator[Build]:
        resources = {path for sources in self._sources.values() for path in sources.resources}
        resources -= {path for sources in self._buildable() for path in sources.resources}
        return self._read([path for path in self._claimed if path in resources])

    def _nearest(self, path: Path) -> Sources | None:
        """Return the nearest kustomization above a file, unless the user named the file."""
        if path in self.tree.named:
            return None
        return next(filter(None, map(self._sources.get, path.parents)), None)

    def _read(self, paths: Iterable[Path]) -> Iterator[Build]:
        """Prepare to read files that no build includes."""
        tree = self.tree
        for path in paths:
            if not plain.is_readable(tree, path):
                continue
            if self._nearest(path) is None:
                yield plain.prepare(tree, path)
                continue
            build = plain.prepare(tree, path, Origin(overlay=tree.overlay(path.parent)._replace(is_left_out=True)))
            # A directory from which nothing is listed, such as one of examples, may be applied on its own.
            if path.parent in self._sources or path.parent in self._resource_directories:
                build = replace(build, assumption=Unchecked(Reason.NOT_DEPLOYED, "no kustomization lists the file"))
            yield build

    def _is_unused_patch(self, path: Path) -> bool:
        """Return whether a file that no kustomization uses is a patch, and so cannot be checked on its own.

        That is so below a kustomization, if its path has the word "patch" or all its objects have ``$patch``.
        """
        nearest = self._nearest(path)
        if nearest is None or not plain.has_manifests(self.tree, path):
            return False
        if _PATCH_NAME.search(path.relative_to(nearest.file.parent).as_posix()):
            return True
        written = self.tree.objects(path)
        return bool(written) and all(b"$patch" in document.source.data for document in written)
