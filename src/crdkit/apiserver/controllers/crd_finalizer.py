"""The CRD finalizer: deletes the custom resources of a terminating CRD, then lets the CRD be removed."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from typing import TYPE_CHECKING, Final, override

from crdkit.apiextensions.crd import status
from crdkit.apimachinery.meta import time
from crdkit.apimachinery.meta.errors import join_messages
from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import CUSTOM_RESOURCE_DEFINITION
from crdkit.apiserver.controllers.controller import Controller
from crdkit.apiserver.controllers.crd_status import update_crd
from crdkit.apiserver.registry.delete_options import DeleteOptions
from crdkit.apiserver.registry.handlers.delete import delete_entry
from crdkit.apiserver.registry.resource import ResourceChanged
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.storage.types import Event, EventKind
from crdkit.apiserver.trace.decisions import because

if TYPE_CHECKING:
    from crdkit.apiextensions.crd.model import CRD

WAIT_SECONDS: Final = 60.0
"""How long to wait for the finalizers of custom resources before reporting that some remain."""
RETRY_SECONDS: Final = 1.0
MIN_CLEANUP_SECONDS: Final = 0.1
"""The least time that the cleanup of a CRD takes. On a cluster, it does not end before the client's next request.

Clients rely on that time: kube-rs' examples delete a CRD, and only then open a watch to wait for its removal.
Also, before 1.37, creates are rejected only while the cleanup runs.
"""


class CRDFinalizer(Controller):
    """A controller that deletes the custom resources of a terminating CRD, then removes its cleanup finalizer."""

    prefix = CUSTOM_RESOURCE_DEFINITION.prefix
    workers = 5

    def __init__(self, registry: Registry) -> None:
        super().__init__(registry)
        self._terminating: dict[str, float] = {}
        """The CRDs that need a cleanup, with the time of the event loop before which that must not end."""
        self._waiting: set[str] = set()
        """Terminating CRDs whose remaining custom resources are held by finalizers."""
        self.subscribe("", self._on_instance_event)

    @override
    def on_event(self, event: Event) -> None:
        name = event.key.removeprefix(self.prefix)
        crd = self.registry.crds.get(name)
        if crd is None or not status.needs_cleanup(crd.raw):
            self._terminating.pop(name, None)
            self._waiting.discard(name)
        elif name not in self._terminating:  # our own status updates must not cancel a delay
            self._terminating[name] = asyncio.get_running_loop().time() + MIN_CLEANUP_SECONDS
            self.queue.add(name)

    @override
    async def sync(self) -> None:
        """Finish each cleanup without waiting for `MIN_CLEANUP_SECONDS`, so that no snapshot keeps a deleted CRD."""
        for name in self._terminating.keys() - self._waiting:
            self._terminating[name] = 0
            self.queue.add(name)
        await super().sync()

    def _on_instance_event(self, event: Event) -> None:
        if event.kind is EventKind.DELETE:
            for name in self._waiting:
                if event.key.startswith(instance_prefix(name)) and not self._has_instances(name):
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
            if errors := await self._delete_instances(crd):
                await self._update(key, status.fail_cleanup, f"could not issue all deletes: {join_messages(errors)}")
                self.queue.add_after(key, RETRY_SECONDS)
                return
            if self._has_instances(key):
                self._waiting.add(key)
                self.queue.add_after(key, WAIT_SECONDS)
                return
        remaining = self._terminating.get(key, 0) - asyncio.get_running_loop().time()
        if remaining > 0:
            self.queue.add_after(key, remaining)
        else:
            await self._update(key, status.finish_cleanup)

    async def _delete_instances(self, crd: CRD) -> list[str]:
        """Delete the custom resources of a CRD, and return the distinct messages of the deletions that failed.

        As in kube-apiserver, this skips admission.
        """
        from crdkit.apiserver.resources.custom.resource import CustomResource  # noqa: PLC0415 (start-up time)

        crds = self.registry.crds
        resource = crds.resource(crd.group, crd.storage_version.name, crd.names.plural)
        if resource is None:  # The storage version need not be served.
            resource = CustomResource(crd.storage_version, crds.get, crds.converter(crd))
        self.cache.require_readable(resource.info.prefix)
        errors: dict[str, None] = {}
        async for entry in time_sliced(self.cache.list(resource.info.prefix).entries):
            try:
                with because("its CRD was deleted"):
                    await delete_entry(self.registry.store, resource, entry.key, DeleteOptions())
            except ResourceChanged:
                return [f"the CRD of {resource.info.group_resource} changed during the deletion"]
            except StatusError as error:
                if error.status.get("reason") != "NotFound":
                    errors[str(error)] = None
        return list(errors)

    def _has_instances(self, name: str) -> bool:
        return bool(self.cache.list(instance_prefix(name), limit=1).entries)

    async def _update(self, name: str, transition: Callable[..., JsonObject | None], *message: str) -> None:
        """Record the progress of a CRD's cleanup in its status, unless the cleanup is already over.

        ``transition`` takes the CRD, the current time and any ``message``, and returns the updated CRD.
        """
        await update_crd(
            self.registry,
            name,
            lambda crd: transition(crd, time.now(), *message) if status.needs_cleanup(crd) else None,
        )


def instance_prefix(name: str) -> str:
    """Return the storage key prefix of the custom resources of the CRD with a name."""
    plural, _, group = name.partition(".")
    return f"/registry/{group}/{plural}/"
