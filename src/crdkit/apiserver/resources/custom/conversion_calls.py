"""Makes the conversion webhook calls that reads need, and shares them between concurrent readers."""

import asyncio
from collections import deque
from collections.abc import Awaitable, Callable, Sequence
from typing import Final

from crdkit.apiserver.registry.encoding.serialization import Encoded, Serialization, SerializationCache
from crdkit.apiserver.registry.unreadable import UnreadableObject
from crdkit.apiserver.storage.types import Entry

MAX_CONCURRENT_CALLS: Final = 32
"""The number of webhook calls that one list request may have in flight."""


class ConversionCalls:
    """Converts stored custom resources to the requested API version by webhook.

    ``serialize`` calls the webhook for one object, and its result is kept in ``cache``. Requests that need the
    same object at the same time share one call, so canceling a request does not cancel the call. With ``refresh=True``,
    a request makes its own call, like one that kube-apiserver serves from etcd.
    """

    def __init__(self, serialize: Callable[[Entry], Awaitable[Encoded]], cache: SerializationCache) -> None:
        self._serialize, self._cache = serialize, cache
        self._in_flight: dict[tuple[str, int], asyncio.Task[Serialization | UnreadableObject]] = {}

    async def convert(self, entry: Entry, *, refresh: bool = False) -> Serialization:
        """Convert one stored object to the served API version and return its JSON. Raises `UnreadableObject`."""
        if refresh:
            return self._cache.add(entry, await self._serialize(entry))
        if cached := self._cache.get(entry):
            return cached
        if (call := self._in_flight.get((entry.key, entry.revision))) is None:
            call = self._in_flight[entry.key, entry.revision] = asyncio.create_task(self._call(entry))
        outcome = await asyncio.shield(call)
        if isinstance(outcome, UnreadableObject):
            raise outcome
        return outcome

    async def convert_all(
        self, entries: Sequence[Entry], *, refresh: bool = False, max_failures: int = 1
    ) -> tuple[dict[str, Serialization], list[UnreadableObject]]:
        """Convert stored objects to the served API version concurrently, until ``max_failures`` of them have failed.

        Returns the JSON of the converted objects by storage key, and the errors in the order of ``entries``.
        """
        pending = deque(enumerate(entries))
        results: dict[str, Serialization] = {}
        failures: dict[int, UnreadableObject] = {}

        async def worker() -> None:
            while pending and len(failures) < max_failures:
                index, entry = pending.popleft()
                try:
                    results[entry.key] = await self.convert(entry, refresh=refresh)
                except UnreadableObject as error:
                    failures[index] = error

        await asyncio.gather(*(worker() for _ in range(min(MAX_CONCURRENT_CALLS, len(pending)))))
        return results, [failures[index] for index in sorted(failures)[:max_failures]]

    async def _call(self, entry: Entry) -> Serialization | UnreadableObject:
        """Convert a stored object by webhook, and cache the result.

        An error is returned instead of raised, so that asyncio does not log "exception was never retrieved" when all
        the requests that wanted the result have been canceled.
        """
        try:
            return self._cache.add(entry, await self._serialize(entry))
        except UnreadableObject as error:
            return error
        finally:
            del self._in_flight[entry.key, entry.revision]
