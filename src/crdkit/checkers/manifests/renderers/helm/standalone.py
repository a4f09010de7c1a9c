"""Finds the charts in the input, and plans a build for each chart and each set of values to render it with.

``--helm-values`` names the values. Without it, ``crdkit validate`` uses each value file that lies beside the chart, as
well as the defaults, and the other commands use the defaults.
"""

from __future__ import annotations

import glob
import itertools
import os
import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import field, replace
from pathlib import Path
from typing import ClassVar, Final, NamedTuple

from typing_extensions import override

from crdkit.apimachinery.gocompat import yaml
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.values import string_at
from crdkit.checkers.manifests import documents, files, gitops, sources
from crdkit.checkers.manifests.documents import Document, DocumentError, DocumentText, Input, NoInput, ProgramError
from crdkit.checkers.manifests.files import CHART
from crdkit.checkers.manifests.identity import DEFAULT_NAMESPACE, defined_kind
from crdkit.checkers.manifests.origin import Origin, Tool
from crdkit.checkers.manifests.renderers import other_tools, plain, programs
from crdkit.checkers.manifests.renderers.build import Build, Output, at_first_line, failed_build
from crdkit.checkers.manifests.renderers.helm import alternatives, charts, flags, schemas, template
from crdkit.checkers.manifests.renderers.helm.charts import VALUES, Chart
from crdkit.checkers.manifests.renderers.helm.rendering import HelmRun, Release
from crdkit.checkers.manifests.tree import RenderedChart, Tree, once_per_tree
from crdkit.checkers.report.unchecked import Reason, Unchecked

_RELEASE_KIND: Final = re.compile(rb"kind\"?: *+[\"']?(?:Application|ApplicationSet|HelmRelease)\b")
_TEST_VALUES: Final = "ci/*-values.yaml"
"""The value files that chart-testing installs a chart with."""
_OTHER_VALUES: Final = ("values[-._]*.y*ml", "*[-._]values.y*ml", "values/*.y*ml")


@record(frozen=False)
class FoundCharts:
    """The charts of the input that are not subcharts, and the files of the input that belong to them."""

    charts: list[Chart] = field(default_factory=list)
    files: set[Path] = field(default_factory=set)
    renders_releases: bool = False
    """Whether a template is for an Application, an ApplicationSet or a HelmRelease, which may install any chart."""


@record(kw_only=True)
class ChartBuild(Build):
    """A build that runs Helm."""

    runs_program: ClassVar[bool] = True

    release: Release

    @override
    def run(self, tree: Tree, /) -> Output:
        return HelmRun(tree, self.release).output()

    @override
    def locate_objects(self, tree: Tree, rendered: Sequence[Document], /) -> Iterator[Input]:
        """Attribute each rendered object to its template, or to Chart.yaml if the template is in another directory."""
        chart = self.release.chart
        values = self.release.values
        defaults = _defaults(tree, chart)
        own_files = set(chart.files)
        for document in rendered:
            source = chart.source(document.template)
            tree.coverage.used.add(source)
            file = source if source in own_files else chart.file
            placed = _in_release_namespace(at_first_line(tree.name(file), document))
            placed.is_create_only |= document.is_in_crds_directory
            placed.values = [*defaults, *values] if file == chart.file and not placed.assumptions else values
            yield Input(placed.file, placed)

    @override
    def locate_error(self, tree: Tree, error: DocumentError) -> Input:
        """Attribute a failure to the chart's Chart.yaml, and name the value files with which it occurred."""
        value_files = self.origin.overlay.variant
        message = f"with {value_files}: {error}" if value_files else str(error)
        if isinstance(error, ProgramError) and error.stderr:
            message += " (if it needs options, use --helm-values or --helm-option)"
        return Input(tree.name(self.file), DocumentError(message, 1))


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
                found.renders_releases = True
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


