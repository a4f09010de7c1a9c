"""Formats the diff that is appended to the error when an update changes an immutable spec."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import islice
from typing import Final

from crdkit.gocompat import fmt
from crdkit.meta.paths import ROOT, FieldPath
from crdkit.meta.types import Json, JsonObject

_MAX_CHANGES: Final = 20


def describe_changes(new: JsonObject, old: JsonObject) -> str:
    """Return a diff for an error message, with ``- path: old`` and ``+ path: new`` lines for up to 20 changed fields.

    kube-apiserver prints a diff of Go structs in these messages, which this does not reproduce exactly.
    """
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
