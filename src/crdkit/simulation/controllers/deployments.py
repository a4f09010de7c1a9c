"""The Deployment controller, which carries out the decisions of `Rollout` on ReplicaSets."""

from typing import Final, override

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import annotations_of
from crdkit.apiserver.resources.core.pod.conditions import is_finished
from crdkit.simulation.controllers.rollout import (
    DESIRED_REPLICAS,
    HASH_LABEL,
    MAX_REPLICAS,
    REVISION,
    Rollout,
    Sizes,
    revision_of,
)
from crdkit.simulation.objects import (
    DEPLOYMENT,
    POD,
    REPLICA_SET,
    child_metadata,
    digest,
    is_deleted,
    name_of,
    namespace_of,
    selects,
    with_annotations,
    with_labels,
    with_spec,
)
from crdkit.simulation.reconciler import Reconciler, is_equivalent

_HISTORY: Final = "deployment.kubernetes.io/revision-history"
_MAX_HISTORY: Final = 100
_NOT_COPIED: Final = (
    "kubectl.kubernetes.io/last-applied-configuration",
    REVISION,
    _HISTORY,
    DESIRED_REPLICAS,
    MAX_REPLICAS,
)


def template_hash(deployment: JsonObject) -> str:
    """Return the hash in the name of the ReplicaSet for a Deployment's current template."""
    return digest([deployment["spec"]["template"], deployment["status"].get("collisionCount", 0)])


def new_replica_set(rollout: Rollout) -> JsonObject:
    """Return the ReplicaSet to create for a Deployment's current template."""
    deployment, spec = rollout.deployment, rollout.deployment["spec"]
    label = {HASH_LABEL: template_hash(deployment)}
    template = with_labels(spec["template"], label)
    name = f"{name_of(deployment)[:242]}-{label[HASH_LABEL]}"
    metadata = child_metadata(deployment, template, name=name, annotations=rollout.size_annotations())
    selector = spec["selector"] | {"matchLabels": spec["selector"].get("matchLabels", {}) | label}
    replica_set = {"replicas": rollout.new_size(), "selector": selector, "template": template}
    return as_latest(rollout, {"metadata": metadata, "spec": replica_set})


def as_latest(rollout: Rollout, replica_set: JsonObject) -> JsonObject:
    """Return a ReplicaSet with the highest revision, and with its Deployment's annotations and minReadySeconds."""
    annotations = {name: value for name, value in annotations_of(rollout.deployment).items() if name not in _NOT_COPIED}
    latest, current = max(map(revision_of, rollout.old), default=0) + 1, revision_of(replica_set)
    if current < latest:
        annotations[REVISION] = str(latest)
        if current:  # a rollback
            history = [*filter(None, annotations_of(replica_set).get(_HISTORY, "").split(",")), str(current)]
            annotations[_HISTORY] = ",".join(history[-_MAX_HISTORY:])
    seconds = rollout.deployment["spec"].get("minReadySeconds", 0)
    return with_spec(with_annotations(replica_set, annotations), minReadySeconds=seconds)


class DeploymentController(Reconciler):
    """Rolls out the template of each Deployment through ReplicaSets."""

    kind, component = DEPLOYMENT, "deployment-controller"

    @override
    def setup(self) -> None:
        self.watch_children(REPLICA_SET)
        self.watch(POD, self._waiting_for)

    def _waiting_for(self, pod: JsonObject) -> list[JsonObject | None]:
        """Return the Deployment of a terminating pod, since the Recreate strategy waits for such pods."""
        replica_set = self.informers.controller(pod, (REPLICA_SET,)) if is_deleted(pod) else None
        deployment = self.informers.controller(replica_set, (DEPLOYMENT,)) if replica_set else None
        return [deployment] if deployment and deployment["spec"]["strategy"]["type"] == "Recreate" else []

    def _rollout(self, deployment: JsonObject) -> Rollout:
        return Rollout(deployment, self.informers[REPLICA_SET].controlled_by(deployment), template_hash(deployment))

    @override
    async def sync_object(self, obj: JsonObject) -> None:
        await self.claim(obj, REPLICA_SET, lambda replica_set: selects(obj["spec"]["selector"], replica_set))
        before = self._rollout(obj)
        name = name_of(new_replica_set(before)) if before.new is None else ""
        if name and not is_deleted(obj) and self.informers[REPLICA_SET].get(namespace_of(obj), name):
            collisions = obj["status"].get("collisionCount", 0) + 1
            await self.update_status(DEPLOYMENT, obj, obj["status"] | {"collisionCount": collisions})
            return
        try:
            if not is_deleted(obj):
                await self._step(before)
        finally:
            await self._report(self._rollout(obj), created=before.new is None)

    async def _step(self, rollout: Rollout) -> None:
        """Make the next change to a Deployment's ReplicaSets. Each change causes another pass."""
        new = rollout.new
        if new and not is_equivalent(latest := as_latest(rollout, new), new):
            await self.update(REPLICA_SET, latest)
        elif rollout.deployment["spec"].get("paused") or rollout.was_scaled():
            await self._resize(rollout, rollout.scale())
        elif rollout.is_recreate and any(map(self._has_pods, rollout.old)):
            await self._resize(
                rollout, [(replica_set, 0) for replica_set in rollout.old if replica_set["spec"]["replicas"]]
            )
        elif new is None:
            created = await self.create(REPLICA_SET, new_replica_set(rollout))
            self._report_scaling(rollout, created, 0, created["spec"]["replicas"])
        else:
            await self._resize(rollout, [(new, rollout.replicas)] if rollout.is_recreate else rollout.roll())

    def _has_pods(self, replica_set: JsonObject) -> bool:
        pods = self.informers[POD].controlled_by(replica_set)
        return bool(replica_set["spec"]["replicas"]) or not all(map(is_finished, pods))

    async def _resize(self, rollout: Rollout, sizes: Sizes) -> None:
        for replica_set, size in sizes:
            resized = with_spec(with_annotations(replica_set, rollout.size_annotations()), replicas=size)
            if resized != replica_set:
                await self.update(REPLICA_SET, resized)
                self._report_scaling(rollout, replica_set, replica_set["spec"]["replicas"], size)

    def _report_scaling(self, rollout: Rollout, replica_set: JsonObject, old: int, new: int) -> None:
        if old != new:
            message = f"Scaled {'up' if new > old else 'down'} replica set {name_of(replica_set)} from {old} to {new}"
            self.notify(rollout.deployment, "ScalingReplicaSet", message)

    async def _report(self, rollout: Rollout, *, created: bool) -> None:
        """Update a Deployment's status and revision, and delete its expired ReplicaSets."""
        now, deployment = self.clock.now(), rollout.deployment
        status = rollout.with_progress(rollout.counts(now), now, created=created)
        self.wake_at(deployment, rollout.deadline(status))
        revision = annotations_of(rollout.new or {}).get(REVISION)
        if revision and revision != annotations_of(deployment).get(REVISION):
            # Written with the status, because any other change to the annotations would increase the generation.
            deployment = with_annotations(deployment, {REVISION: revision}) | {"status": {}}
        await self.update_status(DEPLOYMENT, deployment, status)
        if rollout.is_complete(status) or deployment["spec"].get("paused"):
            for replica_set in rollout.expired():
                await self.delete(REPLICA_SET, replica_set)
