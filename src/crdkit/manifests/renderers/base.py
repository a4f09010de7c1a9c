"""Decides how each local file is read: as it is, through kustomize, Flux or Helm, or not at all."""

from __future__ import annotations

import os
import shutil
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import field, replace
from pathlib import Path
from typing import Final, TypeAlias

from crdkit.manifests.documents import Document, DocumentError, Input, NoInput
from crdkit.manifests.options import ReadOptions
from crdkit.manifests.renderers import flux, helm, kustomize
from crdkit.manifests.tree import Tree
from crdkit.meta.records import record
from crdkit.meta.types import JsonObject

NEEDS_NETWORK: Final = "needs the network: use --allow-remote"
UNUSED_PATCH: Final = "patch that no kustomization uses"
LEFT_OUT: Final = "/*"
"""Ends the cluster name of the manifests that lie below a kustomization but are not part of it."""
CustomApis: TypeAlias = Callable[[set[str]], Iterable[str]]
"""Returns the custom APIs that the cluster serves in some API groups, as ``group/version/Kind``."""


@record(frozen=False, kw_only=True)
class Build:
    """One rendering of a kustomization or chart, or the reading of a plain file.

    ``run`` returns the objects or raises `DocumentError`, and may be called in another thread or process. ``trace``
    attributes them to their files. ``file`` gets the blame for a failure, and ``sources`` are the files that go in.
    """

    file: Path
    sources: Sequence[Path]
    run: Callable[[], list[Document]] | None = None
    trace: Callable[[list[Document]], Iterable[Input]]
    label: str = ""
    cluster: str = ""
    tool: str = ""
    flux: JsonObject | None = None
    """The Flux Kustomization that asks for the build."""
    ancestors: tuple[Path, ...] = ()
    """The directories of the Flux Kustomizations that led to this one, and its own."""
    warnings: list[str] = field(default_factory=list)


