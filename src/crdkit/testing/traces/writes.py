"""Finds the parts of writes that had no effect, and the objects that are written without end."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import mapping_at
from crdkit.checkers.comparison import compare
from crdkit.testing.traces import facts
from crdkit.testing.traces.facts import Fact, described, endpoint_of, grouped, listed, targets, times, writer_of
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
_RECREATION: Final = "its existence"


def without_effect(sections: Sequence[Section]) -> list[Fact]:
    """Return the facts about dropped fields, ignored fields, and failures of webhooks that were ignored."""
    requests = [request for section in sections for request in section.of_type(Request) if request.code < 400]
    # Our controllers write whole objects to /status, as the real ones do.
    losses = (loss for request in requests for loss in _losses(request) if not request.is_by_server)
    result = []
    for group in grouped(
        ((text, endpoint_of(request), writer_of(request)), (request, text)) for request, text in losses
    ):
        similar = [request for request, _ in group]
        result.append(Fact(f"{targets(similar)} by {writer_of(similar[0])}{times(similar)}: {group[0][1]}", similar[0]))
    for calls in grouped((message, (request, message)) for request in requests for message in request.ignored_webhooks):
        similar = [request for request, _ in calls]
        text = f"a failed call of a webhook was ignored{times(similar)}, first in {targets(similar[:1])}: {calls[0][1]}"
        result.append(Fact(text, similar[0]))
    return result


def _losses(request: Request) -> Iterator[tuple[Request, str]]:
    if request.dropped:
        yield request, f"dropped {listed(request.dropped)}, which the schema lacks"
    if request.ignored and request.subresource:
        yield request, f"ignored {listed(request.ignored)}, which /{request.subresource} does not write"
    elif request.ignored:
        yield request, f"ignored {listed(request.ignored)}, which only /status writes"


class _Loop(NamedTuple):
    changes: Sequence[Change]
    fields: list[str]


def loops(sections: Sequence[Section]) -> list[Fact]:
    """Return a fact for each object that clients did not stop writing. Those with the same fields share one."""
    found = [loop for section in sections for history in facts.histories(section) if (loop := _loop(history, section))]
    found.sort(key=lambda loop: -sum(change.count for change in loop.changes))
    result = []
    for group in grouped(((loop.changes[0].kind, *sorted(loop.fields)), loop) for loop in found):
        changes, fields = group[0]
        subject = facts.with_others(described(changes[0]), (loop.changes[0].key for loop in group))
        writers = listed(map(writer_of, changes[-_SAMPLE:]))
        period = f"{sum(change.count for change in changes):,} changes in {changes[-1].time - changes[0].time:.1f}s"
        effect = "it is deleted and created again" if _RECREATION in fields else f"they change {listed(fields)}"
        result.append(Fact(f"{subject}: {period} by {writers}; {effect}", changes[0]))
    return result + [fact for section in sections for fact in _idle_loops(section)]


def _loop(history: Sequence[Change], section: Section) -> _Loop | None:
    changes = [change for change in history if not change.is_by_server]
    count = sum(change.count for change in changes)
    if count < _MIN_WRITES or changes[0].resource in _PERIODIC:
        return None
    end = section.end if history[-1].object else history[-1].time
    updates = [change for change in changes if change.object] or changes
    interval = (changes[-1].time - changes[0].time) / count
    if count < _MANY_WRITES and end - updates[-1].time > max(_MIN_PAUSE_SECONDS, _PAUSE_INTERVALS * interval):
        return None
    counts = Counter(field for change in changes[-_SAMPLE:] for field in _changed_fields(change))
    fields = [field for field, number in counts.most_common() if number >= min(_MIN_WRITES, len(changes) - 1)]
    return _Loop(changes, fields) if fields else None


def _changed_fields(change: Change) -> set[str]:
    if change.operation != "update":
        return {_RECREATION}
    differences = compare(_without_counters(change.previous), _without_counters(change.object))
    fields = {paths.format_path(paths.any_items(difference.path)) for difference in differences}
    return fields or {"only metadata.managedFields"}


def _without_counters(obj: JsonObject) -> JsonObject:
    metadata = {name: value for name, value in mapping_at(obj, "metadata").items() if name not in _COUNTERS}
    return obj | {"metadata": metadata}


def _idle_loops(section: Section) -> Iterator[Fact]:
    """Yield a fact for each object that got very many writes which changed nothing."""
    writes = (request for request in section.of_type(Request) if request.verb in ("update", "patch"))
    idle = (write for write in writes if write.code < 400 and not write.revisions and not write.is_by_server)
    for group in grouped(((endpoint_of(write), write.namespace, write.name), write) for write in idle):
        if sum(write.count for write in group) >= _MANY_WRITES:
            text = f"{targets(group)} by {listed(map(writer_of, group))}{times(group)}: they change nothing"
            yield Fact(text, group[0], is_minor=True)
