"""Renders the charts that no release deploys, with the values that the repository has for them."""

from __future__ import annotations

import glob
import itertools
import os
import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import cached_property, partial
from pathlib import Path
from typing import Final

from typing_extensions import override

from crdkit.apimachinery.meta.values import string_at
from crdkit.checkers.manifests import documents, files, sources
from crdkit.checkers.manifests.documents import Document, DocumentError, Input, NoInput
from crdkit.checkers.manifests.identity import DEFAULT_NAMESPACE, defined_kind
from crdkit.checkers.manifests.origin import Origin, Overlay, Substitution, Tool
from crdkit.checkers.manifests.renderers import plain
from crdkit.checkers.manifests.renderers.base import Build, Renderer, Stage, Task, at_line, failed_build
from crdkit.checkers.manifests.renderers.helm import alternatives, charts, flags, releases, template
from crdkit.checkers.manifests.renderers.helm.charts import CHART, VALUES, Chart
from crdkit.checkers.manifests.renderers.helm.rendering import Release, Rendering
from crdkit.checkers.manifests.renderers.programs import ProgramError
from crdkit.checkers.manifests.tree import RenderedChart, Tree
from crdkit.checkers.report.unchecked import Reason, Unchecked

_RELEASE_KIND: Final = re.compile(rb"kind\"?: *+[\"']?(?:Application|ApplicationSet|HelmRelease)\b")
_RELEASE_KINDS: Final = ("Application", "ApplicationSet", "HelmRelease")
_TEST_VALUES: Final = "ci/*-values.yaml"
"""The value files that chart-testing installs a chart with."""
_OTHER_VALUES: Final = ("values[-._]*.y*ml", "*[-._]values.y*ml", "values/*.y*ml")


