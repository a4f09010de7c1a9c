"""Turns the settings of an Argo CD Application's source into a Helm release or into edits of a kustomization.

See https://argo-cd.readthedocs.io/en/stable/user-guide/helm/ and .../kustomize/.
"""

from __future__ import annotations

import re
from itertools import takewhile
from pathlib import Path
from typing import Final

from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import items_at, string_at, value_at
from crdkit.checkers.manifests import files, sources
from crdkit.checkers.manifests.documents import Document, NoInput
from crdkit.checkers.manifests.origin import Tool
from crdkit.checkers.manifests.renderers.argo import globs
from crdkit.checkers.manifests.renderers.helm import releases
from crdkit.checkers.manifests.renderers.helm.charts import Chart
from crdkit.checkers.manifests.renderers.helm.rendering import Release
from crdkit.checkers.manifests.renderers.kustomize import edits
from crdkit.checkers.manifests.renderers.repositories import Repository
from crdkit.checkers.manifests.tree import Tree
from crdkit.checkers.report.unchecked import NotChecked, Reason, Unchecked

_HELM_OPTIONS: Final = {"kubeVersion": "--kube-version", "namespace": "--namespace"}
_GLOB: Final = frozenset("*?[")
_VARIABLE: Final = re.compile(r"\$\{?((?:ARGOCD|KUBE)_\w++)\}?")
_UNESCAPED_COMMA: Final = re.compile(r"(?<!\\),")
_COMMIT: Final = "abcdef0"
"""The made-up value of each build environment variable that is unknown offline, such as ``ARGOCD_APP_REVISION``."""


