"""Decides the status that a kubelet would report for a pod whose containers follow a `Behavior`.

See https://kubernetes.io/docs/concepts/workloads/pods/pod-lifecycle/.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final, NamedTuple

from crdkit.meta.types import JsonObject
from crdkit.resources.core.pod.compute import is_sidecar
from crdkit.simulation.kubelet.behavior import Behavior
from crdkit.simulation.kubelet.checks import probes_missing_port
from crdkit.simulation.objects import (
    condition_of,
    is_deleted,
    is_true,
    seconds_of,
    timestamp_of,
    uid_of,
    with_condition,
)

RUN_SECONDS: Final = 0.2
"""How long containers run by default before they exit, so that a watcher sees the phase Running."""
_KILLED: Final = 137


class Reference(NamedTuple):
    """A ConfigMap or Secret that a pod requires, and why its containers wait while it or one of ``keys`` is missing."""

    kind: str
    name: str
    keys: list[str]
    reason: str


class State(NamedTuple):
    """The phase of a pod, and the state of its containers: ``running``, ``waiting`` or ``terminated``."""

    phase: str
    containers: str
    reason: str = ""
    exit_code: int = 0
    message: str = ""
    until: float = float("inf")
    """When the state ends by itself."""


def references(spec: JsonObject) -> Iterator[Reference]:
    """Yield the ConfigMaps and Secrets that the volumes and the environment in a pod's spec require."""
    sources = []
    for volume in spec.get("volumes", ()):
        sources += [
            (each, "ContainerCreating") for each in (volume, *(volume.get("projected", {}).get("sources") or ()))
        ]
    for container in (*spec.get("initContainers", ()), *spec["containers"]):
        variables = (variable.get("valueFrom", {}) for variable in container.get("env", ()))
        sources += [(each, "CreateContainerConfigError") for each in (*container.get("envFrom", ()), *variables)]
    for source, reason in sources:
        for field, link in source.items():
            if field.startswith(("configMap", "secret")) and not link.get("optional"):
                keys = [each["key"] for each in (link, *link.get("items", ())) if "key" in each]
                kind = "Secret" if field.startswith("secret") else "ConfigMap"
                yield Reference(kind, link.get("name") or link.get("secretName", ""), keys, reason)


def deadline(pod: JsonObject, now: float) -> float:
    """Return when a pod exceeds its activeDeadlineSeconds, or infinity."""
    return (seconds_of(pod["status"].get("startTime")) or now) + float(pod["spec"].get("activeDeadlineSeconds", "inf"))


def next_state(pod: JsonObject, behavior: Behavior, obstacle: State | None, started: float, now: float) -> State:
    """Return the state of an unfinished pod whose containers have been running since ``started``, or start now.

    ``obstacle`` is the state of a pod that cannot start, for example because a Secret is missing.
    """
    policy, outcome = pod["spec"]["restartPolicy"], behavior.outcome
    is_starting = pod["status"].get("phase") == "Pending"
    if is_deleted(pod) or deadline(pod, now) <= now:
        return State("Failed", "terminated", "Error", _KILLED)
    if is_starting and (outcome == "pending" or obstacle):
        return obstacle or State("Pending", "waiting", behavior.reason or "ContainerCreating")
    restarts = policy == "Always" or (policy == "OnFailure" and outcome == "fail")
    if outcome != "fail" and (outcome != "succeed" or restarts):
        return State("Running", "running")
    end = started + (behavior.after if behavior.after is not None else 0 if restarts else RUN_SECONDS)
    if end > now or (is_starting and not restarts):
        return State("Running", "running", until=end)
    if restarts:
        return State(
            "Running", "waiting", "CrashLoopBackOff", behavior.exit_code, "back-off restarting failed container"
        )
    if outcome == "fail":
        return State("Failed", "terminated", behavior.reason or "Error", behavior.exit_code)
    return State("Succeeded", "terminated", "Completed")


