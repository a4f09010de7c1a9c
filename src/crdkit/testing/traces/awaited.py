"""Describes a wait or a single read: the last writes of its object, or why there was none.

The last state of the object is not shown, since a test framework prints that. What it cannot know is who wrote the
object when, which writes were rejected or changed nothing, and whether a watch has received them.
"""

from bisect import bisect_left, bisect_right
from collections import Counter
from collections.abc import Hashable, Iterator, Sequence
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apimachinery.meta.shortening import listed
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import items_at, string_at
from crdkit.apiserver.trace.lines import ChangeLine, Delivery, Line, ObjectId, Request, Wait
from crdkit.testing.traces import absence, fields
from crdkit.testing.traces.absence import Selection, path_of
from crdkit.testing.traces.facts import (
    SERVICE_ACCOUNT,
    TEXT_LENGTH,
    Fact,
    Name,
    action_of,
    clock,
    object_name,
    program_of,
    times,
    without_values,
)
from crdkit.testing.traces.index import TIME, WRITE_VERBS, Index, changes_nothing
from crdkit.testing.traces.waits import Period, is_edit_by

_WRITES_OF_FIRST: Final = 5
_WRITES_OF_OTHERS: Final = 2
_MAX_COMPARED: Final = 100
"""How many of the last changes are searched for ones that differ from the very last."""
_MAX_ALIKE: Final = 2
"""How many changes of the same fields by the same client are shown. Two show a value that was set and put back."""


class Awaited(NamedTuple):
    """The ``fact`` about a wait, and the ``names`` of the objects in it and of their owners."""

    fact: Fact
    names: set[Name]


class _Write(NamedTuple):
    """A change, or the last of some equal requests that changed nothing. ``lines`` has all that it stands for."""

    line: ChangeLine | Request
    lines: Sequence[Line]


def describe(period: Period, *, is_first: bool) -> Awaited:
    """Return what a trace shows about the target of a wait. There is more about the wait that ``is_first``."""
    index = period.source
    target = period.target
    if not target.resource:
        return Awaited(Fact(_headline(period), target), set())
    selection = Selection(target)
    object_ids = _objects(period, selection)
    is_single = object_ids == [target.object_id]
    states = [state for object_id in object_ids if (state := index.state(object_id, period.end))]
    is_missing = bool(target.name) and not states
    if isinstance(target, Request) and target.verb == "get" and (target.code < 400 or target.is_for_missing_object):
        is_missing = target.is_for_missing_object  # The trace does not have every object that exists.
    writes = _last_writes(period, object_ids, _WRITES_OF_FIRST if is_first else _WRITES_OF_OTHERS)
    if is_missing and writes and writes[-1].line is index.last_change(target.object_id, period.end):
        writes.pop()  # The sentence about the missing object has its deletion.
    details = [
        _describe_write(write, "" if is_single else object_name(write.line), skipped)
        for write, skipped in zip(writes, _skipped(writes, period, object_ids), strict=True)
    ]
    if is_missing:
        details += _about_missing_object(period)
    elif period.is_wait and (target.name or states):
        details += _about_silence(period, object_ids)
        details += _about_finalizers(states[0], period) if is_single and states else ()
    if not target.name and selection.is_known and (not isinstance(target, Wait) or target.verb):
        details += _about_near_matches(period, selection, is_empty=not states)
    if period.next_change:
        subject = "afterwards" if is_single else f"afterwards, {object_name(period.next_change)}"
        details.append(_describe_write(_Write(period.next_change, [period.next_change]), subject))
    kind = index.name_of(target).kind
    names = {index.name_of(target), *(Name(kind, key.namespace, key.name) for key in object_ids)}
    owners = {owner for state in states for owner in _owners(state)}
    if is_first and (trigger := _trigger(period, names, owners)):
        details += _about_trigger(trigger, period)
        owners.add(index.name_of(trigger))
    example = writes[-1].line if writes and not is_single else target
    return Awaited(Fact(_headline(period), example, details), names | owners)


