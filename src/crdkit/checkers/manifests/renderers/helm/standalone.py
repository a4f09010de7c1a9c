"""Finds the charts in the input, and plans to render each by itself with the value files that lie beside it.

A chart that Flux, Argo CD or another chart deploys is rendered here only with its test values or ``--helm-values``,
unless the user names its directory. A build with guessed values is dropped if Flux or Argo CD later deploys the chart.
"""

from __future__ import annotations

import glob
import itertools
import os
import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import field
from pathlib import Path
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.records import record
from crdkit.checkers.manifests import documents, files, sources
from crdkit.checkers.manifests.documents import Document, DocumentError, Input, NoInput
from crdkit.checkers.manifests.identity import DEFAULT_NAMESPACE, defined_kind
from crdkit.checkers.manifests.origin import Origin, Overlay, Substitution, Tool
from crdkit.checkers.manifests.renderers import plain
from crdkit.checkers.manifests.renderers.build import Build, at_line, failed_build
from crdkit.checkers.manifests.renderers.helm import alternatives, charts, flags, releases, template
from crdkit.checkers.manifests.renderers.helm.charts import CHART, VALUES, Chart
from crdkit.checkers.manifests.renderers.helm.rendering import ChartBuild, Release, preload
from crdkit.checkers.manifests.renderers.programs import ProgramError
from crdkit.checkers.manifests.tree import Tree, once_per_tree
from crdkit.checkers.report.unchecked import Reason, Unchecked

_RELEASE_KIND: Final = re.compile(rb"kind\"?: *+[\"']?(?:Application|ApplicationSet|HelmRelease)\b")
_RELEASE_KINDS: Final = ("Application", "ApplicationSet", "HelmRelease")
_TEST_VALUES: Final = "ci/*-values.yaml"
"""The value files that chart-testing installs a chart with."""
_OTHER_VALUES: Final = ("values[-._]*.y*ml", "*[-._]values.y*ml", "values/*.y*ml")


@record
class FoundCharts:
    """The charts of the input that are not subcharts, and the files of the input that belong to them."""

    charts: list[Chart] = field(default_factory=list)
    files: set[Path] = field(default_factory=set)
    with_owners: set[Chart] = field(default_factory=set)
    """The charts that have a template for an Application, an ApplicationSet or a HelmRelease."""


class _ValueSet(NamedTuple):
    """The value files for one rendering of a chart."""

    paths: Sequence[Path]
    is_guess: bool = False
    """Whether the choice of files is a guess, unlike that of ``--helm-values`` or ``ci``, and so may lack values."""
    others: Sequence[Path] = ()
    """For a guess, the files that may supply the values which ``paths`` lack."""


def find_charts(tree: Tree, paths: Sequence[Path]) -> FoundCharts:
    """Return the charts among some files. Raises `NoInput` if a pattern of ``--helm-values`` matches nothing."""
    found = FoundCharts()
    for path in sorted(paths, key=lambda path: len(path.parts)):  # A chart comes before its subcharts.
        if path.name == CHART and path not in found.files:
            _add_chart(tree, found, charts.local(tree, path.parent, tree.scope(path).checkout))
    if found.charts and not tree.options.is_base:
        for pattern in tree.options.helm_values:
            if not any(_requested_values(tree, chart, [pattern]) for chart in found.charts):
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
                found.with_owners.add(chart)
        if is_loaded or path in found.files:
            tree.coverage.skip([path], _cause_if_unused(tree, chart, place))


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


def plan_charts(tree: Tree, found: FoundCharts, *, with_owners: bool) -> list[Build]:
    """Return the builds of the charts that are in ``found.with_owners``, or if ``with_owners`` is false, of the rest.

    The caller builds the former first, since the Flux or Argo CD objects that they render may deploy the latter.
    """
    installable = [chart for chart in found.charts if chart.metadata.get("type") != "library"]
    wanted = [chart for chart in installable if (chart in found.with_owners) == with_owners]
    builds: list[Build] = []
    dependencies = _dependencies(found) if wanted and tree.options.follow_releases else set()  # It may download them.
    for chart in sorted(wanted, key=lambda chart: chart.file):
        is_deployed = chart.file in tree.coverage.deployed or chart in dependencies
        try:
            value_sets = _value_sets(tree, found, chart, is_deployed=is_deployed)
            builds += [_plan(tree, found, chart, value_set) for value_set in value_sets]
        except (NoInput, DocumentError) as error:
            builds.append(failed_build(chart.file, chart.files, str(error)))
    return builds


