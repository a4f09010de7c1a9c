"""Reads ``status.conditions``, which has the same form in all kinds."""

from crdkit.apimachinery.meta.types import JsonObject


def find_condition(obj: JsonObject, condition_type: str) -> JsonObject:
    """Return an object's condition of a type, or an empty dict if there is none."""
    conditions: list[JsonObject] = (obj.get("status") or {}).get("conditions") or []
    for condition in conditions:
        if condition["type"] == condition_type:
            return condition
    return {}


def is_true(obj: JsonObject, condition_type: str) -> bool:
    """Return whether an object has a condition of a type, and its status is ``True``."""
    return find_condition(obj, condition_type).get("status") == "True"
