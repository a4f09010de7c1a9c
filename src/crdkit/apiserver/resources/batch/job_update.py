"""The changes that an update may make to the spec of a Job."""

from collections.abc import Iterator
from typing import Final

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import SPEC
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.equality import semantic_equal
from crdkit.apimachinery.scheme.error_values import error_value
from crdkit.apiserver.resources.batch.job_status import conditions_with
from crdkit.apiserver.resources.builtin.updates import immutable, immutable_fields
from crdkit.apiserver.resources.core.workloads.strategy import TEMPLATE

_TEMPLATE_TYPE: Final = "core.v1.PodTemplateSpec"
_JOB_TYPE: Final = "batch.v1.Job"
_IMMUTABLE: Final = ("completionMode", "podFailurePolicy", "backoffLimitPerIndex", "managedBy", "successPolicy")


def validate_job_changes(new: JsonObject, old: JsonObject, kube: KubeVersion) -> Iterator[FieldError]:
    """Yield an error for each field of a Job's spec that has changed but may not."""
    spec, old_spec = new["spec"], old["spec"]
    completions, path = spec.get("completions"), SPEC / "completions"
    if spec["completionMode"] != "Indexed":
        yield from immutable("*int32", completions, old_spec.get("completions"), path, kube)
    elif completions not in (None, old_spec.get("completions"), spec["parallelism"]):
        yield errors.invalid(path, completions, "can only be modified in tandem with spec.parallelism")
    yield from immutable_fields(_JOB_TYPE, new, old, kube, "spec.selector")
    yield from _validate_template_changes(spec["template"], old, kube)
    yield from immutable_fields(_JOB_TYPE, new, old, kube, *(f"spec.{name}" for name in _IMMUTABLE))


def _validate_template_changes(template: JsonObject, old: JsonObject, kube: KubeVersion) -> Iterator[FieldError]:
    old_template = old["spec"]["template"]
    if not _is_waiting(old, kube):
        yield from immutable(_TEMPLATE_TYPE, template, old_template, TEMPLATE, kube)
    elif not semantic_equal(_TEMPLATE_TYPE, _immutable_part(template, kube), _immutable_part(old_template, kube), kube):
        if kube.has(Feature.MUTABLE_SUSPENDED_JOBS):
            path, value = TEMPLATE / "spec", error_value("core.v1.PodSpec", template["spec"], kube)
        else:
            path, value = TEMPLATE, error_value(_TEMPLATE_TYPE, template, kube)
        yield errors.invalid(path, value, "field is immutable")


def _is_waiting(job: JsonObject, kube: KubeVersion) -> bool:
    """Return whether a Job is suspended and has no running pods, in which case parts of its template may change."""
    status = job["status"]
    if not job["spec"]["suspend"]:
        return False
    never_started = not status.get("startTime")
    if not kube.has(Feature.MUTABLE_SUSPENDED_JOBS):
        return never_started
    if status.get("active"):
        return False
    if "Suspended" in conditions_with(status):
        return True
    return never_started and not kube.has(Feature.JOB_CHANGES_NEED_CONDITION)


def _immutable_part(template: JsonObject, kube: KubeVersion) -> JsonObject:
    """Return a pod template without the fields that may change while its Job is suspended and has no pods."""
    spec = template["spec"] | dict.fromkeys(("nodeSelector", "tolerations", "schedulingGates"))
    spec["affinity"] = spec.get("affinity", {}) | {"nodeAffinity": None}
    if not kube.has(Feature.MUTABLE_SUSPENDED_JOBS):
        return {"metadata": template["metadata"] | dict.fromkeys(("labels", "annotations")), "spec": spec}
    for name in ("containers", "initContainers"):
        spec[name] = [container | {"resources": None} for container in spec.get(name) or ()]
    return {"spec": spec}
