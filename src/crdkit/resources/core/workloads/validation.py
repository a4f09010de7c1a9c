"""Checks of the selectors, templates and replica counts of workloads."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final

from crdkit.meta import errors
from crdkit.meta.errors import FieldError
from crdkit.meta.paths import FieldPath
from crdkit.meta.selectors import structured_selectors
from crdkit.meta.types import JsonObject
from crdkit.meta.version import KubeVersion
from crdkit.resources.builtin.checks import SPEC, STATUS, enum_field, immutable, non_negative
from crdkit.resources.core.workloads.strategy import TEMPLATE
from crdkit.scheme.error_values import error_value

_SELECTOR: Final = SPEC / "selector"
_SELECTOR_TYPE: Final = "*meta.v1.LabelSelector"


def invalid_selector(spec: JsonObject, detail: str, kube: KubeVersion, path: FieldPath = SPEC) -> FieldError:
    """Return an "Invalid value" error with the message ``detail`` for a workload's ``spec.selector``."""
    return errors.invalid(path / "selector", error_value(_SELECTOR_TYPE, spec.get("selector"), kube), detail)


def has_malformed_selector(spec: JsonObject, kube: KubeVersion) -> bool:
    """Return whether a spec has a selector that cannot be evaluated."""
    return any(structured_selectors.validate(spec.get("selector") or {}, _SELECTOR, kube))


def validate_selector(spec: JsonObject, kube: KubeVersion) -> Iterator[FieldError]:
    """Validate that a spec has a well-formed selector."""
    if spec.get("selector") is None:
        yield errors.required(_SELECTOR)
    else:
        yield from structured_selectors.validate(spec["selector"], _SELECTOR, kube)


def validate_selector_not_empty(spec: JsonObject, kind: str, kube: KubeVersion) -> Iterator[FieldError]:
    """Validate that a selector does not select every pod. ``kind`` appears in the message."""
    if spec["selector"] == {}:
        yield invalid_selector(spec, f"empty selector is invalid for {kind}", kube)


def validate_selector_matches(spec: JsonObject, kube: KubeVersion) -> Iterator[FieldError]:
    """Yield an error if a workload's selector is missing or does not match the labels of its pod template.

    The caller must already have checked that the selector is not malformed.
    """
    selector, labels = spec.get("selector"), spec["template"]["metadata"].get("labels")
    if selector is None or not structured_selectors.matches(selector, labels or {}):
        value = error_value("map[string]string", labels, kube)
        yield errors.invalid(TEMPLATE / "metadata" / "labels", value, "`selector` does not match template `labels`")


def validate_selector_unchanged(new: JsonObject, old: JsonObject, kube: KubeVersion) -> Iterator[FieldError]:
    """Validate that an update keeps an object's selector."""
    return immutable(_SELECTOR_TYPE, new["spec"].get("selector"), old["spec"].get("selector"), _SELECTOR, kube)


def validate_long_running(spec: JsonObject, kind: str) -> Iterator[FieldError]:
    """Validate that the template's pods are always restarted and have no deadline. ``kind`` appears in the message."""
    pod_spec, path = spec["template"]["spec"], TEMPLATE / "spec"
    yield from enum_field(pod_spec, path, "restartPolicy", ["Always"])
    if "activeDeadlineSeconds" in pod_spec:
        yield errors.forbidden(path / "activeDeadlineSeconds", f"activeDeadlineSeconds in {kind} is not Supported")


def validate_replica_counts(
    status: JsonObject, subsets: Sequence[str], ready_label: str = "readyReplicas"
) -> Iterator[FieldError]:
    """Validate that the replica counts in a workload's status are consistent with each other.

    The fields named in ``subsets``, such as updatedReplicas, may not exceed ``replicas``. If availableReplicas
    exceeds readyReplicas, the error reads "cannot be greater than <ready_label>".
    """
    for name in subsets:
        if status.get(name, 0) > status.get("replicas", 0):
            yield errors.invalid(STATUS / name, status.get(name, 0), "cannot be greater than status.replicas")
    if (available := status.get("availableReplicas", 0)) > status.get("readyReplicas", 0):
        yield errors.invalid(STATUS / "availableReplicas", available, f"cannot be greater than {ready_label}")


def validate_replica_set_status(status: JsonObject) -> Iterator[FieldError]:
    """Validate the status of a ReplicaSet or ReplicationController."""
    subsets = ("fullyLabeledReplicas", "readyReplicas", "availableReplicas")
    yield from non_negative(status, STATUS, "replicas", *subsets, "observedGeneration", "terminatingReplicas")
    yield from validate_replica_counts(status, subsets)


def validate_collision_count(new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
    """Validate that an update neither lowers nor removes ``status.collisionCount``."""
    count, previous = new["status"].get("collisionCount"), old["status"].get("collisionCount")
    if previous is not None and (count is None or count < previous):
        yield errors.invalid(STATUS / "collisionCount", count or 0, "cannot be decremented")
