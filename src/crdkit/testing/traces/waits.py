"""Finds the periods in which a client waited in vain for an object or a list, and the object that it read last.

The server is not told what a test expects, and only the wait methods of the test server record a wait themselves. Any
other client waits if it watches one object, or *polls*: it reads at regular intervals, and does no work in between.

A client that watches a collection is a *controller*, and does not wait. But under envtest, the test has the name of
the operator. So the writes of a controller end a poll only if they edit its object, or are in step with its reads.
"""

from bisect import bisect_right
from collections import Counter
from collections.abc import Hashable, Iterator, Sequence
from itertools import accumulate, pairwise
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apiserver.trace.entries import Origin
from crdkit.apiserver.trace.lines import ChangeLine, Delivery, Line, Request, Wait
from crdkit.testing.traces.facts import SERVICE_ACCOUNT
from crdkit.testing.traces.index import TIME, WRITE_VERBS, Index
from crdkit.testing.traces.reading import Section

_MIN_READS: Final = 3
_MIN_SECONDS: Final = 0.8
"""The shortest wait, and the shortest pause that ends one. Gomega's Eventually gives up after a second by default."""
MAX_SHOWN: Final = 3
"""How many waits or last reads a summary has."""
_MAX_VARIATION: Final = 1.5
"""The factor by which two intervals of a poll may differ."""
_MIN_REGULAR: Final = 1 / 2
"""The share of a poll's reads that have its usual interval. A poll can read its object twice in each round."""
_MIN_IN_STEP: Final = 2 / 3
"""The share of a reconciliation's reads that come with writes. A loop with its own pace reaches at most a half."""
_NEAR: Final = 1 / 4
"""Two things come together if at most this share of an interval, or else of the shortest wait, lies between them."""
_MOMENT: Final = _NEAR * _MIN_SECONDS


class Period(NamedTuple):
    """A wait or a single read, in Unix seconds. ``target`` is its last line, which names an object or else a list."""

    source: Index
    target: Request | Delivery | Wait
    start: float
    end: float
    reads: int = 0
    next_change: ChangeLine | None = None
    """The edit or the deletion that has ended a poll, or the first change after a single read."""

    @property
    def seconds(self) -> float:
        """The length of the wait in seconds."""
        return self.end - self.start

    @property
    def is_wait(self) -> bool:
        """Whether this is more than a single read."""
        return self.reads != 1

    @property
    def has_failed(self) -> bool:
        """Whether this is a call of a wait method that has failed."""
        return isinstance(self.target, Wait) and self.target.failed

    @property
    def precedes_deletion(self) -> bool:
        """Whether the next change of the object is its deletion by the same client, as when a test cleans up."""
        return _is_deletion_by(self.next_change, self.target)

    @property
    def has_failed_read(self) -> bool:
        """Whether the last read was rejected, as it is for an object that does not exist."""
        return isinstance(self.target, Request) and self.target.code >= 400


def find(section: Section) -> list[Period]:
    """Return the waits in a section, the longest first."""
    return sorted(Clients(Index(section)).waits(), key=lambda period: -period.seconds)


def is_edit_by(change: ChangeLine, client: Request | Delivery | Wait) -> bool:
    """Return whether a change is a write by the client of another line, other than one of the status."""
    return change.subresource != "status" and is_same_client(change, client)


def _is_deletion_by(change: ChangeLine | None, read: Request | Delivery | Wait) -> bool:
    return change is not None and change.verb == "delete" and is_same_client(change, read)


def is_same_client(first: Line, second: Line) -> bool:
    """Return whether two lines come from one program with one user, or both from the test's own methods."""
    return _client_of(first) == _client_of(second)


def _client_of(line: Line) -> tuple[str, str]:
    """Return the user and the program of a line. A change has only a field manager, which is often the same."""
    if isinstance(line, Wait) or line.origin == Origin.TEST:
        return "", Origin.TEST
    return line.user, line.client if isinstance(line, Request | Delivery) else line.manager


