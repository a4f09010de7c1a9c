"""The StatefulSet controller, which starts, updates and stops numbered pods in order, and creates their claims.

See https://kubernetes.io/docs/concepts/workloads/controllers/statefulset/.
"""

from collections.abc import Iterator, Sequence
from functools import partial
from itertools import filterfalse
from typing import NamedTuple, cast, override

from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import annotations_of, labels_of
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.resources.core.pod.conditions import is_finished
from crdkit.simulation.controllers.pod_groups import REVISION_LABEL, Member, PodGroups, Test
from crdkit.simulation.controllers.revisions import RevisionController, template_of
from crdkit.simulation.objects import (
    CLAIM,
    MAX_PODS,
    POD,
    REVISION,
    STATEFUL_SET,
    condition_of,
    controller_reference,
    integer,
    is_deleted,
    name_of,
    namespace_of,
    new_pod,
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


def membership(stateful_set: JsonObject, pod: JsonObject) -> Member:
    """Return the ordinal of a pod as its slot, or its name if it has no ordinal."""
    if (ordinal := ordinal_of(stateful_set, pod)) < 0:
        return Member(name_of(pod), belongs=False)
    return Member(ordinal, selects(stateful_set["spec"]["selector"], pod))


def _ordinals_of(pods: PodGroups, test: Test) -> set[int]:
    """Return the ordinals of the StatefulSet's own pods whose state passes a test."""
    return cast("set[int]", pods.slots(lambda pod: pod.belongs and test(pod)))


def next_changes(stateful_set: JsonObject, pods: PodGroups, latest: str, now: float) -> PodChanges:
    """Decide which pods of a StatefulSet to create or delete next. ``latest`` names the revision to update to."""
    spec, wanted = stateful_set["spec"], ordinals(stateful_set)
    if spec["updateStrategy"]["type"] == "Recreate" and pods.count(lambda pod: pod.revision != latest):
        return PodChanges(delete=pods.select(lambda pod: pod.revision != latest and not pod.is_deleted))
    present = _ordinals_of(pods, lambda _: True)
    available = _ordinals_of(pods, lambda pod: not pod.is_deleted and pod.available_at <= now)
    surplus = sorted(present.difference(wanted), reverse=True)
    if spec["podManagementPolicy"] == "Parallel":
        finished = _ordinals_of(pods, lambda pod: pod.is_finished).difference(surplus)
        considered = [*sorted(finished.union(filterfalse(present.__contains__, wanted))), *surplus]
    elif (blocking := next(filterfalse(available.__contains__, wanted), None)) is not None:
        considered = [blocking]
    else:  # An unavailable pod may go only if all pods before it are available.
        is_blocked = bool(surplus) and surplus[0] not in available and not available.issuperset(surplus[1:])
        considered = [] if is_blocked else surplus[:1]
    existing = ((index, pods.by_slot[index]) for index in considered if index in present)
    doomed = [pod for index, pod in existing if (index not in wanted or is_finished(pod)) and not is_deleted(pod)]
    changes = PodChanges([index for index in considered if index not in present], doomed)
    is_waiting = spec["podManagementPolicy"] != "Parallel" and (considered or surplus)
    if any(changes) or is_waiting or spec["updateStrategy"]["type"] != "RollingUpdate":
        return changes
    # From the highest ordinal down, the update replaces an outdated pod, or waits for an unavailable one.
    outdated = _ordinals_of(pods, lambda pod: pod.revision != latest and not pod.is_deleted)
    done = available - outdated
    turn = next(filterfalse(done.__contains__, reversed(range(first_updated(stateful_set), wanted.stop))), None)
    return PodChanges(delete=[pods.by_slot[turn]] if turn in outdated else ())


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
    stateful_set: JsonObject, pods: PodGroups, current: str, latest: str, now: float, *, kube: KubeVersion
) -> JsonObject:
    """Return the status of a StatefulSet. ``current`` and ``latest`` name the revisions before and after the update."""
    spec = stateful_set["spec"]
    updated = pods.count(lambda pod: pod.revision == latest and not pod.is_deleted)
    ready = pods.count(lambda pod: pod.is_ready)
    can_complete = spec["updateStrategy"]["type"] == "RollingUpdate" or kube.has(Feature.ON_DELETE_UPDATE_COMPLETES)
    is_complete = can_complete and min(updated, ready) >= spec["replicas"]
    status: JsonObject = stateful_set["status"]
    if spec["updateStrategy"]["type"] == "Recreate":
        is_complete &= len(pods) == spec["replicas"]
        has_old_pods = bool(pods.count(lambda pod: pod.revision != latest))
        status = _with_progress(
            status, now, has_old_pods=has_old_pods, is_complete=is_complete, is_new=current != latest
        )
    if is_complete:
        current = latest
    status = status | {
        "observedGeneration": stateful_set["metadata"]["generation"],
        "replicas": len(pods),
        "readyReplicas": ready,
        "availableReplicas": pods.count(lambda pod: pod.available_at <= now),
        "currentRevision": current,
        "currentReplicas": pods.count(lambda pod: pod.revision == current and not pod.is_deleted),
        "updateRevision": latest,
        "updatedReplicas": updated,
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
        super().setup()
        self.watch(CLAIM, lambda claim: self.objects.in_namespace(namespace_of(claim)) if is_deleted(claim) else ())
        self.informers[CLAIM].handlers.append(self._on_claim_change)

    @override
    def membership(self, owner: JsonObject, pod: JsonObject) -> Member:
        return membership(owner, pod)

    def _on_claim_change(self, _old: JsonObject | None, claim: JsonObject | None) -> None:
        """Have the next pass check the owners of a claim, whose name ends with that of its pod."""
        if claim is None:
            return
        *words, suffix = name_of(claim).split("-")
        for start in range(1, len(words)):
            if obj := self.objects.get(namespace_of(claim), "-".join(words[start:])):
                pods = self.pods_of(obj)
                pods.unchecked |= pods.by_slot.keys() & {integer(suffix, -1)}

    @override
    async def sync_object(self, obj: JsonObject) -> None:
        if is_deleted(obj):
            return
        latest = await self.latest_revision(obj)
        current = self.informers[REVISION].get(namespace_of(obj), obj["status"].get("currentRevision", "")) or latest
        pods = await self.claim_pods(obj)
        try:
            await self._apply_retention_policy(obj, pods)
            changes = next_changes(obj, self.pods_of(obj), name_of(latest), self.clock.now())
            await self.delete_pods(obj, changes.delete)
            if await self._prepare_claims(obj, changes.create[:BATCH]):
                revisions = ((index, current if index < first_updated(obj) else latest) for index in changes.create)
                await self.create_pods(obj, (build_pod(obj, *pair) for pair in revisions))
        finally:
            now, pods = self.clock.now(), self.pods_of(obj)
            self.wake_at(obj, pods.next_available(now))
            in_use = {name_of(current), name_of(latest), *(state.revision for state in pods.states())}
            status = status_of(obj, pods, name_of(current), name_of(latest), now, kube=self.registry.kube)
            await self.update_status(STATEFUL_SET, obj, status)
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

    async def _apply_retention_policy(self, obj: JsonObject, pods: PodGroups) -> None:
        """Correct the owners of the claims of each pod that has changed, or whose claims or StatefulSet have."""
        async for slot in time_sliced(list(pods.unchecked)):
            if (pod := pods.by_slot.get(slot)) and (changed := list(self._with_new_owners(obj, pod))):
                for claim in changed:
                    await self.update(CLAIM, claim)
            else:
                pods.unchecked.discard(slot)

    def _with_new_owners(self, obj: JsonObject, pod: JsonObject) -> Iterator[JsonObject]:
        for claim in filter(None, map(self._stored, build_claims(obj, ordinal_of(obj, pod)))):
            if (owners := claim_owners(obj, pod, claim)) != claim["metadata"].get("ownerReferences", []):
                yield with_metadata(claim, ownerReferences=owners)

    def _stored(self, claim: JsonObject) -> JsonObject | None:
        return self.informers[CLAIM].get(namespace_of(claim), name_of(claim))
