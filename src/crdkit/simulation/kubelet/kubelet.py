"""The kubelet of every Node, which reports the status of Nodes and pods without running anything."""

from __future__ import annotations

from ipaddress import IPv4Network
from itertools import count
from typing import Final

from typing_extensions import override

from crdkit.auth.user import AUTHENTICATED, User
from crdkit.controllers.events import reference
from crdkit.gocompat import fmt, json
from crdkit.meta import time
from crdkit.meta.types import JsonObject
from crdkit.resources.core.pod.conditions import is_finished
from crdkit.scheme.kinds import CONFIG_MAP, LEASE, NAMESPACE, SECRET
from crdkit.simulation.kubelet import checks
from crdkit.simulation.kubelet.behavior import ANNOTATION, Behavior, parse_behavior
from crdkit.simulation.kubelet.pod_status import State, deadline, next_state, references, status_of
from crdkit.simulation.kubelet.script import Script
from crdkit.simulation.objects import (
    CLAIM,
    DEPLOYMENT,
    NODE,
    POD,
    WORKLOADS,
    annotations_of,
    claims_of,
    condition_of,
    is_deleted,
    is_true,
    labels_of,
    name_of,
    namespace_of,
    seconds_of,
    timestamp_of,
    uid_of,
    with_condition,
)
from crdkit.simulation.reconciler import Environment, Reconciler
from crdkit.simulation.recorder import INVALID_ANNOTATION
from crdkit.storage.types import Event

NODE_NAME: Final = "crdkit"
_CAPACITY: Final = {"cpu": "64", "memory": "256Gi", "ephemeral-storage": "1Ti", "pods": "1000"}
_NODE_NETWORK: Final = IPv4Network("10.1.0.0/16")
_POD_NETWORK: Final = IPv4Network("10.128.0.0/9")
_LEASE_SECONDS: Final = 40
_HEALTHY: Final = {
    "MemoryPressure": "KubeletHasSufficientMemory",
    "DiskPressure": "KubeletHasNoDiskPressure",
    "PIDPressure": "KubeletHasSufficientPID",
}


class Machine(Reconciler):
    """The base class of the controllers that stand in for machines and read the ``crdkit/simulate`` annotation."""

    def __init__(self, environment: Environment, script: Script) -> None:
        self.script = script
        super().__init__(environment)
        for kind in (NAMESPACE, *WORKLOADS) if self.kind.namespaced else ():
            self.informers[kind].handlers.append(self._on_parent_change)

    def _on_parent_change(self, old: JsonObject | None, new: JsonObject | None) -> None:
        if (parent := new or old) and annotations_of(old or {}).get(ANNOTATION) != annotations_of(new or {}).get(
            ANNOTATION
        ):
            self.queue.add(*map(self.key_of, self.objects.in_namespace(namespace_of(parent) or name_of(parent))))

    def behavior(self, obj: JsonObject) -> Behavior:
        """Return how an object behaves, by its annotation, its workloads', the rules for pods or its namespace's.

        An invalid annotation is reported in an Event, and counts as ``pending``.
        """
        sources = [obj]
        while len(sources) < 3 and (owner := self.informers.controller(sources[-1], WORKLOADS)):
            sources.append(owner)
        if len(sources) == 3 and sources[2]["kind"] == DEPLOYMENT.kind:
            del sources[1]  # A ReplicaSet keeps the annotations that its Deployment no longer has.
        value = next(filter(None, (annotations_of(source).get(ANNOTATION) for source in sources)), None)
        if value is None and self.kind is POD and (rules := self.script.behaviors.newest_first(obj)):
            return rules[0]
        value = value or annotations_of(self.informers[NAMESPACE].get("", namespace_of(obj)) or {}).get(ANNOTATION)
        try:
            return parse_behavior(value or "succeed")
        except ValueError as error:
            self.warn(obj, INVALID_ANNOTATION, f"{ANNOTATION}: {error}")
            return Behavior("pending")


def _node_user(name: str) -> User:
    return User(f"system:node:{name}", ("system:nodes", AUTHENTICATED))


