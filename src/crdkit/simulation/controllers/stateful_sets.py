"""The StatefulSet controller, which starts, updates and stops numbered pods in order, and creates their claims.

See https://kubernetes.io/docs/concepts/workloads/controllers/statefulset/.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import partial
from typing import NamedTuple, override

from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import annotations_of, labels_of
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.resources.core.pod.conditions import is_finished
from crdkit.simulation.controllers.revisions import REVISION_LABEL, RevisionController, template_of
from crdkit.simulation.objects import (
    CLAIM,
    MAX_PODS,
    POD,
    REVISION,
    STATEFUL_SET,
    available_at,
    condition_of,
    controller_reference,
    integer,
    is_deleted,
    is_ready,
    name_of,
    namespace_of,
    new_pod,
    next_available,
    selects,
    uid_of,
    with_condition,
    with_labels,
    with_metadata,
    with_spec,
)
from crdkit.simulation.reconciler import BATCH


class PodChanges(NamedTuple):
    """The ordinals of the pods to create, and the pods to delete."""

    create: Sequence[int] = ()
    delete: Sequence[JsonObject] = ()


def ordinals(stateful_set: JsonObject) -> range:
    """Return the ordinals of the pods that a StatefulSet should have."""
    start = stateful_set["spec"].get("ordinals", {}).get("start", 0)
    return range(start, start + min(stateful_set["spec"]["replicas"], MAX_PODS))


def ordinal_of(stateful_set: JsonObject, pod: JsonObject) -> int:
    """Return the ordinal in the name of a StatefulSet's pod, or -1 if the name is not one of that StatefulSet."""
    prefix, _, suffix = name_of(pod).rpartition("-")
    return integer(suffix, -1) if prefix == name_of(stateful_set) and suffix == str(integer(suffix)) else -1


def first_updated(stateful_set: JsonObject) -> int:
    """Return the lowest ordinal that gets the latest template. Pods below the partition keep the current one."""
    partition: int = stateful_set["spec"]["updateStrategy"].get("rollingUpdate", {}).get("partition", 0)
    return ordinals(stateful_set).start + partition


def _to_recreate(stateful_set: JsonObject, pods: Iterable[JsonObject], latest: str) -> list[JsonObject]:
    """Return the outdated pods that the Recreate strategy deletes first. The list is empty for other strategies."""
    if stateful_set["spec"]["updateStrategy"]["type"] != "Recreate":
        return []
    return [pod for pod in pods if labels_of(pod).get(REVISION_LABEL) != latest]


def next_changes(stateful_set: JsonObject, pods: Mapping[int, JsonObject], latest: str, now: float) -> PodChanges:
    """Decide which pods of a StatefulSet to create or delete next. ``latest`` names the revision to update to."""
    spec, wanted = stateful_set["spec"], ordinals(stateful_set)

    def is_available(ordinal: int) -> bool:
        pod = pods.get(ordinal)
        return pod is not None and not is_deleted(pod) and available_at(pod, spec.get("minReadySeconds", 0)) <= now

    if outdated := _to_recreate(stateful_set, pods.values(), latest):
        return PodChanges(delete=[pod for pod in outdated if not is_deleted(pod)])
    surplus = sorted((ordinal for ordinal in pods if ordinal not in wanted), reverse=True)
    if spec["podManagementPolicy"] == "Parallel":
        considered = [*wanted, *surplus]
    elif (blocking := next((ordinal for ordinal in wanted if not is_available(ordinal)), None)) is not None:
        considered = [blocking]
    else:  # An unavailable pod may go only if all pods before it are available.
        is_blocked = bool(surplus) and not is_available(surplus[0]) and not all(map(is_available, surplus[1:]))
        considered = [] if is_blocked else surplus[:1]
    doomed = [
        pods[index] for index in considered if index in pods and (index not in wanted or is_finished(pods[index]))
    ]
    changes = PodChanges(
        [index for index in considered if index not in pods], [pod for pod in doomed if not is_deleted(pod)]
    )
    is_waiting = spec["podManagementPolicy"] != "Parallel" and (considered or surplus)
    if any(changes) or is_waiting or spec["updateStrategy"]["type"] != "RollingUpdate":
        return changes
    for ordinal in reversed(range(first_updated(stateful_set), wanted.stop)):
        if labels_of(pods[ordinal]).get(REVISION_LABEL) != latest and not is_deleted(pods[ordinal]):
            return PodChanges(delete=[pods[ordinal]])
        if not is_available(ordinal):
            break
    return PodChanges()


