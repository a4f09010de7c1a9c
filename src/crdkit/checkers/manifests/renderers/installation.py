"""Reads the version and the settings of Flux and Argo CD from their own manifests in the input.

Some of these change what the tools accept. If the input does not have them, the defaults of the latest releases apply.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.values import string_at
from crdkit.checkers.manifests.documents import STDIN, Document
from crdkit.checkers.manifests.origin import Overlay
from crdkit.checkers.manifests.tree import Inventory, Tree, once_per_tree

NO_LOAD_RESTRICTIONS: Final = "--load-restrictor=LoadRestrictionsNone"
_IMAGE_VERSION: Final = re.compile(r"/([a-z]++-controller):v1\.([0-9]{1,4}+)\.")
_DISTRIBUTION_VERSION: Final = re.compile(r"[v~]?2\.([0-9]{1,4}+)")
_ARGO_SETTING: Final = re.compile(
    rb"""^[^#\n]{0,80}?(kustomize\.buildOptions|new\.git\.file\.globbing)["']?[:=]([^#\n]*+(?>\n *+--[^#\n]*+)?+)""",
    re.MULTILINE,
)


class FluxFeature(NamedTuple):
    """A behavior of a Flux controller that a feature gate or the version decides.

    It is on from the minor version ``since`` of the controller, which came with the minor version ``since_flux`` of
    Flux 2. ``on`` and ``off`` are the settings of ``--feature-gates`` that override this.
    """

    controller: str
    since: int
    since_flux: int
    on: str
    off: str


STRICT_SUBSTITUTION: Final = FluxFeature(
    "kustomize-controller", 9, 9, "StrictPostBuildSubstitutions=true", "StrictPostBuildSubstitutions=false"
)
HELM_SERVER_SIDE_APPLY: Final = FluxFeature("helm-controller", 5, 8, "UseHelm3Defaults=false", "UseHelm3Defaults=true")
CHART_DIGEST_TRACKING: Final = FluxFeature(
    "helm-controller", 0, 0, "DisableChartDigestTracking=false", "DisableChartDigestTracking=true"
)


def has_feature(tree: Tree, overlay: Overlay, feature: FluxFeature, siblings: Inventory | None = None) -> bool:
    """Return whether a feature is on in the installations of Flux in an overlay, which stands for one cluster.

    If the overlay has none, the feature must be on in all installations of the input. Without any, it is on.
    ``siblings`` are the objects that have just been rendered, which are not in ``tree.built`` yet.
    """
    installations = []
    for objects in filter(None, (tree.built, siblings)):
        installations += [*objects.named("Deployment", feature.controller), *objects.of_kind("FluxInstance")]
    own = [document for document in installations if document.origin.overlay == overlay]
    return all(_is_on(document, feature) for document in own or installations or _written(tree, feature))


def _written(tree: Tree, feature: FluxFeature) -> Iterator[Document]:
    """Yield the FluxInstances and the Deployments of a feature's controller as the files have them, unrendered."""
    for document in tree.objects(*_files_with(tree, b"fluxcd")):
        identity = document.value.get("kind"), string_at(document.value, "metadata", "name")
        if identity == ("Deployment", feature.controller) or identity[0] == "FluxInstance":
            yield document


@once_per_tree
def _files_with(tree: Tree, text: bytes) -> list[Path]:
    return [path for path in tree.listing.found if str(path) != STDIN and text in tree.content(path)]


def _is_on(installation: Document, feature: FluxFeature) -> bool:
    """Return whether a controller's Deployment or a FluxInstance enables a feature, by a gate or by its version."""
    text = json.encode(installation.value).decode()
    if feature.on in text or feature.off in text:
        return feature.on in text
    if match := _DISTRIBUTION_VERSION.match(string_at(installation.value, "spec", "distribution", "version")):
        return int(match[1]) >= feature.since_flux
    minors = [int(minor) for name, minor in _IMAGE_VERSION.findall(text) if name == feature.controller]
    return all(minor >= feature.since for minor in minors)


def argo_kustomize_flags(tree: Tree) -> list[str]:
    """Return `NO_LOAD_RESTRICTIONS` if Argo CD's ``kustomize.buildOptions`` has it. Other flags there are ignored."""
    options = _argo_settings(tree).get(b"kustomize.buildOptions", b"")
    return [NO_LOAD_RESTRICTIONS] if b"LoadRestrictionsNone" in options else []


def has_new_file_globbing(tree: Tree) -> bool:
    """Return whether ``*`` stops at a slash in the git file generator of Argo CD."""
    return b"true" in _argo_settings(tree).get(b"new.git.file.globbing", b"")


@once_per_tree
def _argo_settings(tree: Tree) -> dict[bytes, bytes]:
    """Return the text of the settings of Argo CD, which may be in a ConfigMap, a patch or the values of its chart."""
    settings: dict[bytes, bytes] = {}
    for path in (*_files_with(tree, b".buildOptions"), *_files_with(tree, b".globbing")):
        for name, value in _ARGO_SETTING.findall(tree.content(path)):
            settings[name] = settings.get(name, b"") + value
    return settings
