"""Reading and setting ``status.conditions``."""

from typing import NamedTuple

from crdkit.apimachinery.meta.conditions import find_condition
from crdkit.apimachinery.meta.types import JsonObject


class Condition(NamedTuple):
    """A status condition without its lastTransitionTime."""

    type: str
    status: str
    reason: str
    message: str

    @classmethod
    def of(cls, entry: JsonObject) -> Condition:
        """Read an entry of ``status.conditions``."""
        return cls(entry["type"], entry["status"], entry.get("reason", ""), entry.get("message", ""))


def has_condition(obj: JsonObject, condition: Condition) -> bool:
    """Return whether an object has a condition with the same type, status, reason and message."""
    entry = find_condition(obj, condition.type)
    return bool(entry) and Condition.of(entry) == condition


def with_conditions(obj: JsonObject, *conditions: Condition, now: str) -> JsonObject:
    """Return a shallow copy of an object with the conditions added or replaced.

    A condition's lastTransitionTime becomes ``now`` only if its status changes.
    """
    entries = list(obj["status"].get("conditions") or ())
    for condition in conditions:
        old = find_condition(obj, condition.type)
        if old:
            entries[entries.index(old)] = _entry(condition, old, now)
        else:
            entries.append(_entry(condition, {}, now))
    return {**obj, "status": {**obj["status"], "conditions": entries}}


def _entry(condition: Condition, old: JsonObject, now: str) -> JsonObject:
    since = old.get("lastTransitionTime") if old.get("status") == condition.status else None
    entry = {
        "type": condition.type,
        "status": condition.status,
        "lastTransitionTime": since or now,
        "reason": condition.reason or None,
        "message": condition.message or None,
        "observedGeneration": old.get("observedGeneration"),
    }
    return {name: value for name, value in entry.items() if value is not None}
