"""Decides the sizes of a Deployment's ReplicaSets, and the Deployment's status.

See https://kubernetes.io/docs/concepts/workloads/controllers/deployment/.
"""

from collections.abc import Sequence
from typing import Final

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import annotations_of, labels_of
from crdkit.simulation.objects import (
    condition_of,
    count_of,
    creation_order,
    integer,
    is_deleted,
    name_of,
    seconds_of,
    timestamp_of,
    with_condition,
    with_metadata,
    without_condition,
)

HASH_LABEL: Final = "pod-template-hash"
REVISION: Final = "deployment.kubernetes.io/revision"
DESIRED_REPLICAS: Final = "deployment.kubernetes.io/desired-replicas"
MAX_REPLICAS: Final = "deployment.kubernetes.io/max-replicas"
_NO_DEADLINE: Final = 2**31 - 1
_COMPLETE: Final = "NewReplicaSetAvailable"
_TIMED_OUT: Final = "ProgressDeadlineExceeded"
_PAUSED: Final = "DeploymentPaused"

type Sizes = list[tuple[JsonObject, int]]
"""ReplicaSets, each with the number of replicas to give it."""


def revision_of(replica_set: JsonObject) -> int:
    """Return the revision of a Deployment's ReplicaSet."""
    return integer(annotations_of(replica_set).get(REVISION))


def _size(replica_set: JsonObject) -> int:
    return int(replica_set["spec"]["replicas"])


def _available(replica_set: JsonObject) -> int:
    """Return how many of a ReplicaSet's pods are available, leaving out those that it is about to delete."""
    return min(int(replica_set["status"].get("availableReplicas", 0)), _size(replica_set))


