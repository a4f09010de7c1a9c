"""Defaults, validation, warnings and table columns for Jobs (batch/v1)."""

from collections.abc import Iterator, Mapping
from datetime import datetime
from typing import Final, override

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import METADATA, SPEC
from crdkit.apimachinery.meta.selectors import structured_selectors
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import names
from crdkit.apimachinery.scheme.error_values import error_value
from crdkit.apiserver.registry.delete_options import ORPHAN, DeleteOptions
from crdkit.apiserver.registry.strategy import FieldGetter
from crdkit.apiserver.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, column
from crdkit.apiserver.registry.tables.durations import elapsed, human_duration
from crdkit.apiserver.resources.batch.job_spec import JOB_SPEC, job_spec_warnings, set_failure_policy_defaults
from crdkit.apiserver.resources.batch.job_status import JobStatusUpdate, conditions_with
from crdkit.apiserver.resources.batch.job_update import validate_job_changes
from crdkit.apiserver.resources.builtin.checks import MAX_INT32
from crdkit.apiserver.resources.builtin.fields import set_missing
from crdkit.apiserver.resources.builtin.rules import Scope, all_of, must_set
from crdkit.apiserver.resources.builtin.strategy import CORE_METADATA_RULES
from crdkit.apiserver.resources.core.workloads.pod_groups import GROUP_ANNOTATIONS, PARENT_ANNOTATION
from crdkit.apiserver.resources.core.workloads.strategy import TEMPLATE, WorkloadStrategy
from crdkit.apiserver.resources.core.workloads.validation import (
    MATCHING_SELECTOR,
    has_malformed_selector,
    invalid_selector,
)

_SPEC: Final = all_of(JOB_SPEC, must_set("selector"), MATCHING_SELECTOR)
_UID_LABEL: Final = "batch.kubernetes.io/controller-uid"
_STATES: Final = ("Complete", "Failed", "Terminating", "Suspended", "FailureTarget", "SuccessCriteriaMet")
"""The values of the Status column besides Running, in order of precedence."""


def _state(job: JsonObject) -> str:
    states = conditions_with(job["status"]) - {"Terminating"}
    if job["metadata"].get("deletionTimestamp"):
        states.add("Terminating")
    return next((state for state in _STATES if state in states), "Running")


def _completions(job: JsonObject) -> str:
    spec = job["spec"]
    ratio = f"{job['status'].get('succeeded', 0)}/{spec.get('completions', 1)}"
    return f"{ratio} of {spec['parallelism']}" if "completions" not in spec and spec["parallelism"] > 1 else ratio


def _duration(job: JsonObject) -> str:
    start, end = job["status"].get("startTime"), job["status"].get("completionTime")
    if not start:
        return ""
    if not end or start.startswith("0000"):  # Python has no year 0.
        return elapsed(start)
    return human_duration((datetime.fromisoformat(end) - datetime.fromisoformat(start)).total_seconds())


