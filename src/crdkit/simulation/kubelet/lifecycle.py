"""Decides which containers of a pod run and which stop, and the phase of the pod that follows from their states.

The steps are those of https://kubernetes.io/docs/concepts/workloads/pods/pod-lifecycle/:

1. Init containers and sidecars start one after another, and then the regular containers start.
2. A container that exits is restarted if its policy says so.
3. The pod ends when it is deleted, exceeds its deadline, or has no container left that is meant to run.
4. Its containers are stopped, the sidecars last.

A `Runtime` runs and stops each container, so the steps are the same for simulated containers and for programs.
"""

from collections.abc import Sequence
from typing import Final, Protocol

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.simulation.kubelet.containers import Container, State
from crdkit.simulation.objects import is_deleted, seconds_of

_DEADLINE_DELAY_SECONDS: Final = 1
"""How long a pod outlives its deadline. A kubelet checks once a second, and never reports it sooner than this."""


class Runtime(Protocol):
    """Runs and stops the containers of pods."""

    def run_container(self, pod: JsonObject, container: Container) -> State:
        """Return the next state of a container that should be running."""

    def stop_container(self, pod: JsonObject, container: Container, *, has_turn: bool) -> State:
        """Return the next state of a container of a pod that ends. A sidecar gets no signal until it ``has_turn``."""


def next_containers(pod: JsonObject, containers: Sequence[Container], runtime: Runtime, now: float) -> list[Container]:
    """Return the containers of an unfinished pod in their next states."""
    if not is_ending(pod, containers, now):
        containers = _run_in_order(pod, containers, runtime)
    if is_ending(pod, containers, now):
        containers = _stop_in_order(pod, containers, runtime)
    return list(containers)


def deadline(pod: JsonObject, now: float) -> float:
    """Return when the kubelet ends a pod for exceeding its activeDeadlineSeconds, or infinity."""
    if "activeDeadlineSeconds" not in pod["spec"]:
        return float("inf")
    start_time = seconds_of(pod["status"].get("startTime")) or now
    return start_time + float(pod["spec"]["activeDeadlineSeconds"]) + _DEADLINE_DELAY_SECONDS


def is_interrupted(pod: JsonObject, now: float) -> bool:
    """Return whether a pod has to stop whatever its containers do: it is deleted, or has exceeded its deadline."""
    return is_deleted(pod) or deadline(pod, now) <= now


def is_ending(pod: JsonObject, containers: Sequence[Container], now: float) -> bool:
    """Return whether no container of a pod is to start any more."""
    if is_interrupted(pod, now) or _has_failed_to_initialize(containers):
        return True
    return all(container.has_finished for container in containers if container.role == "regular")


def _has_failed_to_initialize(containers: Sequence[Container]) -> bool:
    return any(container.has_finished and container.holds_back_others for container in containers)


def _run_in_order(pod: JsonObject, containers: Sequence[Container], runtime: Runtime) -> list[Container]:
    """Start the containers whose turn has come, and keep those that have started running."""
    updated = []
    is_initializing = False
    for container in containers:
        if container.has_finished:
            state = container.state
        elif is_initializing and not container.state.has_run and container.role != "ephemeral":
            state = container.state.waiting()
        else:
            state = runtime.run_container(pod, container)
        updated.append(container._replace(state=state))
        if updated[-1].holds_back_others:
            is_initializing = True
    return updated


def _stop_in_order(pod: JsonObject, containers: Sequence[Container], runtime: Runtime) -> list[Container]:
    """Stop all containers. A sidecar's turn comes when the other roles, and the sidecars after it, have exited."""
    others = [container for container in containers if container.role != "sidecar"]
    sidecars = [container for container in containers if container.role == "sidecar"]
    states = {}
    is_any_running = False
    for container in (*others, *reversed(sidecars)):
        has_turn = container.role != "sidecar" or not is_any_running
        state = _without_restart(runtime.stop_container(pod, container, has_turn=has_turn))
        states[container.name] = state
        if state.name == "running" and container.role != "ephemeral":
            is_any_running = True
    stopped = [container._replace(state=states[container.name]) for container in containers]
    if any(state.name == "running" for state in states.values()):
        return [_without_exit(container, before.state) for container, before in zip(stopped, containers, strict=True)]
    return stopped


def _without_exit(container: Container, before: State) -> Container:
    """Return a container as a kubelet shows it while others are still stopping: it reports their exits together."""
    if container.state.name != "terminated" or before.name != "running" or not container.state.stop_message:
        return container
    is_ready = before.is_ready and "readinessProbe" not in container.spec
    return container._replace(state=before._replace(is_ready=is_ready, stop_message=container.state.stop_message))


def _without_restart(state: State) -> State:
    """Return the state of a container that will not start: that of its last exit, if it has run."""
    if state.name != "waiting":
        return state
    if state.last is None:
        return state.waiting()
    return State("terminated", state.last, state.restarts)


def phase_of(pod: JsonObject, containers: Sequence[Container], now: float) -> str:
    """Return the phase that follows from the states of a pod's containers.

    A deleted pod whose containers have not all started is Pending. `pod_status` fails it once nothing runs.
    """
    if deadline(pod, now) <= now or _has_failed_to_initialize(containers):
        return "Failed"
    regular = [container for container in containers if container.role == "regular"]
    if not all(container.state.has_run for container in regular):
        return "Pending"
    if not is_ending(pod, containers, now):
        return "Running"
    if any(container.state.name == "running" for container in containers if container.role != "ephemeral"):
        return "Running"
    if any(container.state.exit_code for container in regular):
        return "Failed"
    return "Succeeded"
