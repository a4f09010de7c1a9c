"""Decides what a Job's pods mean for its status, and which pods it needs next.

A finalizer holds each pod until it has been counted, so that a pod counts once even if it is deleted (KEP-2307).
See https://kubernetes.io/docs/concepts/workloads/controllers/job/.
"""

from collections.abc import Iterable, Iterator, Sequence
from itertools import islice
from typing import Final

from crdkit.apimachinery.meta.conditions import is_true
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import annotations_of
from crdkit.apiserver.resources.batch.indexes import parse_indexes
from crdkit.apiserver.resources.core.pod.conditions import is_finished
from crdkit.simulation.controllers.replica_sets import deletion_order
from crdkit.simulation.objects import (
    condition_of,
    integer,
    is_active,
    is_deleted,
    is_ready,
    name_of,
    namespace_of,
    seconds_of,
    timestamp_of,
    uid_of,
    with_condition,
)

FINALIZER: Final = "batch.kubernetes.io/job-tracking"
INDEX: Final = "batch.kubernetes.io/job-completion-index"
INDEX_FAILURES: Final = "batch.kubernetes.io/job-index-failure-count"
INDEX_IGNORED_FAILURES: Final = "batch.kubernetes.io/job-index-ignored-failure-count"
_OUTCOMES: Final = {"SuccessCriteriaMet": "Complete", "FailureTarget": "Failed"}
"""The condition that a Job has while its last pods stop, and the one that it gets afterwards."""


def is_tracked(pod: JsonObject) -> bool:
    """Return whether a pod still has the finalizer that holds it until its Job has counted it."""
    return FINALIZER in pod["metadata"].get("finalizers", ())


def final_condition(job: JsonObject) -> JsonObject:
    """Return the condition Complete or Failed of a Job that has finished, or else an empty dict."""
    return next((condition_of(job["status"], name) for name in _OUTCOMES.values() if is_true(job, name)), {})


def back_off(failures: int) -> int:
    """Return how many seconds a Job waits before it replaces a pod, after some failures in a row."""
    return min(10 << min(failures - 1, 6), 600) if failures > 0 else 0


def finish_time(pod: JsonObject) -> float:
    """Return when a pod's last container stopped, or else when the pod was deleted or created."""
    states = (status["state"].get("terminated", {}) for status in _container_statuses(pod))
    metadata = pod["metadata"]
    deleted = seconds_of(metadata.get("deletionTimestamp")) - metadata.get("deletionGracePeriodSeconds", 0)
    finished = max((seconds_of(state.get("finishedAt")) for state in states), default=0)
    return float(finished or max(deleted, seconds_of(metadata["creationTimestamp"])))


def _container_statuses(pod: JsonObject) -> list[JsonObject]:
    return [*pod["status"].get("containerStatuses", ()), *pod["status"].get("initContainerStatuses", ())]


def failure_action(job: JsonObject, pod: JsonObject) -> tuple[str, str]:
    """Return the action of the first podFailurePolicy rule that matches a failed pod, and an explanation."""
    name = f"{namespace_of(pod)}/{name_of(pod)}"
    for number, rule in enumerate(job["spec"].get("podFailurePolicy", {}).get("rules") or ()):
        matching = f"matching {rule['action']} rule at index {number}"
        codes = rule.get("onExitCodes")
        for container in _container_statuses(pod) if codes else ():
            code = container["state"].get("terminated", {}).get("exitCode", 0)
            is_named = codes.get("containerName", container["name"]) == container["name"]
            if code and is_named and (code in codes["values"]) == (codes["operator"] == "In"):
                message = f"Container {container['name']} for pod {name} failed with exit code {code} {matching}"
                return rule["action"], message
        for pattern in rule.get("onPodConditions") or ():
            if condition_of(pod["status"], pattern["type"]).get("status") == pattern["status"]:
                return rule["action"], f"Pod {name} has condition {pattern['type']} {matching}"
    return "Count", ""


