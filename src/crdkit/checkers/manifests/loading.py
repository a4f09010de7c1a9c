"""Reads manifests for all commands, the console and the pytest fixture, and accounts for every file."""

from __future__ import annotations

import os
import tempfile
from collections.abc import Callable, Iterator, Sequence
from dataclasses import field, replace
from functools import partial
from pathlib import Path

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.values import deep_equal
from crdkit.checkers.manifests import crossplane, documents, files, git, parallel, sources, variables
from crdkit.checkers.manifests.documents import Document, DocumentError, Input, NoInput
from crdkit.checkers.manifests.identity import ObjectKey, display_name, object_key
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.manifests.origin import PLAIN
from crdkit.checkers.manifests.renderers import RENDERERS, other_tools
from crdkit.checkers.manifests.renderers.base import Build, Incomplete
from crdkit.checkers.manifests.renderers.plain import Plain
from crdkit.checkers.manifests.tree import CustomApis, Tree
from crdkit.checkers.report.findings import Finding, Report, Severity, Subject
from crdkit.checkers.report.progress import NO_PROGRESS, Progress


@record(frozen=False)
class Manifests:
    """The objects and parse errors in some sources.

    Each file is either ``used``, directly or by a renderer, or ``skipped`` with a reason. ``warnings`` are
    ``(file, message)`` pairs about objects that are missing from the result.
    """

    inputs: list[Input] = field(default_factory=list)
    used: list[str] = field(default_factory=list)
    skipped: dict[str, str] = field(default_factory=dict)
    warnings: list[tuple[str, str]] = field(default_factory=list)
    partial: dict[tuple[str, str], str] = field(default_factory=dict)
    """Why not all that an object or a file deploys is in the result, by the file and the object's name."""
    depends_on_version: bool = False
    """Whether another Kubernetes version could give other objects."""

    def add_to(self, report: Report) -> None:
        """Add the files and the warnings to a report."""
        report.files |= self.skipped | dict.fromkeys(self.used, "")
        report.findings += [Finding(Subject(file, -1), 1, Severity.WARNING, "", text) for file, text in self.warnings]

    def distinct(self) -> list[Input]:
        """Return the inputs without the objects that an earlier overlay or chart already has with the same spec."""
        seen: dict[ObjectKey, list[Document]] = {}
        result = []
        for item in self.inputs:
            if isinstance(document := item.document, Document):
                earlier = seen.setdefault(object_key(document.value), [])
                if any(_is_copy(document, other) for other in earlier):
                    continue
                earlier.append(document)
            result.append(item)
        return result


def load(
    locations: Sequence[str],
    options: ReadOptions,
    progress: Progress = NO_PROGRESS,
    custom_apis: CustomApis = lambda _: (),
) -> Manifests:
    """Read files, directories, glob patterns, ``-``, URLs, ``REVISION:PATH`` and ``cluster:[CONTEXT]``.

    Local files go through the `RENDERERS`. ``custom_apis`` adds to the APIs that charts see. Raises `NoInput` if a
    location is unreadable. A malformed file or a failed rendering is part of the result.
    """

    def load_files(paths: Sequence[str], working_directory: Path) -> Manifests:
        return _Loader(Tree(paths, options, custom_apis, progress, working_directory)).load()

    parts, local, revisions = [], [], dict[str, list[str]]()
    for location in locations:
        if sources.is_remote(location):
            inputs = sources.read_source(location)
            parts.append(Manifests(inputs, used=[location], partial=other_tools.unrendered(inputs)))
        elif git.is_revision_path(location):
            revisions.setdefault(location.partition(":")[0], []).append(location)
        else:
            local.append(location)
    parts += [_load_revision(each, options, load_files) for each in revisions.values()]
    parts.append(load_files(local, Path()))
    return Manifests(
        list(crossplane.with_derived_crds(item for part in parts for item in part.inputs)),
        [file for part in parts for file in part.used],
        {file: reason for part in parts for file, reason in part.skipped.items()},
        [warning for part in parts for warning in part.warnings],
        {key: reason for part in parts for key, reason in part.partial.items()},
        any(part.depends_on_version for part in parts),
    )


def _load_revision(
    locations: Sequence[str], options: ReadOptions, load_files: Callable[[Sequence[str], Path], Manifests]
) -> Manifests:
    """Load some ``REVISION:PATH`` of one revision from a temporary copy, and name the files as git does."""
    with tempfile.TemporaryDirectory(prefix="crdkit-") as temporary:
        root, revision = files.real(temporary), locations[0].partition(":")[0]
        paths, working_directory = git.export(locations, root, may_be_new=options.is_base)

        def rename(text: str) -> str:
            named = text.replace(os.path.relpath(root), str(root)) if str(root) not in text else text
            for location, path in sorted(paths.items(), key=lambda pair: -len(pair[1].parts)):
                named = named.replace(str(path), location.rstrip("/"))
            return named.replace(str(root), f"{revision}:").replace(f"{revision}:/", f"{revision}:")

        lacking = [(each, "not in that revision, so its objects are new") for each in locations if each not in paths]
        if git.lacks_merge_base(revision):
            lacking.append((locations[0], "no merge base, so the branch's latest commit is used; fetch more history"))
        try:
            copy = load_files(list(map(str, paths.values())), working_directory)
        except NoInput as error:
            if not options.is_base:
                raise NoInput(rename(str(error))) from error
            return Manifests(warnings=[(locations[0], f"unreadable, so its objects are new: {rename(str(error))}")])

    def renamed(file: str, document: Document | DocumentError) -> Input:
        if isinstance(document, DocumentError):
            return Input(rename(file), DocumentError(rename(str(document)), document.line))
        origin = document.origin._replace(label=rename(document.origin.label))
        values = [replace(each, file=rename(each.file)) for each in document.values]
        return Input(rename(file), replace(document, file=rename(file), origin=origin, values=values))

    return Manifests(
        [renamed(*item) for item in copy.inputs],
        [rename(file) for file in copy.used],
        {rename(file): reason for file, reason in copy.skipped.items()},
        [*lacking, *((rename(file), rename(message)) for file, message in copy.warnings)],
        {(rename(file), name): rename(reason) for (file, name), reason in copy.partial.items()},
        copy.depends_on_version,
    )


