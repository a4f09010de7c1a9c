"""Plans a build for each source of an Argo CD Application: a chart, a kustomization or a directory of manifests.

See https://argo-cd.readthedocs.io/en/stable/user-guide/application-specification/.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Final

from crdkit.apimachinery.meta.paths import ROOT, SPEC
from crdkit.apimachinery.meta.types import Json
from crdkit.apimachinery.meta.values import items_at, string_at, value_at
from crdkit.checkers.manifests import files, variables
from crdkit.checkers.manifests.documents import Document, DocumentError, DocumentText, Input, NoInput
from crdkit.checkers.manifests.identity import GroupKind, ObjectKey, group_kind, object_key
from crdkit.checkers.manifests.origin import Assumption, Origin, Substitution, Tool
from crdkit.checkers.manifests.renderers import installation, repositories
from crdkit.checkers.manifests.renderers.argo import globs
from crdkit.checkers.manifests.renderers.argo.sources import ApplicationSource
from crdkit.checkers.manifests.renderers.build import Build, ReadyBuild
from crdkit.checkers.manifests.renderers.helm import charts, releases
from crdkit.checkers.manifests.renderers.helm.rendering import Release
from crdkit.checkers.manifests.renderers.kustomize import builds, edits
from crdkit.checkers.manifests.renderers.kustomize import sources as kustomize
from crdkit.checkers.manifests.tree import Tree
from crdkit.checkers.report.unchecked import NotChecked, Reason, Unchecked

KIND: Final = GroupKind("argoproj.io", "Application")
OWN_CLUSTER: Final = ("in-cluster", "https://kubernetes.default.svc")
"""The name and the server of the cluster that Argo CD runs in."""
_MANIFEST_MARKERS: Final = (b"apiVersion:", b"kind:", b"metadata:")
_SKIP_MARKER: Final = b"+argocd:skip-file-rendering"
_HELM_SYNC_HOOKS: Final = ("install", "upgrade", "delete")


def plan(tree: Tree, owner: Document, origin: Origin) -> Iterable[Build]:
    """Yield a build for each source of the Application ``owner``, and one for its managed Namespace, if any.

    The objects for another destination cluster get their own variant of the overlay, and so are checked separately.
    """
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
        source = ApplicationSource(tree, owner, path, settings)
        try:
            yield _build(tree, source, origin)
        except NotChecked as error:
            tree.coverage.mark(owner, error.record)
    if namespace := _managed_namespace(owner):
        own_origin = origin._replace(tool=Tool.UNKNOWN, sync_options=())
        yield ReadyBuild(file=origin.ancestors[-1], origin=own_origin, inputs=[Input(owner.file, namespace)])


def _build(tree: Tree, source: ApplicationSource, origin: Origin) -> Build:
    """Return the build of one source, with the tool that Argo CD would choose. Raises `NotChecked` or `NoInput`."""
    repository = source.repository
    url = repository.url
    name = string_at(source.spec, "chart")
    if name or url.startswith("oci://"):
        if not name:
            url, _, name = url.rstrip("/").rpartition("/")
        chart = charts.remote(tree, url if "://" in url else f"oci://{url}", name, repository.revision)
        return _helm(tree, source, origin, source.release(chart, chart.directory, None))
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
        return _helm(tree, source, origin, source.release(chart, root, repository.other_revision))
    if repository.other_revision:
        raise NotChecked(*repository.other_revision)
    origin = origin._replace(substitution=Substitution.POSSIBLE)
    if tool == "kustomize" and kustomization:
        return _kustomize(tree, source, origin, kustomization)
    return _directory(tree, source, origin, directory)


def _helm(tree: Tree, source: ApplicationSource, origin: Origin, release: Release) -> Build:
    return releases.plan(tree, source.application, origin, release, source.namespace, source.parameters())


def _kustomize(tree: Tree, source: ApplicationSource, origin: Origin, file: Path) -> Build:
    if file not in tree.listing.found:
        raise NotChecked(Reason.NOT_IN_INPUT, tree.name(file.parent))
    content = kustomize.read(tree, file)
    changes = source.kustomize_changes(file.parent)
    inputs = kustomize.KustomizationInputs(tree, file, edits.edited(content, changes) if content and changes else None)
    return builds.plan(tree, inputs, origin, installation.argo_kustomize_flags(tree))


def _directory(tree: Tree, source: ApplicationSource, origin: Origin, directory: Path) -> Build:
    """Return the build of the plain manifests that a source selects in a directory."""
    is_selected = partial(_is_selected, source.spec.get("directory"), directory)
    below = repositories.all_below(tree, directory)
    if any(is_selected(files.locate(name)) for name in tree.listing.skipped if name.endswith(".jsonnet")):
        tree.coverage.mark(source.application, Unchecked(Reason.UNSUPPORTED, "Jsonnet"))
    elif not below:
        raise NotChecked(Reason.NOT_IN_INPUT, tree.name(directory))
    selected = list(filter(is_selected, below))
    paths = [path for path in selected if _is_read(tree, path)]
    others = sorted(set(selected).difference(paths))
    tree.coverage.skip(others, Unchecked(Reason.NOT_DEPLOYED, "Argo CD passes over it"))
    file = origin.ancestors[-1]
    return ReadyBuild(file=file, sources=paths, ignored=others, origin=origin, inputs=list(_read(tree, paths)))


def _is_read(tree: Tree, path: Path) -> bool:
    """Return whether Argo CD applies a file. It ignores YAML that is no manifest, but fails on such JSON."""
    content = tree.content(path)
    if _SKIP_MARKER in content:
        return False
    if path.suffix == ".json" or all(marker in content for marker in _MANIFEST_MARKERS):
        return True
    first = next((document for _, document in tree.read(path)), None)
    return isinstance(first, Document) and bool(string_at(first.value, "kind"))


def _read(tree: Tree, paths: Sequence[Path]) -> Iterator[Input]:
    """Yield the documents in some files, with an error in place of each kustomization."""
    for file, document in (item for path in paths for item in tree.read(path)):
        if isinstance(document, Document) and group_kind(document.value).group == "kustomize.config.k8s.io":
            message = "Argo CD reads this directory as plain manifests, and would try to apply the kustomization"
            yield Input(file, DocumentError(message, document.line(ROOT / "kind")))
        else:
            yield Input(file, document)


def _managed_namespace(application: Document) -> Document | None:
    """Return the Namespace of ``CreateNamespace=true`` if it has labels, which may enforce Pod Security, or None."""
    policy = value_at(application.value, "spec", "syncPolicy")
    labels = value_at(policy, "managedNamespaceMetadata", "labels")
    name = string_at(application.value, "spec", "destination", "namespace")
    if not (labels and name and "CreateNamespace=true" in items_at(policy, "syncOptions")):
        return None
    value = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name, "labels": labels}}
    line = application.line(SPEC / "syncPolicy" / "managedNamespaceMetadata")
    return Document(application.file, value, DocumentText(b"", line))


def _tool(source: ApplicationSource, directory: Path, kustomization: Path | None) -> str:
    """Return the type of a source: ``helm``, ``kustomize`` or ``directory``.

    The source's settings decide. If they are all false or empty, the files in its directory do. Raises
    `NoInput` if the settings select a tool whose Chart.yaml or kustomization is missing.
    """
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


def as_applied(tree: Tree, application: Document, inputs: list[Input]) -> list[Input]:
    """Return an Application's objects, with its destination namespace set on each object that has no namespace.

    An object that Argo CD never applies stays in the result, with an `Assumption` that turns its errors into warnings.
    The test hooks of a Helm source are not among the inputs, since they are not rendered.
    """
    application = variables.substitute(application, tree.options.variables)
    namespace = string_at(application.value, "spec", "destination", "namespace")
    later_keys: set[ObjectKey] = set()
    result = []
    for item in reversed(inputs):
        document = item.document
        if isinstance(document, Document):
            document = releases.in_namespace(document, namespace)
            if reason := _why_not_applied(document, later_keys):
                assumption = Assumption(Unchecked(Reason.NOT_DEPLOYED, reason))
                document = replace(document, assumptions=(assumption, *document.assumptions))
            later_keys.add(object_key(document.value))
        result.append(Input(item.file, document))
    return result[::-1]


def _why_not_applied(document: Document, later_keys: set[ObjectKey]) -> str:
    """Return why Argo CD leaves out an object, or "". ``later_keys`` identify the objects that follow it."""
    hook = string_at(document.value, "metadata", "annotations", "argocd.argoproj.io/hook")
    helm_hook = string_at(document.value, "metadata", "annotations", "helm.sh/hook")
    if hook == "Skip" or (helm_hook and not hook and not any(event in helm_hook for event in _HELM_SYNC_HOOKS)):
        return "Argo CD does not run this hook"
    key = object_key(document.value)
    if key.name and key in later_keys and not (hook or helm_hook):
        return "Argo CD applies only the last definition"
    return ""
