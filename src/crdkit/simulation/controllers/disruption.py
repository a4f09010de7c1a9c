"""The disruption controller, which keeps the status of PodDisruptionBudgets up to date for the eviction API.

See https://kubernetes.io/docs/tasks/run-application/configure-pdb/.
"""

from collections.abc import Sequence
from typing import Final, override

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.simulation.objects import (
    BUDGET,
    DEPLOYMENT,
    POD,
    REPLICA_SET,
    REPLICATION_CONTROLLER,
    STATEFUL_SET,
    controller_of,
    count_of,
    is_deleted,
    is_ready,
    name_of,
    namespace_of,
    seconds_of,
    selects,
    uid_of,
    with_condition,
)
from crdkit.simulation.reconciler import Reconciler

_EVICTION_SECONDS: Final = 120
"""How long a pod whose eviction was allowed counts as disrupted if it is not deleted."""
_RECOUNT_SECONDS: Final = 30.0


class _UnknownScale(Exception):
    """The number of replicas of a pod's controller cannot be determined."""


def status_of(budget: JsonObject, pods: Sequence[JsonObject], expected: int, now: float) -> JsonObject:
    """Return the status of a PodDisruptionBudget that selects ``pods``, of which there should be ``expected``."""
    spec, evictions = budget["spec"], budget["status"].get("disruptedPods", {})
    present = {name_of(pod): pod for pod in pods if not is_deleted(pod)}
    disrupted = {
        name: at for name, at in evictions.items() if name in present and seconds_of(at) + _EVICTION_SECONDS > now
    }
    healthy = sum(is_ready(pod) for name, pod in present.items() if name not in disrupted)
    if "maxUnavailable" in spec:
        desired = max(expected - count_of(spec["maxUnavailable"], expected, round_up=True), 0)
    else:
        desired = count_of(spec.get("minAvailable", 0), expected, round_up=True)
    allowed = max(healthy - desired, 0) if expected else 0
    counts = {
        "currentHealthy": healthy,
        "desiredHealthy": desired,
        "expectedPods": expected,
        "disruptedPods": disrupted,
    }
    status = budget["status"] | counts | {"observedGeneration": budget["metadata"]["generation"]}
    return _allowing(status, allowed, "SufficientPods" if allowed else "InsufficientPods", "", now)


def _allowing(status: JsonObject, count: int, reason: str, message: str, now: float) -> JsonObject:
    fields = {"reason": reason, "message": message, "observedGeneration": status.get("observedGeneration")}
    return with_condition(status | {"disruptionsAllowed": count}, "DisruptionAllowed", count > 0, now, **fields)


class DisruptionController(Reconciler):
    """Counts the healthy pods of each PodDisruptionBudget."""

    kind, component = BUDGET, "disruption-controller"

    @override
    def setup(self) -> None:
        self.watch(POD, self.objects.selecting)
        for kind in (DEPLOYMENT, REPLICA_SET, REPLICATION_CONTROLLER, STATEFUL_SET):
            self.informers[kind].handlers.append(self._on_workload_change)

    def _on_workload_change(self, old: JsonObject | None, new: JsonObject | None) -> None:
        """Reconcile the budgets of a namespace if the number of pods that they expect may have changed."""
        if (
            old
            and new
            and (old["spec"]["replicas"], controller_of(old)) == (new["spec"]["replicas"], controller_of(new))
        ):
            return
        if workload := new or old:
            self.queue.add(*map(self.key_of, self.objects.in_namespace(namespace_of(workload))))

    @override
    async def sync_object(self, obj: JsonObject) -> None:
        selector = obj["spec"].get("selector")
        candidates = self.informers[POD].labeled(namespace_of(obj), (selector or {}).get("matchLabels", {}))
        pods = [pod for pod in candidates if selects(selector, pod)]
        if not pods:
            self.notify(obj, "NoPods", "No matching pods found")
        try:
            status = status_of(obj, pods, await self._expected(obj, pods), self.clock.now())
        except _UnknownScale as error:
            self.warn(
                obj, "CalculateExpectedPodCountFailed", f"Failed to calculate the number of expected pods: {error}"
            )
            status = _allowing(obj["status"], 0, "SyncFailed", str(error), self.clock.now())
        for evicted in status.get("disruptedPods", {}).values():
            if (due := seconds_of(evicted) + _EVICTION_SECONDS) > self.clock.now():
                self.wake_at(obj, due)
        await self.update_status(BUDGET, obj, status)
        await self.pace(len(pods))

    async def _expected(self, budget: JsonObject, pods: Sequence[JsonObject]) -> int:
        """Return how many pods a budget expects: those that exist, or the replicas of their controllers."""
        spec = budget["spec"]
        if "maxUnavailable" not in spec and not isinstance(spec.get("minAvailable"), str):
            return len(pods) if "minAvailable" in spec else 0
        by_controller = {controller_of(pod).get("uid"): pod for pod in pods}
        if by_controller.pop(None, None):
            self.warn(budget, "UnmanagedPods", "Pods without a controller do not count towards the expected pods")
        return sum(dict([await self._scale(budget, pod) for pod in by_controller.values()]).values())

    async def _scale(self, budget: JsonObject, pod: JsonObject) -> tuple[str, int]:
        """Return the UID and the replicas of the workload that a pod belongs to. Raises `_UnknownScale`."""
        if owner := self.informers.controller(pod, (REPLICA_SET, REPLICATION_CONTROLLER, STATEFUL_SET)):
            owner = self.informers.controller(owner, (DEPLOYMENT,)) or owner
            return uid_of(owner), owner["spec"]["replicas"]
        self.queue.add_after(self.key_of(budget), _RECOUNT_SECONDS)  # Other kinds are not watched.
        link = controller_of(pod)
        if resource := self.registry.find_kind(link["apiVersion"], link["kind"]):
            if (endpoint := resource.endpoint("scale")) is None:
                raise _UnknownScale(f"{resource.info.group_resource} does not implement the scale subresource")
            entry = self.cache.get(resource.info.key(namespace_of(pod), link["name"]))
            if entry and uid_of(scale := await endpoint.read(entry)) == link["uid"]:
                return link["uid"], scale["spec"].get("replicas", 0)
        raise _UnknownScale(f"found no controllers for pod {fmt.quote(name_of(pod))}")
