"""Converts custom resources by webhook as they are written, as the watch caches of kube-apiserver do.

A webhook that goes down later then affects only later writes, and the first list of a version is quick.
"""

import asyncio
from collections import OrderedDict
from collections.abc import Callable, Sequence
from contextvars import Context

from crdkit.apiserver.resources.custom.resource import CustomResource
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.types import Event


class WriteConversions:
    """Converts the objects that are written under a storage ``prefix``, one at a time and in the background.

    ``resources`` returns the served versions of their CRD.
    """

    def __init__(self, cache: Cache, prefix: str, resources: Callable[[], Sequence[CustomResource]]) -> None:
        self._cache = cache
        self._resources = resources
        self._written: OrderedDict[str, None] = OrderedDict()
        self._task: asyncio.Task[None] | None = None
        self._unsubscribe = cache.subscribe(prefix, self._on_event)

    def stop(self) -> None:
        """Stop converting objects."""
        self._unsubscribe()
        if self._task is not None:
            self._task.cancel()

    async def finish(self, seconds: float) -> None:
        """Wait for the conversions of the writes so far, but at most for some time."""
        if self._task is not None:
            await asyncio.wait([self._task], timeout=seconds)

    def _on_event(self, event: Event) -> None:
        if not event.value:
            self._written.pop(event.key, None)
            return
        self._written[event.key] = None
        if self._task is None or self._task.done():
            # In the writer's context, a failed call would appear in the trace of its request.
            self._task = asyncio.create_task(self._convert_written(), name="write conversions", context=Context())

    async def _convert_written(self) -> None:
        while self._written:
            key, _ = self._written.popitem(last=False)
            for resource in self._resources():
                if entry := self._cache.get(key):
                    await resource.convert_for_cache(entry)
            await asyncio.sleep(0)  # An object that is already converted takes no call, and so would not yield.
