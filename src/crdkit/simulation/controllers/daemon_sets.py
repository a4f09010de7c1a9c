"""The DaemonSet controller, which keeps one pod on each suitable Node.

See https://kubernetes.io/docs/concepts/workloads/controllers/daemonset/.
"""

from collections.abc import Sequence
from typing import Final, override

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import annotations_of, labels_of
from crdkit.apiserver.resources.core.pod.conditions import is_finished
from crdkit.simulation.controllers.pod_groups import REVISION_LABEL
from crdkit.simulation.controllers.revisions import RevisionController
from crdkit.simulation.objects import (
    DAEMON_SET,
    NODE,
    POD,
    REVISION,
    available_at,
    count_of,
    creation_order,
    is_controlled_by,
    is_deleted,
    is_ready,
    name_of,
    new_pod,
    with_labels,
    with_spec,
)
from crdkit.simulation.placement import REQUIRED, matches_node, pinned_node, untolerated

_TOLERATED: Final = {
    "not-ready": "NoExecute",
    "unreachable": "NoExecute",
    "disk-pressure": "NoSchedule",
    "memory-pressure": "NoSchedule",
    "pid-pressure": "NoSchedule",
    "unschedulable": "NoSchedule",
}


def pod_template(daemon_set: JsonObject) -> JsonObject:
    """Return the template of a DaemonSet, with tolerations for the conditions of Nodes."""
    template = daemon_set["spec"]["template"]
    effects = _TOLERATED | ({"network-unavailable": "NoSchedule"} if template["spec"].get("hostNetwork") else {})
    added = [{"key": f"node.kubernetes.io/{key}", "operator": "Exists", "effect": effects[key]} for key in effects]
    own = [entry for entry in template["spec"].get("tolerations", ()) if _without_seconds(entry) not in added]
    return with_spec(template, tolerations=own + added)


def _without_seconds(toleration: JsonObject) -> JsonObject:
    return {name: value for name, value in toleration.items() if name != "tolerationSeconds"}


def build_pod(daemon_set: JsonObject, node: str, revision: str) -> JsonObject:
    """Return the pod of a DaemonSet for a Node, to which its affinity ties it."""
    generation = annotations_of(daemon_set).get("deprecated.daemonset.template.generation", "1")
    template = with_labels(pod_template(daemon_set), {REVISION_LABEL: revision, "pod-template-generation": generation})
    affinity = template["spec"].get("affinity", {})
    term = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": [node]}]}
    node_affinity = affinity.get("nodeAffinity", {}) | {REQUIRED: {"nodeSelectorTerms": [term]}}
    return new_pod(daemon_set, with_spec(template, affinity=affinity | {"nodeAffinity": node_affinity}))


def node_of(pod: JsonObject) -> str:
    """Return the name of the Node that the pod of a DaemonSet runs on or is meant for, or an empty string."""
    return str(pod["spec"].get("nodeName") or pinned_node(pod["spec"]))


def suitability(spec: JsonObject, node: JsonObject) -> tuple[bool, bool]:
    """Return whether a Node should have a pod with this spec, and whether it may keep one that it already has."""
    taints = node["spec"].get("taints", ())
    fits = spec.get("nodeName", name_of(node)) == name_of(node) and matches_node(spec, node)
    may_stay = fits and not untolerated(spec, taints, "NoExecute")
    return may_stay and not untolerated(spec, taints, "NoSchedule"), may_stay


