"""The base class of the simulators for kinds that have a selector and a pod template."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import ClassVar, Final

from typing_extensions import override

from crdkit.controllers.simulation.objects import (
    POD,
    controller_key,
    key_of,
    owned_metadata,
    with_labels,
)
from crdkit.controllers.simulation.simulator import Simulator
from crdkit.meta.selectors import structured_selectors
from crdkit.meta.status import StatusError, failure
from crdkit.meta.time_slice import time_sliced
from crdkit.meta.types import JsonObject
from crdkit.resources.core.pod.conditions import has_condition
from crdkit.scheme.kinds import BuiltinKind

MAX_PODS: Final = 250
"""The most pods that one workload gets, so that a huge replica count cannot exhaust memory."""


class WorkloadSimulator(Simulator):
    """The base class for simulating kinds such as ReplicaSet and Job, with methods to find, adopt and create pods."""

    depends_on: ClassVar[tuple[BuiltinKind, ...]] = (POD,)

    @override
    def affected_keys(self, dependency: JsonObject) -> list[str]:
        if _controller_uid(dependency) and not controller_key(dependency, [self.kind]):
            return []
        return super().affected_keys(dependency)

    async def dependents(self, kind: BuiltinKind, owner: JsonObject) -> list[JsonObject]:
        """Return the objects of ``kind`` that the workload ``owner`` controls, oldest first, except terminating ones.

        The workload first adopts any orphans that match its selector. Unlike in Kubernetes, it keeps objects whose
        labels no longer match. Otherwise, a webhook that changes labels would make it create replacements forever.
        """
        uid, selector = owner["metadata"]["uid"], owner["spec"]["selector"]
        candidates = await self.scan(
            key_of(kind, owner), lambda value: uid.encode() in value or b'"controller":true' not in value
        )
        async for obj in time_sliced(candidates):
            if _controller_uid(obj) is None and structured_selectors.matches(
                selector, obj["metadata"].get("labels", {})
            ):
                self._require_current(owner)
                obj["metadata"].setdefault("ownerReferences", []).extend(owned_metadata(owner)["ownerReferences"])
                await self.update(kind, obj)
        owned = [obj for obj in candidates if _controller_uid(obj) == uid]
        return sorted(owned, key=lambda obj: obj["metadata"]["creationTimestamp"])

    async def create_pods(self, owner: JsonObject, pods: Sequence[JsonObject], desired: int = 0) -> str | None:
        """Create ``pods`` for the workload ``owner``, and return a failure message for its status, or None.

        The first failure stops creation and schedules a retry. A 409 Conflict is temporary, so it returns None. A
        message is also returned if ``desired``, the workload's total number of pods, exceeds `MAX_PODS`.
        """
        try:
            async for pod in time_sliced(pods):
                self._require_current(owner)
                await self.create(POD, pod)
        except StatusError as error:
            await self.retry(owner, error, "FailedCreate")
            return None if error.code == 409 else str(error)
        if desired <= MAX_PODS:
            return None
        message = f"a simulated workload has at most {MAX_PODS} pods"
        await self.warn(owner, "FailedCreate", message)
        return message

    def _require_current(self, owner: JsonObject) -> None:
        """Raise a conflict if a workload was changed or deleted after it was read."""
        entry = self.cache.get(key_of(self.kind, owner, owner["metadata"]["name"]))
        if entry is None or str(entry.revision) != owner["metadata"]["resourceVersion"]:
            raise StatusError(failure(409, "Conflict", f"the {self.kind.kind} has been modified"))


def new_pod(owner: JsonObject, labels: Mapping[str, str]) -> JsonObject:
    """Return a pod made from a workload's template, with additional labels and a name to be generated."""
    template = with_labels(owner["spec"]["template"], labels)
    inherited = {
        name: value for name, value in template["metadata"].items() if name in ("labels", "annotations", "finalizers")
    }
    return template | {"metadata": owned_metadata(owner, generateName=f"{owner['metadata']['name']}-", **inherited)}


def count_ready(pods: Sequence[JsonObject]) -> int:
    """Return the number of ready pods."""
    return sum(has_condition(pod, "Ready") for pod in pods)


def _controller_uid(obj: JsonObject) -> str | None:
    return next((owner["uid"] for owner in obj["metadata"].get("ownerReferences", ()) if owner.get("controller")), None)
