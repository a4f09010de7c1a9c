"""Batches the conversion webhook calls that reads need, and shares them between concurrent readers."""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Awaitable, Callable, Sequence
from typing import Final, NamedTuple, TypeAlias

from crdkit.meta.status import StatusError
from crdkit.registry.encoding.serialization import Encoded, Serialization, SerializationCache
from crdkit.storage.types import Entry

MAX_CONCURRENT_CALLS: Final = 32
"""The number of webhook calls that one list request may have in flight."""

_EntryId: TypeAlias = tuple[str, int]


class _Call(NamedTuple):
    task: asyncio.Task[dict[_EntryId, Serialization] | StatusError]
    size: int


class ConversionCalls:
    """Converts stored custom resources to the requested API version with as few webhook calls as possible.

    ``serialize`` calls the webhook for up to ``batch_size`` objects, and its results are kept in ``cache``. Requests
    that need the same object at the same time share one call, so canceling a request does not cancel the call.
    """

    def __init__(
        self,
        serialize: Callable[[Sequence[Entry]], Awaitable[list[Encoded]]],
        cache: SerializationCache,
        batch_size: int,
    ) -> None:
        self._serialize, self._cache, self._batch_size = serialize, cache, batch_size
        self._in_flight: dict[_EntryId, _Call] = {}

    async def convert(self, entry: Entry) -> Serialization:
        """Convert one stored object to the served API version and return its JSON. Raises `StatusError` on failure."""
        return (await self._convert_batch([entry]))[entry.key]

    async def convert_all(self, entries: Sequence[Entry]) -> dict[str, Serialization]:
        """Convert stored objects to the served API version in concurrent batches, and return their JSON by storage key.

        Raises the `StatusError` of the first object that fails.
        """
        starts = deque(range(0, len(entries), self._batch_size))
        results: dict[str, Serialization] = {}
        failures: dict[int, StatusError] = {}

        async def worker() -> None:
            while starts and not failures:
                start = starts.popleft()
                try:
                    results.update(await self._convert_batch(entries[start : start + self._batch_size]))
                except StatusError as error:
                    failures[start] = error

        await asyncio.gather(*(worker() for _ in range(min(MAX_CONCURRENT_CALLS, len(starts)))))
        if failures:
            raise failures[min(failures)]
        return results

    async def _convert_batch(self, entries: Sequence[Entry]) -> dict[str, Serialization]:
        results = {entry.key: cached for entry in entries if (cached := self._cache.get(entry))}
        missing = [entry for entry in entries if not self._cache.get(entry)]
        own_call = None
        if unclaimed := [entry for entry in missing if _id(entry) not in self._in_flight]:
            own_call = _Call(asyncio.create_task(self._call(unclaimed)), len(unclaimed))
            self._in_flight |= dict.fromkeys(map(_id, unclaimed), own_call)
        for entry, call in [(entry, self._in_flight[_id(entry)]) for entry in missing]:
            outcome = await asyncio.shield(call.task)
            if not isinstance(outcome, StatusError):
                results[entry.key] = outcome[_id(entry)]
            elif call is own_call or call.size == 1:
                raise outcome
            else:  # Another reader's batch may have failed because of a different object.
                results[entry.key] = await self.convert(entry)
        return results

    async def _call(self, entries: Sequence[Entry]) -> dict[_EntryId, Serialization] | StatusError:
        """Convert a batch of stored objects by webhook, cache the results and return them by (storage key, revision).

        An error is returned instead of raised, so that asyncio does not log "exception was never retrieved" when all
        the requests that wanted the result have been canceled.
        """
        try:
            served = await self._serialize(entries)
        except StatusError as error:
            return error
        finally:
            for entry in entries:
                self._in_flight.pop(_id(entry), None)
        return {_id(entry): self._cache.add(entry, encoded) for entry, encoded in zip(entries, served, strict=True)}


def _id(entry: Entry) -> _EntryId:
    return entry.key, entry.revision
