"""Finds the periods in which a client waited for an object or a list.

The server is not told what a test expects, but a test that times out has usually been reading one object for a long
time. Only the wait methods of the test server record a wait themselves.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Iterator, Sequence
from itertools import pairwise
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apimachinery.meta.values import string_at
from crdkit.apiserver.trace.entries import Origin
from crdkit.apiserver.trace.lines import ChangeLine, Delivery, Request, Wait
from crdkit.testing.traces.facts import SERVICE_ACCOUNT
from crdkit.testing.traces.index import PERIODIC, TIME, Index
from crdkit.testing.traces.reading import Section

_MIN_READS: Final = 3
_MIN_SECONDS: Final = 0.8
"""Gomega's Eventually gives up after one second by default."""
_MIN_SECONDS_UNTIL_CHANGE: Final = 3.0
"""A client that waits for a deletion while it cleans up sees a change within about two seconds."""
_NAMESPACE_SECONDS: Final = 8.0
"""The namespace controller takes five seconds even for an empty Namespace."""
_MAX_PAUSE_SECONDS: Final = 2.0
"""A longer pause between two reads ends a wait, unless the client always reads at that interval."""
_INTERVAL_TOLERANCE: Final = 0.2
_MIN_SHARE_OF_RUN: Final = 0.2
"""If no edit is followed by this share of the reads, the edits are a loop and not the steps of a test."""


class Period(NamedTuple):
    """A wait, in Unix seconds. ``target`` is its last line, which names an object or else a list."""

    source: Index
    target: Request | Delivery | Wait
    start: float
    end: float
    reads: int = 0
    next_change: ChangeLine | None = None
    """The edit or the deletion that has ended the period, if the client went on reading."""
    saw_change: bool = False
    """Whether the client stopped reading when it saw a change, or went on until the ``next_change``."""

    @property
    def seconds(self) -> float:
        """The length of the wait in seconds."""
        return self.end - self.start

    @property
    def has_failed(self) -> bool:
        """Whether this is a call of a wait method that has failed."""
        return isinstance(self.target, Wait) and self.target.failed

    @property
    def has_failed_read(self) -> bool:
        """Whether the last read was rejected, as it is for an object that does not exist."""
        return isinstance(self.target, Request) and self.target.code >= 400

    @property
    def is_by_service_account(self) -> bool:
        """Whether the client is a ServiceAccount, which is usually an operator and not a test."""
        return self.target.user.startswith(SERVICE_ACCOUNT)


def find(section: Section) -> list[Period]:
    """Return the waits in a section, the longest first."""
    return sorted(periods(Index(section)), key=lambda period: -period.seconds)


def periods(index: Index) -> Iterator[Period]:
    """Yield the calls of wait methods, the watches of one object, and the repeated reads that took some time."""
    section = index.section
    watches = [line for line in section.deliveries if line.ended and line.name and line.resource not in PERIODIC]
    lines: list[Wait | Delivery] = [*section.waits, *watches]
    for line in lines:
        period = Period(index, line, line.time - line.seconds, line.time)
        if period.has_failed or period.seconds >= _MIN_SECONDS:
            yield period
    reads = filter(_is_read, index.requests)
    for series in grouped(reads, _reader_and_target).values():
        for run in _runs(series):
            if _is_long(run):
                yield from (period for period in _periods_in(run, index) if not _is_cleanup(period))


def _is_read(request: Request) -> bool:
    # Leader election polls its Lease.
    is_other = request.resource == "leases" or request.origin == Origin.UNAUTHENTICATED
    return request.verb in ("get", "list") and bool(request.resource) and not is_other


def _reader_and_target(request: Request) -> tuple[str, ...]:
    target = request.group, request.resource, request.namespace, request.name
    return request.user, request.client, *target, request.label_selector, request.field_selector


def _is_long(reads: Sequence[Request]) -> bool:
    return _duration(reads) >= _MIN_SECONDS and _count(reads) >= _MIN_READS


def _count(reads: Sequence[Request]) -> int:
    return 1 + sum(read.count for read in reads[1:])


def _runs(reads: Sequence[Request]) -> Iterator[Sequence[Request]]:
    """Split the reads of one target by one client at each pause."""
    intervals = [(later.time - earlier.time) / max(later.count, 1) for earlier, later in pairwise(reads)]
    start = 0
    for position, interval in enumerate(intervals):
        if interval <= _MAX_PAUSE_SECONDS:
            continue
        neighbors = intervals[max(position - 1, 0) : position] + intervals[position + 1 : position + 2]
        if not any(abs(other - interval) <= interval * _INTERVAL_TOLERANCE for other in neighbors):
            yield reads[start : position + 1]
            start = position + 1
    yield reads[start:]


def _periods_in(run: Sequence[Request], index: Index) -> Iterator[Period]:
    """Yield the waits in a run of reads. A deletion ends one, and so does an edit by the reader itself.

    The run can go on after a timeout, when the test cleans up or the next one begins. Their writes explain nothing.
    """
    read = run[0]
    history = index.histories.get(read.object_id, []) if read.name else index.deletions.get(read.object_id[:3], [])
    during = history[bisect_right(history, read.time, key=TIME) : bisect_right(history, run[-1].time, key=TIME)]
    ends = [change for change in during if change.operation == "delete" or is_edit_by(change, read)]
    parts = _split(run, ends)
    if max(map(_duration, parts.values())) < _duration(run) * _MIN_SHARE_OF_RUN:
        # Under envtest, an operator that fights over an object has the name of the test.
        ends = [change for change in ends if change.operation == "delete" and read.name]
        parts = _split(run, ends)
    for position, reads in parts.items():
        next_change = ends[position] if position < len(ends) else None
        saw_change = next_change is not None or _ends_with_change(reads, during)
        if _is_long(reads) and (not saw_change or _duration(reads) >= _MIN_SECONDS_UNTIL_CHANGE):
            yield Period(index, reads[-1], reads[0].time, reads[-1].time, _count(reads), next_change, saw_change)


def is_edit_by(change: ChangeLine, client: Request | Delivery | Wait) -> bool:
    """Return whether a change is a write by the client of another line, other than one of the status."""
    if change.subresource == "status":
        return False
    if isinstance(client, Wait) or client.origin == Origin.TEST:
        return change.origin == Origin.TEST
    return (change.user, change.manager) == (client.user, client.client)


def _split(run: Sequence[Request], changes: Sequence[ChangeLine]) -> dict[int, list[Request]]:
    """Group some reads by the number of changes before them."""
    return grouped(run, lambda read: bisect_right(changes, read.time, key=TIME)) if changes else {0: list(run)}


def _duration(reads: Sequence[Request]) -> float:
    return reads[-1].time - reads[0].time


def _ends_with_change(reads: Sequence[Request], changes: Sequence[ChangeLine]) -> bool:
    """Return whether only the last of the last few reads saw a change, as when a wait succeeds."""
    seen = [bisect_right(changes, read.time, key=TIME) for read in reads[-4:]]
    return len(seen) > 1 and seen[0] == seen[-2] < seen[-1]


def _is_cleanup(period: Period) -> bool:
    """Return whether a wait was for a deleted Namespace that went away as usual, as after each test of KUTTL."""
    object_id = period.target.object_id
    if object_id.resource != "namespaces":
        return False
    is_terminating = bool(string_at(period.source.state(object_id, period.end), "metadata", "deletionTimestamp"))
    return is_terminating and (period.next_change is not None or period.seconds < _NAMESPACE_SECONDS)
