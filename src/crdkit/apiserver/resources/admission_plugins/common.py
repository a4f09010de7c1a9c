"""Helpers for admission plugins to read stored objects and to reject a request."""

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.status import StatusError, forbidden
from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import BuiltinKind
from crdkit.apiserver.registry.context import Cluster, WriteContext


def get_object(cluster: Cluster, kind: BuiltinKind, *namespace_and_name: str) -> JsonObject | None:
    """Return a copy of a stored object, or None if it does not exist. For a cluster-scoped kind, pass only the name."""
    entry = cluster.cache.get(kind.prefix + "/".join(namespace_and_name))
    return json.decode(entry.value) if entry else None


async def list_objects(cluster: Cluster, kind: BuiltinKind, namespace: str = "") -> list[JsonObject]:
    """Return copies of the stored objects of a kind, in name order, optionally from one namespace only."""
    prefix = f"{kind.prefix}{namespace}/" if namespace else kind.prefix
    if not cluster.cache.has_prefix(prefix):
        return []
    return [json.decode(entry.value) async for entry in time_sliced(cluster.cache.list(prefix).entries)]


def rejection(ctx: WriteContext, obj: JsonObject, detail: str) -> StatusError:
    """Return the 403 Forbidden error with which an admission plugin rejects ``obj`` for the reason ``detail``."""
    name = obj["metadata"].get("name") or obj["metadata"].get("generateName") or "Unknown"
    return forbidden(ctx.info.group_resource, name, detail)