def plan_charts(tree: Tree, found: FoundCharts, written: Sequence[Document]) -> list[Build]:
    """Return the builds of the charts, beginning with those that install CRDs.

    ``written`` has the objects in the files outside the charts.
    """
    installable = [chart for chart in found.charts if chart.metadata.get("type") != "library"]
    dependencies = _dependencies(found) if installable and tree.options.is_validation else set()  # It may download.
    deployers = [document.value for document in written if gitops.deploys_others(document.value)]
    builds: list[Build] = []
    for chart in sorted(installable, key=lambda chart: chart.file):
        name = chart.directory.name
        uses_gitops = found.renders_releases or any(gitops.may_install_chart(other, name) for other in deployers)
        try:
            value_sets = _value_sets(tree, found, chart, is_dependency=chart in dependencies)
            builds += [_plan(tree, chart, value_set, uses_gitops=uses_gitops) for value_set in value_sets]
        except (NoInput, DocumentError) as error:
            builds.append(failed_build(chart.file, chart.files, str(error)))
    return sorted(builds, key=lambda build: not (isinstance(build, ChartBuild) and build.release.chart.has_crds))


def _dependencies(found: FoundCharts) -> set[Chart]:
    """Return the charts that other charts of the input depend on, and give their values to."""
    dependencies: set[Chart] = set()
    for chart in found.charts:
        with suppress(NoInput, DocumentError):  # The chart's own build reports it.
            dependencies.update(part for _, part in chart.parts[1:])
    return dependencies


def _value_sets(tree: Tree, found: FoundCharts, chart: Chart, *, is_dependency: bool) -> list[_ValueSet]:
    """Return the values to render a chart with: those that the user names, or else those that the repository has.

    A dependency of another chart gets its values from that chart. On its own, it is rendered only with its test values.
    """
    if requested := _requested_values(tree, chart, tree.options.helm_values):
        return [_ValueSet(paths) for paths in requested]
    if not tree.options.is_validation:
        return [_ValueSet(())]
    tested = _value_files(found, chart, [_TEST_VALUES])
    value_sets = [_ValueSet([path]) for path in tested]
    if is_dependency and chart.directory not in tree.named:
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
        values = _read_values(tree, path, chart.checkout)
    except NoInput:
        return b"{{" not in tree.content(path)  # A malformed file is kept, so that its build reports the error.
    return not any("sops" in document.value or "$schema" in document.value for document in values)


def _requested_values(tree: Tree, chart: Chart, patterns: Sequence[str]) -> list[tuple[Path, ...]]:
    """Return the value files for each rendering that ``--helm-values`` asks for.

    A pattern is relative to the chart, or else to the working directory. Commas separate files to combine.
    """

    def matching(pattern: str) -> list[Path]:
        if tree.options.trusts_helm_values and files.is_pipe(Path(pattern)):
            return [Path(pattern)]  # Its resolved name would have the ID of this process.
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
        if tree.options.trusts_helm_values and files.is_pipe(path):
            values += _parse_values(_named_file(tree, str(path)), str(path))
            continue
        files.Checkout.around(path).check(path)
        if not (tree.options.trusts_helm_values or chart.checkout.contains(path)):
            raise NoInput(f"the value file {path.name} is outside the checkout; give it on the command line")
        values += _read_values(tree, path, files.Checkout(files.real(path).parent, is_repository=True))
    return values


def _read_values(tree: Tree, path: Path, checkout: files.Checkout) -> list[Document]:
    """Return the documents of a value file. Raises `NoInput` if it is malformed, missing or outside a checkout."""
    if not checkout.contains(path):
        raise NoInput(f"the value file {path.name} is outside the checkout")
    if not files.is_file(path):
        raise NoInput(f"the value file {tree.name(path)} does not exist")
    return _parse_value_file(tree, files.locate(path))


@once_per_tree
def _parse_value_file(tree: Tree, file: Path) -> list[Document]:
    return _parse_values(tree.content(file), tree.name(file))


def _parse_values(text: bytes, file: str) -> list[Document]:
    """Return Helm values as documents, so that a finding can point to their lines. Raises `NoInput` if malformed."""
    result = []
    for part, first_line in documents.split(text):
        try:
            value = yaml.read(part, strict_merges=False).value
        except yaml.YamlError as error:
            raise NoInput(f"the values in {file} are malformed: {error}") from error
        if not isinstance(value, dict | None):
            raise NoInput(f"the values in {file} are not a mapping")
        if value:
            result.append(Document(file, value, DocumentText(part, first_line)))
    return result


