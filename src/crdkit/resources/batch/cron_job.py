"""Defaults, validation, warnings and table columns for CronJobs (batch/v1)."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from typing_extensions import override

from crdkit.meta import errors
from crdkit.meta.errors import FieldError
from crdkit.meta.types import JsonObject
from crdkit.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, build_table, column
from crdkit.registry.tables.durations import elapsed
from crdkit.registry.tables.table import Table
from crdkit.resources.batch.job_spec import (
    drop_disabled_job_fields,
    job_spec_warnings,
    set_failure_policy_defaults,
    validate_job_spec,
)
from crdkit.resources.batch.schedule import validate_schedule, validate_time_zone
from crdkit.resources.builtin.checks import SPEC, enum_field, non_negative
from crdkit.resources.builtin.fields import set_missing, string_field
from crdkit.resources.core.workloads import columns, validation
from crdkit.resources.core.workloads.strategy import WorkloadStrategy

_JOB_SPEC: Final = SPEC / "jobTemplate" / "spec"
_MAX_NAME_LENGTH: Final = 52
"""Leaves room in a label value for the timestamp that is appended to name a Job."""


class CronJobStrategy(WorkloadStrategy):
    """Defaults and validates CronJobs.

    The pod template is defaulted as usual, but Job defaults such as ``backoffLimit`` are not set in ``jobTemplate``.
    """

    template_path = _JOB_SPEC / "template"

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
    def drop_disabled_fields(self, new: JsonObject, old: JsonObject | None) -> None:
        super().drop_disabled_fields(new, old)
        drop_disabled_job_fields(new["spec"]["jobTemplate"]["spec"], old["spec"]["jobTemplate"]["spec"] if old else {})

    @override
    def validate_spec(self, obj: JsonObject, old: JsonObject | None) -> Iterator[FieldError]:
        spec, job_spec = obj["spec"], obj["spec"]["jobTemplate"]["spec"]
        yield from validate_schedule(spec["schedule"], SPEC / "schedule")
        yield from non_negative(spec, SPEC, "startingDeadlineSeconds")
        if spec.get("timeZone") not in (None, old and old["spec"].get("timeZone")):
            yield from validate_time_zone(spec["timeZone"], SPEC / "timeZone")
        yield from enum_field(spec, SPEC, "concurrencyPolicy", ["Allow", "Forbid", "Replace"])
        yield from validate_job_spec(job_spec, _JOB_SPEC, self.kube)
        yield from self.validate_pod_template(obj, old)
        if "selector" in job_spec:
            yield validation.invalid_selector(job_spec, "`selector` will be auto-generated", self.kube, _JOB_SPEC)
        if manual := job_spec.get("manualSelector"):
            yield errors.not_supported(_JOB_SPEC / "manualSelector", manual, ["nil", "false"])
        yield from non_negative(spec, SPEC, "successfulJobsHistoryLimit", "failedJobsHistoryLimit")
        if old is None and len(name := obj["metadata"].get("name", "")) > _MAX_NAME_LENGTH:
            yield errors.invalid("metadata.name", name, f"must be no more than {_MAX_NAME_LENGTH} characters")

    @override
    def spec_warnings(self, obj: JsonObject) -> Iterator[str]:
        return job_spec_warnings(obj["spec"]["jobTemplate"]["spec"], _JOB_SPEC, self.kube)

    @override
    def table(self) -> Table:
        return build_table(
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
            *columns.container_columns(self.pod_template),
            columns.selector_column(self.scale_selector),
        )


def _last_schedule(obj: JsonObject) -> str:
    timestamp = obj["status"].get("lastScheduleTime")
    return elapsed(timestamp) if timestamp else "<none>"
