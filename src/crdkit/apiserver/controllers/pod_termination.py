"""The controller that completes the graceful deletion of pods, which is a kubelet's job on a real cluster."""

import time
from datetime import datetime
from typing import Final, override

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.scheme.kinds import LEASE, find_kind
from crdkit.apiserver.controllers.client import controller_user, ignore_concurrent_changes
from crdkit.apiserver.controllers.controller import Controller, is_terminating
from crdkit.apiserver.storage.types import Event
from crdkit.apiserver.trace.decisions import because

_POD: Final = find_kind("v1", "Pod")
_USER: Final = controller_user("pod-garbage-collector")
_RECHECK_SECONDS: Final = 5.0


class PodTerminationController(Controller):
    """Stands in for the kubelet by removing terminating pods at once, without waiting for their grace period.

    A pod whose node has a heartbeat Lease that has not expired is left to that node's kubelet.
    """

    prefix = _POD.prefix
    workers = 4

    @override
    def on_event(self, event: Event) -> None:
        if is_terminating(event.value):
            self.queue.add(event.key)

    @override
    async def reconcile(self, key: str) -> None:
        entry = self.cache.get(key)
        if entry is None or not (pod := json.decode(entry.value))["metadata"].get("deletionGracePeriodSeconds"):
            return
        if self._has_heartbeat(pod["spec"].get("nodeName", "")):
            self.queue.add_after(key, _RECHECK_SECONDS)  # A node with a heartbeat has a kubelet to do this.
            return
        options = {"gracePeriodSeconds": 0, "preconditions": {"uid": pod["metadata"]["uid"]}}
        with ignore_concurrent_changes(), because("no kubelet runs that would finish its deletion"):
            await self.client.delete(self.registry.resource_of(_POD), key, options, _USER)

    def _has_heartbeat(self, node: str) -> bool:
        entry = self.cache.get(f"{LEASE.prefix}kube-node-lease/{node}")
        if entry is None:
            return False
        spec = json.decode(entry.value).get("spec", {})
        if not spec.get("renewTime") or not spec.get("leaseDurationSeconds"):
            return True
        # An earlier server with a simulation leaves its Leases behind, possibly with a clock that was advanced.
        age = time.time() - datetime.fromisoformat(spec["renewTime"]).timestamp()
        return abs(age) < int(spec["leaseDurationSeconds"])
