"""Simplified Deployment and ReplicaSet controllers, which create pods and report status under ``--simulate``."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

from typing_extensions import override

from crdkit.controllers.simulation.objects import (
    DEPLOYMENT,
    POD,
    REPLICA_SET,
    annotation,
    digest,
    label,
    owned_metadata,
    with_labels,
)
from crdkit.controllers.simulation.simulator import ANNOTATION
from crdkit.controllers.simulation.workloads import MAX_PODS, WorkloadSimulator, count_ready, new_pod
from crdkit.managedfields import last_applied
from crdkit.meta.types import JsonObject
from crdkit.resources.core.pod.conditions import find_condition, has_condition, is_finished, set_condition

_HASH: Final = "pod-template-hash"
_REVISION: Final = "deployment.kubernetes.io/revision"
_NOT_COPIED: Final = (ANNOTATION, last_applied.ANNOTATION)


class ReplicaSetSimulator(WorkloadSimulator):
    """Creates and deletes pods to match each ReplicaSet's replicas. Unready pods are deleted first, then the newest."""

    kind, prefix = REPLICA_SET, REPLICA_SET.prefix

    @override
    async def simulate(self, obj: JsonObject) -> None:
        replicas = obj["spec"]["replicas"]
        pods = [pod for pod in await self.dependents(POD, obj) if not is_finished(pod)]
        pods.sort(key=lambda pod: not has_condition(pod, "Ready"))
        await self.delete(POD, pods[replicas:])
        rejection = await self.create_pods(obj, [new_pod(obj, {})] * (min(replicas, MAX_PODS) - len(pods)), replicas)
        obj["status"].update(
            observedGeneration=obj["metadata"]["generation"],
            replicas=len(pods),
            fullyLabeledReplicas=len(pods),
            readyReplicas=count_ready(pods),
            availableReplicas=count_ready(pods),
        )
        _set_replica_failure(obj, rejection)


class DeploymentSimulator(WorkloadSimulator):
    """Simulates Deployment rollouts.

    Each new pod template gets a ReplicaSet. Older ReplicaSets are scaled down as the new pods become available.
    """

    kind, prefix = DEPLOYMENT, DEPLOYMENT.prefix
    depends_on = (REPLICA_SET,)

    @override
    async def simulate(self, obj: JsonObject) -> None:
        replica_sets = sorted(await self.dependents(REPLICA_SET, obj), key=_revision, reverse=True)
        template_hash = digest(obj["spec"]["template"])
        current = next((item for item in replica_sets if label(item, _HASH) == template_hash), None)
        old = [item for item in replica_sets if item is not current]
        if not obj["spec"].get("paused"):
            current = current or await self.create(REPLICA_SET, _new_replica_set(obj, template_hash))
            revision = max(_revision(current), max(map(_revision, old), default=0) + 1)
            _record_revision(obj, current, revision)
            replica_sets = [current, *old]
        if replica_sets:
            await self._scale(obj["spec"], *replica_sets)
        _set_counts(obj, current, replica_sets)
        _set_conditions(obj, failing=await self.outcome(_annotated_template(obj)) == "fail")

    async def _scale(self, spec: JsonObject, newest: JsonObject, *older: JsonObject) -> None:
        recreate = spec["strategy"]["type"] == "Recreate"
        unused = [item for item in older if not item["spec"]["replicas"] and not item["status"].get("replicas")]
        newest["spec"]["replicas"] = 0 if recreate and len(unused) < len(older) else spec["replicas"]
        await self.update(REPLICA_SET, newest)
        shortfall = 0 if recreate else max(0, spec["replicas"] - newest["status"].get("availableReplicas", 0))
        for item in older:
            item["spec"]["replicas"] = min(
                item["spec"]["replicas"], item["status"].get("availableReplicas", 0), shortfall
            )
            shortfall -= item["spec"]["replicas"]
            await self.update(REPLICA_SET, item)
        await self.delete(REPLICA_SET, unused[spec["revisionHistoryLimit"] :])


