"""The base class of all controllers, which watch stored objects and reconcile them through a work queue."""

import asyncio
from abc import ABC, abstractmethod
from collections.abc import Callable
from typing import ClassVar

from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apiserver.controllers.client import Client
from crdkit.apiserver.controllers.work_queue import WorkQueue
from crdkit.apiserver.registry.encoding.serialization import decode_metadata
from crdkit.apiserver.registry.field_management import CONTROLLER_MANAGER
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.storage.types import Event, EventKind


def is_terminating(value: bytes) -> bool:
    """Return whether the JSON-encoded Kubernetes object ``value`` has a deletionTimestamp."""
    return b'"deletionTimestamp"' in value and bool(decode_metadata(value).get("deletionTimestamp"))


class Controller(ABC):
    """The base class of background controllers: `on_event` queues work, and `reconcile` does it.

    A controller watches the objects whose storage keys start with ``prefix``, such as ``/registry/pods/``.
    Reconciling begins after `on_event` has seen every existing object.
    """

    prefix: str
    workers: ClassVar[int] = 1
    field_manager: ClassVar[str] = CONTROLLER_MANAGER

    def __init__(self, registry: Registry) -> None:
        self.registry, self.cache, self.client = registry, registry.cache, Client(registry, self.field_manager)
        self.queue = WorkQueue(self.reconcile, name=type(self).__name__, workers=self.workers)
        self._subscriptions: list[tuple[str, Callable[[Event], None]]] = []
        self._unsubscribe: list[Callable[[], None]] = []
        self._initial_list: asyncio.Task[None]

    @abstractmethod
    def on_event(self, event: Event) -> None:
        """React to a change to a watched object by adding whatever needs reconciling to the work queue.

        At start-up, this is also called for each existing object, as if it had just been created.
        """

    @abstractmethod
    async def reconcile(self, key: str) -> None:
        """Process one work queue item, usually an object's name or storage key. A failure is retried with backoff."""

    async def start(self) -> None:
        """Start the controller in the background."""
        for prefix, callback in ((self.prefix, self.on_event), *self._subscriptions):
            self._unsubscribe.append(self.cache.subscribe(prefix, callback))
        self._initial_list = asyncio.create_task(self._list_existing(), name=type(self).__name__)

    async def stop(self) -> None:
        """Stop the controller and cancel its work."""
        for unsubscribe in self._unsubscribe:
            unsubscribe()
        self._initial_list.cancel()
        await asyncio.wait([self._initial_list])
        await self.queue.stop()

    async def sync(self) -> None:
        """Wait until every change so far has been reconciled, or has failed and is waiting for a retry."""
        await asyncio.wait([self._initial_list])
        await self.queue.drain()

    def subscribe(self, prefix: str, callback: Callable[[Event], None]) -> None:
        """Call ``callback`` for each change to an object whose storage key starts with ``prefix``, from `start` on."""
        self._subscriptions.append((prefix, callback))

    async def _list_existing(self) -> None:
        superseded: set[str] = set()
        unsubscribe = self.cache.subscribe(self.prefix, lambda event: superseded.add(event.key))
        try:
            async for entry in time_sliced(self.cache.list(self.prefix).entries):
                if entry.key not in superseded:
                    self.on_event(Event(EventKind.PUT, entry.key, entry.value, entry.revision, None))
        finally:
            unsubscribe()
        self.queue.start()
