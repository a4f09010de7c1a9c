"""Builds the status that a kubelet reports for a pod, from the states of its containers.

The steps are the phase, the conditions, what a kubelet fills in when the pod has ended, and the statuses of the
containers. See https://kubernetes.io/docs/concepts/workloads/pods/pod-lifecycle/. In Kubernetes, this is the work of
``pkg/kubelet/kubelet_pods.go`` and ``pkg/kubelet/status``.
"""

import hashlib
from collections.abc import Sequence
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.simulation.kubelet import images, lifecycle
from crdkit.simulation.kubelet.containers import (
    FIELDS,
    KILLED,
    STATUS_UNKNOWN,
    Container,
    State,
    back_off,
    containers_of,
    describe_pod,
)
from crdkit.simulation.objects import condition_of, timestamp_of, uid_of, without_condition

DEADLINE_EXCEEDED: Final = {
    "reason": "DeadlineExceeded",
    "message": "Pod was active on the node longer than the specified deadline",
}
_FINISHED_REASONS: Final = {"Succeeded": "PodCompleted", "Failed": "PodFailed"}
_NEVER_STARTED: Final = {
    "exitCode": KILLED,
    "reason": STATUS_UNKNOWN,
    "message": "The container could not be located when the pod was terminated",
}


class _Condition(NamedTuple):
    is_true: bool
    reason: str = ""
    message: str = ""


def status_of(pod: JsonObject, containers: Sequence[Container], now: float, *, has_sandbox: bool) -> JsonObject:
    """Return the status of a pod whose ``containers`` are in their next states.

    ``has_sandbox`` says whether the pod's volumes and network have been set up.
    """
    is_running = any(container.state.name == "running" for container in containers)
    has_ended = not is_running and lifecycle.is_ending(pod, containers, now)
    phase = lifecycle.phase_of(pod, containers, now)
    status = _with_conditions(pod, containers, phase, now, has_sandbox=has_sandbox and not has_ended)
    if has_ended:
        status |= _final_phase(pod, phase, now)
        containers = _with_unknown_states(pod, containers)
    elif phase not in _FINISHED_REASONS:  # The API never shows a finished pod with a running container.
        status["phase"] = phase
    return status | _container_statuses(pod, containers)


def rejected_status(pod: JsonObject, reason: str, message: str, now: float) -> JsonObject:
    """Return the status of a pod that does not fit its Node. It has no addresses, containers or conditions."""
    status = without_condition(_acknowledged(pod, now), "PodScheduled")
    return status | {"phase": "Failed", "reason": reason, "message": f"Pod was rejected: {message}"}


def _acknowledged(pod: JsonObject, now: float) -> JsonObject:
    """Return the status of a pod with the fields that show that the kubelet has seen it."""
    status: JsonObject = {"startTime": timestamp_of(now)} | pod["status"]
    return status | {"observedGeneration": pod["metadata"].get("generation")}


# Conditions. See https://kubernetes.io/docs/concepts/workloads/pods/pod-lifecycle/#pod-conditions.


def _with_conditions(
    pod: JsonObject, containers: Sequence[Container], phase: str, now: float, *, has_sandbox: bool
) -> JsonObject:
    containers_ready = _containers_ready(containers, phase)
    conditions = {
        "PodReadyToStartContainers": _Condition(is_true=has_sandbox),
        "Initialized": _initialized(containers, phase),
        "Ready": _readiness_gates(pod) if containers_ready.is_true else containers_ready,
        "ContainersReady": containers_ready,
        "PodScheduled": _Condition(is_true=True),
    }
    status = _acknowledged(pod, now)
    # A kubelet lists its own conditions last, and in this order.
    entries = [entry for entry in status.get("conditions", ()) if entry["type"] not in conditions]
    for name, condition in conditions.items():
        entries.append(_condition_entry(pod, name, condition, now))
    return status | {"conditions": entries}


def _condition_entry(pod: JsonObject, name: str, condition: _Condition, now: float) -> JsonObject:
    entry = {"type": name, "status": str(condition.is_true), "lastProbeTime": None}
    entry["observedGeneration"] = pod["metadata"].get("generation")
    before = condition_of(pod["status"], name)
    is_unchanged = before.get("status") == entry["status"]
    entry["lastTransitionTime"] = before.get("lastTransitionTime") if is_unchanged else timestamp_of(now)
    if condition.reason:
        entry |= {"reason": condition.reason, "message": condition.message}
    return entry


def _initialized(containers: Sequence[Container], phase: str) -> _Condition:
    if phase == "Succeeded":
        return _Condition(is_true=True, reason=_FINISHED_REASONS[phase])
    incomplete = _incomplete_containers(containers)
    if not incomplete:
        return _Condition(is_true=True)
    message = f"containers with incomplete status: [{' '.join(incomplete)}]"
    return _Condition(is_true=False, reason="ContainersNotInitialized", message=message)


def _incomplete_containers(containers: Sequence[Container]) -> list[str]:
    """Return the names of the init containers and sidecars that keep the regular containers from their first start."""
    if any(container.state.has_run for container in containers if container.role == "regular"):
        return []
    return [container.name for container in containers if container.holds_back_others]