class Indexes:
    """A set of completion indexes below ``end``, parsed from a string such as ``1,3-5``."""

    def __init__(self, string: str, end: int) -> None:
        self._end = end
        self._ranges: list[range] = []
        self.update(parse_indexes(string, 2**31))

    def update(self, ranges: Iterable[range]) -> None:
        """Add ranges of indexes."""
        pending, self._ranges = sorted([*self._ranges, *ranges], key=lambda span: span.start), []
        for span in filter(None, (range(span.start, min(span.stop, self._end)) for span in pending)):
            if self._ranges and span.start <= (last := self._ranges[-1]).stop:
                self._ranges[-1] = range(last.start, max(last.stop, span.stop))
            else:
                self._ranges.append(span)

    def union(self, other: Indexes) -> Indexes:
        """Return the indexes that are in either set."""
        both = Indexes("", self._end)
        both.update([*self._ranges, *other._ranges])
        return both

    def missing(self) -> Iterator[int]:
        """Yield the indexes that are not in the set, in increasing order."""
        start = 0
        for span in self._ranges:
            yield from range(start, span.start)
            start = span.stop
        yield from range(start, self._end)

    def __contains__(self, index: int) -> bool:
        return any(index in span for span in self._ranges)

    def __len__(self) -> int:
        return sum(map(len, self._ranges))

    def __str__(self) -> str:
        parts: list[str] = []
        for span in self._ranges:
            if len(span) > 2:
                parts.append(f"{span[0]}-{span[-1]}")
            else:
                parts.extend(map(str, span))
        return ",".join(parts)


