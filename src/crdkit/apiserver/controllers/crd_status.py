"""The controller that sets the NamesAccepted and Established conditions of CRDs.

kube-apiserver has one controller per condition. Here a single one makes the same status updates one after another,
in the order that `crdkit.apiextensions.crd.status.next_status` defines.
"""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from typing import TYPE_CHECKING, override

from crdkit.apiextensions.crd import status
from crdkit.apimachinery.meta import time
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import CUSTOM_RESOURCE_DEFINITION
from crdkit.apiserver.controllers.controller import Controller
from crdkit.apiserver.registry.field_management import APISERVER_MANAGER, update_managed_fields
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.storage.types import Conflict, Event

if TYPE_CHECKING:
    from crdkit.apiextensions.crd.model import CRD


async def update_crd(registry: Registry, name: str, change: Callable[[JsonObject], JsonObject | None]) -> None:
    """Store the conditions and finalizers that the server itself gives a CRD, retrying on conflicts.

    ``change`` receives the current CRD and returns a modified copy, or None to skip the update. A terminating CRD
    that loses its last finalizer is deleted. Admission is skipped, because decoding and comparing a large CRD again
    for each condition would make installing it take almost twice as long.
    """
    resource = registry.crd_resource
    endpoint = resource.endpoint("status")
    assert endpoint is not None
    while (crd := registry.crds.get(name)) and (entry := registry.cache.get(resource.info.key("", name))):
        if (new := change(crd.raw)) is None or new == crd.raw:
            return
        with suppress(Conflict):
            if resource.main.strategy.should_delete_during_update(new, crd.raw):
                await registry.store.remove(resource, entry, crd.raw)
                return
            new = {**new, "metadata": dict(new["metadata"])}
            await update_managed_fields(endpoint, new, crd.raw, APISERVER_MANAGER)
            canonical = resource.serializations.is_canonical(entry)  # Conditions and finalizers have no defaults.
            encoded = await resource.encode(new)
            await registry.store.put(resource, entry.key, encoded, entry.revision, canonical=canonical)
            return


class CRDStatusController(Controller):
    """Checks each CRD's names for conflicts within its API group, then marks it Established so that it is served.

    The work queue holds CRD names.
    """

    prefix = CUSTOM_RESOURCE_DEFINITION.prefix
    workers = 1  # two workers could give the same name to two CRDs

    @override
    def on_event(self, event: Event) -> None:
        name = event.key.removeprefix(self.prefix)
        self.queue.add(name)
        if event.previous is not None:
            # The change may have freed a name that another CRD is waiting for.
            self.queue.add(*(crd.name for crd in self._same_group(name) if crd.names != crd.spec_names))

    @override
    async def reconcile(self, key: str) -> None:
        # Each write queues the CRD again, until its status needs no more changes.
        await update_crd(self.registry, key, self._next_status)

    def _next_status(self, crd: JsonObject) -> JsonObject | None:
        group = [other.raw for other in self._same_group(crd["metadata"]["name"])]
        return status.next_status(crd, group, time.now(), self.registry.kube)

    def _same_group(self, name: str) -> list[CRD]:
        group = name.partition(".")[2]
        return [crd for crd in self.registry.crds.all() if crd.group == group]
