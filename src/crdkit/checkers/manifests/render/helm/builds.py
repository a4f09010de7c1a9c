"""Plans the build of a chart with one set of value files, and attributes each rendered object to its template."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import ClassVar, Final, override

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.values import string_at
from crdkit.checkers.manifests.find import files
from crdkit.checkers.manifests.parse.documents import Document, DocumentError, Input, ProgramError
from crdkit.checkers.manifests.parse.identity import DEFAULT_NAMESPACE, defined_kind
from crdkit.checkers.manifests.parse.origin import Origin, Tool
from crdkit.checkers.manifests.render import other_tools, programs
from crdkit.checkers.manifests.render.build import Build, Output, at_first_line
from crdkit.checkers.manifests.render.helm import alternatives, flags, schemas, template, value_files
from crdkit.checkers.manifests.render.helm.charts import VALUES, Chart
from crdkit.checkers.manifests.render.helm.failures import MalformedValues
from crdkit.checkers.manifests.render.helm.rendering import HelmRun, Release
from crdkit.checkers.manifests.render.helm.value_files import ValueSet
from crdkit.checkers.manifests.render.tree import RenderedChart, Tree
from crdkit.checkers.report.unchecked import Reason, Unchecked

_RELEASE_HAS_VALUES: Final = Unchecked(Reason.NEEDS_VALUES, "those of its release, which helm get values prints")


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
        values = self.release.value_documents
        defaults = value_files.defaults(tree, chart)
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
        """Attribute a failure to a malformed value file or else to Chart.yaml, and name the build's value files."""
        names = self.origin.overlay.variant
        message = f"with {names}: {error}" if names else str(error)
        if isinstance(error, MalformedValues):
            return Input(error.file, DocumentError(message, error.line))
        if isinstance(error, ProgramError) and error.stderr:
            message += " (if it needs options, use --helm-values or --helm-option)"
        return Input(tree.name(self.file), DocumentError(message, 1))


def plan(tree: Tree, chart: Chart, value_set: ValueSet, *, uses_gitops: bool) -> Build:
    """Return the build of a chart with some value files, and with the flags of ``--helm-option``.

    ``uses_gitops`` is whether a Flux or Argo CD object of the input may install the chart, with values of its own.
    """
    paths = value_set.paths
    directory = chart.directory
    names = ", ".join(value_files.display_name(tree, chart, path) for path in paths)
    label = f"{tree.name(directory)} with {names}" if paths else tree.name(directory)
    origin = Origin(label, tree.overlay(directory)._replace(variant=names), Tool.CHART)
    if tree.options.is_validation and not uses_gitops:
        is_allowed = flags.boolean_in(tree.options.helm_option, "--server-side") is not False
        origin = origin._replace(tool=Tool.HELM, is_server_side=is_allowed and template.version_numbers(tree) >= (4, 0))
    find_release = tree.options.find_release
    name = string_at(chart.metadata, "name")
    installed = find_release(name) if find_release else None
    origin = origin._replace(chart=name, release=installed.name if installed else "")
    release = _release(tree, chart, value_set, origin)
    is_empty = not (any(document.value for document in release.value_documents) or flags.sets_values(release.flags))
    is_guess = value_set.is_guess and not flags.sets_values(tree.options.helm_option)
    lacks_values = (is_empty or is_guess) and installed and installed.has_values
    release = replace(release, is_known_upgrade=bool(installed and not lacks_values))
    # Read the chart and find Helm before any process is forked.
    schemas.prepared(tree, chart)
    programs.find(tree, "helm")
    build = ChartBuild(
        file=chart.file,
        sources=[chart.file, directory / VALUES, *paths, *map(files.real, paths)],
        chart_files=chart.files,
        chart=RenderedChart(tree.name(chart.file), name, origin.overlay),
        origin=origin,
        release=release,
        unchecked=[_RELEASE_HAS_VALUES] if lacks_values else [],
    )
    if any("sops" in document.value for document in release.value_documents):
        return replace(build, assumption=Unchecked(Reason.NEEDS_CLUSTER, "its values are encrypted with SOPS"))
    if not value_set.is_guess or directory in tree.named:
        return build
    if uses_gitops:
        return replace(build, assumption=Unchecked(Reason.NEEDS_VALUES, "Flux or Argo CD may set them"))
    return other_tools.with_test_data_assumption(tree, build)


def _release(tree: Tree, chart: Chart, value_set: ValueSet, origin: Origin) -> Release:
    """Read the values and the files that Helm needs. Raises `NoInput`."""
    paths = value_set.paths
    others = value_files.read(tree, chart, value_set.others)
    other_values = [document.value for values in others for document in values.documents]
    if not paths:
        defaults = next((document.value for document in value_files.defaults(tree, chart)), {})
        other_values = list(filter(None, (alternatives.unset_in(defaults, values) for values in other_values)))
    given = flags.separate(tree.options.helm_option)
    given_values = [value_files.parse(value_files.named_file(tree, name), name) for name in given.value_files]
    name_flags = [f"--name-template={origin.release}"] if origin.release else []
    return Release(
        chart=chart,
        tool=origin.tool,
        values=[*value_files.read(tree, chart, paths), *given_values],
        flags=["--include-crds", *given.others, *name_flags],
        file_parameters={key: value_files.named_file(tree, name) for key, name in given.file_parameters.items()},
        may_need_values=value_set.is_guess,
        other_values=other_values,
    )


def _in_release_namespace(document: Document) -> Document:
    """Return an object with its release's namespace, unless it has one. A cluster-scoped object loses it later."""
    namespace = document.release_namespace
    metadata = document.value.get("metadata")
    if namespace in ("", DEFAULT_NAMESPACE) or defined_kind(document.value).kind:
        return document
    if not isinstance(metadata, dict) or metadata.get("namespace"):
        return document
    return replace(document, value=document.value | {"metadata": metadata | {"namespace": namespace}})
