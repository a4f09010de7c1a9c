"""Plans the build of a Flux HelmRelease, with the chart, values and post-renderers that helm-controller would use.

See https://fluxcd.io/flux/components/helm/helmreleases/.
"""

from __future__ import annotations

import hashlib
import re
from dataclasses import replace
from typing import Final

from crdkit.apimachinery.meta.paths import ROOT, SPEC
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import items_at, string_at, value_at
from crdkit.checkers.manifests import files
from crdkit.checkers.manifests.documents import Document, NoInput
from crdkit.checkers.manifests.identity import GroupKind, object_key
from crdkit.checkers.manifests.origin import Origin, Substitution, Tool
from crdkit.checkers.manifests.renderers import installation
from crdkit.checkers.manifests.renderers.build import Build
from crdkit.checkers.manifests.renderers.flux import sources
from crdkit.checkers.manifests.renderers.helm import charts, releases
from crdkit.checkers.manifests.renderers.helm.post_renderers import PostRenderers
from crdkit.checkers.manifests.renderers.helm.rendering import Release
from crdkit.checkers.manifests.renderers.kustomize import edits
from crdkit.checkers.manifests.tree import Tree
from crdkit.checkers.manifests.variables import UNKNOWN
from crdkit.checkers.report.unchecked import NotChecked, Reason, Unchecked

KIND: Final = GroupKind("helm.toolkit.fluxcd.io", "HelmRelease")
_MAX_NAME: Final = 53
_INSTALL_FLAGS: Final = {"disableHooks": "--no-hooks", "disableSchemaValidation": "--skip-schema-validation"}
_DIGEST: Final = "0123456789ab"
"""A made-up value for the abbreviated commit or digest that Flux appends to the version of a chart."""


def plan(tree: Tree, owner: Document, origin: Origin) -> Build:
    """Return the build of the HelmRelease ``owner``.

    Raises `NotChecked` if the chart or Helm is not available, and `NoInput` or `DocumentError` if Flux would fail.
    """
    spec = owner.value["spec"]
    release = replace(_release_of_chart(tree, owner), name=_release_name(owner), flags=_flags(spec))
    parameters: list[Document] = []
    for reference in items_at(spec, "valuesFrom"):
        release = _with_values_from(tree, release, owner, reference, parameters)
    if isinstance(spec.get("values"), dict):
        release = replace(release, values=[*release.values, releases.embedded(owner, SPEC / "values", spec["values"])])
    release = replace(release, post_renderers=_post_renderers(spec))
    if release.unknown or "sops" in owner.value:
        origin = origin._replace(substitution=Substitution.NEVER)
    is_server_side = value_at(spec, "install", "serverSideApply")
    if is_server_side is None:
        is_server_side = installation.has_feature(tree, origin.overlay, installation.HELM_SERVER_SIDE_APPLY)
    if is_server_side:
        origin = origin._replace(sync_options=("ServerSideApply=true",))
    namespace = string_at(spec, "targetNamespace") or object_key(owner.value).namespace
    return releases.plan(tree, owner, origin, release, namespace, parameters)


def _source(tree: Tree, referrer: Document, reference: Json) -> Document:
    if source := sources.find(tree, referrer, reference):
        return source
    raise NotChecked(Reason.NOT_IN_INPUT, f"{string_at(reference, 'kind')} {string_at(reference, 'name')}")


def _release_of_chart(tree: Tree, owner: Document) -> Release:
    """Return the release of the chart that a HelmRelease names, directly or through ``chartRef``."""
    reference = owner.value["spec"].get("chartRef")
    if not reference:
        return _release_from_chart_spec(tree, owner, value_at(owner.value, "spec", "chart", "spec"))
    holder = _source(tree, owner, reference)
    spec = holder.value.get("spec")
    if holder.value["kind"] != "OCIRepository":
        return _release_from_chart_spec(tree, holder, spec)
    repository, _, name = string_at(spec, "url").rstrip("/").rpartition("/")
    versions = (string_at(spec, "ref", field) for field in ("digest", "semver", "tag"))
    version = next(filter(None, versions), "").removeprefix("latest")
    chart = charts.remote(tree, repository, name, version, is_insecure=value_at(spec, "insecure") is True)
    tracks_digest = installation.has_feature(tree, owner.origin.overlay, installation.CHART_DIGEST_TRACKING)
    return Release(chart=chart, tool=Tool.HELM_CONTROLLER, version_metadata=_DIGEST if tracks_digest else "")


def _release_from_chart_spec(tree: Tree, holder: Document, spec: Json) -> Release:
    """Return the release of the chart that a HelmChart spec names, with the values of its ``valuesFiles``.

    ``holder`` is the object that contains ``spec``: a HelmChart, or a HelmRelease with ``spec.chart.spec``.
    """
    name = string_at(spec, "chart")
    if not name:
        raise NotChecked(Reason.UNSUPPORTED, "a release without a Helm, OCI or git source")
    other_revision = None
    metadata = []
    if string_at(spec, "sourceRef", "kind") == "HelmRepository":
        source = _source(tree, holder, spec["sourceRef"]).value.get("spec")
        is_insecure = value_at(source, "insecure") is True
        chart = charts.remote(tree, string_at(source, "url"), name, string_at(spec, "version"), is_insecure=is_insecure)
        root = chart.directory
    else:
        repository = sources.source_of(tree, holder, spec.get("sourceRef")).repository
        root, directory = repository.find(name)
        is_certain = repository.is_own and not repository.other_revision
        if is_certain and directory.is_dir() and not files.is_file(directory / charts.CHART):
            raise NoInput(f"the path {name} has no {charts.CHART}")
        chart = charts.local(tree, directory, tree.scope(files.locate(holder.file)).checkout)
        other_revision = repository.other_revision
        if spec.get("reconcileStrategy") == "Revision":
            metadata.append(_DIGEST)
    paths = [root / path.lstrip("/") for path in items_at(spec, "valuesFiles") if isinstance(path, str)]
    if paths:
        metadata.append("1")  # The generation of the HelmChart.
    if spec.get("ignoreMissingValuesFiles") is True:
        paths = list(filter(files.is_file, paths))
    return Release(
        chart=chart,
        tool=Tool.HELM_CONTROLLER,
        values=[document for path in paths for document in releases.read_values(tree, path, chart.checkout)],
        missing_input=other_revision,
        has_defaults=not paths,
        version_metadata=".".join(metadata),
    )


