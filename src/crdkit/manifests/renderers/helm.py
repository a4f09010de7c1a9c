"""Renders Helm charts for the emulated cluster, and traces the objects back to their templates."""

from __future__ import annotations

import glob
import itertools
import os
import re
import shutil
import tempfile
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Final

from typing_extensions import override

from crdkit.gocompat import json
from crdkit.manifests import documents, files
from crdkit.manifests.documents import Document, Input, NoInput
from crdkit.manifests.identity import defined_kind, served_versions
from crdkit.manifests.origin import Origin, Substitution
from crdkit.manifests.renderers import programs
from crdkit.manifests.renderers.base import Build, Renderer, failed_build
from crdkit.manifests.tree import Tree, at_start_of
from crdkit.meta.types import JsonObject
from crdkit.meta.values import string_at
from crdkit.scheme.kinds import all_kinds

CHART: Final = "Chart.yaml"
_SOURCE: Final = re.compile(rb"^# Source: [^/\n]+/(.+?)\r?$", re.MULTILINE)
_API_NAME: Final = re.compile(rb'"([a-z0-9-]++(?>\.[a-z0-9-]++)++)/v[0-9]')


class Helm(Renderer):
    """Claims the files of charts, and renders each chart once with each set of values."""

    marker_files = (CHART,)

    def __init__(self, tree: Tree) -> None:
        super().__init__(tree)
        self._charts: list[Chart] = []
        self._claimed: set[Path] = set()

    @override
    def claim(self, paths: Sequence[Path]) -> Collection[Path]:
        offered = set(paths)
        for path in sorted(paths, key=lambda path: len(path.parts)):  # A chart claims its subcharts.
            if path.name == CHART and path not in self._claimed:
                self._charts.append(chart := Chart(self.tree, path))
                self._claimed.update(file for file in chart.files if file in offered and self._is_part_of(chart, file))
        return self._claimed

    def _is_part_of(self, chart: Chart, path: Path) -> bool:
        """Return whether a file belongs to the chart above it, unlike an example, and record why it may be unused."""
        tree = self.tree
        if path.relative_to(chart.directory).parts[0] in ("templates", "crds", "charts"):
            tree.skip([path], "renders nothing with these values")
            return True
        is_template = b"{{" in tree.content(path)
        is_complete = not is_template and (path.stem.lower() == "kustomization" or tree.has_manifests(path))
        if path != chart.file and (path.name == CHART or is_complete):
            return False
        tree.skip([path], "not a manifest")
        return True

    @override
    def late_builds(self) -> Iterable[Build]:
        """Render the charts, which see the CRDs of other builds. Raises `NoInput` if value files are missing."""
        patterns = self.tree.options.helm_values
        for pattern in patterns if self._charts else ():
            if not any(chart.value_sets([pattern]) for chart in self._charts):
                raise NoInput(f"--helm-values {pattern} matches no file")
        for chart in sorted(self._charts, key=lambda chart: chart.file):
            if chart.metadata.get("type") == "library":
                self.tree.reasons |= dict.fromkeys(self._claimed.intersection(chart.files), "library chart")
                continue
            value_sets, checkout = chart.value_sets(patterns), self.tree.listing.scopes[chart.file].checkout
            try:
                chart.check_links(checkout)
                for file in (file for values in value_sets for file in values):
                    checkout.around(file).check(file)
            except NoInput as error:
                yield failed_build(chart.file, chart.files, str(error))
                continue
            apis = list(self._custom_apis(chart.mentioned_groups()))
            yield from (chart.prepare(values, apis) for values in value_sets or [()])

    def _custom_apis(self, groups: set[str]) -> Iterator[str]:
        yield from self.tree.custom_apis(groups)
        for document in self.tree.built:
            if string_at(document.value, "spec", "group") in groups:
                yield from (f"{name}/{defined_kind(document.value).kind}" for name in served_versions(document.value))


