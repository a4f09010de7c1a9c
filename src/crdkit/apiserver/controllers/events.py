"""Builds the Events that controllers report, and the ObjectReferences that point to their subjects."""

from crdkit.apimachinery.meta import time
from crdkit.apimachinery.meta.types import JsonObject


def reference(obj: JsonObject) -> JsonObject:
    """Return an ObjectReference with the apiVersion, kind, namespace, name and UID of ``obj``."""
    identity = {name: value for name, value in obj["metadata"].items() if name in ("namespace", "name", "uid")}
    return {"apiVersion": obj["apiVersion"], "kind": obj["kind"], **identity}


def new_event(obj: JsonObject, kind: str, *, name: str, component: str, reason: str, message: str) -> JsonObject:
    """Return a Normal or Warning Event about ``obj``, in its namespace, or in ``default`` if it has none."""
    now = time.now()
    return {
        "apiVersion": "v1",
        "kind": "Event",
        "metadata": {"name": name, "namespace": obj["metadata"].get("namespace") or "default"},
        "involvedObject": reference(obj),
        "type": kind,
        "reason": reason,
        "message": message,
        "source": {"component": component},
        "count": 1,
        "firstTimestamp": now,
        "lastTimestamp": now,
    }
