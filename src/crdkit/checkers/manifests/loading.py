"""Reads manifests for all commands, the console and the pytest fixture, and accounts for every file."""

from __future__ import annotations

import errno
import os
import tempfile
from collections.abc import Callable, Iterable, Sequence
from dataclasses import field, replace
from functools import partial
from pathlib import Path

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.values import deep_equal
from crdkit.apimachinery.meta.version import DEFAULT, KubeVersion
from crdkit.checkers.manifests import crossplane, files, git, sources, submodules, variables
from crdkit.checkers.manifests.documents import Document, DocumentError, Input, NoInput
from crdkit.checkers.manifests.identity import ObjectKey, object_key
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.manifests.renderers import RENDERERS, other_tools, plain
from crdkit.checkers.manifests.renderers.scheduler import Scheduler
from crdkit.checkers.manifests.tree import CustomApis, RenderedChart, Tree, Unrendered
from crdkit.checkers.report.findings import Finding, Report, Severity, Subject
from crdkit.checkers.report.progress import NO_PROGRESS, Progress
from crdkit.checkers.report.unchecked import Reason, Unchecked


@record(frozen=False)
class Manifests:
    """The objects and parse errors in some sources.

    Each file is either ``used``, directly or by a renderer, or ``skipped`` with a reason. ``unrendered`` has the
    objects and directories that deploy more than the result contains.
    """

    inputs: list[Input] = field(default_factory=list)
    used: list[str] = field(default_factory=list)
    skipped: dict[str, Unchecked] = field(default_factory=dict)
    unrendered: list[Unrendered] = field(default_factory=list)
    charts: list[RenderedChart] = field(default_factory=list)
    notes: list[tuple[str, str]] = field(default_factory=list)
    """Messages about a git revision as a whole, each with its location."""
    revisions: list[str] = field(default_factory=list)
    """The prefix, such as ``main:``, that the names of the files of each git revision have."""
    depends_on_version: bool = False
    """Whether another Kubernetes version could give other objects."""
    kube: KubeVersion = DEFAULT
    """The `ReadOptions.kube` with which they were read."""
    fail_on_unchecked: bool = False
    """The `ReadOptions.fail_on_unchecked` with which they were read."""

    @property
    def warnings(self) -> list[Finding]:
        """The warnings about objects that are missing from the result."""
        entries = [(file, 1, message) for file, message in self.notes]
        for file, cause in self.skipped.items():
            if cause.is_warning:
                entries.append((file, 1, f"not checked: {cause.with_remedy()}"))
        for file, name, cause, line in self.unrendered:
            if cause.is_warning:
                entries.append((file, line, ": ".join(filter(None, ("not checked", name, cause.with_remedy())))))
        return [Finding(Subject(file, -1), line, Severity.WARNING, "", text) for file, line, text in entries]

    @property
    def files(self) -> dict[str, Unchecked | None]:
        """Every file, with the reason why it was skipped, or None if it was used."""
        return self.skipped | dict.fromkeys(self.used)

    def add_to(self, report: Report) -> None:
        """Add the files and the warnings to a report. With ``fail_on_unchecked``, add errors instead of warnings."""
        report.files |= self.files
        report.add_release(self.kube)
        if not self.fail_on_unchecked:
            report.findings += self.warnings
            return
        for file, message in self.notes:
            report.add_partial(Subject(file, -1), Unchecked(Reason.OTHER_FINDING, message))
        for file, name, cause, line in self.unrendered:
            report.add_partial(Subject(file, -1, name, line), cause)
        reported = set(report.findings)
        report.findings += [error for error in report.unchecked_errors() if error not in reported]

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
        try:
            return _render(Tree(paths, options, custom_apis, progress, working_directory))
        except OSError as error:
            if error.errno != errno.ENAMETOOLONG:
                raise
            raise NoInput(f"cannot read {error.filename}: {error.strerror}") from error

    parts = []
    local = []
    revisions: dict[str, list[str]] = {}
    for location in locations:
        if sources.is_remote(location):
            inputs = sources.read_source(location)
            parts.append(Manifests(inputs, used=[location], unrendered=other_tools.unrendered(inputs)))
        elif git.is_revision_path(location):
            revisions.setdefault(location.partition(":")[0], []).append(location)
        else:
            local.append(location)
    parts += [_load_revision(paths, options, load_files) for paths in revisions.values()]
    parts.append(load_files(local, Path()))
    prefixes = [f"{revision}:" for revision in revisions]
    return replace(_combined(parts), revisions=prefixes, kube=options.kube, fail_on_unchecked=options.fail_on_unchecked)


