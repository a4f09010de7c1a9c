"""Keeps the pods of each workload grouped by their state, so that a pass need not look at each of them.

A workload has many pods but few distinct states. A pod is classified when it changes, and all pods of a workload are
classified again when its spec changes in more than the number of replicas.
"""

from collections.abc import Callable, Hashable, Iterable
from typing import Final, NamedTuple, override

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import labels_of
from crdkit.apiserver.resources.core.pod.conditions import is_finished
from crdkit.simulation.objects import (
    POD,
    available_at,
    controller_of,
    is_deleted,
    name_of,
    namespace_of,
    selects,
    uid_of,
)
from crdkit.simulation.reconciler import Reconciler

REVISION_LABEL: Final = "controller-revision-hash"
_NEVER: Final = float("inf")
_NO_REPLICAS: Final = {"replicas": None}
"""No state depends on the number of replicas, which a rolling update changes all the time."""


class PodState(NamedTuple):
    """What the decisions of a workload's controller depend on, for one pod."""

    belongs: bool
    """Whether the workload should go on controlling the pod."""
    is_deleted: bool
    is_finished: bool
    available_at: float
    has_template_labels: bool
    has_finalizers: bool
    revision: str

    @property
    def is_active(self) -> bool:
        """Whether the pod has neither finished nor been deleted."""
        return not (self.is_deleted or self.is_finished)

    @property
    def is_ready(self) -> bool:
        """Whether the pod has the condition Ready."""
        return self.available_at != _NEVER


class Member(NamedTuple):
    """A controller's view of a pod. The ``slot`` identifies it among the pods of its workload."""

    slot: Hashable
    belongs: bool


type Membership = Callable[[JsonObject, JsonObject], Member]
"""A pure function of a workload and its pod. Of the workload, it reads only the name and the spec without replicas."""
type Test = Callable[[PodState], bool]


class PodGroups:
    """The pods that ``owner`` controls. Counting takes time in proportion to the number of distinct states."""

    def __init__(self, owner: JsonObject, pods: Iterable[JsonObject], membership: Membership) -> None:
        self._owner = owner
        self.by_slot: dict[Hashable, JsonObject] = {}
        self.unchecked: set[Hashable] = set()
        """The slots that have changed, or all if the spec has. A controller may remove those that it has dealt with."""
        self._membership = membership
        self._places: dict[str, tuple[PodState, Hashable]] = {}
        self._groups: dict[PodState, set[Hashable]] = {}
        for pod in pods:
            self.add(pod)

    def __len__(self) -> int:
        return len(self.by_slot)

    def add(self, pod: JsonObject) -> None:
        """Add a pod, after any earlier version of it has been removed."""
        spec, labels = self._owner["spec"], labels_of(pod)
        slot, belongs = self._membership(self._owner, pod)
        state = PodState(
            belongs,
            is_deleted(pod),
            is_finished(pod),
            available_at(pod, spec.get("minReadySeconds", 0)),
            labels_of(spec["template"]).items() <= labels.items(),
            bool(pod["metadata"].get("finalizers")),
            labels.get(REVISION_LABEL, ""),
        )
        self._places[name_of(pod)] = state, slot
        self._groups.setdefault(state, set()).add(slot)
        self.by_slot[slot] = pod
        self.unchecked.add(slot)

    def remove(self, pod: JsonObject) -> None:
        """Remove a pod that has been added."""
        state, slot = self._places.pop(name_of(pod))
        self._groups[state].remove(slot)
        if not self._groups[state]:
            del self._groups[state]
        del self.by_slot[slot]
        self.unchecked.discard(slot)

    def follow(self, spec: JsonObject) -> bool:
        """Accept the workload's current spec, and return whether the states of its pods are still valid."""
        if spec == self._owner["spec"]:
            return True
        if spec | _NO_REPLICAS != self._owner["spec"] | _NO_REPLICAS:
            return False
        self._owner = self._owner | {"spec": spec}
        self.unchecked.update(self.by_slot)
        return True

    def states(self) -> list[PodState]:
        """Return the states that any pod has."""
        return list(self._groups)

    def count(self, test: Test) -> int:
        """Return the number of pods whose state passes a test."""
        return sum(len(slots) for state, slots in self._groups.items() if test(state))

    def slots(self, test: Test) -> set[Hashable]:
        """Return the slots of the pods whose state passes a test."""
        return set().union(*(slots for state, slots in self._groups.items() if test(state)))

    def select(self, test: Test) -> list[JsonObject]:
        """Return the pods whose state passes a test, in the order of their last changes."""
        pods = (self.by_slot[slot] for slot in self.slots(test))
        return sorted(pods, key=lambda pod: int(pod["metadata"]["resourceVersion"]))

    def next_available(self, now: float) -> float:
        """Return the time after ``now`` at which the next pod becomes available, or infinity."""
        return min((state.available_at for state in self._groups if state.available_at > now), default=_NEVER)


class PodOwner(Reconciler):
    """The base class of the controllers of workloads that control pods."""

    @override
    def setup(self) -> None:
        self._pods: dict[tuple[str, str], PodGroups] = {}
        """By the namespace and the UID of the workload. None is empty, so these hold each pod at most once."""
        self.informers[POD].handlers.append(self._on_pod_change)
        self.watch_children(POD)

    def membership(self, owner: JsonObject, pod: JsonObject) -> Member:
        """Return the slot of a pod, and whether ``owner`` should control it. See `Membership`."""
        return Member(name_of(pod), selects(self.selector(owner), pod))

    def pods_of(self, owner: JsonObject) -> PodGroups:
        """Return the pods that ``owner`` controls now. Call this again after any request."""
        key = namespace_of(owner), uid_of(owner)
        pods = self._pods.get(key)
        if pods is None or not pods.follow(owner["spec"]):
            pods = PodGroups(owner, self.informers[POD].controlled_by(owner), self.membership)
            if pods:
                self._pods[key] = pods
        return pods

    async def claim_pods(self, owner: JsonObject) -> PodGroups:
        """Return the pods that ``owner`` controls, after adopting orphans and releasing strays."""
        strays = self.pods_of(owner).select(lambda state: not state.belongs)
        await self.release_and_adopt(owner, POD, strays, lambda pod: self.membership(owner, pod).belongs)
        return self.pods_of(owner)

    @override
    def changing_pods(self, obj: JsonObject) -> int:
        return self.pods_of(obj).count(lambda state: state.is_deleted or not (state.is_ready or state.is_finished))

    def _on_pod_change(self, old: JsonObject | None, new: JsonObject | None) -> None:
        if not self._pods:
            return
        if old and (before := self._pods.get(_owner_key(old))):
            before.remove(old)
        if new and (after := self._pods.get(_owner_key(new))) is not None:
            after.add(new)
        if old and not self._pods.get(_owner_key(old)):
            self._pods.pop(_owner_key(old), None)


def _owner_key(pod: JsonObject) -> tuple[str, str]:
    return namespace_of(pod), controller_of(pod).get("uid", "")
