"""Checks of the selectors, templates and replica counts of workloads."""

from collections.abc import Iterator
from typing import Final

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import ROOT, STATUS, FieldPath
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.selectors import structured_selectors
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.error_values import error_value
from crdkit.apiserver.resources.builtin.checks import LABEL_SELECTOR, invalid_if, non_negative, one_of
from crdkit.apiserver.resources.builtin.rules import Check, Scope, SpecScope, all_of, first_failure, forbid, struct
from crdkit.apiserver.resources.core.pod.template import validate_template

_SELECTOR_TYPE: Final = "*meta.v1.LabelSelector"


@record(frozen=False)
class WorkloadScope(SpecScope):
    """The context of the checks of a workload's spec, including whether the cluster allows privileged containers."""

    allow_privileged: bool


def validate_pod_template(spec: JsonObject, path: FieldPath, scope: WorkloadScope) -> list[FieldError]:
    """Validate the pod template in a workload's spec by the rules that all workloads share."""
    template, old = spec["template"], scope.old_spec.get("template")
    return validate_template(template, path / "template", scope.kube, old, allow_privileged=scope.allow_privileged)


def invalid_selector(spec: JsonObject, path: FieldPath, scope: Scope, detail: str) -> FieldError:
    """Return an "Invalid value" error with the message ``detail`` for the selector in a workload's spec."""
    return errors.invalid(path / "selector", error_value(_SELECTOR_TYPE, spec.get("selector"), scope.kube), detail)


def has_malformed_selector(spec: JsonObject, scope: Scope) -> bool:
    """Return whether a spec has a selector that cannot be evaluated."""
    return any(LABEL_SELECTOR(spec.get("selector") or {}, ROOT, scope))


def selector_not_empty(kind: str) -> Check:
    """Return a check that a label selector does not select every pod. ``kind`` appears in the message."""
    return invalid_if(lambda selector: not selector, f"empty selector is invalid for {kind}", _SELECTOR_TYPE)


def validate_selector_matches(spec: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    """Yield an error if a workload's selector is missing or does not match the labels of its pod template.

    The caller must already have checked that the selector is not malformed.
    """
    selector, labels = spec.get("selector"), spec["template"]["metadata"].get("labels")
    if selector is None or not structured_selectors.matches(selector, labels or {}):
        value = error_value("map[string]string", labels, scope.kube)
        yield errors.invalid(
            path / "template" / "metadata" / "labels", value, "`selector` does not match template `labels`"
        )


def required_selector(kind: str, *checks: Check, malformed: str) -> Check:
    """Return a check that a workload's spec has a non-empty selector that matches its pod template.

    ``checks`` are further checks of the spec. An invalid selector skips them and is reported with the message
    ``malformed``. ``kind`` appears in the message for an empty selector.
    """
    remaining = all_of(struct(selector=selector_not_empty(kind)), validate_selector_matches, *checks)

    def validate(spec: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
        if spec["selector"] is None:
            yield errors.required(path / "selector")
        if field_errors := list(LABEL_SELECTOR(spec["selector"] or {}, path / "selector", scope)):
            yield from field_errors
            yield invalid_selector(spec, path, scope, malformed)
        else:
            yield from remaining(spec, path, scope)

    return validate


def long_running(kind: str) -> Check:
    """Return a check that a spec's pods are always restarted and have no deadline. ``kind`` appears in the message."""
    pod_spec = struct(
        forbid("activeDeadlineSeconds", detail=f"activeDeadlineSeconds in {kind} is not Supported"),
        restartPolicy=one_of("Always"),
    )
    return lambda spec, path, scope: pod_spec(spec["template"]["spec"], path / "template" / "spec", scope)


def replica_counts(*subsets: str, ready_label: str = "readyReplicas") -> Check:
    """Return a check that the replica counts in a workload's status are consistent with each other.

    The fields named in ``subsets``, such as updatedReplicas, may not exceed ``replicas``. If availableReplicas
    exceeds readyReplicas, the error reads "cannot be greater than <ready_label>".
    """

    def validate(status: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
        for name in subsets:
            if status.get(name, 0) > status.get("replicas", 0):
                yield errors.invalid(path / name, status.get(name, 0), "cannot be greater than status.replicas")
        if (available := status.get("availableReplicas", 0)) > status.get("readyReplicas", 0):
            yield errors.invalid(path / "availableReplicas", available, f"cannot be greater than {ready_label}")

    return validate


def validate_collision_count(new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
    """Validate that an update neither lowers nor removes ``status.collisionCount``."""
    count, previous = new["status"].get("collisionCount"), old["status"].get("collisionCount")
    if previous is not None and (count is None or count < previous):
        yield errors.invalid(STATUS / "collisionCount", count or 0, "cannot be decremented")


MATCHING_SELECTOR: Final = first_failure(struct(selector=LABEL_SELECTOR), validate_selector_matches)
_SUBSETS: Final = ("fullyLabeledReplicas", "readyReplicas", "availableReplicas")
REPLICA_SET_STATUS: Final = all_of(
    non_negative("replicas", *_SUBSETS, "observedGeneration", "terminatingReplicas"), replica_counts(*_SUBSETS)
)
"""The check of the status of a ReplicaSet or ReplicationController."""
