"""Finds the parts of writes that had no effect, and the objects that are written without end."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from operator import itemgetter
from typing import Final, NamedTuple

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import mapping_at, string_at
from crdkit.checkers.comparison import compare
from crdkit.testing.traces import facts
from crdkit.testing.traces.facts import Fact, described, endpoint_of, listed, targets, times, writer_of
from crdkit.testing.traces.reading import Change, Request, Section

_MIN_WRITES: Final = 10
"""How often the same field must change for a loop. An operator changes the phase of an object a few times."""
_MANY_WRITES: Final = 100
"""From this many writes on, a loop counts even if it has stopped, since tests stop their operators before they end."""
_MIN_PAUSE_SECONDS: Final = 2.0
_PAUSE_INTERVALS: Final = 5
"""A loop has stopped after a pause of this many of its usual intervals, but at least `_MIN_PAUSE_SECONDS`."""
_SAMPLE: Final = 40
"""How many of the last changes of an object are compared."""
_PERIODIC: Final = ("leases", "events")
"""The resources that are meant to be written again and again."""
_COUNTERS: Final = ("managedFields", "resourceVersion", "generation")


def without_effect(sections: Sequence[Section]) -> list[Fact]:
    """Return the facts about dropped fields, ignored fields, and failures of webhooks that were ignored."""
    requests = [request for section in sections for request in section.of_type(Request) if request.code < 400]
    # Our controllers write whole objects to /status, as the real ones do.
    losses = (loss for request in requests for loss in _losses(request) if not request.is_by_server)
    result = []
    for group in grouped(losses, lambda loss: (endpoint_of(loss[0]), writer_of(loss[0]), loss[1])).values():
        similar = [request for request, _ in group]
        result.append(Fact(f"{targets(similar)} by {writer_of(similar[0])}{times(similar)}: {group[0][1]}", similar[0]))
    ignored = [(request, message) for request in requests for message in request.ignored_webhooks]
    for calls in grouped(ignored, itemgetter(1)).values():
        similar = [request for request, _ in calls]
        text = f"a failed call of a webhook was ignored{times(similar)}, first in {targets(similar[:1])}: {calls[0][1]}"
        result.append(Fact(text, similar[0]))
    return result


def _losses(request: Request) -> Iterator[tuple[Request, str]]:
    if request.dropped:
        yield request, f"dropped {listed(request.dropped)}, which the schema lacks"
    if request.dropped_in_storage:
        yield request, f"dropped {listed(request.dropped_in_storage)}, which the schema of the storage version lacks"
    if request.ignored and request.subresource:
        yield request, f"ignored {listed(request.ignored)}, which /{request.subresource} does not write"
    elif request.ignored:
        yield request, f"ignored {listed(request.ignored)}, which only /status writes"


class _Loop(NamedTuple):
    changes: Sequence[Change]
    writers: Sequence[str]
    effect: str


def loops(sections: Sequence[Section]) -> list[Fact]:
    """Return a fact for each object that clients did not stop writing. Those with the same fields share one."""
    found = [loop for section in sections for history in facts.histories(section) for loop in _loops(history, section)]
    found.sort(key=lambda loop: -_count(loop.changes))
    result = []
    for group in grouped(found, lambda loop: (loop.changes[0].kind, loop.effect)).values():
        changes, writers, effect = group[0]
        subject = facts.with_others(described(changes[0]), (loop.changes[0].key for loop in group))
        period = f"{_count(changes):,} changes in {changes[-1].time - changes[0].time:.1f}s"
        result.append(Fact(f"{subject}: {period} by {listed(writers)}; {effect}", changes[0]))
    return result + [fact for section in sections for fact in _idle_loops(section)]


def _count(changes: Sequence[Change]) -> int:
    return sum(change.count for change in changes)


def _loops(history: Sequence[Change], section: Section) -> Iterator[_Loop]:
    """Yield the loops in the history of a name. The tests of a suite often use one name for several objects."""
    if _count(history) < _MIN_WRITES or history[0].resource in _PERIODIC:
        return
    creations = [change for change in history if change.operation == "create" and not change.is_by_server]
    if len(creations) >= _MANY_WRITES:
        yield _Loop(history, [writer_of(change) for change in history[-_SAMPLE:]], "it is deleted and created again")
    for life in grouped(
        history, lambda change: string_at(change.object or change.previous, "metadata", "uid")
    ).values():
        updates = [change for change in life if change.operation == "update" and not change.is_by_server]
        if _is_endless(updates, section.end if life[-1].object_json else life[-1].time):
            yield from _field_loops(updates)


def _is_endless(updates: Sequence[Change], end: float) -> bool:
    count = _count(updates)
    if count < _MIN_WRITES:
        return False
    interval = (updates[-1].time - updates[0].time) / count
    return count >= _MANY_WRITES or end - updates[-1].time <= max(_MIN_PAUSE_SECONDS, _PAUSE_INTERVALS * interval)


def _field_loops(updates: Sequence[Change]) -> Iterator[_Loop]:
    """Yield a loop if the last updates of an object change the same fields again and again."""
    sample = [(change, _changed_fields(change)) for change in updates[-_SAMPLE:]]
    counts = Counter(field for _, fields in sample for field in fields)
    if repeated := {field for field, count in counts.items() if count >= min(_MIN_WRITES, len(sample))}:
        writers = [writer_of(change) for change, fields in sample if fields & repeated]
        yield _Loop(updates, writers, f"they change {listed(sorted(repeated))}")


def _changed_fields(change: Change) -> set[str]:
    differences = compare(_without_counters(change.previous), _without_counters(change.object))
    fields = {paths.format_path(paths.any_items(difference.path)) for difference in differences}
    return fields or {"only metadata.managedFields"}


def _without_counters(obj: JsonObject) -> JsonObject:
    metadata = {name: value for name, value in mapping_at(obj, "metadata").items() if name not in _COUNTERS}
    return obj | {"metadata": metadata}


def _idle_loops(section: Section) -> Iterator[Fact]:
    """Yield a fact for each object that got very many writes which changed nothing."""
    writes = (
        request for request in section.of_type(Request) if request.verb in ("update", "patch") and not request.dry_run
    )
    idle = (write for write in writes if write.code < 400 and not write.revisions and not write.is_by_server)
    for group in grouped(idle, lambda write: (endpoint_of(write), write.namespace, write.name)).values():
        if sum(write.count for write in group) >= _MANY_WRITES:
            text = f"{targets(group)} by {listed(map(writer_of, group))}{times(group)}: they change nothing"
            yield Fact(text, group[0], is_minor=True)
