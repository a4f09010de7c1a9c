"""Recognizes the objects with which Flux and Argo CD deploy other objects, such as a HelmRelease or an Application.

crdkit validates such an object like any other, and does not render what it deploys. It still matters that the input has
one, for two reasons. The report must say that more is deployed than was checked. And a file beside it may be valid only
once Flux or Argo CD has added values or patches, so an error in that file may be false.
"""

from __future__ import annotations

import re
from pathlib import PurePosixPath
from typing import Final

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import items_at, mapping_at, string_at, value_at
from crdkit.checkers.manifests.identity import GroupKind, group_kind

KUSTOMIZATION: Final = GroupKind("kustomize.toolkit.fluxcd.io", "Kustomization")
HELM_RELEASE: Final = GroupKind("helm.toolkit.fluxcd.io", "HelmRelease")
APPLICATION: Final = GroupKind("argoproj.io", "Application")
_APPLICATION_SET: Final = GroupKind("argoproj.io", "ApplicationSet")
_HELM_CHART: Final = GroupKind("source.toolkit.fluxcd.io", "HelmChart")
ANY_CHART: Final = "*"
KINDS: Final = (KUSTOMIZATION, HELM_RELEASE, APPLICATION, _APPLICATION_SET)
_WORD: Final = re.compile(r"[A-Za-z]\w*+")


def deploys_others(manifest: JsonObject) -> bool:
    """Return whether a manifest is a Flux Kustomization, a HelmRelease, an Application or an ApplicationSet."""
    return group_kind(manifest) in KINDS


def chart_names(manifest: JsonObject) -> set[str]:
    """Return the last part of each path or name by which a Flux or Argo CD object refers to a chart.

    That is "" for the root of a repository, and `ANY_CHART` for an ApplicationSet, which computes its paths.
    """
    kind = group_kind(manifest)
    spec = mapping_at(manifest, "spec")
    if kind == _APPLICATION_SET:
        return {ANY_CHART}
    named = []
    if kind in (HELM_RELEASE, _HELM_CHART):
        named = [string_at(spec, "chart"), string_at(spec, "chart", "spec", "chart")]
    elif kind == APPLICATION:
        sources = [spec.get("source"), value_at(spec, "sourceHydrator", "drySource"), *items_at(spec, "sources")]
        named = [string_at(source, field) for source in sources for field in ("chart", "path")]
    return {PurePosixPath(text).name for text in named if text}


def patch_words(manifest: JsonObject) -> list[set[str]]:
    """Return the words in each patch that a Flux or Argo CD object applies to what it deploys, with its target.

    A patch that has the words ``Deployment`` and ``replicas`` may set that field of a Deployment. It is not parsed,
    since it can be a JSON Patch or a strategic merge patch, and can itself add patches to a Kustomization.
    """
    if not deploys_others(manifest):
        return []
    words: dict[paths.FieldPath, set[str]] = {}
    for path, value in paths.scalars(manifest):
        if "patches" in path:
            entry = paths.FieldPath(path[: list(path).index("patches") + 2])
            words.setdefault(entry, set()).update(_WORD.findall(str(value)))
    return list(words.values())
