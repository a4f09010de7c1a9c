"""A simulated scheduler and kubelet, which bind pods to a fake node and write their status without running them."""

from __future__ import annotations

from ipaddress import IPv4Network
from typing import Final

from typing_extensions import override

from crdkit.controllers.simulation.objects import (
    NODE,
    POD,
    key_of,
)
from crdkit.controllers.simulation.simulator import ANNOTATION, USER, Simulator
from crdkit.meta import time
from crdkit.meta.types import JsonObject
from crdkit.resources.core.pod.conditions import is_finished, set_condition

NODE_NAME: Final = "crdkit"
_NODE_IP: Final = "192.0.2.1"
_POD_NETWORK: Final = IPv4Network("10.128.0.0/9")


class PodSimulator(Simulator):
    """Schedules pods and reports them as started, although no container runs.

    By default, a pod with ``restartPolicy: Always`` becomes Ready and any other succeeds at once. The
    ``crdkit/simulate`` annotation selects other outcomes. Pods with scheduling gates are left alone.
    """

    kind, prefix = POD, POD.prefix

    @override
    async def simulate(self, obj: JsonObject) -> None:
        if is_finished(obj) or obj["spec"].get("schedulingGates"):
            return
        if obj["spec"].get("nodeName", NODE_NAME) == NODE_NAME and not self.cache.get(NODE.prefix + NODE_NAME):
            await self._register_node()
        if "nodeName" not in obj["spec"]:
            await self._bind(obj)
        _set_status(obj, await self.outcome(obj))

    async def _bind(self, pod: JsonObject) -> None:
        metadata = {name: pod["metadata"][name] for name in ("name", "namespace", "uid")}
        binding = {"apiVersion": "v1", "kind": "Binding", "metadata": metadata, "target": {"name": NODE_NAME}}
        await self.client.write("create", POD, binding, USER, "binding")
        pod.update(self.get(key_of(POD, pod, metadata["name"])) or {})

    async def _register_node(self) -> None:
        labels = {"kubernetes.io/hostname": NODE_NAME, "kubernetes.io/os": "linux", "kubernetes.io/arch": "amd64"}
        status = {
            "addresses": [{"type": "InternalIP", "address": _NODE_IP}],
            "capacity": {"cpu": "1k", "memory": "1Ti", "pods": "1M"},
            "nodeInfo": {"kubeletVersion": f"v{self.registry.kube}.0"},
        }
        node: JsonObject = {"metadata": {"name": NODE_NAME, "labels": labels}, "status": status}
        set_condition(node, "Ready", "True", reason="KubeletReady")
        node = await self.create(NODE, node)
        node["spec"].pop("taints", None)  # Admission taints every new node as not ready.
        await self.update(NODE, node)


def _set_status(pod: JsonObject, outcome: str) -> None:
    spec, status = pod["spec"], pod["status"]
    started_at = status.setdefault("startTime", time.now())
    status["phase"], state = _phase_and_state(outcome, spec["restartPolicy"], started_at)
    status.update(hostIP=_NODE_IP, hostIPs=[{"ip": _NODE_IP}])
    if outcome != "pending" and "podIP" not in status:
        # No two objects share a resourceVersion, so addresses need no allocator.
        address = str(_POD_NETWORK[int(pod["metadata"]["resourceVersion"]) % _POD_NETWORK.num_addresses])
        status.update(podIP=address, podIPs=[{"ip": address}])

    status["containerStatuses"] = [_container_status(container, state) for container in spec["containers"]]
    status["initContainerStatuses"] = [
        _container_status(container, state)
        if container.get("restartPolicy") == "Always"
        else _container_status(container, _terminated(0, started_at)) | {"ready": True}
        for container in spec.get("initContainers", ())
    ]
    set_condition(pod, "PodScheduled", "True")
    set_condition(pod, "Initialized", "True")
    for name in ("ContainersReady", "Ready"):
        if "running" in state:
            set_condition(pod, name, "True")
        else:
            reasons = {"Succeeded": "PodCompleted", "Failed": "PodFailed"}
            set_condition(pod, name, "False", reason=reasons.get(status["phase"], "ContainersNotReady"))


def _phase_and_state(outcome: str, restart_policy: str, started_at: str) -> tuple[str, JsonObject]:
    """Return the phase and the ContainerState to report for a simulated pod.

    ``outcome`` is a value of the ``crdkit/simulate`` annotation: ``succeed``, ``running``, ``pending`` or ``fail``.
    """
    if outcome == "pending":
        return "Pending", {"waiting": {"reason": "ContainerCreating"}}
    if outcome == "fail" and restart_policy == "Always":
        return "Running", {"waiting": {"reason": "CrashLoopBackOff", "message": f"requested by {ANNOTATION}"}}
    if outcome == "fail":
        return "Failed", _terminated(1, started_at)
    if outcome == "running" or restart_policy == "Always":
        return "Running", {"running": {"startedAt": started_at}}
    return "Succeeded", _terminated(0, started_at)


def _terminated(exit_code: int, at: str) -> JsonObject:
    reason = "Error" if exit_code else "Completed"
    return {"terminated": {"exitCode": exit_code, "reason": reason, "startedAt": at, "finishedAt": at}}


def _container_status(container: JsonObject, state: JsonObject) -> JsonObject:
    running = "running" in state
    return {
        "name": container["name"],
        "image": container["image"],
        "state": state,
        "ready": running,
        "started": running,
    }
