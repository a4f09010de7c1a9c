"""Repeats planning, rendering and attribution until everything that a repository deploys has been built.

The output of a round can contain owners, which are Flux or Argo CD objects that deploy more. Later rounds build those.

A file should be checked as its owner deploys it, with the owner's patches and values. But owners are found only by
building. So each file gets a fallback build, which is dropped if an owner turns out to deploy the file.
"""

from __future__ import annotations

import enum
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import field, replace
from pathlib import Path
from typing import NamedTuple

from crdkit.apimachinery.meta.records import record
from crdkit.checkers.manifests import documents
from crdkit.checkers.manifests.documents import Document, Input
from crdkit.checkers.manifests.identity import group_kind
from crdkit.checkers.manifests.origin import Tool
from crdkit.checkers.manifests.renderers.argo import application_sets, applications
from crdkit.checkers.manifests.renderers.build import Build
from crdkit.checkers.manifests.renderers.flux import helm_releases, kustomizations
from crdkit.checkers.manifests.renderers.helm.rendering import ChartBuild
from crdkit.checkers.manifests.renderers.helm.standalone import plan_charts
from crdkit.checkers.manifests.renderers.kustomize.standalone import plan_unused_components
from crdkit.checkers.manifests.stages import planning, rendering
from crdkit.checkers.manifests.stages.attribution import BuildResult, attribute
from crdkit.checkers.manifests.stages.discovery import Discovery
from crdkit.checkers.manifests.tree import Inventory, Tree


class _Priority(enum.IntEnum):
    """The order in which owners are built."""

    BOOTSTRAP = enum.auto()
    """A Flux Kustomization that deploys its own directory, and so may patch the owners beside it."""
    FLUX = enum.auto()
    ARGO_CD = enum.auto()
    HELM_RELEASE = enum.auto()


class _WaitingOwner(NamedTuple):
    priority: _Priority
    document: Document
    found_in: BuildResult


@record(frozen=False)
class _State:
    """The state that one round passes to the next."""

    results: list[BuildResult] = field(default_factory=list)
    waiting: list[_WaitingOwner] = field(default_factory=list)
    history: planning.PlanningHistory = field(default_factory=planning.PlanningHistory)


def build_all(tree: Tree, discovery: Discovery) -> list[BuildResult]:
    """Return the results of all builds. Files that may contain owners are built before the files they may deploy."""
    state = _State()
    builds = planning.plan_files(tree, discovery)
    # HelmReleases wait for all plain files and kustomizations, which may have their sources and values.
    _build(tree, state, builds.outside_flux, up_to=_Priority.ARGO_CD)
    _build(tree, state, builds.flux_with_owners, up_to=_Priority.ARGO_CD)
    _build(tree, state, plan_charts(tree, discovery.charts, with_owners=True), up_to=_Priority.ARGO_CD)
    remaining = [*plan_unused_components(tree, discovery.kustomizations), *builds.flux_without_owners]
    _build(tree, state, remaining, up_to=_Priority.HELM_RELEASE)
    _build(tree, state, plan_charts(tree, discovery.charts, with_owners=False), up_to=_Priority.HELM_RELEASE)
    for index, result in enumerate(state.results):
        build = _with_assumption(tree, result.build)  # A later owner may have marked its directory as uncertain.
        if build.assumption != result.build.assumption:
            state.results[index] = attribute(tree, build, result.outcome)
    return state.results


def _build(tree: Tree, state: _State, builds: list[Build], *, up_to: _Priority) -> None:
    """Run some builds, and then those of the waiting owners up to a priority, until no such owner is left."""
    needed = [build for build in builds if not (build.is_fallback and build.file in tree.coverage.deployed)]
    builds = [_with_assumption(tree, build) for build in needed]
    while True:
        # Some charts render a custom resource only if another chart has installed its CRD.
        _run_round(tree, state, [build for build in builds if _is_chart_with_crds(build)])
        _run_round(tree, state, [build for build in builds if not _is_chart_with_crds(build)])
        priority = min((owner.priority for owner in state.waiting), default=None)
        if priority is None or priority > up_to:
            return
        owners = [owner.document for owner in state.waiting if owner.priority is priority]
        state.waiting = [owner for owner in state.waiting if owner.priority is not priority]
        builds = [build for owner in owners for build in planning.plan_owner(tree, owner, state.history)]