def status_of(pod: JsonObject, state: State, behavior: Behavior, now: float) -> JsonObject:
    """Return the status of a pod in a state, apart from its addresses."""
    spec, old = pod["spec"], pod["status"]
    status: JsonObject = {"startTime": timestamp_of(now)} | old | {"phase": state.phase}
    status["observedGeneration"] = pod["metadata"].get("generation")
    if state.phase == "Failed" and not is_deleted(pod) and deadline(pod, now) <= now:
        status |= {
            "reason": "DeadlineExceeded",
            "message": "Pod was active on the node longer than the specified deadline",
        }
    for field in ("initContainer", "container", "ephemeralContainer"):
        previous = {each["name"]: each for each in old.get(f"{field}Statuses", ())}
        statuses = status[f"{field}Statuses"] = []
        for container in spec.get(f"{field}s", ()):
            own = state if field == "container" else _helper_state(state, field, container)
            before = {"containerID": f"crdkit://{uid_of(pod)}-{container['name']}"} if own.phase != "Pending" else {}
            statuses.append(
                _container_status(container, own, behavior, before | previous.get(container["name"], {}), now)
            )
            is_done = field == "initContainer" and own.reason == "Completed"
            is_unready = field == "ephemeralContainer" or (field == "container" and behavior.outcome == "unready")
            is_unready |= probes_missing_port(container)
            statuses[-1]["ready"] = is_done or (own.containers == "running" and not is_unready)
    return _with_conditions(pod, status, now)


def _helper_state(state: State, field: str, container: JsonObject) -> State:
    """Return the state of an init container, sidecar or ephemeral container, none of which ever fails."""
    if state.phase == "Pending":
        return State("Pending", "waiting", "PodInitializing")
    keeps_running = state.phase == "Running" and (field == "ephemeralContainer" or is_sidecar(container))
    return State(state.phase, "running") if keeps_running else State(state.phase, "terminated", "Completed")


def _container_status(
    container: JsonObject, state: State, behavior: Behavior, old: JsonObject, now: float
) -> JsonObject:
    before, moment = old.get("state", {}), timestamp_of(now)
    started = before.get("running", {}).get("startedAt", moment)
    exited = {"exitCode": state.exit_code, "reason": state.reason, "startedAt": started, "finishedAt": moment}
    details = {
        "running": {"startedAt": started},
        "waiting": {"reason": state.reason, "message": state.message},
        "terminated": before.get("terminated", exited),
    }
    status: JsonObject = {"restartCount": 0, "imageID": ""} | old
    status |= {"name": container["name"], "image": container.get("image", ""), "started": state.containers == "running"}
    status["state"] = {state.containers: details[state.containers]}
    if state.phase == "Running" and container.get("resources"):
        status |= {"resources": container["resources"], "allocatedResources": container["resources"].get("requests")}
    if state.phase == "Running" and state.containers == "waiting":
        is_new = before.get("waiting", {}).get("reason") != state.reason
        last = exited if is_new else old.get("lastState", {}).get("terminated", exited)
        status["lastState"] = {"terminated": last | {"exitCode": state.exit_code, "reason": behavior.reason or "Error"}}
        status["restartCount"] = max(status["restartCount"] + is_new, behavior.restarts)
    return status


def _with_conditions(pod: JsonObject, status: JsonObject, now: float) -> JsonObject:
    phase, spec = status["phase"], pod["spec"]
    stopped = {"Succeeded": "PodCompleted", "Failed": "PodFailed"}.get(phase, "ContainersNotReady")
    containers_ready = all(each["ready"] for each in (*status["initContainerStatuses"], *status["containerStatuses"]))
    gates_open = all(is_true(status, gate["conditionType"]) for gate in spec.get("readinessGates", ()))
    reasons = {
        "PodReadyToStartContainers": None if phase == "Running" else "",
        "Initialized": "ContainersNotInitialized" if phase == "Pending" and "initContainers" in spec else None,
        "Ready": (None if gates_open else "ReadinessGatesNotReady") if containers_ready else stopped,
        "ContainersReady": None if containers_ready else stopped,
        "PodScheduled": None,
    }
    for name, reason in reasons.items():
        status = with_condition(status, name, reason is None, now, reason=reason)
    if phase == "Succeeded":
        condition_of(status, "Initialized")["reason"] = stopped
    return status
