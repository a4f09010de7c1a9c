"""Reads objects of any kind as parameters for admission policies."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from crdkit.meta.records import record
from crdkit.meta.time_slice import time_sliced
from crdkit.meta.types import JsonObject
from crdkit.registry.resource import Resource
from crdkit.storage.cache import Cache


@record
class Params:
    """Resolves a policy's paramKind. ``find_kind`` returns the resource for an apiVersion and kind."""

    cache: Cache
    find_kind: Callable[[str, str], Resource | None]

    def find(self, api_version: str, kind: str) -> ParamObjects | None:
        """Return a reader for a kind, or None if it is not served."""
        resource = self.find_kind(api_version, kind)
        return ParamObjects(self.cache, resource) if resource and resource.info.prefix else None


class ParamObjects:
    """Reads the stored objects of one kind."""

    def __init__(self, cache: Cache, resource: Resource) -> None:
        self._cache = cache
        self._resource = resource
        self.namespaced = resource.info.namespaced

    async def get(self, namespace: str, name: str) -> JsonObject | None:
        """Return one object, or None if it does not exist."""
        entry = self._cache.get(self._resource.info.key(namespace, name))
        return None if entry is None else await self._resource.main.read(entry)

    async def list(self, namespace: str) -> Sequence[JsonObject]:
        """Return the objects in a namespace, or all objects of a cluster-scoped kind."""
        entries = self._cache.list(self._resource.info.key(namespace, "")).entries
        return [await self._resource.main.read(entry) async for entry in time_sliced(entries)]
