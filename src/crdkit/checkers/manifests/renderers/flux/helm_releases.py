"""Renders each Flux HelmRelease with the chart, values and post-renderers that helm-controller would use.

See https://fluxcd.io/flux/components/helm/helmreleases/.
"""

from __future__ import annotations

import difflib
import hashlib
import re
from collections.abc import Iterable, Sequence
from dataclasses import replace
from functools import partial
from typing import Final

from typing_extensions import override

from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import items_at, string_at, value_at
from crdkit.checkers.manifests import files
from crdkit.checkers.manifests.documents import Document, NoInput
from crdkit.checkers.manifests.identity import GroupKind, object_key
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.manifests.origin import Origin, Substitution, Tool
from crdkit.checkers.manifests.renderers.base import Build, Incomplete
from crdkit.checkers.manifests.renderers.flux import kustomizations as flux
from crdkit.checkers.manifests.renderers.helm import charts
from crdkit.checkers.manifests.renderers.helm.releases import Releases, embedded, parse_values
from crdkit.checkers.manifests.renderers.helm.template import Release, is_in_crds_directory
from crdkit.checkers.manifests.renderers.kustomize import builds as kustomize
from crdkit.checkers.manifests.variables import UNKNOWN

_MAX_NAME: Final = 53
_INSTALL_FLAGS: Final = {"disableHooks": "--no-hooks", "disableSchemaValidation": "--skip-schema-validation"}