class Clients:
    """What the clients of a section have read and written. A ServiceAccount is an operator and not a test."""

    def __init__(self, index: Index) -> None:
        self._index = index
        by_verb = grouped(filter(_may_be_of_test, index.requests), lambda request: request.verb)
        watches = by_verb.get("watch", [])
        # A watch that is older than the section has no request in it.
        self._controllers = {_client_of(line) for line in (*watches, *index.section.deliveries) if not line.name}
        self._watches = grouped(watches, lambda watch: (_client_of(watch), watch.object_id[:3]))
        writes: list[Line] = [request for verb in WRITE_VERBS for request in by_verb.get(verb, ())]
        writes += filter(_may_be_of_test, index.changes)
        self._writes = grouped(sorted(writes, key=TIME), _client_of)
        all_reads = sorted([*by_verb.get("get", ()), *by_verb.get("list", ())], key=TIME)
        series = grouped(_without_lookups_of_namespaces(all_reads), _reader_and_target)
        self._series = [own for reads in series.values() if (own := self._without_starts_of_watches(reads))]
        # The read with which kubectl wait begins is no part of a poll, but it can be the last read.
        self._last_named = [reads[-1] for reads in series.values() if reads[-1].verb == "get"]

    def waits(self) -> Iterator[Period]:
        """Yield the wait methods that have failed, the watches of one object, and the polls that got no result."""
        section = self._index.section
        watches = [line for line in section.deliveries if line.ended and line.name and line.seconds >= _MIN_SECONDS]
        watches = [watch for watch in watches if not self._ends_with_first_change(watch)]
        lines: list[Wait | Delivery] = [wait for wait in section.waits if wait.failed]
        lines += (line for line in watches if _may_be_of_test(line) and not self._is_of_controller(line))
        yield from (Period(self._index, line, line.time - line.seconds, line.time) for line in lines)
        for reads in self._series:
            for run in filter(_is_long, _runs(reads)):
                yield from self._polls(run)

    def last_reads(self) -> list[Period]:
        """Return the last read of the test's own methods, and those of other clients that came later."""
        reads: list[Request | Wait] = [reads[-1] for reads in self._series]
        reads += (wait for wait in self._index.section.waits if wait.verb)
        by_test = grouped(sorted(reads, key=TIME), lambda read: _client_of(read)[1] == Origin.TEST)
        found = [by_test[is_test][-1] for is_test in (True, False) if is_test in by_test]
        # An operator in the test's process can read after it, so the earlier read stays if it is of one object.
        found = found[:1] if found and found[-1].time < found[0].time else found
        # An operator's watch of its configuration begins like kubectl wait, so other clients' objects stay beside it.
        later = sorted((named for named in self._last_named if all(read.time < named.time for read in found)), key=TIME)
        by_client = {_client_of(read): read for read in (*found, *later)}
        by_rank = sorted(by_client.values(), key=lambda read: (_client_of(read)[1] == Origin.TEST, read.time))
        found = sorted(by_rank[-MAX_SHOWN:], key=TIME)
        asserted = self._before_cleanup(found[-1]) if found else None
        found = [asserted, *found[1 - MAX_SHOWN :]] if asserted else found
        distinct = {read.object_id: read for read in found if read.name or read is found[-1] or read is asserted}
        return [
            Period(self._index, read, read.time, read.time, 1, self._index.next_change(read.object_id, read.time))
            for read in distinct.values()
            # A controller looks for objects before it creates them, and a fact has each 404.
            if not (isinstance(read, Request) and read.code >= 400 and _client_of(read) in self._controllers)
        ]

    def _before_cleanup(self, last: Request | Wait) -> Request | None:
        """Return a client's last read before its cleanup, if its ``last`` read is part of one.

        A cleanup reads an object once, deletes it, and may read it until it is gone. The failed assertion is earlier.
        """
        own = (read for reads in self._series if is_same_client(reads[0], last) for read in reads)
        looked_up = set()
        for position, read in enumerate(sorted(own, key=TIME, reverse=True)):
            earlier = _between(self._index.histories.get(read.object_id, []), 0, read.time)
            ends = [change for change in earlier if change.verb in ("create", "delete")]
            if ends and _is_deletion_by(ends[-1], read):
                continue
            following = self._index.next_change(read.object_id, read.time)
            if read.object_id in looked_up or not _is_deletion_by(following, read):
                return read if position else None
            looked_up.add(read.object_id)
        return None

    def _is_of_controller(self, watch: Delivery) -> bool:
        """Return whether a watch of one object may be a controller's, such as that of its configuration.

        It is the test's if it was closed just before the test failed, while the controller went on watching.
        """
        section = self._index.section
        if _client_of(watch) not in self._controllers:
            return False
        stops = (line for line in section.deliveries if line.ended and not line.name)
        recent = section.end - _MIN_SECONDS
        return not section.failed or watch.time < recent or any(line.time >= recent for line in stops)

    def _ends_with_first_change(self, watch: Delivery) -> bool:
        """Return whether a watch was closed as soon as its object had changed, as when a wait succeeds."""
        changes = _between(self._index.histories.get(watch.object_id, []), watch.time - watch.seconds, watch.time)
        return bool(changes) and watch.time - changes[0].time < _MOMENT

    def _without_starts_of_watches(self, reads: Sequence[Request]) -> Sequence[Request]:
        """Return some reads of one target, without the last one before each watch of it. That is its first state."""
        first = reads[0]
        watches = self._watches.get((_client_of(first), first.object_id[:3]), ())
        starts = {bisect_right(reads, watch.time, key=TIME) - 1 for watch in watches if watch.name == first.name}
        return [read for position, read in enumerate(reads) if position not in starts] if starts else reads

    def _polls(self, run: Sequence[Request]) -> Iterator[Period]:
        """Yield the waits in a run of reads, which can go on after a timeout while the test cleans up."""
        index, read = self._index, run[0]
        writes = _between(self._writes.get(_client_of(read), []), read.time, run[-1].time)
        is_controller = _client_of(read) in self._controllers
        if is_controller:
            ends = self._edits(read, writes)
        else:  # KUTTL and Chainsaw run several tests at once, each in its own namespace.
            ends = [write for write in writes if read.namespace == write.namespace or _is_for(write, read)]
        history = index.histories.get(read.object_id, []) if read.name else index.changes_of_list(read)
        if read.name:  # A client that goes on reading after a deletion has not waited for that.
            deletions = (
                change for change in _between(history, read.time, run[-2].time) if change.operation == "delete"
            )
            ends = sorted([*ends, *deletions], key=TIME)
        for position, reads in grouped(run, lambda read: bisect_right(ends, read.time, key=TIME)).items():
            if not (_is_long(reads) and _is_regular(reads)) or (is_controller and _is_in_step(reads, writes)):
                continue
            if not _ends_with_change(reads, history):
                has_edit = position < len(ends) and _is_for(ends[position], read)
                edit = index.next_change(ends[position].object_id, reads[-1].time) if has_edit else None
                yield Period(index, reads[-1], reads[0].time, reads[-1].time, _count(reads), edit)

    def _edits(self, read: Request, writes: Sequence[Line]) -> list[Line]:
        """Return the edits of a read's target that may be the steps of a test. One that recurs is a loop."""

        def likeness(change: ChangeLine) -> Hashable:
            return change.operation, tuple(self._index.changed_paths(change))

        changes = (write for write in writes if isinstance(write, ChangeLine) and write.subresource != "status")
        edits = [change for change in changes if _is_for(change, read) and (read.name or change.verb == "delete")]
        counts = Counter(map(likeness, edits))
        return [edit for edit in edits if edit.operation != "update" or counts[likeness(edit)] < _MIN_READS]


