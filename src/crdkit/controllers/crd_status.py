"""The controller that sets the NamesAccepted and Established conditions of CRDs.

kube-apiserver has one controller per condition. Here a single one makes the same status updates one after another,
in the order that `crdkit.crd.status.next_status` defines.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from typing_extensions import override

from crdkit.controllers.controller import Controller
from crdkit.crd import status
from crdkit.meta import time
from crdkit.meta.types import JsonObject
from crdkit.registry.field_management import APISERVER_MANAGER
from crdkit.scheme.kinds import CUSTOM_RESOURCE_DEFINITION
from crdkit.storage.types import Event

if TYPE_CHECKING:
    from crdkit.crd.model import CRD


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
        await self.client.update(CUSTOM_RESOURCE_DEFINITION, key, self._next_status, manager=APISERVER_MANAGER)

    def _next_status(self, crd: JsonObject) -> JsonObject | None:
        group = [other.raw for other in self._same_group(crd["metadata"]["name"])]
        return status.next_status(crd, group, time.now(), self.registry.kube)

    def _same_group(self, name: str) -> list[CRD]:
        group = name.partition(".")[2]
        return [crd for crd in self.registry.crds.all() if crd.group == group]
