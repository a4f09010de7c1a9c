"""The controllers of ReplicaSets and ReplicationControllers, which keep a number of pods running.

See https://kubernetes.io/docs/concepts/workloads/controllers/replicaset/.
"""

from collections import Counter
from collections.abc import Sequence
from itertools import repeat
from typing import override

from crdkit.apimachinery.meta.conditions import find_condition
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import annotations_of
from crdkit.apiserver.controllers.client import is_concurrent_change
from crdkit.simulation.controllers.pod_groups import PodGroups, PodOwner
from crdkit.simulation.objects import (
    MAX_PODS,
    REPLICA_SET,
    REPLICATION_CONTROLLER,
    condition_of,
    integer,
    is_deleted,
    is_ready,
    new_pod,
    seconds_of,
    with_condition,
    without_condition,
)
from crdkit.simulation.reconciler import RequestFailed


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


def status_of(obj: JsonObject, pods: PodGroups, error: RequestFailed | None, now: float) -> JsonObject:
    """Return the status of a ReplicaSet or ReplicationController, given its pods and its last rejected request."""
    status: JsonObject = obj["status"] | {
        "observedGeneration": obj["metadata"]["generation"],
        "replicas": pods.count(lambda pod: pod.is_active),
        "fullyLabeledReplicas": pods.count(lambda pod: pod.is_active and pod.has_template_labels),
        "readyReplicas": pods.count(lambda pod: pod.is_active and pod.is_ready),
        "availableReplicas": pods.count(lambda pod: pod.is_active and pod.available_at <= now),
    }
    if obj["kind"] == REPLICA_SET.kind:
        status["terminatingReplicas"] = pods.count(lambda pod: pod.is_deleted and not pod.is_finished)
    if error is None:
        return without_condition(status, "ReplicaFailure")
    if condition_of(status, "ReplicaFailure"):  # Each attempt's message names another pod.
        return status
    return with_condition(status, "ReplicaFailure", True, now, reason=error.reason, message=str(error))


class ReplicaSetController(PodOwner):
    """Creates and deletes the pods of ReplicaSets."""

    kind, component = REPLICA_SET, "replicaset-controller"

    @override
    def changing_pods(self, obj: JsonObject) -> int:
        # A Deployment reacts to each status with a new size, so any of the pods may be replaced next.
        return len(self.pods_of(obj))

    @override
    async def sync_object(self, obj: JsonObject) -> None:
        pods = await self.claim_pods(obj)
        active = pods.count(lambda pod: pod.is_active)
        missing = 0 if is_deleted(obj) else min(obj["spec"]["replicas"], MAX_PODS) - active
        error = None
        try:
            if missing > 0:
                await self.create_pods(obj, repeat(new_pod(obj, obj["spec"]["template"]), missing))
            elif missing < 0:
                await self.delete_pods(obj, deletion_order(pods.select(lambda pod: pod.is_active))[:-missing])
        except RequestFailed as failure:
            if is_concurrent_change(failure):
                raise
            error = failure
        now, pods = self.clock.now(), self.pods_of(obj)
        self.wake_at(obj, pods.next_available(now))
        await self.update_status(self.kind, obj, status_of(obj, pods, error, now))
        if error is not None:
            raise error


class ReplicationController(ReplicaSetController):
    """Creates and deletes the pods of ReplicationControllers."""

    kind, component = REPLICATION_CONTROLLER, "replication-controller"

    @override
    def selector(self, obj: JsonObject) -> JsonObject:
        return {"matchLabels": obj["spec"]["selector"]}
