"""Writes a cluster's initial objects, such as the system namespaces and default roles, directly to storage.

Bypassing the API makes start-up faster, and means that no admission webhook can block it. The objects must therefore
already be defaulted and valid.
"""

import asyncio
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta import time
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.uids import new_uid
from crdkit.apiserver.registry.resource import Resource
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.errors import Corrupted
from crdkit.apiserver.storage.types import ABSENT, Conflict, Entry

_AUTO_UPDATE: Final = "rbac.authorization.kubernetes.io/autoupdate"


async def seed(cache: Cache, resources: Iterable[Resource], objects: Iterable[JsonObject]) -> None:
    """Create a cluster's initial ``objects`` if they are missing, bypassing admission and validation.

    This also restores rules and subjects that were removed from the default RBAC roles and bindings, unless other
    servers share the storage. An object whose kind is not among the ``resources`` is left out.
    """
    # Concurrent writes share one storage transaction.
    await asyncio.gather(*(_put(cache, entry) for entry in _pending_writes(cache, resources, objects)))


async def amend(
    cache: Cache, resource: Resource, namespace: str, name: str, change: Callable[[JsonObject], None]
) -> None:
    """Let ``change`` modify one of a cluster's initial objects in place, and store the result if it differs."""
    with suppress(Corrupted):  # Requests for the object report it.
        while entry := cache.get(resource.info.key(namespace, name)):
            change(obj := json.decode(entry.value))
            with suppress(Conflict):
                if obj != json.decode(entry.value):
                    await cache.put(entry.key, resource.serializations.encode(obj).data, expected=entry.revision)
                return


def _pending_writes(cache: Cache, resources: Iterable[Resource], objects: Iterable[JsonObject]) -> Iterator[Entry]:
    """Yield a storage entry for each of a cluster's initial objects that must be created or repaired.

    The entry's revision is the one that the write expects to replace, or `ABSENT` for a new object.
    """
    by_kind = {(resource.info.api_version, resource.info.kind): resource for resource in resources}
    now = time.now()
    for obj in objects:
        resource, metadata = by_kind.get((obj["apiVersion"], obj["kind"])), obj["metadata"]
        if resource is None:
            continue
        key = resource.info.key(metadata.get("namespace", ""), metadata["name"])
        if cache.missing([key]):
            _stamp(obj, now)
            yield Entry(key, resource.serializations.encode(obj).data, ABSENT)
        elif not cache.shared and (entry := cache.get(key)):  # A shared store's roles may be a real cluster's.
            stored = json.decode(entry.value)
            if _reconcile(stored, obj):
                yield Entry(key, resource.serializations.encode(stored).data, entry.revision)


def _stamp(obj: JsonObject, now: str) -> None:
    obj["metadata"] |= {"uid": new_uid(), "creationTimestamp": now}
    for entry in obj["metadata"].get("managedFields", ()):
        entry["time"] = now
    for condition in obj.get("status", {}).get("conditions", ()):
        condition["lastTransitionTime"] = now


def _reconcile(stored: JsonObject, default: JsonObject) -> bool:
    """Restore the rules or subjects that were removed from a default RBAC role or binding.

    ``default`` is the original, and ``stored`` is updated in place. Returns whether it changed. See
    https://kubernetes.io/docs/reference/access-authn-authz/rbac/#auto-reconciliation.
    """
    opted_out = stored["metadata"].get("annotations", {}).get(_AUTO_UPDATE) == "false"
    if opted_out or stored.get("roleRef") != default.get("roleRef"):
        return False
    field = "subjects" if "subjects" in default else "rules"
    existing = stored.get(field) or []
    if missing := [item for item in default.get(field) or () if item not in existing]:
        stored[field] = existing + missing
    return bool(missing)


async def _put(cache: Cache, entry: Entry) -> None:
    # Either way the key exists: another server on the same etcd has created it, or its value is unreadable.
    with suppress(Conflict, Corrupted):
        await cache.put(entry.key, entry.value, expected=entry.revision)