class Helm(Renderer):
    """Claims the files of charts, and renders each chart once with each set of values."""

    marker_files = (CHART,)

    def __init__(self, tree: Tree) -> None:
        super().__init__(tree)
        self._charts: list[Chart] = []
        self._claimed: set[Path] = set()
        self._deploying: set[Chart] = set()
        """The charts with releases among their templates."""

    @override
    def claim(self, paths: Sequence[Path]) -> Collection[Path]:
        """Take the files of charts. Raises `NoInput` if value files are missing."""
        tree = self.tree
        offered = set(paths)
        for path in sorted(paths, key=lambda path: len(path.parts)):  # A chart claims its subcharts.
            if path.name == CHART and path not in self._claimed:
                chart = charts.local(tree, path.parent, tree.scope(path).checkout)
                self._charts.append(chart)
                self._claim_files(chart, offered)
        if self._charts and not tree.options.is_base:
            for pattern in tree.options.helm_values:
                if not any(self._requested_values(chart, [pattern]) for chart in self._charts):
                    raise NoInput(f"--helm-values {pattern} matches no file")
        return self._claimed

    def _claim_files(self, chart: Chart, offered: set[Path]) -> None:
        """Take the files that belong to a chart, unlike its examples, and record why each may be unused."""
        for path in chart.files:
            place = path.relative_to(chart.directory).as_posix()
            is_loaded = place.startswith(("templates/", "crds/", "charts/"))
            if path in offered and (is_loaded or path == chart.file or not _is_deployable(self.tree, path)):
                self._claimed.add(path)
                if is_loaded and _RELEASE_KIND.search(self.tree.content(path)):
                    self._deploying.add(chart)
            if is_loaded or path in self._claimed:
                self.tree.coverage.skip([path], self._cause_if_unused(chart, place))

    def _cause_if_unused(self, chart: Chart, place: str) -> Unchecked:
        """Return why a file of a chart is not checked, if it has an object and no build takes one from it."""
        if chart.is_ignored(place):
            return Unchecked(Reason.NOT_DEPLOYED, "ignored by .helmignore")
        if chart.metadata.get("type") == "library":
            return Unchecked(Reason.NOT_DEPLOYED, "library chart")
        if documents.chart_subdirectory(place) not in ("templates", "crds"):
            return Unchecked(Reason.NOT_DEPLOYED, "not a template of its chart")
        if not self.tree.options.reports_skipped_objects:
            return Unchecked(Reason.NO_OBJECTS, "not known to render with these values")
        if Path(place).name.startswith("_"):  # Helm names only the template that includes it.
            return Unchecked(Reason.NOT_DEPLOYED, "a partial, which is checked only where a template includes it")
        return Unchecked(Reason.NEEDS_VALUES, "not known to render with these values")

    @override
    def tasks(self) -> Iterable[Task]:
        for chart in sorted(self._charts, key=lambda chart: chart.file):
            if chart.metadata.get("type") != "library":
                stage = Stage.DEPLOYING_CHART if chart in self._deploying else Stage.CHART
                yield Task(stage, partial(self._builds, chart))

    @cached_property
    def _dependencies(self) -> set[Chart]:
        """The charts that other charts of the input depend on, and give their values to."""
        found: set[Chart] = set()
        for chart in self._charts:
            with suppress(NoInput, DocumentError):  # The chart's own build reports it.
                found.update(part for _, part in chart.parts[1:])
        return found

    def _builds(self, chart: Chart) -> list[Build]:
        try:
            return list(self._builds_by_values(chart))
        except (NoInput, DocumentError) as error:
            return [failed_build(chart.file, chart.files, str(error))]

    def _builds_by_values(self, chart: Chart) -> Iterator[Build]:
        """Yield a build for each set of values: those that the user names, or else those that the repository has."""
        tree = self.tree
        if requested := self._requested_values(chart, tree.options.helm_values):
            yield from (self._prepare(chart, paths) for paths in requested)
            return
        is_named = chart.directory in tree.named
        if not tree.options.follow_releases:
            yield self._prepare(chart, ())
            return
        tested = self._value_files(chart, [_TEST_VALUES])
        yield from (self._prepare(chart, [path]) for path in tested)
        if not is_named and (chart.file in tree.coverage.deployed or chart in self._dependencies):
            return
        tested_targets = set(map(files.real, tested))
        others = [path for path in self._value_files(chart, _OTHER_VALUES) if files.real(path) not in tested_targets]
        others = [path for path in others if self._has_values(chart, path)]
        for path in others:
            build = self._prepare(chart, [path], is_complete=False, others=[other for other in others if other != path])
            yield replace(build, is_fallback=not is_named)
        # People install a chart with its defaults too, so other files may supply only the values that those lack.
        yield replace(self._prepare(chart, (), is_complete=False, others=others), is_fallback=not is_named)

    def _value_files(self, chart: Chart, patterns: Sequence[str]) -> list[Path]:
        """Return the files of a chart that match some patterns, apart from its defaults and excluded files."""
        found = {path for pattern in patterns for path in chart.directory.glob(pattern)}
        return sorted(path for path in found if path in self._claimed and path != chart.directory / VALUES)

    def _has_values(self, chart: Chart, path: Path) -> bool:
        """Return whether a file has values, and is not a template for them or encrypted."""
        try:
            values = releases.read_values(self.tree, path, chart.checkout)
        except NoInput:
            return b"{{" not in self.tree.content(path)  # Otherwise its build reports the mistake.
        return not any("sops" in document.value or "$schema" in document.value for document in values)

    def _requested_values(self, chart: Chart, patterns: Sequence[str]) -> list[tuple[Path, ...]]:
        """Return the value files for each rendering that ``--helm-values`` asks for.

        A pattern is relative to the chart, or else to the working directory. Commas separate files to combine.
        """

        def matching(pattern: str) -> list[Path]:
            for root in (chart.directory, self.tree.working_directory):
                if names := glob.glob(pattern, root_dir=root):  # noqa: PTH207
                    for directory in {(root / name).parent for name in names}:  # Its links are resolved below.
                        files.Checkout.around(directory).check(directory)
                    return sorted(files.locate(root / name) for name in names)
            return []

        return [paths for pattern in patterns for paths in itertools.product(*map(matching, pattern.split(",")))]

    def _read(self, chart: Chart, paths: Sequence[Path]) -> list[Document]:
        """Return the values in some files. Only the command line may name one outside the checkout."""
        values = []
        for path in paths:
            files.Checkout.around(path).check(path)
            if not (self.tree.options.trusts_helm_values or chart.checkout.contains(path)):
                raise NoInput(f"the value file {path.name} is outside the checkout; give it on the command line")
            values += releases.read_values(self.tree, path, files.Checkout(files.real(path).parent, is_repository=True))
        return values

    def _named_file(self, name: str) -> bytes:
        """Return a file or URL that the command line names. Raises `NoInput`, also for a link out of a checkout."""
        if name.startswith(("https://", "http://")):
            return self.tree.once((Helm, name), lambda: sources.download(name))
        files.Checkout.around(name).check(name)
        return self.tree.once((Helm, name), lambda: self.tree.raw_content(Path(name)))  # It may be a pipe.

    def _prepare(
        self, chart: Chart, paths: Sequence[Path], *, is_complete: bool = True, others: Sequence[Path] = ()
    ) -> Build:
        """Return the build with some value files. If they need not be complete, ``others`` may supply the rest."""
        tree = self.tree
        directory = chart.directory
        names = ", ".join(
            os.path.relpath(path, directory if directory in path.parents else tree.working_directory) for path in paths
        )
        label = f"{tree.name(directory)} with {names}" if paths else tree.name(directory)
        origin = self._origin(label, tree.overlay(directory)._replace(variant=names))
        other_values = [document.value for document in self._read(chart, others)]
        if not paths:
            defaults = next((document.value for document in _defaults(tree, chart)), {})
            other_values = list(filter(None, (alternatives.unset_in(defaults, values) for values in other_values)))
        given = flags.separate(tree.options.helm_option)
        given_values = [releases.parse_values(self._named_file(name), name, 1) for name in given.value_files]
        release = Release(
            chart=chart,
            tool=origin.tool,
            values=[*self._read(chart, paths), *itertools.chain(*given_values)],
            flags=["--include-crds", *given.others],
            file_parameters={key: self._named_file(name) for key, name in given.file_parameters.items()},
            may_need_values=not is_complete,
            other_values=other_values,
        )

        def locate(error: DocumentError) -> Input:
            prefix = f"with {names}: " if names else ""
            message = f"{prefix}{error}"
            if isinstance(error, ProgramError) and error.stderr:
                message += " (if it needs options, use --helm-values or --helm-option)"
            return Input(tree.name(chart.file), DocumentError(message, 1))

        return Build(
            file=chart.file,
            sources=[chart.file, directory / VALUES, *paths, *map(files.real, paths)],
            templates=chart.files,
            origin=origin,
            run=Rendering(tree, release).run,
            trace=partial(self._trace, chart, origin.overlay, release.values),
            locate=locate,
            has_crds=chart.has_crds,
            depends_on_version=True,
        )

    def _origin(self, label: str, overlay: Overlay) -> Origin:
        """Return the origin of a chart's objects. The installed Helm deploys them, unless Argo CD is in use."""
        origin = Origin(label, overlay, Substitution.NEVER, tool=Tool.CHART)
        uses_argo = (
            self._deploying or self.tree.built.of_kind("Application") or self.tree.built.of_kind("ApplicationSet")
        )
        if uses_argo or not self.tree.options.follow_releases:
            return origin
        options = ("ServerSideApply=true",) if template.version_numbers(self.tree) >= (4, 0) else ()
        return origin._replace(tool=Tool.HELM, sync_options=options)

    def _trace(
        self, chart: Chart, overlay: Overlay, values: Sequence[Document], rendered: Sequence[Document]
    ) -> Iterator[Input]:
        """Attribute each rendered object to its template, or to the chart if that is not in the checkout."""
        tree = self.tree
        tree.coverage.charts.append(RenderedChart(tree.name(chart.file), string_at(chart.metadata, "name"), overlay))
        defaults = _defaults(tree, chart)
        own_files = set(chart.files)
        for document in rendered:
            source = chart.source(document.template)
            tree.coverage.used.add(source)
            file = source if source in own_files else chart.file
            placed = at_line(tree.name(file), 1, document)
            if document.release_namespace != DEFAULT_NAMESPACE and not defined_kind(document.value).kind:
                placed = releases.in_namespace(placed, document.release_namespace)
            placed.is_kept |= document.is_in_crds_directory
            has_no_better_place = file == chart.file or document.value.get("kind") in _RELEASE_KINDS
            placed.values = [*defaults, *values] if has_no_better_place and not placed.assumptions else values
            yield Input(placed.file, placed)


def _defaults(tree: Tree, chart: Chart) -> list[Document]:
    return tree.objects(chart.directory / VALUES) if files.is_file(chart.directory / VALUES) else []


def _is_deployable(tree: Tree, path: Path) -> bool:
    """Return whether a file in a chart starts a chart or a kustomization, or has an object that is no template."""
    if path.name == CHART:
        return True
    if b"{{" not in tree.content(path):
        return path.stem.lower() == "kustomization" or plain.has_manifests(tree, path)
    objects = [document for document in tree.objects(path) if plain.is_manifest(document.value)]
    return any(b"{{" not in document.source.data for document in objects)