class JobStrategy(WorkloadStrategy):
    """Defaults and validates Jobs.

    Unless ``manualSelector`` is set, the server generates the selector and its labels.
    """

    metadata_rules = CORE_METADATA_RULES
    group_annotations = (*GROUP_ANNOTATIONS, PARENT_ANNOTATION)
    default_propagation = ORPHAN
    table_columns = (
        NAME_COLUMN,
        column("Status", "The stage of its life cycle that the Job is in.", _state),
        column("Completions", "The number of pods that have succeeded and that must succeed.", _completions),
        column("Duration", "How long the Job has run.", _duration),
        AGE_COLUMN,
    )

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        super().set_defaults(obj)
        spec = obj["spec"]
        if "parallelism" not in spec:
            set_missing(spec, parallelism=1, completions=1)
        set_missing(
            spec,
            backoffLimit=MAX_INT32 if "backoffLimitPerIndex" in spec else 6,
            completionMode="NonIndexed",
            suspend=False,
            manualSelector=False,
            podReplacementPolicy="Failed" if "podFailurePolicy" in spec else "TerminatingOrFailed",
        )
        set_failure_policy_defaults(spec)
        _inherit_labels(obj)

    @override
    def prepare_for_create(self, obj: JsonObject) -> None:
        super().prepare_for_create(obj)
        spec = obj["spec"]
        if not spec["manualSelector"]:
            labels = spec["template"]["metadata"].setdefault("labels", {})
            set_missing(labels, **_generated_labels(obj))
            spec.setdefault("selector", {}).setdefault("matchLabels", {}).setdefault(_UID_LABEL, obj["metadata"]["uid"])

    @override
    def to_storage(self, obj: JsonObject) -> JsonObject:
        # A template may have no labels but the generated ones, which the Job inherits only after validation.
        labels = obj["metadata"].get("labels") or self.pod_template(obj)["metadata"].get("labels")
        return obj | {"metadata": obj["metadata"] | {"labels": dict(sorted(labels.items()))}} if labels else obj

    @override
    def validate_spec(self, obj: JsonObject, old: JsonObject | None) -> Iterator[FieldError]:
        spec = obj["spec"]
        spec_errors = list(_SPEC(spec, SPEC, self.spec_scope(old)))
        if old and self.kube.has(Feature.JOB_UPDATE_VALIDATED_ONCE):
            yield from spec_errors
            yield from validate_job_changes(obj, old, self.kube)
            yield from _validate_hostnames(obj)
            return
        if "selector" in spec and not spec["manualSelector"]:
            yield from _validate_generated_selector(obj, old, self.scope)
        yield from spec_errors
        yield from _validate_hostnames(obj)
        if old:
            yield from spec_errors  # kube-apiserver lists these causes twice.
            yield from validate_job_changes(obj, old, self.kube)

    @override
    def validate_status_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        return JobStatusUpdate(new, old, self.kube).validate()

    @override
    def spec_warnings(self, obj: JsonObject) -> Iterator[str]:
        return job_spec_warnings(obj["spec"], SPEC, self.kube)

    @override
    def deletion_warnings(self, options: DeleteOptions) -> Iterator[str]:
        if options.propagation is None and options.orphan_dependents is None:
            yield (
                "child pods are preserved by default when jobs are deleted; set propagationPolicy=Background to "
                "remove them or set propagationPolicy=Orphan to suppress this warning"
            )

    @override
    def selectable_fields(self) -> Mapping[str, FieldGetter]:
        return {"status.successful": lambda obj: str(obj["status"].get("succeeded", 0))}

    @override
    def unselectable_field_message(self, field: str) -> str:
        return f"field label {fmt.quote(field)} not supported for Job"


def _inherit_labels(job: JsonObject) -> None:
    """Give a Job that has no labels those of its pod template.

    Both then use the same dict, so that labels added to the template later, such as ``job-name``, appear on the Job
    too.
    """
    if labels := job["spec"]["template"]["metadata"].get("labels"):
        job["metadata"].setdefault("labels", labels)


def _generated_labels(job: JsonObject) -> dict[str, str]:
    name, uid = job["metadata"].get("name", ""), job["metadata"]["uid"]
    return {"controller-uid": uid, "job-name": name, _UID_LABEL: uid, "batch.kubernetes.io/job-name": name}


def _validate_generated_selector(job: JsonObject, old: JsonObject | None, scope: Scope) -> Iterator[FieldError]:
    spec, generated = job["spec"], _generated_labels(job)
    labels = spec["template"]["metadata"].get("labels", {})
    if old and _UID_LABEL not in old["spec"]["template"]["metadata"].get("labels", {}):
        # Jobs from before Kubernetes 1.27 have only the unprefixed labels.
        generated = {key: value for key, value in generated.items() if "/" not in key}
    for key, value in generated.items():
        path, detail = (TEMPLATE / "metadata" / "labels").key(key), f"must be '{value}'"
        if key not in labels:
            yield errors.required(path, detail)
        elif labels[key] != value:
            yield errors.invalid(path, error_value("map[string]string", labels, scope.kube), detail)
    if not (has_malformed_selector(spec, scope) or structured_selectors.matches(spec["selector"], generated)):
        yield invalid_selector(spec, SPEC, scope, "`selector` not auto-generated")


def _validate_hostnames(job: JsonObject) -> Iterator[FieldError]:
    """Reject an Indexed Job if its last pod's hostname, ``<job name>-<index>``, would not be a valid DNS label."""
    name, completions = job["metadata"].get("name", ""), job["spec"].get("completions", 0)
    hostname = f"{name}-{completions - 1}"
    if job["spec"]["completionMode"] == "Indexed" and completions > 0 and names.dns1123_label(hostname):
        yield errors.invalid(METADATA / "name", name, f"will not able to create pod with invalid DNS label: {hostname}")
