"""Writes the bootstrap objects to storage.

They are already defaulted and valid, which a test verifies, so they are stored like the objects of a backup. Creating
them through the API would load a dozen kinds at start-up, and let a stored webhook block it.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterable, Iterator
from contextlib import suppress
from typing import Final

from crdkit.gocompat import json
from crdkit.meta import time
from crdkit.meta.types import JsonObject
from crdkit.meta.uids import new_uid
from crdkit.registry.resource import Resource
from crdkit.storage.cache import Cache
from crdkit.storage.errors import Corrupted
from crdkit.storage.types import ABSENT, Conflict, Entry

_AUTO_UPDATE: Final = "rbac.authorization.kubernetes.io/autoupdate"


async def seed(cache: Cache, resources: Iterable[Resource], objects: Iterable[JsonObject]) -> None:
    """Store the objects that are missing, and restore what has been removed from the default roles and bindings."""
    # Concurrent writes share one storage transaction.
    await asyncio.gather(*(_put(cache, entry) for entry in _pending_writes(cache, resources, objects)))


def _pending_writes(cache: Cache, resources: Iterable[Resource], objects: Iterable[JsonObject]) -> Iterator[Entry]:
    """Yield each value to write, with the revision that it replaces."""
    by_kind = {(resource.info.api_version, resource.info.kind): resource for resource in resources}
    now = time.now()
    for obj in objects:
        resource, metadata = by_kind[obj["apiVersion"], obj["kind"]], obj["metadata"]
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
    """Add a default's missing rules or subjects to the stored object, and return whether there were any.

    See https://kubernetes.io/docs/reference/access-authn-authz/rbac/#auto-reconciliation.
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