def _values_source(tree: Tree, owner: Document, reference: Json) -> Document | None:
    """Return the ConfigMap or Secret that an entry of ``valuesFrom`` names, or None if its content is unknown.

    The content is unknown if the input lacks the object, if a controller fills it in, or if it belongs to another
    overlay, which counts as another cluster.
    """
    source = sources.find(tree, owner, reference)
    if source and sources.is_filled_in_cluster(source.value):
        return None
    overlays = {document.origin.overlay for document in (source or owner, owner)}
    if len(overlays) > 1 and not any(overlay.is_plain for overlay in overlays):
        return None
    return source


def _with_values_from(
    tree: Tree, release: Release, owner: Document, reference: Json, parameters: list[Document]
) -> Release:
    """Return a release with one entry of ``valuesFrom`` added. Raises `NoInput` if a required key is missing.

    An entry with a ``targetPath`` becomes a flag. It is also appended to ``parameters``, so that its line is known.
    If the content is encrypted or not in the input, such an entry gets an unknown ``${variable}`` as its value, and any
    other entry sets the release's ``missing_input``.
    """
    name = f"{string_at(reference, 'kind')} {string_at(reference, 'name')}"
    key = string_at(reference, "valuesKey") or "values.yaml"
    source = _values_source(tree, owner, reference)
    text = sources.data(source.value).get(key) if source else UNKNOWN
    if text is None and value_at(reference, "optional") is True:
        return release
    if text is None:
        raise NoInput(f"valuesFrom: {name} has no key {key}")
    is_unknown = text == UNKNOWN or text.startswith("ENC[")
    if source and source.unresolved:
        release = replace(release, unknown=release.unknown | source.unresolved)
    if path := string_at(reference, "targetPath"):
        if is_unknown:
            variable = "_" + re.sub(r"\W", "_", key)
            text = f"${{{variable}}}"
            release = replace(release, unknown=release.unknown | {variable})
        if source:
            parameters.append(releases.embedded(source, ROOT / "data" / key, {path: text}))
        return replace(release, flags=[*release.flags, _parameter_flag(reference, path, text)])
    if source is None or is_unknown:
        return replace(release, missing_input=release.missing_input or Unchecked(Reason.NEEDS_CLUSTER, name))
    return replace(release, values=[*release.values, *_parse(tree, source, key, text)])


def _parse(tree: Tree, source: Document, key: str, text: str) -> list[Document]:
    """Parse the Helm values in one key of a ConfigMap or Secret, with the file and the lines to report for them.

    A generated object has no source text. Its values are attributed to a file in or below its directory that has the
    same content, or else the key as its name.
    """
    if source.source.data:
        field = "stringData" if "stringData" in source.value else "data"
        return releases.parse_embedded(source, ROOT / field / key, text)
    nearby = tree.below(files.locate(source.file).parent)
    originals = [path for path in nearby if tree.content(path) == text.encode()]
    originals += [path for path in nearby if path.name == key]
    if not originals:
        return releases.parse_embedded(source, ROOT, text)
    return releases.parse_values(text.encode(), tree.name(originals[0]), 1)


def _release_name(owner: Document) -> str:
    """Return the name that Flux gives to the Helm release, which it shortens with a hash if it is too long."""
    spec = owner.value["spec"]
    if name := string_at(spec, "releaseName"):
        return name
    name = f"{string_at(spec, 'targetNamespace')}-{string_at(owner.value, 'metadata', 'name')}".lstrip("-")
    if len(name) > _MAX_NAME:
        return f"{name[:40]}-{hashlib.sha256(name.encode()).hexdigest()[:12]}"
    return name or "a"


def _flags(spec: JsonObject) -> list[str]:
    flags = [flag for field, flag in _INSTALL_FLAGS.items() if value_at(spec, "install", field) is True]
    if value_at(spec, "test", "enable") is not True:
        flags.append("--skip-tests")
    if string_at(spec, "install", "crds") != "Skip":
        flags.append("--include-crds")
    return flags


def _parameter_flag(reference: Json, path: str, text: str) -> str:
    """Return the flag for an entry of ``valuesFrom`` that has a ``targetPath``."""
    if reference.get("literal") is True:
        return f"--set-literal={path}={text}"
    if len(text) > 1 and text[0] == text[-1] and text[0] in "'\"":
        return f"--set-string={path}={text[1:-1]}"
    return f"--set={path}={text}"


def _post_renderers(spec: JsonObject) -> PostRenderers:
    settings = [value_at(entry, "kustomize") for entry in items_at(spec, "postRenderers")]
    settings.append({"commonMetadata": spec.get("commonMetadata")})
    return PostRenderers(
        kustomizations=[edits.patches_of(entry) for entry in settings],
        skips_hooks=spec.get("postRenderStrategy") == "nohooks",
        replaces_crds=string_at(spec, "upgrade", "crds") == "CreateReplace",
    )