def _annotated_template(deployment: JsonObject) -> JsonObject:
    """Return a copy of a Deployment that also carries the annotations of its pod template.

    This lets the caller find the ``crdkit/simulate`` annotation in either place. The template takes precedence.
    """
    metadata = deployment["metadata"]
    annotations = metadata.get("annotations", {}) | deployment["spec"]["template"]["metadata"].get("annotations", {})
    return deployment | {"metadata": metadata | {"annotations": annotations}}


def _revision(replica_set: JsonObject) -> int:
    value = annotation(replica_set, _REVISION)
    return int(value) if value.isdecimal() and len(value) < 19 else 0


def _record_revision(deployment: JsonObject, replica_set: JsonObject, revision: int) -> None:
    """Annotate a Deployment and its current ReplicaSet with a rollout revision number, in place.

    The Deployment's other annotations are copied too, since ``kubectl rollout undo`` restores them from the
    ReplicaSet.
    """
    annotations = deployment["metadata"].setdefault("annotations", {})
    annotations[_REVISION] = str(revision)
    copied = {name: value for name, value in annotations.items() if name not in _NOT_COPIED}
    replica_set["metadata"].setdefault("annotations", {}).update(copied)


def _new_replica_set(deployment: JsonObject, template_hash: str) -> JsonObject:
    template, selector = (
        with_labels(deployment["spec"]["template"], {_HASH: template_hash}),
        deployment["spec"]["selector"],
    )
    selector = selector | {"matchLabels": selector.get("matchLabels", {}) | {_HASH: template_hash}}
    name = f"{deployment['metadata']['name'][:240].rstrip('.')}-{template_hash}"
    return {
        "metadata": owned_metadata(deployment, name=name, labels=template["metadata"]["labels"]),
        "spec": {"replicas": 0, "selector": selector, "template": template},
    }


def _set_counts(deployment: JsonObject, current: JsonObject | None, replica_sets: Sequence[JsonObject]) -> None:
    status = deployment["status"]
    for name in ("replicas", "readyReplicas", "availableReplicas"):
        status[name] = sum(item["status"].get(name, 0) for item in replica_sets)
    status["updatedReplicas"] = current["status"].get("replicas", 0) if current else 0
    status["unavailableReplicas"] = (
        max(deployment["spec"]["replicas"], status["replicas"]) - status["availableReplicas"]
    )
    status["observedGeneration"] = deployment["metadata"]["generation"]
    _set_replica_failure(deployment, find_condition(current, "ReplicaFailure").get("message") if current else None)


def _set_conditions(deployment: JsonObject, *, failing: bool) -> None:
    replicas, status = deployment["spec"]["replicas"], deployment["status"]
    if status["availableReplicas"] >= replicas:
        set_condition(deployment, "Available", "True", reason="MinimumReplicasAvailable")
    else:
        set_condition(deployment, "Available", "False", reason="MinimumReplicasUnavailable")
    if deployment["spec"].get("paused"):
        set_condition(deployment, "Progressing", "Unknown", reason="DeploymentPaused")
    elif failing and replicas:
        set_condition(deployment, "Progressing", "False", reason="ProgressDeadlineExceeded")
    elif replicas == status["replicas"] == status["updatedReplicas"] == status["availableReplicas"]:
        set_condition(deployment, "Progressing", "True", reason="NewReplicaSetAvailable")
    else:
        set_condition(deployment, "Progressing", "True", reason="ReplicaSetUpdated")
    for condition in status["conditions"]:
        condition["lastUpdateTime"] = condition.get("lastTransitionTime")


def _set_replica_failure(obj: JsonObject, message: str | None) -> None:
    """Add a ReplicaFailure condition to a workload that has none, or remove it if ``message`` is None.

    An existing condition is not updated: each retry's message names a different pod, so the status would never stop
    changing.
    """
    condition = find_condition(obj, "ReplicaFailure")
    if message and not condition:
        set_condition(obj, "ReplicaFailure", "True", reason="FailedCreate", message=message)
    elif condition and not message:
        obj["status"]["conditions"].remove(condition)
