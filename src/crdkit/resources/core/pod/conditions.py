"""Reading and writing the conditions of pods and their disruption budgets."""

from __future__ import annotations

from crdkit.meta import time
from crdkit.meta.types import Json, JsonObject


def find_condition(obj: JsonObject, condition_type: str) -> JsonObject:
    """Return the first condition of a type, or an empty dictionary."""
    return next((item for item in obj["status"].get("conditions", ()) if item["type"] == condition_type), {})


def has_condition(obj: JsonObject, condition_type: str) -> bool:
    """Return whether a condition is True."""
    return find_condition(obj, condition_type).get("status") == "True"


def set_condition(obj: JsonObject, condition_type: str, status: str, **fields: Json) -> None:
    """Add or replace a condition. Its transition time changes only with its status."""
    if not (condition := find_condition(obj, condition_type)):
        obj["status"].setdefault("conditions", []).append(condition)
    changed_at = condition.get("lastTransitionTime") if condition.get("status") == status else time.now()
    condition.clear()
    condition.update(type=condition_type, status=status, lastTransitionTime=changed_at, **fields)


def is_finished(pod: JsonObject) -> bool:
    """Return whether a pod is in a terminal phase."""
    return pod["status"].get("phase") in ("Succeeded", "Failed")
