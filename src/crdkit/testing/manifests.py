"""Collects the objects to apply from dictionaries, files and directories."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any, Final, TypeAlias

from crdkit.offline.manifests import documents

Manifest: TypeAlias = "str | Path | Mapping[str, Any] | Iterable[Manifest]"
_APPLY_FIRST: Final = ("CustomResourceDefinition", "Namespace")


def read(manifest: Manifest) -> Iterator[Mapping[str, Any]]:
    """Yield the objects in a dictionary, file or directory, or an iterable of these. Lists are expanded."""
    if isinstance(manifest, Mapping):
        yield from _items(manifest)
    elif isinstance(manifest, str | Path):
        for path in _files(Path(manifest)):
            yield from (document.value for document in documents.read_file(path))
    else:
        for entry in manifest:
            yield from read(entry)


def in_apply_order(objects: Iterable[Mapping[str, Any]]) -> list[Mapping[str, Any]]:
    """Sort CRDs first and namespaces second, keeping the order of all other objects."""
    return sorted(
        objects,
        key=lambda obj: _APPLY_FIRST.index(obj["kind"]) if obj.get("kind") in _APPLY_FIRST else len(_APPLY_FIRST),
    )


def _files(path: Path) -> list[Path]:
    return sorted(entry for entry in path.iterdir() if entry.suffix in documents.SUFFIXES) if path.is_dir() else [path]


def _items(document: Mapping[str, Any]) -> Iterator[Mapping[str, Any]]:
    if str(document.get("kind", "")).endswith("List") and isinstance(document.get("items"), list):
        yield from document["items"]
    else:
        yield document
