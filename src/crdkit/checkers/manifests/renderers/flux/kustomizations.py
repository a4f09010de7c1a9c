"""Plans the build of the directory that a Flux Kustomization deploys, with the changes that its spec adds.

See https://fluxcd.io/flux/components/kustomize/kustomizations/.
"""

from __future__ import annotations

import glob
import os
from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Final, TypeAlias

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.paths import ROOT, SPEC
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import string_at
from crdkit.checkers.manifests import documents, files
from crdkit.checkers.manifests.documents import Document, Input, NoInput
from crdkit.checkers.manifests.identity import GroupKind, display_name, group_kind
from crdkit.checkers.manifests.origin import Assumption, Origin, Overlay, Substitution, Tool
from crdkit.checkers.manifests.renderers import installation, repositories
from crdkit.checkers.manifests.renderers.build import Build, invalid_owner
from crdkit.checkers.manifests.renderers.flux import post_build, sources
from crdkit.checkers.manifests.renderers.helm.releases import in_namespace
from crdkit.checkers.manifests.renderers.ignore_rules import NOTHING_IGNORED, IgnoreRules, rules_of_source
from crdkit.checkers.manifests.renderers.kustomize import builds, edits
from crdkit.checkers.manifests.renderers.kustomize import sources as kustomize
from crdkit.checkers.manifests.tree import Inventory, Tree
from crdkit.checkers.manifests.variables import VARIABLE
from crdkit.checkers.report.unchecked import NotChecked, Reason, Unchecked

KIND: Final = GroupKind("kustomize.toolkit.fluxcd.io", "Kustomization")
_SUFFIXES: Final = (".yaml", ".yml")
BuildKey: TypeAlias = tuple[Overlay, Path, bytes]
"""Identifies a build by its overlay, its directory, and the namespace and spec of its Kustomization."""


def likely_inputs(tree: Tree, paths: Sequence[Path]) -> set[Path]:
    """Return the files that the Kustomizations in some files point to, before any patch has changed their paths."""
    expected = set()
    for document in filter(_is_kustomization, tree.objects(*paths)):
        for directory in _targets(tree, document):
            if not _is_in_own_path(tree, document, directory):
                expected.update(_entries(tree, directory))
    return expected


def deploys_itself(tree: Tree, document: Document) -> bool:
    """Return whether a Kustomization is in the directory that it deploys, as that of ``flux bootstrap`` is."""
    return any(_is_in_own_path(tree, document, directory) for directory in _targets(tree, document))


def plan(tree: Tree, document: Document, planned: set[BuildKey]) -> Iterator[Build]:
    """Yield the builds of a Kustomization whose keys are not in ``planned``, and add their keys to that set.

    There can be several, since a variable without a value in ``spec.path`` matches any directory. Raises `NotChecked`
    if the Kustomization cannot be built from the input.
    """
    spec = document.value["spec"]
    if document.template:
        raise NotChecked(Reason.UNSUPPORTED, "a Kustomization in a chart")
    for cause, _, _ in document.assumptions:
        if cause.reason is Reason.NOT_DEPLOYED and tree.is_whole:
            raise NotChecked(*cause)
    source = sources.source_of(tree, document, spec.get("sourceRef"))
    directories = [] if source.repository.is_other else _targets(tree, document, is_own=source.repository.is_own)
    if not directories:
        yield from _report_unbuilt(tree, document, source.repository)
        return
    if source.repository.is_git and source.repository.other_revision:
        # The checkout is still built, since it may become that revision. But it is not what Flux deploys now.
        tree.coverage.mark(document, source.repository.other_revision)
    # Of the matching directories, prefer the one that contains the Kustomization. Otherwise it may deploy any of them.
    own = [path for path in directories if _is_in_own_path(tree, document, path)]
    if not set(directories).isdisjoint(document.origin.ancestors):
        return  # A build of this directory has led to the Kustomization, so another would be a cycle.
    settings = json.encode([string_at(document.value, "metadata", "namespace"), spec], sort=True)
    for directory in own or directories:
        overlay = tree.overlay(directory) if own else sources.cluster_of(tree, document)
        if len(own or directories) > 1:
            overlay = overlay._replace(variant=f"{overlay.variant} {directory.name}".strip())
        if (overlay, directory, settings) not in planned:
            planned.add((overlay, directory, settings))
            yield from _build(tree, document, directory, source.ignore, overlay)


def _report_unbuilt(tree: Tree, document: Document, repository: repositories.Repository) -> Iterator[Build]:
    """Yield a failed build if a Kustomization's path is wrong, or raise `NotChecked` if it is outside the input."""
    path = string_at(document.value, "spec", "path")
    if not tree.options.follow_releases:
        raise NotChecked(Reason.NOT_IN_INPUT, path or "./")
    try:
        root, directory = repository.find(path)
    except NoInput as error:
        yield invalid_owner(document, str(error), SPEC / "path")
        return
    if directory == root and not repository.is_own:
        raise NotChecked(Reason.OTHER_REPOSITORY, f"the root of {repository.url or 'its source'}")
    is_excluded = tree.scope(files.locate(document.file)).is_excluded
    if tree.named.isdisjoint((directory, *directory.parents)) or is_excluded(directory):
        raise NotChecked(Reason.NOT_IN_INPUT, path or "./")


