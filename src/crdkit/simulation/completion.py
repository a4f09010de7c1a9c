"""Waits until a Job or a Pod has finished, or until it is clear that it will not."""

import asyncio
import time
from collections.abc import Iterator
from typing import Final

from crdkit.apimachinery.meta.conditions import is_true
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import EVENT
from crdkit.simulation.kubelet.containers import containers_of
from crdkit.simulation.objects import JOB, POD, condition_of, is_active, name_of, namespace_of, uid_of
from crdkit.simulation.programs.startup.problems import MEDIUM_WAIT, SHORT_WAIT
from crdkit.simulation.simulation import SimulatedCluster

_POLL_SECONDS: Final = 0.02
_MAX_FAILURES: Final = 3
"""Further attempts would take minutes, because of their back-off."""
_KINDS: Final = {(kind.api_version, kind.kind): kind for kind in (JOB, POD)}


async def wait_for_completion(cluster: SimulatedCluster, obj: JsonObject, seconds: float) -> str:
    """Wait for a Job or Pod. Return what went wrong, or "" if it has succeeded, is gone or is of another kind."""
    kind = _KINDS.get((obj["apiVersion"], obj["kind"]))
    if kind is None:
        return ""
    informer = cluster.environment.informers[kind]
    key = informer.key(namespace_of(obj), name_of(obj))
    latest = informer.at(key) or obj

    def remember(_old: JsonObject | None, new: JsonObject | None) -> None:
        nonlocal latest
        if new is not None and informer.at(key) is new:
            latest = new

    informer.handlers.append(remember)  # With a TTL of 0, a failed Job would be gone before the next poll.
    try:
        began = time.monotonic()
        last_unblocked = began
        while (outcome := _outcome(latest)) is None and informer.at(key):
            obstacle = next(filter(None, _obstacles(cluster, latest)), "")
            if not obstacle:
                last_unblocked = time.monotonic()
            elif time.monotonic() > last_unblocked + _patience(cluster):
                return f"cannot start: {obstacle}"
            if _failures(cluster, latest) >= _MAX_FAILURES:
                return f"has failed {_MAX_FAILURES} times"
            if time.monotonic() > began + seconds:
                return f"has not finished after {seconds:.0f} seconds"
            await asyncio.sleep(_POLL_SECONDS)
        return outcome or ""
    finally:
        informer.handlers.remove(remember)


def _outcome(obj: JsonObject) -> str | None:
    """Return "" if a Job or a Pod has succeeded, why if it cannot succeed, and None if it still may."""
    phase = obj["status"].get("phase")
    if phase == "Succeeded" or is_true(obj, "Complete"):
        return ""
    if phase == "Failed" or is_true(obj, "Failed"):
        message = condition_of(obj["status"], "Failed").get("message") or obj["status"].get("message")
        return f"has failed: {message}" if message else "has failed"
    if obj["spec"].get("restartPolicy") == "Always":
        return "never finishes, because its restartPolicy is Always"
    return None


def _pods(cluster: SimulatedCluster, obj: JsonObject) -> list[JsonObject]:
    return [obj] if obj["kind"] == POD.kind else cluster.environment.informers[POD].controlled_by(obj)


def _failures(cluster: SimulatedCluster, obj: JsonObject) -> int:
    """Return how often a Pod, or the pods of a Job, have failed and were started again."""
    restarts = [container.state.restarts for pod in _pods(cluster, obj) for container in containers_of(pod)]
    return max([int(obj["status"].get("failed", 0)), *restarts])


def _obstacles(cluster: SimulatedCluster, obj: JsonObject) -> Iterator[str]:
    """Yield the messages that say why a Pod, or the pods of a Job, cannot start. Some may be empty."""
    informers = cluster.environment.informers
    pods = _pods(cluster, obj)
    if obj["spec"].get("suspend"):
        yield "it is suspended"
    if not pods:
        for event in informers[EVENT].in_namespace(namespace_of(obj)):
            if event.get("reason") == "FailedCreate" and event["involvedObject"].get("uid") == uid_of(obj):
                yield event.get("message", "")
    for pod in filter(is_active, pods):
        yield condition_of(pod["status"], "PodScheduled").get("message", "")
        for container in containers_of(pod):
            if container.state.name == "waiting" and not container.state.has_run:
                yield cluster.kubelet.waiting_message(pod, container)
        if cluster.kubelet.is_held(pod):
            yield "a simulation rule or an annotation holds its pod"


def _patience(cluster: SimulatedCluster) -> float:
    """Return how long to wait for something that is missing. A program that runs may still provide it."""
    return MEDIUM_WAIT if cluster.programs and cluster.programs.kubelet.sandboxes.running() else SHORT_WAIT
