"""Reads objects of any kind as parameters for admission policies."""

from collections.abc import Callable, Sequence

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.registry.resource import Resource
from crdkit.apiserver.storage.cache import Cache


@record
class Params:
    """Looks up the objects that admission policies use as parameters, by the policy's ``paramKind``.

    ``find_kind`` returns the REST resource that serves an apiVersion and kind, or None.
    """

    cache: Cache
    find_kind: Callable[[str, str], Resource | None]

    def find(self, api_version: str, kind: str) -> ParamObjects | None:
        """Return a `ParamObjects` for reading the objects of an admission policy's ``paramKind``.

        Returns None if the kind is unknown or, like TokenReview, has no stored objects.
        """
        resource = self.find_kind(api_version, kind)
        return ParamObjects(self.cache, resource) if resource and resource.info.prefix else None


class ParamObjects:
    """Gets and lists the stored objects of one kind, for use as the parameters of an admission policy."""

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
