"""Validation of an autoscaler's metrics and object references, in their autoscaling/v2 form."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import Final, NamedTuple

from crdkit.meta import errors
from crdkit.meta.errors import FieldError
from crdkit.meta.features import Feature
from crdkit.meta.paths import FieldPath
from crdkit.meta.quantity import parse_quantity
from crdkit.meta.types import JsonObject
from crdkit.meta.validation import names
from crdkit.meta.version import KubeVersion
from crdkit.resources.builtin.checks import enum_field
from crdkit.resources.builtin.field_types.resource_lists import validate_container_resource_name
from crdkit.scheme.error_values import error_value

SOURCES: Final = {
    "Object": "object",
    "External": "external",
    "Pods": "pods",
    "Resource": "resource",
    "ContainerResource": "containerResource",
}
"""The field that describes each type of metric."""


class _TargetRule(NamedTuple):
    """Says that one type of HPA metric must set one of ``fields``, such as ``averageValue``, in its ``target``.

    ``missing`` is the ``(field, message)`` to report if none is set. ``both`` is the one to report if two are set,
    or None if that is allowed.
    """

    fields: tuple[str, ...]
    missing: tuple[str, str]
    both: tuple[str, str] | None = None


_RESOURCE_TARGET: Final = _TargetRule(
    ("averageUtilization", "averageValue"),
    ("averageUtilization", "must set either a target raw value or a target utilization"),
    ("averageValue", "may not set both a target raw value and a target utilization"),
)
_TARGET_RULES: Final = {
    "object": _TargetRule(
        ("value", "averageValue"), ("averageValue", "must set either a target value or averageValue")
    ),
    "external": _TargetRule(
        ("value", "averageValue"),
        ("averageValue", "must set either a target value for metric or a per-pod target"),
        ("value", "may not set both a target value for metric and a per-pod target"),
    ),
    "pods": _TargetRule(("averageValue",), ("averageValue", "must specify a positive target averageValue")),
    "resource": _RESOURCE_TARGET,
    "containerResource": _RESOURCE_TARGET,
}


def cpu_metric(utilization: int) -> JsonObject:
    """Return an autoscaling/v2 MetricSpec that targets an average CPU utilization of ``utilization`` percent."""
    target = {"type": "Utilization", "averageUtilization": utilization}
    return {"type": "Resource", "resource": {"name": "cpu", "target": target}}


def validate_reference(reference: JsonObject, path: FieldPath) -> Iterator[FieldError]:
    """Validate the kind and name of a CrossVersionObjectReference."""
    for name in ("kind", "name"):
        yield from _validate_name(reference[name], path / name, names.path_segment)


def validate_api_version(
    reference: JsonObject, path: FieldPath, kube: KubeVersion, *, needs_group: bool = False
) -> Iterator[FieldError]:
    """Validate the apiVersion in an HPA's reference to another object. ``needs_group`` rejects a bare ``v1``."""
    if not kube.has(Feature.HPA_VALIDATES_API_VERSION):
        return
    api_version = reference.get("apiVersion", "")
    group = api_version.rpartition("/")[0]
    if "/" in group:
        yield errors.invalid(path / "apiVersion", api_version, f"unexpected GroupVersion string: {api_version}")
    elif needs_group and not group:
        yield errors.invalid(path / "apiVersion", api_version, "apiVersion must specify API group")


def validate_metric(metric: JsonObject, path: FieldPath, kube: KubeVersion) -> Iterator[FieldError]:
    """Validate one item of an HPA's ``spec.metrics``.

    Only the field that matches its type may be set, and that field is required: ``pods`` for ``type: Pods``.
    """
    if not metric["type"]:
        yield errors.required(path / "type", "must specify a metric source type")
    type_errors = list(enum_field(metric, path, "type", sorted(SOURCES)))
    yield from type_errors
    expected, present = SOURCES.get(metric["type"]), [name for name in SOURCES.values() if name in metric]
    for name in present[:1]:
        yield from _validate_subject(metric[name], path / name, kube)
        yield from _validate_target_values(metric[name]["target"], path / name / "target", kube)
        yield from _validate_target_choice(metric[name]["target"], path / name / "target", _TARGET_RULES[name])
    yield from type_errors  # kube-apiserver lists this cause twice.
    if expected and expected not in metric:
        yield errors.required(path / expected, "must populate information for the given metric source")
    if len(present) > 1:
        detail = "must populate the given metric source only"
        yield from (errors.forbidden(path / name, detail) for name in present if name != expected)


def _validate_subject(source: JsonObject, path: FieldPath, kube: KubeVersion) -> Iterator[FieldError]:
    """Validate the fields of an HPA metric that say what is measured: the object, metric, resource or container."""
    if reference := source.get("describedObject"):
        yield from validate_reference(reference, path / "describedObject")
        yield from validate_api_version(reference, path / "describedObject", kube)
    if metric := source.get("metric"):
        detail = "must specify a metric name"
        yield from _validate_name(metric["name"], path / "metric" / "name", names.path_segment, detail)
    elif not source["name"]:
        yield errors.required(path / "name", "must specify a resource name")
    elif "container" in source:
        yield from validate_container_resource_name(source["name"], path / "name", kube)
    if "container" in source:
        detail = "must specify a container"
        yield from _validate_name(source["container"], path / "container", names.dns1123_label, detail)


def _validate_name(
    name: str, path: FieldPath, check: Callable[[str], list[str]], missing: str = ""
) -> list[FieldError]:
    return [errors.invalid(path, name, detail) for detail in check(name)] if name else [errors.required(path, missing)]


def _validate_target_values(target: JsonObject, path: FieldPath, kube: KubeVersion) -> Iterator[FieldError]:
    if not target["type"]:
        yield errors.required(path / "type", "must specify a metric target type")
    if target["type"] not in ("Utilization", "Value", "AverageValue"):
        yield errors.invalid(path / "type", target["type"], "must be either Utilization, Value, or AverageValue")
    for name in ("value", "averageValue"):
        if name in target and parse_quantity(target[name]).sign() <= 0:
            yield errors.invalid(path / name, error_value("resource.Quantity", target[name], kube), "must be positive")
    if (utilization := target.get("averageUtilization", 1)) <= 0:
        yield errors.invalid(path / "averageUtilization", utilization, "must be greater than 0")


def _validate_target_choice(target: JsonObject, path: FieldPath, rule: _TargetRule) -> Iterator[FieldError]:
    count = sum(name in target for name in rule.fields)
    if count == 0:
        name, detail = rule.missing
        yield errors.required(path / name, detail)
    elif count > 1 and rule.both:
        name, detail = rule.both
        yield errors.forbidden(path / name, detail)