def _containers_ready(containers: Sequence[Container], phase: str) -> _Condition:
    if phase in _FINISHED_REASONS:
        return _Condition(is_true=False, reason=_FINISHED_REASONS[phase])
    serving = [container for container in containers if container.role in ("sidecar", "regular")]
    unready = [container.name for container in serving if not container.state.is_ready]
    if not unready:
        return _Condition(is_true=True)
    message = f"containers with unready status: [{' '.join(unready)}]"
    return _Condition(is_true=False, reason="ContainersNotReady", message=message)


def _readiness_gates(pod: JsonObject) -> _Condition:
    messages = []
    for gate in pod["spec"].get("readinessGates", ()):
        name = fmt.quote(gate["conditionType"])
        condition = condition_of(pod["status"], gate["conditionType"])
        if not condition:
            messages.append(f"corresponding condition of pod readiness gate {name} does not exist.")
        elif condition["status"] != "True":
            messages.append(f'the status of pod readiness gate {name} is not "True", but {condition["status"]}')
    if not messages:
        return _Condition(is_true=True)
    return _Condition(is_true=False, reason="ReadinessGatesNotReady", message=", ".join(messages))


# The end of a pod. A kubelet does not update the conditions after these steps.


def _final_phase(pod: JsonObject, phase: str, now: float) -> JsonObject:
    if lifecycle.deadline(pod, now) <= now:
        return {"phase": "Failed", **DEADLINE_EXCEEDED}
    if phase == "Succeeded":
        return {"phase": phase}
    return {"phase": "Failed"}


def _with_unknown_states(pod: JsonObject, containers: Sequence[Container]) -> list[Container]:
    """Mark as terminated the containers that never started, although nothing before them held them back.

    These are the first init container, and the regular containers of a pod that was initialized before it ended.
    The others stay waiting.
    """
    is_initialized = not _incomplete_containers(list(containers_of(pod)))
    updated = []
    for container in containers:
        is_due = container is containers[0] or (is_initialized and container.role == "regular")
        if is_due and container.state.name == "waiting":
            updated.append(container._replace(state=State("terminated", _NEVER_STARTED)))
        else:
            updated.append(container)
    return updated


# The statuses of containers


def _container_statuses(pod: JsonObject, containers: Sequence[Container]) -> JsonObject:
    """Return the lists of container statuses by field. All but that of the init containers are sorted by name."""
    statuses: JsonObject = {}
    for container in containers:
        statuses.setdefault(f"{FIELDS[container.role]}Statuses", []).append(_container_status(pod, container))
    for field in statuses.keys() - {"initContainerStatuses"}:
        statuses[field].sort(key=lambda status: status["name"])
    return statuses


def _container_status(pod: JsonObject, container: Container) -> JsonObject:
    state = container.state
    status: JsonObject = {
        "name": container.name,
        "image": container.spec["image"],
        "imageID": "",
        "state": {state.name: _state_details(pod, container)},
        "lastState": {},
        "restartCount": state.restarts,
        "ready": state.is_ready,
        "started": state.is_started,
    }
    if container.role == "init":
        status["ready"] = state.exit_code == 0
    if container.role == "ephemeral":
        status["ready"] = False
        del status["started"]
    if mounts := container.spec.get("volumeMounts"):
        status["volumeMounts"] = [_mount_status(mount) for mount in mounts]
    if state.has_run:
        status |= _runtime_fields(pod, container)
    return status


def _state_details(pod: JsonObject, container: Container) -> JsonObject:
    state = container.state
    reason = state.details.get("reason")
    if state.name == "terminated" and state.has_run:
        return state.details | {"containerID": _container_id(pod, container, state.restarts)}
    if state.name == "waiting" and not reason:
        return {"reason": "PodInitializing" if pod["spec"].get("initContainers") else "ContainerCreating"}
    if reason == "CrashLoopBackOff":
        minutes, seconds = divmod(int(back_off(max(state.restarts, 1))), 60)
        delay = f"{minutes}m{seconds}s" if minutes else f"{seconds}s"
        message = f"back-off {delay} restarting failed container={container.name} pod={describe_pod(pod)}"
        return state.details | {"message": message}
    return state.details


def _mount_status(mount: JsonObject) -> JsonObject:
    status = {"name": mount["name"], "mountPath": mount["mountPath"]}
    if mount.get("readOnly"):
        is_recursive = mount.get("recursiveReadOnly") in ("Enabled", "IfPossible")
        status |= {"readOnly": True, "recursiveReadOnly": "Enabled" if is_recursive else "Disabled"}
    return status


def _runtime_fields(pod: JsonObject, container: Container) -> JsonObject:
    """Return the fields that a container's status has once the container runtime has created it."""
    state = container.state
    resources = container.spec.get("resources", {})
    fields = {
        "containerID": _container_id(pod, container, state.restarts),
        "image": images.full_name(container.spec["image"]),
        "imageID": images.image_id(container.spec["image"]),
        "resources": resources,
    }
    if "requests" in resources:
        fields["allocatedResources"] = resources["requests"]
    has_initialized = container.role == "init" and state.exit_code == 0  # A kubelet then removes its earlier runs.
    if state.last and not has_initialized:
        last_run = state.restarts if state.name == "waiting" else state.restarts - 1
        fields["lastState"] = {"terminated": state.last | {"containerID": _container_id(pod, container, last_run)}}
    return fields


def _container_id(pod: JsonObject, container: Container, restarts: int) -> str:
    """Return the ID of one run of a container. As with a real runtime, it has 64 hexadecimal digits."""
    return "crdkit://" + hashlib.sha256(f"{uid_of(pod)}/{container.name}/{restarts}".encode()).hexdigest()
