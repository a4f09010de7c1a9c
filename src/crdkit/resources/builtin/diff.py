"""The diffs in errors about immutable fields."""

from __future__ import annotations

from crdkit.gocompat import fmt
from crdkit.meta.types import JsonObject
from crdkit.meta.version import KubeVersion
from crdkit.scheme.equality import semantic_equal


def describe_changes(type_name: str, old: JsonObject, new: JsonObject, kube: KubeVersion) -> str:
    """List the fields that differ between two values of a struct type, as lines that start with ``-`` and ``+``."""
    return "".join(
        f'{sign} "{name}": {fmt.to_json(value.get(name))}\n'
        for name in old | new
        if not semantic_equal(type_name, {name: old.get(name)}, {name: new.get(name)}, kube)
        for sign, value in (("-", old), ("+", new))
    )
