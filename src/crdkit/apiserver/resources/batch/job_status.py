"""Validation of a Job's status, which must follow the Job life cycle whichever controller writes it (KEP-4368)."""

from collections.abc import Iterator
from typing import Final

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import STATUS
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.error_values import error_value
from crdkit.apimachinery.scheme.types import json_fields
from crdkit.apiserver.resources.batch.indexes import IndexesError, first_overlap, parse_indexes
from crdkit.apiserver.resources.builtin.checks import non_negative
from crdkit.apiserver.resources.builtin.rules import Scope

_COUNTS: Final = non_negative("active", "succeeded", "failed", "ready", "terminating")


def conditions_with(status: JsonObject, state: str = "True") -> set[str]:
    """Return the types of a Job's conditions whose ``status`` equals ``state``, such as ``{"Complete"}``."""
    return {condition["type"] for condition in status.get("conditions", ()) if condition["status"] == state}


class JobStatusUpdate:
    """Validates an update of a Job's status against the Job's spec and previous status."""

    def __init__(self, new: JsonObject, old: JsonObject, kube: KubeVersion) -> None:
        self._spec, self._status, self._old_status = new["spec"], new["status"], old["status"]
        self._conditions, self._old_conditions = conditions_with(self._status), conditions_with(self._old_status)
        self._finished = bool(self._conditions & {"Complete", "Failed"})
        self._kube = kube

    def validate(self) -> Iterator[FieldError]:
        """Yield an error for each inconsistency in the Job's new status, and each forbidden change from the old one."""
        status = self._status
        yield from _COUNTS(status, STATUS, Scope(self._kube))
        yield from self._validate_uncounted_pods()
        yield from self._validate_no_failure("Complete")
        yield from self._validate_completion_time()
        if self._finished:
            yield from self._validate_finished()
        yield from self._validate_indexes()
        if self._finished and status.get("terminating", 0) > 0:
            yield self._invalid("terminating", "terminating>0 is invalid for finished job")
        if "ready" in status and status["ready"] > status.get("active", 0):
            yield self._invalid("ready", "cannot set more ready pods than active")
        yield from self._validate_no_failure("SuccessCriteriaMet")
        if "successPolicy" in self._spec and self._conditions & {"Complete", "SuccessCriteriaMet"} == {"Complete"}:
            yield _invalid_conditions(
                "cannot set Complete=True for Job with SuccessPolicy unless SuccessCriteriaMet=True"
            )
        yield from self._validate_progress()

    def _invalid(self, name: str, detail: str, former_detail: str = "") -> FieldError:
        """Return an "Invalid value" error with the message ``detail`` for the field ``name`` of a Job's status.

        If older Kubernetes releases word the message differently, pass their wording as ``former_detail``.
        """
        if former_detail and not self._kube.has(Feature.SHORT_ERROR_DETAILS):
            detail = f"{name} {former_detail}"
        field = json_fields("batch.v1.JobStatus", self._kube)[name]
        return errors.invalid(STATUS / name, error_value(field.type, self._status.get(name), self._kube), detail)

    def _changed(self, name: str) -> bool:
        return bool(self._status.get(name) != self._old_status.get(name))

    def _validate_uncounted_pods(self) -> Iterator[FieldError]:
        seen = set()
        for outcome, uids in self._status.get("uncountedTerminatedPods", {}).items():
            for position, uid in enumerate(uids):
                path = (STATUS / "uncountedTerminatedPods" / outcome).index(position)
                if not uid:
                    yield errors.invalid(path, uid, "must not be empty")
                elif uid in seen:
                    yield errors.duplicate(path, uid)
                seen.add(uid)

    def _validate_no_failure(self, success: str) -> Iterator[FieldError]:
        for failure in ("Failed", "FailureTarget"):
            if {success, failure} <= self._conditions:
                yield _invalid_conditions(f"cannot set {success}=True and {failure}=true conditions")

    def _validate_completion_time(self) -> Iterator[FieldError]:
        end, complete = self._status.get("completionTime"), "Complete" in self._conditions
        if end and not complete:
            yield self._invalid("completionTime", "cannot set completionTime when there is no Complete=True condition")
        if complete and not end:
            yield errors.required(STATUS / "completionTime", "completionTime is required for Complete jobs")
        if end and end < (self._status.get("startTime") or end):
            yield self._invalid(
                "completionTime", "must be equal to or after `startTime`", "cannot be set before startTime"
            )

    def _validate_finished(self) -> Iterator[FieldError]:
        for final, interim in (("Failed", "FailureTarget"), ("Complete", "SuccessCriteriaMet")):
            already_failed = final == "Failed" and final in self._old_conditions
            if final in self._conditions and interim not in self._conditions and not already_failed:
                yield _invalid_conditions(f"cannot set {final}=True condition without the {interim}=true condition")
        if self._status.get("active", 0) > 0:
            yield self._invalid("active", "active>0 is invalid for finished job")
        never_starts = self._spec["suspend"] and self._spec.get("completions") == 0
        may_omit_start_time = never_starts and self._kube.has(Feature.JOB_COMPLETES_UNSTARTED)
        if not self._status.get("startTime") and not may_omit_start_time:
            yield errors.required(STATUS / "startTime", "startTime is required for finished job")
        if self._status.get("uncountedTerminatedPods"):
            yield self._invalid(
                "uncountedTerminatedPods", "must be empty for finished job", "needs to be empty for finished job"
            )

    def _validate_indexes(self) -> Iterator[FieldError]:
        spec, status = self._spec, self._status
        if "completions" in spec:
            yield from self._validate_index_lists()
        if "completedIndexes" in status and spec["completionMode"] != "Indexed":
            detail = "cannot set non-empty completedIndexes when non-indexed completion mode"
            yield self._invalid("completedIndexes", detail)
        if "failedIndexes" in status and "backoffLimitPerIndex" not in spec:
            yield self._invalid("failedIndexes", "cannot set non-null failedIndexes when backoffLimitPerIndex is null")

    def _validate_index_lists(self) -> Iterator[FieldError]:
        intervals = []
        for name in ("completedIndexes", "failedIndexes"):
            try:
                intervals += parse_indexes(self._status.get(name, ""), self._spec["completions"])
            except IndexesError as error:
                # An unchanged list may be out of range because the Job was scaled down.
                if self._changed(name) and (name == "completedIndexes" or "backoffLimitPerIndex" in self._spec):
                    yield self._invalid(name, f"error parsing {name}: {error}")
        if (index := first_overlap(intervals)) is not None:
            yield self._invalid("failedIndexes", f"failedIndexes and completedIndexes overlap at index: {index}")

    def _validate_progress(self) -> Iterator[FieldError]:
        """Reject a status update that moves a Job backward, such as by lowering a counter or removing ``Complete``."""
        spec, removed = self._spec, self._old_conditions - self._conditions
        for condition in ("Failed", "Complete", "FailureTarget"):
            if condition in removed:
                yield _invalid_conditions(f"cannot disable the terminal {condition}=True condition")
        can_scale_down = spec["completionMode"] == "Indexed" and spec["completions"] == spec["parallelism"]
        for name in ("failed",) if can_scale_down else ("failed", "succeeded"):
            if self._status.get(name, 0) < self._old_status.get(name, 0):
                yield self._invalid(name, f"cannot decrease the {name} counter")
        yield from self._validate_times_unchanged()
        if "SuccessCriteriaMet" in removed:
            yield _invalid_conditions("cannot disable the SuccessCriteriaMet=True condition")

    def _validate_times_unchanged(self) -> Iterator[FieldError]:
        status, old = self._status, self._old_status
        if status.get("completionTime") and old.get("completionTime") and self._changed("completionTime"):
            yield self._invalid("completionTime", "field is immutable", "cannot be mutated")
        resuming = "Suspended" in self._old_conditions & conditions_with(status, "False")
        may_change = self._spec["suspend"] or (resuming and self._kube.has(Feature.JOB_RESUME_RESETS_START_TIME))
        if old.get("startTime") and self._changed("startTime") and not may_change:
            if self._kube.has(Feature.JOB_START_TIME_WORDING):
                yield self._invalid("startTime", "field is immutable for unsuspended job once set")
            else:
                yield errors.required(STATUS / "startTime", "startTime cannot be removed for unsuspended job")


def _invalid_conditions(detail: str) -> FieldError:
    return errors.invalid(STATUS / "conditions", errors.OMITTED, detail)
