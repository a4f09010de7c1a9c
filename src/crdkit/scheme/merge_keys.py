"""The lists of a built-in kind that a strategic merge patch merges, and their merge keys."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from functools import cache

from crdkit.meta.version import KubeVersion
from crdkit.scheme.types import json_fields


@cache
def merge_keys(type_name: str, kube: KubeVersion) -> Mapping[str, str]:
    """Return the strategic merge patch keys of a built-in type, such as ``{"spec.containers": "name"}``.

    There is an entry for each list that a patch merges; the key is empty for a list of scalars. An object that a
    patch replaces as a whole also has an entry with an empty key.
    """
    return dict(_merged_lists(type_name, kube, "", ()))


def _merged_lists(name: str, kube: KubeVersion, prefix: str, ancestors: tuple[str, ...]) -> Iterator[tuple[str, str]]:
    if name in ancestors:
        return
    for field in json_fields(name, kube).values():
        if "merge" in field.patch_strategies or "replace" in field.patch_strategies:
            yield prefix + field.name, field.patch_merge_key
        yield from _merged_lists(field.element_type, kube, f"{prefix}{field.name}.", (*ancestors, name))