class _Loader:
    """Offers the files of a tree to the renderers, and runs their builds."""

    def __init__(self, tree: Tree) -> None:
        self._tree = tree
        self._renderers = [renderer(tree) for renderer in (RENDERERS if tree.options.render else [Plain])]
        self._result = Manifests()
        self._attempted: set[Path] = set()

    def load(self) -> Manifests:
        tree, result = self._tree, self._result
        left = list(tree.listing.found)
        for renderer in self._renderers:
            claimed = set(renderer.claim(left))
            left = [path for path in left if path not in claimed]
        reserved = {path for renderer in self._renderers for path in renderer.reserved()}
        builds = [build for renderer in reversed(self._renderers) for build in renderer.builds()]
        self._run([build for build in builds if build.file not in reserved])
        self._run([build for build in builds if build.file in reserved and build.file not in self._attempted])
        while builds := next(filter(None, (list(renderer.late_builds()) for renderer in self._renderers)), []):
            self._run([build for build in builds if build.has_crds])
            self._run([build for build in builds if not build.has_crds])
        for renderer in self._renderers:
            result.inputs = renderer.finish(result.inputs)
        if tree.options.variables:
            result.inputs = variables.substitute_all(result.inputs, tree.options.variables)
        result.used, result.skipped = tree.account()
        result.warnings = list(dict.fromkeys(tree.warnings))
        result.partial = tree.partial | other_tools.unrendered(result.inputs, were_followed=tree.options.render)
        return result

    def _run(self, builds: list[Build]) -> None:
        """Run builds, then those that the objects in their output ask for, and so on."""
        while builds:
            tasks = [partial(_attempt, build.run) for build in builds if build.run]
            self._tree.progress.begin("Rendering", len(tasks))
            rendered = iter(parallel.run_all(tasks, self._tree.options.jobs, self._tree.progress))
            outputs = [list(self._output(build, next(rendered) if build.run else [])) for build in builds]
            known = len(self._tree.built)
            self._tree.built += [document for output in outputs for document in documents.objects(output)]
            inputs = [item for build, output in zip(builds, outputs, strict=True) for item in build.post_build(output)]
            self._result.inputs += inputs
            objects = self._tree.built[known:] = list(documents.objects(inputs))
            builds = [build for renderer in self._renderers for build in renderer.follow(objects)]

    def _output(self, build: Build, rendered: list[Document] | DocumentError | Incomplete) -> Iterator[Input]:
        """Record the outcome of a build, and yield its objects and errors."""
        tree, name = self._tree, self._tree.name(build.file)
        self._attempted.update([build.file, *build.sources])
        tree.warnings += [(name, message) for message in build.warnings]
        self._result.depends_on_version |= build.depends_on_version
        if isinstance(rendered, DocumentError):
            tree.reasons |= dict.fromkeys(build.sources, "rendering failed")
            yield build.locate(rendered) if build.locate else Input(name, rendered)
            return
        subject = (build.owner.file, display_name(build.owner.value)) if build.owner else (name, build.origin.label)
        if reason := rendered.reason if isinstance(rendered, Incomplete) else build.unchecked:
            tree.partial.setdefault(subject, reason)
        rendered = list(rendered.rendered) if isinstance(rendered, Incomplete) else rendered
        if not rendered and reason != build.unchecked:
            tree.warnings.append((subject[0], f"not checked: {subject[1]}: {reason}"))
        tree.used.update(build.sources)
        is_excluded = tree.scope(build.file).is_excluded
        for file, document in build.trace(rendered):
            if build.origin.label and is_excluded(files.locate(file)):  # The program has read it all the same.
                tree.omitted[file] = files.EXCLUDED
            elif isinstance(document, Document) and build.origin != PLAIN:
                yield Input(file, replace(document, origin=build.origin))
            else:
                yield Input(file, document)


def _attempt(run: Callable[[], list[Document]]) -> list[Document] | DocumentError | Incomplete:
    try:
        return run()
    except (DocumentError, Incomplete) as error:
        return error


def _is_copy(document: Document, other: Document) -> bool:
    """Return whether two manifests for one object are in different overlays, and differ at most in their metadata."""
    left, right = (it.value | {"metadata": None} for it in (document, other))
    return document.origin.overlay != other.origin.overlay and deep_equal(left, right)
