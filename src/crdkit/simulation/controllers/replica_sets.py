"""The controllers of ReplicaSets and ReplicationControllers, which keep a number of pods running.

See https://kubernetes.io/docs/concepts/workloads/controllers/replicaset/.
"""

from collections import Counter
from collections.abc import Sequence
from itertools import repeat
from typing import override

from crdkit.apimachinery.meta.conditions import find_condition
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import annotations_of, labels_of
from crdkit.apiserver.controllers.client import is_concurrent_change
from crdkit.apiserver.resources.core.pod.conditions import is_finished
from crdkit.simulation.objects import (
    MAX_PODS,
    POD,
    REPLICA_SET,
    REPLICATION_CONTROLLER,
    available_at,
    condition_of,
    integer,
    is_active,
    is_deleted,
    is_ready,
    new_pod,
    next_available,
    seconds_of,
    selects,
    with_condition,
    without_condition,
)
from crdkit.simulation.reconciler import Reconciler, RequestFailed


def deletion_order(pods: Sequence[JsonObject]) -> list[JsonObject]:
    """Sort pods so that those whose loss hurts least come first, such as unscheduled, unready or new ones."""
    neighbors = Counter(pod["spec"].get("nodeName") for pod in pods)

    def rank(pod: JsonObject) -> tuple[float, ...]:
        statuses = pod["status"].get("containerStatuses", ())
        return (
            "nodeName" in pod["spec"],
            {"Pending": 0, "Unknown": 1}.get(pod["status"].get("phase"), 2),
            is_ready(pod),
            integer(annotations_of(pod).get("controller.kubernetes.io/pod-deletion-cost")),
            -neighbors[pod["spec"].get("nodeName")],
            -seconds_of(find_condition(pod, "Ready").get("lastTransitionTime")) if is_ready(pod) else 0,
            -max((status.get("restartCount", 0) for status in statuses), default=0),
            -seconds_of(pod["metadata"]["creationTimestamp"]),
        )

    return sorted(pods, key=rank)


def status_of(obj: JsonObject, pods: Sequence[JsonObject], error: RequestFailed | None, now: float) -> JsonObject:
    """Return the status of a ReplicaSet or ReplicationController, given its pods and its last rejected request."""
    active, spec = [pod for pod in pods if is_active(pod)], obj["spec"]
    labels = labels_of(spec["template"]).items()
    status: JsonObject = obj["status"] | {
        "observedGeneration": obj["metadata"]["generation"],
        "replicas": len(active),
        "fullyLabeledReplicas": sum(labels <= labels_of(pod).items() for pod in active),
        "readyReplicas": sum(map(is_ready, active)),
        "availableReplicas": sum(available_at(pod, spec.get("minReadySeconds", 0)) <= now for pod in active),
    }
    if obj["kind"] == REPLICA_SET.kind:
        status["terminatingReplicas"] = sum(is_deleted(pod) and not is_finished(pod) for pod in pods)
    if error is None:
        return without_condition(status, "ReplicaFailure")
    if condition_of(status, "ReplicaFailure"):  # Each attempt's message names another pod.
        return status
    return with_condition(status, "ReplicaFailure", True, now, reason=error.reason, message=str(error))


class ReplicaSetController(Reconciler):
    """Creates and deletes the pods of ReplicaSets."""

    kind, component = REPLICA_SET, "replicaset-controller"

    @override
    def setup(self) -> None:
        self.watch_children(POD)

    @override
    async def sync_object(self, obj: JsonObject) -> None:
        selector, pods = self.selector(obj), self.informers[POD]
        active = list(filter(is_active, await self.claim(obj, POD, lambda pod: selects(selector, pod))))
        missing = 0 if is_deleted(obj) else min(obj["spec"]["replicas"], MAX_PODS) - len(active)
        error = None
        try:
            if missing > 0:
                await self.create_pods(obj, repeat(new_pod(obj, obj["spec"]["template"]), missing))
            elif missing < 0:
                await self.delete_pods(obj, deletion_order(active)[:-missing])
        except RequestFailed as failure:
            if is_concurrent_change(failure):
                raise
            error = failure
        now, owned = self.clock.now(), pods.controlled_by(obj)
        self.wake_at(obj, next_available(owned, obj["spec"].get("minReadySeconds", 0), now))
        await self.update_status(self.kind, obj, status_of(obj, owned, error, now))
        if error is not None:
            raise error


class ReplicationController(ReplicaSetController):
    """Creates and deletes the pods of ReplicationControllers."""

    kind, component = REPLICATION_CONTROLLER, "replication-controller"

    @override
    def selector(self, obj: JsonObject) -> JsonObject:
        return {"matchLabels": obj["spec"]["selector"]}
