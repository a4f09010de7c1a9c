"""Traces the objects in the output of kustomize back to their source files."""

from __future__ import annotations

import posixpath
from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Final

from crdkit.apimachinery.gocompat import yaml
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import items_at, string_at
from crdkit.checkers.manifests import files
from crdkit.checkers.manifests.documents import Document, Input
from crdkit.checkers.manifests.identity import GroupKind, group_kind, object_key
from crdkit.checkers.manifests.renderers.base import at_line
from crdkit.checkers.manifests.renderers.kustomize.sources import Sources
from crdkit.checkers.manifests.renderers.kustomize.workspace import ROOT
from crdkit.checkers.manifests.tree import Tree

_ORIGIN: Final = "config.kubernetes.io/origin"


def wrapper(content: JsonObject, directory: str) -> JsonObject:
    """Return a kustomization with the output of another, in which each object has an origin annotation."""
    result = {name: value for name, value in content.items() if name.casefold() == "sortoptions"}
    metadata = [option for name in content if name.casefold() == "buildmetadata" for option in items_at(content, name)]
    return result | {"resources": [directory], "buildMetadata": [*metadata, "originAnnotations"]}


def with_origin(document: Document, root: Path) -> Document:
    """Move the path in an object's origin annotation to its ``file``. ``root`` is the workspace's original."""
    try:
        origin = yaml.read(string_at(document.value, "metadata", "annotations", _ORIGIN).encode()).value
    except yaml.YamlError:
        origin = None
    if isinstance(origin, dict):
        metadata = document.value["metadata"]
        del metadata["annotations"][_ORIGIN]
        if not metadata["annotations"]:
            del metadata["annotations"]
    path = string_at(origin, "path") or string_at(origin, "configuredIn")
    if not path or "\0" in path or string_at(origin, "configuredBy", "kind").endswith("Transformer"):
        return document  # A patch has replaced all annotations.
    local = files.locate(root / posixpath.normpath(path).removeprefix(f"../{ROOT}/"))
    return replace(document, file=string_at(origin, "repo") or str(local))


def trace(tree: Tree, sources: Sources, fallback: Path, rendered: Sequence[Document]) -> Iterator[Input]:
    """Attribute each rendered object to its place in a source file, or else to the start of ``fallback``."""
    known = {str(path): path for path in sources.files}
    groups: dict[tuple[str, GroupKind], list[Document]] = {}
    for document in rendered:
        groups.setdefault((document.file, group_kind(document.value)), []).append(document)
    originals: dict[int, Document | None] = {}
    for (file, kind), group in groups.items():
        if file and file not in known:
            continue
        paths = [known[file]] if file else sources.resources
        written = [document for document in tree.objects(*paths) if group_kind(document.value) == kind]
        originals |= {id(document): _original(document, written) for document in group}
    for document in rendered:
        if original := originals.get(id(document)):
            yield Input(original.file, replace(original, value=document.value))
        else:
            file = tree.name(known.get(document.file, fallback))
            yield Input(file, at_line(file, 1, document))


def _original(document: Document, written: Sequence[Document]) -> Document | None:
    """Return the written object with the longest name that a rendered one has within its own, if only one has it."""
    if len(written) == 1:
        return written[0]
    key = object_key(document.value)
    ranked: dict[tuple[int, bool], list[Document]] = {}
    for original in written:
        own = object_key(original.value)
        if own.name and own.name in key.name:
            ranked.setdefault((len(own.name), own.namespace == key.namespace), []).append(original)
    best = ranked[max(ranked)] if ranked else []
    return best[0] if len(best) == 1 else None