class Rollout:
    """A Deployment and its ReplicaSets. ``new`` is the one with the current template, if it exists yet.

    ``template_hash`` identifies that ReplicaSet even if an admission webhook has changed its template.
    """

    def __init__(self, deployment: JsonObject, replica_sets: Sequence[JsonObject], template_hash: str) -> None:
        self.deployment, self._spec = deployment, deployment["spec"]
        self.all = sorted(
            replica_sets, key=lambda replica_set: (creation_order(replica_set)[0], revision_of(replica_set))
        )
        self.new = next((replica_set for replica_set in self.all if self._is_current(replica_set, template_hash)), None)
        self.old = [replica_set for replica_set in self.all if replica_set is not self.new]
        self.replicas: int = self._spec["replicas"]
        self.is_recreate = self._spec["strategy"]["type"] == "Recreate"
        self.max_surge = self.max_unavailable = 0
        if not self.is_recreate:
            limits = self._spec["strategy"]["rollingUpdate"]
            self.max_surge = count_of(limits["maxSurge"], self.replicas, round_up=True)
            unavailable = count_of(limits["maxUnavailable"], self.replicas, round_up=False)
            self.max_unavailable = min(unavailable if unavailable or self.max_surge else 1, self.replicas)

    def _is_current(self, replica_set: JsonObject, template_hash: str) -> bool:
        def without_hash(template: JsonObject) -> JsonObject:
            return with_metadata(template, labels=labels_of(template) | {HASH_LABEL: ""})

        is_equal = without_hash(replica_set["spec"]["template"]) == without_hash(self._spec["template"])
        return is_equal or labels_of(replica_set).get(HASH_LABEL) == template_hash

    # Sizes

    def size_annotations(self) -> dict[str, str]:
        """Return the annotations that record for which size of the Deployment a ReplicaSet was scaled."""
        return {DESIRED_REPLICAS: str(self.replicas), MAX_REPLICAS: str(self.replicas + self.max_surge)}

    def was_scaled(self) -> bool:
        """Return whether the Deployment's replicas have changed since its ReplicaSets were last scaled."""
        recorded = (annotations_of(replica_set).get(DESIRED_REPLICAS) for replica_set in self.all if _size(replica_set))
        return any(integer(desired, self.replicas) != self.replicas for desired in recorded)

    def scale(self) -> Sizes:
        """Divide the Deployment's replicas among its ReplicaSets, without advancing the rollout."""
        active = [replica_set for replica_set in self.all if _size(replica_set)]
        if len(active) <= 1:
            return [
                (replica_set, self.replicas) for replica_set in active or ([self.new] if self.new else self.all[-1:])
            ]
        if self.new and _size(self.new) == _available(self.new) == self.replicas:
            return [(replica_set, self.replicas if replica_set is self.new else 0) for replica_set in active]
        if self.is_recreate:
            return [(replica_set, _size(replica_set)) for replica_set in active]
        allowed = self.replicas + self.max_surge if self.replicas else 0
        left = allowed - sum(map(_size, active))
        sizes: Sizes = []
        # Larger ones go first. Among equals, newer ones grow first and older ones shrink first.
        for replica_set in sorted(reversed(active) if left > 0 else active, key=_size, reverse=True):
            before = integer(annotations_of(replica_set).get(MAX_REPLICAS)) or self.deployment["status"].get("replicas")
            share = (
                (2 * _size(replica_set) * allowed + before) // (2 * before) - _size(replica_set)
                if before and left
                else 0
            )
            share = min(share, left) if left > 0 else max(share, left)
            left -= share
            sizes.append((replica_set, _size(replica_set) + share))
        return [(sizes[0][0], max(sizes[0][1] + left, 0)), *sizes[1:]]

    def new_size(self) -> int:
        """Return the size of the new ReplicaSet that the strategy allows at the moment."""
        size = _size(self.new) if self.new else 0
        room = self.replicas if self.is_recreate else self.replicas + self.max_surge - sum(map(_size, self.all))
        return min(size + max(room, 0), self.replicas)

    def roll(self) -> Sizes:
        """Return the next step of a rolling update: the new ReplicaSet grows if it may, or else old ones shrink."""
        assert self.new is not None
        if self.new_size() != _size(self.new):
            return [(self.new, self.new_size())]
        minimum = self.replicas - self.max_unavailable
        unhealthy_budget = sum(map(_size, self.old)) + _available(self.new) - minimum
        healthy_budget = sum(map(_available, self.all)) - minimum
        if unhealthy_budget <= 0:
            return []
        sizes: Sizes = []
        for replica_set in self.old:
            unhealthy = min(unhealthy_budget, _size(replica_set) - _available(replica_set))
            healthy = min(max(healthy_budget, 0), _size(replica_set) - unhealthy)
            unhealthy_budget -= unhealthy
            healthy_budget -= healthy
            if unhealthy or healthy:
                sizes.append((replica_set, _size(replica_set) - unhealthy - healthy))
        return sizes

    def expired(self) -> list[JsonObject]:
        """Return the old ReplicaSets that exceed revisionHistoryLimit and have no pods."""
        kept = sorted((replica_set for replica_set in self.old if not is_deleted(replica_set)), key=revision_of)
        return [
            replica_set
            for replica_set in kept[: max(len(kept) - self._spec["revisionHistoryLimit"], 0)]
            if not _size(replica_set) + replica_set["status"].get("replicas", 0)
            and replica_set["status"].get("observedGeneration", 0) >= replica_set["metadata"]["generation"]
        ]

    # Status

    def counts(self, now: float) -> JsonObject:
        """Return the Deployment's status with its counters and its conditions, except Progressing, up to date."""
        names = ("replicas", "readyReplicas", "availableReplicas", "terminatingReplicas")
        totals = {name: sum(replica_set["status"].get(name, 0) for replica_set in self.all) for name in names}
        status: JsonObject = self.deployment["status"] | totals
        status["observedGeneration"] = self.deployment["metadata"]["generation"]
        status["updatedReplicas"] = self.new["status"].get("replicas", 0) if self.new else 0
        status["unavailableReplicas"] = max(sum(map(_size, self.all)) - status["availableReplicas"], 0)
        if status["availableReplicas"] >= self.replicas - self.max_unavailable:
            available = True, "MinimumReplicasAvailable", "Deployment has minimum availability."
        else:
            available = False, "MinimumReplicasUnavailable", "Deployment does not have minimum availability."
        status = _set(status, "Available", *available, now)
        for replica_set in filter(None, [self.new, *self.old]):
            if failure := condition_of(replica_set["status"], "ReplicaFailure"):
                return _set(status, "ReplicaFailure", True, failure.get("reason", ""), failure.get("message", ""), now)
        return without_condition(status, "ReplicaFailure")

    def is_complete(self, status: JsonObject) -> bool:
        """Return whether all of the Deployment's pods are up to date and available."""
        return all(status[name] == self.replicas for name in ("replicas", "updatedReplicas", "availableReplicas"))

    def with_progress(self, status: JsonObject, now: float, *, created: bool) -> JsonObject:
        """Update the Progressing condition. ``created`` says whether the new ReplicaSet has just been created."""
        if self._spec["progressDeadlineSeconds"] == _NO_DEADLINE:
            return without_condition(status, "Progressing")
        reason = condition_of(status, "Progressing").get("reason")
        if self._spec.get("paused"):
            paused = _set(status, "Progressing", "Unknown", _PAUSED, "Deployment is paused", now)
            return status if reason == _TIMED_OUT else paused
        if reason == _PAUSED:
            status = _set(status, "Progressing", "Unknown", "DeploymentResumed", "Deployment is resumed", now)
        if self.new and (created or not reason):
            reason, verb = ("NewReplicaSetCreated", "Created") if created else ("FoundNewReplicaSet", "Found")
            status = _progress(status, True, reason, f'{verb} new replica set "{name_of(self.new)}"', now)
        if reason == _COMPLETE and status["replicas"] == status["updatedReplicas"]:
            return status  # A finished rollout stays finished, even if pods fail later.
        subject = f'ReplicaSet "{name_of(self.new)}"' if self.new else f'Deployment "{name_of(self.deployment)}"'
        if self.is_complete(status):
            status = _progress(status, True, _COMPLETE, f"{subject} has successfully progressed.", now)
        elif _has_progressed(self.deployment["status"], status):
            status = _progress(status, True, "ReplicaSetUpdated", f"{subject} is progressing.", now)
        elif self.deadline(status) <= now:
            status = _progress(status, False, _TIMED_OUT, f"{subject} has timed out progressing.", now)
        return status

    def deadline(self, status: JsonObject) -> float:
        """Return the time at which the rollout times out unless it makes progress, or infinity."""
        condition = condition_of(status, "Progressing")
        if condition.get("reason") in (None, _COMPLETE, _TIMED_OUT, _PAUSED):
            return float("inf")
        return seconds_of(condition.get("lastUpdateTime")) + int(self._spec["progressDeadlineSeconds"]) + 1


def _has_progressed(old: JsonObject, new: JsonObject) -> bool:
    outdated = [status.get("replicas", 0) - status.get("updatedReplicas", 0) for status in (old, new)]
    grown = (new[name] > old.get(name, 0) for name in ("updatedReplicas", "readyReplicas", "availableReplicas"))
    return outdated[1] < outdated[0] or any(grown)


def _set(status: JsonObject, name: str, value: bool | str, reason: str, message: str, now: float) -> JsonObject:
    """Set a condition of a Deployment, unless it already has this value and reason."""
    old = condition_of(status, name)
    if (old.get("status"), old.get("reason")) == (str(value), reason):
        return status
    return with_condition(status, name, value, now, reason=reason, message=message, lastUpdateTime=timestamp_of(now))


def _progress(status: JsonObject, value: bool, reason: str, message: str, now: float) -> JsonObject:
    """Set the Progressing condition, and restart the progress deadline."""
    updated = timestamp_of(now)
    return with_condition(status, "Progressing", value, now, reason=reason, message=message, lastUpdateTime=updated)
