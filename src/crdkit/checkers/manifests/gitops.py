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
from crdkit.checkers.manifests.identity import GroupKind, group_kind

KUSTOMIZATION: Final = GroupKind("kustomize.toolkit.fluxcd.io", "Kustomization")
HELM_RELEASE: Final = GroupKind("helm.toolkit.fluxcd.io", "HelmRelease")
APPLICATION: Final = GroupKind("argoproj.io", "Application")
_APPLICATION_SET: Final = GroupKind("argoproj.io", "ApplicationSet")
KINDS: Final = (KUSTOMIZATION, HELM_RELEASE, APPLICATION, _APPLICATION_SET)
_WORD: Final = re.compile(r"[A-Za-z]\w*+")


def deploys_others(manifest: JsonObject) -> bool:
    """Return whether a manifest is a Flux Kustomization, a HelmRelease, an Application or an ApplicationSet."""
    return group_kind(manifest) in KINDS


def may_install_chart(manifest: JsonObject, directory: str) -> bool:
    """Return whether a Flux or Argo CD object may install the chart in a directory with this name.

    It may if its ``chart`` or a ``path`` ends in that name or is ``.``. An ApplicationSet computes its paths.
    """
    if group_kind(manifest) == _APPLICATION_SET:
        return True
    if group_kind(manifest) not in (HELM_RELEASE, APPLICATION):
        return False
    named = [str(value) for path, value in paths.scalars(manifest) if path[-1] in ("chart", "path")]
    return any(PurePosixPath(text).name in (directory, "") for text in named)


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
