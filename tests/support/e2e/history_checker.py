"""Checks that the responses and watch events that clients saw fit one sequence of writes.

Revisions give the order of that sequence, so no search is needed. Every write is conditional, and is identified by the
state that it replaces and not by its value, which another client may have written too.
"""

import math
from bisect import bisect_left, bisect_right
from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import accumulate, pairwise
from typing import Final, NamedTuple

EVENT_VERBS: Final = {"ADDED": "create", "MODIFIED": "update", "DELETED": "delete"}


class State(NamedTuple):
    """An object's value and resourceVersion."""

    value: int
    revision: int


class Event(NamedTuple):
    """A watch event."""

    type: str
    name: str
    value: int
    revision: int


class Write(NamedTuple):
    """A create, update or delete. ``base`` is the resourceVersion that it requires, and a delete has no value."""

    verb: str
    name: str
    base: int = 0
    value: int | None = None


@dataclass(frozen=True)
class Operation:
    """A request, sent at the time ``invoked``, and the response that arrived at ``completed``.

    ``request`` is a `Write`, the name of an object to get, or None for a list. ``code`` is None if the outcome is
    unknown. ``revision`` and ``objects`` are the response's resourceVersion and content, where it has them.
    """

    request: Write | str | None
    invoked: int
    completed: int
    code: int | None
    revision: int = 0
    objects: Mapping[str, State] = field(default_factory=dict)

    @property
    def acknowledged(self) -> bool:
        """Whether this is a write that the server reported as successful."""
        return isinstance(self.request, Write) and self.code in (200, 201)


def find_violations(operations: Sequence[Operation], watches: Sequence[Sequence[Event]]) -> list[str]:
    """Describe each inconsistency in a history. The watches must cover it from an empty collection to the end."""
    if violations := list(_check_watches(watches)):
        return violations
    log = _Log(watches[0])
    return [*_check_writes(operations, log), *_check_responses(operations, log)]


def _check_watches(watches: Sequence[Sequence[Event]]) -> Iterator[str]:
    everything = {event for events in watches for event in events}
    for number, events in enumerate(watches):
        for earlier, later in pairwise(events):
            if later.revision <= earlier.revision:
                yield f"watch {number} is out of order: {later} follows {earlier}"
        if missing := everything.difference(events):
            yield f"watch {number} has a gap: it lacks {sorted(missing)}"


class _Log:
    """The sequence of writes according to a watch."""

    def __init__(self, events: Sequence[Event]) -> None:
        self.writes: dict[Write, list[int]] = defaultdict(list)
        """The revisions at which each write took effect."""
        self._states: dict[str, list[tuple[int, State | None]]] = defaultdict(lambda: [(0, None)])
        for kind, name, value, revision in events:
            previous, deleted = self._states[name][-1][1], kind == "DELETED"
            write = Write(EVENT_VERBS[kind], name, previous.revision if previous else 0, None if deleted else value)
            self.writes[write].append(revision)
            self._states[name].append((revision, None if deleted else State(value, revision)))

    def states(self, name: str, first: float, last: float) -> list[State | None]:
        """Return the states that an object had from revision ``first`` to ``last``. None means that it was absent."""
        states = self._states[name]
        start, end = (bisect_right(states, revision, key=lambda each: each[0]) for revision in (first, last))
        return [state for _, state in states[start - 1 : end]] if first <= last else []

    def objects(self, revision: int) -> dict[str, State]:
        """Return the objects that existed at a revision."""
        return {name: state for name in self._states if (state := self.states(name, revision, revision)[0])}


def _check_writes(operations: Sequence[Operation], log: _Log) -> Iterator[str]:
    acknowledged = [operation for operation in operations if operation.acknowledged]
    for (name, base), count in Counter((each.request.name, each.request.base) for each in acknowledged).items():
        if base and count > 1:
            yield f"{count} writes to {name} succeeded from resourceVersion {base}"
    for revision, count in Counter(each.revision for each in acknowledged).items():
        if revision and count > 1:
            yield f"{count} writes were given resourceVersion {revision}"
    for operation in acknowledged:
        revisions = log.writes.get(operation.request, [])
        if not revisions or operation.revision not in (0, *revisions):
            yield f"an acknowledged write has no event: {operation}"
    possible = Counter(each.request for each in operations if each.acknowledged or each.code is None)
    for write, revisions in log.writes.items():
        if len(revisions) > possible[write]:
            yield f"{write} took effect at {revisions}, but was rejected, repeated or never sent"


def _revision_of(operation: Operation, log: _Log) -> int:
    """Return a revision that had been reached when an operation completed."""
    if operation.acknowledged and not operation.revision:  # the response to a delete has none
        return min(log.writes.get(operation.request, [0]))
    return operation.revision


def _check_responses(operations: Sequence[Operation], log: _Log) -> Iterator[str]:
    """Check that each response was true at some revision between its request and its arrival."""
    known = [operation for operation in operations if operation.code is not None]
    seen = sorted((each.completed, _revision_of(each, log)) for each in known)
    newest_seen = list(accumulate((revision for _, revision in seen), max, initial=0))
    written = sorted((each.invoked, _revision_of(each, log) or math.inf) for each in known if each.acknowledged)
    next_written = list(accumulate((revision for _, revision in reversed(written)), min, initial=math.inf))[::-1]
    for operation in known:
        first = newest_seen[bisect_left(seen, (operation.invoked,))]
        last = next_written[bisect_left(written, (operation.completed,))] - 1
        if not _is_true_between(operation, log, first, last):
            yield f"a response was not true at any revision from {first} to {last}: {operation}"


def _is_true_between(operation: Operation, log: _Log, first: int, last: float) -> bool:
    request = operation.request
    if request is None:
        return first <= operation.revision <= last and operation.objects == log.objects(operation.revision)
    if isinstance(request, str):
        return operation.objects.get(request) in log.states(request, first, last)
    if operation.acknowledged:
        return first < _revision_of(operation, log) <= last
    states = log.states(request.name, first, last)
    return None in states if operation.code == 404 else any(each and each.revision != request.base for each in states)