class Plan:
    """Decides on which Nodes to ``create`` pods of a DaemonSet, which pods to ``delete``, and the status.

    ``revision`` is the hash of the DaemonSet's current template.
    """

    def __init__(
        self, daemon_set: JsonObject, nodes: Sequence[JsonObject], pods: Sequence[JsonObject], revision: str, now: float
    ) -> None:
        self._daemon_set, self._revision, self._now = daemon_set, revision, now
        self.create: list[str] = []
        self.delete: list[JsonObject] = []
        self._desired: dict[str, list[JsonObject]] = {}
        """The pods on each Node that should have one, oldest first."""
        self._misscheduled = 0
        by_node: dict[str, list[JsonObject]] = {}
        for pod in sorted(pods, key=creation_order):
            if not is_finished(pod):
                by_node.setdefault(node_of(pod), []).append(pod)
            elif not is_deleted(pod):
                self.delete.append(pod)
        spec = pod_template(daemon_set)["spec"]
        for node in nodes:
            self._place(spec, node, by_node.pop(name_of(node), []))
        self.delete += [pod for pods in by_node.values() for pod in pods if "nodeName" not in pod["spec"]]
        if daemon_set["spec"]["updateStrategy"]["type"] == "RollingUpdate" and not (self.create or self.delete):
            self._update()
        self.delete = [pod for pod in self.delete if not is_deleted(pod)]

    def _place(self, spec: JsonObject, node: JsonObject, pods: list[JsonObject]) -> None:
        should_start, may_stay = suitability(spec, node)
        if should_start:
            self._desired[name_of(node)] = pods
            self.create += [] if pods else [name_of(node)]
        else:
            self._misscheduled += bool(pods)
        running = [pod for pod in pods if not is_deleted(pod)]
        if not may_stay:
            self.delete += running
        elif self._limit("maxSurge", 1):
            self.delete += [pod for is_new in (True, False) for pod in self._with_age(running, is_new=is_new)[1:]]
        else:
            self.delete += running[1:]

    def _update(self) -> None:
        """Replace outdated pods: unavailable ones at once, and others as maxUnavailable or maxSurge allows."""
        surge = self._limit("maxSurge", len(self._desired))
        budget = surge or max(self._limit("maxUnavailable", len(self._desired)), 1)
        broken: list[str] = []
        healthy: list[str] = []
        for node, pods in self._desired.items():
            new, old = self._with_age(pods, is_new=True), self._with_age(pods, is_new=False)
            if old and not new:
                (healthy if self._is_available(old[0]) else broken).append(node)
            elif old and self._is_available(new[0]):
                self.delete += old
            elif old or not (surge or self._is_available(new[0])):
                budget -= 1
        nodes = broken + healthy[: max(budget if surge else budget - len(broken), 0)]
        if surge:
            self.create += nodes
        else:
            self.delete += [self._desired[node][0] for node in nodes]

    def _limit(self, name: str, total: int) -> int:
        limits = self._daemon_set["spec"]["updateStrategy"].get("rollingUpdate", {})
        return count_of(limits.get(name, 0), total, round_up=True)

    def _with_age(self, pods: Sequence[JsonObject], *, is_new: bool) -> list[JsonObject]:
        return [pod for pod in pods if (labels_of(pod).get(REVISION_LABEL) == self._revision) == is_new]

    def _is_available(self, pod: JsonObject) -> bool:
        seconds = self._daemon_set["spec"].get("minReadySeconds", 0)
        return not is_deleted(pod) and available_at(pod, seconds) <= self._now

    def status(self) -> JsonObject:
        """Return the status of the DaemonSet. Of several pods on one Node, only the oldest counts."""
        oldest = [pods[0] for pods in self._desired.values() if pods]
        available = sum(map(self._is_available, oldest))
        status: JsonObject = self._daemon_set["status"] | {
            "observedGeneration": self._daemon_set["metadata"]["generation"],
            "desiredNumberScheduled": len(self._desired),
            "currentNumberScheduled": len(oldest),
            "updatedNumberScheduled": len(self._with_age(oldest, is_new=True)),
            "numberMisscheduled": self._misscheduled,
            "numberReady": sum(map(is_ready, oldest)),
            "numberAvailable": available,
            "numberUnavailable": len(self._desired) - available,
        }
        return status


class DaemonSetController(RevisionController):
    """Creates, updates and deletes the pods of DaemonSets."""

    kind, component, hash_label = DAEMON_SET, "daemon-set-controller", REVISION_LABEL

    @override
    def setup(self) -> None:
        super().setup()
        self.informers[NODE].handlers.append(self._on_node_change)

    @override
    def changing_pods(self, obj: JsonObject) -> int:
        return len(self.pods_of(obj))  # A `Plan` looks at every Node, however few pods change.

    def _on_node_change(self, _old: JsonObject | None, node: JsonObject | None) -> None:
        """Reconcile the DaemonSets that must add or remove a pod. As on a real cluster, others keep their status."""
        for obj in self.objects.all() if node else ():
            assert node is not None
            nearby = (pod for name in (name_of(node), "") for pod in self.informers[POD].indexed("node", name))
            pods = [pod for pod in nearby if is_controlled_by(pod, obj) and node_of(pod) == name_of(node)]
            should_start, may_stay = suitability(pod_template(obj)["spec"], node)
            if not may_stay if pods else should_start:
                self.queue.add(self.key_of(obj))

    @override
    async def sync_object(self, obj: JsonObject) -> None:
        if is_deleted(obj):
            return
        latest = await self.latest_revision(obj)
        revision = labels_of(latest).get(REVISION_LABEL, "")
        pods = await self.claim_pods(obj)
        plan = Plan(obj, self.informers[NODE].all(), list(pods.by_slot.values()), revision, self.clock.now())
        hashes = {revision, *(state.revision for state in pods.states() if state.revision)}
        self.wake_at(obj, pods.next_available(self.clock.now()))
        await self.update_status(DAEMON_SET, obj, plan.status())
        await self.delete_pods(obj, plan.delete)
        await self.create_pods(obj, (build_pod(obj, node, revision) for node in plan.create))
        history = self.informers[REVISION].controlled_by(obj)
        in_use = {name_of(revision) for revision in history if labels_of(revision).get(REVISION_LABEL, "") in hashes}
        await self.truncate_history(obj, in_use)
