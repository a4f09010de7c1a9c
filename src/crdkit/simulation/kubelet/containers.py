"""The containers of a pod, and their states.

See https://kubernetes.io/docs/concepts/workloads/pods/pod-lifecycle/#container-states.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import Final, NamedTuple, TypeAlias

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.resources.core.pod.compute import is_sidecar
from crdkit.simulation.objects import timestamp_of

_FIELDS: Final = ("initContainer", "container", "ephemeralContainer")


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

    @property
    def has_run(self) -> bool:
        """Whether the container has ever been started."""
        return self.name != "waiting" or self.last is not None

    def waiting(self, reason: str, message: str = "") -> State:
        """Return the state of the container while it cannot start."""
        return State("waiting", {"reason": reason, "message": message}, self.restarts, self.last)

    def running(self, now: float, *, is_started: bool = True, is_ready: bool = True) -> State:
        """Return the state of the container after it has started, or while it keeps running."""
        details = self.details if self.name == "running" else {"startedAt": timestamp_of(now)}
        return State("running", details, self.restarts, self.last, is_started, is_ready)

    def terminated(self, exit_code: int, now: float, reason: str = "") -> State:
        """Return the state of the container after it has exited."""
        times = {"startedAt": self.details.get("startedAt", timestamp_of(now)), "finishedAt": timestamp_of(now)}
        details = {"exitCode": exit_code, "reason": reason or ("Error" if exit_code else "Completed"), **times}
        return State("terminated", details, self.restarts, self.last)

    def backing_off(self) -> State:
        """Return the state of a terminated container while it waits to be restarted."""
        return self._replace(last=self.details).waiting("CrashLoopBackOff", "back-off restarting failed container")


class Container(NamedTuple):
    """A container of a pod, with the restart policy that applies to it and the ``state`` in the pod's status.

    ``role`` is regular, init, sidecar or ephemeral. ``image`` is the one in the status, which may be outdated.
    """

    spec: JsonObject
    role: str
    policy: str
    state: State
    image: str

    @property
    def name(self) -> str:
        """The name of the container."""
        return str(self.spec["name"])

    def restarts_after(self, exit_code: int) -> bool:
        """Return whether the container is restarted after it exits with a code."""
        return self.policy == "Always" or (self.policy == "OnFailure" and exit_code != 0)


Transition: TypeAlias = Callable[[Container], State]
WaitingReason: TypeAlias = tuple[str, str]
"""The reason and the message with which a container waits, for example because a Secret is missing."""


def containers_of(pod: JsonObject) -> Iterator[Container]:
    """Yield the containers of a pod in the order in which they start."""
    policy = pod["spec"]["restartPolicy"]
    policies = {"regular": policy, "init": policy.replace("Always", "OnFailure")}
    for field, role in zip(_FIELDS, ("init", "regular", "ephemeral"), strict=True):
        statuses = {entry["name"]: entry for entry in pod["status"].get(f"{field}Statuses", ())}
        for spec in pod["spec"].get(f"{field}s", ()):
            status, own = statuses.get(spec["name"], {}), "sidecar" if role == "init" and is_sidecar(spec) else role
            name, details = next(iter(status.get("state", {}).items()), ("waiting", {}))
            state = State(name, details, status.get("restartCount", 0), status.get("lastState", {}).get("terminated"))
            state = state._replace(is_started=status.get("started", False))
            yield Container(spec, own, policies.get(own, "Always"), state, status.get("image", spec["image"]))


def grace_period(pod: JsonObject) -> float:
    """Return the seconds that the containers of a pod have to exit before they are killed."""
    return float(pod["metadata"].get("deletionGracePeriodSeconds", pod["spec"]["terminationGracePeriodSeconds"]))


def back_off(restarts: int) -> float:
    """Return the seconds before a container that has been restarted ``restarts`` times is restarted again."""
    return min(5 << min(restarts, 6), 300) if restarts else 0
