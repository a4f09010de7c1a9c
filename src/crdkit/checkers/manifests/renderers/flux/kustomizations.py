"""Builds the directory of each Flux Kustomization, with the changes and the variables that the Kustomization adds.

See https://fluxcd.io/flux/components/kustomize/kustomizations/.
"""

from __future__ import annotations

import glob
import os
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Final

from typing_extensions import override

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.paths import ROOT, SPEC
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import string_at
from crdkit.checkers.manifests import documents, files
from crdkit.checkers.manifests.documents import Document, Input, NoInput
from crdkit.checkers.manifests.identity import GroupKind, display_name, group_kind
from crdkit.checkers.manifests.origin import Assumption, Origin, Overlay, Substitution, Tool
from crdkit.checkers.manifests.renderers import installation, repositories
from crdkit.checkers.manifests.renderers.base import Build, Renderer, Stage, Task, failure
from crdkit.checkers.manifests.renderers.flux import post_build, sources
from crdkit.checkers.manifests.renderers.helm.releases import in_namespace
from crdkit.checkers.manifests.renderers.kustomize import builds, edits
from crdkit.checkers.manifests.renderers.kustomize import sources as kustomize
from crdkit.checkers.manifests.tree import Inventory, Tree
from crdkit.checkers.manifests.variables import VARIABLE
from crdkit.checkers.report.unchecked import NotChecked, Reason, Unchecked

_KIND: Final = GroupKind("kustomize.toolkit.fluxcd.io", "Kustomization")
_SUFFIXES: Final = (".yaml", ".yml")