class NodeKubelet(Machine):
    """Registers the first Node, and reports the status of every Node.

    With ``heartbeats``, it also renews their Leases, which a real kube-controller-manager expects.
    """

    kind, component, field_manager = NODE, "kubelet", "kubelet"
    heartbeats = False

    @override
    def user(self, obj: JsonObject) -> User:
        return _node_user(name_of(obj))

    @override
    async def start(self) -> None:
        await super().start()
        self._is_registered = self.objects.get("", NODE_NAME) is not None
        self.queue.add(self.objects.key("", NODE_NAME))

    @override
    async def sync_absent(self, key: str) -> None:
        if not self._is_registered and key == self.objects.key("", NODE_NAME):
            labels = {"kubernetes.io/hostname": NODE_NAME, "kubernetes.io/os": "linux", "kubernetes.io/arch": "amd64"}
            await self.create(NODE, {"metadata": {"name": NODE_NAME, "labels": labels}})
            self._is_registered = True

    @override
    async def sync_object(self, obj: JsonObject) -> None:
        outcome, now = self.behavior(obj).outcome, self.clock.now()
        if self.heartbeats:
            await self._renew_lease(obj)
        if outcome == "manual":
            return
        status = self._described(obj)
        is_ready = outcome in ("succeed", "running")
        conditions = {name: (False, reason) for name, reason in _HEALTHY.items() if not condition_of(status, name)}
        if condition_of(status, "Ready").get("status") != str(is_ready):
            conditions["Ready"] = is_ready, "KubeletReady" if is_ready else "KubeletNotReady"
        for name, (value, reason) in conditions.items():
            status = with_condition(status, name, value, now, reason=reason, lastHeartbeatTime=timestamp_of(now))
        await self.update_status(NODE, obj, status)

    def _described(self, node: JsonObject) -> JsonObject:
        """Return the status of a Node, with its capacity, addresses and system filled in where they are missing."""
        status: JsonObject = dict(node["status"])
        status["capacity"] = _CAPACITY | status.get("capacity", {})
        status["allocatable"] = status["capacity"] | status.get("allocatable", {})
        if "addresses" not in status:
            # No two objects share a resourceVersion, so that addresses need no allocator.
            address = str(
                _NODE_NETWORK[int(node["metadata"]["resourceVersion"]) % (_NODE_NETWORK.num_addresses - 2) + 1]
            )
            status["addresses"] = [
                {"type": "InternalIP", "address": address},
                {"type": "Hostname", "address": name_of(node)},
            ]
        system = {
            "architecture": labels_of(node).get("kubernetes.io/arch", "amd64"),
            "operatingSystem": labels_of(node).get("kubernetes.io/os", "linux"),
            "kubeletVersion": f"v{self.registry.kube}.0",
            "containerRuntimeVersion": "crdkit://1",
            "kernelVersion": "6.0.0",
            "osImage": "crdkit",
            **dict.fromkeys(("machineID", "systemUUID", "bootID"), uid_of(node)),
        }
        return status | {
            "nodeInfo": system | {name: value for name, value in status.get("nodeInfo", {}).items() if value}
        }

    async def _renew_lease(self, node: JsonObject) -> None:
        self.queue.add_after(self.key_of(node), _LEASE_SECONDS / 4)
        metadata = {"name": name_of(node), "namespace": "kube-node-lease", "ownerReferences": [reference(node)]}
        renewed = time.now().replace("Z", ".000000Z")
        spec = {"holderIdentity": name_of(node), "leaseDurationSeconds": _LEASE_SECONDS, "renewTime": renewed}
        stored = self.informers[LEASE].get("kube-node-lease", name_of(node))
        lease = (stored or {"metadata": metadata}) | {"spec": spec}
        await self.client.write("update" if stored else "create", LEASE, lease, self.user(node))


