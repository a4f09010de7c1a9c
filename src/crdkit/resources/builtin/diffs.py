"""Shows what an update changed in an immutable struct."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import islice
from typing import Final

from crdkit.gocompat import fmt
from crdkit.meta.paths import ROOT, FieldPath
from crdkit.meta.types import Json, JsonObject

_MAX_CHANGES: Final = 20


def describe_changes(new: JsonObject, old: JsonObject) -> str:
    """List the first changed fields of a struct, where kube-apiserver shows a diff of its internal type."""
    return "".join(islice(_changes(new, old, ROOT), _MAX_CHANGES))


def _changes(new: Json, old: Json, path: FieldPath) -> Iterator[str]:
    if isinstance(new, dict) and isinstance(old, dict):
        for name in old | new:
            yield from _changes(new.get(name), old.get(name), path / name)
    elif isinstance(new, list) and isinstance(old, list) and len(new) == len(old):
        for index, item in enumerate(new):
            yield from _changes(item, old[index], path.index(index))
    elif new != old:
        yield f"- {path}: {fmt.to_json(old)}\n+ {path}: {fmt.to_json(new)}\n"