class JobProgress:
    """The state of an unfinished Job at the time ``now``, given its pods.

    Store ``status`` first, and then remove the finalizer from the pods in ``counted``.
    """

    def __init__(self, job: JsonObject, pods: Sequence[JsonObject], now: float) -> None:
        self._job, self._spec, self._pods, self._now = job, job["spec"], pods, now
        self.is_indexed: bool = self._spec["completionMode"] == "Indexed"
        self.active = [pod for pod in pods if is_active(pod)]
        self.status: JsonObject = job["status"] | {
            "active": len(self.active),
            "ready": sum(map(is_ready, self.active)),
            "terminating": sum(is_deleted(pod) and not is_finished(pod) for pod in pods),
        }
        self.counted: list[JsonObject] = []
        self.retried: dict[int, JsonObject] = {}
        """With backoffLimitPerIndex, the failed pod of each index that is waiting for its replacement."""
        end = self._spec.get("completions", 0)
        self._completed = Indexes(self.status.get("completedIndexes", ""), end)
        self._failed_indexes = Indexes(self.status.get("failedIndexes", ""), end)
        self._fatal_failure = ""
        self._count_pods()
        if not self.outcome and (found := self._failure() or self._success()):
            self._set(found[0], True, *found[1:])
        self._update_lifecycle()

    @property
    def outcome(self) -> str:
        """The condition SuccessCriteriaMet or FailureTarget if the Job has one, and otherwise an empty string."""
        return next((name for name in _OUTCOMES if self._is_true(name)), "")

    @property
    def deadline(self) -> float:
        """The time at which the Job exceeds activeDeadlineSeconds, or infinity."""
        is_running = "startTime" in self.status and not self._spec["suspend"] and not self._is_true("Suspended")
        if not is_running or self.outcome or "activeDeadlineSeconds" not in self._spec:
            return float("inf")
        return seconds_of(self.status["startTime"]) + int(self._spec["activeDeadlineSeconds"])

    def _is_true(self, condition_type: str) -> bool:
        return is_true({"status": self.status}, condition_type)

    def _index(self, pod: JsonObject) -> int:
        index = integer(annotations_of(pod).get(INDEX), -1)
        return index if index < self._spec.get("completions", 0) else -1

    def _total(self, counter: str) -> int:
        """Return the number of ``succeeded`` or ``failed`` pods, including those that are not in the counter yet."""
        return int(self.status.get(counter, 0)) + len(self.status["uncountedTerminatedPods"].get(counter, ()))

    def _set(self, name: str, value: bool, reason: str, message: str) -> None:
        fields = {"reason": reason, "message": message, "lastProbeTime": timestamp_of(self._now)}
        self.status = with_condition(self.status, name, value, self._now, **fields)

    # Counting

    def _count_pods(self) -> None:
        tracked = {uid_of(pod): pod for pod in self._pods if is_tracked(pod)}
        recorded, uncounted = self.status.get("uncountedTerminatedPods", {}), {}
        for counter in ("succeeded", "failed"):
            uncounted[counter] = [uid for uid in recorded.get(counter, ()) if uid in tracked]
            self.status[counter] = (
                self.status.get(counter, 0) + len(recorded.get(counter, ())) - len(uncounted[counter])
            )
            self.counted += [tracked.pop(uid) for uid in uncounted[counter]]
        for pod in tracked.values():
            if pod["status"].get("phase") == "Succeeded":
                self.counted.append(pod)
                if not self.is_indexed:
                    uncounted["succeeded"].append(uid_of(pod))
                elif (index := self._index(pod)) >= 0 and index not in self._failed_indexes:
                    self._completed.update([range(index, index + 1)])
            elif self._has_failed(pod) and self._count_failure(pod):
                uncounted["failed"].append(uid_of(pod))
        self.status["uncountedTerminatedPods"] = {counter: uids for counter, uids in uncounted.items() if uids}
        if self.is_indexed:
            self.status |= {"succeeded": len(self._completed), "completedIndexes": str(self._completed)}
        if "backoffLimitPerIndex" in self._spec:
            self.status["failedIndexes"] = str(self._failed_indexes)

    def _has_failed(self, pod: JsonObject) -> bool:
        return is_finished(pod) or (is_deleted(pod) and self._spec.get("podReplacementPolicy") != "Failed")

    def _count_failure(self, pod: JsonObject) -> bool:
        """Apply the Job's policies to a failed pod, and return whether it now counts as a failure."""
        action, message = failure_action(self._job, pod)
        if action == "FailJob":
            self._fatal_failure = self._fatal_failure or message
        index = self._index(pod)
        if "backoffLimitPerIndex" in self._spec and index >= 0 and index not in self._completed and not self.outcome:
            is_last = integer(annotations_of(pod).get(INDEX_FAILURES)) >= self._spec["backoffLimitPerIndex"]
            if action == "FailIndex" or (is_last and action != "Ignore"):
                self._failed_indexes.update([range(index, index + 1)])
            elif action != "FailJob" and not any(
                self._index(other) == index and _attempt(other) > _attempt(pod) for other in self._pods
            ):
                self.retried[index] = pod  # The pod holds the number of failures until its replacement does.
                return False
        self.counted.append(pod)
        return action != "Ignore" and self.outcome != "SuccessCriteriaMet"

    # The outcome

    def _failure(self) -> tuple[str, str, str] | None:
        spec, failed_indexes = self._spec, len(self._failed_indexes)
        running = (pod for pod in self._pods if not is_finished(pod))
        restarts = sum(status.get("restartCount", 0) for pod in running for status in _container_statuses(pod))
        counts_restarts = spec["template"]["spec"]["restartPolicy"] == "OnFailure"
        failures = (
            (self._fatal_failure, "PodFailurePolicy", self._fatal_failure),
            (
                self._total("failed") > spec["backoffLimit"]
                or (counts_restarts and restarts >= max(spec["backoffLimit"], 1)),
                "BackoffLimitExceeded",
                "Job has reached the specified backoff limit",
            ),
            (self.deadline <= self._now, "DeadlineExceeded", "Job was active longer than specified deadline"),
            (
                failed_indexes > spec.get("maxFailedIndexes", failed_indexes),
                "MaxFailedIndexesExceeded",
                "Job has exceeded the specified maximal number of failed indexes",
            ),
            (
                failed_indexes and failed_indexes + len(self._completed) >= spec["completions"],
                "FailedIndexes",
                "Job has failed indexes",
            ),
        )
        return next((("FailureTarget", reason, message) for applies, reason, message in failures if applies), None)

    def _success(self) -> tuple[str, str, str] | None:
        for number, rule in enumerate(self._spec.get("successPolicy", {}).get("rules") or ()):
            count = needed = len(self._completed)
            if "succeededIndexes" in rule:
                required = Indexes(rule["succeededIndexes"], self._spec["completions"])
                needed = len(required)
                count += needed - len(required.union(self._completed))
            if count >= max(rule.get("succeededCount", needed), 1):
                return "SuccessCriteriaMet", "SuccessPolicy", f"Matched rules at index {number}"
        if self._total("succeeded") >= self._spec.get("completions", 1) and not self.active:
            return "SuccessCriteriaMet", "CompletionsReached", "Reached expected number of succeeded pods"
        return None

    def _update_lifecycle(self) -> None:
        """Record that the Job has started, been suspended or resumed, or finished."""
        now, is_suspended = timestamp_of(self._now), self._spec["suspend"]
        if not is_suspended or (self.outcome and self._spec.get("completions") != 0):
            self.status.setdefault("startTime", now)
        if outcome := self.outcome:
            if not any(is_tracked(pod) or not is_finished(pod) for pod in self._pods):
                cause = condition_of(self.status, outcome)
                self._set(_OUTCOMES[outcome], True, cause.get("reason", ""), cause.get("message", ""))
                self.status |= {"completionTime": now} if outcome == "SuccessCriteriaMet" else {}
        elif is_suspended and not self._is_true("Suspended"):
            self._set("Suspended", True, "JobSuspended", "Job suspended")
        elif not is_suspended and self._is_true("Suspended"):
            self._set("Suspended", False, "JobResumed", "Job resumed")
            self.status["startTime"] = now

    # Pods to create and delete

    def _wanted(self) -> int:
        if self.outcome or self._spec["suspend"]:
            return 0
        if "completions" not in self._spec:  # After the first success, the other pods only drain the work queue.
            return len(self.active) if self._total("succeeded") else int(self._spec["parallelism"])
        return max(min(int(self._spec["parallelism"]), int(self._spec["completions"]) - self._total("succeeded")), 0)

    def surplus(self) -> list[JsonObject]:
        """Return the active pods to delete."""
        if not self.is_indexed and len(self.active) <= self._wanted():
            return []
        pods = deletion_order(self.active)
        if self.is_indexed:
            best = {self._index(pod): pod for pod in pods}
            if unneeded := [pod for pod in pods if self._index(pod) < 0 or best[self._index(pod)] is not pod]:
                return unneeded
        return pods[: max(len(pods) - self._wanted(), 0)]

    def missing(self) -> Iterator[int]:
        """Yield the index of each pod to create. The numbers have no meaning unless the Job is indexed."""
        occupied = [pod for pod in self._pods if not self._has_failed(pod)]
        count = max(self._wanted() - len(occupied), 0)
        if not self.is_indexed:
            return iter(range(count))
        taken = set(map(self._index, occupied))
        free = (index for index in self._completed.union(self._failed_indexes).missing() if index not in taken)
        return islice((index for index in free if self.retry_time(index) <= self._now), count)

    def retry_time(self, index: int) -> float:
        """Return when the failed pod of an index may be replaced, under backoffLimitPerIndex."""
        pod = self.retried.get(index)
        return finish_time(pod) + back_off(_attempt(pod) + 1) if pod else 0


def _attempt(pod: JsonObject) -> int:
    """Return how many pods with the same index failed before this one."""
    return sum(integer(annotations_of(pod).get(name)) for name in (INDEX_FAILURES, INDEX_IGNORED_FAILURES))
