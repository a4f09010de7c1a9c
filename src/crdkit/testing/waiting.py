"""Helpers for the test server's wait methods: polling, checking conditions and formatting timeout messages."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable, Iterator
from typing import Any, Final, TypeAlias

from crdkit.apimachinery.gocompat import yaml
from crdkit.apimachinery.meta.types import JsonObject

Condition: TypeAlias = Callable[[JsonObject], Any] | str
POLL_SECONDS: Final = 0.02


def attempts(timeout: float) -> Iterator[None]:
    """Drive a polling ``for`` loop that ends after ``timeout`` seconds.

    The first iteration starts immediately, and each later one follows a short sleep.
    """
    deadline = time.monotonic() + timeout
    yield
    while time.monotonic() < deadline:
        time.sleep(POLL_SECONDS)
        yield


def goal(condition: Condition | None) -> str:
    """Return what a wait with a condition is for, in the words of a summary."""
    if isinstance(condition, str):
        return f"for the condition {condition}"
    return "for it to exist" if condition is None else "for a predicate"


def unmet_reason(condition: Condition | None, obj: JsonObject) -> str | None:
    """Return why an object does not meet a condition, or None if it does."""
    if isinstance(condition, str):
        return None if _has_status_condition(obj, condition) else f"the condition {condition} is not met"
    try:
        return None if condition is None or condition(obj) else "the predicate is false"
    except LookupError as error:  # The field that the predicate reads does not exist yet.
        return f"the predicate raised {error!r}"


def _has_status_condition(obj: JsonObject, condition: str) -> bool:
    """Return whether an object has a status condition given as ``Ready`` or ``Ready=False``.

    As with ``kubectl wait``, a condition whose observedGeneration is out of date does not count.
    """
    name, _, value = condition.lower().partition("=")
    status, generation = obj.get("status") or {}, obj["metadata"].get("generation", 0)
    return any(
        (item.get("type", "").lower(), str(item.get("status")).lower()) == (name, value or "true")
        and item.get("observedGeneration", status.get("observedGeneration", generation)) >= generation
        for item in status.get("conditions") or ()
    )


def describe(obj: JsonObject | None, events: Iterable[JsonObject]) -> str:
    """Format an object and its Events for the error message of a wait that timed out. managedFields is left out."""
    lines = []
    if obj is not None:
        metadata = {name: value for name, value in obj["metadata"].items() if name != "managedFields"}
        lines += [
            "Last state:",
            *(f"  {line}" for line in yaml.encode({**obj, "metadata": metadata}).decode().splitlines()),
        ]
    ordered = sorted(events, key=lambda event: int(event["metadata"]["resourceVersion"]))
    lines.append("Events:" if ordered else "Events: none")
    lines += [f"  {event.get('type', '')} {event.get('reason', '')}: {event.get('message', '')}" for event in ordered]
    return "\n".join(lines)
