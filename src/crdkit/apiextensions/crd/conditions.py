"""Reading and setting ``status.conditions``."""

from __future__ import annotations

from typing import NamedTuple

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


def find(obj: JsonObject, type_: str) -> JsonObject | None:
    """Return the entry of ``status.conditions`` with the given type."""
    entries = (obj.get("status") or {}).get("conditions") or ()
    return next((entry for entry in entries if entry["type"] == type_), None)


def is_true(obj: JsonObject, type_: str) -> bool:
    """Return whether the condition of the given type exists and has the status True."""
    entry = find(obj, type_)
    return entry is not None and entry["status"] == "True"


def has_condition(obj: JsonObject, condition: Condition) -> bool:
    """Return whether an object has a condition with the same type, status, reason and message."""
    entry = find(obj, condition.type)
    return entry is not None and Condition.of(entry) == condition


def with_conditions(obj: JsonObject, *conditions: Condition, now: str) -> JsonObject:
    """Return a shallow copy of an object with the conditions added or replaced.

    A condition's lastTransitionTime becomes ``now`` only if its status changes.
    """
    entries = list(obj["status"].get("conditions") or ())
    for condition in conditions:
        old = find(obj, condition.type)
        if old is None:
            entries.append(_entry(condition, {}, now))
        else:
            entries[entries.index(old)] = _entry(condition, old, now)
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
