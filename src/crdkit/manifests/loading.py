"""Reads manifests for all commands, the console and the pytest fixture, and accounts for every file."""

from __future__ import annotations

import os
import tempfile
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import field, replace
from functools import partial
from pathlib import Path

from crdkit.manifests import crossplane, documents, files, git, parallel, sources, variables
from crdkit.manifests.documents import Document, DocumentError, Input, NoInput
from crdkit.manifests.identity import ObjectKey, defined_kind, object_key, served_versions
from crdkit.manifests.options import ReadOptions
from crdkit.manifests.renderers import flux
from crdkit.manifests.renderers.base import Build, CustomApis, Layout
from crdkit.manifests.tree import Tree
from crdkit.meta.records import record
from crdkit.meta.types import JsonObject
from crdkit.meta.values import deep_equal, string_at
from crdkit.report.findings import Finding, Report, Severity, Subject
from crdkit.report.progress import NO_PROGRESS, Progress


@record(frozen=False)
class Manifests:
    """The objects and parse errors in some sources.

    Each file is either ``used``, directly or by a renderer, or ``skipped`` with a reason. ``warnings`` are
    ``(file, message)`` pairs about objects that are missing from the result.
    """

    inputs: list[Input] = field(default_factory=list)
    used: list[str] = field(default_factory=list)
    skipped: dict[str, str] = field(default_factory=dict)
    warnings: list[tuple[str, str]] = field(default_factory=list)

    def add_to(self, report: Report) -> None:
        """Add the files and the warnings to a report."""
        report.files |= self.skipped | dict.fromkeys(self.used, "")
        report.findings += [Finding(Subject(file, -1), 1, Severity.WARNING, "", text) for file, text in self.warnings]

    def distinct(self) -> list[Input]:
        """Return the inputs without the objects that an earlier overlay or chart already has with the same spec."""
        seen: dict[ObjectKey, list[Document]] = {}
        result = []
        for item in self.inputs:
            if isinstance(document := item.document, Document):
                earlier = seen.setdefault(object_key(document.value), [])
                if any(it.cluster != document.cluster and _same_content(it.value, document.value) for it in earlier):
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

    Kustomizations, Flux Kustomizations and Helm charts are rendered. ``custom_apis`` adds to the APIs that charts
    see. Raises `NoInput` if a location is unreadable. A malformed file or a failed rendering is part of the result.
    """
    result, local = Manifests(), []
    for location in locations:
        if sources.is_remote(location):
            result.inputs += sources.read_source(location)
            result.used.append(location)
        elif git.is_revision_path(location):
            _load_revision(location, _Loader(options, progress, custom_apis), result)
        else:
            local.append(location)
    _Loader(options, progress, custom_apis).load(local, result)
    result.inputs = list(crossplane.with_derived_crds(result.inputs))
    return result


def _load_revision(location: str, loader: _Loader, result: Manifests) -> None:
    """Load ``REVISION:PATH`` from a temporary copy, and name its files as git does."""
    with tempfile.TemporaryDirectory(prefix="crdkit-") as temporary:
        root, part = files.real(temporary), Manifests()
        path, working_directory = git.export(location, root)

        def rename(text: str) -> str:
            named = text.replace(str(path), location.rstrip("/")).replace(str(root), f"{location.partition(':')[0]}:")
            return named.replace(":/", ":", 1) if text.startswith(str(root)) else named

        try:
            loader.load([str(path)], part, root)
        except NoInput as error:
            raise NoInput(rename(str(error))) from error
    for file, document in part.inputs:
        if isinstance(document, DocumentError):
            result.inputs.append(Input(rename(file), DocumentError(rename(str(document)), document.line)))
            continue
        cluster = document.cluster and os.path.relpath(document.cluster, working_directory)
        renamed = replace(document, file=rename(file), rendered_from=rename(document.rendered_from), cluster=cluster)
        result.inputs.append(Input(renamed.file, renamed))
    result.used += map(rename, part.used)
    result.skipped |= {rename(file): reason for file, reason in part.skipped.items()}
    result.warnings += [(rename(file), message) for file, message in part.warnings]


class _Loader:
    """Reads local files. What a Flux Kustomization builds waits until that Kustomization itself has been built."""

    def __init__(self, options: ReadOptions, progress: Progress, custom_apis: CustomApis) -> None:
        self._options, self._progress, self._custom_apis = options, progress, custom_apis
        self._given = dict(setting.partition("=")[::2] for setting in options.substitute)
        self._built: list[Document] = []
        self._attempted: set[Path] = set()
        self._requested: list[tuple[str, Path, JsonObject]] = []
        self._variables: list[dict[str, str]] = []

    def load(self, paths: Sequence[str], result: Manifests, root: Path | None = None) -> None:
        """Add the manifests at ``paths`` to ``result``. Exclusions apply below ``root``, if there is one."""
        self._exclude = [f"{root}/**/{pattern}" if root else pattern for pattern in self._options.exclude]
        self._result, self._tree = result, Tree(paths, self._exclude)
        self._layout = layout = Layout(self._tree, self._options)
        self._tree.read_all(layout.files, self._options.jobs, self._progress)
        self._written = [document for _, document in layout.all_objects()]
        self._build_kustomizations()
        self._run(list(layout.chart_builds(self._served_apis)))
        self._run([build for path in layout.unused_files() if (build := layout.read_file(path))])
        self._substitute_remaining()
        self._account()

    def _build_kustomizations(self) -> None:
        layout, targets = self._layout, set[Path]()
        holders = [(path, document) for path, document in layout.all_objects() if flux.is_kustomization(document.value)]
        for path, document in holders if self._options.render else ():
            if directory := self._target(document.value, path):
                entries = layout.flux_entries(directory)
                targets.update(entries if directory not in path.parents else ())
        roots = layout.roots()
        waiting = [*layout.loose_files(), *roots]
        for is_last in (False, True):
            ready = [path for path in waiting if is_last or path not in targets]
            builds = [layout.kustomization(path) if path in roots else layout.read_file(path) for path in ready]
            self._run(list(filter(None, builds)))
            waiting = [path for path in waiting if path in targets and path not in self._attempted]

    def _target(self, value: JsonObject, file: Path) -> Path | None:
        checkout = self._tree.listing.checkouts.get(file)
        return flux.target(value, file, checkout) if checkout else None

    def _run(self, builds: list[Build]) -> None:
        """Run builds, then those that the Flux Kustomizations in their output ask for, and so on."""
        while builds:
            outputs = self._render(builds)
            self._built += [document for output in outputs for document in documents.objects(output)]
            following: list[Build] = []
            for build, output in zip(builds, outputs, strict=True):
                inputs = self._substitute(build, output)
                self._result.inputs += inputs
                following += self._flux_builds(build, inputs) if self._options.render and build.tool != "helm" else ()
            builds = following

    def _render(self, builds: Sequence[Build]) -> list[list[Input]]:
        runs = [build.run for build in builds if build.run]
        self._progress.begin("Rendering", len(runs))
        results = parallel.run_all([partial(_attempt, run) for run in runs], self._options.jobs, self._progress)
        rendered = iter(results)
        return [self._output(build, next(rendered) if build.run else []) for build in builds]

    def _output(self, build: Build, rendered: list[Document] | str) -> list[Input]:
        tree, name = self._tree, self._tree.name(build.file)
        self._attempted.update([build.file, *build.sources])
        self._result.warnings += [(name, it) for it in build.warnings if (name, it) not in self._result.warnings]
        if isinstance(rendered, str):
            tree.reasons |= dict.fromkeys(build.sources, "rendering failed")
            return [Input(name, DocumentError(rendered, 1))]
        tree.used.update(build.sources)
        output = []
        for file, document in build.trace(rendered):
            if build.label and files.is_excluded(file, self._exclude):
                self._result.skipped[file] = files.EXCLUDED
            elif isinstance(document, Document) and (build.label or build.cluster):
                origin = replace(document, rendered_from=build.label, tool=build.tool, cluster=build.cluster)
                output.append(Input(file, origin))
            else:
                output.append(Input(file, document))
        return output

    def _flux_builds(self, parent: Build, inputs: Iterable[Input]) -> Iterator[Build]:
        for document in documents.objects(inputs):
            if not flux.is_kustomization(document.value):
                continue
            file = files.locate(document.file)
            directory = self._target(document.value, file)
            entries = self._layout.flux_entries(directory) if directory else []
            if not entries:
                self._result.skipped[string_at(document.value, "spec", "path") or "./"] = "Flux path that is not built"
            if directory is None or directory in parent.ancestors or directory in file.parents:
                self._variables.append(self._flux_variables(document.value, document.cluster) or {})
                continue
            cluster = document.cluster or self._tree.name(file.parent)
            request = cluster, directory, document.value["spec"]
            if request not in self._requested and entries:
                self._requested.append(request)
                build = self._layout.flux_build(document.value, directory, entries)
                yield replace(build, cluster=cluster, ancestors=(*parent.ancestors, directory))

    def _flux_variables(self, value: JsonObject, cluster: str) -> dict[str, str] | None:
        if "postBuild" not in value["spec"]:
            return None
        own = [document for document in self._built if document.cluster == cluster]
        return flux.variables(value, own, self._built, self._written)

    def _substitute(self, build: Build, inputs: list[Input]) -> list[Input]:
        values = self._flux_variables(build.flux, build.cluster) if build.flux else None
        return inputs if values is None else [_substituted(item, values | self._given) for item in inputs]

    def _substitute_remaining(self) -> None:
        """Substitute the given variables, and those of Flux Kustomizations whose directories are unknown."""
        shared = flux.agreed(self._variables) | self._given
        for index, (_, document) in enumerate(inputs := self._result.inputs):
            if values := self._given if isinstance(document, Document) and document.tool == "flux" else shared:
                inputs[index] = _substituted(inputs[index], values)

    def _served_apis(self, groups: set[str]) -> Iterator[str]:
        yield from self._custom_apis(groups)
        for document in self._built:
            if string_at(document.value, "spec", "group") in groups:
                yield from (f"{name}/{defined_kind(document.value).kind}" for name in served_versions(document.value))

    def _account(self) -> None:
        tree = self._tree
        for file, reason in tree.listing.skipped.items():
            if reason == files.EXCLUDED or files.locate(file) not in tree.used:
                self._result.skipped[file] = reason
            else:
                self._result.used.append(file)
        for path, name in tree.listing.found.items():
            if path in tree.used:
                self._result.used.append(name)
            else:
                self._result.skipped[name] = tree.reasons[path]


def _attempt(run: Callable[[], list[Document]]) -> list[Document] | str:
    try:
        return run()
    except DocumentError as error:
        return str(error)


def _substituted(item: Input, values: dict[str, str]) -> Input:
    file, document = item
    if isinstance(document, Document) and document.unresolved is None:
        return Input(file, variables.substitute(document, values))
    return item


def _same_content(left: JsonObject, right: JsonObject) -> bool:
    return deep_equal(left | {"metadata": None}, right | {"metadata": None})
