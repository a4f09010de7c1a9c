"""Lays out the workspace of a kustomization, which is the temporary copy of its inputs that kustomize runs on.

kustomize has no network there. So URLs and charts in the copy are replaced with local paths, or else removed.
"""

import os
import posixpath
import zlib
from collections.abc import Sequence
from pathlib import Path
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import items_at, string_at
from crdkit.checkers.manifests.find import files
from crdkit.checkers.manifests.options import Sandbox
from crdkit.checkers.manifests.parse import documents
from crdkit.checkers.manifests.parse.documents import DocumentError, Input
from crdkit.checkers.manifests.render.helm import capabilities, charts, schemas
from crdkit.checkers.manifests.render.kustomize import helm_charts
from crdkit.checkers.manifests.render.kustomize.sources import (
    PLUGIN_FIELDS,
    RESOURCE_FIELDS,
    KustomizationInputs,
    is_inline,
    is_remote,
    rewritten,
    split_key,
)
from crdkit.checkers.manifests.render.programs import Workspace
from crdkit.checkers.manifests.render.tree import Tree
from crdkit.checkers.report.unchecked import NotChecked, Reason, Unchecked

ROOT: Final = "checkout"
"""The directory of the workspace that stands for the checkout."""
_REMOTE: Final = "remote"
"""The directory of the workspace that has the remote bases."""
ENABLE_HELM: Final = "--enable-helm"
_MAX_BYTES: Final = 512 << 20
_LEFT_OUT: Final = "built without it"
_CHART_HOME: Final = ".charts"
"""The directory beside a kustomization in which the workspace has its charts."""