class Kustomizations(Renderer):
    """Follows the Flux Kustomizations in the output of other builds, so that they have had their own patches."""

    def __init__(self, tree: Tree) -> None:
        super().__init__(tree)
        self._files: Sequence[Path] = ()
        self._requested: set[tuple[Overlay, Path, bytes]] = set()

    @override
    def claim(self, paths: Sequence[Path]) -> Collection[Path]:
        self.tree.read_all(paths)
        self._files = paths  # They stay with other renderers, in case no build asks for them after all.
        return ()

    @override
    def expected(self) -> Collection[Path]:
        expected = set()
        for document in filter(_is_kustomization, self.tree.objects(*self._files)):
            for directory in self._targets(document):
                if not _is_in_own_path(self.tree, document, directory):
                    expected.update(self._entries(directory))
        return expected

    @override
    def follow(self, document: Document) -> Iterable[Task]:
        if not _is_kustomization(document):
            return
        is_bootstrap = any(_is_in_own_path(self.tree, document, directory) for directory in self._targets(document))
        yield Task(Stage.BOOTSTRAP if is_bootstrap else Stage.FLUX, partial(self._builds, document), document)

    def _builds(self, document: Document) -> Iterator[Build]:
        tree = self.tree
        spec = document.value["spec"]
        if document.template:
            raise NotChecked(Reason.UNSUPPORTED, "a Kustomization in a chart")
        for cause, _, _ in document.assumptions:
            if cause.reason is Reason.NOT_DEPLOYED and tree.is_whole:
                raise NotChecked(*cause)
        source = sources.source_of(tree, document, spec.get("sourceRef"))
        directories = [] if source.repository.is_other else self._targets(document, is_own=source.repository.is_own)
        if not directories:
            yield from self._report_unbuilt(document, source.repository)
            return
        if source.repository.is_git and source.repository.other_revision:
            # The checkout is still built, since it may become that revision. But it is not what Flux deploys now.
            tree.coverage.mark(document, source.repository.other_revision)
        # If a variable in the path has no value, the Kustomization is in one of the directories or may deploy any.
        own = [path for path in directories if _is_in_own_path(tree, document, path)]
        if set(directories).isdisjoint(document.origin.ancestors):
            for directory in own or directories:
                variant = directory.name if len(own or directories) > 1 else ""
                yield from self._build(document, directory, source.ignore, variant)

    def _report_unbuilt(self, document: Document, repository: repositories.Repository) -> Iterator[Build]:
        """Report why the path of a Kustomization is not built."""
        path = string_at(document.value, "spec", "path")
        if not self.tree.options.follow_releases:
            raise NotChecked(Reason.NOT_IN_INPUT, path or "./")
        try:
            root, directory = repository.find(path)
        except NoInput as error:
            yield failure(document, str(error), SPEC / "path")
            return
        if directory == root and not repository.is_own:
            raise NotChecked(Reason.OTHER_REPOSITORY, f"the root of {repository.url or 'its source'}")
        is_excluded = self.tree.scope(files.locate(document.file)).is_excluded
        if self.tree.named.isdisjoint((directory, *directory.parents)) or is_excluded(directory):
            raise NotChecked(Reason.NOT_IN_INPUT, path or "./")

    def _build(self, document: Document, directory: Path, ignore: str, variant: str) -> Iterator[Build]:
        tree = self.tree
        spec = document.value["spec"]
        overlay = _overlay(tree, document, directory)
        if variant:
            overlay = overlay._replace(variant=f"{overlay.variant} {variant}".strip())
        request = overlay, directory, json.encode([string_at(document.value, "metadata", "namespace"), spec], sort=True)
        if request in self._requested:
            return
        self._requested.add(request)
        is_ignored = sources.ignore_rule(tree, _source_root(document, directory), ignore)
        ignored = list(filter(is_ignored, tree.below(directory)))
        tree.coverage.skip(ignored, Unchecked(Reason.NOT_DEPLOYED, "ignored by its Flux source"))
        inputs = self._sources(directory, spec, is_ignored)
        options = ("ServerSideApply=true", "Force=true") if spec.get("force") is True else ("ServerSideApply=true",)
        ancestors = (*document.origin.ancestors, directory)
        label = tree.name(directory)
        origin = Origin(label, overlay, Substitution.POST_BUILD, ancestors, Tool.KUSTOMIZE_CONTROLLER, options)
        if inputs.files:
            build = builds.prepare(tree, inputs, origin, [installation.NO_LOAD_RESTRICTIONS])
            yield replace(build, passed_over=ignored, post_build=partial(self._post_build, document, overlay))

    def _sources(self, directory: Path, spec: JsonObject, is_ignored: Callable[[Path], bool]) -> kustomize.Sources:
        """Return the inputs of the kustomization that Flux makes of a directory."""
        tree = self.tree
        entries = self._entries(directory, is_ignored)
        changes = edits.changes_of(spec, directory)
        if entries and entries[0].parent == directory and kustomize.is_kustomization(tree, entries[0]):
            content = kustomize.read(tree, entries[0])
            edited = edits.edited(content, changes) if content and changes else None
            return kustomize.Sources(tree, entries[0], edited, is_ignored)
        places = [path.parent if kustomize.is_kustomization(tree, path) else path for path in entries]
        resources = [f"./{place.relative_to(directory).as_posix()}" for place in places]
        file = next(directory / name for name in kustomize.FILE_NAMES if directory / name not in entries)
        return kustomize.Sources(tree, file, {"resources": resources} | changes, is_ignored)

    def _post_build(self, owner: Document, overlay: Overlay, inputs: list[Input], siblings: Inventory) -> list[Input]:
        incomplete = None
        if not self.tree.is_whole:
            incomplete = Unchecked(Reason.NOT_IN_INPUT, "another Kustomization, which may patch this one")
            inputs = documents.changed(inputs, partial(_maybe_with_namespace, incomplete))
        elif self.tree.options.follow_releases and not owner.value["spec"].get("decryption"):
            inputs = [*inputs, *_undecrypted(owner, inputs)]
        return post_build.PostBuild(self.tree, owner, overlay, incomplete).apply(inputs, siblings)

    def _targets(self, document: Document, *, is_own: bool = False) -> list[Path]:
        """Return the directories of the input that a Kustomization may build. A variable matches any name.

        The root of its source is not stated anywhere, so the outermost fitting directory above it is assumed.
        """
        path = os.path.normpath(string_at(document.value, "spec", "path").lstrip("/") or ".")
        file = files.locate(document.file)
        # An ExternalArtifact can rearrange directories, so a short path could match another one by chance.
        is_rearranged = string_at(document.value, "spec", "sourceRef", "kind") == "ExternalArtifact"
        if (path == "." and not is_own) or (is_rearranged and os.sep not in path):
            return []
        pattern = "*".join(map(glob.escape, VARIABLE.sub("\n", path).split("\n")))
        if not pattern.strip("*/"):
            return []
        found = repositories.directories(self.tree, file, pattern)
        return [directory for directory in found if self._is_in_input(directory)]

    def _is_in_input(self, directory: Path) -> bool:
        """Return whether all of a directory is in the input, and not just some of the files below it."""
        is_listed = not self.tree.named.isdisjoint((directory, *directory.parents))
        return is_listed or any(directory / name in self.tree.listing.found for name in kustomize.FILE_NAMES)

    def _entries(self, directory: Path, is_ignored: Callable[[Path], bool] = lambda _: False) -> list[Path]:
        """Return the kustomization in a directory, or else the YAML files and topmost kustomizations below it."""
        tree = self.tree
        all_files = repositories.all_below(tree, directory)
        for file in (directory / name for name in kustomize.FILE_NAMES):
            if file in all_files and kustomize.is_kustomization(tree, file) and not is_ignored(file):
                return [file]
        below = [path for path in all_files if not is_ignored(path)]
        kustomizations = {path for path in below if kustomize.is_kustomization(tree, path)}
        tops = {path.parent for path in kustomizations}
        return [
            path
            for path in below
            if (path in kustomizations and tops.isdisjoint(path.parent.parents))
            or (path.suffix in _SUFFIXES and tops.isdisjoint(path.parents))
        ]


