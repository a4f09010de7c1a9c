"""Builds the sources of each Argo CD Application: charts, kustomizations and directories.

See https://argo-cd.readthedocs.io/en/stable/user-guide/application-specification/.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Final

from typing_extensions import override

from crdkit.apimachinery.meta.paths import ROOT, SPEC
from crdkit.apimachinery.meta.types import Json
from crdkit.apimachinery.meta.values import items_at, string_at, value_at
from crdkit.checkers.manifests import documents, files
from crdkit.checkers.manifests.documents import Document, DocumentError, Input, NoInput
from crdkit.checkers.manifests.identity import GroupKind, group_kind, object_key
from crdkit.checkers.manifests.origin import Assumption, Origin, Substitution, Tool
from crdkit.checkers.manifests.renderers import installation, repositories
from crdkit.checkers.manifests.renderers.argo import globs
from crdkit.checkers.manifests.renderers.argo.sources import Source
from crdkit.checkers.manifests.renderers.base import Build, Deployer, Stage
from crdkit.checkers.manifests.renderers.helm import charts, releases
from crdkit.checkers.manifests.renderers.helm.rendering import Release
from crdkit.checkers.manifests.renderers.kustomize import builds, edits
from crdkit.checkers.manifests.renderers.kustomize import sources as kustomize
from crdkit.checkers.manifests.tree import Inventory
from crdkit.checkers.report.unchecked import NotChecked, Reason, Unchecked

OWN_CLUSTER: Final = ("in-cluster", "https://kubernetes.default.svc")
"""The name and the server of the cluster that Argo CD runs in."""
_MANIFEST_MARKERS: Final = (b"apiVersion:", b"kind:", b"metadata:")
_SKIP_MARKER: Final = b"+argocd:skip-file-rendering"
_HELM_SYNC_HOOKS: Final = ("install", "upgrade", "delete")


class Applications(Deployer):
    """Builds Applications, in place of the charts, kustomizations and plain manifests that they deploy."""

    kind = GroupKind("argoproj.io", "Application")
    tool = Tool.ARGO_CD
    stage = Stage.ARGO_CD

    @override
    def prepare(self, owner: Document, origin: Origin) -> Iterable[Build]:
        spec = owner.value["spec"]
        cluster = string_at(spec, "destination", "name") or string_at(spec, "destination", "server").rstrip("/")
        if cluster and cluster not in OWN_CLUSTER:
            origin = origin._replace(overlay=origin.overlay._replace(variant=cluster))
        options = [str(option) for option in items_at(spec, "syncPolicy", "syncOptions")]
        # Argo CD reads Force only from the annotation of an object.
        origin = origin._replace(sync_options=tuple(option for option in options if not option.startswith("Force=")))
        listed = {(SPEC / "sources").index(index): source for index, source in enumerate(items_at(spec, "sources"))}
        for path, settings in (listed or {SPEC / "source": spec.get("source")}).items():
            if not isinstance(settings, dict):
                raise NotChecked(Reason.UNSUPPORTED, "an Application without a source")
            if settings.get("ref") and not (settings.get("path") or settings.get("chart")):
                continue
            source = Source(self.tree, owner, path, settings)
            try:
                build = self._build(source, origin)
            except NotChecked as error:
                self.tree.coverage.mark(owner, error.record)
            else:
                yield replace(build, post_build=partial(_as_synced, source.namespace))
        if namespace := _managed_namespace(owner):
            own_origin = origin._replace(tool=Tool.UNKNOWN, sync_options=())
            yield Build(file=origin.ancestors[-1], origin=own_origin, trace=lambda _: [Input(owner.file, namespace)])

    def _build(self, source: Source, origin: Origin) -> Build:
        tree = self.tree
        repository = source.repository
        url = repository.url
        name = string_at(source.spec, "chart")
        if name or url.startswith("oci://"):
            if not name:
                url, _, name = url.rstrip("/").rpartition("/")
            chart = charts.remote(tree, url if "://" in url else f"oci://{url}", name, repository.revision)
            return self._helm(source, origin, source.release(chart, chart.directory, None))
        root, directory = repository.find(string_at(source.spec, "path"))
        source.override(directory)
        if source.spec.get("plugin") is not None:
            cause = Unchecked(Reason.UNSUPPORTED, "an Argo CD plugin")
            tree.coverage.uncertain[directory] = cause
            raise NotChecked(*cause)
        kustomization = next(filter(files.is_file, (directory / name for name in kustomize.FILE_NAMES)), None)
        tool = _tool(source, directory, kustomization)
        if tool == "helm":
            chart = charts.local(tree, directory, source.checkout)
            return self._helm(source, origin, source.release(chart, root, repository.other_revision))
        if repository.other_revision:
            raise NotChecked(*repository.other_revision)
        origin = origin._replace(substitution=Substitution.POSSIBLE)
        if tool == "kustomize" and kustomization:
            return self._kustomize(source, origin, kustomization)
        return self._directory(source, origin, directory)

    def _helm(self, source: Source, origin: Origin, release: Release) -> Build:
        return releases.prepare(self.tree, source.application, origin, release, source.namespace, source.parameters())

    def _kustomize(self, source: Source, origin: Origin, file: Path) -> Build:
        tree = self.tree
        if file not in tree.listing.found:
            raise NotChecked(Reason.NOT_IN_INPUT, tree.name(file.parent))
        content = kustomize.read(tree, file)
        changes = source.kustomize_changes(file.parent)
        inputs = kustomize.Sources(tree, file, edits.edited(content, changes) if content and changes else None)
        return builds.prepare(tree, inputs, origin, installation.argo_kustomize_flags(tree))

    def _directory(self, source: Source, origin: Origin, directory: Path) -> Build:
        tree = self.tree
        is_selected = partial(_is_selected, source.spec.get("directory"), directory)
        below = repositories.all_below(tree, directory)
        if any(is_selected(files.locate(name)) for name in tree.listing.skipped if name.endswith(".jsonnet")):
            tree.coverage.mark(source.application, Unchecked(Reason.UNSUPPORTED, "Jsonnet"))
        elif not below:
            raise NotChecked(Reason.NOT_IN_INPUT, tree.name(directory))
        selected = list(filter(is_selected, below))
        paths = list(filter(self._is_read, selected))
        others = sorted(set(selected).difference(paths))
        tree.coverage.skip(others, Unchecked(Reason.NOT_DEPLOYED, "Argo CD passes over it"))
        file = origin.ancestors[-1]
        return Build(file=file, sources=paths, passed_over=others, origin=origin, trace=lambda _: self._read(paths))

    def _is_read(self, path: Path) -> bool:
        """Return whether Argo CD takes a file for manifests. It passes over other YAML, but not over other JSON."""
        content = self.tree.content(path)
        if _SKIP_MARKER in content:
            return False
        if path.suffix == ".json" or all(marker in content for marker in _MANIFEST_MARKERS):
            return True
        first = next((document for _, document in self.tree.read(path)), None)
        return isinstance(first, Document) and bool(string_at(first.value, "kind"))

    def _read(self, paths: Sequence[Path]) -> Iterator[Input]:
        for file, document in (item for path in paths for item in self.tree.read(path)):
            if isinstance(document, Document) and group_kind(document.value).group == "kustomize.config.k8s.io":
                message = "Argo CD reads this directory as plain manifests, and would try to apply the kustomization"
                yield Input(file, DocumentError(message, document.line(ROOT / "kind")))
            else:
                yield Input(file, document)


def _managed_namespace(application: Document) -> Document | None:
    """Return the Namespace that an Application creates with labels, which may enforce Pod Security."""
    policy = value_at(application.value, "spec", "syncPolicy")
    labels = value_at(policy, "managedNamespaceMetadata", "labels")
    name = string_at(application.value, "spec", "destination", "namespace")
    if not (labels and name and "CreateNamespace=true" in items_at(policy, "syncOptions")):
        return None
    value = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name, "labels": labels}}
    line = application.line(SPEC / "syncPolicy" / "managedNamespaceMetadata")
    return Document(application.file, value, documents.Source(b"", line))


def _tool(source: Source, directory: Path, kustomization: Path | None) -> str:
    """Return ``helm``, ``kustomize`` or ``directory``. Raises `NoInput` if the settings are for a missing file."""
    available = {"kustomize": kustomization is not None, "helm": files.is_file(directory / charts.CHART)}
    if source.has_settings("directory"):
        return "directory"
    for tool in ("helm", "kustomize"):
        if source.has_settings(tool):
            if not (available[tool] or source.repository.other_revision):
                raise NoInput(f"the source has settings for {tool}, but its path has nothing for {tool} to build")
            return tool
    return next((tool for tool, is_available in available.items() if is_available), "directory")


def _is_selected(options: Json, directory: Path, path: Path) -> bool:
    """Return whether the ``directory`` settings of a source select a file."""
    is_within_reach = path.parent == directory or (value_at(options, "recurse") is True and directory in path.parents)
    if not is_within_reach or path.suffix not in (".yaml", ".yml", ".json", ".jsonnet"):
        return False
    name = path.relative_to(directory).as_posix()
    include = string_at(options, "include")
    exclude = string_at(options, "exclude")
    return (not include or globs.matches_text(include, name)) and not (exclude and globs.matches_text(exclude, name))


def _as_synced(namespace: str, inputs: list[Input], _siblings: Inventory) -> list[Input]:
    """Put the objects without a namespace into that of the destination, and mark those that are never applied."""
    placed = documents.changed(inputs, lambda document: releases.in_namespace(document, namespace))
    last = {object_key(document.value): document for document in documents.objects(placed)}

    def marked(document: Document) -> Document:
        if reason := _why_not_applied(document, last[object_key(document.value)]):
            assumption = Assumption(Unchecked(Reason.NOT_DEPLOYED, reason))
            return replace(document, assumptions=(assumption, *document.assumptions))
        return document

    return documents.changed(placed, marked)


def _why_not_applied(document: Document, last_definition: Document) -> str:
    hook = string_at(document.value, "metadata", "annotations", "argocd.argoproj.io/hook")
    helm_hook = string_at(document.value, "metadata", "annotations", "helm.sh/hook")
    if hook == "Skip" or (helm_hook and not hook and not any(event in helm_hook for event in _HELM_SYNC_HOOKS)):
        return "Argo CD does not run this hook"
    if document is not last_definition and not (hook or helm_hook) and object_key(document.value).name:
        return "Argo CD applies only the last definition"
    return ""
