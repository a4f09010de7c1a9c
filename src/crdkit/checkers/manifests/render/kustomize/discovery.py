"""Finds the kustomizations in the input, and plans a build for each that no other one includes.

A file below a kustomization that nothing refers to is skipped if it is a patch, and otherwise read as a plain manifest.
"""

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import field, replace
from pathlib import Path
from typing import Final

from crdkit.apimachinery.meta.records import record
from crdkit.checkers.manifests.find import files
from crdkit.checkers.manifests.parse import gitops
from crdkit.checkers.manifests.parse.documents import Document
from crdkit.checkers.manifests.parse.identity import group_kind
from crdkit.checkers.manifests.parse.origin import Origin
from crdkit.checkers.manifests.render import plain
from crdkit.checkers.manifests.render.build import Build
from crdkit.checkers.manifests.render.kustomize import builds
from crdkit.checkers.manifests.render.kustomize.sources import KustomizationInputs, is_kustomization
from crdkit.checkers.manifests.render.tree import Tree
from crdkit.checkers.report.unchecked import Reason, Unchecked

_PATCH_NAME: Final = re.compile(r"(?i)(?<![a-z])patch(?:es)?(?![a-z])")


@record(frozen=False)
class FoundKustomizations:
    """The kustomizations of the input, and the files that they refer to or that are below them."""

    by_directory: dict[Path, KustomizationInputs] = field(default_factory=dict)
    files: list[Path] = field(default_factory=list)
    unlisted: list[Path] = field(default_factory=list)
    """The members of ``files`` that no kustomization refers to, and that are not patches."""

    @property
    def buildable(self) -> list[KustomizationInputs]:
        """The kustomizations other than components."""
        all_inputs = self.by_directory.values()
        return [inputs for inputs in all_inputs if inputs.kustomizations[inputs.file].get("kind") != "Component"]

    @property
    def resources(self) -> set[Path]:
        """The manifests that a kustomization or a component lists."""
        return {path for inputs in self.by_directory.values() for path in inputs.resources}


def find_kustomizations(tree: Tree, paths: Sequence[Path]) -> FoundKustomizations:
    """Return the kustomizations among some files, and record the patches that none of them uses as skipped."""
    by_directory = {path.parent: KustomizationInputs(tree, path) for path in paths if is_kustomization(tree, path)}
    found = FoundKustomizations(by_directory)
    used = {path for inputs in by_directory.values() for path in inputs.files}
    for path in paths:
        if path in used:
            found.files.append(path)
        elif directory := _enclosing_directory(tree, found, path):
            found.files.append(path)
            if _is_patch(tree, path, directory):
                tree.coverage.skip([path], files.UNUSED_PATCH)
            else:
                found.unlisted.append(path)
    return found


def plan_kustomizations(tree: Tree, found: FoundKustomizations, written: Sequence[Document]) -> Iterator[Build]:
    """Yield the builds of the outermost kustomizations, and of the manifests that none of those includes.

    ``written`` has the objects in all files of the input.
    """
    yield from _plan_files(tree, found, found.unlisted)
    flags = ["--load-restrictor=LoadRestrictionsNone"] if _may_read_outside(written) else []
    for inputs in _roots(tree, found.buildable):
        directory = inputs.file.parent
        yield builds.plan(tree, inputs, Origin(tree.name(directory), tree.overlay(directory)), flags)
    in_unused_components = found.resources - {path for inputs in found.buildable for path in inputs.resources}
    yield from _plan_files(tree, found, [path for path in found.files if path in in_unused_components])


def _may_read_outside(written: Sequence[Document]) -> bool:
    """Return whether the tool that deploys the input lets a kustomization read files outside its directory.

    Flux always does. Argo CD does if its ``kustomize.buildOptions``, in a ConfigMap or in Helm values, say so.
    """
    if any(group_kind(document.value) == gitops.KUSTOMIZATION for document in written):
        return True
    texts = (document.source.data for document in written)
    return any(b"LoadRestrictionsNone" in text and b"buildOptions" in text for text in texts)


def _roots(tree: Tree, buildable: list[KustomizationInputs]) -> list[KustomizationInputs]:
    """Return the kustomizations that the user named or that no other one includes, and one of each cycle."""
    # The bases of a kustomization that cannot be built without the network are built on their own.
    available = [inputs for inputs in buildable if tree.options.allow_remote or not inputs.remote_changes]
    included = {path for inputs in available for path in inputs.kustomizations if path != inputs.file}
    roots = [inputs for inputs in buildable if inputs.file not in included or inputs.file.parent in tree.named]
    reached = {path for inputs in roots for path in inputs.kustomizations}
    # Kustomizations that include each other have no root. The one that includes the most is part of such a cycle, and
    # not just its base, so building it reports the cycle.
    for inputs in sorted(buildable, key=lambda inputs: len(inputs.kustomizations), reverse=True):
        if inputs.file not in reached:
            roots.append(inputs)
            reached.update(inputs.kustomizations)
    return roots


def _enclosing_directory(tree: Tree, found: FoundKustomizations, path: Path) -> Path | None:
    """Return the directory of the nearest kustomization above a file, unless the user named the file."""
    if path in tree.named:
        return None
    return next((parent for parent in path.parents if parent in found.by_directory), None)


def _plan_files(tree: Tree, found: FoundKustomizations, paths: Iterable[Path]) -> Iterator[Build]:
    """Yield builds that read files as plain manifests, since no run of kustomize includes them."""
    resource_directories = {path.parent for path in found.resources}
    for path in paths:
        if not plain.accept(tree, path):
            continue
        if _enclosing_directory(tree, found, path) is None:
            yield plain.plan(tree, path)
            continue
        build = plain.plan(tree, path, Origin(overlay=tree.overlay(path.parent)._replace(is_left_out=True)))
        # A directory from which nothing is listed, such as one of examples, may be applied on its own.
        if path.parent in found.by_directory or path.parent in resource_directories:
            build = replace(build, assumption=Unchecked(Reason.NOT_DEPLOYED, "no kustomization lists the file"))
        yield build


def _is_patch(tree: Tree, path: Path, directory: Path) -> bool:
    """Return whether a manifest has the word "patch" in its path below a directory, or ``$patch`` in each object."""
    if not plain.has_manifests(tree, path):
        return False
    if _PATCH_NAME.search(path.relative_to(directory).as_posix()):
        return True
    written = tree.objects(path)
    return bool(written) and all(b"$patch" in document.source.data for document in written)
