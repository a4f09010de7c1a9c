"""Stage 4: finds the file and line of each rendered object, and decides whether a failed build is an error.

It also records in the tree's coverage which files each build has used.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace
from typing import NamedTuple

from crdkit.checkers.manifests import files
from crdkit.checkers.manifests.documents import Document, DocumentError, Input
from crdkit.checkers.manifests.origin import PLAIN, Assumption
from crdkit.checkers.manifests.renderers.build import Build, CertainFailure, FailedBuild, Outcome, Output, ReadyBuild
from crdkit.checkers.manifests.renderers.helm import releases, standalone
from crdkit.checkers.manifests.renderers.helm.releases import ReleaseBuild
from crdkit.checkers.manifests.renderers.helm.rendering import ChartBuild
from crdkit.checkers.manifests.renderers.kustomize import builds as kustomize
from crdkit.checkers.manifests.renderers.kustomize.builds import KustomizeBuild
from crdkit.checkers.manifests.renderers.programs import ProgramError
from crdkit.checkers.manifests.tree import Tree
from crdkit.checkers.report.unchecked import Reason, Unchecked


class BuildResult(NamedTuple):
    """A build's objects and errors with their files and lines. ``unchecked`` says why objects may be missing."""

    build: Build
    outcome: Outcome
    inputs: list[Input]
    unchecked: list[Unchecked]

    @property
    def has_failed(self) -> bool:
        """Whether the build has no output."""
        return not isinstance(self.outcome, Output)


def attribute(tree: Tree, build: Build, outcome: Outcome) -> BuildResult:
    """Return the result of a build, without the objects of excluded files.

    If the build has an ``assumption``, as one of test data does, its errors may not occur in a cluster. They are then
    listed as ``unchecked`` instead, except for a `CertainFailure` of a build that may be deployed.
    """
    if not isinstance(outcome, Output):
        return _failed_result(tree, build, outcome)
    tree.coverage.used.update(build.sources)
    result = BuildResult(build, outcome, [], [*build.unchecked, *outcome.unchecked])
    scope = tree.scope(build.file)
    may_be_excluded = bool(tree.options.exclude and build.origin.label)  # Renderers ignore --exclude.
    for file, document in _located_objects(tree, build, outcome.objects):
        if may_be_excluded and scope.is_excluded(files.locate(file)):
            tree.coverage.excluded.append(file)
        elif isinstance(document, Document):
            result.inputs.append(Input(file, _with_origin(document, build)))
        elif build.assumption:
            result.unchecked.append(build.assumption._replace(message=str(document)))
        else:
            result.inputs.append(Input(file, document))
    return result


def _located_objects(tree: Tree, build: Build, rendered: Sequence[Document]) -> Iterable[Input]:
    if isinstance(build, ReleaseBuild):
        return releases.locate_objects(tree, build, rendered)
    if isinstance(build, ChartBuild):
        return standalone.locate_objects(tree, build, rendered)
    if isinstance(build, KustomizeBuild):
        return kustomize.locate_objects(tree, build, rendered)
    assert isinstance(build, ReadyBuild)
    return build.inputs


def _with_origin(document: Document, build: Build) -> Document:
    """Return an object with its build's origin, assumption and owner (the Flux or Argo CD object that deploys it)."""
    if build.origin == PLAIN and not build.assumption:
        return document
    assumptions = document.assumptions
    if build.assumption:
        assumptions = (Assumption(build.assumption), *assumptions)
    return replace(document, origin=build.origin, owner=build.owner, assumptions=assumptions)


def _failed_result(tree: Tree, build: Build, failure: DocumentError | Unchecked) -> BuildResult:
    """Return a result with either one error, or one more reason why the build was not checked."""
    tree.coverage.fail(build.sources)
    if isinstance(build, ChartBuild):
        tree.coverage.fail(build.release.chart.files)
    elif isinstance(build, KustomizeBuild):
        tree.coverage.fail(path for chart in build.layout.charts for path in chart.files)
    result = BuildResult(build, failure, [], list(build.unchecked))
    if isinstance(failure, Unchecked):
        result.unchecked.append(failure)
    elif build.assumption and (build.is_unused or not isinstance(failure, CertainFailure)):
        result.unchecked.append(build.assumption._replace(message=str(failure)))
    elif tree.options.tolerates_failed_builds and _is_rejection(failure):
        result.unchecked.append(Unchecked(Reason.NOT_COMPARED, "", str(failure)))
    else:
        result.inputs.append(_located_error(tree, build, failure))
    return result


def _is_rejection(error: DocumentError) -> bool:
    """Return whether a build has failed on its input, and not because a program is missing, crashed or was stopped."""
    return not isinstance(error, ProgramError) or bool(error.stderr)


def _located_error(tree: Tree, build: Build, error: DocumentError) -> Input:
    if isinstance(build, ReleaseBuild):
        return releases.locate_error(build, error)
    if isinstance(build, ChartBuild):
        return standalone.locate_error(tree, build, error)
    if isinstance(build, KustomizeBuild):
        return kustomize.locate_error(tree, build, error)
    assert isinstance(build, FailedBuild)
    return build.located_error or Input(tree.name(build.file), error)
