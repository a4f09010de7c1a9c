"""Removes the fields of built-in objects whose feature gates are off, as the type tables mark them."""

from collections.abc import Iterator, Sequence
from functools import cache
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.feature_gates import is_enabled
from crdkit.apimachinery.scheme.types import json_fields, split_container
from crdkit.apiserver.trace.decisions import note_dropped_by_gate

_RECURSIVE_TYPES: Final = ("apiextensions.v1.JSONSchemaProps", "authorization.v1.ConditionsAwareDecision")


class _Branch(NamedTuple):
    """A field that is disabled, or that has disabled fields below it."""

    name: str
    disabled_by: str
    container: str
    children: Sequence[_Branch]


def drop_disabled_fields(type_name: str, new: JsonObject, old: JsonObject | None, kube: KubeVersion) -> None:
    """Remove the fields whose feature gates are off from ``new``, an object of a type such as ``core.v1.Pod``.

    If the stored object ``old`` has any field of a gate, all fields of that gate are kept.
    """
    branches = _branches(type_name, kube)
    if found := list(_disabled(new, branches)):
        in_use = {branch.disabled_by for _, branch, _ in _disabled(old or {}, branches)}
        for parent, branch, path in found:
            if branch.disabled_by not in in_use:
                parent.pop(branch.name, None)
                note_dropped_by_gate(path, branch.disabled_by)


def _disabled(
    obj: JsonObject, branches: Sequence[_Branch], prefix: str = ""
) -> Iterator[tuple[JsonObject, _Branch, str]]:
    """Yield each disabled field that is set in or below ``obj``, with the object that holds it and its path."""
    for branch in branches:
        if (value := obj.get(branch.name)) is None:
            continue
        if branch.disabled_by:
            yield obj, branch, prefix + branch.name
        if branch.children:
            below = f"{prefix}{branch.name}{'[*]' if branch.container else ''}."
            for child in value if branch.container == "[]" else value.values() if branch.container else (value,):
                yield from _disabled(child, branch.children, below)


@cache
def _branches(type_name: str, kube: KubeVersion) -> Sequence[_Branch]:
    if type_name.startswith(("meta.", *_RECURSIVE_TYPES)):  # These have no gates.
        return ()
    branches: list[_Branch] = []
    for name, field in json_fields(type_name, kube).items():
        if name == "volumeClaimTemplates":  # Their fields are dropped only from the claims that are made from them.
            continue
        gates = field.options.get("gates", "")
        disabled = gates and not all(is_enabled(gate, kube) for gate in gates.split(","))
        container, element = split_container(field.type)
        is_recursive = element == type_name
        children = branches if is_recursive else _branches(element, kube)
        if children or disabled or is_recursive:
            branches.append(_Branch(name, gates if disabled else "", container, children))
    return branches