class HelmReleases(Releases):
    """Renders HelmReleases."""

    kind = GroupKind("helm.toolkit.fluxcd.io", "HelmRelease")
    tool = Tool.HELM_CONTROLLER

    @override
    def prepare(self, release: Document, origin: Origin) -> Iterable[Build]:
        spec, key = release.value["spec"], object_key(release.value)
        target = string_at(spec, "targetNamespace")
        name = string_at(spec, "releaseName") or f"{target}-{key.name}".lstrip("-")
        if len(name) > _MAX_NAME:
            name = f"{name[:40]}-{hashlib.sha256(name.encode()).hexdigest()[:12]}"
        flags = [flag for field, flag in _INSTALL_FLAGS.items() if value_at(spec, "install", field) is True]
        flags += ["--skip-tests"] * (value_at(spec, "test", "enable") is not True)
        flags += ["--include-crds"] * (string_at(spec, "install", "crds") != "Skip")
        post_render = partial(_post_render, spec, self.tree.options)
        result = replace(self._chart(release), name=name or "a", flags=flags, post_render=post_render)
        parameters = [
            embedded(it, "spec.values", value_at(it.value, "spec", "values") or {})
            for it in release.values
            if it.value.get("kind") == self.kind.kind
        ]
        for reference in items_at(spec, "valuesFrom"):
            result = self._with_reference(result, release, reference, parameters)
        if isinstance(spec.get("values"), dict):
            result = replace(result, values=[*result.values, embedded(release, "spec.values", spec["values"])])
        if result.unknown or "sops" in release.value:
            origin = origin._replace(substitution=Substitution.NEVER)
        return [self.chart_build(release, origin, result, target or key.namespace, parameters)]

    def _source(self, referrer: Document, reference: Json) -> Document:
        if source := flux.find_object(self.tree, referrer, reference):
            return source
        kind, name = string_at(reference, "kind"), string_at(reference, "name")
        names = {string_at(it.value, "metadata", "name") for it in self.tree.built if it.value.get("kind") == kind}
        if self.tree.is_whole and name not in names and (similar := difflib.get_close_matches(name, names, 1, 0.85)):
            raise NoInput(f"there is no {kind} {name}; did you mean {similar[0]}?")
        raise Incomplete(f"source not in the input: {kind} {name}", is_suspicious=bool(names) and self.tree.is_whole)

    def _chart(self, release: Document) -> Release:
        """Return the chart, with the value files that the chart template names."""
        tree, holder, spec = self.tree, release, value_at(release.value, "spec", "chart", "spec")
        if reference := release.value["spec"].get("chartRef"):
            holder = self._source(release, reference)
            spec = holder.value.get("spec")
        name, kind, doubt = string_at(spec, "chart"), string_at(spec, "sourceRef", "kind"), ""
        if holder.value["kind"] == "OCIRepository":
            repository, _, name = string_at(spec, "url").rstrip("/").rpartition("/")
            versions = (string_at(spec, "ref", field) for field in ("digest", "semver", "tag"))
            version = next(filter(None, versions), "").removeprefix("latest")
            chart = charts.remote(tree, repository, name, version, is_insecure=value_at(spec, "insecure") is True)
            return Release(chart=chart)
        if not name:
            raise Incomplete("release without a Helm, OCI or git source")
        if kind == "HelmRepository":
            source = self._source(holder, spec["sourceRef"]).value.get("spec")
            url, version = string_at(source, "url"), string_at(spec, "version")
            chart = charts.remote(tree, url, name, version, is_insecure=value_at(source, "insecure") is True)
            root = chart.directory
        else:
            origin = flux.repository(tree, holder, spec.get("sourceRef"))
            (root, directory), doubt = origin.find(name), origin.doubt
            chart = charts.local(tree, directory, tree.scope(files.locate(holder.file)).checkout)
        paths = [root / each.lstrip("/") for each in items_at(spec, "valuesFiles") if isinstance(each, str)]
        paths = [path for path in paths if spec.get("ignoreMissingValuesFiles") is not True or files.is_file(path)]
        values = [document for path in paths for document in self.read_values(path, chart.checkout)]
        return Release(chart=chart, values=values, doubt=doubt, has_defaults=not paths)

    def _with_reference(
        self, result: Release, release: Document, reference: Json, parameters: list[Document]
    ) -> Release:
        """Add the values from a ConfigMap or Secret. Those that only the cluster has are unknown."""
        name, path = string_at(reference, "name"), string_at(reference, "targetPath")
        key = string_at(reference, "valuesKey") or "values.yaml"
        source = flux.find_object(self.tree, release, reference)
        overlays = {it.origin.overlay for it in (source or release, release)}
        if len(overlays) > 1 and not any(it.is_plain for it in overlays):  # It is another cluster's.
            source = None
        text = flux.data(source.value).get(key) if source else UNKNOWN
        if text is None:
            raise NoInput(f"valuesFrom: {reference['kind']} {name} has no key {key}")
        is_unknown = text == UNKNOWN or text.startswith("ENC[")
        unknown = result.unknown | ((source and source.unresolved) or frozenset())
        if path:
            variable = "_" + re.sub(r"\W", "_", key)
            text, unknown = (f"${{{variable}}}", unknown | {variable}) if is_unknown else (text, unknown)
            is_quoted = len(text) > 1 and text[0] == text[-1] and text[0] in "'\""
            flag = "--set-literal" if reference.get("literal") is True else "--set-string" if is_quoted else "--set"
            parameters += [embedded(source, f"data.{key}", {path: text})] if source else []
            text = text[1:-1] if flag == "--set-string" else text
            return replace(result, flags=[*result.flags, f"{flag}={path}={text}"], unknown=unknown)
        if source is None or is_unknown:
            return replace(result, doubt=f"values not in the input: {string_at(reference, 'kind')} {name}")
        return replace(result, values=[*result.values, *self._parse(source, key, text.encode())], unknown=unknown)

    def _parse(self, source: Document, key: str, text: bytes) -> list[Document]:
        """Parse the values in a ConfigMap or Secret, at their place in it or in the file that it was generated from."""
        tree, field = self.tree, "stringData" if "stringData" in source.value else "data"
        if source.source.data:
            return parse_values(text, source.file, source.line(f"{field}.{key}") + 1)
        nearby = [path for path in tree.listing.found if files.locate(source.file).parent in path.parents]
        found = [it for it in nearby if tree.content(it) == text] or [it for it in nearby if it.name == key][:1]
        values = parse_values(text, tree.name(found[0]) if found else source.file, 1)
        return values if found else [replace(document, source=source.source) for document in values]


def _post_render(spec: JsonObject, options: ReadOptions, rendered: Sequence[Document]) -> list[Document]:
    """Apply the kustomize post-renderers and the common metadata, which do not reach the CRDs in ``crds``."""
    skips_hooks, untouched, objects = spec.get("postRenderStrategy") == "nohooks", list[Document](), list[Document]()
    for document in rendered:
        is_crd = is_in_crds_directory(document)
        document.is_kept |= is_crd and string_at(spec, "upgrade", "crds") != "CreateReplace"
        is_hook = skips_hooks and string_at(document.value, "metadata", "annotations", "helm.sh/hook")
        (untouched if is_crd or is_hook else objects).append(document)
    changes = [value_at(each, "kustomize") for each in items_at(spec, "postRenderers")]
    for change in (*changes, {"commonMetadata": spec.get("commonMetadata")}):
        if objects and (content := flux.patches(change)):
            objects = kustomize.transform(objects, content, options)
    return untouched + objects
