"""The watch verb: initial events, live events and bookmarks.

See https://kubernetes.io/docs/reference/using-api/api-concepts/#efficient-detection-of-changes.
"""

import asyncio
import random
import time
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator, Sequence
from contextlib import suppress
from functools import partial
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.selectors.field_selectors import FieldSelector, Term
from crdkit.apimachinery.meta.status import StatusError, bad_request, unknown
from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apiserver.registry import cache_health
from crdkit.apiserver.registry.cache_health import CacheHealth
from crdkit.apiserver.registry.handlers import listing, resource_version
from crdkit.apiserver.registry.handlers.list_options import ListOptions
from crdkit.apiserver.registry.handlers.resource_version import InvalidResourceVersion
from crdkit.apiserver.registry.handlers.selection import Selection
from crdkit.apiserver.registry.request import Request, WatchResponse
from crdkit.apiserver.registry.resource import Resource
from crdkit.apiserver.registry.responses.watch_events import EventEncoder, event_line
from crdkit.apiserver.registry.store import Store
from crdkit.apiserver.storage.subscription import Subscription
from crdkit.apiserver.storage.types import Compacted, Entry, Event, EventKind, Page, Revision, WatchOverflow
from crdkit.apiserver.trace.entries import Subject, Watcher
from crdkit.apiserver.trace.trace import WatchRecorder

ADDED: Final = "ADDED"
MODIFIED: Final = "MODIFIED"
DELETED: Final = "DELETED"

_NO_TIMEOUT: Final = 2.0**31
BOOKMARK_INTERVAL: Final = 60.0
LAST_BOOKMARK: Final = 2.0
"""A final bookmark is sent this many seconds before a watch times out."""
_RETRY_DELAYS: Final = (0.5, 1.0, 2.0, 4.0, 8.0)
"""Seconds between attempts to convert an object. The last delay repeats."""
_CHUNK_EVENTS: Final = 100
"""Maximum number of initial events per chunk."""
_CHUNK_BYTES: Final = 512 * 1024
_MAX_AGENT_LENGTH: Final = 256


async def watch(store: Store, resource: Resource, request: Request) -> WatchResponse:
    """Validate a watch request and return its event stream. Later failures are sent as ERROR events."""
    options = await listing.parse_options(store, resource, request)
    _select_by_name(request, options)
    jitter = 1 + random.random()  # noqa: S311 (needs no secure randomness)
    timeout = float(options.timeout or store.cluster.options["min_request_timeout"] * jitter or _NO_TIMEOUT)
    if request.response_format.kind == "PartialObjectMetadataList":
        return WatchResponse(_no_events(), timeout)
    encoder = EventEncoder(resource.main, request, store.events)
    try:
        start = (
            resource_version.parse(options.resource_version, store.kube) if options.resource_version else Revision(0)
        )
    except InvalidResourceVersion as error:
        raise unknown(str(error)) from error
    prefix = listing.key_prefix(resource, request, options)
    store.cache.require_readable(prefix)
    if health := resource.cache_health:
        await health.update(store.cache)
        if health.is_unavailable:
            raise health.unavailable_error()
    bookmarks = _BookmarkTimer(timeout) if options.bookmarks and store.cluster.options["watch_cache"] else None
    recorder = _recorder(store, resource, request, options)
    stream = _Watch(store, resource, prefix, options, Selection(resource, options), encoder, bookmarks, recorder)
    return WatchResponse(stream.events(start), timeout)


def _recorder(store: Store, resource: Resource, request: Request, options: ListOptions) -> WatchRecorder | None:
    """Return what adds the events of a watch to the trace, or None if they are not kept."""
    if store.trace is None or not store.trace.keeps_entries or request.effects is None:
        return None
    info = resource.info
    name = (options.fields.exact("metadata.name") if options.fields else None) or ""
    subject = Subject(info.kind, request.namespace, name, info.group, info.plural)
    return WatchRecorder(store.trace, Watcher(request.user.name, request.user_agent[:_MAX_AGENT_LENGTH], subject))


async def _no_events() -> AsyncIterator[bytes]:
    """Produce an empty event stream, for a watch that ends as soon as it starts."""
    return
    yield b""


def _select_by_name(request: Request, options: ListOptions) -> None:
    """Give a watch on a single object, such as ``/watch/nodes/a``, the field selector ``metadata.name=a``."""
    if not request.name:
        return
    if options.fields and options.fields.exact("metadata.name") != request.name:
        raise bad_request("fieldSelector metadata.name doesn't match requested name")
    if not options.fields:
        options.fields = FieldSelector((Term("metadata.name", request.name, equal=True),))


