"""The containers of a pod, and their states.

See https://kubernetes.io/docs/concepts/workloads/pods/pod-lifecycle/#container-states.
"""

from collections.abc import Iterator
from typing import Final, Literal, NamedTuple

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.resources.core.pod.compute import is_sidecar
from crdkit.simulation.objects import name_of, namespace_of, timestamp_of, uid_of

KILLED: Final = 137
"""The exit code of a container that SIGKILL has ended."""
STATUS_UNKNOWN: Final = "ContainerStatusUnknown"
"""The reason of a container that had not started when its pod ended."""
FIELDS: Final = {
    "init": "initContainer",
    "sidecar": "initContainer",
    "regular": "container",
    "ephemeral": "ephemeralContainer",
}
"""For each role, the beginning of the names of the fields that list such containers and their statuses."""

type Role = Literal["init", "sidecar", "regular", "ephemeral"]
type WaitingReason = tuple[str, str]
"""The reason and the message with which a container waits, for example because a Secret is missing."""


class State(NamedTuple):
    """The state of a container. ``name`` is running, waiting or terminated, and ``details`` has the API's fields."""

    name: str
    details: JsonObject
    restarts: int = 0
    last: JsonObject | None = None
    """How the previous run was terminated."""
    is_started: bool = False
    is_ready: bool = False
    until: float = float("inf")
    """When the state ends by itself."""
    stop_message: str = ""
    """Why the kubelet has asked the container to stop, if it has. This is the message of the Event ``Killing``."""

    @property
    def has_run(self) -> bool:
        """Whether the container has ever been started."""
        if self.last is not None:
            return True
        return self.name != "waiting" and self.details.get("reason") != STATUS_UNKNOWN

    @property
    def exit_code(self) -> int | None:
        """The exit code of a terminated container, and None in any other state."""
        return self.details.get("exitCode")

    def waiting(self, reason: str = "", message: str = "") -> State:
        """Return the state of the container while it cannot start. Without a ``reason``, nothing is wrong with it."""
        return State("waiting", {"reason": reason, "message": message}, self.restarts, self.last)

    def running(self, now: float, *, is_started: bool = True, is_ready: bool = True) -> State:
        """Return the state of the container after it has started, or while it keeps running."""
        details = self.details if self.name == "running" else {"startedAt": timestamp_of(now)}
        return State("running", details, self.restarts, self.last, is_started, is_ready)

    def terminated(self, exit_code: int, now: float, reason: str = "") -> State:
        """Return the state of the container after it has exited."""
        details = {
            "exitCode": exit_code,
            "reason": reason or ("Error" if exit_code else "Completed"),
            "startedAt": self.details.get("startedAt", timestamp_of(now)),
            "finishedAt": timestamp_of(now),
        }
        return State("terminated", details, self.restarts, self.last)

    def backing_off(self) -> State:
        """Return the state of a terminated container while it waits to be restarted."""
        return self._replace(last=self.details).waiting("CrashLoopBackOff")


class Container(NamedTuple):
    """A container of a pod, with the restart ``policy`` that applies to it and its ``state``.

    ``image`` is the image in the pod's status, which is outdated after a client has changed the spec.
    """

    spec: JsonObject
    role: Role
    policy: str
    state: State
    image: str

    @property
    def name(self) -> str:
        """The name of the container."""
        return str(self.spec["name"])

    @property
    def has_finished(self) -> bool:
        """Whether the container has exited, and its policy does not restart it."""
        exit_code = self.state.exit_code
        return exit_code is not None and not self.restarts_after(exit_code)

    @property
    def holds_back_others(self) -> bool:
        """Whether the containers that follow must wait: for an init container to succeed, or a sidecar to start."""
        if self.role == "init":
            return self.state.exit_code != 0
        return self.role == "sidecar" and not self.state.is_started

    def restarts_after(self, exit_code: int) -> bool:
        """Return whether the container is restarted after it exits with a code."""
        return self.policy == "Always" or (self.policy == "OnFailure" and exit_code != 0)


def containers_of(pod: JsonObject) -> Iterator[Container]:
    """Yield the containers of a pod in the order in which they start, with the states in the pod's status."""
    roles: tuple[Role, ...] = ("init", "regular", "ephemeral")
    for role in roles:
        statuses = {status["name"]: status for status in pod["status"].get(f"{FIELDS[role]}Statuses", ())}
        for spec in pod["spec"].get(f"{FIELDS[role]}s", ()):
            status = statuses.get(spec["name"], {})
            own_role: Role = "sidecar" if role == "init" and is_sidecar(spec) else role
            policy = _restart_policy(own_role, pod["spec"]["restartPolicy"])
            yield Container(spec, own_role, policy, _state_of(status), status.get("image", spec["image"]))


def _restart_policy(role: Role, pod_policy: str) -> str:
    if role == "sidecar":
        return "Always"
    if role == "ephemeral":
        return "Never"
    if role == "init" and pod_policy == "Always":
        return "OnFailure"
    return pod_policy


def _state_of(status: JsonObject) -> State:
    name, details = next(iter(status.get("state", {}).items()), ("waiting", {}))
    last = status.get("lastState", {}).get("terminated")
    is_started = status.get("started", False)
    return State(name, details, status.get("restartCount", 0), last, is_started, status.get("ready", False))


def grace_period(pod: JsonObject) -> float:
    """Return the seconds that the containers of a pod have to exit before they are killed, which is at least 1."""
    seconds = pod["metadata"].get("deletionGracePeriodSeconds") or pod["spec"]["terminationGracePeriodSeconds"]
    return max(float(seconds), 1)


def back_off(restarts: int) -> float:
    """Return the seconds before a container that has been restarted ``restarts`` times is restarted again."""
    if restarts == 0:
        return 0
    return min(5 << min(restarts, 6), 300)


def describe_pod(pod: JsonObject) -> str:
    """Return the name of a pod in the kubelet's messages, such as ``web_default(UID)``."""
    return f"{name_of(pod)}_{namespace_of(pod)}({uid_of(pod)})"


def stopping_message(name: str) -> str:
    """Return why the container with a name is stopped when it will not run again."""
    return f"Stopping container {name}"


def new_image_message(name: str) -> str:
    """Return why the container with a name is stopped after a client has changed its image."""
    return f"Container {name} definition changed, will be restarted"
