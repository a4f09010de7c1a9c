"""The CRD finalizer: deletes the custom resources of a terminating CRD, then lets the CRD be removed."""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

from typing_extensions import override

from crdkit.controllers.controller import Controller
from crdkit.crd import status
from crdkit.meta import time
from crdkit.meta.errors import join_messages
from crdkit.meta.types import JsonObject
from crdkit.registry.delete_options import DeleteOptions
from crdkit.registry.field_management import APISERVER_MANAGER
from crdkit.resources.registry import Registry
from crdkit.scheme.kinds import CUSTOM_RESOURCE_DEFINITION
from crdkit.storage.types import Event, EventKind

WAIT_SECONDS: Final = 60.0
"""How long to wait for the finalizers of custom resources before reporting that some remain."""
RETRY_SECONDS: Final = 1.0
HELD_CRD_DELAY_SECONDS: Final = 0.1
"""The delay before cleaning up a CRD that has other finalizers, and so cannot be removed yet anyway.

Before 1.37, creates are rejected only while the cleanup runs. Without a delay, it would end before the client's next
request, unlike on a real cluster.
"""


class CRDFinalizer(Controller):
    """A controller that deletes the custom resources of a terminating CRD, then removes its cleanup finalizer."""

    prefix = CUSTOM_RESOURCE_DEFINITION.prefix
    workers = 5

    def __init__(self, registry: Registry) -> None:
        super().__init__(registry)
        self._terminating: set[str] = set()
        self._waiting: set[str] = set()
        """Terminating CRDs whose remaining custom resources are held by finalizers."""

    @override
    async def start(self) -> None:
        await super().start()
        self.subscribe("", self._on_instance_event)

    @override
    def on_event(self, event: Event) -> None:
        name = event.key.removeprefix(self.prefix)
        crd = self.registry.crds.get(name)
        if crd is None or not status.needs_cleanup(crd.raw):
            self._terminating.discard(name)
            self._waiting.discard(name)
        elif name not in self._terminating:  # our own status updates must not cancel a delay
            self._terminating.add(name)
            if len(crd.raw["metadata"]["finalizers"]) > 1:
                self.queue.add_after(name, HELD_CRD_DELAY_SECONDS)
            else:
                self.queue.add(name)

    def _on_instance_event(self, event: Event) -> None:
        if event.kind is EventKind.DELETE:
            for name in self._waiting:
                if event.key.startswith(_instance_prefix(name)) and not self._has_instances(name):
                    self.queue.add(name)

    @override
    async def reconcile(self, key: str) -> None:
        if key in self._waiting and self._has_instances(key):
            await self._update(key, status.await_cleanup, "context deadline exceeded")
        self._waiting.discard(key)
        await self._update(key, status.begin_cleanup)
        crd = self.registry.crds.get(key)
        if crd is None or key not in self._terminating:
            return
        if crd.established:
            from crdkit.resources.custom.resource import CustomResource  # noqa: PLC0415 (start-up time)

            # Built here because the storage version need not be served.
            resource = CustomResource(crd.storage_version, self.registry.crds.get, self.registry.crds.converter(crd))
            if errors := await self.client.delete_all(resource, _instance_prefix(key), DeleteOptions()):
                await self._update(key, status.fail_cleanup, f"could not issue all deletes: {join_messages(errors)}")
                self.queue.add_after(key, RETRY_SECONDS)
                return
            if self._has_instances(key):
                self._waiting.add(key)
                self.queue.add_after(key, WAIT_SECONDS)
                return
        await self._update(key, status.finish_cleanup)

    def _has_instances(self, name: str) -> bool:
        return bool(self.cache.list(_instance_prefix(name), limit=1).entries)

    async def _update(self, name: str, transition: Callable[..., JsonObject | None], *message: str) -> None:
        """Record the progress of a CRD's cleanup in its status, unless the cleanup is already over.

        ``transition`` takes the CRD, the current time and any ``message``, and returns the updated CRD.
        """
        await self.client.update(
            CUSTOM_RESOURCE_DEFINITION,
            name,
            lambda crd: transition(crd, time.now(), *message) if status.needs_cleanup(crd) else None,
            manager=APISERVER_MANAGER,
        )


def _instance_prefix(name: str) -> str:
    plural, _, group = name.partition(".")
    return f"/registry/{group}/{plural}/"