def _owners(obj: JsonObject) -> Iterator[Name]:
    """Yield the names that the owners of an object can have. A reference does not say if it is cluster-scoped."""
    for reference in items_at(obj, "metadata", "ownerReferences"):
        for namespace in (string_at(obj, "metadata", "namespace"), ""):
            yield Name(string_at(reference, "kind"), namespace, string_at(reference, "name"))


def _headline(period: Period) -> str:
    target = period.target
    name = period.source.name_of(target)
    subject = str(name) if target.name or not name.kind else f"the list of {name}"
    if isinstance(target, Request) and not target.name:
        subject += _selectors(target)
    elif isinstance(target, Request) and target.label_selector:  # The list need not have had the object.
        subject = f"the list of {name} with {target.label_selector}"
    prefix = f"{clock(period.start)} {subject}:" if subject else clock(period.start)
    if not period.is_wait:
        text = f"{prefix} the last read by {'a wait method' if isinstance(target, Wait) else program_of(target)}"
        return f"{text}, which got {target.code}" if isinstance(target, Request) and target.code >= 400 else text
    if isinstance(target, Wait) and target.finding:
        return f"{prefix} explore waited {target.message}, and found: {target.finding}"
    if isinstance(target, Wait):
        return f"{prefix} the test waited {period.seconds:.1f}s {target.message}, and failed"
    if isinstance(target, Delivery):
        return f"{prefix} watched for {period.seconds:.1f}s by {program_of(target)}"
    text = f"{prefix} read {period.reads:,} times in {period.seconds:.1f}s by {program_of(target)}"
    return f"{text}; the last read got {target.code}" if target.code >= 400 else text


def _selectors(request: Request) -> str:
    text = ",".join(filter(None, (request.label_selector, request.field_selector)))
    return f" with {text}" if text else ""


def _objects(period: Period, selection: Selection) -> list[ObjectId]:
    """Return the object of a wait, or those that were in its list during it or just before."""
    index = period.source
    target = period.target
    is_get = isinstance(target, Request) and target.verb == "get"
    if target.name and (target.namespace or is_get):
        return [target.object_id]
    candidates: Sequence[ObjectId] = ()
    if selection.is_known:
        candidates = index.objects_of(target)
    found = []
    for object_id in candidates:
        if target.namespace not in ("", object_id.namespace) or target.name not in ("", object_id.name):
            continue
        if any(
            state and not any(selection.mismatches(object_id, state)) for state in _states(object_id, period, selection)
        ):
            found.append(object_id)
    return found or ([target.object_id] if target.name else [])


def _states(object_id: ObjectId, period: Period, selection: Selection) -> Iterator[JsonObject]:
    """Yield each state of an object during a wait. It may have left a list just before the test began to read."""
    yield period.source.state(object_id, period.end)
    for change in period.source.histories.get(object_id, ()):
        if period.start - 1 <= change.time <= period.end and selection.may_match(change.previous_json):
            yield change.previous


def _requests(period: Period, object_ids: Sequence[ObjectId]) -> list[Request]:
    """Return the writes to some objects up to the end of a wait that stored nothing, such as the rejected ones."""
    target = period.target
    wanted = set(object_ids)
    collection = target.object_id._replace(name="")
    if not target.name or not period.source.state(target.object_id, period.start):
        wanted.add(collection)  # The authorizer rejects a create before its name is read.
    writes = (line for line in period.source.requests if line.verb in WRITE_VERBS and line.time <= period.end)
    futile = (line for line in writes if line.code >= 400 or line.dry_run or changes_nothing(line))
    return [
        line
        for line in futile
        if line.object_id in wanted or (line.verb == "deletecollection" and line.object_id == collection)
    ]