def _may_be_of_test(line: Line) -> bool:
    # Leader election polls its Lease.
    is_other = line.resource in ("", "leases") or line.origin in (Origin.SERVER, Origin.UNAUTHENTICATED)
    return not is_other and not line.user.startswith(SERVICE_ACCOUNT)


def _without_lookups_of_namespaces(reads: Sequence[Request]) -> Iterator[Request]:
    """Yield some reads in order, except those of namespaces that only serve a read of an object in one.

    kubectl reads the namespace after a 404, to say which of the two is missing. A test lists them to look into each.
    """
    inside = grouped((read for read in reads if read.resource != "namespaces" and read.namespace), _client_of)
    for read in reads:
        is_lookup = False
        if read.resource == "namespaces" and read.code < 400:
            own = inside.get(_client_of(read), [])
            if read.name:
                earlier = _between(own, read.time - _MOMENT, read.time)
                is_lookup = any(other.code == 404 and other.namespace == read.name for other in earlier)
            else:
                is_lookup = bool(_between(own, read.time, read.time + _MOMENT))
        if not is_lookup:
            yield read


def _reader_and_target(request: Request) -> tuple[str, ...]:
    target = request.group, request.resource, request.namespace, request.name
    return request.user, request.client, *target, request.label_selector, request.field_selector