class PodKubelet(Machine):
    """Reports the status of the pods on every Node that is ready, and completes their deletion."""

    kind, component, field_manager = POD, "kubelet", "kubelet"
    workers = 16

    @override
    def setup(self) -> None:
        self._started: dict[str, tuple[str, float]] = {}
        """For each running pod's key: its UID, and a more precise start time than its status has."""
        self._waiting: dict[str, str] = {}
        """For each waiting pod's key: the storage key of the object that it needs."""
        self._addresses = (str(_POD_NETWORK[number % (_POD_NETWORK.num_addresses - 2) + 1]) for number in count())
        self.watch(NODE, lambda node: self.objects.indexed("node", name_of(node)))
        for kind in (CONFIG_MAP, SECRET, CLAIM):
            self.subscribe(kind.prefix, self._on_dependency_event)

    @override
    def user(self, obj: JsonObject) -> User:
        return _node_user(obj["spec"]["nodeName"])

    def _on_dependency_event(self, event: Event) -> None:
        self.queue.add(*(key for key, needed in self._waiting.items() if needed == event.key))

    @override
    def is_relevant(self, obj: JsonObject) -> bool:
        node = self.informers[NODE].get("", obj["spec"].get("nodeName", ""))
        return node is not None and is_true(node["status"], "Ready") and (is_deleted(obj) or not is_finished(obj))

    @override
    async def sync_absent(self, key: str) -> None:
        self._started.pop(key, None)
        self._waiting.pop(key, None)

    @override
    async def sync_object(self, obj: JsonObject) -> None:
        if is_finished(obj):
            if obj["metadata"].get("deletionGracePeriodSeconds"):
                await self.delete(POD, obj, gracePeriodSeconds=0, propagationPolicy=None)
            return
        behavior, now = self.behavior(obj), self.clock.now()
        if behavior.outcome == "manual" and not is_deleted(obj):
            return
        for gap in checks.node_gaps(obj, self.informers):
            gap.report(self, obj)
        state = next_state(obj, behavior, self._obstacle(obj), self._start_time(obj, now), now)
        status = status_of(obj, state, behavior, now)
        if not is_deleted(obj):
            self.wake_at(obj, min(state.until, deadline(obj, now)))
        await self.update_status(POD, obj, status | self._addresses_of(obj, state))
        self._report(obj, state)

    def _start_time(self, pod: JsonObject, now: float) -> float:
        key = self.key_of(pod)
        if pod["status"].get("phase") == "Pending":
            self._started[key] = uid_of(pod), now
        uid, started = self._started.get(key, ("", 0))
        return started if uid == uid_of(pod) else seconds_of(pod["status"].get("startTime"))

    def _obstacle(self, pod: JsonObject) -> State | None:
        """Return the state of a pending pod that cannot start, and note which claim, ConfigMap or Secret it needs."""
        key, namespace = self.key_of(pod), namespace_of(pod)
        self._waiting.pop(key, None)
        if pod["status"].get("phase") != "Pending":
            return None
        for name, volume in claims_of(pod).items():
            claim, message = self.informers[CLAIM].get(namespace, name), f"PVC {namespace}/{name} is not bound"
            if claim and claim["status"].get("phase") == "Bound":
                message = checks.mount_fault(pod["spec"], volume["name"], claim)
            if message:
                self._waiting[key] = f"{CLAIM.prefix}{namespace}/{name}"
                return State("Pending", "waiting", "ContainerCreating", message=message)
        for kind, name, keys, reason in references(pod["spec"]):
            if name == "kube-root-ca.crt" and keys == ["ca.crt"]:  # Every pod mounts it, even if it is not published.
                continue
            needed = f"{(SECRET if kind == SECRET.kind else CONFIG_MAP).prefix}{namespace}/{name}"
            message = f"{kind.lower()} {fmt.quote(name)} not found"
            if entry := self.cache.get(needed):
                source = json.decode(entry.value) if keys else {}
                binary = source.get("binaryData", ()) if reason == "ContainerCreating" else ()  # only in volumes
                missing = set(keys).difference(source.get("data", ()), binary)
                message = f"couldn't find key {min(missing)} in {kind} {namespace}/{name}" if missing else ""
            if message:
                self._waiting[key] = needed
                return State("Pending", "waiting", reason, message=message)
        faults = checks.container_faults(pod["spec"])
        return next((State("Pending", "waiting", reason, message=message) for reason, message in faults), None)

    def _addresses_of(self, pod: JsonObject, state: State) -> JsonObject:
        node = self.informers[NODE].get("", pod["spec"]["nodeName"]) or {"status": {}}
        hosts = [each["address"] for each in node["status"].get("addresses", ()) if each["type"] == "InternalIP"][:1]
        addresses = {"host": hosts}
        if state.phase == "Running" and "podIP" not in pod["status"]:
            free = (address for address in self._addresses if not self.objects.indexed("address", address))
            addresses["pod"] = hosts if pod["spec"].get("hostNetwork") else [next(free)]
        fields = ({f"{name}IP": ips[0], f"{name}IPs": [{"ip": ips[0]}]} for name, ips in addresses.items() if ips)
        return {name: value for each in fields for name, value in each.items()}

    def _report(self, pod: JsonObject, state: State) -> None:
        for name in (container["name"] for container in pod["spec"]["containers"]):
            if state.phase == "Pending" and state.reason == "ContainerCreating":
                if state.message:
                    self.warn(pod, "FailedMount", state.message)
            elif state.phase == "Pending":
                self.warn(pod, "Failed", f"Error: {state.message or state.reason}")
            elif is_deleted(pod):
                self.notify(pod, "Killing", f"Stopping container {name}")
            elif pod["status"].get("phase") == "Pending":
                self.notify(pod, "Started", f"Started container {name}")
            elif state.containers == "waiting":
                self.warn(pod, "BackOff", f"Back-off restarting failed container {name} in pod {name_of(pod)}")
