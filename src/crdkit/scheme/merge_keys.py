"""Finds which lists of a built-in kind a strategic merge patch merges item by item, and the key that matches items."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from functools import cache

from crdkit.meta.version import KubeVersion
from crdkit.scheme.types import json_fields


@cache
def merge_keys(type_name: str, kube: KubeVersion) -> Mapping[str, str]:
    """Return the merge key of each list that a strategic merge patch merges, such as ``{"spec.containers": "name"}``.

    ``type_name`` is a built-in type. A path maps to "" in two cases: a merged list of scalars, and an object that a
    patch replaces as a whole.
    """
    return dict(_merged_lists(type_name, kube, "", ()))


def _merged_lists(name: str, kube: KubeVersion, prefix: str, ancestors: tuple[str, ...]) -> Iterator[tuple[str, str]]:
    if name in ancestors:
        return
    for field in json_fields(name, kube).values():
        if "merge" in field.patch_strategies or "replace" in field.patch_strategies:
            yield prefix + field.name, field.patch_merge_key
        yield from _merged_lists(field.element_type, kube, f"{prefix}{field.name}.", (*ancestors, name))
