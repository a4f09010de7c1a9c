"""`Trace`, which collects the entries about one server."""

import asyncio
import time
from collections.abc import Callable, Iterable, Sequence
from itertools import takewhile
from typing import Final, NamedTuple, cast

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import Json
from crdkit.apimachinery.scheme.kinds import SECRET, find_kind
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.types import Event, Revision
from crdkit.apiserver.trace import retention
from crdkit.apiserver.trace.decisions import current_effects, current_reason
from crdkit.apiserver.trace.entries import (
    AnyEntry,
    Category,
    ChangeEntry,
    Delivery,
    Note,
    Origin,
    RequestEntry,
    Subject,
    Watcher,
)
from crdkit.apiserver.trace.retention import Archive, Kept, Window
from crdkit.apiserver.trace.secrets import SecretValues

OBJECTS: Final = "/registry/"
INTERNAL: Final = "/registry/crdkit/"
"""The prefix of the server's own records, such as its signing key, which no client sees."""
DELIVERY_SECONDS: Final = 0.2
"""How long a `Delivery` takes further revisions. An entry for each event would add much to the cost of a write."""
_MAX_DELIVERED: Final = 100
_SERVICE: Final = find_kind("v1", "Service")
_MAX_HASHES: Final = 200_000


class TraceOverflow(RuntimeError):
    """The trace has reached its memory limit and discarded old requests, so results would be incomplete."""


class Excerpt(NamedTuple):
    """The entries that a trace still has for some period, in order. It lacks ``omitted`` others altogether."""

    entries: Sequence[Kept]
    omitted: int


