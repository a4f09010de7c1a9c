"""The controllers that taint Nodes by their conditions, and remove pods whose Node is tainted, gone or unset.

See https://kubernetes.io/docs/concepts/scheduling-eviction/taint-and-toleration/#taint-based-evictions.
"""

from collections.abc import Sequence
from typing import Final, override

from crdkit.apimachinery.meta.conditions import is_true
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.resources.core.pod.conditions import is_finished
from crdkit.simulation.objects import (
    NODE,
    POD,
    condition_of,
    is_deleted,
    is_ready,
    name_of,
    namespace_of,
    seconds_of,
    timestamp_of,
    uid_of,
    with_condition,
    with_spec,
)
from crdkit.simulation.placement import tolerates
from crdkit.simulation.reconciler import Reconciler

_PREFIX: Final = "node.kubernetes.io/"
_CONDITION_TAINTS: Final = {
    "not-ready": ("Ready", "False"),
    "unreachable": ("Ready", "Unknown"),
    "memory-pressure": ("MemoryPressure", "True"),
    "disk-pressure": ("DiskPressure", "True"),
    "pid-pressure": ("PIDPressure", "True"),
    "network-unavailable": ("NetworkUnavailable", "True"),
}
_MISSING_NODE_SECONDS: Final = 40
"""How long a pod outlives its Node, in case the Node is registered again."""
_POD_COLLECTION_SECONDS: Final = 10
"""The average wait for the real collector of pods, which runs every 20 seconds."""


def taints_of(node: JsonObject, now: float) -> list[JsonObject]:
    """Return the taints of a Node, with those that reflect its conditions and a cordon up to date."""
    wanted = [("unschedulable", "NoSchedule")] if node["spec"].get("unschedulable") else []
    for key, (name, value) in _CONDITION_TAINTS.items():
        if condition_of(node["status"], name).get("status") == value:
            wanted += [(key, "NoSchedule"), *([(key, "NoExecute")] if name == "Ready" else [])]
    managed = {(_PREFIX + key, "NoSchedule") for key in ("unschedulable", *_CONDITION_TAINTS)}
    managed |= {(_PREFIX + key, "NoExecute") for key in ("not-ready", "unreachable")}
    taints = {(taint["key"], taint["effect"]): taint for taint in node["spec"].get("taints", ())}
    added = {
        (_PREFIX + key, effect): {"key": _PREFIX + key, "effect": effect, "timeAdded": timestamp_of(now)}
        for key, effect in wanted
    }
    return [taints.get(key, taint) for key, taint in (taints | added).items() if key in added or key not in managed]


def tolerated_seconds(pod: JsonObject, taints: Sequence[JsonObject]) -> float:
    """Return for how long a pod may stay on a Node with some taints, which is infinity if it need not leave."""
    seconds = float("inf")
    for taint in (taint for taint in taints if taint["effect"] == "NoExecute"):
        toleration = next((entry for entry in pod["spec"].get("tolerations", ()) if tolerates(entry, taint)), None)
        seconds = min(seconds, toleration.get("tolerationSeconds", seconds) if toleration else 0)
    return seconds


class NodeLifecycleController(Reconciler):
    """Taints Nodes by their conditions, and marks the pods of a Node that is not ready as not ready."""

    kind, component = NODE, "node-controller"

    @override
    async def sync_object(self, obj: JsonObject) -> None:
        if not condition_of(obj["status"], "Ready"):
            return  # A Node keeps the taint that admission gave it until its kubelet reports.
        if (taints := taints_of(obj, self.clock.now())) != obj["spec"].get("taints", []):
            await self.update(NODE, with_spec(obj, taints=taints))
        if not is_true(obj, "Ready"):
            for pod in filter(is_ready, self.informers[POD].indexed("node", name_of(obj))):
                await self.update_status(POD, pod, with_condition(pod["status"], "Ready", False, self.clock.now()))
                self.warn(pod, "NodeNotReady", "Node is not ready")


class UnscheduledPodController(Reconciler):
    """Fails the deleted pods that a finalizer holds, and that no kubelet will stop because they have no Node."""

    kind = POD
    component = "pod-garbage-collector"

    @override
    def is_relevant(self, obj: JsonObject) -> bool:
        return is_deleted(obj) and "nodeName" not in obj["spec"] and not is_finished(obj)

    @override
    async def sync_object(self, obj: JsonObject) -> None:
        due = seconds_of(obj["metadata"]["deletionTimestamp"]) + _POD_COLLECTION_SECONDS
        if due > self.clock.now():
            self.wake_at(obj, due)
            return
        fields = {"phase": "Failed", "observedGeneration": obj["metadata"].get("generation")}
        await self.update_status(POD, obj, obj["status"] | fields)


class PodEvictionController(Reconciler):
    """Deletes the pods that do not tolerate a NoExecute taint of their Node, and those whose Node is gone."""

    kind, component = POD, "node-controller"

    @override
    def setup(self) -> None:
        self.watch(NODE, lambda node: self.objects.indexed("node", name_of(node)))
        self._since: dict[str, tuple[str, float]] = {}
        """For the key of each pod that has to leave: its UID, and since when."""

    def _patience(self, pod: JsonObject) -> float:
        if "nodeName" not in pod["spec"] or pod["metadata"].get("deletionGracePeriodSeconds") == 0:
            return float("inf")
        if (node := self.informers[NODE].get("", pod["spec"]["nodeName"])) is None:
            return 0 if is_deleted(pod) else _MISSING_NODE_SECONDS
        return float("inf") if is_deleted(pod) else tolerated_seconds(pod, node["spec"].get("taints", ()))

    @override
    def is_relevant(self, obj: JsonObject) -> bool:
        return self._patience(obj) != float("inf")

    @override
    async def sync_absent(self, key: str) -> None:
        self._since.pop(key, None)

    @override
    async def sync_object(self, obj: JsonObject) -> None:
        now, key = self.clock.now(), self.key_of(obj)
        if self._since.get(key, ("",))[0] != uid_of(obj):
            self._since[key] = uid_of(obj), now
        if (due := self._since[key][1] + self._patience(obj)) > now:
            self.wake_at(obj, due)
        elif self.informers[NODE].get("", obj["spec"]["nodeName"]):
            await self._mark(
                obj, obj["status"], "DeletionByTaintManager", "Taint manager: deleting due to NoExecute taint"
            )
            await self.delete(POD, obj)
            self.notify(obj, "TaintManagerEviction", f"Marking for deletion Pod {namespace_of(obj)}/{name_of(obj)}")
        else:
            if not is_finished(obj):
                await self._mark(
                    obj, obj["status"] | {"phase": "Failed"}, "DeletionByPodGC", "PodGC: node no longer exists"
                )
            await self.delete(POD, obj, gracePeriodSeconds=0)

    async def _mark(self, pod: JsonObject, status: JsonObject, reason: str, message: str) -> None:
        status = with_condition(status, "DisruptionTarget", True, self.clock.now(), reason=reason, message=message)
        await self.update_status(POD, pod, status)
