"""The storage driver that keeps objects in etcd, and watches etcd for the changes that any server makes."""

from __future__ import annotations

import asyncio
import contextlib
import logging
import time
from typing import TYPE_CHECKING, Final, override

from crdkit.apiserver.storage.errors import StorageClosed, StorageError, Unavailable, UnknownFormat
from crdkit.apiserver.storage.etcd import client as calls
from crdkit.apiserver.storage.etcd import messages, real_cluster
from crdkit.apiserver.storage.etcd.client import Client, OutOfRange
from crdkit.apiserver.storage.etcd.handshake import explain_handshake_failure
from crdkit.apiserver.storage.etcd.keyspace import Keyspace, ValueDecoder
from crdkit.apiserver.storage.etcd.leases import NO_LEASE, LeasePool
from crdkit.apiserver.storage.etcd.messages import KeyValue, Range
from crdkit.apiserver.storage.etcd.settings import ROOT, EtcdSettings
from crdkit.apiserver.storage.expiry import TimeToLive
from crdkit.apiserver.storage.retention import DEFAULT_RETENTION, CompactionSchedule, Retention, compact_periodically
from crdkit.apiserver.storage.types import (
    ABSENT,
    INITIAL_REVISION,
    ChangeBatch,
    Compacted,
    Conflict,
    Entry,
    Event,
    FutureRevision,
    Page,
    Revision,
    SharedDriver,
    require_present,
)

if TYPE_CHECKING:
    from collections.abc import AsyncGenerator, Callable, Sequence

    from crdkit.apiserver.storage.types import Precondition

logger = logging.getLogger(__name__)

PAGE_SIZE: Final = 500
"""Entries per range request."""

OPEN_SECONDS: Final = 5.0
"""Timeout of the first call, kept short so that a wrong endpoint is reported quickly."""

OLDEST_VERSION: Final = (3, 4)

RESUME_DELAY: Final = 0.2
"""Seconds before reopening a broken watch."""

RECENT_SECONDS: Final = 2.0
"""Timeout for loading recent history. The server can start without it."""

FORMAT: Final = 2
"""The version of the keys and values. A later one has its number in `_FORMAT_KEY`, and this one needs no key."""

_FORMAT_KEY: Final = b"crdkit/format"
_EVERYTHING: Final = Range(messages.UNBOUNDED, messages.UNBOUNDED)
_SCRATCH_KEY: Final = b"/crdkit/first"
"""A scratch key, written to advance the revision of a new etcd."""