class _BookmarkTimer:
    """Schedules a bookmark every minute, and a last one shortly before the watch times out."""

    def __init__(self, timeout: float) -> None:
        self._now = asyncio.get_running_loop().time
        self._last = self._now() + timeout - LAST_BOOKMARK
        self.deadline: float | None = None
        """The event loop's time for the next bookmark, or None after the last one."""
        self.reset()

    def reset(self) -> None:
        """Schedule the next BOOKMARK event, unless the watch is about to time out and has had its final one."""
        due = min(self._now() + BOOKMARK_INTERVAL, self._last)
        self.deadline = due if due > self._now() else None

    def is_due(self) -> bool:
        """Return whether it is time for the next bookmark."""
        return self.deadline is not None and self.deadline <= self._now()


class _Unconvertible(Exception):
    """Ends a watch that has given up converting an object."""


@record(frozen=False)
class _Watch:
    """Produces the event stream of one watch request, for the objects whose storage keys start with ``prefix``."""

    store: Store
    resource: Resource
    prefix: str
    options: ListOptions
    selection: Selection
    encoder: EventEncoder
    bookmarks: _BookmarkTimer | None
    recorder: WatchRecorder | None

    async def events(self, start: Revision) -> AsyncIterator[bytes]:
        """Yield the body of the watch response, one or more JSON lines at a time, until the watch ends.

        ``start`` is the requested resourceVersion, or 0 if there is none. If the options ask for the initial state,
        the stream begins with an ADDED event for each existing object.
        """
        cache, resource, options = self.store.cache, self.resource, self.options
        send_initial = options.initial_events is True or (start == 0 and options.initial_events is None)
        try:
            await self._wait_for_start(start)
            await self._check_cache_health(start)
        except StatusError as error:
            yield _error_event(error)
            return
        try:
            page = await self._initial_state() if send_initial else None
            subscription = cache.watch(self.prefix, after=page.revision if page else start or None)
        except Compacted as error:
            yield _error_event(resource_version.expired(f"too old resource version: {start} ({error.oldest})"))
            return
        resource.watch(subscription)
        try:
            if page is not None:
                async for chunk in self._initial_events(page.entries):
                    yield chunk
                if options.bookmarks and options.initial_events:
                    yield self.encoder.bookmark(page.revision, initial_end=True)
            async for lines in self._live_events(subscription):
                yield lines
        except _Unconvertible:
            return
        finally:
            resource.watches.discard(subscription)
            subscription.close()
            if self.recorder:
                self.recorder.end()

    async def _wait_for_start(self, start: Revision) -> None:
        """Wait until storage has reached ``start``, the resourceVersion that the client asked to watch from.

        With sendInitialEvents, this raises `StatusError` (504) after a few seconds. Other watches keep waiting.
        """
        if self.options.initial_events:
            await resource_version.wait_for(self.store.cache, start)
        else:
            await self.store.cache.wait_for_revision(start)

    async def _check_cache_health(self, start: Revision) -> None:
        """Raise `StatusError` if failed conversions have left the watch cache without the revision ``start``."""
        health = self.resource.cache_health
        if health is None:
            return
        if self.options.initial_events:
            required = start if self.options.resource_version else self.store.cache.revision
            await resource_version.wait_for_conversions(self.store.cache, health, required)
        elif 0 < start < health.oldest_watchable:
            raise resource_version.expired(f"too old resource version: {start} ({health.oldest_watchable})")

    async def _initial_state(self) -> Page:
        health = self.resource.cache_health
        if health is not None and health.stalled_at is not None:
            return await self.store.cache.list_at(self.prefix, at=health.stalled_at)
        return self.store.cache.list(self.prefix)

    async def _initial_events(self, entries: list[Entry]) -> AsyncIterator[bytes]:
        async for chunk in time_sliced(_chunks(entries)):
            if lines := await self._with_retries(self._encode_initial, chunk):
                yield self.encoder.add_columns(lines)

    async def _encode_initial(self, entries: list[Entry]) -> bytes:
        if self.selection:
            entries = await self.selection.filter(entries)
        await self.resource.prefetch(entries)
        lines = [await self.encoder.encode(ADDED, entry, entry.revision) async for entry in time_sliced(entries)]
        self._record(entries)
        return b"".join(lines)

    async def _live_events(self, subscription: Subscription) -> AsyncIterator[bytes]:
        cache, bookmarks = self.store.cache, self.bookmarks
        health = self.resource.cache_health
        while True:
            try:
                batch = await subscription.next(deadline=bookmarks.deadline if bookmarks else None)
            except WatchOverflow:
                yield _error_event(resource_version.expired("the client is reading watch events too slowly"))
                return
            if batch:
                if health is not None and health.converts_writes:
                    async for lines in self._converted_events(health, batch):
                        yield lines
                elif lines := await self._encode_batch(batch):
                    yield self.encoder.add_columns(lines)
                if not subscription.idle:
                    await asyncio.sleep(0)  # let other tasks run while this watch catches up
                    continue
            elif batch is None or self.resource.retired or not cache.live:
                return
            if bookmarks is not None and bookmarks.is_due() and subscription.idle:
                bookmarks.reset()
                yield self.encoder.bookmark(cache.revision)

    async def _converted_events(self, health: CacheHealth, batch: list[Event]) -> AsyncIterator[bytes]:
        """Yield the events of a batch as the watch cache reaches them. A write in any namespace can hold it back."""
        while batch:
            reached = await self._with_retries(partial(self._wait_for_cache, health), batch[0].revision)
            ready = [event for event in batch if event.revision <= reached]
            batch = batch[len(ready) :]
            if lines := await self._encode_batch(ready):
                yield self.encoder.add_columns(lines)

    async def _wait_for_cache(self, health: CacheHealth, revision: Revision) -> Revision:
        """Return the watch cache's revision once it is at least ``revision``. Raises `StatusError` during a stall."""
        while True:
            if health.checked_revision < revision:
                await health.update(self.store.cache)
            if health.oldest_watchable >= revision:
                raise _Unconvertible
            reached = health.reached_revision(self.store.cache)
            if reached >= revision:
                return reached
            if health.stalled_at is not None or self.resource.retired:
                raise unknown(f"the watch cache has stopped at revision {reached}")

    async def _encode_batch(self, batch: list[Event]) -> bytes:
        shared = len(self.resource.watches) > 1 and not self.selection
        if shared and (cached := self.encoder.cached_batch(batch)) is not None:
            self._record(batch)
            return cached
        # Events are retried one by one, because an unreliable webhook might never convert a whole batch in a row.
        if len(batch) == 1:
            lines = await self._with_retries(self._encode, batch[0])
        else:
            lines = b"".join([await self._with_retries(self._encode, event) async for event in time_sliced(batch)])
        if shared:
            self.encoder.cache_batch(batch, lines)
        return lines

    async def _encode(self, event: Event) -> bytes:
        """Return the watch event to send for a change in storage, or empty bytes if the watch's selectors exclude it.

        An update is sent as ADDED if it makes the object match the selectors, and as DELETED if it no longer
        matches.
        """
        new = Entry(event.key, event.value, event.revision) if event.kind is EventKind.PUT else None
        old = event.previous
        if self.selection:
            old = old if old is not None and await self.selection.matches(old) else None
            new = new if new is not None and await self.selection.matches(new) else None
        encode = self.encoder.encode_shared if len(self.resource.watches) > 1 else self.encoder.encode
        if new is not None:
            line = await encode(ADDED if old is None else MODIFIED, new, event.revision)
        elif old is not None:
            line = await encode(DELETED, old, event.revision)
        else:
            return b""
        if self.recorder:
            self.recorder.deliver(event.revision)
        return line

    def _record(self, sent: Sequence[Entry | Event]) -> None:
        if self.recorder:
            for item in sent:
                self.recorder.deliver(item.revision)

    async def _with_retries[T, R](self, step: Callable[[T], Awaitable[R]], argument: T) -> R:
        """Call ``step(argument)`` for some watch events, retrying with backoff while version conversion fails.

        Skipping the events instead would leave informers with stale data. This gives up with `_Unconvertible` when the
        watch cache restarts, or if the CRD has changed, because only a new watch would use the new conversion settings.
        """
        try:
            return await step(argument)
        except StatusError:
            return await self._retry(step, argument)

    async def _retry[T, R](self, step: Callable[[T], Awaitable[R]], argument: T) -> R:
        cache, health = self.store.cache, self.resource.cache_health
        failed_at = cache.revision
        deadline = time.monotonic() + cache_health.MAX_STALL_SECONDS
        delays = iter(_RETRY_DELAYS)
        while health is not None and not self.resource.retired:
            if time.monotonic() >= deadline:
                health.restart(cache.revision)
                break
            await asyncio.sleep(next(delays, _RETRY_DELAYS[-1]))
            if health.oldest_watchable >= failed_at:  # Another request has restarted the cache.
                break
            with suppress(StatusError):  # Lists report the error; a watch has no way to do so and continue.
                return await step(argument)
        raise _Unconvertible


def _error_event(error: StatusError) -> bytes:
    return event_line("ERROR", json.encode(error.status))


def _chunks(entries: list[Entry]) -> Iterator[list[Entry]]:
    """Split entries into chunks small enough to buffer for a slow client."""
    chunk: list[Entry] = []
    size = 0
    for entry in entries:
        chunk.append(entry)
        size += len(entry.value)
        if len(chunk) >= _CHUNK_EVENTS or size >= _CHUNK_BYTES:
            yield chunk
            chunk, size = [], 0
    if chunk:
        yield chunk