def _dependencies(found: FoundCharts) -> set[Chart]:
    """Return the charts that other charts of the input depend on, and give their values to."""
    dependencies: set[Chart] = set()
    for chart in found.charts:
        with suppress(NoInput, DocumentError):  # The chart's own build reports it.
            dependencies.update(part for _, part in chart.parts[1:])
    return dependencies


def _value_sets(tree: Tree, found: FoundCharts, chart: Chart, *, is_deployed: bool) -> list[_ValueSet]:
    """Return the values to render a chart with: those that the user names, or else those that the repository has."""
    if requested := _requested_values(tree, chart, tree.options.helm_values):
        return [_ValueSet(paths) for paths in requested]
    if not tree.options.follow_releases:
        return [_ValueSet(())]
    tested = _value_files(found, chart, [_TEST_VALUES])
    value_sets = [_ValueSet([path]) for path in tested]
    if is_deployed and chart.directory not in tree.named:
        return value_sets
    tested_targets = set(map(files.real, tested))
    others = [path for path in _value_files(found, chart, _OTHER_VALUES) if files.real(path) not in tested_targets]
    others = [path for path in others if _has_values(tree, chart, path)]
    for path in others:
        rest = [other for other in others if other != path]
        value_sets.append(_ValueSet([path], is_guess=True, others=rest))
    # People install a chart with its defaults too, so other files may supply only the values that those lack.
    return [*value_sets, _ValueSet((), is_guess=True, others=others)]


def _value_files(found: FoundCharts, chart: Chart, patterns: Sequence[str]) -> list[Path]:
    """Return the files of a chart that match some patterns, apart from its defaults and excluded files."""
    paths = {path for pattern in patterns for path in chart.directory.glob(pattern)}
    return sorted(path for path in paths if path in found.files and path != chart.directory / VALUES)


def _has_values(tree: Tree, chart: Chart, path: Path) -> bool:
    """Return whether a file has values, and is not a template for them or encrypted."""
    try:
        values = releases.read_values(tree, path, chart.checkout)
    except NoInput:
        return b"{{" not in tree.content(path)  # A malformed file is kept, so that its build reports the error.
    return not any("sops" in document.value or "$schema" in document.value for document in values)


def _requested_values(tree: Tree, chart: Chart, patterns: Sequence[str]) -> list[tuple[Path, ...]]:
    """Return the value files for each rendering that ``--helm-values`` asks for.

    A pattern is relative to the chart, or else to the working directory. Commas separate files to combine.
    """

    def matching(pattern: str) -> list[Path]:
        for root in (chart.directory, tree.working_directory):
            if names := glob.glob(pattern, root_dir=root):  # noqa: PTH207
                for directory in {(root / name).parent for name in names}:  # `locate` follows its links.
                    files.Checkout.around(directory).check(directory)
                return sorted(files.locate(root / name) for name in names)
        return []

    return [paths for pattern in patterns for paths in itertools.product(*map(matching, pattern.split(",")))]


def _read(tree: Tree, chart: Chart, paths: Sequence[Path]) -> list[Document]:
    """Return the values in some files. Only the command line may name one outside the checkout."""
    values = []
    for path in paths:
        files.Checkout.around(path).check(path)
        if not (tree.options.trusts_helm_values or chart.checkout.contains(path)):
            raise NoInput(f"the value file {path.name} is outside the checkout; give it on the command line")
        values += releases.read_values(tree, path, files.Checkout(files.real(path).parent, is_repository=True))
    return values


@once_per_tree  # Several charts can use the same URL.
def _named_file(tree: Tree, name: str) -> bytes:
    """Return a file or URL that the command line names. Raises `NoInput`, also for a link out of a checkout."""
    if name.startswith(("https://", "http://")):
        return sources.download(name)
    files.Checkout.around(name).check(name)
    return tree.raw_content(Path(name))


