"""Builds the sources of each Argo CD Application: charts, kustomizations and directories.

See https://argo-cd.readthedocs.io/en/stable/user-guide/application-specification/.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from dataclasses import replace
from fnmatch import fnmatchcase
from itertools import takewhile
from pathlib import Path
from typing import Final

from typing_extensions import override

from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import items_at, string_at, value_at
from crdkit.checkers.manifests import files, sources
from crdkit.checkers.manifests.documents import Document, Input, NoInput
from crdkit.checkers.manifests.identity import GroupKind
from crdkit.checkers.manifests.origin import Origin, Substitution, Tool
from crdkit.checkers.manifests.renderers import plain, repositories
from crdkit.checkers.manifests.renderers.base import Build, Incomplete
from crdkit.checkers.manifests.renderers.flux import kustomizations as flux
from crdkit.checkers.manifests.renderers.helm import charts
from crdkit.checkers.manifests.renderers.helm.releases import Releases, embedded, in_namespace, parse_values
from crdkit.checkers.manifests.renderers.helm.template import Release
from crdkit.checkers.manifests.renderers.kustomize import builds as kustomize
from crdkit.checkers.manifests.tree import Tree

_OWN_CLUSTER: Final = ("in-cluster", "https://kubernetes.default.svc")
_HELM_OPTIONS: Final = {"kubeVersion": "--kube-version", "namespace": "--namespace"}
_GLOB: Final = frozenset("*?[")
_VARIABLE: Final = re.compile(r"\$\{?((?:ARGOCD|KUBE)_\w++)\}?")


class Applications(Releases):
    """Builds Applications, in place of the kustomizations and plain manifests that they deploy."""

    kind = GroupKind("argoproj.io", "Application")
    tool = Tool.ARGO_CD

    def __init__(self, tree: Tree) -> None:
        super().__init__(tree)
        self._replaced: set[str] = set()
        """The names of the kustomizations' directories and of the plain files."""

    @override
    def prepare(self, release: Document, origin: Origin) -> Iterable[Build]:
        spec = release.value["spec"]
        cluster = string_at(spec, "destination", "name") or string_at(spec, "destination", "server").rstrip("/")
        overlay = origin.overlay if cluster in _OWN_CLUSTER else origin.overlay._replace(variant=cluster)
        options = tuple(map(str, items_at(spec, "syncPolicy", "syncOptions")))
        origin = origin._replace(overlay=overlay, sync_options=options)
        listed = {f"spec.sources[{index}]": each for index, each in enumerate(items_at(spec, "sources"))}
        for path, source in (listed or {"spec.source": spec.get("source")}).items():
            try:
                if not isinstance(source, dict):
                    raise Incomplete("Application without a source")  # noqa: TRY301 (reported like the other reasons)
                if source.get("path") or source.get("chart") or not source.get("ref"):
                    yield from self._source_builds(_Source(self.tree, release, path, source), origin)
            except Incomplete as error:
                self.tree.mark(release, error.reason, warn=error.is_suspicious)

    @override
    def finish(self, inputs: list[Input]) -> list[Input]:
        def is_replaced(document: object) -> bool:
            if not isinstance(document, Document) or document.origin.tool is not Tool.UNKNOWN:
                return False
            return (document.origin.label or document.file) in self._replaced

        return [item for item in inputs if not is_replaced(item.document)] if self._replaced else inputs

    def _source_builds(self, source: _Source, origin: Origin) -> Iterator[Build]:
        tree, spec, url = self.tree, source.spec, source.repository.url
        if spec.get("plugin") is not None:
            raise Incomplete("rendered by an Argo CD plugin")
        if (name := string_at(spec, "chart")) or url.startswith("oci://"):
            url, name = (url, name) if name else url.rstrip("/").rpartition("/")[::2]
            chart = charts.remote(tree, url if "://" in url else f"oci://{url}", name, source.repository.revision)
            yield self._helm(source, origin, chart, chart.directory, "")
            return
        root, directory = source.repository.find(string_at(spec, "path"))
        source.override(directory)
        found = [directory / name for name in kustomize.FILE_NAMES if files.is_file(directory / name)]
        is_directory = isinstance(spec.get("directory"), dict) and any(spec["directory"].values())
        if files.is_file(directory / charts.CHART) and not (is_directory or (found and not spec.get("helm"))):
            chart = charts.local(tree, directory, source.checkout)
            yield self._helm(source, origin, chart, root, source.repository.doubt)
            return
        if source.repository.doubt:
            raise Incomplete(source.repository.doubt)
        origin = origin._replace(substitution=Substitution.POSSIBLE)
        if found and not is_directory:
            builds = self._kustomize(source, origin, found[0])
        else:
            builds = self._directory(source, origin, directory)
        yield from (replace(build, post_build=source.place) for build in builds)

    def _helm(self, source: _Source, origin: Origin, chart: charts.Chart, root: Path, doubt: str) -> Build:
        helm, application, values = source.spec.get("helm"), source.application, list[Document]()
        for name in (source.expand(each) for each in items_at(helm, "valueFiles") if isinstance(each, str)):
            try:
                values += self._value_files(source, name, chart, root)
            except Incomplete as error:
                doubt = f"values not in the input: {name}: {error.reason}"
        if isinstance(inline := value_at(helm, "valuesObject"), dict):
            values.append(embedded(application, f"{source.path}.helm.valuesObject", inline))
        elif text := string_at(helm, "values"):
            values += parse_values(text.encode(), application.file, application.line(f"{source.path}.helm.values") + 1)
        flags = ["--skip-schema-validation"] * (value_at(helm, "skipSchemaValidation") is True)
        flags += ["--include-crds"] * (value_at(helm, "skipCrds") is not True) + ["--skip-tests"]
        flags += [f"--api-versions={api}" for api in items_at(helm, "apiVersions")]
        flags += [f"{flag}={text}" for field, flag in _HELM_OPTIONS.items() if (text := string_at(helm, field))]
        parameters = []
        for index, parameter in enumerate(items_at(helm, "parameters")):
            name, text = string_at(parameter, "name"), source.expand(string_at(parameter, "value"))
            parameters.append(embedded(application, f"{source.path}.helm.parameters[{index}]", {name: text}))
            text = text if text.startswith("{") and text.endswith("}") else re.sub(r"(?<!\\),", r"\\,", text)
            flags.append(f"--set{'-string' * (value_at(parameter, 'forceString') is True)}={name}={text}")
        for parameter in items_at(helm, "fileParameters"):
            name = string_at(parameter, "name")
            path, checkout = source.resolve(string_at(parameter, "path"), chart, root)
            could_name_another = set(name) & set(",=") or set(path.as_posix()) & set(",\\$[")
            if could_name_another or not (checkout.contains(path) and files.is_file(path)):
                raise NoInput(f"the file {path.name} is not in the checkout")
            flags.append(f"--set-file={name}={path.as_posix()}")
        name = string_at(helm, "releaseName") or source.name or "a"
        release = Release(chart=chart, name=name, values=values, flags=flags, doubt=doubt, is_installed_by_helm=False)
        return self.chart_build(application, origin, release, source.namespace or "default", parameters)

    def _value_files(self, source: _Source, name: str, chart: charts.Chart, root: Path) -> list[Document]:
        if "://" in name:
            if not (name.startswith(("https://", "http://")) and self.tree.options.allow_remote):
                raise Incomplete("needs --allow-remote" if name.startswith("http") else "needs a plugin")
            return parse_values(sources.download(name), name, 1)
        path, checkout = source.resolve(name, chart, root)
        fixed = Path(*takewhile(_GLOB.isdisjoint, path.parts))
        is_pattern = fixed != path and checkout.contains(fixed)
        paths = (is_pattern and _matching(fixed, path.relative_to(fixed))) or [path]
        if value_at(source.spec, "helm", "ignoreMissingValueFiles") is True:
            paths = list(filter(files.is_file, paths))
        return [document for each in paths for document in self.read_values(each, checkout)]

    def _kustomize(self, source: _Source, origin: Origin, file: Path) -> list[Build]:
        if file not in self.tree.listing.found:
            raise Incomplete(f"path not in the input: {self.tree.name(file.parent)}")
        options = source.spec.get("kustomize")
        content = {"resources": [str(file.parent)]} | flux.transformations(options, file.parent)
        content |= {name: it for name in ("namespace", "commonAnnotations") if (it := value_at(options, name))}
        if labels := value_at(options, "commonLabels"):
            selects = value_at(options, "labelWithoutSelector") is not True
            templates = value_at(options, "labelIncludeTemplates") is True
            content["labels"] = [{"pairs": labels, "includeSelectors": selects, "includeTemplates": templates}]
        content["images"] = [_image(each) for each in items_at(options, "images") if isinstance(each, str)]
        content["replicas"] = [_replicas(each) for each in items_at(options, "replicas") if isinstance(each, dict)]
        self._replaced.add(self.tree.name(file.parent))
        return [kustomize.prepare(self.tree, kustomize.Sources(self.tree, file, content), origin)]

    def _directory(self, source: _Source, origin: Origin, directory: Path) -> list[Build]:
        tree, options = self.tree, source.spec.get("directory")

        def is_selected(path: Path) -> bool:
            if directory not in path.parents or not (path.parent == directory or value_at(options, "recurse") is True):
                return False
            name = path.relative_to(directory).as_posix()
            include, exclude = (string_at(options, field).strip("{}") for field in ("include", "exclude"))
            is_in, is_out = (any(fnmatchcase(name, it) for it in each.split(",")) for each in (include or "*", exclude))
            return is_in and not is_out

        if any(is_selected(files.locate(name)) for name in tree.listing.skipped if name.endswith(".jsonnet")):
            tree.mark(source.application, "Jsonnet is not rendered")
        elif not any(directory in path.parents for path in tree.listing.found):
            raise Incomplete(f"path not in the input: {tree.name(directory)}")
        paths = [path for path in tree.listing.found if is_selected(path) and plain.is_readable(tree, path)]
        self._replaced.update(map(tree.name, paths))
        return [plain.prepare(tree, path, origin) for path in paths]