class ApplicationSource:
    """One source of an Application. ``spec`` is its content, and ``path`` its field, such as ``spec.sources[1]``."""

    def __init__(self, tree: Tree, application: Document, path: FieldPath, spec: JsonObject) -> None:
        self.application = application
        self.spec = dict(spec)
        self.name = string_at(application.value, "metadata", "name")
        self.namespace = string_at(application.value, "spec", "destination", "namespace")
        self._path = path
        self._tree = tree
        self._file = files.locate(application.file)
        self.checkout = tree.scope(self._file).checkout
        self.repository = self._repository(spec)

    def _repository(self, source: Json) -> Repository:
        return Repository(self._tree, self._file, string_at(source, "repoURL"), string_at(source, "targetRevision"))

    def has_settings(self, tool: str) -> bool:
        """Return whether ``helm``, ``kustomize`` or ``directory`` has a setting that is neither false nor empty."""
        settings = self.spec.get(tool)
        return isinstance(settings, dict) and any(settings.values())

    def override(self, directory: Path) -> None:
        """Merge ``.argocd-source.yaml`` and ``.argocd-source-APP.yaml`` from the source's directory into `spec`."""
        for name in (".argocd-source.yaml", f".argocd-source-{self.name}.yaml"):
            file = directory / name
            if self.checkout.contains(file) and files.is_file(file):
                for document in self._tree.objects(file):
                    settings = {tool: own for tool, own in document.value.items() if isinstance(own, dict)}
                    self.spec = edits.edited(self.spec, settings)

    def expand(self, text: str) -> str:
        """Replace the variables of Argo CD's build environment."""
        known = {
            "ARGOCD_APP_NAME": self.name,
            "ARGOCD_APP_NAMESPACE": self.namespace,
            "ARGOCD_APP_PROJECT_NAME": string_at(self.application.value, "spec", "project"),
            "ARGOCD_APP_SOURCE_PATH": string_at(self.spec, "path"),
            "ARGOCD_APP_SOURCE_REPO_URL": self.repository.url,
            "ARGOCD_APP_SOURCE_TARGET_REVISION": self.repository.revision,
            "KUBE_VERSION": str(self._tree.options.kube),
        }
        return _VARIABLE.sub(lambda match: known.get(match[1], _COMMIT), text)

    def kustomize_changes(self, directory: Path) -> JsonObject:
        """Return the changes that Argo CD makes to the kustomization in a directory."""
        options = self.spec.get("kustomize")
        changes = edits.changes_of(options, directory)
        changes["namespace"] = string_at(options, "namespace")
        changes["commonAnnotations"] = self._expanded(value_at(options, "commonAnnotations"))
        if labels := self._expanded(value_at(options, "commonLabels")):
            selects = value_at(options, "labelWithoutSelector") is not True
            templates = value_at(options, "labelIncludeTemplates") is True
            changes["labels"] = [{"pairs": labels, "includeSelectors": selects, "includeTemplates": templates}]
        changes["images"] = [_image(self.expand(text)) for text in items_at(options, "images") if isinstance(text, str)]
        changes["replicas"] = [_replicas(entry) for entry in items_at(options, "replicas") if isinstance(entry, dict)]
        return {name: change for name, change in changes.items() if change}

    def _expanded(self, mapping: Json) -> dict[str, str]:
        return {name: self.expand(text) for name, text in edits.strings(mapping).items()}

    def release(self, chart: Chart, root: Path, other_revision: Unchecked | None) -> Release:
        """Return the release of a chart with the source's ``helm`` settings. Raises `NoInput` if a file is missing.

        ``root`` is the directory at which paths with a leading slash start. ``other_revision`` is set if the source
        names another revision than the checkout's, so that the deployed chart may differ.
        """
        helm = self.spec.get("helm")
        missing_input = other_revision
        values = []
        for name in items_at(helm, "valueFiles"):
            try:
                values += self._value_files(self.expand(str(name)), chart, root)
            except NotChecked as error:
                missing_input = missing_input or Unchecked(Reason.NOT_IN_INPUT, f"{name}: {error.record}")
        if isinstance(inline := value_at(helm, "valuesObject"), dict):
            values.append(releases.embedded(self.application, self._path / "helm" / "valuesObject", inline))
        elif text := string_at(helm, "values"):
            values += releases.parse_embedded(self.application, self._path / "helm" / "values", text)
        return Release(
            chart=chart,
            tool=Tool.ARGO_CD,
            name=string_at(helm, "releaseName") or self.name or "a",
            values=values,
            flags=self._helm_flags(),
            file_parameters=dict(
                self._file_parameter(entry, chart, root) for entry in items_at(helm, "fileParameters")
            ),
            missing_input=missing_input,
        )

    def parameters(self) -> list[Document]:
        """Return a document for each of ``helm.parameters``, so that a finding can point to the parameter's line."""
        return [
            releases.embedded(
                self.application,
                (self._path / "helm" / "parameters").index(index),
                {string_at(entry, "name"): self.expand(string_at(entry, "value"))},
            )
            for index, entry in enumerate(items_at(self.spec, "helm", "parameters"))
        ]

    def _helm_flags(self) -> list[str]:
        helm = self.spec.get("helm")
        flags = ["--skip-tests", *(f"--api-versions={api}" for api in items_at(helm, "apiVersions"))]
        if value_at(helm, "skipSchemaValidation") is True:
            flags.append("--skip-schema-validation")
        if value_at(helm, "skipCrds") is not True:
            flags.append("--include-crds")
        flags += [f"{flag}={string_at(helm, field)}" for field, flag in _HELM_OPTIONS.items() if string_at(helm, field)]
        for entry in items_at(helm, "parameters"):
            text = self.expand(string_at(entry, "value"))
            if not (text.startswith("{") and text.endswith("}")):  # Helm reads {a,b} as a list.
                text = _UNESCAPED_COMMA.sub(r"\\,", text)
            flag = "--set-string" if value_at(entry, "forceString") is True else "--set"
            flags.append(f"{flag}={string_at(entry, 'name')}={text}")
        return flags

    def _file_parameter(self, entry: Json, chart: Chart, root: Path) -> tuple[str, bytes]:
        """Return the key and the file content for an entry of ``fileParameters``. Raises `NoInput`.

        A key with a comma or an equals sign is rejected, since it could make ``--set-file`` read another file.
        """
        name = string_at(entry, "name")
        path, checkout = self._resolve(string_at(entry, "path"), chart, root)
        could_name_another = not set(name).isdisjoint(",=")
        if could_name_another or not (checkout.contains(path) and files.is_file(path)):
            raise NoInput(f"the file {path.name} is not in the checkout")
        return name, self._tree.raw_content(path)

    def _value_files(self, name: str, chart: Chart, root: Path) -> list[Document]:
        """Return the values for one entry of ``valueFiles``, which is a URL, a path or a glob pattern."""
        if name.startswith(("https://", "http://")) and self._tree.options.allow_remote:
            try:
                text = sources.download(name)
            except sources.NotFound:
                raise
            except NoInput as error:
                raise NotChecked(Reason.DOWNLOAD_FAILED, message=str(error)) from error
            return releases.parse_values(text, name, 1)
        if "://" in name:
            raise NotChecked(Reason.NEEDS_REMOTE if name.startswith("http") else Reason.UNSUPPORTED)
        path, checkout = self._resolve(name, chart, root)
        paths = _matching(path, checkout) or [path]
        if value_at(self.spec, "helm", "ignoreMissingValueFiles") is True:
            paths = list(filter(files.is_file, paths))
        return [document for file in paths for document in releases.read_values(self._tree, file, checkout)]

    def _resolve(self, name: str, chart: Chart, root: Path) -> tuple[Path, files.Checkout]:
        """Return the path of a value file or a file parameter, and the checkout that the path must not leave.

        ``/a`` is relative to ``root``, ``$ref/a`` to the repository of the source with that ``ref``, and any other name
        to the chart.
        """
        first, _, rest = name.partition("/")
        if not first:
            return files.absolute(root / rest.lstrip("/")), chart.checkout
        if not first.startswith("$"):
            return files.absolute(chart.directory / name), chart.checkout
        all_sources = items_at(self.application.value, "spec", "sources")
        other = next((source for source in all_sources if string_at(source, "ref") == first[1:]), None)
        if other is None:
            raise NoInput(f"no source has the ref {first[1:]}")
        repository = self._repository(other)
        if repository.other_revision:
            raise NotChecked(*repository.other_revision)
        top = rest.partition("/")[0]
        may_be_missing = repository.is_own or not _GLOB.isdisjoint(top)
        other_root, _ = repository.find("." if may_be_missing else top)
        return files.absolute(other_root / rest), self.checkout


def _matching(pattern: Path, checkout: files.Checkout) -> list[Path]:
    """Return the files that match a path with wildcards, those of each directory before those below it."""
    directory = Path(*takewhile(_GLOB.isdisjoint, pattern.parts))
    if directory == pattern or not checkout.contains(directory):
        return []
    relative_pattern = pattern.relative_to(directory).as_posix()
    names = [path.relative_to(directory).as_posix() for path in files.walk(directory) if not path.is_dir()]
    found = [directory / name for name in names if globs.matches_path(relative_pattern, name, double_star=True)]
    return sorted(found, key=lambda path: (path.parent.parts, path.name))


def _image(text: str) -> JsonObject:
    """Return the kustomize entry for ``[OLD=]NAME[:TAG][@DIGEST]``."""
    old, _, new = text.rpartition("=")
    name, _, digest = new.partition("@")
    tag = ""
    if ":" in name.rpartition("/")[2]:
        name, _, tag = name.rpartition(":")
    return {"name": old or name, "newName": name, "newTag": tag, "digest": digest}


def _replicas(entry: JsonObject) -> JsonObject:
    count = string_at(entry, "count")
    return entry | {"count": int(count[:12])} if count.isdecimal() else entry
