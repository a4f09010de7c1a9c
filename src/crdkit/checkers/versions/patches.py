"""Finds the patches and other parts of kustomizations that would have another effect once objects are converted.

crdkit converts no patch. A conversion takes whole objects, so it would drop a ``null`` that deletes a field, and add
fields that override those of the base.
"""

from collections.abc import Collection, Iterator, Sequence
from typing import Final, NamedTuple

from crdkit.apiextensions.schema.patterns import compile_pattern
from crdkit.apimachinery.gocompat import yaml
from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import ROOT, FieldPath
from crdkit.apimachinery.meta.types import Json
from crdkit.apimachinery.meta.values import mapping_at, string_at
from crdkit.checkers.manifests.parse import documents, gitops
from crdkit.checkers.manifests.parse.documents import Document, DocumentError
from crdkit.checkers.manifests.parse.identity import GroupKind
from crdkit.checkers.manifests.render.kustomize.sources import KustomizationInputs, is_inline, is_kustomization
from crdkit.checkers.manifests.render.tree import Tree
from crdkit.checkers.versions.convert import TargetVersion

_SELECTOR_NAMES: Final = frozenset({"target", "select", "source", "reject"})
_SELECTOR_FIELDS: Final = frozenset(
    {"group", "version", "kind", "name", "namespace", "labelselector", "annotationselector", "fieldpath", "options"}
)
_INLINE_NAMES: Final = frozenset({"patch", "patches", "patchesstrategicmerge", "paths", "transformers"})


class Selector(NamedTuple):
    """A ``place`` that selects objects by regular expressions, of which an empty one matches anything.

    Names and labels are not considered, since each kustomization on the way may change them.
    """

    place: str
    group: str
    version: str
    kind: str

    def matches(self, kind: GroupKind, version: str) -> bool:
        """Return whether the place may select objects of a kind in a version."""
        pairs = ((self.group, kind.group), (self.version, version), (self.kind, kind.kind))
        return all(not pattern or compile_pattern(f"^(?:{pattern})$").matches(text) for pattern, text in pairs)


class Patches(NamedTuple):
    """The ``files`` that kustomizations use other than as resources, and the ``selectors`` in all their settings."""

    files: set[str]
    selectors: list[Selector]


def find(tree: Tree, found: Sequence[Document]) -> Patches:
    """Search the kustomizations of a tree, all that they include, and the ``found`` objects of Flux and Argo CD."""
    inputs = [KustomizationInputs(tree, path) for path in tree.listing.found if is_kustomization(tree, path)]
    settings = [path for item in inputs for path in (*item.kustomizations, *item.settings)]
    selectors = [
        selector
        for path in dict.fromkeys(settings)
        for value, line in _values(tree.content(path))
        for selector in _selectors(value, tree.name(path) + (f":{line}" if line > 1 else ""))
    ]
    for document in found:
        if gitops.deploys_others(document.value):
            selectors += _selectors({"spec": document.value.get("spec")}, f"{document.file}:{document.line()}")
    return Patches(set(map(tree.name, settings)), selectors)


def conflicts(
    selectors: Sequence[Selector],
    target: TargetVersion,
    *,
    converted: Collection[GroupKind],
    reshaped: Collection[GroupKind],
) -> Iterator[str]:
    """Yield a message for each selector whose effect may change.

    ``converted`` has the kinds of the objects that get another version, and ``reshaped`` those in which more changes.
    """
    for selector in selectors:
        for kind in sorted(target.kinds):
            stored = target.crds[kind].stored
            new = stored.require_version(target.version).name
            others = [version.name for version in stored.versions if version.name != new]
            old = [name for name in others if selector.matches(kind, name)]
            matches_new = selector.matches(kind, new)
            if old and not matches_new:
                yield f"{selector.place}: selects {kind} in {', '.join(old)}, but not in {new}"
            elif matches_new and kind in converted and not old:
                yield f"{selector.place}: would start to select the {kind} objects that are converted to {new}"
            elif matches_new and kind in reshaped:
                yield f"{selector.place}: may select {kind}, whose fields change in {new}"


def _values(data: bytes) -> list[tuple[Json, int]]:
    """Return each YAML document with its first line. Unlike a manifest, it may be a list, as replacements are."""
    try:
        return [(yaml.read(text, strict_merges=False).value, line) for text, line in documents.split(data)]
    except yaml.YamlError, DocumentError:  # It is a generator's data. A malformed patch has failed the build already.
        return []


def _selectors(root: Json, origin: str) -> Iterator[Selector]:
    for path, value in paths.walk(root):
        if isinstance(value, str) and _field_name(path) in _INLINE_NAMES and is_inline(value):
            for inner, _ in _values(value.encode()):
                yield from _selectors(inner, _place(origin, path))
        elif patterns := _patterns(value, _field_name(path)):
            yield Selector(_place(origin, path), *patterns)


def _patterns(value: Json, name: str) -> tuple[str, str, str] | None:
    """Return the group, the version and the kind that the value of a field selects, or None if it is no selector."""
    fields = {key.casefold(): item for key, item in mapping_at(value).items()}  # kustomize ignores their case.
    group, version, kind = (string_at(fields, key) for key in ("group", "version", "kind"))
    if kind and (api_version := string_at(fields, "apiversion")):
        group, _, version = api_version.rpartition("/")
        return group or "^$", version, kind
    if kind or group or (name in _SELECTOR_NAMES and fields and fields.keys() <= _SELECTOR_FIELDS):
        return group, version, kind
    return None


def _field_name(path: FieldPath) -> str:
    return next((step.casefold() for step in reversed(path) if isinstance(step, str)), "")


def _place(origin: str, path: FieldPath) -> str:
    return origin if path == ROOT else f"{origin}: {path}"
