"""Defaults, validation, warnings and table columns for CronJobs (batch/v1)."""

from collections.abc import Iterable, Iterator
from dataclasses import replace
from typing import Final, override

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import METADATA, SPEC, FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, column
from crdkit.apiserver.registry.tables.durations import elapsed
from crdkit.apiserver.resources.batch.job_spec import JOB_SPEC, job_spec_warnings, set_failure_policy_defaults
from crdkit.apiserver.resources.batch.schedule import validate_schedule, validate_time_zone
from crdkit.apiserver.resources.builtin.checks import NON_NEGATIVE, one_of
from crdkit.apiserver.resources.builtin.declarative import declared_required
from crdkit.apiserver.resources.builtin.fields import set_missing, string_field
from crdkit.apiserver.resources.builtin.rules import struct
from crdkit.apiserver.resources.core.workloads.pod_groups import validate_group_annotations
from crdkit.apiserver.resources.core.workloads.strategy import WorkloadStrategy
from crdkit.apiserver.resources.core.workloads.validation import WorkloadScope, invalid_selector

_JOB_PATH: Final = SPEC / "jobTemplate" / "spec"
_MAX_NAME_LENGTH: Final = 52
"""Leaves room in a label value for the timestamp that is appended to name a Job."""


def _last_schedule(obj: JsonObject) -> str:
    timestamp = obj["status"].get("lastScheduleTime")
    return elapsed(timestamp) if timestamp else "<none>"


class CronJobStrategy(WorkloadStrategy):
    """Defaults and validates CronJobs.

    The pod template is defaulted as usual, but Job defaults such as ``backoffLimit`` are not set in ``jobTemplate``.
    """

    template_path = _JOB_PATH / "template"
    table_columns = (
        NAME_COLUMN,
        column("Schedule", "When Jobs are created, in cron syntax.", string_field("spec.schedule")),
        column("Timezone", "The time zone of the schedule.", lambda obj: obj["spec"].get("timeZone", "<none>")),
        column(
            "Suspend",
            "Whether new Jobs are held back.",
            lambda obj: str(obj["spec"]["suspend"]),
            cell_type="boolean",
        ),
        column(
            "Active",
            "The number of running Jobs.",
            lambda obj: len(obj["status"].get("active", ())),
            cell_type="integer",
        ),
        column("Last Schedule", "The time since a Job was last created.", _last_schedule),
        AGE_COLUMN,
    )

    @override
    def pod_template(self, obj: JsonObject) -> JsonObject:
        return super().pod_template(obj["spec"]["jobTemplate"])

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        super().set_defaults(obj)
        spec = obj["spec"]
        set_missing(
            spec, concurrencyPolicy="Allow", suspend=False, successfulJobsHistoryLimit=3, failedJobsHistoryLimit=1
        )
        set_failure_policy_defaults(spec["jobTemplate"]["spec"])

    @override
    def validate_spec(self, obj: JsonObject, old: JsonObject | None) -> Iterator[FieldError]:
        yield from _SPEC(obj["spec"], SPEC, self.spec_scope(old))
        stored = old and old["spec"]["jobTemplate"]
        yield from validate_group_annotations(obj["spec"]["jobTemplate"], stored, _JOB_PATH.parent, self.kube)
        if old is None and len(name := obj["metadata"].get("name", "")) > _MAX_NAME_LENGTH:
            yield errors.invalid(METADATA / "name", name, f"must be no more than {_MAX_NAME_LENGTH} characters")

    @override
    def spec_warnings(self, obj: JsonObject) -> Iterator[str]:
        return job_spec_warnings(obj["spec"]["jobTemplate"]["spec"], _JOB_PATH, self.kube)


def _validate_changed_time_zone(name: str, path: FieldPath, scope: WorkloadScope) -> Iterable[FieldError]:
    return () if name == scope.old_spec.get("timeZone") else validate_time_zone(name, path, scope)


def _validate_job_spec(spec: JsonObject, path: FieldPath, scope: WorkloadScope) -> Iterator[FieldError]:
    yield from JOB_SPEC(spec, path, replace(scope, old_spec=scope.old_spec and scope.old_spec["jobTemplate"]["spec"]))
    if "selector" in spec:
        yield invalid_selector(spec, path, scope, "`selector` will be auto-generated")
    if manual := spec.get("manualSelector"):
        yield errors.not_supported(path / "manualSelector", manual, ["nil", "false"])


_SPEC: Final = struct(
    schedule=declared_required(validate_schedule),
    startingDeadlineSeconds=NON_NEGATIVE,
    timeZone=_validate_changed_time_zone,
    concurrencyPolicy=one_of("Allow", "Forbid", "Replace"),
    jobTemplate=struct(spec=_validate_job_spec),
    successfulJobsHistoryLimit=NON_NEGATIVE,
    failedJobsHistoryLimit=NON_NEGATIVE,
)
