"""Collects the results of all builds, and gives a reason for each file that none of them has used."""

from collections.abc import Iterator, Sequence
from typing import Final

from crdkit.checkers.manifests.find import files, submodules
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.manifests.parse import variables
from crdkit.checkers.manifests.parse.documents import DocumentError, Input
from crdkit.checkers.manifests.render import other_tools, plain
from crdkit.checkers.manifests.render.result import Manifests
from crdkit.checkers.manifests.render.stages.rendering import BuildResult
from crdkit.checkers.manifests.render.tree import Tree, Unrendered
from crdkit.checkers.report.unchecked import Reason, Unchecked

_ONLY_FOR_OBJECTS: Final = (Reason.NOT_DEPLOYED, Reason.NEEDS_VALUES, Reason.OTHER_FINDING)
"""The reasons for skipping a file that are replaced with `Reason.NO_OBJECTS` if the file has no object."""


def account(tree: Tree, results: Sequence[BuildResult]) -> Manifests:
    """Return the objects and errors of all builds, with the files and the objects that were not checked.

    ``--substitute`` is applied here, except to the objects of charts.
    """
    inputs = _without_repeated_errors([item for result in results for item in result.inputs])
    inputs = substituted(inputs, tree.options)
    used, skipped = _used_and_skipped(tree)
    unrendered = list(dict.fromkeys(_unrendered(tree, results, inputs)))
    charts = [result.build.chart for result in results if result.build.chart and not result.has_failed]
    has_charts = any(result.build.chart_files for result in results)
    return Manifests(inputs, used, skipped, unrendered, charts, depends_on_version=has_charts)


def substituted(inputs: list[Input], options: ReadOptions) -> list[Input]:
    """Return the inputs with the values of ``--substitute``, and record whether one of those has applied."""
    if not options.variables:
        return inputs
    if not variables.names_in(inputs).isdisjoint(options.variables):
        options.used.add("substitute")
    return variables.substitute_all(inputs, options.variables)


def _used_and_skipped(tree: Tree) -> tuple[list[str], dict[str, Unchecked]]:
    """Return the names of the listed files that were used, and the reason for skipping each of the others."""
    coverage = tree.coverage
    entries = [(files.locate(name), name, cause) for name, cause in tree.listing.skipped.items()]
    unbuilt = Unchecked(Reason.NOT_DEPLOYED, "not part of any build")
    entries += [(path, name, coverage.skipped.get(path, unbuilt)) for path, name in tree.listing.found.items()]
    used = []
    skipped = {}
    for path, name, cause in entries:
        if path in coverage.used and cause.reason is not Reason.EXCLUDED:
            used.append(name)
        elif cause.reason in _ONLY_FOR_OBJECTS and not plain.has_objects(tree, path):
            skipped[name] = Unchecked(Reason.NO_OBJECTS, cause.detail)
        elif cause == files.OTHER_FORMAT:  # Discovery may have a better reason, as for a chart's pod.tpl.
            skipped[name] = coverage.skipped.get(path, cause)
        else:
            skipped[name] = cause
    return used, skipped | dict.fromkeys(coverage.excluded, Unchecked(Reason.EXCLUDED))


def _unrendered(tree: Tree, results: Sequence[BuildResult], inputs: list[Input]) -> Iterator[Unrendered]:
    """Yield the objects and directories that deploy more than was rendered."""
    yield from tree.coverage.unrendered
    for result in results:
        build = result.build
        for cause in result.unchecked:
            yield Unrendered(tree.name(build.file), build.origin.label or tree.name(build.file), cause)
    yield from other_tools.unrendered(inputs)
    if tree.working_directory == files.real("."):  # False for the copy of a git revision, which has no git index.
        for path, advice in submodules.not_checked_out(tree.listing, tree.coverage.used, tree.options.notices).items():
            yield Unrendered(tree.name(path), tree.name(path), Unchecked(Reason.NO_SUBMODULE, "", advice))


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