@once_per_tree  # Several charts can use the same URL.
def _named_file(tree: Tree, name: str) -> bytes:
    """Return a file or URL that the command line names. Raises `NoInput`, also for a link out of a checkout."""
    if name.startswith(("https://", "http://")):
        return sources.download(name)
    files.Checkout.around(name).check(name)
    return tree.raw_content(Path(name))


def _plan(tree: Tree, chart: Chart, value_set: _ValueSet, *, uses_gitops: bool) -> Build:
    """Return the build of a chart with some value files, and with the flags of ``--helm-option``.

    ``uses_gitops`` is whether a Flux or Argo CD object of the input may install the chart, with values of its own.
    """
    paths = value_set.paths
    directory = chart.directory
    names = ", ".join(_value_file_name(tree, chart, path) for path in paths)
    label = f"{tree.name(directory)} with {names}" if paths else tree.name(directory)
    origin = Origin(label, tree.overlay(directory)._replace(variant=names), Tool.CHART)
    if tree.options.is_validation and not uses_gitops:
        origin = origin._replace(tool=Tool.HELM, is_server_side=template.version_numbers(tree) >= (4, 0))
    release = _release(tree, chart, value_set, origin.tool)
    # Read the chart and find Helm before any process is forked.
    schemas.prepared(tree, chart)
    programs.find(tree, "helm")
    build = ChartBuild(
        file=chart.file,
        sources=[chart.file, directory / VALUES, *paths, *map(files.real, paths)],
        chart_files=chart.files,
        chart=RenderedChart(tree.name(chart.file), string_at(chart.metadata, "name"), origin.overlay),
        origin=origin,
        release=release,
    )
    if any("sops" in document.value for document in release.values):
        return replace(build, assumption=Unchecked(Reason.NEEDS_CLUSTER, "its values are encrypted with SOPS"))
    if not value_set.is_guess or directory in tree.named:
        return build
    if uses_gitops:
        return replace(build, assumption=Unchecked(Reason.NEEDS_VALUES, "Flux or Argo CD may set them"))
    return other_tools.with_test_data_assumption(tree, build)


def _release(tree: Tree, chart: Chart, value_set: _ValueSet, tool: Tool) -> Release:
    """Read the values and the files that Helm needs. Raises `NoInput`."""
    paths = value_set.paths
    other_values = [document.value for document in _read(tree, chart, value_set.others)]
    if not paths:
        defaults = next((document.value for document in _defaults(tree, chart)), {})
        other_values = list(filter(None, (alternatives.unset_in(defaults, values) for values in other_values)))
    given = flags.separate(tree.options.helm_option)
    given_values = [_parse_values(_named_file(tree, name), name) for name in given.value_files]
    return Release(
        chart=chart,
        tool=tool,
        values=[*_read(tree, chart, paths), *itertools.chain(*given_values)],
        flags=["--include-crds", *given.others],
        file_parameters={key: _named_file(tree, name) for key, name in given.file_parameters.items()},
        may_need_values=value_set.is_guess,
        other_values=other_values,
    )


def _value_file_name(tree: Tree, chart: Chart, path: Path) -> str:
    """Return the name of a value file in reports, which also pairs a rendering with that of an earlier revision."""
    if files.is_pipe(path):
        return str(path)
    return os.path.relpath(path, chart.directory if chart.directory in path.parents else tree.working_directory)


def _in_release_namespace(document: Document) -> Document:
    """Return an object with its release's namespace, unless it has one. A cluster-scoped object loses it later."""
    namespace = document.release_namespace
    metadata = document.value.get("metadata")
    if namespace in ("", DEFAULT_NAMESPACE) or defined_kind(document.value).kind:
        return document
    if not isinstance(metadata, dict) or metadata.get("namespace"):
        return document
    return replace(document, value=document.value | {"metadata": metadata | {"namespace": namespace}})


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
