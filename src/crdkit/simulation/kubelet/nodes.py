"""The part of the kubelet that registers the first Node, and reports the status of every Node."""

from ipaddress import IPv4Network
from typing import Final, override

from crdkit.apimachinery.meta import time
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import labels_of
from crdkit.apimachinery.scheme.feature_gates import is_enabled
from crdkit.apimachinery.scheme.kinds import LEASE
from crdkit.apiserver.auth.user import AUTHENTICATED, User
from crdkit.apiserver.controllers.events import reference
from crdkit.simulation.informers import Informer
from crdkit.simulation.kubelet.machine import Machine
from crdkit.simulation.objects import NODE, condition_of, name_of, timestamp_of, uid_of, with_condition

NODE_NAME: Final = "crdkit"
CONTROL_PLANE_LABEL: Final = "node-role.kubernetes.io/control-plane"
_CAPACITY: Final = {"cpu": "64", "memory": "256Gi", "ephemeral-storage": "1Ti", "pods": "1000"}
# Operators dial these addresses, so they are in a reserved range (RFC 1112) where no real machine is.
_NODE_NETWORK: Final = IPv4Network("240.1.0.0/16")
_KUBELET_PORT: Final = 10250
_LEASE_SECONDS: Final = 40
_DECLARED_GATES: Final = (
    "DRAOptionalNodeOperations",
    "ExtendWebSocketsToKubelet",
    "InPlacePodLevelResourcesVerticalScaling",
    "InPlacePodVerticalScalingInitContainers",
    "InPlacePodVerticalScalingMemoryBackedVolumes",
    "RestartAllContainersOnContainerExits",
)
"""The feature gates that a kubelet lists in ``status.declaredFeatures`` if they are on, which must be sorted."""
_HEALTHY: Final = {
    "MemoryPressure": "KubeletHasSufficientMemory",
    "DiskPressure": "KubeletHasNoDiskPressure",
    "PIDPressure": "KubeletHasSufficientPID",
}


def node_user(name: str) -> User:
    """Return the user as which the kubelet of a Node sends requests."""
    return User(f"system:node:{name}", ("system:nodes", AUTHENTICATED))


def default_labels(name: str) -> dict[str, str]:
    """Return the labels with which a kubelet registers its Node."""
    return {"kubernetes.io/hostname": name, "kubernetes.io/os": "linux", "kubernetes.io/arch": "amd64"}


def is_new_cluster(nodes: Informer) -> bool:
    """Return whether a cluster lacks both the first Node and a control-plane Node, such as kind's, in its place."""
    return not any(name_of(node) == NODE_NAME or CONTROL_PLANE_LABEL in labels_of(node) for node in nodes.all())


class NodeKubelet(Machine):
    """Registers the first Node, reports the status of every Node, and renews their Leases."""

    kind, component, field_manager = NODE, "kubelet", "kubelet"

    @override
    def user(self, obj: JsonObject) -> User:
        return node_user(name_of(obj))

    @override
    async def start(self) -> None:
        await super().start()
        self._is_registered = not is_new_cluster(self.objects)
        self.queue.add(self.objects.key("", NODE_NAME))

    @override
    async def sync_absent(self, key: str) -> None:
        if not self._is_registered and key == self.objects.key("", NODE_NAME):
            await self.create(NODE, {"metadata": {"name": NODE_NAME, "labels": default_labels(NODE_NAME)}})
            self._is_registered = True

    @override
    async def sync_object(self, obj: JsonObject) -> None:
        outcome = self.behavior(obj).outcome
        if outcome != "manual":
            await self._report_status(obj, outcome)
            await self._renew_lease(obj)

    async def _report_status(self, node: JsonObject, outcome: str) -> None:
        now = self.clock.now()
        status = self._described(node)
        is_ready = outcome in ("succeed", "running")
        conditions = {name: (False, reason) for name, reason in _HEALTHY.items() if not condition_of(status, name)}
        if condition_of(status, "Ready").get("status") != str(is_ready):
            conditions["Ready"] = is_ready, "KubeletReady" if is_ready else "KubeletNotReady"
        for name, (value, reason) in conditions.items():
            status = with_condition(status, name, value, now, reason=reason, lastHeartbeatTime=timestamp_of(now))
        await self.update_status(NODE, node, status)

    def _described(self, node: JsonObject) -> JsonObject:
        """Return the status of a Node, with defaults for its capacity, port, addresses, features and system."""
        status: JsonObject = dict(node["status"])
        status["capacity"] = _CAPACITY | status.get("capacity", {})
        status["allocatable"] = status["capacity"] | status.get("allocatable", {})
        if not status.get("daemonEndpoints", {}).get("kubeletEndpoint", {}).get("Port"):
            status["daemonEndpoints"] = {"kubeletEndpoint": {"Port": _KUBELET_PORT}}
        if "addresses" not in status:
            # No two objects share a resourceVersion, so that addresses need no allocator.
            address = str(
                _NODE_NETWORK[int(node["metadata"]["resourceVersion"]) % (_NODE_NETWORK.num_addresses - 2) + 1]
            )
            status["addresses"] = [
                {"type": "InternalIP", "address": address},
                {"type": "Hostname", "address": name_of(node)},
            ]
        kube = self.registry.kube
        features = [gate for gate in _DECLARED_GATES if is_enabled(gate, kube)]
        if features and kube.has(Feature.NODE_DECLARED_FEATURES):
            status.setdefault("declaredFeatures", features)
        system = {
            "architecture": labels_of(node).get("kubernetes.io/arch", "amd64"),
            "operatingSystem": labels_of(node).get("kubernetes.io/os", "linux"),
            "kubeletVersion": kube.git_version,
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