def _is_kustomization(document: Document) -> bool:
    return group_kind(document.value) == _KIND and isinstance(document.value.get("spec"), dict)


def _is_in_own_path(tree: Tree, document: Document, directory: Path) -> bool:
    """Return whether a Kustomization that no other one has built comes from the directory that it builds."""
    if document.origin.tool is not Tool.UNKNOWN:
        return False
    overlay = document.origin.overlay
    place = (
        files.locate(document.file).parent if overlay.is_plain else files.real(tree.working_directory / overlay.path)
    )
    return place.is_relative_to(directory)


def _source_root(document: Document, directory: Path) -> Path:
    """Return the directory that the path of a Kustomization is relative to, given where the path leads."""
    path = Path(os.path.normpath(string_at(document.value, "spec", "path").lstrip("/") or "."))
    return (directory, *directory.parents)[min(len(path.parts), len(directory.parents))]


def _overlay(tree: Tree, document: Document, directory: Path) -> Overlay:
    """Return the overlay of all that descends from the same first Kustomization."""
    if _is_in_own_path(tree, document, directory):
        return tree.overlay(directory)
    return sources.cluster_of(tree, document)


def _undecrypted(owner: Document, inputs: list[Input]) -> Iterator[Input]:
    """Yield an error for each encrypted Secret, given that its Kustomization does not decrypt."""
    for document in documents.objects(inputs):
        if document.value.get("kind") == "Secret" and isinstance(document.value.get("sops"), dict):
            yield document.error(ROOT, f"encrypted with SOPS, but {display_name(owner.value)} has no spec.decryption")


def _maybe_with_namespace(cause: Unchecked, document: Document) -> Document:
    """Record that an object without a namespace may get one from a patch to its Kustomization."""
    if string_at(document.value, "metadata", "namespace"):
        return document
    assumption = Assumption(cause, in_namespace(document, "default").value)
    return replace(document, assumptions=(*document.assumptions, assumption))