def build_pod(stateful_set: JsonObject, ordinal: int, revision: JsonObject) -> JsonObject:
    """Return the pod with an ordinal, made from the template in a ControllerRevision."""
    name, template = f"{name_of(stateful_set)}-{ordinal}", template_of(revision) or stateful_set["spec"]["template"]
    volumes = {
        name_of(claim): {"name": name_of(claim), "persistentVolumeClaim": {"claimName": f"{name_of(claim)}-{name}"}}
        for claim in stateful_set["spec"].get("volumeClaimTemplates", ())
    }
    others = [volume for volume in template["spec"].get("volumes", ()) if volume["name"] not in volumes]
    labels = {
        "statefulset.kubernetes.io/pod-name": name,
        "apps.kubernetes.io/pod-index": str(ordinal),
        REVISION_LABEL: name_of(revision),
    }
    pod = with_metadata(new_pod(stateful_set, with_labels(template, labels)), name=name)
    subdomain = stateful_set["spec"].get("serviceName")
    return with_spec(pod, hostname=name, subdomain=subdomain, volumes=[*volumes.values(), *others])


def build_claims(stateful_set: JsonObject, ordinal: int) -> Iterator[JsonObject]:
    """Yield the PersistentVolumeClaims of the pod with an ordinal."""
    for template in stateful_set["spec"].get("volumeClaimTemplates", ()):
        metadata = {
            "name": f"{name_of(template)}-{name_of(stateful_set)}-{ordinal}",
            "namespace": namespace_of(stateful_set),
            "labels": labels_of(template) | stateful_set["spec"]["selector"].get("matchLabels", {}),
            "annotations": annotations_of(template),
        }
        inherited = {
            key: value for key, value in template["metadata"].items() if key in ("ownerReferences", "finalizers")
        }
        yield {"metadata": metadata | inherited, "spec": template["spec"]}


def claim_owners(stateful_set: JsonObject, pod: JsonObject, claim: JsonObject) -> list[JsonObject]:
    """Return the owner references that make the garbage collector apply the retention policy to a pod's claim."""
    policy = stateful_set["spec"].get("persistentVolumeClaimRetentionPolicy", {})
    existing: list[JsonObject] = claim["metadata"].get("ownerReferences", [])
    others = [reference for reference in existing if reference["uid"] not in (uid_of(stateful_set), uid_of(pod))]
    if any(reference.get("controller") for reference in others):
        return others
    if policy.get("whenScaled") == "Delete" and ordinal_of(stateful_set, pod) not in ordinals(stateful_set):
        return [*others, controller_reference(pod)]
    return [*others, controller_reference(stateful_set)] if policy.get("whenDeleted") == "Delete" else others


def status_of(
    stateful_set: JsonObject, pods: Sequence[JsonObject], current: str, latest: str, now: float, *, kube: KubeVersion
) -> JsonObject:
    """Return the status of a StatefulSet. ``current`` and ``latest`` name the revisions before and after the update."""
    spec = stateful_set["spec"]
    revisions = [labels_of(pod).get(REVISION_LABEL) for pod in pods if not is_deleted(pod)]
    ready = sum(map(is_ready, pods))
    can_complete = spec["updateStrategy"]["type"] == "RollingUpdate" or kube.has(Feature.ON_DELETE_UPDATE_COMPLETES)
    is_complete = can_complete and min(revisions.count(latest), ready) >= spec["replicas"]
    status: JsonObject = stateful_set["status"]
    if spec["updateStrategy"]["type"] == "Recreate":
        is_complete &= len(pods) == spec["replicas"]
        has_old_pods = bool(_to_recreate(stateful_set, pods, latest))
        status = _with_progress(
            status, now, has_old_pods=has_old_pods, is_complete=is_complete, is_new=current != latest
        )
    if is_complete:
        current = latest
    status = status | {
        "observedGeneration": stateful_set["metadata"]["generation"],
        "replicas": len(pods),
        "readyReplicas": ready,
        "availableReplicas": sum(available_at(pod, spec.get("minReadySeconds", 0)) <= now for pod in pods),
        "currentRevision": current,
        "currentReplicas": revisions.count(current),
        "updateRevision": latest,
        "updatedReplicas": revisions.count(latest),
    }
    return {"collisionCount": 0} | status


