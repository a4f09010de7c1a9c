"""Helpers for the test server's wait methods: polling, checking conditions and formatting timeout messages."""

import time
from base64 import b64decode
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Any, Final

from crdkit.apimachinery.gocompat import yaml
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import mapping_at
from crdkit.apimachinery.scheme.kinds import SECRET

type Condition = Callable[[JsonObject], Any] | str
POLL_SECONDS: Final = 0.02
_MAX_EVENTS: Final = 15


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
    """Format an object and its last Events for the error message of a wait that timed out."""
    lines = []
    if obj is not None:
        lines += ["Last state:", *(f"  {line}" for line in yaml.encode(_abridged(obj)).decode().splitlines())]
    ordered = sorted(events, key=lambda event: int(event["metadata"]["resourceVersion"]))
    shown = _last_of_each_reason(ordered)
    if len(shown) < len(ordered):
        lines.append(f"Events ({len(shown)} of {len(ordered):,}):")
    else:
        lines.append("Events:" if ordered else "Events: none")
    lines += [f"  {event.get('type', '')} {event.get('reason', '')}: {event.get('message', '')}" for event in shown]
    return "\n".join(lines)


def _abridged(obj: JsonObject) -> JsonObject:
    """Return an object without managedFields. As in ``kubectl describe``, a Secret has only the sizes of its values."""
    metadata = {name: value for name, value in obj["metadata"].items() if name != "managedFields"}
    if (obj["apiVersion"], obj["kind"]) != (SECRET.api_version, SECRET.kind):
        return {**obj, "metadata": metadata}
    if annotations := metadata.get("annotations"):  # kubectl and other tools copy the values there.
        metadata["annotations"] = {name: f"{len(value)} characters" for name, value in annotations.items()}
    sizes = {name: f"{len(b64decode(value or ''))} bytes" for name, value in mapping_at(obj, "data").items()}
    return {**obj, "metadata": metadata, "data": sizes}


def _last_of_each_reason(events: Sequence[JsonObject]) -> list[JsonObject]:
    """Return at most `_MAX_EVENTS` of some Events, in order. The reasons take turns, and Normal ones come last."""
    turns: Counter[tuple[str, str]] = Counter()
    ranks = []
    for position, event in reversed(list(enumerate(events))):
        sort = event.get("type", ""), event.get("reason", "")
        turns[sort] += 1
        ranks.append((turns[sort], sort[0] == "Normal", -position))
    return [events[position] for position in sorted(-rank[2] for rank in sorted(ranks)[:_MAX_EVENTS])]
