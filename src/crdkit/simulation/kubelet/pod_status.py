"""Decides the state of containers that follow a `Behavior`, and the status that a kubelet reports for their pod.

See https://kubernetes.io/docs/concepts/workloads/pods/pod-lifecycle/.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.conditions import is_true
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.simulation.kubelet.behavior import Behavior
from crdkit.simulation.kubelet.checks import probes_missing_port
from crdkit.simulation.kubelet.containers import (
    Container,
    State,
    Transition,
    WaitingReason,
    back_off,
    containers_of,
    grace_period,
)
from crdkit.simulation.objects import condition_of, is_deleted, seconds_of, timestamp_of, uid_of, with_condition

RUN_SECONDS: Final = 0.2
"""How long containers run by default before they exit, so that a watcher sees the phase Running."""
KILLED: Final = 137
_FIELDS: Final = ("initContainer", "container", "ephemeralContainer")


class Reference(NamedTuple):
    """A ConfigMap or Secret that a pod requires, and why its containers wait while it or one of ``keys`` is missing."""

    kind: str
    name: str
    keys: list[str]
    reason: str


def volume_references(spec: JsonObject) -> Iterator[Reference]:
    """Yield the ConfigMaps and Secrets that the volumes in a pod's spec require."""
    for volume in spec.get("volumes", ()):
        for source in (volume, *(volume.get("projected", {}).get("sources") or ())):
            yield from _references(source, "ContainerCreating")


def variable_references(container: JsonObject) -> Iterator[Reference]:
    """Yield the ConfigMaps and Secrets that the environment variables of a container require."""
    sources = [variable.get("valueFrom", {}) for variable in container.get("env", ())]
    for source in (*container.get("envFrom", ()), *sources):
        yield from _references(source, "CreateContainerConfigError")


def _references(source: JsonObject, reason: str) -> Iterator[Reference]:
    for field, link in source.items():
        if field.startswith(("configMap", "secret")) and not link.get("optional"):
            keys = [item["key"] for item in (link, *link.get("items", ())) if "key" in item]
            kind = "Secret" if field.startswith("secret") else "ConfigMap"
            yield Reference(kind, link.get("name") or link.get("secretName", ""), keys, reason)


def deadline(pod: JsonObject, now: float) -> float:
    """Return when a pod exceeds its activeDeadlineSeconds, or infinity."""
    return (seconds_of(pod["status"].get("startTime")) or now) + float(pod["spec"].get("activeDeadlineSeconds", "inf"))


def next_state(container: Container, behavior: Behavior, started: float, now: float) -> State:
    """Return the state of a simulated container that has been running since ``started``, or starts now."""
    state, outcome = container.state, behavior.outcome
    if outcome == "pending" and not state.has_run:
        return state.waiting(behavior.reason or "ContainerCreating")
    if state.name == "running" and container.image != container.spec["image"]:
        state = State("waiting", {}, state.restarts + 1, state.terminated(KILLED, now).details)
    running = state.running(now, is_ready=outcome != "unready" and not probes_missing_port(container.spec))
    restarts = container.restarts_after(behavior.exit_code)
    if outcome != "fail" and (outcome != "succeed" or restarts):
        return running
    # Watchers see a pod that finishes in the phase Running first.
    is_seen = not restarts and container.role == "regular"
    end = started + (behavior.after if behavior.after is not None else RUN_SECONDS if is_seen else 0)
    if end > now or (is_seen and not state.has_run):
        return running._replace(until=end)
    exited = state.terminated(behavior.exit_code, now, behavior.reason)
    return _crash_loop(container, exited, behavior, now) if restarts else exited


def _crash_loop(container: Container, exited: State, behavior: Behavior, now: float) -> State:
    """Return the state of a simulated container that keeps failing.

    Its restart count grows unless the policy is Always, where nothing depends on it and the timers would never end.
    """
    old, state = container.state, exited.backing_off()._replace(restarts=max(exited.restarts + 1, behavior.restarts))

    def due(state: State) -> float:
        delay = float("inf") if container.policy == "Always" else back_off(state.restarts) + (behavior.after or 0)
        return seconds_of((state.last or {}).get("finishedAt")) + delay

    if old.name == "waiting" and old.last and due(old) > now:
        last = old.last | {name: exited.details[name] for name in ("exitCode", "reason")}
        state = state._replace(last=last, restarts=max(old.restarts, behavior.restarts))
    return state._replace(until=due(state))


def stopping_state(pod: JsonObject, container: Container, behavior: Behavior, now: float) -> State:
    """Return the state of a simulated container that is asked to stop."""
    state, grace = container.state, grace_period(pod)
    if behavior.shutdown is None or state.name != "running" or not is_deleted(pod):
        return state.terminated(0 if container.role in ("sidecar", "ephemeral") else KILLED, now)
    end = seconds_of(pod["metadata"]["deletionTimestamp"]) - max(grace - behavior.shutdown, 0)
    if end > now:
        return state.running(now, is_ready=behavior.outcome != "unready")._replace(until=end)
    return state.terminated(KILLED if behavior.shutdown > grace else 0, now)


