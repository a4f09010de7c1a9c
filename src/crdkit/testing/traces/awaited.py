"""Describes a wait: the last writes of its object, or why there was none.

The last state of the object is not shown, since a test framework prints that. What it cannot know is who wrote the
object when, which writes were rejected or changed nothing, and whether a watch has heard of them.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Hashable, Iterator, Sequence
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apimachinery.meta.values import items_at, string_at
from crdkit.testing.traces import absence, fields
from crdkit.testing.traces.absence import Selection, path_of
from crdkit.testing.traces.facts import Fact, Name, action_of, clock, listed, object_name, program_of, times
from crdkit.testing.traces.index import TIME, WRITE_VERBS, Index, changes_nothing
from crdkit.testing.traces.reading import Change, Delivery, Line, ObjectId, Request, Wait
from crdkit.testing.traces.waits import Period

_LINE_LENGTH: Final = 190
_MAX_COMPARED: Final = 100
"""How many of the last changes are searched for ones that differ from the very last."""
_MAX_ALIKE: Final = 2
"""How many changes of the same fields by the same client are shown. Two show a value that was set and put back."""


class Awaited(NamedTuple):
    """The ``fact`` about a wait, and the ``names`` of its objects and of their owners."""

    fact: Fact
    names: set[Name]


class _Write(NamedTuple):
    """A change, or the last of some equal requests that changed nothing. ``lines`` has all that it stands for."""

    line: Change | Request
    lines: Sequence[Line]


def describe(period: Period, max_writes: int) -> Awaited:
    """Return what a trace shows about the target of a wait, with at most ``max_writes`` of its writes."""
    index = period.source
    target = period.target
    if not target.resource:
        return Awaited(Fact(_headline(period), target), set())
    selection = Selection(target)
    object_ids = _objects(period, selection)
    writes = _last_writes(period, object_ids, max_writes)
    details = [_describe_write(write, shows_name=object_ids != [target.object_id]) for write in writes]
    states = [state for object_id in object_ids if (state := index.state(object_id, period.end))]
    if _was_missing(period):
        details += _about_missing_object(period)
    elif states:
        details += _about_silence(period, object_ids)
    if not target.name and not states and selection.is_known:
        details += _about_near_matches(period, selection)
    names = {index.name_of(target)}
    for state in states:
        namespace = string_at(state, "metadata", "namespace")
        names.add(Name(index.name_of(target).kind, namespace, string_at(state, "metadata", "name")))
        for owner in items_at(state, "metadata", "ownerReferences"):
            names.update(Name(string_at(owner, "kind"), scope, string_at(owner, "name")) for scope in (namespace, ""))
    example = writes[-1].line if writes and object_ids != [target.object_id] else target
    return Awaited(Fact(_headline(period), example, details), names)


def _headline(period: Period) -> str:
    target = period.target
    name = period.source.name_of(target)
    subject = str(name) if target.name or not name.kind else f"the list of {name}"
    prefix = f"{clock(period.start)} {subject}".rstrip()
    if isinstance(target, Wait):
        outcome = "timed out" if target.timed_out else "succeeded"
        return f"{prefix}: the test waited {period.seconds:.1f}s {target.message}, and {outcome}"
    if isinstance(target, Delivery):
        return f"{prefix}: watched for {period.seconds:.1f}s by {program_of(target)}"
    selectors = "" if target.name else _selectors(target)
    text = f"{prefix}{selectors}: read {period.reads:,} times in {period.seconds:.1f}s by {program_of(target)}"
    if period.next_change:
        text += f", until the next {period.next_change.operation} by {program_of(period.next_change)}"
    return f"{text}; the last read got {target.code}" if target.code >= 400 else text


def _selectors(request: Request) -> str:
    text = ",".join(filter(None, (request.label_selector, request.field_selector)))
    return f" with {text}" if text else ""


def _objects(period: Period, selection: Selection) -> list[ObjectId]:
    """Return the object of a wait, or those that were in its list when they were created, or at its start or end."""
    index = period.source
    target = period.target
    if target.name and (target.namespace or not isinstance(target, Wait | Delivery)):
        return [target.object_id]
    found = []
    for object_id in index.objects_of(target) if selection.is_known else ():
        if target.namespace not in ("", object_id.namespace) or target.name not in ("", object_id.name):
            continue
        last = index.last_change(object_id, period.end)
        states = [index.state(object_id, period.end), index.state(object_id, period.start)]
        if last and last.time >= period.start - 1:  # It may have left the list just before the test began to read.
            states.append(last.previous)
        if any(state and not any(selection.mismatches(object_id, state)) for state in states):
            found.append(object_id)
    return found or ([target.object_id] if target.name else [])


def _requests(period: Period, object_ids: Sequence[ObjectId]) -> list[Request]:
    """Return the writes to some objects up to the end of a wait that were rejected or changed nothing."""
    target = period.target
    wanted = set(object_ids)
    if not target.name or _was_missing(period):  # The authorizer rejects a create before its name is read.
        wanted.add(target.object_id._replace(name=""))
    writes = (line for line in period.source.requests if line.verb in WRITE_VERBS and line.time <= period.end)
    futile = (line for line in writes if line.code >= 400 or changes_nothing(line))
    return [line for line in futile if line.object_id in wanted]


def _last_writes(period: Period, object_ids: Sequence[ObjectId], count: int) -> list[_Write]:
    """Return the last writes to some objects up to the end of a wait, without letting a loop push out all others."""
    histories = (period.source.histories.get(object_id, ()) for object_id in object_ids)
    changes = sorted((change for history in histories for change in history if change.time <= period.end), key=TIME)
    # Our controllers retry by themselves, and their work is the same in every test.
    requests = [request for request in _requests(period, object_ids) if not request.is_by_server]
    writes = [_Write(group[-1], group) for group in grouped(requests, _outcome).values()]
    seen: Counter[Hashable] = Counter()
    for change in reversed(changes[-_MAX_COMPARED:]):
        likeness = _likeness(change)
        seen[likeness] += 1
        if seen[likeness] <= (1 if change.is_by_server else _MAX_ALIKE):
            writes.append(_Write(change, [change]))
    writes.sort(key=lambda write: (write.line.time, getattr(write.line, "revision", float("inf"))))
    shown = writes[-count:]
    # A series of status updates does not show what they are a reaction to.
    causes = [change for change in changes if not change.is_by_server and change.subresource != "status"]
    if causes and shown and all(write.line is not causes[-1] for write in shown):
        shown = [_Write(causes[-1], causes[-1:]), *shown[-(count - 1) :]]
    return sorted(shown, key=lambda write: write.line.time)


def _outcome(request: Request) -> Hashable:
    return program_of(request), action_of(request), request.code, request.dry_run, request.fault


def _likeness(change: Change) -> Hashable:
    if change.is_by_server or change.operation != "update":
        return change.is_by_server, change.operation
    return program_of(change), action_of(change), tuple(field.path for field in fields.changed_fields(change))


def _describe_write(write: _Write, *, shows_name: bool) -> str:
    """Return a line with the time, the fields and the writer of a write."""
    line = write.line
    head = f"{clock(line.time)} {object_name(line)}: " if shows_name and line.name else f"{clock(line.time)} "
    action = action_of(line) or "write"
    if isinstance(line, Request) and not line.name:
        action += " with an unknown name"
    repeats = times(write.lines) if isinstance(line, Request) else ""
    return describe_effect(line, head, f" ({action} by {program_of(line)}{repeats})")


def describe_effect(line: Change | Request, head: str, tail: str) -> str:
    """Return what a write has done between a ``head`` and a ``tail``, with as many fields as fit on a line."""
    room = _LINE_LENGTH - len(head) - len(tail)
    if isinstance(line, Change):
        if line.operation == "delete":
            return head + absence.describe_deletion(line)
        if line.operation == "create":
            values = fields.describe_fields(fields.changed_fields(line), room - len("created with "))
            return f"{head}created with {values}{tail}" if values else f"{head}created{tail}"
        values = fields.describe_fields(fields.changed_fields(line), room)
        return f"{head}{values or 'changed only managedFields'}{tail}"
    if line.code < 400:
        return f"{head}changed nothing{', since the patch was empty' if line.empty_patch else ''}{tail}"
    outcome = f"rejected with {line.code}{' in a dry run' if line.dry_run else ''}{' (injected)' if line.fault else ''}"
    values = fields.describe_fields(fields.attempted_fields(line), room - len(outcome) - 2)
    return f"{head}{outcome}: {values}{tail}" if values else f"{head}{outcome}{tail}"


def _was_missing(period: Period) -> bool:
    """Return whether the one object of a wait is known not to have existed at its end."""
    index = period.source
    target = period.target
    if isinstance(target, Request) and target.verb == "get":
        return target.is_for_missing_object
    if not target.name or any(
        key.name == target.name and not target.namespace and key.namespace for key in index.objects_of(target)
    ):
        return False
    if last := index.last_change(target.object_id, period.end):
        return last.operation == "delete"
    reads = (line for line in index.requests if line.is_for_missing_object and line.time <= period.end)
    return any(line.object_id == target.object_id for line in reads)


def _about_missing_object(period: Period) -> Iterator[str]:
    yield f"It did not exist: {absence.explain_missing(period.target, period.end, period.source)}."
    if similar := absence.similar_objects(period.target, period.end, period.source):
        yield f"These differ only in name or namespace: {similar}."


def _about_near_matches(period: Period, selection: Selection) -> Iterator[str]:
    """Yield the objects that one thing has kept out of a list."""
    index = period.source
    near = []
    for object_id in reversed(index.objects_of(period.target)):
        state = index.state(object_id, period.end)
        mismatches = list(selection.mismatches(object_id, state))
        if state and len(mismatches) == 1:
            near.append((mismatches[0].startswith("is in"), f"{path_of(object_id)} {mismatches[0]}"))
    near.sort(key=lambda pair: pair[0])
    others = f": {listed(text for _, text in near)}" if near else ""
    yield f"No object in the trace was in the list at the end{others}."


def _about_silence(period: Period, object_ids: Sequence[ObjectId]) -> Iterator[str]:
    """Yield that the objects of a wait did not change during it, and which watches have received the last change."""
    index = period.source
    changes = [change for object_id in object_ids if (change := index.last_change(object_id, period.end))]
    last = max(changes, key=TIME, default=None)
    if last and last.time > period.start:
        return
    if not all(index.has_all_changes(object_id, period.start) for object_id in object_ids):
        yield "The trace is incomplete, and has no change during the wait."
        return
    has_writes = any(request.time > period.start for request in _requests(period, object_ids))
    silence = "Nothing changed during the wait." if has_writes else "Nothing was written during the wait."
    yield f"{silence} {describe_delivery(last, index)}" if last else silence


def describe_delivery(change: Change, index: Index) -> str:
    """Return which watches have received a change, or else which ones there were for its resource."""
    deliveries = [line for line in index.section.deliveries if line.object_id[:2] == change.object_id[:2]]
    if receivers := [program_of(line) for line in deliveries if change.revision in line.revisions]:
        return f"The last change was received by a watch of {listed(receivers)}."
    if index.section.omitted or not index.section.is_complete or any(line.repeats for line in deliveries):
        return "The trace does not show whether a watch has received the last change."
    watches = [line for line in index.requests if line.verb == "watch" and line.object_id[:2] == change.object_id[:2]]
    others = listed(_describe_watch(watch, change) for watch in watches)
    return f"No watch received the last change{f'; {others}' if others else ''}."


def _describe_watch(watch: Request, change: Change) -> str:
    scope = f" in {watch.namespace}" if watch.namespace else ""
    if watch.code >= 400:
        return f"a watch{scope} by {program_of(watch)} got {watch.code}"
    later = ", beginning later" if watch.time > change.time else ""
    return f"{program_of(watch)} watched{scope}{_selectors(watch)}{later}"
