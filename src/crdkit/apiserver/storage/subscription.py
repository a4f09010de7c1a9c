"""Watch subscriptions: a bounded event buffer for each watcher."""

from __future__ import annotations

import asyncio
from typing import TYPE_CHECKING, Final, Self

from crdkit.apimachinery.meta.records import record
from crdkit.apiserver.storage.keys import PrefixMap
from crdkit.apiserver.storage.types import Event, WatchOverflow
from crdkit.apiserver.storage.wake_scheduler import WakeScheduler

if TYPE_CHECKING:
    from collections.abc import Sequence
    from types import TracebackType


@record
class BufferLimit:
    """How far a watcher may fall behind: at most ``count`` unread events, of at most ``size`` bytes in total."""

    count: int = 10_000
    size: int = 32 * 1024 * 1024


DEFAULT_BUFFER_LIMIT: Final = BufferLimit()

BATCH: Final = BufferLimit(200, 256 * 1024)
"""Limits on one batch. Buffered events are shared between watchers, but each batch is encoded and queued per client."""


class Subscription:
    """One watcher's queue of the changes to keys under a prefix. ``async for`` yields them in non-empty batches.

    A watcher that falls too far behind gets `WatchOverflow`. After `close`, iteration ends once the queue is empty.
    """

    def __init__(self, watchers: Watchers, prefix: str, backlog: list[Event], limit: BufferLimit) -> None:
        self._watchers = watchers
        self._prefix = prefix
        self._pending = backlog
        self._released = len(backlog)
        """How many of the pending events the watcher may read. `WakeScheduler` releases the others."""
        self._size = sum(map(_size_of, backlog))
        self._max_count, self._max_size = limit.count + len(backlog), limit.size + self._size
        self._overflowed = False
        self._closed = False
        self._waiter: asyncio.Future[None] | None = None
        self._deadline: float | None = None
        self._timer: asyncio.TimerHandle | None = None

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.close()

    def __aiter__(self) -> Subscription:
        return self

    async def __anext__(self) -> list[Event]:
        batch = await self.next()
        if batch is None:
            raise StopAsyncIteration
        return batch

    @property
    def idle(self) -> bool:
        """Whether the watcher has read all its events. Only then can a bookmark carry the latest resourceVersion."""
        return not self._pending and not self._overflowed

    async def next(self, *, deadline: float | None = None) -> list[Event] | None:
        """Wait for the next batch of events. Return None once the subscription is closed.

        At ``deadline``, a time on the event loop's clock, return an empty batch. Cancelling the call loses no events.
        Raises `WatchOverflow`.
        """
        if not self._released and not self._closed and not self._overflowed:
            if deadline != self._deadline:
                self._set_deadline(deadline)
            self._waiter = asyncio.Future()
            await self._waiter
        if self._overflowed:
            self.close()
            raise WatchOverflow
        if not self._pending and self._closed:
            return None
        if self._size > BATCH.size or len(self._pending) > min(self._released, BATCH.count):
            return self._take_first()
        batch, self._pending, self._size, self._released = self._pending, [], 0, 0
        return batch

    def _take_first(self) -> list[Event]:
        count, size = 0, 0
        for event in self._pending[: min(self._released, BATCH.count)]:
            event_size = _size_of(event)
            if count and size + event_size > BATCH.size:
                break
            count, size = count + 1, size + event_size
        batch = self._pending[:count]
        del self._pending[:count]
        self._size -= size
        self._released -= count
        return batch

    def _set_deadline(self, deadline: float | None) -> None:
        """Set the time at which `next` stops waiting for events, or None to wait indefinitely.

        The timer keeps running after `next` returns, because the following call often has the same deadline.
        """
        if self._timer is not None:
            self._timer.cancel()
        self._deadline = deadline
        self._timer = None if deadline is None else asyncio.get_running_loop().call_at(deadline, self._on_deadline)

    def _on_deadline(self) -> None:
        self._set_deadline(None)
        self._end_wait()

    def close(self) -> None:
        """Stop receiving events."""
        if not self._closed:
            self._closed = True
            self._released = len(self._pending)
            self._watchers.leave(self._prefix, self)
            self._set_deadline(None)
            self._end_wait()

    def offer(self, event: Event, size: int) -> None:
        """Queue an event of ``size`` bytes for the watcher to read once it is released.

        If the watcher has fallen too far behind, its unread events are discarded and it gets `WatchOverflow`.
        """
        if self._overflowed:
            return
        self._pending.append(event)
        self._size += size
        if len(self._pending) > self._max_count or self._size > self._max_size:
            self._overflowed = True
            self._pending = []

    def release(self, count: int) -> None:
        """Let the watcher read ``count`` more of its queued events, and resume the task waiting in `next`."""
        self._released = min(self._released + count, len(self._pending))
        self._end_wait()

    def _end_wait(self) -> None:
        if self._waiter is not None and not self._waiter.done():
            self._waiter.set_result(None)


class Watchers:
    """The open watches of the watch cache. Delivers each storage event to those whose key prefix matches."""

    def __init__(self) -> None:
        self.scheduler: Final = WakeScheduler()
        self._by_prefix: PrefixMap[Subscription] = PrefixMap()
        self._closed = False

    def join(
        self, prefix: str, *, backlog: Sequence[Event] = (), limit: BufferLimit = DEFAULT_BUFFER_LIMIT
    ) -> Subscription:
        """Start a watch on the storage keys that begin with ``prefix``, and return its subscription.

        The watch first receives the past events in ``backlog`` that match the prefix, and then new events. It fails
        if its unread events exceed ``limit``.
        """
        subscription = Subscription(self, prefix, [event for event in backlog if event.key.startswith(prefix)], limit)
        self._by_prefix.add(prefix, subscription)
        if self._closed:
            subscription.close()
        return subscription

    def leave(self, prefix: str, subscription: Subscription) -> None:
        """Stop delivering events to a subscription."""
        self._by_prefix.discard(prefix, subscription)

    def publish(self, event: Event) -> None:
        """Deliver an event to every subscription whose prefix matches."""
        if subscriptions := self._by_prefix.matching(event.key):
            size = _size_of(event)
            for subscription in subscriptions:
                subscription.offer(event, size)
            self.scheduler.schedule(subscriptions)

    def end(self) -> None:
        """End all open watches, while still allowing new ones."""
        for subscription in list(self._by_prefix):
            subscription.close()

    def close(self) -> None:
        """Close the current subscriptions and any that are opened later."""
        self._closed = True
        self.end()


def _size_of(event: Event) -> int:
    """Return the size of the object that an event carries, which for a deletion is the deleted one."""
    return len(event.value or (event.previous.value if event.previous is not None else b""))