class EtcdDriver(SharedDriver):
    """Stores objects in etcd, where other API servers may write too. Create one with `open`.

    Callers use keys such as ``/registry/pods/default/web``. In etcd, ``/registry`` is replaced with the configured
    prefix, `EtcdSettings.root`.
    """

    def __init__(
        self, settings: EtcdSettings, keyspace: Keyspace, schedule: CompactionSchedule, ttl: TimeToLive | None
    ) -> None:
        self.client = Client(settings)
        self.unreadable = keyspace.unreadable
        self._keyspace = keyspace
        self._schedule = schedule
        self._leases = LeasePool(self.client, ttl)
        self._settings = settings
        self._closed = False
        self._compactor: asyncio.Task[None] | None = None

    @classmethod
    async def open(
        cls,
        settings: EtcdSettings,
        *,
        decoder: ValueDecoder | None = None,
        ttl: TimeToLive | None = None,
        key_root: str = ROOT,
        retention: Retention = DEFAULT_RETENTION,
        clock: Callable[[], float] = time.monotonic,
    ) -> EtcdDriver:
        """Connect to etcd and check its version, its format and our permissions. Raises `StorageError`.

        Unless ``settings.is_shared``, every write fails from the moment that a kube-apiserver's key is seen.

        ``decoder`` converts values that kube-apiserver wrote, such as protobuf, to JSON. ``ttl`` makes some keys
        expire, and ``retention`` limits how long old revisions are kept. ``key_root`` is the prefix of the keys that
        callers pass to the driver; in etcd, it is replaced with ``settings.root``.
        """
        keyspace = Keyspace(settings.root, key_root, decoder)
        driver = cls(settings, keyspace, CompactionSchedule(retention, clock=clock), ttl)
        try:
            await driver._check_version(settings)
            await driver._initialize()
        except BaseException:
            await driver.client.close()
            raise
        return driver

    async def _initialize(self) -> None:
        newest = await self.revision()
        await self._check_permissions()
        await self._check_format()
        if not self._settings.is_shared and (marker := await real_cluster.find_marker(self.client)):
            self._ban_writes(marker)
        if self._settings.compacts:
            await self._advance_revision(newest)
            self._compactor = asyncio.create_task(compact_periodically(self.compact_expired), name="storage compaction")

    async def _check_version(self, settings: EtcdSettings) -> None:
        """Raise `StorageError` unless etcd responds and its version is supported."""
        try:
            version = messages.read_version((await self.client.call(calls.STATUS, b"", seconds=OPEN_SECONDS)).body)
        except Unavailable as error:
            if explanation := await asyncio.to_thread(explain_handshake_failure, settings):
                raise StorageError(explanation) from error
            raise
        numbers = tuple(int(number) for number in version.split(".")[:2] if number.isdigit())
        if numbers < OLDEST_VERSION:
            wanted = ".".join(map(str, OLDEST_VERSION))
            raise StorageError(f"etcd {version} is too old: {wanted} or later is required")

    async def _check_permissions(self) -> None:
        """Raise `StorageError` unless the etcd user may watch all keys."""
        async with contextlib.aclosing(self.client.watch(messages.watch(_EVERYTHING, start=0))) as responses:
            async for response in responses:
                if response.canceled:
                    raise StorageError(f"the etcd user needs permission to watch all keys: {response.reason}")
                return

    async def _check_format(self) -> None:
        for pair in (await self._range(Range(self._keyspace.prefix + _FORMAT_KEY), None)).entries:
            if (version := pair.value.decode(errors="replace")) != str(FORMAT):
                raise UnknownFormat(self._settings, version, FORMAT)

    def _ban_writes(self, marker: KeyValue) -> None:
        self.client.write_ban = (
            f"a kube-apiserver uses this etcd or has used it (it has the key {marker.key.decode(errors='replace')});"
            " crdkit writes to it only with --etcd-shared"
        )

    async def _advance_revision(self, newest: Revision) -> None:
        """Make ``resourceVersion=1`` count as too old on a fresh etcd, as it does on a real cluster.

        Dummy writes raise etcd's revision from ``newest`` to `INITIAL_REVISION`, and the history is then compacted.
        """
        if newest >= INITIAL_REVISION:
            return
        bump = messages.txn((), messages.put(_SCRATCH_KEY, b""))
        await asyncio.gather(*(self.client.call(calls.TXN, bump) for _ in range(newest, INITIAL_REVISION - 1)))
        await self.client.call(calls.TXN, messages.txn((), messages.delete(_SCRATCH_KEY)))
        await self.compact(await self.revision())

    @override
    async def get(self, key: str, *, at: Revision | None = None) -> Entry | None:
        response = await self._range(Range(self._keyspace.etcd_key(key)), at)
        return self._keyspace.entry(response.entries[0]) if response.entries else None

    @override
    async def read(self, prefix: str, *, at: Revision | None = None, after: str = "", limit: int = 0) -> Page:
        etcd_prefix, last = self._keyspace.etcd_key(prefix), self._keyspace.etcd_key(after) if after else b""
        is_reload = at is None and not (prefix or after or limit)
        if is_reload:
            self.unreadable.clear()
        entries: list[Entry] = []
        while True:
            response = await self._range(
                Range.under(etcd_prefix, last), at, limit - len(entries) if limit else PAGE_SIZE
            )
            at = Revision(response.revision) if at is None else at
            pairs = response.entries
            entries += [
                entry for pair in pairs if (entry := self._keyspace.entry(pair, is_current=is_reload)) is not None
            ]
            remaining = response.count - len(pairs)
            if not remaining or (limit and len(entries) >= limit):
                return Page(entries, at, more=remaining > 0, remaining=remaining)
            last = self._keyspace.skip(pairs[-1].key)

    @override
    async def put(
        self, key: str, value: bytes, *, expected: Revision, preconditions: Sequence[Precondition] = ()
    ) -> Revision:
        try:
            return await self._commit(key, value, expected, preconditions, lease=await self._leases.lease_for(key))
        except StorageError:
            self._leases.reset()
            raise

    @override
    async def delete(self, key: str, *, expected: Revision, preconditions: Sequence[Precondition] = ()) -> Revision:
        require_present(expected)
        return await self._commit(key, None, expected, preconditions)

    async def claim(self, key: str, value: bytes, *, lease: int) -> Revision:
        """Create a key that etcd deletes when ``lease`` expires, for leader election.

        Raises `Conflict` if it exists.
        """
        return await self._commit(key, value, ABSENT, (), lease=lease)

    @override
    async def recent(self, *, count: int, size: int) -> tuple[Revision, list[Event]]:
        newest = await self.revision()
        try:
            async with asyncio.timeout(RECENT_SECONDS):
                return await self._recent(newest, Revision(max(newest - count, 1)), size)
        except TimeoutError, StorageError:
            return newest, []

    async def _recent(self, newest: Revision, after: Revision, size: int) -> tuple[Revision, list[Event]]:
        try:
            history = await self._history(newest, after)
        except Compacted as error:
            after = error.oldest
            history = await self._history(newest, after)
        events: list[Event] = []
        oldest = after
        for event in reversed(history):
            size -= len(event.entry.value)
            is_creation = not event.deleted and event.entry.created == event.entry.revision
            if size < 0 or (event.previous is None and not is_creation):
                oldest = Revision(event.entry.revision)
                break
            if (converted := self._keyspace.event(event)) is not None:
                events.append(converted)
        events.reverse()
        return oldest, events

    async def _history(self, newest: Revision, after: Revision) -> list[messages.WatchEvent]:
        """Return the events after revision ``after``, up to ``newest``. Raises `Compacted`."""
        history: list[messages.WatchEvent] = []
        if after >= newest:
            return history
        request = messages.watch(_EVERYTHING, start=after, previous=True)
        async with contextlib.aclosing(self.client.watch(request)) as responses:
            async for response in responses:
                if response.compacted:
                    raise Compacted(Revision(response.compacted))
                history += [event for event in response.events if after < event.entry.revision <= newest]
                if response.events and response.events[-1].entry.revision >= newest:
                    break
        return history

    @override
    async def revision(self) -> Revision:
        response = await self._range(Range(self._keyspace.prefix), None)
        return Revision(response.revision)

    @override
    async def compact(self, before: Revision) -> None:
        if self._closed:
            raise StorageClosed
        try:
            await self.client.call(calls.COMPACT, messages.compact(before))
        except OutOfRange as error:
            if not error.compacted:
                raise FutureRevision(await self.revision()) from error

    @override
    async def close(self) -> None:
        self._closed = True
        if self._compactor is not None:
            self._compactor.cancel()
            await asyncio.gather(self._compactor, return_exceptions=True)
        await self.client.close()

    # Reading and writing

    async def _range(self, keys: Range, at: Revision | None, limit: int = 0) -> messages.RangeResponse:
        if at is not None and at <= 0:
            raise Compacted(await self._oldest())
        request = messages.range_(keys, revision=at or 0, limit=limit)
        try:
            return messages.read_range((await self.client.call(calls.RANGE, request)).body)
        except OutOfRange as error:
            if error.compacted:
                raise Compacted(await self._oldest()) from error
            raise FutureRevision(await self.revision()) from error

    async def _oldest(self) -> Revision:
        """Return the oldest revision that etcd still has, which it reports when rejecting a watch from revision 1.

        Call this only if etcd has been compacted, since the watch is not rejected otherwise.
        """
        async with contextlib.aclosing(
            self.client.watch(messages.watch(Range(self._keyspace.prefix), start=1))
        ) as responses:
            async for response in responses:
                if response.compacted or not response.created:
                    return Revision(response.compacted or 1)
        raise StorageClosed

    async def _commit(
        self,
        key: str,
        value: bytes | None,
        expected: Revision,
        preconditions: Sequence[Precondition],
        *,
        lease: int = NO_LEASE,
    ) -> Revision:
        if self._closed:
            raise StorageClosed
        stored = self._keyspace.etcd_key(key)
        compared = [
            (stored, int(expected)),
            *(
                (self._keyspace.etcd_key(precondition.key), int(precondition.revision))
                for precondition in preconditions
            ),
        ]
        operation = messages.delete(stored) if value is None else messages.put(stored, value, lease=lease)
        # A revision never recurs, so at most one of several attempts can replace it. Absence does recur: a repeated
        # create could bring back an object that was deleted in between.
        body, repeated = await self.client.call(
            calls.TXN, messages.txn(compared, operation), repeatable=expected != ABSENT
        )
        response = messages.read_txn(body)
        if response.succeeded:
            return Revision(response.revision)
        target = response.current[0]
        if repeated and (target is None or target.revision != expected):
            # The key was changed by our earlier attempt or by another writer. Even an equal value does not show which.
            raise Unavailable(f"the outcome of a write to {key} is unknown: the response from etcd was lost")
        raise self._conflict([key, *(precondition.key for precondition in preconditions)], compared, response.current)

    def _conflict(self, keys: list[str], compared: list[tuple[bytes, int]], pairs: list[KeyValue | None]) -> Conflict:
        for key, (_, wanted), actual in zip(keys, compared, pairs, strict=True):
            if (actual.revision if actual is not None else ABSENT) != wanted:
                current = None
                if actual is not None:
                    current = self._keyspace.entry(actual) or Entry(key, actual.value, Revision(actual.revision))
                return Conflict(key, current)
        raise StorageError("etcd rejected a transaction whose conditions hold")

    # Watching

    @override
    async def follow(self, *, after: Revision) -> AsyncGenerator[ChangeBatch]:
        was_open = True
        while not self._closed:
            # Watch all keys, so that the cache's revision also advances on unrelated writes. Start at the last known
            # revision rather than the next, so that etcd reports it if that one is compacted.
            request = messages.watch(_EVERYTHING, start=max(after, 1))
            try:
                async with contextlib.aclosing(self.client.watch(request)) as responses:
                    async for response in responses:
                        await self._check_watch(response, after)
                        was_open = True
                        if events := [event for event in response.events if event.entry.revision > after]:
                            after = Revision(events[-1].entry.revision)
                            yield ChangeBatch(
                                [
                                    change
                                    for event in events
                                    if (change := self._keyspace.change(event, is_current=True)) is not None
                                ],
                                after,
                            )
            except Unavailable as error:
                if was_open and not self._closed:
                    logger.warning("the etcd watch was interrupted, reopening it: %s", error)
                was_open = False
                await asyncio.sleep(RESUME_DELAY)

    async def _check_watch(self, response: messages.WatchResponse, after: Revision) -> None:
        """Raise an error if a response shows that the watch cannot continue from revision ``after``."""
        if response.compacted:
            raise Compacted(Revision(response.compacted))
        if response.canceled:
            raise Unavailable(f"etcd has ended a watch: {response.reason}")
        if not self._settings.is_shared:  # A kube-apiserver can start after this server.
            for marker in filter(real_cluster.is_marker, (event.entry for event in response.events)):
                self._ban_writes(marker)
        if response.created and response.revision < after and (newest := await self.revision()) < after:
            raise FutureRevision(newest)

    # Compaction

    async def compact_expired(self) -> None:
        """Make etcd discard the revisions that are older than the retention settings allow."""
        if (before := self._schedule.mark(await self.revision())) > 0:
            await self.compact(before)
