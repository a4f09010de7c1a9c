"""The Job controller, which carries out the decisions of `JobProgress`, and those that clean up after Jobs."""

from functools import partial
from itertools import islice
from typing import Final, override

from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import annotations_of
from crdkit.simulation.controllers.job_progress import (
    FINALIZER,
    INDEX,
    INDEX_FAILURES,
    INDEX_IGNORED_FAILURES,
    JobProgress,
    back_off,
    failure_action,
    final_condition,
    finish_time,
    is_tracked,
)
from crdkit.simulation.controllers.pod_groups import PodOwner, PodState
from crdkit.simulation.objects import (
    JOB,
    MAX_PODS,
    POD,
    condition_of,
    integer,
    is_deleted,
    name_of,
    new_pod,
    seconds_of,
    uid_of,
    with_annotations,
    with_labels,
    with_metadata,
    with_spec,
)
from crdkit.simulation.reconciler import Reconciler
from crdkit.simulation.recorder import NOT_SIMULATED

_MANAGER: Final = "kubernetes.io/job-controller"
_INDEX_VARIABLE: Final = {
    "name": "JOB_COMPLETION_INDEX",
    "valueFrom": {"fieldRef": {"fieldPath": f"metadata.labels['{INDEX}']"}},
}


def build_pod(job: JsonObject, index: int, previous: JsonObject | None) -> JsonObject:
    """Return a new pod for a Job. ``index`` and the failed pod that it replaces matter only to an indexed Job."""
    pod = new_pod(job, job["spec"]["template"])
    pod = with_metadata(pod, finalizers=list(dict.fromkeys([*pod["metadata"]["finalizers"], FINALIZER])))
    if job["spec"]["completionMode"] != "Indexed":
        return pod
    annotations = {INDEX: str(index)}
    if "backoffLimitPerIndex" in job["spec"]:
        counts = {
            name: integer(annotations_of(previous or {}).get(name)) for name in (INDEX_FAILURES, INDEX_IGNORED_FAILURES)
        }
        if previous:
            counts[INDEX_IGNORED_FAILURES if failure_action(job, previous)[0] == "Ignore" else INDEX_FAILURES] += 1
        annotations |= {name: str(count) for name, count in counts.items() if count or name == INDEX_FAILURES}
    containers = {name: list(map(_with_index, pod["spec"].get(name, ()))) for name in ("initContainers", "containers")}
    pod = with_spec(with_labels(with_annotations(pod, annotations), {INDEX: str(index)}), **containers)
    suffix = f"-{index}-"
    pod = with_metadata(pod, generateName=name_of(job)[: 58 - len(suffix)] + suffix)
    return with_spec(pod, hostname=f"{name_of(job)}-{index}")


def _with_index(container: JsonObject) -> JsonObject:
    variables = container.get("env", [])
    is_set = any(variable["name"] == _INDEX_VARIABLE["name"] for variable in variables)
    return container if is_set else container | {"env": [*variables, _INDEX_VARIABLE]}


def _still_matters(job: JsonObject, pod: PodState) -> bool:
    """Return whether a Job needs a pod for its decisions. One that it has counted only shows its index's attempts."""
    return not pod.is_finished or pod.has_finalizers or "backoffLimitPerIndex" in job["spec"]


def _is_external(job: JsonObject) -> bool:
    return bool(job["spec"].get("managedBy", _MANAGER) != _MANAGER)


async def _release(controller: Reconciler, pod: JsonObject) -> None:
    """Remove the finalizer that holds a pod until its Job has counted it."""
    if is_tracked(pod):
        finalizers = [name for name in pod["metadata"]["finalizers"] if name != FINALIZER]
        await controller.update(POD, with_metadata(pod, finalizers=finalizers))


