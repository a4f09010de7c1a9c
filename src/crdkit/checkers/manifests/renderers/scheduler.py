"""Runs the builds of all renderers, stage by stage, and decides what a failed build means."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import field, replace
from functools import partial
from pathlib import Path

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.values import value_at
from crdkit.checkers.manifests import documents, files, parallel
from crdkit.checkers.manifests.documents import Document, DocumentError, Input, NoInput
from crdkit.checkers.manifests.origin import PLAIN, Assumption
from crdkit.checkers.manifests.renderers.base import (
    Build,
    CertainFailure,
    Output,
    Renderer,
    Stage,
    Task,
    deploys_others,
    failure,
)
from crdkit.checkers.manifests.renderers.programs import ProgramError
from crdkit.checkers.manifests.tree import Inventory, Tree, Unrendered
from crdkit.checkers.report.unchecked import NotChecked, Reason, Unchecked


@record(frozen=False)
class _Result:
    """What one build has contributed."""

    build: Build
    outcome: Output | DocumentError | Unchecked
    inputs: list[Input] = field(default_factory=list)
    unrendered: list[Unrendered] = field(default_factory=list)

    @property
    def has_failed(self) -> bool:
        """Whether the build has given no objects."""
        return not isinstance(self.outcome, Output)


class Scheduler:
    """Offers the files of a tree to the renderers, and runs their tasks until no object asks for more."""

    def __init__(self, tree: Tree, renderers: Sequence[Renderer]) -> None:
        self.excluded: dict[str, Unchecked] = {}
        """The excluded files that a program has read all the same."""
        self.depends_on_version = False
        self._tree = tree
        self._renderers = renderers
        self._tasks: list[Task] = []
        self._results: list[_Result] = []
        self._expected: set[Path] = set()

    def run(self) -> list[Input]:
        """Return the objects and errors of all builds, and complete the tree's coverage. Raises `NoInput`."""
        left = list(self._tree.listing.found)
        for renderer in self._renderers:
            claimed = set(renderer.claim(left))
            left = [path for path in left if path not in claimed]
        for renderer in reversed(self._renderers):
            self._expected.update(renderer.expected())
            self._tasks += renderer.tasks()
        while self._tasks:
            self._run_stage(min(task.stage for task in self._tasks))
        inputs = []
        for earlier in self._results:
            build = self._under_assumption(earlier.build)  # A later Application may have named its directory.
            result = earlier if build is earlier.build else self._result(build, earlier.outcome)
            inputs += result.inputs
            self._tree.coverage.unrendered += result.unrendered
        return _without_repeated_errors(inputs)

    def _under_assumption(self, build: Build) -> Build:
        """Return a fallback build with an assumption, if its files may not be deployed as they are."""
        if build.is_fallback and not build.assumption:
            for place in (build.file, *build.file.parents):
                if cause := self._tree.coverage.uncertain.get(place):
                    return replace(build, assumption=cause)
                if place in self._tree.named:
                    break
        return build

    def _run_stage(self, stage: Stage) -> None:
        due = [task for task in self._tasks if task.stage is stage]
        self._tasks = [task for task in self._tasks if task.stage is not stage]
        builds = []
        for task in due:
            for build in self._prepare(task):
                if not build.is_fallback:
                    builds.append(build)
                elif stage is Stage.STANDALONE and build.file in self._expected:  # Another build may take its place.
                    later = Stage.ENTRY_POINT if deploys_others(self._tree, build) else Stage.LEFTOVER
                    self._tasks.append(Task(later, partial(list, [build])))
                elif build.file not in self._tree.coverage.deployed:
                    builds.append(self._under_assumption(build))
        self._run([build for build in builds if build.has_crds])
        self._run([build for build in builds if not build.has_crds])

    def _prepare(self, task: Task) -> list[Build]:
        """Return the builds of a task. They inherit the assumptions under which their owner was rendered."""
        owner = task.owner
        if owner is None:
            return list(task.prepare())
        builds = []
        try:
            for build in task.prepare():
                builds.append(build)  # noqa: PERF402 (the builds before an exception count)
        except NotChecked as error:
            self._tree.coverage.mark(owner, error.record)
        except (NoInput, DocumentError) as error:
            builds.append(failure(owner, str(error)))
        # An assumption that leaves the owner's spec as it is does not concern what the owner deploys.
        spec = owner.value.get("spec")
        inherited = next((cause for cause, other, _ in owner.assumptions if value_at(other, "spec") != spec), None)
        return [replace(build, owner=owner, assumption=inherited or build.assumption) for build in builds]

    def _run(self, builds: list[Build]) -> None:
        """Run builds, and queue the tasks that the objects in their output ask for."""
        if not builds:
            return
        tree = self._tree
        attempts = [partial(_attempt, build.run) for build in builds if build.run]
        tree.progress.begin("Rendering", len(attempts))
        outcomes = iter(parallel.run_all(attempts, tree.options.jobs, tree.progress))
        results = [self._result(build, next(outcomes) if build.run else Output()) for build in builds]
        siblings = Inventory(document for result in results for document in documents.objects(result.inputs))
        for result in results:
            if result.build.post_build:
                result.inputs = result.build.post_build(result.inputs, siblings)
        self._drop_fallbacks(results)
        self._results += results
        objects = [document for result in results for document in documents.objects(result.inputs)]
        objects = [document for document in objects if not document.is_approximate]
        tree.built.add(objects)
        for renderer in self._renderers:
            self._tasks += [task for document in objects for task in renderer.follow(document)]

    def _drop_fallbacks(self, results: Sequence[_Result]) -> None:
        """Drop the earlier fallback builds of the files that Flux or Argo CD has now built, and their tasks."""
        deployed = self._tree.coverage.deployed
        replaced: set[Path] = set()
        passed_over: set[Path] = set()
        for result in results:
            build = result.build
            if build.owner and not _is_unused(build):
                deployed.update(build.sources, build.passed_over)
                passed_over.update(build.passed_over)
                if not result.has_failed:
                    replaced.update(build.sources)
        replaced |= passed_over
        kept = []
        dropped: set[int] = set()
        for result in self._results:
            superseded = deployed if result.has_failed else replaced
            if result.build.is_fallback and result.build.file in superseded:
                self._tree.coverage.used -= {result.build.file} & passed_over
                dropped.update(id(document) for _, document in result.inputs)
            else:
                kept.append(result)
        self._results = kept
        if dropped:
            self._tree.built.remove(dropped)
            self._tasks = [task for task in self._tasks if id(task.owner) not in dropped]

    def _result(self, build: Build, outcome: Output | DocumentError | Unchecked) -> _Result:
        """Record the outcome of a build. Under an assumption, a failure is not an error."""
        result = _Result(build, outcome)
        causes = list(build.unchecked)
        self.depends_on_version |= build.depends_on_version
        if isinstance(outcome, Output):
            self._tree.coverage.used.update(build.sources)
            result.inputs = list(self._traced(build, outcome.objects))
            causes += outcome.unchecked
            if build.assumption:
                errors = [item for item in result.inputs if isinstance(item.document, DocumentError)]
                causes += [build.assumption._replace(message=str(error)) for _, error in errors]
                result.inputs = [item for item in result.inputs if isinstance(item.document, Document)]
        else:
            self._tree.coverage.fail([*build.sources, *build.templates])
            if isinstance(outcome, Unchecked):
                causes.append(outcome)
            elif build.assumption and (_is_unused(build) or not isinstance(outcome, CertainFailure)):
                causes.append(build.assumption._replace(message=str(outcome)))
            elif self._tree.options.tolerates_failed_builds and _is_rejection(outcome):
                causes.append(Unchecked(Reason.NOT_COMPARED, "", str(outcome)))
            elif build.locate:
                result.inputs.append(build.locate(outcome))
            else:
                result.inputs.append(Input(self._tree.name(build.file), outcome))
        file = self._tree.name(build.file)
        for cause in causes:
            if build.owner:
                result.unrendered.append(Unrendered.of(build.owner, cause))
            else:
                result.unrendered.append(Unrendered(file, build.origin.label or file, cause))
        return result

    def _traced(self, build: Build, rendered: Sequence[Document]) -> Iterator[Input]:
        """Yield the objects of a build at their files, with their origin."""
        is_excluded = self._tree.scope(build.file).is_excluded
        has_exclusions = bool(self._tree.options.exclude and build.origin.label)
        for file, document in build.trace(rendered):
            if has_exclusions and is_excluded(files.locate(file)):
                self.excluded[file] = Unchecked(Reason.EXCLUDED)
            elif isinstance(document, Document) and (build.origin != PLAIN or build.assumption):
                assumptions = document.assumptions
                if build.assumption:
                    assumptions = (Assumption(build.assumption), *assumptions)
                yield Input(file, replace(document, origin=build.origin, owner=build.owner, assumptions=assumptions))
            else:
                yield Input(file, document)


def _attempt(run: Callable[[], Output]) -> Output | DocumentError | Unchecked:
    try:
        return run()
    except DocumentError as error:
        return error
    except NotChecked as error:
        return error.record


def _is_rejection(error: DocumentError) -> bool:
    """Return whether a build has failed on its input, and not because a program is missing, crashed or was stopped."""
    return not isinstance(error, ProgramError) or bool(error.stderr)


def _is_unused(build: Build) -> bool:
    return build.assumption is not None and build.assumption.reason is Reason.NOT_DEPLOYED


def _without_repeated_errors(inputs: list[Input]) -> list[Input]:
    """Keep one of the equal errors that a file has in several overlays."""
    seen = set()
    result = []
    for item in inputs:
        if isinstance(item.document, DocumentError):
            key = item.file, item.document.line, str(item.document)
            if key in seen:
                continue
            seen.add(key)
        result.append(item)
    return result
