"""Stage 2: returns the builds for the files that were discovered, or for what an owner deploys.

An owner is an object that deploys others: a Flux Kustomization or HelmRelease, or an Argo CD Application or
ApplicationSet. A fallback build renders a file on its own, and is dropped if an owner turns out to deploy the file.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable
from dataclasses import field, replace
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.values import string_at, value_at
from crdkit.checkers.manifests import files, variables
from crdkit.checkers.manifests.documents import Document, DocumentError, NoInput
from crdkit.checkers.manifests.identity import GroupKind, display_name, group_kind
from crdkit.checkers.manifests.origin import Origin, Substitution, Tool
from crdkit.checkers.manifests.renderers import plain
from crdkit.checkers.manifests.renderers.argo import application_sets, applications
from crdkit.checkers.manifests.renderers.build import Build, invalid_owner
from crdkit.checkers.manifests.renderers.flux import helm_releases, kustomizations
from crdkit.checkers.manifests.renderers.kustomize.standalone import plan_kustomizations
from crdkit.checkers.manifests.stages.discovery import Discovery
from crdkit.checkers.manifests.tree import Tree
from crdkit.checkers.report.unchecked import NotChecked, Reason

_DEPLOYING_KINDS: Final = ("Application", "ApplicationSet", "Kustomization")
_MAX_REPEATS: Final = 5
"""How often one file may occur in a chain of owners that deploy each other. More is taken for a cycle."""
_MAX_NESTED: Final = 1000
"""How many owners of one kind may be deployed, directly or not, by an owner in their own file."""


class FileBuilds(NamedTuple):
    """The builds of plain files and kustomizations, by whether a Flux Kustomization points to their files."""

    outside_flux: list[Build]
    flux_with_owners: list[Build]
    """The builds that a Flux Kustomization points to, and whose files contain owners other than HelmReleases."""
    flux_without_owners: list[Build]


@record
class PlanningHistory:
    """Records the builds planned so far, so that nothing is built twice and a cycle ends."""

    owners: dict[tuple[GroupKind, str], list[Document]] = field(default_factory=dict)
    """The HelmReleases, Applications and ApplicationSets, by kind and name."""
    nested_counts: Counter[GroupKind] = field(default_factory=Counter)
    flux_builds: set[kustomizations.BuildKey] = field(default_factory=set)


def plan_files(tree: Tree, discovery: Discovery) -> FileBuilds:
    """Return a fallback build for each plain manifest, and for each kustomization that no other one includes."""
    builds = [plain.plan(tree, path) for path in discovery.plain_files if plain.accept(tree, path)]
    builds += plan_kustomizations(tree, discovery.kustomizations)
    result = FileBuilds([], [], [])
    for build in builds:
        if build.file not in discovery.flux_files:
            result.outside_flux.append(build)
        elif _has_owners(tree, build):
            result.flux_with_owners.append(build)
        else:
            result.flux_without_owners.append(build)
    return result


def _has_owners(tree: Tree, build: Build) -> bool:
    written = tree.objects(*(path for path in build.sources if path in tree.listing.found))
    return any(document.value.get("kind") in _DEPLOYING_KINDS and "spec" in document.value for document in written)


def plan_owner(tree: Tree, owner: Document, history: PlanningHistory) -> list[Build]:
    """Return the builds of the objects that an owner deploys. An error in the owner becomes a failed build.

    If the owner's spec depends on an assumption, such as a made-up Helm value, the builds inherit that assumption.
    """
    builds = []
    try:
        for build in _builds_of(tree, owner, history):
            builds.append(build)  # noqa: PERF402 (the builds before an exception count)
    except NotChecked as error:
        tree.coverage.mark(owner, error.record)
    except (NoInput, DocumentError) as error:
        builds.append(invalid_owner(owner, str(error)))
    # An assumption that leaves the owner's spec as it is does not concern what the owner deploys.
    spec = owner.value.get("spec")
    inherited = next((cause for cause, other, _ in owner.assumptions if value_at(other, "spec") != spec), None)
    return [replace(build, owner=owner, assumption=inherited or build.assumption) for build in builds]


def _builds_of(tree: Tree, owner: Document, history: PlanningHistory) -> Iterable[Build]:
    """Return the builds of an owner, or none if an equal owner has been planned before."""
    kind = group_kind(owner.value)
    if kind == kustomizations.KIND:
        return kustomizations.plan(tree, owner, history.flux_builds)
    namesakes = history.owners.setdefault((kind, string_at(owner.value, "metadata", "name")), [])
    if any(_is_repeat(tree, owner, earlier) for earlier in namesakes):
        return ()
    namesakes.append(owner)
    origin = _origin_of_deployed(tree, owner)
    repeats = origin.ancestors.count(origin.ancestors[-1])
    if repeats > 1:
        history.nested_counts[kind] += 1
        if repeats > _MAX_REPEATS or history.nested_counts[kind] > _MAX_NESTED:
            raise NotChecked(Reason.UNSUPPORTED, "too deeply nested")
    owner = variables.substitute(owner, tree.options.variables)
    if kind == helm_releases.KIND:
        return [helm_releases.plan(tree, owner, origin._replace(tool=Tool.HELM_CONTROLLER))]
    if kind == applications.KIND:
        return applications.plan(tree, owner, origin._replace(tool=Tool.ARGO_CD))
    return application_sets.plan(tree, owner, origin)


def _is_repeat(tree: Tree, owner: Document, earlier: Document) -> bool:
    """Return whether an owner deploys the same as an earlier one of its name, as when an Application manages itself."""
    namespaces = {string_at(document.value, "metadata", "namespace") for document in (owner, earlier)} - {""}
    if len(namespaces) > 1 or (earlier.assumptions and not owner.assumptions):
        return False
    if owner.value["spec"] != earlier.value["spec"]:
        return False
    if owner.is_unused:
        return True
    overlays = {owner.origin.overlay, earlier.origin.overlay}
    if group_kind(owner.value) == helm_releases.KIND:  # Its source and values depend on its overlay and file.
        return len(overlays) == 1 and owner.file == earlier.file
    if len(overlays) == 1 or any(overlay.is_plain for overlay in overlays):
        return True
    # Owners in different overlays are distinct, unless the earlier one came from a fallback build that was dropped.
    return earlier not in tree.built.named(earlier.value["kind"], string_at(earlier.value, "metadata", "name"))


def _origin_of_deployed(tree: Tree, owner: Document) -> Origin:
    """Return the origin of the objects that an owner deploys, without its tool."""
    parent = owner.origin
    file = files.locate(owner.file)
    is_substituted = owner.unresolved is not None or tree.options.variables
    substitution = Substitution.NEVER if is_substituted else parent.substitution
    overlay = tree.overlay(file.parent) if parent.overlay.is_plain else parent.overlay
    label = display_name(owner.value)
    if parent.label and file not in parent.ancestors and files.locate(parent.label) not in file.parents:
        label += f" in {parent.label}"  # Several overlays may patch the same file.
    return Origin(label, overlay, substitution, (*parent.ancestors, file))