class JobController(PodOwner):
    """Runs the pods of Jobs until enough have succeeded or failed."""

    kind, component = JOB, "job-controller"

    @override
    def setup(self) -> None:
        super().setup()
        self._failures: dict[str, tuple[str, int, float]] = {}
        """For each Job's key: its UID, how many pods have failed since the last success, and when the last did."""

    @override
    async def sync_absent(self, key: str) -> None:
        self._failures.pop(key, None)

    @override
    async def sync_object(self, obj: JsonObject) -> None:
        if _is_external(obj) or final_condition(obj) or is_deleted(obj):
            return
        pods = await self.claim_pods(obj)
        capacity = max(MAX_PODS - len(pods), 0)
        progress = JobProgress(obj, pods.select(partial(_still_matters, obj)), self.clock.now())
        if obj["spec"]["suspend"] and not progress.outcome and self.registry.kube.has(Feature.MUTABLE_SUSPENDED_JOBS):
            progress.status.pop("startTime", None)
        self.wake_at(obj, progress.deadline)
        await self.update_status(JOB, obj, progress.status)
        self._report(obj, progress.status)
        if progress.counted:
            await self.in_batches(partial(self._count, obj), sorted(progress.counted, key=finish_time))
        elif surplus := progress.surplus():
            if progress.outcome != "FailureTarget":  # Otherwise they count as failed.
                await self.in_batches(partial(_release, self), surplus)
            await self.delete_pods(obj, surplus)
        elif "backoffLimitPerIndex" in obj["spec"] or self._retry_time(obj) <= self.clock.now():
            for due in map(progress.retry_time, progress.retried):
                self.wake_at(obj, due if due > self.clock.now() else float("inf"))
            if not capacity and next(progress.missing(), None) is not None:
                self.warn(obj, NOT_SIMULATED, f"the Job has {MAX_PODS:,} pods, and gets no more")
            indexes = islice(progress.missing(), capacity)
            await self.create_pods(obj, (build_pod(obj, index, progress.retried.get(index)) for index in indexes))
        else:
            self.wake_at(obj, self._retry_time(obj))

    async def _count(self, job: JsonObject, pod: JsonObject) -> None:
        await _release(self, pod)
        uid, failures, _ = self._failures.get(self.key_of(job), ("", 0, 0))
        failures = 0 if pod["status"].get("phase") == "Succeeded" else (failures if uid == uid_of(job) else 0) + 1
        self._failures[self.key_of(job)] = uid_of(job), failures, finish_time(pod)

    def _retry_time(self, job: JsonObject) -> float:
        uid, failures, last = self._failures.get(self.key_of(job), ("", 0, 0))
        return last + back_off(failures) if uid == uid_of(job) and failures else 0

    def _report(self, job: JsonObject, status: JsonObject) -> None:
        for name in ("Suspended", "Complete", "Failed"):
            condition = condition_of(status, name)
            if condition.get("status") == condition_of(job["status"], name).get("status"):
                continue
            if name == "Failed":
                self.warn(job, condition["reason"], condition["message"])
            elif name == "Complete":
                self.notify(job, "Completed", "Job completed")
            else:
                self.notify(job, condition["reason"].removeprefix("Job"), condition["message"])


class OrphanedJobPodController(Reconciler):
    """Removes the tracking finalizer from pods that no Job is going to count."""

    kind, component = POD, "job-controller"

    @override
    def setup(self) -> None:
        self.watch(JOB, self._pods_of_ended)

    def _pods_of_ended(self, job: JsonObject) -> list[JsonObject]:
        is_current = self.informers[JOB].get(job["metadata"]["namespace"], name_of(job)) is not None
        return (
            [] if is_current and not is_deleted(job) and not final_condition(job) else self.objects.controlled_by(job)
        )

    @override
    def is_relevant(self, obj: JsonObject) -> bool:
        if not is_tracked(obj):
            return False
        job = self.informers.controller(obj, (JOB,))
        return job is None or (not _is_external(job) and (is_deleted(job) or bool(final_condition(job))))

    @override
    async def sync_object(self, obj: JsonObject) -> None:
        await _release(self, obj)


class TimeToLiveController(Reconciler):
    """Deletes finished Jobs after their ttlSecondsAfterFinished."""

    kind, component = JOB, "ttl-after-finished-controller"

    @override
    def is_relevant(self, obj: JsonObject) -> bool:
        return "ttlSecondsAfterFinished" in obj["spec"] and bool(final_condition(obj)) and not is_deleted(obj)

    @override
    async def sync_object(self, obj: JsonObject) -> None:
        due = seconds_of(final_condition(obj).get("lastTransitionTime")) + obj["spec"]["ttlSecondsAfterFinished"]
        if due <= self.clock.now():
            await self.delete(JOB, obj, propagationPolicy="Foreground")
        else:
            self.wake_at(obj, due)