def _plan(tree: Tree, found: FoundCharts, chart: Chart, value_set: _ValueSet) -> Build:
    """Return the build of a chart with some value files, and with the flags of ``--helm-option``."""
    paths = value_set.paths
    directory = chart.directory
    names = ", ".join(
        os.path.relpath(path, directory if directory in path.parents else tree.working_directory) for path in paths
    )
    label = f"{tree.name(directory)} with {names}" if paths else tree.name(directory)
    origin = _origin(tree, found, label, tree.overlay(directory)._replace(variant=names))
    other_values = [document.value for document in _read(tree, chart, value_set.others)]
    if not paths:
        defaults = next((document.value for document in _defaults(tree, chart)), {})
        other_values = list(filter(None, (alternatives.unset_in(defaults, values) for values in other_values)))
    given = flags.separate(tree.options.helm_option)
    given_values = [releases.parse_values(_named_file(tree, name), name, 1) for name in given.value_files]
    release = Release(
        chart=chart,
        tool=origin.tool,
        values=[*_read(tree, chart, paths), *itertools.chain(*given_values)],
        flags=["--include-crds", *given.others],
        file_parameters={key: _named_file(tree, name) for key, name in given.file_parameters.items()},
        may_need_values=value_set.is_guess,
        other_values=other_values,
    )
    preload(tree, chart)
    used = [chart.file, directory / VALUES, *paths, *map(files.real, paths)]
    is_fallback = value_set.is_guess and directory not in tree.named
    return ChartBuild(file=chart.file, sources=used, origin=origin, is_fallback=is_fallback, release=release)


def _origin(tree: Tree, found: FoundCharts, label: str, overlay: Overlay) -> Origin:
    """Return the origin of a chart's objects. The installed Helm deploys them, unless Argo CD is in use."""
    origin = Origin(label, overlay, Substitution.NEVER, tool=Tool.CHART)
    uses_argo = found.with_owners or tree.built.of_kind("Application") or tree.built.of_kind("ApplicationSet")
    if uses_argo or not tree.options.follow_releases:
        return origin
    options = ("ServerSideApply=true",) if template.version_numbers(tree) >= (4, 0) else ()
    return origin._replace(tool=Tool.HELM, sync_options=options)


def locate_error(tree: Tree, build: ChartBuild, error: DocumentError) -> Input:
    """Attribute a failure to the chart's Chart.yaml, and name the value files with which it occurred."""
    value_files = build.origin.overlay.variant
    message = f"with {value_files}: {error}" if value_files else str(error)
    if isinstance(error, ProgramError) and error.stderr:
        message += " (if it needs options, use --helm-values or --helm-option)"
    return Input(tree.name(build.file), DocumentError(message, 1))


def locate_objects(tree: Tree, build: ChartBuild, rendered: Sequence[Document]) -> Iterator[Input]:
    """Attribute each rendered object to its template, or to Chart.yaml if the template is in another directory."""
    chart = build.release.chart
    values = build.release.values
    defaults = _defaults(tree, chart)
    own_files = set(chart.files)
    for document in rendered:
        source = chart.source(document.template)
        tree.coverage.used.add(source)
        file = source if source in own_files else chart.file
        placed = at_line(tree.name(file), 1, document)
        if document.release_namespace != DEFAULT_NAMESPACE and not defined_kind(document.value).kind:
            placed = releases.in_namespace(placed, document.release_namespace)
        placed.is_create_only |= document.is_in_crds_directory
        has_no_better_place = file == chart.file or document.value.get("kind") in _RELEASE_KINDS
        placed.values = [*defaults, *values] if has_no_better_place and not placed.assumptions else values
        yield Input(placed.file, placed)


def _defaults(tree: Tree, chart: Chart) -> list[Document]:
    return tree.objects(chart.directory / VALUES) if files.is_file(chart.directory / VALUES) else []


def _is_deployable(tree: Tree, path: Path) -> bool:
    """Return whether a file in a chart's directory is a Chart.yaml, a kustomization or an untemplated manifest."""
    if path.name == CHART:
        return True
    if b"{{" not in tree.content(path):
        return path.stem.lower() == "kustomization" or plain.has_manifests(tree, path)
    objects = [document for document in tree.objects(path) if plain.is_manifest(document.value)]
    return any(b"{{" not in document.source.data for document in objects)
