"""Renders the Helm charts in a repository, and traces the objects back to their templates."""

from __future__ import annotations

import glob
import itertools
import os
import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Final

from typing_extensions import override

from crdkit.checkers.manifests import files
from crdkit.checkers.manifests.documents import Document, DocumentError, Input, NoInput
from crdkit.checkers.manifests.origin import Origin, Substitution, Tool
from crdkit.checkers.manifests.renderers.base import Build, Renderer, failed_build
from crdkit.checkers.manifests.renderers.helm.charts import CHART, Chart
from crdkit.checkers.manifests.renderers.helm.template import Release, Rendering, is_in_crds_directory
from crdkit.checkers.manifests.tree import Tree, at_start_of

_RELEASE_KIND: Final = re.compile(rb"kind\"?: *+[\"']?(?:Application|HelmRelease)\b")


class Helm(Renderer):
    """Claims the files of charts, and renders each chart once with each set of values, unless a release has."""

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
        offered, tree = set(paths), self.tree
        for path in sorted(paths, key=lambda path: len(path.parts)):  # A chart claims its subcharts.
            if path.name == CHART and path not in self._claimed:
                self._charts.append(chart := Chart(tree, path.parent, tree.scope(path).checkout))
                self._claimed.update(file for file in chart.files if file in offered and self._is_part_of(chart, file))
        for pattern in tree.options.helm_values if self._charts and not tree.options.is_base else ():
            if not any(self._value_sets(chart, [pattern]) for chart in self._charts):
                raise NoInput(f"--helm-values {pattern} matches no file")
        return self._claimed

    def _is_part_of(self, chart: Chart, path: Path) -> bool:
        """Return whether a file belongs to the chart above it, unlike an example, and record why it may be unused."""
        tree = self.tree
        if path.relative_to(chart.directory).parts[0] in ("templates", "crds", "charts"):
            tree.skip([path], "renders nothing with these values")
            self._deploying.update([chart] if _RELEASE_KIND.search(tree.content(path)) else ())
            return True
        is_template = b"{{" in tree.content(path)
        is_complete = not is_template and (path.stem.lower() == "kustomization" or tree.has_manifests(path))
        if path != chart.file and (path.name == CHART or is_complete):
            return False
        tree.skip([path], "not a manifest")
        return True

    @override
    def late_builds(self) -> Iterable[Build]:
        """Render the charts, which see the CRDs of other builds. Those that may deploy other charts come first."""
        while self._charts:
            charts = [chart for chart in self._charts if chart in self._deploying][:1] or self._charts
            self._charts = [chart for chart in self._charts if chart not in charts]
            if builds := [build for chart in sorted(charts, key=lambda it: it.file) for build in self._builds(chart)]:
                return builds
        return ()

    def _builds(self, chart: Chart) -> list[Build]:
        tree = self.tree
        if chart.metadata.get("type") == "library":
            tree.reasons |= dict.fromkeys(self._claimed.intersection(chart.files), "library chart")
            return []
        value_sets = self._value_sets(chart, tree.options.helm_values)
        is_deployed = chart.directory in tree.deployed and chart.directory not in tree.named
        try:
            for file in (file for values in value_sets for file in values):
                chart.checkout.around(file).check(file)
            return [self._prepare(chart, values) for values in value_sets or [()] * (not is_deployed)]
        except (NoInput, DocumentError) as error:
            return [failed_build(chart.file, chart.files, str(error))]

    def _value_sets(self, chart: Chart, patterns: Sequence[str]) -> list[tuple[Path, ...]]:
        """Return the value files for each rendering that ``--helm-values`` asks for.

        A pattern is relative to the chart, or else to the working directory. Commas separate files to combine.
        """

        def matching(pattern: str) -> list[Path]:
            roots = chart.directory, self.tree.working_directory
            found = ([root / name for name in glob.glob(pattern, root_dir=root)] for root in roots)  # noqa: PTH207
            return sorted(map(files.locate, next(filter(None, found), [])))

        return [each for pattern in patterns for each in itertools.product(*map(matching, pattern.split(",")))]

    def _prepare(self, chart: Chart, values: Sequence[Path]) -> Build:
        tree, directory = self.tree, chart.directory
        names = ", ".join(
            os.path.relpath(file, directory if directory in file.parents else tree.working_directory) for file in values
        )
        label = tree.name(directory) + (f" with {names}" if values else "")
        prefix = f"with {names}: " if names else ""
        flags = ["--include-crds", *(f"--values={file}" for file in values), *tree.options.helm_option]
        rendering, sources = Rendering(tree, Release(chart=chart, flags=flags)), [directory / "values.yaml", *values]
        reason = next(iter(chart.missing.values()), "")
        remedy = reason if tree.options.allow_remote else "run 'helm dependency build'"
        warning = f"dependencies not checked: {', '.join(chart.missing)}; {remedy}"
        return Build(
            file=chart.file,
            sources=[chart.file, *sources],
            origin=Origin(label, tree.overlay(directory)._replace(variant=names), Substitution.NEVER, tool=Tool.CHART),
            run=rendering.run,
            trace=partial(self._trace, chart, [file for file in sources if file.is_file()]),
            locate=lambda error: Input(tree.name(chart.file), DocumentError(prefix + str(error), 1)),
            warnings=[warning] if reason else [],
            unchecked=reason,
            has_crds=chart.has_crds,
            depends_on_version=True,
        )

    def _trace(self, chart: Chart, values: Sequence[Path], rendered: Sequence[Document]) -> Iterator[Input]:
        """Attribute each rendered object to its template, or to the values if that is not in the checkout."""
        for document in rendered:
            template = chart.directory / document.file
            document.is_kept |= is_in_crds_directory(document)
            if document.file.startswith("charts/") and template not in chart.files:
                yield at_start_of(self.tree.name(chart.file), replace(document, values=self.tree.objects(*values)))
            else:
                self.tree.used.add(template)
                yield at_start_of(self.tree.name(template), document)
