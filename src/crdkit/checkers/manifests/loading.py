"""Reads and renders manifests for all commands, the console and the pytest fixture.

Local paths go through the stages that `crdkit.checkers.manifests` lists. So does a git revision, after it has been
copied to a temporary directory. The content of a URL or a cluster is only parsed.
"""

import errno
import os
import tempfile
from collections.abc import Iterable, Sequence
from dataclasses import replace
from pathlib import Path

from crdkit.checkers.manifests.find import files, git, sources
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.manifests.parse import crossplane, documents
from crdkit.checkers.manifests.parse.documents import DocumentError, Input, NoInput
from crdkit.checkers.manifests.render import other_tools
from crdkit.checkers.manifests.render.result import Manifests
from crdkit.checkers.manifests.render.stages import accounting, discovery, rendering
from crdkit.checkers.manifests.render.tree import CrdLookup, Tree, Unrendered
from crdkit.checkers.report.progress import NO_PROGRESS, Progress
from crdkit.checkers.report.unchecked import Reason, Unchecked


def load(
    locations: Sequence[str], options: ReadOptions, progress: Progress = NO_PROGRESS, crds: CrdLookup | None = None
) -> Manifests:
    """Read files, directories, glob patterns, ``-``, URLs, ``REVISION:PATH`` and ``cluster:[CONTEXT]``.

    Charts see the APIs of ``crds`` as installed. Raises `NoInput` if a location is unreadable. A malformed file or a
    failed rendering is part of the result. With ``options.is_base``, a revision may lack a path that the working tree
    has, and a revision whose copy is unreadable is listed as unrendered.
    """
    parts = []
    local = []
    revisions: dict[str, list[str]] = {}
    for location in locations:
        if sources.is_remote(location):
            inputs = sources.read_source(location)
            if not location.startswith(sources.CLUSTER):  # Live objects are already as they were deployed.
                inputs = accounting.substituted(inputs, options)
            parts.append(Manifests(inputs, used=[location], unrendered=other_tools.unrendered(inputs)))
        elif git.is_revision_path(location):
            revisions.setdefault(location.partition(":")[0], []).append(location)
        else:
            local.append(location)
    parts += [_load_revision(paths, options, progress, crds) for paths in revisions.values()]
    parts.append(_load_files(local, options, progress, crds, Path()))
    prefixes = [f"{revision}:" for revision in revisions]
    manifests = _combined(parts)
    options.note_use(manifests.files)
    return replace(manifests, revisions=prefixes, kube=options.kube, fail_on_unchecked=options.fail_on_unchecked)


def _load_files(
    paths: Sequence[str], options: ReadOptions, progress: Progress, crds: CrdLookup | None, working_directory: Path
) -> Manifests:
    """Discover and render the files at some local paths, and record whether each was used or skipped."""
    try:
        tree = Tree(paths, options, crds, progress, working_directory)
        builds = discovery.discover(tree)
        results = rendering.render(tree, builds.others)
        tree.input_objects = [document for result in results for document in documents.objects(result.inputs)]
        results += rendering.render(tree, builds.charts)
        return accounting.account(tree, results)
    except OSError as error:
        if error.errno != errno.ENAMETOOLONG:
            raise
        raise NoInput(f"cannot read {error.filename}: {error.strerror}") from error


def _combined(parts: Iterable[Manifests]) -> Manifests:
    """Merge the manifests of several locations, and add the CRDs that Crossplane would create for them."""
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
    locations: Sequence[str], options: ReadOptions, progress: Progress, crds: CrdLookup | None
) -> Manifests:
    """Load several ``REVISION:PATH`` of one revision from a temporary copy, and name each file in that form.

    Submodules that are needed but unreadable are listed as unrendered, unless they are excluded.
    """
    revision = locations[0].partition(":")[0]
    with tempfile.TemporaryDirectory(prefix="crdkit-") as temporary:
        root = files.real(temporary)
        copy = git.export(locations, root, may_be_new=options.is_base)
        names = _RevisionNames(revision, root, copy.places)
        exclusions = options.exclusions._replace(working_directory=copy.working_directory)
        matchers = [exclusions.matcher(place, root) for place in copy.places.values()]
        try:
            paths = list(map(str, copy.places.values()))
            result = names.rename_all(_load_files(paths, options, progress, crds, copy.working_directory))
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
        if any(matcher.matches(root / path / "*") for matcher in matchers):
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