class Layout:
    """Sorts the files of a tree into charts, kustomizations and plain manifests, and prepares their builds."""

    def __init__(self, tree: Tree, options: ReadOptions) -> None:
        self._tree, self._options = tree, options
        found = tree.listing.found
        self.charts: list[helm.Chart] = []
        self._chart_files: set[Path] = set()
        for path in sorted(found, key=lambda path: len(path.parts)) if options.render else ():
            if path.name == helm.CHART and path not in self._chart_files:
                self._add_chart(helm.Chart(tree, path))
        self.charts.sort(key=lambda chart: chart.file)
        self.files = [path for path in found if path not in self._chart_files]
        self._kustomizations = {
            path: self._sources(path, {"resources": [str(path.parent)]})
            for path in self.files
            if options.render and kustomize.is_kustomization(tree, path)
        }
        self._by_directory = {path.parent: path for path in self._kustomizations}

    def _add_chart(self, chart: helm.Chart) -> None:
        """Claim the files of a chart. Manifests that merely lie beside it, such as examples, are read on their own."""
        self.charts.append(chart)
        for path in filter(self._tree.listing.found.__contains__, chart.files):
            top = path.relative_to(chart.directory).parts[0]
            if top in ("templates", "crds", "charts"):
                self._tree.skip([path], "renders nothing with these values")
            elif path != chart.file and (path.name == helm.CHART or self._is_complete(path)):
                continue
            self._tree.skip([path], "not a manifest")
            self._chart_files.add(path)

    def _is_complete(self, path: Path) -> bool:
        """Return whether a file in a chart's directory has manifests, and is not a template for ``tpl``."""
        return b"{{" not in self._tree.content(path) and (
            path.name in kustomize.FILE_NAMES or self._tree.has_manifests(path)
        )

    def _sources(self, file: Path, content: JsonObject) -> kustomize.Sources:
        return kustomize.Sources(self._tree, self._tree.listing.checkouts[file], file.parent, content)

    def _needs_network(self, sources: kustomize.Sources) -> bool:
        return bool(sources.remote) and not self._options.allow_remote

    def roots(self) -> list[Path]:
        """Return the kustomizations that the user named or that no other one includes, apart from components."""
        usable = {
            path: sources
            for path, sources in self._kustomizations.items()
            if all(document.value.get("kind") != "Component" for document in self._tree.objects(path))
        }
        local = [sources for sources in usable.values() if not self._needs_network(sources)]
        included = {path for sources in local for path in sources.kustomizations[1:]}
        roots = [path for path in usable if path not in included or path.parent in self._tree.named]
        # Kustomizations that include each other have no root. Building one of them reports the cycle.
        reached = {other for path in roots for other in usable[path].kustomizations}
        return roots + [path for path in usable if path not in reached][:1]

    def loose_files(self) -> list[Path]:
        """Return the files that no kustomization refers to."""
        used = {path for sources in self._kustomizations.values() for path in sources.files}
        return [path for path in self.files if path not in used and path not in self._kustomizations]

    def all_objects(self) -> Iterator[tuple[Path, Document]]:
        """Yield each object outside charts as it is written, with its file."""
        return ((path, document) for path in self.files for document in self._tree.objects(path))

    def unused_files(self) -> Iterator[Path]:
        """Yield the manifests that only unused components or skipped kustomizations refer to. Call this last."""
        resources = {path for sources in self._kustomizations.values() for path in sources.resources}
        for path in self.files:
            if path in resources and path not in self._tree.used and path not in self._tree.reasons:
                yield path
        self._tree.skip(self.files, "part of a kustomization that is not built")

    def read_file(self, path: Path) -> Build | None:
        """Prepare the reading of a plain file, or record why it is skipped and return None."""
        if not self._is_plain_manifest(path):
            return None
        owner = self._owner(path)
        # What a kustomization leaves out is not deployed with it, and must not affect its objects.
        cluster = self._tree.name(path.parent) + LEFT_OUT if owner and path not in self._tree.named else ""
        return Build(file=path, sources=[path], trace=lambda _: self._tree.read(path), cluster=cluster)

    def _owner(self, path: Path) -> Path | None:
        return next(filter(None, map(self._by_directory.get, path.parents)), None) if self._by_directory else None

    def _is_plain_manifest(self, path: Path) -> bool:
        tree, owner = self._tree, self._owner(path)
        if not tree.read(path):
            tree.skip([path], "empty")
        elif not tree.has_manifests(path):
            tree.skip([path], "not a manifest")
        elif owner and path not in tree.named and self._looks_like_patch(path, owner):
            tree.skip([path], UNUSED_PATCH)
        return path not in tree.reasons

    def _looks_like_patch(self, path: Path, owner: Path) -> bool:
        resources = self._tree.objects(*self._kustomizations[owner].resources)
        return kustomize.looks_like_patch(path.relative_to(owner.parent), self._tree.objects(path), resources)

    def kustomization(self, path: Path) -> Build:
        """Prepare the build of a kustomization."""
        name = self._tree.name(path.parent)
        build = self._kustomize(path, self._kustomizations[path], lambda: kustomize.build(path.parent, self._options))
        return replace(build, label=name, cluster=name)

    def flux_entries(self, directory: Path) -> list[Path]:
        """Return the kustomization in a directory, or else the manifests and kustomizations below it."""
        prefix = f"{directory}{os.sep}"
        below = [path for path in self.files if str(path).startswith(prefix)]
        tops = {path.parent for path in below if path in self._kustomizations}
        return [
            path
            for path in below
            if (tops.isdisjoint(path.parent.parents) if path in self._kustomizations else tops.isdisjoint(path.parents))
            and (path in self._kustomizations or self._tree.has_manifests(path))
        ]

    def flux_build(self, value: JsonObject, directory: Path, entries: Sequence[Path]) -> Build:
        """Prepare the build that a Flux Kustomization asks for. ``entries`` are from `flux_entries`."""
        resources = [str(path.parent if path in self._kustomizations else path) for path in entries]
        content = {"resources": resources} | flux.transformations(value, directory)
        sources = self._sources(entries[0], content)
        build = self._kustomize(entries[0], sources, lambda: kustomize.build_generated(content, self._options))
        return replace(build, label=self._tree.name(directory), tool="flux", flux=value)

    def _kustomize(self, file: Path, sources: kustomize.Sources, run: Callable[[], list[Document]]) -> Build:
        tree = self._tree
        if self._needs_network(sources):
            tree.skip([file, *sources.others], NEEDS_NETWORK)
            warning = f"not built, because {sources.remote[0]} {NEEDS_NETWORK}"
            return Build(file=file, sources=[], trace=lambda _: [], warnings=[warning])
        if sources.problems:
            return _failure(file, sources.files, sources.problems[0])
        if sources.is_plain and not shutil.which(kustomize.command()[0]):
            return Build(
                file=file,
                sources=sources.files,
                trace=lambda _: [item for path in sources.resources for item in tree.read(path)],
            )
        return Build(
            file=file,
            sources=sources.files,
            run=run,
            trace=lambda rendered: kustomize.trace(rendered, tree.objects(*sources.resources), tree.name(file)),
        )

    def chart_builds(self, custom_apis: CustomApis) -> Iterator[Build]:
        """Prepare one build for each chart and set of values. Raises `NoInput` if value files match nothing."""
        patterns = self._options.helm_values
        for pattern in patterns if self.charts else ():
            if not any(chart.value_sets([pattern]) for chart in self.charts):
                raise NoInput(f"--helm-values {pattern} matches no file")
        for chart in self.charts:
            if chart.metadata.get("type") == "library":
                self._tree.reasons |= dict.fromkeys(self._chart_files.intersection(chart.files), "library chart")
                continue
            value_sets, checkout = chart.value_sets(patterns), self._tree.listing.checkouts[chart.file]
            try:
                chart.check_links(checkout)
                for file in (file for values in value_sets for file in values):
                    checkout.around(file).check(file)
            except NoInput as error:
                yield _failure(chart.file, chart.files, str(error))
                continue
            apis = list(custom_apis(chart.mentioned_groups()))
            yield from (self._chart_build(chart, values, apis) for values in value_sets or [()])

    def _chart_build(self, chart: helm.Chart, values: Sequence[Path], apis: Sequence[str]) -> Build:
        tree, missing = self._tree, chart.missing_dependencies()

        def trace(rendered: list[Document]) -> Iterator[Input]:
            for template, item in chart.trace(rendered):
                tree.used.add(template)
                yield item

        names = ", ".join(tree.name(file).removeprefix(f"{tree.name(chart.directory)}/") for file in values)
        label = tree.name(chart.directory) + (f" with {names}" if values else "")
        return Build(
            file=chart.file,
            sources=[chart.file, chart.directory / "values.yaml", *values],
            run=lambda: chart.render(values, apis, missing, self._options),
            trace=trace,
            label=label,
            cluster=label,
            tool="helm",
            warnings=[f"dependencies not checked: {', '.join(missing)}; run 'helm dependency build'"]
            if missing
            else [],
        )


def _failure(file: Path, sources: Sequence[Path], message: str) -> Build:
    def run() -> list[Document]:
        raise DocumentError(message, 1)

    return Build(file=file, sources=sources, run=run, trace=lambda _: [])