def _build(tree: Tree, document: Document, directory: Path, ignore: str, overlay: Overlay) -> Iterator[Build]:
    """Yield the build of a directory, unless it has no manifests. ``ignore`` is the source's ``spec.ignore``."""
    spec = document.value["spec"]
    rules = rules_of_source(tree, _source_root(document, directory), ignore)
    ignored = list(filter(rules.ignores, tree.below(directory)))
    tree.coverage.skip(ignored, Unchecked(Reason.NOT_DEPLOYED, "ignored by its Flux source"))
    inputs = _kustomization_inputs(tree, directory, spec, rules)
    options = ("ServerSideApply=true", "Force=true") if spec.get("force") is True else ("ServerSideApply=true",)
    ancestors = (*document.origin.ancestors, directory)
    label = tree.name(directory)
    origin = Origin(label, overlay, Substitution.POST_BUILD, ancestors, Tool.KUSTOMIZE_CONTROLLER, options)
    if inputs.files:
        build = builds.plan(tree, inputs, origin, [installation.NO_LOAD_RESTRICTIONS])
        yield replace(build, ignored=ignored, origin=origin)  # A failed build has no origin yet.


def _kustomization_inputs(
    tree: Tree, directory: Path, spec: JsonObject, rules: IgnoreRules
) -> kustomize.KustomizationInputs:
    """Return the inputs of a directory's kustomization after Flux's edits, or of the one that Flux generates."""
    entries = _entries(tree, directory, rules)
    changes = edits.changes_of(spec, directory)
    if entries and entries[0].parent == directory and kustomize.is_kustomization(tree, entries[0]):
        content = kustomize.read(tree, entries[0])
        edited = edits.edited(content, changes) if content and changes else None
        return kustomize.KustomizationInputs(tree, entries[0], edited, rules)
    places = [path.parent if kustomize.is_kustomization(tree, path) else path for path in entries]
    resources = [f"./{place.relative_to(directory).as_posix()}" for place in places]
    file = next(directory / name for name in kustomize.FILE_NAMES if directory / name not in entries)
    return kustomize.KustomizationInputs(tree, file, {"resources": resources} | changes, rules)


def as_applied(tree: Tree, owner: Document, overlay: Overlay, inputs: list[Input], siblings: Inventory) -> list[Input]:
    """Return the objects of the Kustomization ``owner`` after substitution, and the errors on which Flux would fail.

    ``siblings`` are the objects that were rendered at the same time as ``inputs``, and are not in ``tree.built`` yet.
    """
    incomplete = None
    if not tree.is_whole:
        incomplete = Unchecked(Reason.NOT_IN_INPUT, "another Kustomization, which may patch this one")
        inputs = documents.changed(inputs, partial(_maybe_with_namespace, incomplete))
    elif tree.options.follow_releases and not owner.value["spec"].get("decryption"):
        inputs = [*inputs, *_undecrypted(owner, inputs)]
    return post_build.PostBuild(tree, owner, overlay, incomplete).apply(inputs, siblings)


def _targets(tree: Tree, document: Document, *, is_own: bool = False) -> list[Path]:
    """Return the directories of the input that match a Kustomization's ``spec.path``. A variable matches any name.

    The root of the source is taken to be the outermost directory above the manifest from which the path matches. The
    path "." would always match, so it counts only with ``is_own``, which says that the source is a remote of the
    checkout.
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
    found = repositories.directories(tree, file, pattern)
    return [directory for directory in found if _is_in_input(tree, directory)]


def _is_in_input(tree: Tree, directory: Path) -> bool:
    """Return whether the user named a directory or one above it, or the input has the directory's kustomization."""
    is_listed = not tree.named.isdisjoint((directory, *directory.parents))
    return is_listed or any(directory / name in tree.listing.found for name in kustomize.FILE_NAMES)


def _entries(tree: Tree, directory: Path, rules: IgnoreRules = NOTHING_IGNORED) -> list[Path]:
    """Return the kustomization in a directory, or else the YAML files and topmost kustomizations below it."""
    all_files = repositories.all_below(tree, directory)
    for file in (directory / name for name in kustomize.FILE_NAMES):
        if file in all_files and kustomize.is_kustomization(tree, file) and not rules.ignores(file):
            return [file]
    below = [path for path in all_files if not rules.ignores(path)]
    kustomizations = {path for path in below if kustomize.is_kustomization(tree, path)}
    tops = {path.parent for path in kustomizations}
    return [
        path
        for path in below
        if (path in kustomizations and tops.isdisjoint(path.parent.parents))
        or (path.suffix in _SUFFIXES and tops.isdisjoint(path.parents))
    ]


def _is_kustomization(document: Document) -> bool:
    return group_kind(document.value) == KIND and isinstance(document.value.get("spec"), dict)


def _is_in_own_path(tree: Tree, document: Document, directory: Path) -> bool:
    """Return whether a Kustomization comes from in or below ``directory``, and no known tool deploys it."""
    if document.origin.tool is not Tool.UNKNOWN:
        return False
    overlay = document.origin.overlay
    place = (
        files.locate(document.file).parent if overlay.is_plain else files.real(tree.working_directory / overlay.path)
    )
    return place.is_relative_to(directory)


def _source_root(document: Document, directory: Path) -> Path:
    """Return the root of a Kustomization's source, which is ``directory`` without ``spec.path`` at its end."""
    path = Path(os.path.normpath(string_at(document.value, "spec", "path").lstrip("/") or "."))
    return (directory, *directory.parents)[min(len(path.parts), len(directory.parents))]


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
