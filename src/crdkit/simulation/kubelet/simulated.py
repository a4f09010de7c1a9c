"""Decides the states of simulated containers, which run nothing and follow a `Behavior`."""

from typing import Final

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.simulation.kubelet import images
from crdkit.simulation.kubelet.behavior import Behavior
from crdkit.simulation.kubelet.checks import probes_missing_port
from crdkit.simulation.kubelet.containers import (
    KILLED,
    Container,
    State,
    back_off,
    grace_period,
    new_image_message,
    stopping_message,
)
from crdkit.simulation.objects import is_deleted, seconds_of

RUN_SECONDS: Final = 0.2
"""How long containers run by default before they exit, so that a watcher sees the phase Running."""


def next_state(container: Container, behavior: Behavior, started: float, now: float) -> State:
    """Return the state of a simulated container that has been running since ``started``, or starts now."""
    state = container.state
    if behavior.outcome == "pending" and not state.has_run:
        return state.waiting(behavior.reason)
    if state.name == "running" and images.full_name(container.image) != images.full_name(container.spec["image"]):
        restarted = State("waiting", {}, state.restarts + 1, state.terminated(KILLED, now).details)
        running = _running(container._replace(state=restarted), behavior, now)
        return running._replace(stop_message=new_image_message(container.name))
    if state.has_run and state.details.get("reason") == "InvalidImageName":  # A client has corrected the image.
        container = container._replace(state=state._replace(restarts=state.restarts + 1))
    if not _exits(container, behavior):
        return _running(container, behavior, now)
    is_restarted = container.restarts_after(behavior.exit_code)
    # Watchers see a pod that finishes in the phase Running first.
    ends_pod = container.role == "regular" and not is_restarted
    usual_seconds = RUN_SECONDS if ends_pod else 0
    end = started + (usual_seconds if behavior.after is None else behavior.after)
    if end > now or (ends_pod and not state.has_run):
        return _running(container, behavior, now)._replace(until=end)
    exited = state.terminated(behavior.exit_code, now, behavior.reason)
    if is_restarted:
        return _crash_loop(container, exited, behavior, now)
    return exited


def _exits(container: Container, behavior: Behavior) -> bool:
    """Return whether a container exits by itself. By default, servers and ephemeral containers do not."""
    if behavior.outcome == "succeed":
        return container.policy != "Always" and container.role != "ephemeral"
    return behavior.outcome == "fail"


def _running(container: Container, behavior: Behavior, now: float) -> State:
    is_ready = behavior.outcome != "unready" and not probes_missing_port(container.spec)
    return container.state.running(now, is_ready=is_ready)


def _crash_loop(container: Container, exited: State, behavior: Behavior, now: float) -> State:
    """Return the state of a simulated container that keeps failing."""
    before = container.state
    state = exited.backing_off()
    if before.name == "waiting" and before.last and _next_crash(container.policy, before, behavior) > now:
        last = before.last | {"exitCode": exited.details["exitCode"], "reason": exited.details["reason"]}
        state = state._replace(last=last, restarts=max(before.restarts, behavior.restarts))
    else:
        state = state._replace(restarts=max(before.restarts + 1, behavior.restarts))
    return state._replace(until=_next_crash(container.policy, state, behavior))


def _next_crash(policy: str, state: State, behavior: Behavior) -> float:
    """Return when the restart count of a container in a crash loop grows.

    With the policy Always it never does, since nothing depends on the count and the timers would never end.
    """
    if policy == "Always" or state.last is None:
        return float("inf")
    return seconds_of(state.last.get("finishedAt")) + back_off(state.restarts) + (behavior.after or 0)


def stopping_state(pod: JsonObject, container: Container, behavior: Behavior, now: float, *, has_turn: bool) -> State:
    """Return the state of a simulated container of a pod that ends."""
    if container.state.name != "running":
        return container.state
    if not has_turn:
        state = _running(container, behavior, now)
    elif behavior.shutdown is not None and is_deleted(pod):
        state = _shutting_down(pod, container, behavior, behavior.shutdown, now)
    elif container.role in ("sidecar", "ephemeral"):
        state = container.state.terminated(0, now)
    else:
        state = container.state.terminated(KILLED, now)
    return state._replace(stop_message=stopping_message(container.name))


def _shutting_down(pod: JsonObject, container: Container, behavior: Behavior, seconds: float, now: float) -> State:
    """Return the state of a container that takes some ``seconds`` to exit after the deletion of its pod."""
    grace_seconds = grace_period(pod)
    end = seconds_of(pod["metadata"]["deletionTimestamp"]) - max(grace_seconds - seconds, 0)
    if end > now:
        return _running(container, behavior, now)._replace(until=end)
    return container.state.terminated(KILLED if seconds > grace_seconds else 0, now)