def _last_writes(period: Period, object_ids: Sequence[ObjectId], count: int) -> list[_Write]:
    """Return the last writes to some objects up to the end of a wait, without letting a loop push out all others."""
    histories = (period.source.histories.get(object_id, ()) for object_id in object_ids)
    changes = sorted((change for history in histories for change in history if change.time <= period.end), key=TIME)
    # Our controllers retry by themselves, and their work is the same in every test.
    requests = [request for request in _requests(period, object_ids) if not request.is_by_server]
    writes = [_Write(group[-1], group) for group in grouped(requests, _outcome).values()]
    seen: Counter[Hashable] = Counter()
    for change in reversed(changes[-_MAX_COMPARED:]):
        likeness = _likeness(change, period.source)
        seen[likeness] += 1
        if seen[likeness] <= (1 if change.is_by_server else _MAX_ALIKE):
            writes.append(_Write(change, [change]))
    writes.sort(key=lambda write: (write.line.time, getattr(write.line, "revision", float("inf"))))
    shown = writes[-count:]
    # A series of status updates does not show what they are a reaction to.
    causes = [change for change in changes if _is_edit(change)]
    if causes and shown and all(write.line is not causes[-1] for write in shown):
        shown = [_Write(causes[-1], causes[-1:]), *shown[-(count - 1) :]]
    return sorted(shown, key=lambda write: write.line.time)


def _skipped(writes: Sequence[_Write], period: Period, object_ids: Sequence[ObjectId]) -> list[int]:
    """Return how many changes of some objects come before each of some writes, after the one before it."""
    shown = {write.line for write in writes}
    counts = [0] * (len(writes) + 1)
    for change in (change for object_id in object_ids for change in period.source.histories.get(object_id, ())):
        position = bisect_left(writes, change.time, key=lambda write: write.line.time)
        counts[position] += change.repeats if change in shown else change.count
    return counts[:-1]


def _outcome(request: Request) -> Hashable:
    message = without_values(request.message, request.name)
    paths = tuple(field.path for field in fields.attempted_fields(request))
    return program_of(request), action_of(request), request.code, request.dry_run, request.fault, message, paths


def _likeness(change: ChangeLine, index: Index) -> Hashable:
    if change.is_by_server or change.operation != "update":
        return change.is_by_server, change.operation
    return program_of(change), action_of(change), tuple(index.changed_paths(change))


def _describe_write(write: _Write, subject: str, skipped: int = 0) -> str:
    """Return a line with the time, the fields and the writer of a write, and with a ``subject`` if that is given.

    ``skipped`` is the number of changes before it that no line shows.
    """
    line = write.line
    head = f"{subject}: " if subject else ""
    if skipped:
        head = f"[after {skipped:,} {'change' if skipped == 1 else 'changes'} not shown] {head}"
    if isinstance(line, ChangeLine) and line.operation == "delete":
        return f"{clock(line.time)} {head}{absence.describe_deletion(line)}"
    action = action_of(line) or "write"
    repeats = ""
    if isinstance(line, Request):
        action += " with an unknown name" if line.verb == "create" and not line.name else ""
        # Other writes may lie between them, and more may follow the wait.
        repeats = times(write.lines) + (" so far" if len(write.lines) > 1 else "")
    tail = f" ({action} by {program_of(line)}{repeats})"
    return f"{clock(line.time)} {head}{_effect(line, TEXT_LENGTH - len(head) - len(tail))}{tail}"


def _effect(line: ChangeLine | Request, max_length: int) -> str:
    """Return what a write has done, with as many fields as fit into ``max_length`` characters."""
    if isinstance(line, ChangeLine):
        if line.operation != "create":
            return fields.describe_fields(fields.changed_fields(line), max_length) or "changed only managedFields"
        values = fields.describe_fields(fields.changed_fields(line), max_length - len("created with "))
        return f"created with {values}" if values else "created"
    if line.code < 400 and line.dry_run:
        return "changed nothing, since it was a dry run"
    if line.code < 400:
        return "changed nothing, since the patch was empty" if line.empty_patch else "changed nothing"
    outcome = f"rejected with {line.code}"
    if line.dry_run:
        outcome += " in a dry run"
    if line.fault:
        outcome += " by an injected fault"
    values = fields.describe_fields(fields.attempted_fields(line), max_length - len(outcome) - len(": "))
    return f"{outcome}: {values}" if values else outcome


