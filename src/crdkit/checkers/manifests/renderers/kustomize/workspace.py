"""Lays out the copy of a kustomization's inputs that kustomize runs on."""

from __future__ import annotations

import os
from pathlib import Path
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import items_at, string_at
from crdkit.checkers.manifests import files
from crdkit.checkers.manifests.renderers.helm import capabilities, charts, schemas
from crdkit.checkers.manifests.renderers.kustomize import helm_charts
from crdkit.checkers.manifests.renderers.kustomize.sources import RESOURCE_FIELDS, Sources, is_remote
from crdkit.checkers.manifests.renderers.programs import Workspace
from crdkit.checkers.manifests.tree import Tree
from crdkit.checkers.report.unchecked import NotChecked, Reason, Unchecked

ROOT: Final = "checkout"
"""The directory of the workspace that stands for the checkout."""
_LEFT_OUT: Final = "built without it"
_CHART_HOME: Final = ".charts"
"""The directory beside a kustomization in which the workspace has its charts, and nothing else."""


class Layout:
    """The inputs of a kustomization, without the remote resources and charts that are not available.

    With ``inflates_charts``, the charts of ``helmCharts`` are put where kustomize looks for them, so that it downloads
    nothing. Raises `NoInput` or `DocumentError` if one is wrong.
    """

    def __init__(self, tree: Tree, sources: Sources, *, inflates_charts: bool) -> None:
        self.omitted: list[Unchecked] = []
        """What is left out of the build, which can make it fail."""
        self.unchecked: list[Unchecked] = []
        """What the charts that are built lack."""
        self.charts: list[charts.Chart] = []
        self._tree = tree
        self._sources = sources
        self._generated: dict[Path, bytes] = {}
        for file, content in sources.kustomizations.items():
            changed = content if tree.options.allow_remote else self._without_remote_resources(content)
            spelled = helm_charts.spelled(changed, "helmCharts", "helmGlobals")
            if inflates_charts and items_at(spelled, "helmCharts"):
                changed = self._with_charts(file.parent, spelled)
            if changed != content or (file == sources.file and sources.is_edited):
                self._generated[file] = json.encode(changed)
        places = [*sources.files, *sources.directories, *sources.links, *sources.links.values(), *self._generated]
        checkout = files.real(sources.checkout.root)
        self.root = Path(os.path.commonpath([checkout, sources.file.parent, *places]))

    def place(self, path: Path) -> str:
        """Return the path of a file or directory in the workspace."""
        return (ROOT / path.relative_to(self.root)).as_posix()

    def apis(self) -> tuple[list[str], list[str]]:
        """Return the APIs that the charts are known to find, and the others that they look for."""
        known: set[str] = set()
        possible: set[str] = set()
        for chart in self.charts:
            chart_known, chart_possible = capabilities.apis(self._tree, chart, is_deployed=True)
            known.update(chart_known)
            possible.update(chart_possible)
        return sorted(known), sorted(possible)

    def workspace(self, *, uses_helm: bool) -> Workspace:
        """Read the files. Raises `NoInput` if one is unreadable."""
        sources = self._sources
        contents = {sources.links.get(path, path): self._tree.raw_content(path) for path in sources.files}
        contents = {path: content for path, content in contents.items() if _CHART_HOME not in path.parts}
        contents |= self._generated
        placed = {self.place(path): content for path, content in contents.items()}
        for directory in sources.directories:
            placed.setdefault(f"{self.place(directory)}/.directory", b"")
        links = {
            self.place(link): os.path.relpath(target, link.parent)
            for link, target in sources.links.items()
            if _CHART_HOME not in link.parts
        }
        # Without a flag that enables it, a plugin fails before it reads anything.
        is_open_ended = (
            sources.has_built_plugins
            or (sources.has_plugins and uses_helm)
            or not self._tree.options.has_only_safe_flags
        )
        copies = {ROOT: self.root} if is_open_ended and sources.checkout.contains(self.root) else {}
        return Workspace(files=placed, links=links, copies=copies, names={ROOT: str(self.root)})

    def _without_remote_resources(self, content: JsonObject) -> JsonObject:
        result = dict(content)
        for name in content:
            remote = [entry for entry in items_at(content, name) if is_remote(entry)]
            if remote and name.casefold() in RESOURCE_FIELDS:
                if not any(other.casefold() == "resources" for other in content):
                    result["resources"] = []  # kustomize rejects a kustomization that has only empty bases.
                result[name] = [entry for entry in content[name] if entry not in remote]
                self.omitted += [Unchecked(Reason.NEEDS_REMOTE, entry, _LEFT_OUT) for entry in remote]
        return result

    def _with_charts(self, directory: Path, content: JsonObject) -> JsonObject:
        home = files.absolute(directory / (string_at(content, "helmGlobals", "chartHome") or "charts"))
        entries = []
        for entry in content["helmCharts"]:
            try:
                entries.append(self._add_chart(directory, home, helm_charts.checked(entry)))
            except NotChecked as error:
                is_offline = error.record.reason is Reason.NEEDS_REMOTE
                self.omitted.append(error.record._replace(message=_LEFT_OUT) if is_offline else error.record)
        # Without configHome, Helm loads no plugins from the checkout.
        changes = {"helmCharts": entries, "helmGlobals": {"chartHome": _CHART_HOME}}
        return content | changes | {"resources": content.get("resources") or []}

    def _add_chart(self, directory: Path, home: Path, entry: Json) -> Json:
        """Add the files of an entry of ``helmCharts``, and return the entry. Raises `NotChecked` or `NoInput`."""
        name = string_at(entry, "name")
        repository = string_at(entry, "repo")
        version = string_at(entry, "version")
        place = Path(f"{name}-{version}", name) if repository and version else Path(name)
        if repository and not files.is_file(home / place / charts.CHART):
            chart = charts.remote(self._tree, repository, name, version)
        else:
            chart = charts.local(self._tree, home / place, self._sources.checkout)
        self.charts.append(chart)
        package, unchecked = schemas.prepared(self._tree, chart)
        self.unchecked += [*unchecked, *chart.missing.values(), *chart.substituted]
        for path, data in package.items():
            self._generated[directory / _CHART_HOME / place / path] = data
        self._generated.setdefault(directory / _CHART_HOME / place / "values.yaml", b"")
        return entry
