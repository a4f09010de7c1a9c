"""A simplified Job controller, which creates pods and reports completion or failure under ``--simulate``."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

from typing_extensions import override

from crdkit.controllers.simulation.objects import (
    JOB,
    POD,
    label,
)
from crdkit.controllers.simulation.workloads import MAX_PODS, WorkloadSimulator, count_ready, new_pod
from crdkit.meta import time
from crdkit.meta.types import JsonObject
from crdkit.resources.core.pod.conditions import has_condition, is_finished, set_condition

_BUILT_IN_CONTROLLER: Final = "kubernetes.io/job-controller"
_INDEX: Final = "batch.kubernetes.io/job-completion-index"


class JobSimulator(WorkloadSimulator):
    """Creates simulated pods for each Job until enough have succeeded.

    The first failed pod fails the Job, since a retry would be simulated to fail too.
    """

    kind, prefix = JOB, JOB.prefix

    @override
    async def simulate(self, obj: JsonObject) -> None:
        spec, status = obj["spec"], obj["status"]
        finished = has_condition(obj, "Complete") or has_condition(obj, "Failed")
        if finished or spec.get("managedBy", _BUILT_IN_CONTROLLER) != _BUILT_IN_CONTROLLER:
            return
        pods = await self.dependents(POD, obj)
        for name, phase in (("succeeded", "Succeeded"), ("failed", "Failed")):
            status[name] = max(status.get(name, 0), sum(pod["status"].get("phase") == phase for pod in pods))
        completions = spec.get("completions", max(1, spec["parallelism"]))
        remaining = max(0, min(completions, MAX_PODS) - sum(map(is_finished, pods)))
        wanted = 0 if spec.get("suspend") or status["failed"] else min(spec["parallelism"], remaining)
        active = [pod for pod in pods if not is_finished(pod)]
        await self.delete(POD, active[wanted:])
        await self.create_pods(obj, _new_pods(obj, pods, wanted - len(active)), completions)
        status.update(active=len(active), ready=count_ready(active))
        _set_suspended(obj)
        if not active and not spec.get("suspend"):
            _finish(obj, completions)


def _new_pods(job: JsonObject, existing: Sequence[JsonObject], count: int) -> list[JsonObject]:
    if job["spec"].get("completionMode") != "Indexed":
        return [new_pod(job, {})] * count
    taken = {label(pod, _INDEX) for pod in existing}
    free = [index for index in map(str, range(MAX_PODS)) if index not in taken]
    return [new_pod(job, {_INDEX: index}) for index in free[: max(0, count)]]


def _set_suspended(job: JsonObject) -> None:
    if job["spec"].get("suspend"):
        set_condition(job, "Suspended", "True", reason="JobSuspended", message="Job suspended")
        job["status"].pop("startTime", None)
        return
    job["status"].setdefault("startTime", time.now())
    if has_condition(job, "Suspended"):
        set_condition(job, "Suspended", "False", reason="JobResumed", message="Job resumed")


def _finish(job: JsonObject, completions: int) -> None:
    """Add the final conditions to a Job without active pods, if it has failed or is complete."""
    status = job["status"]
    if status["failed"]:
        for name in ("FailureTarget", "Failed"):
            set_condition(
                job, name, "True", reason="BackoffLimitExceeded", message="Job has reached the specified backoff limit"
            )
    elif status["succeeded"] >= completions:
        for name in ("SuccessCriteriaMet", "Complete"):
            set_condition(
                job, name, "True", reason="CompletionsReached", message="Reached expected number of succeeded pods"
            )
        status["completionTime"] = time.now()
        if job["spec"].get("completionMode") == "Indexed" and completions:
            status["completedIndexes"] = f"0-{completions - 1}" if completions > 1 else "0"
