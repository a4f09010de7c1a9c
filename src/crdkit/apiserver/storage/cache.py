"""The watch cache: an in-memory copy of all stored objects and recent changes, which serves reads and watches.

A write never updates the cache directly. The cache applies the changes that storage reports, in order, so it stays
correct when several servers share one etcd.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Awaitable, Iterable
from operator import attrgetter
from typing import TYPE_CHECKING, Final

from crdkit.apimachinery.meta.timeouts import SharedTimer, Timeout
from crdkit.apiserver.storage import fencing, history
from crdkit.apiserver.storage.errors import Corrupted, StorageClosed, StorageError, Unavailable
from crdkit.apiserver.storage.history import History
from crdkit.apiserver.storage.keys import PrefixMap
from crdkit.apiserver.storage.revision_poller import RevisionPoller
from crdkit.apiserver.storage.sorted_chunks import ChunkSlice, SortedChunks
from crdkit.apiserver.storage.subscription import DEFAULT_BUFFER_LIMIT, BufferLimit, Subscription, Watchers
from crdkit.apiserver.storage.types import (
    ABSENT,
    Compacted,
    Conflict,
    Entry,
    Event,
    EventKind,
    FutureRevision,
    KeyChange,
    LocalDriver,
    Page,
    Revision,
    SharedDriver,
)

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from crdkit.apiserver.storage.types import Precondition

RESTORED_COUNT: Final = 1_000
RESTORED_SIZE: Final = 4 * 1024 * 1024
"""Limits on the history loaded at start-up, which lets watches resume after a restart."""

VISIBLE_SECONDS: Final = 10.0
"""Seconds to wait for a committed revision of a shared store to reach the cache."""

RETRY_SECONDS: Final = 1.0
"""Seconds between attempts to read a shared store."""

logger = logging.getLogger(__name__)


_key_of = attrgetter("key")
_revision_of = attrgetter("revision")


class Cache:
    """An in-memory copy of the key-value store that serves reads and watches, and passes writes on to the store.

    Keys look like ``/registry/pods/default/web`` and values are JSON bytes. A write returns once it is committed and
    visible to reads.

    Everything runs on one event loop, so calls with no await between them see the same state: a `list` followed by a
    `watch` from its revision misses nothing.
    """

    def __init__(
        self,
        driver: LocalDriver | SharedDriver,
        *,
        history_count: int = history.COUNT,
        history_size: int = history.SIZE,
    ) -> None:
        self._driver = driver
        self._shared: SharedDriver | None
        self._local: LocalDriver | None
        self._shared, self._local = (driver, None) if isinstance(driver, SharedDriver) else (None, driver)
        self.shared: Final = self._shared is not None
        """Whether other servers write to the same store."""
        self.live = False
        """Whether the cache has started and has neither closed nor failed."""
        self._poller = RevisionPoller(driver.revision)
        self._history_limits = history_count, history_size
        self._history = History(ABSENT)
        self.revision = ABSENT
        """The revision of the cached state."""
        self._first_revision = ABSENT
        self._entries: dict[str, Entry] = {}
        self._sorted: SortedChunks = SortedChunks()
        self._watchers = Watchers()
        self._callbacks: PrefixMap[Callable[[Event], object]] = PrefixMap()
        self._waiting: dict[asyncio.Future[None], Revision] = {}
        self._unreadable = {} if self._shared is None else self._shared.unreadable
        self._follower: asyncio.Task[None] | None = None
        self._failure: BaseException = StorageClosed()

    async def start(self) -> None:
        """Load the current state and recent history, then follow the driver's changes. Raises `StorageError`."""
        self._timer = SharedTimer()
        early: list[KeyChange] = []
        if self._local is not None:
            self._local.set_listener(early.append)
        page = await self._driver.read("")
        count, size = self._history_limits
        oldest, events = await self._driver.recent(count=min(count, RESTORED_COUNT), size=min(size, RESTORED_SIZE))
        loaded = [event for event in events if event.revision <= page.revision]
        self._history = History(min(oldest, page.revision), loaded, count=count, size=size)
        self._entries = {entry.key: entry for entry in page.entries}
        self._sorted = SortedChunks(page.entries)
        self.revision = self._first_revision = page.revision
        self.live = True
        if self._shared is not None:
            self._follower = asyncio.create_task(self._follow(self._shared), name="storage cache")
        if self._local is not None:
            for change in early:
                if change.revision > page.revision:
                    self._on_change(change)
            self._local.set_listener(self._on_change)

    async def close(self) -> None:
        """End all subscriptions and close the driver."""
        await self._driver.close()
        if self._follower is not None:
            await asyncio.gather(self._follower, return_exceptions=True)
        self._shut_down()

    async def catch_up(self) -> None:
        """Wait until the cache reflects every write committed so far by any server. Raises `Unavailable`."""
        if self._shared is not None:
            await self._wait_until_visible(await self._poller.poll())

    def __len__(self) -> int:
        return len(self._entries)

    def get(self, key: str) -> Entry | None:
        """Return the entry for a key, or None. Raises `Corrupted` if its stored value is unreadable."""
        if key in self._unreadable:
            raise Corrupted(self._unreadable[key])
        return self._entries.get(key)

    def inherited(self, key: str) -> Entry | None:
        """Return the entry for a key if another server may have written it, or this one in an earlier run."""
        entry = self._entries.get(key)
        return entry if entry and (self.shared or entry.revision <= self._first_revision) else None

    def missing(self, keys: Iterable[str]) -> set[str]:
        """Return those of ``keys`` that do not exist."""
        return {key for key in keys if key not in self._entries}

    def has_prefix(self, prefix: str) -> bool:
        """Return whether any key starts with ``prefix``."""
        return self._sorted.has_prefix(prefix)

    def require_readable(self, prefix: str) -> None:
        """Raise `Corrupted` if etcd holds a value under ``prefix`` that cannot be decoded, such as an encrypted one.

        Call this before a list or watch, which would otherwise silently omit the object or show an old version.
        """
        for key, message in self._unreadable.items():
            if key.startswith(prefix):
                raise Corrupted(message)

    def list(self, prefix: str, *, after: str = "", limit: int = 0) -> Page:
        """Return up to ``limit`` entries (0 for all) under ``prefix`` whose keys sort after ``after``."""
        slices, remaining = self._sorted.slices(prefix, after, limit)
        return Page([entry for part in slices for entry in part.entries], self.revision, remaining > 0, remaining)

    def slices(self, prefix: str, *, after: str = "", limit: int = 0) -> tuple[Sequence[ChunkSlice], int]:
        """List the entries under ``prefix`` without copying them, as slices of the cache's own sorted lists.

        Returns the slices and the number of entries that ``limit`` left out. Use the slices before the next await,
        since a write may change them.
        """
        return self._sorted.slices(prefix, after, limit)

    async def list_at(self, prefix: str, *, at: Revision, after: str = "", limit: int = 0) -> Page:
        """List the entries under ``prefix`` as they were at revision ``at``. Raises `Compacted` or `FutureRevision`.

        The page has up to ``limit`` entries (0 for all), starting after the key ``after``.
        """
        if at > self.revision:
            raise FutureRevision(self.revision)
        try:
            changed = self._history.changed(prefix, at)
        except Compacted:
            return await self._driver.read(prefix, at=at, after=after, limit=limit)
        changed = {key: entry for key, entry in changed.items() if key > after}
        current = self.list(prefix, after=after, limit=limit + len(changed) if limit else 0)
        merged = [entry for entry in current.entries if entry.key not in changed]
        count = len(current.entries) + current.remaining - sum(key in self._entries for key in changed)
        if earlier := [entry for entry in changed.values() if entry is not None]:
            merged = sorted(merged + earlier, key=_key_of)
            count += len(earlier)
        entries = merged[:limit] if limit else merged
        remaining = count - len(entries)
        return Page(entries, at, remaining > 0, remaining)

    @property
    def oldest_revision(self) -> Revision:
        """The earliest revision that the history of events goes back to."""
        return self._history.oldest

    def has_expired(self, revision: Revision) -> bool:
        """Return whether a revision is too old for a client's list, whether or not `list_at` could still serve it."""
        return revision < self._history.oldest_listable

    def recent_writes(self, prefix: str, *, after: int) -> Sequence[Entry]:
        """Return the entries written under ``prefix`` after a revision, in order, as far as the history has them."""
        return [
            Entry(event.key, event.value, event.revision)
            for event in self._history.after(Revision(max(after, self.oldest_revision)))
            if event.kind is EventKind.PUT and event.key.startswith(prefix)
        ]

    async def put(
        self, key: str, value: bytes, *, expected: Revision, preconditions: Sequence[Precondition] = ()
    ) -> Revision:
        """Store a value, and return the new revision once reads from the cache reflect it.

        Raises `Conflict` unless the key is at revision ``expected`` (0 to create) and the other keys in
        ``preconditions`` are at theirs. Raises `StorageError` if the store fails.
        """
        # Copy the value, since an encoder's buffer can be several times larger than its contents.
        value = bytes(memoryview(value))
        return await self._commit(
            self._driver.put(key, value, expected=expected, preconditions=fencing.fenced(preconditions))
        )

    async def delete(self, key: str, *, expected: Revision, preconditions: Sequence[Precondition] = ()) -> Revision:
        """Delete a key, and return the new revision once reads from the cache reflect the deletion.

        Raises `Conflict` unless the key is at revision ``expected`` and the other keys in ``preconditions`` are at
        theirs. Raises `StorageError` if the store fails.
        """
        return await self._commit(
            self._driver.delete(key, expected=expected, preconditions=fencing.fenced(preconditions))
        )

    async def roll_back(self, snapshot: Sequence[Entry]) -> None:
        """Reset the store to ``snapshot``, an earlier list of all its entries, and discard the event history.

        Only keys that differ from the snapshot are written, so unchanged CRDs need not be compiled again. The caller
        must ensure that nothing else writes meanwhile.
        """
        for key in self._entries.keys() - {entry.key for entry in snapshot}:
            await self.delete(key, expected=self._entries[key].revision)
        for entry in snapshot:
            current = self._entries.get(entry.key)
            if current is None or current.value != entry.value:
                await self.put(entry.key, entry.value, expected=ABSENT if current is None else current.revision)
        await self._driver.compact(self.revision)
        count, size = self._history_limits
        self._history = History(self.revision, count=count, size=size)

    async def _commit(self, write: Awaitable[Revision]) -> Revision:
        """Await a write, and return its revision once reads from the cache reflect it.

        Before raising `Conflict`, wait for the conflicting write to reach the cache, so that a retry sees it.
        """
        try:
            revision = await (self._poller.defer_during(write) if self.shared else write)
        except Conflict as conflict:
            fencing.check(conflict)
            if conflict.current is None:
                await self.catch_up()
            else:
                await self._wait_until_visible(conflict.current.revision)
            if conflict.key in self._unreadable:
                raise Corrupted(self._unreadable[conflict.key]) from conflict
            raise
        if revision > self.revision:
            await self._wait_until_visible(revision)
        return revision

    async def _wait_until_visible(self, revision: Revision) -> None:
        """Wait until reads from the cache reflect the write at ``revision``.

        Raises `Unavailable` if that takes too long.
        """
        if self.revision >= revision:
            return
        try:
            with Timeout(self._timer, VISIBLE_SECONDS):
                await self.wait_for_revision(revision)
        except TimeoutError as error:
            raise Unavailable(
                f"timed out waiting for revision {revision}; the watch cache is at {self.revision}"
            ) from error

    async def wait_for_revision(self, revision: Revision) -> None:
        """Wait until the cache has caught up to ``revision``.

        Raises an error if the cache closes or fails before then.
        """
        if self.revision >= revision:
            return
        if not self.live:
            raise self._failure
        future = asyncio.get_running_loop().create_future()
        self._waiting[future] = revision
        try:
            await future
        finally:
            del self._waiting[future]

    def watch(
        self, prefix: str, *, after: Revision | None = None, limit: BufferLimit = DEFAULT_BUFFER_LIMIT
    ) -> Subscription:
        """Subscribe to the events under ``prefix`` that follow revision ``after``, by default the current one.

        Raises `Compacted` or `FutureRevision` if that revision is outside the history.
        """
        if after is None:
            after = self.revision
        if after > self.revision:
            raise FutureRevision(self.revision)
        return self._watchers.join(prefix, backlog=self._history.after(after), limit=limit)

    def flush_watches(self) -> Awaitable[None]:
        """Wait until the watchers that are keeping up have been able to send the events committed so far."""
        return self._watchers.scheduler.flush()

    def subscribe(self, prefix: str, callback: Callable[[Event], object]) -> Callable[[], None]:
        """Call ``callback`` for each event under ``prefix``, and return a function that unsubscribes.

        The callback runs before any reader sees the change, so it can maintain an index. It must be quick.
        """
        self._callbacks.add(prefix, callback)
        return lambda: self._callbacks.discard(prefix, callback)

    def _on_change(self, change: KeyChange) -> None:
        """Update the cache with a write that the memory or SQLite store has committed. On failure, stop the cache."""
        if not self.live:
            return
        try:
            self._apply(change)
        except Exception as error:
            logger.exception("the watch cache has stopped following the store")
            self._failure = error
            self._shut_down()

    async def _follow(self, driver: SharedDriver) -> None:
        """Keep the cache up to date by watching etcd, and reload everything if the watch has missed changes."""
        try:
            while True:
                try:
                    await self._apply_stream(driver)
                except (Compacted, FutureRevision) as error:
                    logger.warning("missed changes after revision %d, reloading the store: %s", self.revision, error)
                    await self._reload(driver)
                except StorageClosed:
                    return
                except StorageError as error:
                    logger.warning("cannot watch the store, will retry: %s", error)
                    await asyncio.sleep(RETRY_SECONDS)
                else:
                    return
        except Exception as error:
            logger.exception("the watch cache has stopped following the store")
            self._failure = error
            raise
        finally:
            self._shut_down()

    async def _apply_stream(self, driver: SharedDriver) -> None:
        """Watch etcd from the cache's revision and apply each change to the cache, until the driver is closed."""
        async for batch in driver.follow(after=self.revision):
            for change in batch.changes:
                self._apply(change)
            self._advance(batch.revision)

    async def _reload(self, driver: SharedDriver) -> None:
        """Refill the cache from etcd after it has missed changes.

        Open watches are ended, since they missed them too.
        """
        while True:
            try:
                page = await driver.read("")
                break
            except StorageClosed:
                raise
            except (StorageError, Compacted) as error:
                logger.warning("cannot read the store, will retry: %s", error)
                await asyncio.sleep(RETRY_SECONDS)
        count, size = self._history_limits
        self._watchers.end()
        stored = {entry.key: entry for entry in page.entries}
        changes = [
            KeyChange(key, None, page.revision)
            for key in self._entries
            if key not in stored and key not in self._unreadable
        ]
        changes += [
            KeyChange(entry.key, entry.value, entry.revision)
            for entry in page.entries
            if entry != self._entries.get(entry.key)
        ]
        for change in sorted(changes, key=_revision_of):
            self._apply(change)
        self._history = History(page.revision, count=count, size=size)
        self._advance(page.revision)

    def _apply(self, change: KeyChange) -> None:
        key, value, revision = change.key, change.value, change.revision
        previous = self._entries.get(key)
        if value is None:
            if previous is not None:
                del self._entries[key]
                self._sorted.remove(key)
            event = Event(EventKind.DELETE, key, b"", revision, previous)
        else:
            entry = self._entries[key] = Entry(key, value, revision)
            self._sorted.put(entry)
            event = Event(EventKind.PUT, key, value, revision, previous)
        self.revision = revision
        self._history.append(event)
        self._publish(event)

    def _publish(self, event: Event) -> None:
        for callback in self._callbacks.matching(event.key):
            try:
                callback(event)
            except Exception:
                logger.exception("a subscriber of the cache failed on %s", event.key)
        self._watchers.publish(event)
        self._advance(event.revision)

    def _advance(self, revision: Revision) -> None:
        """Move the cache to ``revision`` and wake the tasks waiting for it."""
        self.revision = revision
        for future, awaited in self._waiting.items():
            if awaited <= revision and not future.done():
                future.set_result(None)

    def _shut_down(self) -> None:
        """Stop following the driver, end all watches and fail all waiting tasks."""
        self.live = False
        self._watchers.close()
        for future in self._waiting:
            if not future.done():
                future.set_exception(self._failure)
