"""The Warning Event for an object whose ownerReference points into another namespace, which is not allowed."""

from __future__ import annotations

from typing import Final

from crdkit.gocompat import fmt
from crdkit.meta import time
from crdkit.meta.types import JsonObject

COMPONENT: Final = "garbage-collector-controller"
REASON: Final = "OwnerRefInvalidNamespace"
_DEFAULT_NAMESPACE: Final = "default"
"""The namespace for Events about cluster-scoped objects."""


def _message(reference: JsonObject, namespace: str) -> str:
    kind = f"{reference.get('apiVersion', '')}/{reference.get('kind', '')}"
    owner = f"[{kind}, namespace: {namespace}, name: {reference.get('name', '')}, uid: {reference.get('uid', '')}]"
    return f"ownerRef {owner} does not exist in namespace {fmt.quote(namespace)}"


def invalid_namespace_event(obj: JsonObject, reference: JsonObject, *, serial: int) -> JsonObject:
    """Return the Event for an object's invalid owner reference. ``serial`` makes the Event's name unique."""
    metadata, now = obj["metadata"], time.now()
    namespace = metadata.get("namespace", "")
    involved = {
        "kind": obj["kind"],
        "namespace": namespace,
        "name": metadata["name"],
        "uid": metadata.get("uid", ""),
        "apiVersion": obj["apiVersion"],
    }
    return {
        "kind": "Event",
        "apiVersion": "v1",
        "metadata": {"name": f"{metadata['name']}.{serial:016x}", "namespace": namespace or _DEFAULT_NAMESPACE},
        "involvedObject": {field: value for field, value in involved.items() if value},
        "reason": REASON,
        "message": _message(reference, namespace),
        "source": {"component": COMPONENT},
        "firstTimestamp": now,
        "lastTimestamp": now,
        "count": 1,
        "type": "Warning",
        "reportingComponent": COMPONENT,
    }
