"""Finds which lists of a built-in kind a strategic merge patch merges item by item, and the key that matches items."""

from collections.abc import Iterator, Mapping
from functools import cache

from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.types import Field, json_fields


@cache
def merge_keys(type_name: str, kube: KubeVersion) -> Mapping[str, str]:
    """Return the merge key of each list that a strategic merge patch merges, such as ``{"spec.containers": "name"}``.

    ``type_name`` is a built-in type. A path maps to "" in two cases: a merged list of scalars, and an object that a
    patch replaces as a whole.
    """
    return {
        path: field.patch_merge_key
        for path, field in _fields(type_name, kube, "", ())
        if "merge" in field.patch_strategies or "replace" in field.patch_strategies
    }


@cache
def retain_keys(type_name: str, kube: KubeVersion) -> frozenset[str]:
    """Return the paths of the objects, or lists of them, from which kubectl removes the fields that it omits."""
    return frozenset(path for path, field in _fields(type_name, kube, "", ()) if "retainKeys" in field.patch_strategies)


def _fields(name: str, kube: KubeVersion, prefix: str, ancestors: tuple[str, ...]) -> Iterator[tuple[str, Field]]:
    if name in ancestors:
        return
    for field in json_fields(name, kube).values():
        yield prefix + field.name, field
        yield from _fields(field.element_type, kube, f"{prefix}{field.name}.", (*ancestors, name))
