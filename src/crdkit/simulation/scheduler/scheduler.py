"""The scheduler, which binds each pod to the least crowded Node that passes the filters."""

from collections import Counter
from collections.abc import Sequence
from typing import override

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import labels_of
from crdkit.apimachinery.scheme.kinds import NAMESPACE
from crdkit.apiserver.auth.user import AUTHENTICATED, User
from crdkit.apiserver.controllers.events import reference
from crdkit.simulation.objects import (
    CLAIM,
    NODE,
    POD,
    STORAGE_CLASS,
    VOLUME,
    condition_of,
    controller_of,
    is_active,
    name_of,
    namespace_of,
    uid_of,
    with_annotations,
    with_condition,
    with_spec,
)
from crdkit.simulation.placement import BOUND_BY_CONTROLLER, SELECTED_NODE, NodeUsage, occupies_node, pinned_node
from crdkit.simulation.reconciler import Reconciler
from crdkit.simulation.scheduler.filters import Filters, Unschedulable


class Scheduler(Reconciler):
    """Binds pods to Nodes, one at a time, and reports why the others are unschedulable."""

    kind, component, field_manager = POD, "default-scheduler", "kube-scheduler"
    workers = 1

    @override
    def setup(self) -> None:
        self._usage = NodeUsage(self.objects.all())
        self._replicas: Counter[tuple[str, str]] = Counter()
        """The number of pods, by the name of their Node and the UID of their controller."""
        self._unschedulable: dict[str, int] = {}
        """The priority of each pod that waits for the cluster to change, by its key."""
        for pod in self.objects.all():
            self._on_pod_change(None, pod)
        self.objects.handlers += (self._usage.on_change, self._on_pod_change)
        for kind in (NODE, CLAIM, VOLUME, STORAGE_CLASS, NAMESPACE):
            self.informers[kind].handlers.append(lambda *_: self._retry_unschedulable())

    @override
    def user(self, obj: JsonObject) -> User:
        return User("system:kube-scheduler", (AUTHENTICATED,))

    def _on_pod_change(self, *versions: JsonObject | None) -> None:
        old, new = (pod if pod and occupies_node(pod) else None for pod in versions)
        if (
            old
            and new
            and old["spec"] == new["spec"]
            and labels_of(old) == labels_of(new)
            and controller_of(old) == controller_of(new)
        ):
            return
        for pod, sign in ((old, -1), (new, 1)):
            if pod is not None:
                node, owner = pod["spec"]["nodeName"], controller_of(pod).get("uid", "")
                self._replicas[node, owner] += sign
                if not self._replicas[node, owner]:
                    del self._replicas[node, owner]
        if old:
            self._retry_unschedulable()
        elif new:  # Another pod on a Node helps only those that want to be near one.
            waiting = filter(None, map(self.objects.at, self._unschedulable))
            self.queue.add(*(self.key_of(pod) for pod in waiting if "podAffinity" in pod["spec"].get("affinity", ())))

    def _retry_unschedulable(self) -> None:
        waiting, self._unschedulable = self._unschedulable, {}
        self.queue.add(*sorted(waiting, key=lambda key: -waiting[key]))

    @override
    def is_relevant(self, obj: JsonObject) -> bool:
        spec = obj["spec"]
        is_ours = spec["schedulerName"] == self.component
        return "nodeName" not in spec and is_ours and "schedulingGates" not in spec and is_active(obj)

    @override
    async def sync_absent(self, key: str) -> None:
        self._unschedulable.pop(key, None)

    @override
    async def sync_object(self, obj: JsonObject) -> None:
        self._unschedulable[self.key_of(obj)] = obj["spec"].get("priority", 0)
        nodes = self.informers[NODE].all()
        try:
            filters = Filters(obj, self.informers, self._usage, self.registry.kube)
        except Unschedulable as error:
            await self._report(obj, len(nodes), str(error))
            return
        if filters.is_binding():
            return
        pinned = self.informers[NODE].get("", pinned_node(obj["spec"]))
        if pinned and not filters.problems(pinned):  # Only a failure needs the problems of the other Nodes.
            nodes = [pinned]
        problems = [filters.problems(node) for node in nodes]
        if feasible := [node for node, found in zip(nodes, problems, strict=True) if not found]:
            node = self._least_crowded(obj, feasible)
            await (self._reserve(bindings, node) if (bindings := filters.bindings(node)) else self._bind(obj, node))
        else:
            counts = Counter(problem for found in problems for problem in found)
            await self._report(obj, len(nodes), ", ".join(sorted(f"{n} {problem}" for problem, n in counts.items())))

    def _least_crowded(self, pod: JsonObject, nodes: Sequence[JsonObject]) -> JsonObject:
        owner = controller_of(pod).get("uid", "")

        def crowding(node: JsonObject) -> tuple[int, int, str]:
            name = name_of(node)
            return self._replicas[name, owner], self._usage.on(name)["pods"], name

        return min(nodes, key=crowding)

    async def _reserve(self, bindings: Sequence[tuple[JsonObject, JsonObject | None]], node: JsonObject) -> None:
        """Start binding the claims that wait for a pod. The pod is scheduled again when they are bound."""
        for claim, volume in bindings:
            if volume is None:
                await self.update(CLAIM, with_annotations(claim, {SELECTED_NODE: name_of(node)}))
            else:
                await self.update(
                    VOLUME, with_spec(with_annotations(volume, BOUND_BY_CONTROLLER), claimRef=reference(claim))
                )

    async def _bind(self, pod: JsonObject, node: JsonObject) -> None:
        self._unschedulable.pop(self.key_of(pod), None)
        metadata = {"name": name_of(pod), "namespace": namespace_of(pod), "uid": uid_of(pod)}
        binding = {
            "apiVersion": "v1",
            "kind": "Binding",
            "metadata": metadata,
            "target": {"kind": "Node", "name": name_of(node)},
        }
        await self.client.write("create", POD, binding, self.user(pod), "binding")
        self.notify(pod, "Scheduled", f"Successfully assigned {namespace_of(pod)}/{name_of(pod)} to {name_of(node)}")

    async def _report(self, pod: JsonObject, nodes: int, problems: str) -> None:
        message = f"0/{nodes} nodes are available: {problems}." if nodes else "no nodes available to schedule pods"
        if condition_of(pod["status"], "PodScheduled").get("message") != message:
            self.warn(pod, "FailedScheduling", message)
            status = with_condition(
                pod["status"], "PodScheduled", False, self.clock.now(), reason="Unschedulable", message=message
            )
            await self.update_status(POD, pod, status)