class Chart:
    """The chart that a Chart.yaml describes. ``files`` are all files and links below its directory."""

    def __init__(self, tree: Tree, file: Path) -> None:
        self.file, self.directory = file, file.parent
        self.metadata: JsonObject = next((document.value for document in tree.objects(file)), {})
        self.files = [
            Path(parent, name)
            for parent, directories, names in os.walk(self.directory, followlinks=False)
            for name in (*names, *(name for name in directories if Path(parent, name).is_symlink()))
        ]
        self._tree = tree

    def check_links(self, checkout: files.Checkout) -> None:
        """Raise `NoInput` if a link would let the templates read a file outside the checkout."""
        pending, seen = [file for file in self.files if file.is_symlink()], set[Path]()
        for link in pending:  # The list grows meanwhile.
            checkout.check(link)
            if (target := files.real(link)) not in seen and target.is_dir():
                seen.add(target)
                pending += [entry for entry in target.rglob("*") if entry.is_symlink()]

    def value_sets(self, patterns: Sequence[str]) -> list[tuple[Path, ...]]:
        """Return the value files for each rendering that ``--helm-values`` asks for.

        A pattern is relative to the chart, or else to the working directory. Commas separate files to combine.
        """
        return [
            combination
            for pattern in patterns
            for combination in itertools.product(*map(self._matching_files, pattern.split(",")))
        ]

    def _matching_files(self, pattern: str) -> list[Path]:
        found = [self.directory / name for name in glob.glob(pattern, root_dir=self.directory)]  # noqa: PTH207
        return sorted(map(files.locate, found or glob.glob(pattern)))  # noqa: PTH207 (Path.glob takes no absolute patterns)

    def mentioned_groups(self) -> set[str]:
        """Return the API groups that the templates quote, as in ``.Capabilities.APIVersions.Has "example.com/v1"``."""
        templates = [file for file in self.files if "templates" in file.parts and file.is_file()]
        return {group.decode() for file in templates for group in _API_NAME.findall(self._tree.content(file))}

    def _missing_dependencies(self) -> list[str]:
        """Return the names of the dependencies that are not in the ``charts`` directory."""
        declared = self.metadata.get("dependencies")
        if (requirements := self.directory / "requirements.yaml") in self.files:
            declared = next((document.value.get("dependencies") for document in self._tree.objects(requirements)), None)
        present = [entry.name for entry in self.directory.glob("charts/*")]
        present += [
            string_at(document.value, "name")
            for document in self._tree.objects(*self.directory.glob(f"charts/*/{CHART}"))
        ]
        names = [string_at(entry, "name") for entry in declared] if isinstance(declared, list) else []
        return [name for name in names if not any(_is_chart_named(name, each) for each in present)]

    def prepare(self, values: Sequence[Path], apis: Sequence[str]) -> Build:
        """Return the build with some value files, for a cluster with the custom ``apis`` (``group/version/Kind``)."""
        tree, missing = self._tree, self._missing_dependencies()
        directory = self.directory
        names = ", ".join(os.path.relpath(file, directory if directory in file.parents else ".") for file in values)
        label = tree.name(self.directory) + (f" with {names}" if values else "")
        overlay = tree.overlay(self.directory)._replace(variant=names)
        warning = f"dependencies not checked: {', '.join(missing)}; run 'helm dependency build'"
        return Build(
            file=self.file,
            sources=[self.file, self.directory / "values.yaml", *values],
            origin=Origin(label, overlay, Substitution.NEVER, has_deploy_tool=True),
            run=partial(self._render, values, apis, missing),
            trace=self._trace,
            warnings=[warning] if missing else [],
            depends_on_version=True,
        )

    def _render(self, values: Sequence[Path], apis: Iterable[str], missing: Sequence[str]) -> list[Document]:
        """Run ``helm template`` without the ``missing`` dependencies. The objects' files are relative paths."""
        options = self._tree.options
        served = {*apis, *(f"{kind.api_version}/{kind.kind}" for kind in all_kinds(options.kube))}
        flags = [f"--api-versions={api}" for api in sorted(served | {api.rpartition("/")[0] for api in served})]
        flags += ["--include-crds", f"--kube-version={options.kube}.0", *(f"--values={file}" for file in values)]
        with tempfile.TemporaryDirectory(prefix="crdkit-") as temporary:
            directory = self._copy_without(missing, Path(temporary, "chart")) if missing else self.directory
            command = ["helm", "template", str(directory), *flags, *options.helm_option]
            output = programs.run(command, allow_remote=options.allow_remote, hint="--helm-values or --helm-option")
        templates, template = {}, CHART
        for text, line in documents.split(output):  # A file in crds/ is named only once, maybe before a separator.
            templates[line] = template = os.fsdecode(match[1]) if (match := _SOURCE.search(text)) else template
        return [replace(it, file=templates.get(it.source.first_line, CHART)) for it in programs.parse(command, output)]

    def _copy_without(self, missing: Sequence[str], copy: Path) -> Path:
        try:
            shutil.copytree(self.directory, copy, ignore=shutil.ignore_patterns(".git", "requirements.*"))
        except OSError as error:
            raise documents.DocumentError(f"cannot copy the chart: {error}", 1) from error
        kept = [entry for entry in self.metadata.get("dependencies") or () if string_at(entry, "name") not in missing]
        (copy / CHART).write_bytes(json.encode(self.metadata | {"dependencies": kept}))
        return copy

    def _trace(self, rendered: Sequence[Document]) -> Iterator[Input]:
        """Attribute each rendered object to its template."""
        for document in rendered:
            template = self.directory / document.file
            self._tree.used.add(template)
            yield at_start_of(self._tree.name(template), document)


def _is_chart_named(name: str, entry: str) -> bool:
    """Return whether an entry of a ``charts`` directory, such as ``redis`` or ``redis-1.2.3.tgz``, is this chart."""
    version = entry.removeprefix(f"{name}-") if entry.startswith(f"{name}-") and entry.endswith(".tgz") else ""
    return entry == name or version.removeprefix("v")[:1].isdecimal()
