"""Helpers to read and set ``status.conditions`` on Pods and PodDisruptionBudgets."""

from crdkit.apimachinery.meta import time
from crdkit.apimachinery.meta.conditions import find_condition
from crdkit.apimachinery.meta.types import Json, JsonObject


def set_condition(obj: JsonObject, condition_type: str, status: str, **fields: Json) -> None:
    """Add or replace an entry of ``status.conditions`` in place, with extra ``fields`` such as ``reason``.

    lastTransitionTime is set to the current time unless the condition already had this status.
    """
    if not (condition := find_condition(obj, condition_type)):
        obj["status"].setdefault("conditions", []).append(condition)
    changed_at = condition.get("lastTransitionTime") if condition.get("status") == status else time.now()
    condition.clear()
    condition.update(type=condition_type, status=status, lastTransitionTime=changed_at, **fields)


def is_finished(pod: JsonObject) -> bool:
    """Return whether a pod is in a terminal phase."""
    return pod["status"].get("phase") in ("Succeeded", "Failed")
