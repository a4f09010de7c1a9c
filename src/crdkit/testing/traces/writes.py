"""Finds the parts of writes that had no effect, and the objects that were written again and again."""

from collections import Counter
from collections.abc import Iterator, Sequence
from functools import partial, reduce
from itertools import compress
from operator import or_
from typing import Final

from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apimachinery.meta.shortening import listed
from crdkit.apiserver.trace.lines import ChangeLine, Request
from crdkit.testing.traces import fields
from crdkit.testing.traces.facts import (
    TEXT_LENGTH,
    Fact,
    Finding,
    action_of,
    describe_requests,
    program_of,
    subjects,
    without_values,
)
from crdkit.testing.traces.index import PERIODIC, TIME, Index, changes_nothing

_MIN_UPDATES: Final = 10
"""How many updates the objects of one kind must have together."""
_MIN_REPETITIONS: Final = 3
"""How often one field of one object must change among those updates."""
_USUAL_REPETITIONS: Final = 10
"""A correct operator changes a condition of a few objects a few times. From this many objects or times, it is rare."""
_MIN_REPEATED_WRITES: Final = 20
"""How often one name must be created, or written without a change. Suites reuse names, and operators resync."""
_SAMPLED_OBJECTS: Final = 10
_SAMPLED_UPDATES: Final = 20
_MANAGED_FIELDS: Final = "metadata.managedFields"


def without_effect(index: Index) -> Iterator[Finding]:
    """Yield the dropped fields, the ignored fields, and the failures of webhooks that were ignored."""
    for request in index.requests:
        has_loss = request.dropped or request.dropped_in_storage or request.ignored or request.ignored_webhooks
        if not has_loss or request.code >= 400:
            continue
        for text in _losses(request):
            likeness = without_values(text, request.name) if request.ignored_webhooks else text
            cause = request.resource, action_of(request), program_of(request), likeness
            yield Finding(request, index.name_of(request), "dropped", cause, partial(_describe_requests, text))


def _losses(request: Request) -> Iterator[str]:
    for message in request.ignored_webhooks:
        yield f"a failed call of a webhook was ignored: {message}"
    if request.is_by_server:  # Our controllers write whole objects to /status, as the real ones do.
        return
    if request.dropped:
        yield f"dropped {listed(request.dropped)}, which the schema lacks"
    if request.dropped_in_storage:
        yield f"dropped {listed(request.dropped_in_storage)}, which the schema of the storage version lacks"
    if request.ignored and request.subresource:
        yield f"ignored {listed(request.ignored)}, which /{request.subresource} does not write"
    elif request.ignored:
        yield f"ignored {listed(request.ignored)}, which only /status writes"


def dropped_by_gates(indexes: Sequence[Index]) -> list[Fact]:
    """Return a fact for each field of a kind that was dropped because its feature gate is off."""
    found = {
        (request.resource, field): Fact(f"{index.name_of(request).kind} {field}", request)
        for index in indexes
        for request in index.requests
        if request.code < 400 and not request.is_by_server
        for field in request.dropped_by_gates
    }
    return list(found.values())


def _describe_requests(text: str, findings: Sequence[Finding]) -> str:
    return f"{describe_requests(findings)}: {text}"


def repeated(index: Index) -> Iterator[Finding]:
    """Yield the objects that clients have often updated, created, or written without changing them."""
    histories = [history for key, history in index.histories.items() if key.resource not in PERIODIC]
    for same_kind in grouped(histories, lambda history: history[0].kind).values():
        yield from _updated(index, [updates for history in same_kind for updates in _updates(history)])
        yield from _created(index, same_kind)
    futile = (request for request in index.requests if changes_nothing(request) and not request.is_by_server)
    for requests in grouped(futile, lambda request: request.object_id).values():
        if sum(request.count for request in requests) >= _MIN_REPEATED_WRITES:
            describe = partial(_describe_requests, "changed nothing")
            subject = index.name_of(requests[0])
            for request in requests:
                cause = subject.kind, request.verb, request.subresource, request.manager
                yield Finding(request, subject, "changed nothing", cause, describe, is_routine=True)


def _created(index: Index, histories: Sequence[Sequence[ChangeLine]]) -> Iterator[Finding]:
    """Yield the names of one kind that clients have created many times."""
    series = [
        [change for change in history if change.operation == "create" and not change.is_by_server]
        for history in histories
    ]
    frequent = [creations for creations in series if len(creations) >= _MIN_REPEATED_WRITES]
    changes = sorted((change for creations in frequent for change in creations), key=TIME)
    describe = partial(_describe_changes, index, changes, "creations", ())
    for creations in frequent:
        yield Finding(
            creations[0], index.name_of(creations[0]), "created", describe, describe, until=creations[-1].time
        )


def _updates(history: Sequence[ChangeLine]) -> Iterator[list[ChangeLine]]:
    """Yield the updates by clients of each object that has had one name."""
    updates: list[ChangeLine] = []
    for change in history:
        if change.operation != "update":
            yield updates
            updates = []
        elif not change.is_by_server:
            updates.append(change)
    yield updates


def _count(changes: Sequence[ChangeLine]) -> int:
    return sum(change.count for change in changes)


def _updated(index: Index, series: Sequence[Sequence[ChangeLine]]) -> Iterator[Finding]:
    """Yield the objects of one kind with many updates, if the same fields keep changing."""
    frequent = sorted((updates for updates in series if _count(updates) >= _MIN_REPETITIONS), key=_count, reverse=True)
    if sum(map(_count, frequent)) < _MIN_UPDATES:
        return
    sampled = [_repeated_paths(index, updates) for updates in frequent[:_SAMPLED_OBJECTS]]
    if not all(sampled):  # Then the objects that are not in the sample cannot be assumed to be like it.
        frequent = list(compress(frequent, sampled))
    if not frequent:
        return
    repetitions = reduce(or_, sampled)
    changes = sorted((change for updates in frequent for change in updates), key=TIME)
    is_routine = max(len(frequent), _count(frequent[0])) < _USUAL_REPETITIONS
    describe = partial(_describe_changes, index, changes, "changes", [path for path, _ in repetitions.most_common()])
    for updates in frequent:
        subject = index.name_of(updates[0])
        yield Finding(updates[0], subject, "updated", describe, describe, is_routine=is_routine, until=updates[-1].time)


def _repeated_paths(index: Index, updates: Sequence[ChangeLine]) -> Counter[str]:
    """Return the fields that keep changing in the last updates of one object, and how often each has."""
    sample = updates[-_SAMPLED_UPDATES:]
    counts = Counter(path for change in sample for path in index.changed_paths(change) or [_MANAGED_FIELDS])
    minimum = min(_MIN_REPETITIONS, len(sample))
    return Counter({path: count for path, count in counts.items() if count >= minimum})


def _describe_changes(
    index: Index, changes: Sequence[ChangeLine], noun: str, paths: Sequence[str], findings: Sequence[Finding]
) -> str:
    period = f"{_count(changes):,} {noun} in {changes[-1].time - changes[0].time:.1f}s"
    pause = f"the last {index.section.end - changes[-1].time:.1f}s before {index.section.ending}"
    writers = Counter(map(program_of, changes)).most_common()
    text = f"{subjects(findings)}: {period}, {pause}, by {listed(writer for writer, _ in writers)}"
    if paths:
        text += "; repeatedly "
        text += fields.describe_paths(paths, TEXT_LENGTH - len(text))
    return text