def _about_missing_object(period: Period) -> Iterator[str]:
    """Yield who deleted the object of a wait, or else that nobody created it and which objects resemble it."""
    index = period.source
    target = period.target
    was_deleted = index.last_change(target.object_id, period.end) is not None
    misses = (line for line in index.requests if line.is_for_missing_object and line.time <= period.end)
    if was_deleted or any(line.object_id == target.object_id for line in misses):
        yield f"The object was missing: {absence.explain_missing(target, period.end, index)}."
    else:  # It may be one that every server starts with, or one of an extension API server.
        yield "The trace does not have the object."
    if not was_deleted and (similar := absence.similar_objects(target, period.end, index)):
        yield f"These differ only in name or namespace: {similar}."


def _trigger(period: Period, names: set[Name], owners: set[Name]) -> ChangeLine | None:
    """Return the waiting client's last edit of a custom resource, or else that of an owner, if it is another object.

    A test edits a custom resource, and then waits for what the operator makes of it. It may already have been
    reading that object for an earlier step, so the edit can be inside the wait.
    """
    index = period.source
    target = period.target
    earlier = index.changes[: bisect_right(index.changes, max(period.start, period.end - 1), key=TIME)]
    edits = [change for change in earlier if _is_edit(change)]
    found = [change for change in edits if change.group not in index.builtin_groups and is_edit_by(change, target)]
    # KUTTL and Chainsaw run several tests at once, each in its own namespace.
    found = [change for change in found if change.namespace in ("", target.namespace)] or found
    # The edit of another object of an owner's kind is meant for that object's own dependents.
    siblings = {name for name in map(index.name_of, found) if any(name.kind == owner.kind for owner in owners)} - owners
    found = [change for change in found if index.name_of(change) not in siblings]
    found = found or [change for change in edits if index.name_of(change) in owners]
    return found[-1] if found and index.name_of(found[-1]) not in names else None


def _is_edit(change: ChangeLine) -> bool:
    return not change.is_by_server and change.subresource != "status"


def _about_trigger(trigger: ChangeLine, period: Period) -> Iterator[str]:
    """Yield an edit of another object, and the last one of the same object, or else which watches received it."""
    index = period.source
    name = index.name_of(trigger)
    subject = f"{name.kind} {path_of(trigger.object_id, period.target.namespace)}"
    moment = "meanwhile" if trigger.time > period.start else "before the wait" if period.is_wait else "before the read"
    yield _describe_write(_Write(trigger, [trigger]), f"{moment}, {subject}")
    last = index.last_change(trigger.object_id, period.end)
    if last and last is not trigger:
        history = index.histories[trigger.object_id]
        skipped = sum(change.count for change in history if trigger.time < change.time <= last.time) - 1
        yield _describe_write(_Write(last, [last]), f"later, {subject}", max(skipped, 0))
    else:
        yield _describe_delivery(trigger, index, "that change")


def _about_near_matches(period: Period, selection: Selection, *, is_empty: bool) -> Iterator[str]:
    """Yield the objects that one thing has kept out of a list. Unless that is empty, only the closest count."""
    index = period.source
    namespace = period.target.namespace
    closest = []
    elsewhere = []
    unlabeled = []
    for object_id in reversed(index.objects_of(period.target)):
        state = index.state(object_id, period.end)
        mismatches = list(selection.mismatches(object_id, state))
        if not state or len(mismatches) != 1:
            continue
        text = f"{path_of(object_id, namespace)} {mismatches[0].text}"
        if namespace not in ("", object_id.namespace):
            elsewhere.append(text)
        elif mismatches[0].is_close:
            closest.append(text)
        elif object_id in index.histories:
            unlabeled.append(text)
    if is_empty:
        others = listed(closest + elsewhere + unlabeled)
        yield f"No object in the trace was in the list at the last read{f': {others}' if others else ''}."
    elif closest:
        yield f"Not in the list: {listed(closest)}."