class _Source:
    """The source ``spec`` at a field ``path`` of an Application."""

    def __init__(self, tree: Tree, application: Document, path: str, spec: JsonObject) -> None:
        self.application, self.path, self.spec, self._tree = application, path, dict(spec), tree
        self.file = files.locate(application.file)
        self.repository = self._repository(spec)
        self.checkout, self.name = tree.scope(self.file).checkout, string_at(application.value, "metadata", "name")
        self.namespace = string_at(application.value, "spec", "destination", "namespace")

    def _repository(self, source: Json) -> repositories.Repository:
        url, revision = string_at(source, "repoURL"), string_at(source, "targetRevision")
        return repositories.Repository(self._tree, self.file, url, revision)

    def override(self, directory: Path) -> None:
        """Merge in the parameters from the hidden files in the source's directory."""
        for name in (".argocd-source.yaml", f".argocd-source-{self.name}.yaml"):
            if self.checkout.contains(file := directory / name) and files.is_file(file):
                for tool, fields in (pair for it in self._tree.objects(file) for pair in it.value.items()):
                    if isinstance(fields, dict):
                        self.spec[tool] = (old if isinstance(old := self.spec.get(tool), dict) else {}) | fields

    def expand(self, text: str) -> str:
        """Replace the variables of Argo CD's build environment. Those about the commit get an arbitrary value."""
        known = {
            "ARGOCD_APP_NAME": self.name,
            "ARGOCD_APP_NAMESPACE": self.namespace,
            "ARGOCD_APP_PROJECT_NAME": string_at(self.application.value, "spec", "project"),
            "ARGOCD_APP_SOURCE_PATH": string_at(self.spec, "path"),
            "ARGOCD_APP_SOURCE_REPO_URL": self.repository.url,
            "ARGOCD_APP_SOURCE_TARGET_REVISION": self.repository.revision,
            "KUBE_VERSION": str(self._tree.options.kube),
        }
        return _VARIABLE.sub(lambda match: known.get(match[1], "abcdef0"), text)

    def resolve(self, name: str, chart: charts.Chart, root: Path) -> tuple[Path, files.Checkout]:
        """Return a file that is relative to the chart, to the repository or to a ``$ref``, and where it must be."""
        first, _, rest = name.partition("/")
        if not first.startswith("$"):
            return files.absolute(chart.directory / name if first else root / rest.lstrip("/")), chart.checkout
        others = (it for it in items_at(self.application.value, "spec", "sources") if string_at(it, "ref") == first[1:])
        if (other := next(others, None)) is None:
            raise NoInput(f"no source has the ref {first[1:]}")
        if (repository := self._repository(other)).doubt:
            raise Incomplete(repository.doubt)
        top = rest.partition("/")[0]
        return files.absolute(repository.find(top if _GLOB.isdisjoint(top) else ".")[0] / rest), self.checkout

    def place(self, inputs: list[Input]) -> list[Input]:
        """Put the objects without a namespace into that of the destination."""
        return [
            Input(file, in_namespace(it, self.namespace) if isinstance(it, Document) else it) for file, it in inputs
        ]


def _matching(directory: Path, pattern: Path) -> list[Path]:
    """Return the files that a glob pattern matches, each directory's own first, without following links."""
    from pathspec import GitIgnoreSpec  # noqa: PLC0415 (patterns are rare)

    try:
        spec = GitIgnoreSpec.from_lines([f"/{pattern.as_posix()}"])
        found = [it for it in directory.rglob("*") if spec.match_file(it.relative_to(directory)) and it.is_file()]
    except (ValueError, OSError, re.error):  # The pattern is malformed or too long.
        return []
    return sorted(found, key=lambda path: (path.parent.parts, path.name))


def _image(text: str) -> JsonObject:
    """Return the kustomize entry for ``[OLD=]NAME[:TAG][@DIGEST]``."""
    old, _, new = text.rpartition("=")
    new, _, digest = new.partition("@")
    name, tag = new.rsplit(":", 1) if ":" in new.rpartition("/")[2] else (new, "")
    return {"name": old or name, "newName": name, "newTag": tag, "digest": digest}


def _replicas(entry: JsonObject) -> JsonObject:
    count = string_at(entry, "count")
    return entry | {"count": int(count[:12])} if count.isdecimal() else entry