class Trace:
    """The requests, changes and notes of a server, in bounded memory. Use it only on the server's event loop.

    Without ``keeps_entries``, it only passes requests and notes to its listeners, as the access log needs.
    """

    def __init__(self, *, keeps_entries: bool = True) -> None:
        self.keeps_entries = keeps_entries
        self.listeners: list[Callable[[AnyEntry], object]] = []
        """The functions that get each new entry. They must not block or raise. A change gets its writer later."""
        self.secrets = SecretValues()
        self.next_number = 0
        self.closing_lines: Sequence[bytes] = ()
        """The finished lines that a file of this trace gets before its last one."""
        self.has_tried_file = asyncio.Event()
        """Set once the server has begun the file of this trace, or has failed to."""
        self.has_lost_file = False
        """Whether the server has given up writing the file of this trace."""
        self._test_number: int | None = None
        """The number of the first entry of the current test."""
        self._checkpoint_number = 0
        self.clear()

    def clear(self) -> None:
        """Discard all entries."""
        # The clients' requests have their own window, so that a busy simulation cannot make `requests` incomplete.
        self._requests = Window()
        self._others = Window()
        self._archive = Archive()
        self._unclaimed: dict[Revision, ChangeEntry] = {}
        self._deleted: set[int] = set()
        """The hashes of the keys of deleted objects."""
        self._first_rejections: dict[int, float] = {}
        """When each request was first rejected, by the hash of `_likeness`."""
        self.first_request = self.next_number
        """The number of the first entry since the requests were last cleared."""
        self._first_open = self.next_number

    def follow(self, cache: Cache, tokens: Iterable[str]) -> None:
        """Add an entry for each change of an object from now on. ``tokens`` are the server's static tokens."""
        self.secrets = SecretValues(tokens)
        if self.keeps_entries:
            self.secrets.publish()
            self.clear()
            self._add_secrets(cache)
            cache.subscribe(OBJECTS, self._on_event)

    def begin_test(self, cache: Cache, first_number: int) -> None:
        """Mark the entry with which a test begins. No `reset` forgets a Secret that exists during the test."""
        self._test_number = first_number
        self.secrets.mark()
        self._add_secrets(cache)
        self._first_open = self.next_number

    def checkpoint(self) -> None:
        """Mark the state to which the server returns at a `reset`."""
        self._checkpoint_number = self.next_number

    def reset(self, cache: Cache) -> None:
        """Discard all entries, except those with which the current test has built the server's checkpoint."""
        setup = []
        omitted = 0
        if self._test_number is not None and self._test_number < self._checkpoint_number:
            entries, omitted = self.excerpt(self._test_number)
            setup = [kept for kept in entries if kept.entry.number < self._checkpoint_number]
        self.clear()
        for kept in setup:
            self._keep(kept.entry)
        self._archive.omitted += omitted + sum(kept.repeats for kept in setup)
        # A reset can end a test whose error is yet to be printed. So only the values before that test are forgotten.
        if self._test_number is not None or self.secrets.has_additions:
            self.secrets.forget_earlier()
        self._add_secrets(cache)
        if self._test_number is None:
            self.secrets.mark()
        self.add(Note(Category.RESET, "the server was reset"))

    def _add_secrets(self, cache: Cache) -> None:
        for entry in cache.list(SECRET.prefix).entries:
            self.secrets.add_secret(json.decode(entry.value))

    def _on_event(self, event: Event) -> None:
        if event.key.startswith(INTERNAL):
            return
        if event.value and event.key.startswith(SECRET.prefix):
            self.secrets.add_secret(json.decode(event.value))
        if event.previous is None:
            self.secrets.add_name(event.key, is_host=event.key.startswith(_SERVICE.prefix))
        if not event.value and len(self._deleted) < _MAX_HASHES:
            self._deleted.add(hash(event.key))
        change = self._unclaimed[event.revision] = ChangeEntry(event)
        self.add(change)

    def add_unstored(self, kind: Json, content: Json) -> None:
        """Take note of an object or a patch that was rejected or is yet to be sent. Messages may quote it."""
        if self.keeps_entries and kind == SECRET.kind:
            self.secrets.add_secret(content, is_stored=False)

    def claim(self, revision: Revision, subject: Subject) -> None:
        """Attribute the change with a revision to the current request, and give it the current reason."""
        if (change := self._unclaimed.pop(revision, None)) is None:
            return
        change.reason = current_reason.get()
        if effects := current_effects.get():
            change.writer = effects.writer
            effects.revisions.append(revision)
        change.subject = subject

    def add(self, entry: AnyEntry) -> None:
        """Add an entry, which gets the next number and the current time."""
        entry.number = self.next_number
        entry.time = time.time()
        self.next_number += 1
        if self.keeps_entries:
            self._keep(entry)
        for listener in self.listeners:
            listener(entry)

    def _keep(self, entry: AnyEntry) -> None:
        origin = entry.origin if isinstance(entry, RequestEntry) else Origin.SERVER
        if origin is Origin.UNAUTHENTICATED:
            self._archive.add(entry)
            return
        if isinstance(entry, RequestEntry) and entry.code >= 400 and len(self._first_rejections) < _MAX_HASHES:
            self._first_rejections.setdefault(_likeness(entry), entry.time)
        # A test that polls with the methods of its server must not make `requests` incomplete either.
        is_own_read = origin is Origin.TEST and isinstance(entry, RequestEntry) and entry.is_successful_read
        window = self._others if origin is Origin.SERVER or is_own_read else self._requests
        for removed in window.add(entry):
            if isinstance(removed, ChangeEntry):
                self._unclaimed.pop(removed.event.revision, None)
            self._archive.add(removed)

    def is_open(self, delivery: Delivery) -> bool:
        """Return whether a delivery can take another revision. It must be recent, and unseen by any reader."""
        if delivery.number < self._first_open or len(delivery.revisions) >= _MAX_DELIVERED:
            return False
        return 0 <= time.time() - delivery.time < DELIVERY_SECONDS

    def excerpt(self, first_number: int = 0) -> Excerpt:
        """Return the entries that are kept, from the one with some number on."""
        self._first_open = self.next_number
        selected = self._latest(lambda entry: entry.number >= first_number)
        selected.sort(key=lambda kept: kept.entry.number)
        is_complete = len(selected) == self.next_number - first_number
        return Excerpt(selected, 0 if is_complete else self._archive.omitted)

    def number_at(self, time: float) -> int:
        """Return the number of the first entry that is kept from a time in Unix seconds on."""
        return min(
            (kept.entry.number for kept in self._latest(lambda entry: entry.time >= time)), default=self.next_number
        )

    def _latest(self, is_recent: Callable[[AnyEntry], bool]) -> list[Kept]:
        """Return the recent entries in any order, without looking at the others, of which a suite has many."""
        windows = (takewhile(is_recent, reversed(window.entries)) for window in (self._requests, self._others))
        found = [Kept(entry) for entries in windows for entry in entries]
        if self._archive.newest and is_recent(self._archive.newest):
            found += (kept for kept in self._archive if is_recent(kept.entry))
        return found

    def changes(self, prefix: str) -> list[ChangeEntry]:
        """Return the changes that are kept for the storage keys with a prefix, oldest first."""
        entries = [*(kept.entry for kept in self._archive), *self._others.entries]
        changes = [entry for entry in entries if isinstance(entry, ChangeEntry) and entry.event.key.startswith(prefix)]
        return sorted(changes, key=lambda change: change.number)

    def first_rejection(self, request: RequestEntry) -> float:
        """Return when a request like a rejected one first got that response, in Unix seconds."""
        return self._first_rejections.get(_likeness(request), request.time)

    def may_have_deleted(self, key: str) -> bool:
        """Return whether an object at a storage key has been deleted. After too many deletions, this is always true."""
        return hash(key) in self._deleted or len(self._deleted) >= _MAX_HASHES

    def latest_requests(self) -> list[RequestEntry]:
        """Return the requests of clients and tests since `forget_requests` that are still kept. This is thread-safe."""
        return [request for request in self.kept_requests() if request.number >= self.first_request]

    def kept_requests(self) -> list[RequestEntry]:
        """Return the latest requests of clients and tests, also from before `forget_requests`. This is thread-safe."""
        return cast("list[RequestEntry]", list(self._requests.entries.copy()))

    def latest_notes(self) -> list[Note]:
        """Return the notes that have not been thinned out. This is thread-safe."""
        return [entry for entry in self._others.entries.copy() if isinstance(entry, Note)]

    def requests(self) -> list[RequestEntry]:
        """Return all requests of clients and tests since `forget_requests`. Raises `TraceOverflow`."""
        if self._requests.first_number > self.first_request:
            limit = retention.WINDOW_BYTES >> 20
            raise TraceOverflow(f"more than {limit} MiB of requests were recorded; clear them more often")
        return self.latest_requests()

    def forget_requests(self) -> None:
        """Leave the requests so far out of the results of `requests`. They stay in the trace."""
        self.first_request = self.next_number


def _likeness(request: RequestEntry) -> int:
    return hash((request.user, request.info.verb, request.info.path, request.name, request.code, request.message))


class WatchRecorder:
    """Adds what one watch receives to a trace."""

    def __init__(self, trace: Trace, watcher: Watcher) -> None:
        self._trace = trace
        self._watcher = watcher
        self._start = time.monotonic()
        self._latest: Delivery | None = None

    def deliver(self, revision: Revision) -> None:
        """Record that the watch gets an event for the object with a revision."""
        latest = self._latest
        if latest and self._trace.is_open(latest):
            latest.revisions.append(revision)
        else:
            self._latest = Delivery(self._watcher, [revision])
            self._trace.add(self._latest)

    def end(self) -> None:
        """Record that the watch has ended."""
        self._trace.add(Delivery(self._watcher, has_ended=True, seconds=time.monotonic() - self._start))