def _is_chart_with_crds(build: Build) -> bool:
    return isinstance(build, ChartBuild) and build.release.chart.has_crds


def _with_assumption(tree: Tree, build: Build) -> Build:
    """Return a build, with an ``assumption`` if it is a fallback in a directory that may not be deployed as it is.

    Test data is an example. Errors in such a build count as not checked. Directories above a path that the user named
    are not considered.
    """
    if build.is_fallback and not build.assumption:
        for place in (build.file, *build.file.parents):
            if cause := tree.coverage.uncertain.get(place):
                return replace(build, assumption=cause)
            if place in tree.named:
                break
    return build


def _run_round(tree: Tree, state: _State, builds: list[Build]) -> None:
    """Render some builds, and add their results and the owners among their objects to the state."""
    if not builds:
        return
    outcomes = rendering.render(tree, builds)
    results = [attribute(tree, build, outcome) for build, outcome in zip(builds, outcomes, strict=True)]
    siblings = Inventory(document for result in results for document in documents.objects(result.inputs))
    results = [result._replace(inputs=_as_applied(tree, result, siblings)) for result in results]
    _drop_fallbacks(tree, state, results)
    state.results += results
    tree.built.add(_exact_objects(results))
    owners = []
    for result in results:
        for document in _exact_objects([result]):
            priority = _priority(tree, document)
            if priority is not None:
                owners.append(_WaitingOwner(priority, document, result))
    # The builds of Applications come before those of ApplicationSets.
    state.waiting += sorted(owners, key=lambda owner: owner.document.value["kind"])


def _as_applied(tree: Tree, result: BuildResult, siblings: Inventory) -> list[Input]:
    """Return a result's objects after the changes that Flux or Argo CD makes, such as substituting variables.

    ``siblings`` has all objects of the current round, which are not in ``tree.built`` yet.
    """
    build = result.build
    if build.owner and build.origin.tool is Tool.KUSTOMIZE_CONTROLLER:
        return kustomizations.as_applied(tree, build.owner, build.origin.overlay, result.inputs, siblings)
    if build.owner and build.origin.tool is Tool.ARGO_CD:
        return applications.as_applied(tree, build.owner, result.inputs)
    return result.inputs


def _exact_objects(results: Iterable[BuildResult]) -> Iterator[Document]:
    """Yield the objects of some results, except those rendered with placeholders for a missing chart dependency."""
    for result in results:
        yield from (document for document in documents.objects(result.inputs) if not document.is_approximate)


def _priority(tree: Tree, document: Document) -> _Priority | None:
    """Return the priority of an owner, or None if the object is no owner or the options say not to follow it."""
    if not (tree.options.render and isinstance(document.value.get("spec"), dict)):
        return None
    kind = group_kind(document.value)
    if kind == kustomizations.KIND:
        return _Priority.BOOTSTRAP if kustomizations.deploys_itself(tree, document) else _Priority.FLUX
    if tree.options.follow_releases and kind in (applications.KIND, application_sets.KIND):
        return _Priority.ARGO_CD
    if tree.options.follow_releases and kind == helm_releases.KIND:
        return _Priority.HELM_RELEASE
    return None


def _drop_fallbacks(tree: Tree, state: _State, new_results: Sequence[BuildResult]) -> None:
    """Drop the earlier fallback builds of the files that owners have now built or ignored, with their objects."""
    owned = [result for result in new_results if result.build.owner and not result.build.is_unused]
    ignored = {path for result in owned for path in result.build.ignored}
    replaced = ignored | {path for result in owned if not result.has_failed for path in result.build.sources}
    tree.coverage.deployed.update(ignored, *(result.build.sources for result in owned))
    dropped_files = {result.build.file for result in state.results if _is_replaced(tree, result, replaced)}
    if dropped_files:
        state.results = [result for result in state.results if not _is_replaced(tree, result, replaced)]
        state.waiting = [owner for owner in state.waiting if not _is_replaced(tree, owner.found_in, replaced)]
        tree.built = Inventory(_exact_objects(state.results))
        tree.coverage.used -= dropped_files & ignored


def _is_replaced(tree: Tree, result: BuildResult, replaced: set[Path]) -> bool:
    """Return whether a result is from the fallback build of a ``replaced`` file.

    A fallback build that has failed is replaced even if the owner's build of the file has failed too.
    """
    paths = tree.coverage.deployed if result.has_failed else replaced
    return result.build.is_fallback and result.build.file in paths
