"""Finds the values that a conversion webhook loses when an object is saved in the storage version.

A server converts the response to a dry-run write to the storage version and back. A request in the version in which the
object is stored therefore shows what would be left of it.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from typing import NamedTuple

from crdkit.apimachinery.meta.paths import ROOT, FieldPath
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apiserver.registry.encoding.patch_types import MERGE_PATCH
from crdkit.checkers.remote.client import Client
from crdkit.checkers.versions.migration.object_fields import is_zero
from crdkit.checkers.versions.migration.probes import FIELD_MANAGER


class _Scalar(NamedTuple):
    """What is compared of a value. A webhook may reorder lists, and write ``60s`` as ``1m0s``."""

    path: str
    is_zero: bool


def find_lost_values(client: Client, path: str) -> list[str]:
    """Return the fields that the object at the URL path ``path`` would lose, with ``[*]`` for any list item.

    A zero value is lost only if another value, such as a default, takes its place. Raises `ApiError`.
    """
    stored = client.call("GET", path)
    patch = {"metadata": {"resourceVersion": stored["metadata"]["resourceVersion"]}}
    saved = client.call("PATCH", f"{path}?dryRun=All&fieldManager={FIELD_MANAGER}", patch, content_type=MERGE_PATCH)
    before = _count_scalars(stored)
    after = _count_scalars(saved)
    added = {scalar.path for scalar in after - before}
    return sorted({scalar.path for scalar in before - after if not scalar.is_zero or scalar.path in added})


def _count_scalars(obj: JsonObject) -> Counter[_Scalar]:
    return Counter(_scalars({name: value for name, value in obj.items() if name != "metadata"}, ROOT))


def _scalars(value: Json, path: FieldPath) -> Iterator[_Scalar]:
    if isinstance(value, dict):
        for name, child in value.items():
            yield from _scalars(child, path / name)
    elif isinstance(value, list):
        for item in value:
            yield from _scalars(item, path.key("*"))
    elif value is not None:
        yield _Scalar(str(path), is_zero(value))