def _about_silence(period: Period, object_ids: Sequence[ObjectId]) -> Iterator[str]:
    """Yield that the objects of a wait did not change during it, and which watches have received the last change."""
    index = period.source
    changes = [change for object_id in object_ids if (change := index.last_change(object_id, period.end))]
    last = max(changes, key=TIME, default=None)
    if last and last.time > period.start:
        return
    # Under envtest, an edit by the operator ends a poll as one by the test does, so the test may have waited longer.
    when = "between these reads" if period.reads else "during the wait"
    if not all(index.has_all_changes(object_id, period.start) for object_id in object_ids):
        yield f"The trace is incomplete, and has no change {when}."
        return
    has_writes = any(request.time > period.start for request in _requests(period, object_ids))
    if period.target.name:
        silence = f"The object {'did not change' if has_writes else 'was not written'} {when}."
    else:
        silence = f"Nothing in the list {'changed' if has_writes else 'was written'} {when}."
    yield f"{silence} {_describe_delivery(last, index, 'the last change')}" if last else silence


def _about_finalizers(state: JsonObject, period: Period) -> Iterator[str]:
    """Yield what kept a deleted object at the end of a wait, if a cleanup has removed that. Otherwise a fact has it."""
    index = period.source
    finalizers = items_at(state, "metadata", "finalizers") if string_at(state, "metadata", "deletionTimestamp") else []
    if finalizers and not index.state(period.target.object_id, index.section.end):
        yield f"Its deletion was still waiting for the finalizers {listed(map(str, finalizers))}."


def _describe_delivery(change: ChangeLine, index: Index, noun: str) -> str:
    """Return which watches have received a change, or else which ones there were for its resource."""
    deliveries = [line for line in index.section.deliveries if line.object_id[:2] == change.object_id[:2]]
    if receivers := [_watcher(line) for line in deliveries if change.revision in line.revisions]:
        return f"{noun.capitalize()} reached a watch of {listed(receivers)}."
    is_complete = index.section.is_complete and not index.section.omitted and change.time > index.reset_time
    if not is_complete or any(line.repeats for line in deliveries):
        return f"The trace does not show whether a watch received {noun}."
    watches = [line for line in index.requests if line.verb == "watch" and line.object_id[:2] == change.object_id[:2]]
    # A watch of this one object that begins later is that of the wait itself.
    watches = [watch for watch in watches if not (watch.name and watch.time > change.time)]
    nearest = sorted(watches, key=lambda watch: abs(watch.time - change.time))
    others = listed(_describe_watch(watch, change) for watch in nearest)
    if ended := sum(line.ended and line.time < change.time for line in deliveries):
        others += f" ({ended} had ended before the change)"
    return f"No watch received {noun}{f'; {others.lstrip()}' if others else ''}."


def _watcher(line: Line) -> str:
    """Return who is behind a watch. It has no field manager, and its program may be only the name of a library."""
    if line.user.startswith(SERVICE_ACCOUNT):
        return f"{program_of(line)} ({line.user.removeprefix(SERVICE_ACCOUNT)})"
    return program_of(line)


def _describe_watch(watch: Request, change: ChangeLine) -> str:
    """Return the scope of a watch, and whether it began after a change."""
    scope = f" {watch.name}" if watch.name else ""
    scope += f" in {watch.namespace}" if watch.namespace else ""
    if watch.code >= 400:
        return f"a watch{scope} by {_watcher(watch)} got {watch.code}"
    scope += "" if watch.name else _selectors(watch)
    moment = "afterwards" if watch.time > change.time else "earlier"
    return f"{_watcher(watch)} began to watch{scope} {moment}"