def _render(tree: Tree) -> Manifests:
    """Offer the files of a tree to the renderers, and run their builds."""
    classes = RENDERERS if tree.options.render else [plain.Plain]
    scheduler = Scheduler(tree, [renderer(tree) for renderer in classes])
    inputs = scheduler.run()
    if tree.options.variables:
        inputs = variables.substitute_all(inputs, tree.options.variables)
    used, skipped = tree.coverage.account(tree.listing, partial(plain.has_objects, tree))
    unrendered = tree.coverage.unrendered + other_tools.unrendered(inputs, were_followed=tree.options.render)
    if tree.working_directory == files.real("."):  # The copy of a revision has no index.
        for path, advice in submodules.not_checked_out(tree.listing, tree.coverage.used, tree.options.notices).items():
            unrendered.append(Unrendered(tree.name(path), tree.name(path), Unchecked(Reason.NO_SUBMODULE, "", advice)))
    skipped |= scheduler.excluded
    unrendered = list(dict.fromkeys(unrendered))
    return Manifests(
        inputs, used, skipped, unrendered, tree.coverage.charts, depends_on_version=scheduler.depends_on_version
    )


def _combined(parts: Iterable[Manifests]) -> Manifests:
    result = Manifests()
    for part in parts:
        result.inputs += part.inputs
        result.used += part.used
        result.skipped |= part.skipped
        result.unrendered += part.unrendered
        result.charts += part.charts
        result.notes += part.notes
        result.depends_on_version |= part.depends_on_version
    result.inputs = list(crossplane.with_derived_crds(result.inputs))
    return result


def _load_revision(
    locations: Sequence[str], options: ReadOptions, load_files: Callable[[Sequence[str], Path], Manifests]
) -> Manifests:
    """Load some ``REVISION:PATH`` of one revision from a temporary copy, and name the files as git does."""
    revision = locations[0].partition(":")[0]
    with tempfile.TemporaryDirectory(prefix="crdkit-") as temporary:
        root = files.real(temporary)
        copy = git.export(locations, root, may_be_new=options.is_base)
        names = _RevisionNames(revision, root, copy.places)
        exclusions = options.exclusions._replace(working_directory=copy.working_directory)
        matchers = [exclusions.matcher(place, root) for place in copy.places.values()]
        try:
            result = names.rename_all(load_files(list(map(str, copy.places.values())), copy.working_directory))
        except NoInput as error:
            message = names.rename(str(error))
            if not options.is_base:
                raise NoInput(message) from error
            cause = Unchecked(Reason.NOT_COMPARED, "unreadable, so its objects are new", message)
            result = Manifests(unrendered=[Unrendered(locations[0], locations[0], cause)])
    missing = copy.missing
    if result.unrendered or any(isinstance(document, DocumentError) for _, document in result.inputs):
        missing |= copy.missing_if_build_fails
    for path, reason in missing.items():
        if any(is_excluded(root / path / "*") for is_excluded in matchers):
            continue
        cause = Unchecked(Reason.NO_SUBMODULE, "", reason)
        result.unrendered.insert(0, Unrendered(f"{revision}:{path}", str(path), cause))
    for location in locations:
        if location not in copy.places and not copy.missing:
            result.notes.append((location, "not in that revision, so its objects are new"))
    if warning := git.merge_base_warning(revision):
        result.notes.append((locations[0], warning))
    return result


class _RevisionNames:
    """Replaces the paths in the copy of a revision, which is in ``root``, with the ``REVISION:PATH`` of each."""

    def __init__(self, revision: str, root: Path, places: dict[str, Path]) -> None:
        self._prefix = f"{revision}:"
        self._root = str(root)
        self._relative_root = os.path.relpath(root)
        self._places = sorted(places.items(), key=lambda pair: -len(pair[1].parts))

    def rename(self, text: str) -> str:
        """Return a file name or a message with the paths replaced."""
        if self._root not in text:
            text = text.replace(self._relative_root, self._root)
        for location, path in self._places:
            text = text.replace(str(path), location.rstrip("/"))
        return text.replace(self._root, self._prefix).replace(f"{self._prefix}/", self._prefix)

    def rename_all(self, copy: Manifests) -> Manifests:
        """Return the manifests of the copy with the paths replaced."""
        unrendered = [
            Unrendered(self.rename(file), self.rename(name), self._rename_cause(cause), line)
            for file, name, cause, line in copy.unrendered
        ]
        return replace(
            copy,
            inputs=list(map(self._rename_input, copy.inputs)),
            used=list(map(self.rename, copy.used)),
            skipped={self.rename(file): cause for file, cause in copy.skipped.items()},
            unrendered=unrendered,
            charts=[chart._replace(file=self.rename(chart.file)) for chart in copy.charts],
        )

    def _rename_cause(self, cause: Unchecked) -> Unchecked:
        return Unchecked(cause.reason, self.rename(cause.detail), self.rename(cause.message))

    def _rename_input(self, item: Input) -> Input:
        file = self.rename(item.file)
        document = item.document
        if isinstance(document, DocumentError):
            return Input(file, DocumentError(self.rename(str(document)), document.line))
        origin = document.origin._replace(label=self.rename(document.origin.label))
        values = [replace(value_file, file=self.rename(value_file.file)) for value_file in document.values]
        return Input(file, replace(document, file=file, origin=origin, values=values))


def _is_copy(document: Document, other: Document) -> bool:
    """Return whether two manifests for one object are in different overlays, and differ at most in their metadata."""
    if document.origin.overlay == other.origin.overlay:
        return False
    return deep_equal(document.value | {"metadata": None}, other.value | {"metadata": None})