def _with_progress(
    status: JsonObject, now: float, *, has_old_pods: bool, is_complete: bool, is_new: bool
) -> JsonObject:
    """Return a status with the Progressing condition of the Recreate strategy. ``is_new`` is true during an update."""
    if has_old_pods:
        message = "Deleting old revision pods"
    elif is_complete and (is_new or condition_of(status, "Progressing")):
        message = "All pods recreated successfully"
        return with_condition(status, "Progressing", False, now, reason="RecreateCompleted", message=message)
    elif is_new:
        message = "Waiting for new-revision pods to be created"
    else:
        return status
    return with_condition(status, "Progressing", True, now, reason="RecreateInProgress", message=message)


class StatefulSetController(RevisionController):
    """Creates, updates and deletes the pods and claims of StatefulSets."""

    kind, component, hash_label = STATEFUL_SET, "statefulset-controller", "controller.kubernetes.io/hash"

    @override
    def setup(self) -> None:
        self.watch_children(POD)
        self.watch_children(REVISION)
        self.watch(CLAIM, lambda claim: self.objects.in_namespace(namespace_of(claim)) if is_deleted(claim) else ())

    @override
    async def sync_object(self, obj: JsonObject) -> None:
        if is_deleted(obj):
            return
        latest = await self.latest_revision(obj)
        current = self.informers[REVISION].get(namespace_of(obj), obj["status"].get("currentRevision", "")) or latest
        selector = obj["spec"]["selector"]
        pods = await self.claim(obj, POD, lambda pod: selects(selector, pod) and ordinal_of(obj, pod) >= 0)
        try:
            await self._apply_retention_policy(obj, pods)
            changes = next_changes(obj, {ordinal_of(obj, pod): pod for pod in pods}, name_of(latest), self.clock.now())
            await self.delete_pods(obj, changes.delete)
            if await self._prepare_claims(obj, changes.create[:BATCH]):
                revisions = ((index, current if index < first_updated(obj) else latest) for index in changes.create)
                await self.create_pods(obj, (build_pod(obj, *pair) for pair in revisions))
        finally:
            now, pods = self.clock.now(), self.informers[POD].controlled_by(obj)
            self.wake_at(obj, next_available(pods, obj["spec"].get("minReadySeconds", 0), now))
            status = status_of(obj, pods, name_of(current), name_of(latest), now, kube=self.registry.kube)
            await self.update_status(STATEFUL_SET, obj, status)
        in_use = {name_of(current), name_of(latest), *(labels_of(pod).get(REVISION_LABEL, "") for pod in pods)}
        await self.truncate_history(obj, in_use)

    async def _prepare_claims(self, obj: JsonObject, missing_pods: Sequence[int]) -> bool:
        """Create the claims for the pods with some ordinals, and return whether the pods can be created now."""
        wanted = (claim for ordinal in missing_pods for claim in build_claims(obj, ordinal))
        missing = []
        for claim in wanted:
            if (stored := self._stored(claim)) is None:
                missing.append(claim)
            elif is_deleted(stored) or any(
                o["kind"] == POD.kind for o in stored["metadata"].get("ownerReferences", ())
            ):
                return False  # It belonged to an earlier pod, and is about to be deleted.
            if len(missing) == BATCH:
                break
        await self.in_batches(partial(self.create, CLAIM), missing)
        if missing:
            self.queue.add(self.key_of(obj))
        return not missing

    async def _apply_retention_policy(self, obj: JsonObject, pods: Sequence[JsonObject]) -> None:
        async for pod in time_sliced(pods):
            for claim in filter(None, map(self._stored, build_claims(obj, ordinal_of(obj, pod)))):
                if (owners := claim_owners(obj, pod, claim)) != claim["metadata"].get("ownerReferences", []):
                    await self.update(CLAIM, with_metadata(claim, ownerReferences=owners))

    def _stored(self, claim: JsonObject) -> JsonObject | None:
        return self.informers[CLAIM].get(namespace_of(claim), name_of(claim))