def next_states(
    pod: JsonObject, waiting_reason: WaitingReason | None, now: float, *, run: Transition, stop: Transition
) -> tuple[str, dict[str, State]]:
    """Return the phase of an unfinished pod, and the states of its containers by name.

    ``run`` returns the next state of a container that should be running, and ``stop`` that of one which should not.
    """
    containers, states = list(containers_of(pod)), {}
    is_ending, is_initializing = is_deleted(pod) or deadline(pod, now) <= now, False
    helpers = [
        container for container in containers if container.role in ("sidecar", "ephemeral") and container.state.has_run
    ]
    for container in containers:
        state = container.state
        is_done = state.name == "terminated" and (is_ending or not container.restarts_after(state.details["exitCode"]))
        if is_done or container in helpers:
            pass
        elif is_ending:
            state = stop(container)
        elif (waiting_reason or is_initializing) and not state.has_run:
            state = state.waiting(
                *waiting_reason if waiting_reason and container.role == "regular" else ["PodInitializing"]
            )
        else:
            state = run(container)
        states[container.name] = state
        is_initializing |= not _lets_others_start(container, state)
    main = [
        (container.role, states[container.name]) for container in containers if container.role in ("init", "regular")
    ]
    is_over = all(state.name == "terminated" for _, state in main)
    is_over |= not is_ending and any(state.details.get("exitCode") for role, state in main if role == "init")
    for helper in helpers:  # These outlast the others.
        if not is_over or helper.state.name != "terminated":
            states[helper.name] = stop(helper) if is_over else run(helper)
    if is_over and all(state.name != "running" for state in states.values()):
        has_failed = deadline(pod, now) <= now or any(state.details.get("exitCode") for _, state in main)
        return "Failed" if has_failed else "Succeeded", states
    return "Running" if all(state.has_run for _, state in main) else "Pending", states


def _lets_others_start(container: Container, state: State) -> bool:
    return {"init": state.details.get("exitCode") == 0, "sidecar": state.is_started}.get(container.role, True)


def status_of(pod: JsonObject, phase: str, states: dict[str, State], now: float) -> JsonObject:
    """Return the status of a pod whose containers are in some states."""
    status: JsonObject = {"startTime": timestamp_of(now)} | pod["status"] | {"phase": phase}
    status["observedGeneration"] = pod["metadata"].get("generation")
    if phase == "Failed" and not is_deleted(pod) and deadline(pod, now) <= now:
        status |= {
            "reason": "DeadlineExceeded",
            "message": "Pod was active on the node longer than the specified deadline",
        }
    containers = {container.name: container for container in containers_of(pod)}
    for field in _FIELDS:
        previous = {entry["name"]: entry for entry in pod["status"].get(f"{field}Statuses", ())}
        status[f"{field}Statuses"] = [
            {"imageID": ""} | previous.get(name, {}) | _container_status(pod, containers[name], states[name])
            for name in (container["name"] for container in pod["spec"].get(f"{field}s", ()))
        ]
    is_initialized = all(_lets_others_start(container, states[name]) for name, container in containers.items())
    is_initialized |= any(states[container["name"]].has_run for container in pod["spec"]["containers"])
    return _with_conditions(pod, status, now, is_initialized=is_initialized)


def _container_status(pod: JsonObject, container: Container, state: State) -> JsonObject:
    is_ready = {"init": state.details.get("exitCode") == 0, "ephemeral": False}.get(container.role, state.is_ready)
    status = {
        "name": container.name,
        "image": container.spec["image"],
        "state": {state.name: state.details},
        "lastState": {"terminated": state.last} if state.last else {},
        "restartCount": state.restarts,
        "started": state.is_started,
        "ready": is_ready,
    }
    if state.has_run:
        status["containerID"] = f"crdkit://{uid_of(pod)}-{container.name}"
    if state.has_run and (resources := container.spec.get("resources")):
        status |= {"resources": resources, "allocatedResources": resources.get("requests")}
    return status


def _with_conditions(pod: JsonObject, status: JsonObject, now: float, *, is_initialized: bool) -> JsonObject:
    phase, spec = status["phase"], pod["spec"]
    stopped = {"Succeeded": "PodCompleted", "Failed": "PodFailed"}.get(phase, "ContainersNotReady")
    containers_ready = all(entry["ready"] for entry in (*status["initContainerStatuses"], *status["containerStatuses"]))
    gates_open = all(is_true({"status": status}, gate["conditionType"]) for gate in spec.get("readinessGates", ()))
    reasons = {
        "PodReadyToStartContainers": None if "podIP" in status and phase in ("Pending", "Running") else "",
        "Initialized": None if is_initialized else "ContainersNotInitialized",
        "Ready": (None if gates_open else "ReadinessGatesNotReady") if containers_ready else stopped,
        "ContainersReady": None if containers_ready else stopped,
        "PodScheduled": None,
    }
    for name, reason in reasons.items():
        status = with_condition(status, name, reason is None, now, reason=reason)
    if phase == "Succeeded":
        condition_of(status, "Initialized")["reason"] = stopped
    return status