class Layout:
    """The content of a kustomization's workspace, without the remote resources and charts that are not available.

    The charts of ``helmCharts`` are put where kustomize looks for them, so that it downloads nothing. So is the chart
    of each HelmChartInflationGenerator, if Helm is enabled. The constructor raises `NoInput` or `DocumentError` for an
    invalid chart.
    """

    def __init__(self, tree: Tree, sources: KustomizationInputs) -> None:
        self.omitted: list[Unchecked] = []
        """The remote resources and the charts that are left out, whose absence can make the build fail."""
        self.unchecked: list[Unchecked] = []
        """The dependencies and schemas that the included charts lack."""
        self.charts: list[charts.Chart] = []
        self._tree = tree
        self.sources = sources
        self._generated: dict[Path, bytes] = {}
        """The content of the files that are rewritten or added for the workspace, by their local paths."""
        paths = [sources.file.parent, *sources.places, *sources.directories]
        local = [path for path in paths if not sources.remotes.containing(path)]
        self.root = Path(os.path.commonpath([files.real(sources.checkout.root), *local]))
        """The local directory that `ROOT` stands for, which contains the checkout and all local inputs."""
        self._chart_directories: set[Path] = set()
        contents = {}
        for file, content in sources.kustomizations.items():
            changed = content if tree.options.allow_remote else self._without_remote_resources(content)
            spelled = helm_charts.spelled(changed, "helmCharts", "helmGlobals")
            if items_at(spelled, "helmCharts"):
                changed = self._with_charts(file.parent, spelled)
            contents[file] = changed
        has_flag = any(flag.startswith(ENABLE_HELM) for flag in tree.options.kustomize_option)
        self.uses_helm = bool(self.charts) or has_flag
        for file, content in sources.kustomizations.items():
            changed = self._redirected(file.parent, contents[file])
            if changed != content:
                self._generated[file] = json.encode(changed)
        for place, directory in sources.plugin_files.items():
            if (text := self._plugins(directory, tree.read(sources.places[place]))) is not None:
                self._generated[place] = text

    def place(self, path: Path) -> str:
        """Return the path of a file or directory in the workspace."""
        if download := self.sources.remotes.containing(path):
            return (_REMOTE / path.relative_to(download.parent)).as_posix()
        return (ROOT / path.relative_to(self.root)).as_posix()

    def apis(self) -> tuple[list[str], list[str]]:
        """Return the APIs that the cluster is known to serve, and others that the charts name and that may exist."""
        known: set[str] = set()
        possible: set[str] = set()
        for chart in self.charts:
            chart_known, chart_possible = capabilities.apis(self._tree, chart)
            known.update(chart_known)
            possible.update(chart_possible)
        return sorted(known), sorted(possible)

    def workspace(self) -> Workspace:
        """Read the files into a `Workspace`. Raises `NoInput` if one is unreadable, or `DocumentError` if too large."""
        sources = self.sources
        if sum(path.stat().st_size for path in sources.places.values()) > _MAX_BYTES:
            raise DocumentError(f"the files of the kustomization are larger than {_MAX_BYTES} bytes", 1)
        contents = {place: self._tree.raw_content(path) for place, path in sources.places.items()}
        placed = {self.place(path): content for path, content in (contents | self._generated).items()}
        for directory in sources.directories:
            placed.setdefault(f"{self.place(directory)}/.directory", b"")
        names = {ROOT: str(self.root)}
        for path, url in sources.remotes.urls.items():
            names[self.place(path)] = url
        return Workspace(files=placed, copies=self._copies(), names=names)

    def _copies(self) -> dict[str, Path]:
        """Return all regular files of the checkout and of remote bases, if the inputs of a plugin cannot be known."""
        sources = self.sources
        options = self._tree.options
        may_run_plugins = options.sandbox is Sandbox.OFF and options.names_programs
        if not (sources.has_built_plugins or may_run_plugins):
            return {}
        copies = {}
        for checkout in {sources.checkout_of(file.parent) for file in sources.kustomizations}:
            for path in files.walk(files.real(checkout.root)):
                is_readable = path.is_file() and (not path.is_symlink() or checkout.contains(path))
                if is_readable and self._chart_directories.isdisjoint(path.parents):
                    copies[self.place(path)] = path
        return copies

    def _redirected(self, directory: Path, value: Json) -> Json:
        """Return a kustomization or a plugin's settings with paths in the workspace for its URLs and links."""

        def rewrite(field: str, reference: str) -> str:
            if field in PLUGIN_FIELDS and is_inline(reference):
                text = self._plugins(directory, documents.parse(reference.encode(), ""))
                return reference if text is None else text.decode()
            key, name = split_key(field, reference)
            target = self.sources.redirections.get((directory, name))
            if target is None:
                return reference
            if field == "files" and not key:
                key = f"{posixpath.basename(name)}="
            return key + posixpath.relpath(f"/{self.place(target)}", f"/{self.place(directory)}")

        return rewritten(value, rewrite)

    def _plugins(self, directory: Path, inputs: Sequence[Input]) -> bytes | None:
        """Return plugin settings as YAML with workspace paths, or None if they are malformed or need no change."""
        settings = [document.value for document in documents.objects(inputs)]
        if len(settings) < len(inputs):
            return None
        changed = []
        for value in settings:
            redirected = self._redirected(directory, value)
            is_chart = self.uses_helm and value.get("kind") == "HelmChartInflationGenerator"
            changed.append(self._with_chart(directory, redirected) if is_chart else redirected)
        if changed == settings:
            return None
        return b"".join(b"---\n# \n%b\n" % json.encode(value) for value in changed)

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
        """Add the charts of a kustomization's ``helmCharts``, and return it with only those that are available."""
        home = files.absolute(directory / (string_at(content, "helmGlobals", "chartHome") or "charts"))
        entries = []
        for entry in map(helm_charts.checked, content["helmCharts"]):
            if self._add_chart(directory, entry, home, directory / _CHART_HOME):
                entries.append(entry)  # noqa: PERF401 (the condition has an effect)
        changes = {"helmCharts": entries, "helmGlobals": {"chartHome": _CHART_HOME}}
        return content | changes | {"resources": content.get("resources") or []}

    def _with_chart(self, directory: Path, generator: JsonObject) -> JsonObject:
        """Add the chart of a generator, and return the generator's settings for the workspace."""
        entry = helm_charts.checked(generator)
        name = string_at(entry, "chartHome") or "charts"
        home = files.absolute(directory / name)
        new_home = home
        checkout = self.sources.checkout_of(directory)
        if Path(name).is_absolute() or not (home.is_relative_to(files.real(checkout.root)) and checkout.contains(home)):
            new_home = directory / _CHART_HOME
            entry["chartHome"] = _CHART_HOME
        return entry if self._add_chart(directory, entry, home, new_home) else _without_effect(entry)

    def _add_chart(self, directory: Path, entry: JsonObject, home: Path, new_home: Path) -> bool:
        """Copy a chart from the ``chartHome`` at ``home``, or from its repository, to the one at ``new_home``.

        Return whether the chart is available. Raises `NoInput` or `DocumentError`.
        """
        name = string_at(entry, "name")
        repository = string_at(entry, "repo")
        version = string_at(entry, "version")
        place = Path(f"{name}-{version}", name) if repository and version else Path(name)
        local = home / place
        try:
            if repository and not (local / files.CHART).is_file():
                chart = charts.remote(self._tree, repository, name, version)
            else:
                checkout = self.sources.checkout_of(directory)
                checkout.check(local)
                chart = charts.local(self._tree, local, checkout)
        except NotChecked as error:
            is_offline = error.record.reason is Reason.NEEDS_REMOTE
            self.omitted.append(error.record._replace(message=_LEFT_OUT) if is_offline else error.record)
            return False
        self.charts.append(chart)
        self._chart_directories.add(new_home / place)
        package, unchecked = schemas.prepared(self._tree, chart)
        self.unchecked += [*unchecked, *chart.missing.values(), *chart.substituted]
        for path, data in package.items():
            self._generated[new_home / place / path] = data
        self._generated.setdefault(new_home / place / "values.yaml", b"")
        return True


def _without_effect(generator: JsonObject) -> JsonObject:
    """Return a generator without output, to replace one whose chart is unavailable. An entry cannot be empty."""
    options = {"annotations": {"config.kubernetes.io/local-config": "true"}}
    name = f"omitted-{zlib.crc32(json.encode(generator))}"
    return {"apiVersion": "builtin", "kind": "ConfigMapGenerator", "metadata": {"name": name}, "options": options}
