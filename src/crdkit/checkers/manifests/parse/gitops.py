"""Recognizes the objects with which Flux and Argo CD deploy other objects, such as a HelmRelease or an Application.

crdkit validates such an object like any other, and does not render what it deploys. It still matters that the input has
one, for two reasons. The report must say that more is deployed than was checked. And a file beside it may be valid only
once Flux or Argo CD has added values or patches, so an error in that file may be false.
"""

import os
import re
from collections.abc import Iterator
from pathlib import Path, PurePosixPath
from typing import Final, NamedTuple

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import items_at, mapping_at, string_at, value_at
from crdkit.checkers.manifests.parse import documents
from crdkit.checkers.manifests.parse.documents import Document
from crdkit.checkers.manifests.parse.identity import GroupKind, group_kind, object_key

KUSTOMIZATION: Final = GroupKind("kustomize.toolkit.fluxcd.io", "Kustomization")
HELM_RELEASE: Final = GroupKind("helm.toolkit.fluxcd.io", "HelmRelease")
APPLICATION: Final = GroupKind("argoproj.io", "Application")
_APPLICATION_SET: Final = GroupKind("argoproj.io", "ApplicationSet")
_HELM_CHART: Final = GroupKind("source.toolkit.fluxcd.io", "HelmChart")
ANY_CHART: Final = "*"
KINDS: Final = (KUSTOMIZATION, HELM_RELEASE, APPLICATION, _APPLICATION_SET)
_WORD: Final = re.compile(r"\w++")
_NAME_IN_POINTER: Final = re.compile(r"/name\b")
_KIND: Final = re.compile(r"\bkind\W++(\w++)")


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


class Patch(NamedTuple):
    """A change that Flux or Argo CD makes to some of the objects that it deploys. An empty field matches any object."""

    text: str | None
    """The patch as it is written, or None for a component, whose patches are not read."""
    directory: str = ""
    kind: str = ""
    name: str = ""

    def may_select(self, document: Document) -> bool:
        """Return whether the patch may apply to an object. A kustomization may have added a prefix to its name."""
        key = object_key(document.value)
        # The directory is relative to the root of a source, which need not be that of the checkout.
        names = [place.rpartition(":")[2] for place in (document.file, document.origin.overlay.path)]
        places = [Path(os.path.abspath(name)) for name in names]  # noqa: PTH100 (Path.absolute keeps "..")
        is_inside = any(self.directory in f"{place.as_posix()}/" for place in places)
        return is_inside and self.kind in ("", key.group_kind.kind) and self.name in key.name

    def may_set(self, field: str, *, is_missing: bool) -> bool:
        """Return whether the patch may correct a field that has a wrong value, or that refers to something missing."""
        if self.text is None:
            return is_missing
        # A strategic merge patch has a name only to find an object or a list item. A JSON Patch can change one.
        if field == "name" and not is_missing:
            return _NAME_IN_POINTER.search(self.text) is not None
        words = set(_WORD.findall(field))
        return bool(words) and words <= set(_WORD.findall(self.text))


def patches(manifest: JsonObject) -> Iterator[Patch]:
    """Yield the changes that a Flux or Argo CD object makes to what it deploys."""
    if not deploys_others(manifest):
        return
    spec = mapping_at(manifest, "spec")
    source = string_at(spec, "path") or string_at(spec, "source", "path") or string_at(spec, "chart", "spec", "chart")
    path = PurePosixPath("/", _literal(source))
    directory = f"{path}/" if path.name else ""
    if group_kind(manifest) == KUSTOMIZATION and spec.get("components"):
        yield Patch(None, directory)
    if group_kind(manifest) == KUSTOMIZATION and spec.get("targetNamespace"):
        yield Patch("namespace", directory)
    for place, entry in paths.walk(spec):
        text = string_at(entry, "patch")
        if not text or "patches" not in place:
            continue
        if target := mapping_at(entry, "target"):
            yield Patch(text, directory, _literal(string_at(target, "kind")), _literal(string_at(target, "name")))
        else:
            for document in documents.objects(documents.parse(text.encode(), "")):
                key = object_key(document.value)
                yield Patch(text, directory, key.group_kind.kind, _literal(key.name))
        if "patches" in text:  # It adds patches to other Kustomizations, which have their own directories.
            yield from (Patch(text, kind=kind) for kind in _KIND.findall(text))


def _literal(text: str) -> str:
    """Return a name or a path, or "" if it is a regular expression or has a variable."""
    return text if re.fullmatch(r"[\w./-]*+", text) else ""
