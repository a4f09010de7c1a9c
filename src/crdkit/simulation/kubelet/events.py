"""Decides which Events a kubelet reports when the state of a container changes."""

from collections.abc import Iterator
from typing import NamedTuple

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.simulation.kubelet.containers import Container, State, describe_pod


class PodEvent(NamedTuple):
    """An Event about a pod or one of its containers. Its ``type`` is Normal or Warning."""

    type: str
    reason: str
    message: str


def container_events(pod: JsonObject, container: Container, before: State) -> Iterator[PodEvent]:
    """Yield the Events for a container in its next state, given its state ``before`` in the pod's status."""
    state = container.state
    if state.stop_message:
        yield PodEvent("Normal", "Killing", state.stop_message)
    if state.has_run and (not before.has_run or state.restarts != before.restarts):
        yield from _start_events(container)
    if state.name == "waiting":
        yield from _waiting_events(pod, container)


def _start_events(container: Container) -> Iterator[PodEvent]:
    state = container.state
    if state.name == "waiting" and not state.details["reason"]:
        return  # A program is being started again, and may yet fail to.
    yield from _pull_events(container)
    yield PodEvent("Normal", "Created", f"Created container: {container.name}")
    if state.details.get("reason") == "StartError":
        yield PodEvent("Warning", "Failed", f"Error: {state.details['message']}")
    else:
        yield PodEvent("Normal", "Started", f"Started container {container.name}")


def _pull_events(container: Container) -> Iterator[PodEvent]:
    image = fmt.quote(container.spec["image"])
    if container.spec["imagePullPolicy"] == "Always":
        yield PodEvent("Normal", "Pulling", f"Pulling image {image}")
        details = "in 0s (0s including waiting). Image size: 0 bytes."
        yield PodEvent("Normal", "Pulled", f"Successfully pulled image {image} {details}")
    else:
        yield PodEvent("Normal", "Pulled", f"Container image {image} already present on machine")


def _waiting_events(pod: JsonObject, container: Container) -> Iterator[PodEvent]:
    reason = container.state.details["reason"]
    message = container.state.details["message"]
    image = fmt.quote(container.spec["image"])
    if reason == "CrashLoopBackOff":
        message = f"Back-off restarting failed container {container.name} in pod {describe_pod(pod)}"
        yield PodEvent("Warning", "BackOff", message)
    elif reason == "CreateContainerConfigError":
        yield from _pull_events(container)
        yield PodEvent("Warning", "Failed", f"Error: {message or reason}")
    elif reason:
        if reason == "InvalidImageName":
            yield PodEvent("Warning", "InspectFailed", message)
        if reason in ("ErrImagePull", "ImagePullBackOff"):
            yield PodEvent("Normal", "Pulling", f"Pulling image {image}")
        if reason == "ImagePullBackOff":
            yield PodEvent("Normal", "BackOff", f"Back-off pulling image {image}")
        yield PodEvent("Warning", "Failed", f"Error: {reason}")
