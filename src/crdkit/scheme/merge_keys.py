"""The lists of a built-in kind that a strategic merge patch merges, and their merge keys."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from functools import cache

from crdkit.meta.version import KubeVersion
from crdkit.scheme.types import json_fields


@cache
def merge_keys(type_name: str, kube: KubeVersion) -> Mapping[str, str]:
    """Map the path of each merged list (``webhooks.matchConditions``) to its merge key, which is empty for scalars.

    The maps that a patch replaces as a whole are included, without a key.
    """
    return dict(_merged_lists(type_name, kube, "", ()))


def _merged_lists(name: str, kube: KubeVersion, prefix: str, ancestors: tuple[str, ...]) -> Iterator[tuple[str, str]]:
    if name in ancestors:
        return
    for field in json_fields(name, kube).values():
        if "merge" in field.patch_strategies or "replace" in field.patch_strategies:
            yield prefix + field.name, field.patch_merge_key
        yield from _merged_lists(field.element_type, kube, f"{prefix}{field.name}.", (*ancestors, name))
