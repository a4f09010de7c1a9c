"""Keeps the leader election locks of programs out of a checkpoint.

The programs are killed by a reset. Their successors would otherwise wait until those locks expire.
"""

from collections.abc import Iterable
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.values import annotations_of
from crdkit.apiserver.endpoints.messages import Handler, HttpRequest, HttpResponse
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.storage.types import Entry
from crdkit.apiserver.test_hooks.matching import with_created_name
from crdkit.simulation.objects import LEADER_ANNOTATION

_LOCKS: Final = {
    ("coordination.k8s.io", "leases"),
    ("kopf.dev", "kopfpeerings"),
    ("kopf.dev", "clusterkopfpeerings"),
    ("zalando.org", "kopfpeerings"),
    ("zalando.org", "clusterkopfpeerings"),
}
_ANNOTATED_LOCKS: Final = {("", "configmaps"), ("", "endpoints")}
"""The resources that older clients use as a lock, by giving an object `LEADER_ANNOTATION`."""
_MAX_LOCKS: Final = 10_000


class Locks:
    """Remembers each lock as it was before a program first wrote it."""

    def __init__(self, registry: Registry) -> None:
        self._registry = registry
        self._originals: dict[str, Entry | None] = {}

    async def observe(self, call_next: Handler, request: HttpRequest) -> HttpResponse:
        """Handle the request of a program, and note whether it has taken a lock."""
        info = request.info
        group_resource = (info.group, info.resource)
        if info.verb not in ("create", "update", "patch") or group_resource not in _LOCKS | _ANNOTATED_LOCKS:
            return await call_next(request)
        original = self._registry.cache.get(self._storage_key(request, info.name))
        response = await call_next(request)
        if request.changed and len(self._originals) < _MAX_LOCKS:
            content_type = request.headers.get(b"content-type")
            name = with_created_name(info, await request.read_body(), content_type, request.kube).name
            key = self._storage_key(request, name)
            written = self._registry.cache.get(key)
            if written and (group_resource in _LOCKS or _has_leader(written)):
                self._originals.setdefault(key, original)
        return response

    def released(self, entries: Iterable[Entry]) -> list[Entry]:
        """Return the entries of a snapshot as they would be if no program had taken a lock."""
        replaced = (self._originals.get(entry.key, entry) for entry in entries)
        return [entry for entry in replaced if entry is not None]

    def _storage_key(self, request: HttpRequest, name: str) -> str:
        info = request.info
        resource = self._registry.find(info.group, info.version, info.resource)
        return resource.info.key(info.namespace, name) if resource else ""


def _has_leader(entry: Entry) -> bool:
    return LEADER_ANNOTATION in annotations_of(json.decode(entry.value))
