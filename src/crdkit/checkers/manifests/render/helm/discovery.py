"""Finds the charts in the input and the files that belong to them, and plans a build for each set of value files."""

import re
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import field
from pathlib import Path
from typing import Final

from crdkit.apimachinery.meta.records import record
from crdkit.checkers.manifests.find.files import CHART
from crdkit.checkers.manifests.parse import documents, gitops
from crdkit.checkers.manifests.parse.documents import Document, DocumentError, NoInput
from crdkit.checkers.manifests.render import plain
from crdkit.checkers.manifests.render.build import Build, failed_build
from crdkit.checkers.manifests.render.helm import builds, charts, value_files
from crdkit.checkers.manifests.render.helm.charts import Chart
from crdkit.checkers.manifests.render.tree import Tree
from crdkit.checkers.report.unchecked import Reason, Unchecked

_RELEASE_KIND: Final = re.compile(rb"kind\"?: *+[\"']?(?:Application|ApplicationSet|HelmRelease)\b")


@record(frozen=False)
class FoundCharts:
    """The charts of the input that are not subcharts, and the files of the input that belong to them."""

    charts: list[Chart] = field(default_factory=list)
    files: set[Path] = field(default_factory=set)
    renders_releases: bool = False
    """Whether a template is for an Application, an ApplicationSet or a HelmRelease, which may install any chart."""


def find_charts(tree: Tree, paths: Sequence[Path]) -> FoundCharts:
    """Return the charts among some files. Raises `NoInput` if a pattern of ``--helm-values`` matches nothing."""
    found = FoundCharts()
    for path in sorted(paths, key=lambda path: len(path.parts)):  # A chart comes before its subcharts.
        if path.name == CHART and path not in found.files:
            _add_chart(tree, found, charts.local(tree, path.parent, tree.scope(path).checkout))
    if found.charts and not tree.options.is_base:
        for pattern in tree.options.helm_values:
            if not any(value_files.requested(tree, chart, [pattern]) for chart in found.charts):
                raise NoInput(f"--helm-values {pattern} matches no file")
    return found


def _add_chart(tree: Tree, found: FoundCharts, chart: Chart) -> None:
    """Add a chart and its files, apart from example manifests, and record why each file may go unused."""
    found.charts.append(chart)
    for path in chart.files:
        place = path.relative_to(chart.directory).as_posix()
        is_loaded = place.startswith(("templates/", "crds/", "charts/"))
        if path in tree.listing.found and (is_loaded or path == chart.file or not _is_deployable(tree, path)):
            found.files.add(path)
            if is_loaded and _RELEASE_KIND.search(tree.content(path)):
                found.renders_releases = True
        if is_loaded or path in found.files:
            tree.coverage.skip([path], _cause_if_unused(tree, chart, place))


def _is_deployable(tree: Tree, path: Path) -> bool:
    """Return whether a file in a chart's directory is a Chart.yaml, a kustomization or an untemplated manifest."""
    if path.name == CHART:
        return True
    if b"{{" not in tree.content(path):
        return path.stem.lower() == "kustomization" or plain.has_manifests(tree, path)
    objects = [document for document in tree.objects(path) if plain.is_manifest(document.value)]
    return any(b"{{" not in document.source.data for document in objects)


def _cause_if_unused(tree: Tree, chart: Chart, place: str) -> Unchecked:
    """Return the reason to report if no build uses the file at ``place``, a path relative to the chart."""
    if chart.is_ignored(place):
        return Unchecked(Reason.NOT_DEPLOYED, "ignored by .helmignore")
    if chart.metadata.get("type") == "library":
        return Unchecked(Reason.NOT_DEPLOYED, "library chart")
    if documents.chart_subdirectory(place) not in ("templates", "crds"):
        return Unchecked(Reason.NOT_DEPLOYED, "not a template of its chart")
    if not tree.options.reports_skipped_objects:
        return Unchecked(Reason.NO_OBJECTS, "not known to render with these values")
    if Path(place).name.startswith("_"):  # Helm names only the template that includes it.
        return Unchecked(Reason.NOT_DEPLOYED, "a partial, which is checked only where a template includes it")
    return Unchecked(Reason.NEEDS_VALUES, "not known to render with these values")


def plan_charts(tree: Tree, found: FoundCharts, written: Sequence[Document]) -> list[Build]:
    """Return the builds of the charts, beginning with those that install CRDs.

    ``written`` has the objects in the files outside the charts.
    """
    installable = [chart for chart in found.charts if chart.metadata.get("type") != "library"]
    dependencies = _dependencies(found) if installable and tree.options.is_validation else set()  # It may download.
    named = {name for document in written for name in gitops.chart_names(document.value)}
    planned: list[Build] = []
    for chart in sorted(installable, key=lambda chart: chart.file):
        is_named = chart.directory.name in named or ("" in named and chart.directory == chart.checkout.root)
        uses_gitops = is_named or found.renders_releases or gitops.ANY_CHART in named
        try:
            value_sets = value_files.choose(tree, chart, found.files, is_dependency=chart in dependencies)
            planned += [builds.plan(tree, chart, value_set, uses_gitops=uses_gitops) for value_set in value_sets]
        except (NoInput, DocumentError) as error:
            planned.append(failed_build(chart.file, chart.files, str(error)))
    return sorted(
        planned, key=lambda build: not (isinstance(build, builds.ChartBuild) and build.release.chart.has_crds)
    )


def _dependencies(found: FoundCharts) -> set[Chart]:
    """Return the charts that other charts of the input depend on, and give their values to."""
    dependencies: set[Chart] = set()
    for chart in found.charts:
        with suppress(NoInput, DocumentError):  # The chart's own build reports it.
            dependencies.update(part for _, part in chart.parts[1:])
    return dependencies