def _is_for(write: Line, read: Request) -> bool:
    """Return whether a write is for the object of a read, or for one that may be in its list."""
    is_in_scope = read.namespace in ("", write.namespace) and read.name in ("", write.name)
    return is_in_scope and write.object_id[:2] == read.object_id[:2]


def _between[L: Line](lines: Sequence[L], start: float, end: float) -> Sequence[L]:
    return lines[bisect_right(lines, start, key=TIME) : bisect_right(lines, end, key=TIME)]


def _count(reads: Sequence[Request]) -> int:
    return 1 + sum(read.count for read in reads[1:])


def _is_long(reads: Sequence[Request]) -> bool:
    return reads[-1].time - reads[0].time >= _MIN_SECONDS and _count(reads) >= _MIN_READS


def _intervals(reads: Sequence[Request]) -> list[float]:
    return [(later.time - earlier.time) / max(later.count, 1) for earlier, later in pairwise(reads)]


def _are_similar(first: float, second: float) -> bool:
    return first <= second * _MAX_VARIATION and second <= first * _MAX_VARIATION


def _runs(reads: Sequence[Request]) -> Iterator[Sequence[Request]]:
    """Split the reads of one target by one client at each pause, unless it is the usual one at that time."""
    intervals = _intervals(reads)
    start = 0
    for position, interval in enumerate(intervals):
        if interval <= _MIN_SECONDS:
            continue
        # One round of a poll can have several reads, but fewer than a poll of their own.
        before = intervals[max(position + 1 - _MIN_READS, 0) : position]
        neighbors = before + intervals[position + 1 : position + _MIN_READS]
        if not any(_are_similar(other, interval) for other in neighbors):
            yield reads[start : position + 1]
            start = position + 1
    yield reads[start:]


def _is_regular(reads: Sequence[Request]) -> bool:
    """Return whether enough of the reads have the interval that takes most of the time. Retries and bursts do not."""
    pairs = sorted(zip(_intervals(reads), (read.count for read in reads[1:]), strict=True))
    totals = list(accumulate(interval * count for interval, count in pairs))
    usual = pairs[bisect_right(totals, totals[-1] / 2)][0]
    count = sum(count for interval, count in pairs if _are_similar(interval, usual))
    return count + 1 >= max(_MIN_READS, _count(reads) * _MIN_REGULAR)


def _is_in_step(reads: Sequence[Request], writes: Sequence[Line]) -> bool:
    """Return whether most reads come together with writes, and with pauses between, as those of a reconciliation do."""
    count = 0
    for earlier, later in pairwise(reads):
        margin = (later.time - earlier.time) * _NEAR
        has_pause = not _between(writes, earlier.time + margin, later.time - margin)
        count += has_pause and bool(_between(writes, earlier.time, later.time))
    return count >= _MIN_IN_STEP * (len(reads) - 1)


def _ends_with_change(reads: Sequence[Request], changes: Sequence[ChangeLine]) -> bool:
    """Return whether only the last of the last few reads saw a change, as when a wait succeeds."""
    seen = [bisect_right(changes, read.time, key=TIME) for read in reads[-_MIN_READS - 1 :]]
    return seen[0] == seen[-2] < seen[-1]
