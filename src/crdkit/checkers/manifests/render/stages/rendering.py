"""Runs builds, in parallel if they take long enough, and decides whether the failure of one is an error.

It also records in the tree's coverage which files each build has used.
"""

from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from typing import NamedTuple

from crdkit.checkers.manifests.find import files
from crdkit.checkers.manifests.parse.documents import Document, DocumentError, Input, ProgramError
from crdkit.checkers.manifests.parse.origin import PLAIN, Assumption
from crdkit.checkers.manifests.render import parallel
from crdkit.checkers.manifests.render.build import Build, CertainFailure, Output
from crdkit.checkers.manifests.render.tree import Tree
from crdkit.checkers.report.unchecked import NotChecked, Reason, Unchecked


class BuildResult(NamedTuple):
    """A build's objects and errors with their files and lines. ``unchecked`` says why objects may be missing."""

    build: Build
    inputs: list[Input]
    unchecked: list[Unchecked]
    has_failed: bool = False


def render(tree: Tree, builds: Sequence[Build]) -> list[BuildResult]:
    """Return the result of each build, in order."""
    if not builds:
        return []
    runs = [partial(_run, tree, build) for build in builds if build.runs_program]
    tree.progress.begin("Rendering", len(runs))
    program_outcomes = iter(parallel.run_all(runs, tree.options.jobs, tree.progress))
    results = []
    for build in builds:
        outcome = next(program_outcomes) if build.runs_program else _run(tree, build)
        if isinstance(outcome, Output):
            results.append(_result(tree, build, outcome))
        else:
            results.append(_failed_result(tree, build, outcome))
    return results


def _run(tree: Tree, build: Build) -> Output | DocumentError | Unchecked:
    """Return the output of a build, the error with which it has failed, or the reason why it cannot be rendered."""
    try:
        return build.run(tree)
    except DocumentError as error:
        return error
    except NotChecked as error:
        return error.record


def _result(tree: Tree, build: Build, output: Output) -> BuildResult:
    """Return the result of a build that has succeeded, without the objects of excluded files.

    If the build has an ``assumption``, as one of test data does, a malformed document counts as not checked.
    """
    tree.coverage.used.update(build.sources)
    result = BuildResult(build, [], [*build.unchecked, *output.unchecked])
    scope = tree.scope(build.file)
    may_be_excluded = bool(tree.options.exclude and build.origin.label)  # Renderers ignore --exclude.
    for file, document in build.locate_objects(tree, output.objects):
        if may_be_excluded and scope.is_excluded(files.locate(file)):
            tree.coverage.excluded.append(file)
        elif isinstance(document, Document):
            result.inputs.append(Input(file, _with_origin(document, build)))
        elif build.assumption:
            result.unchecked.append(build.assumption._replace(message=str(document)))
        else:
            result.inputs.append(Input(file, document))
    return result


def _with_origin(document: Document, build: Build) -> Document:
    """Return an object with its build's origin and assumption."""
    if build.origin == PLAIN and not build.assumption:
        return document
    assumptions = document.assumptions
    if build.assumption:
        assumptions = (Assumption(build.assumption), *assumptions)
    return replace(document, origin=build.origin, assumptions=assumptions)


def _failed_result(tree: Tree, build: Build, failure: DocumentError | Unchecked) -> BuildResult:
    """Return a result with either one error, or one more reason why the build was not checked.

    A failure is no error if the build's ``assumption`` may explain it. No missing value explains a `CertainFailure`.
    """
    tree.coverage.fail([*build.sources, *build.chart_files])
    result = BuildResult(build, [], list(build.unchecked), has_failed=True)
    assumption = build.assumption
    if isinstance(failure, Unchecked):
        result.unchecked.append(failure)
    elif assumption and (assumption.reason is Reason.NOT_DEPLOYED or not isinstance(failure, CertainFailure)):
        result.unchecked.append(assumption._replace(message=str(failure)))
    elif tree.options.tolerates_failed_builds and _is_rejection(failure):
        result.unchecked.append(Unchecked(Reason.NOT_COMPARED, "", str(failure)))
    else:
        result.inputs.append(build.locate_error(tree, failure))
    return result


def _is_rejection(error: DocumentError) -> bool:
    """Return whether a build has failed on its input, and not because a program is missing, crashed or was stopped."""
    return not isinstance(error, ProgramError) or bool(error.stderr)
