"""Validation of an autoscaler's metrics and object references, in their autoscaling/v2 form."""

from collections.abc import Iterator
from typing import Final

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.resources.builtin.checks import DNS_LABEL, GREATER_THAN_0, PATH_SEGMENT, invalid_if, one_of
from crdkit.apiserver.resources.builtin.field_types.resource_lists import quantity, validate_container_resource_name
from crdkit.apiserver.resources.builtin.rules import Check, Required, Scope, all_of, not_empty, struct

SOURCES: Final = {
    "Object": "object",
    "External": "external",
    "Pods": "pods",
    "Resource": "resource",
    "ContainerResource": "containerResource",
}
"""The field that describes each type of metric."""


def cpu_metric(utilization: int) -> JsonObject:
    """Return an autoscaling/v2 MetricSpec that targets an average CPU utilization of ``utilization`` percent."""
    target = {"type": "Utilization", "averageUtilization": utilization}
    return {"type": "Resource", "resource": {"name": "cpu", "target": target}}


def validate_api_version(
    reference: JsonObject, path: FieldPath, scope: Scope, *, needs_group: bool = False
) -> Iterator[FieldError]:
    """Validate the apiVersion in an HPA's reference to another object. ``needs_group`` rejects a bare ``v1``."""
    if not scope.kube.has(Feature.HPA_VALIDATES_API_VERSION):
        return
    api_version = reference.get("apiVersion", "")
    group = api_version.rpartition("/")[0]
    if "/" in group:
        yield errors.invalid(path / "apiVersion", api_version, f"unexpected GroupVersion string: {api_version}")
    elif needs_group and not group:
        yield errors.invalid(path / "apiVersion", api_version, "apiVersion must specify API group")


def validate_metric(metric: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    """Validate one item of an HPA's ``spec.metrics``.

    Only the field that matches its type may be set, and that field is required: ``pods`` for ``type: Pods``.
    """
    if not metric["type"]:
        yield errors.required(path / "type", "must specify a metric source type")
    type_errors = list(_TYPE(metric["type"], path / "type", scope))
    yield from type_errors
    expected, present = SOURCES.get(metric["type"]), [name for name in SOURCES.values() if name in metric]
    for name in present[:1]:
        yield from _SOURCE_RULES[name](metric[name], path / name, scope)
    yield from type_errors  # kube-apiserver lists this cause twice.
    if expected and expected not in metric:
        yield errors.required(path / expected, "must populate information for the given metric source")
    if len(present) > 1:
        detail = "must populate the given metric source only"
        yield from (errors.forbidden(path / name, detail) for name in present if name != expected)


def _target(*fields: str, missing: str, both: str = "") -> Check:
    """Return a check that a MetricTarget is valid and sets one of ``fields``, such as ``averageValue``.

    ``missing`` is the error message for setting none of them. ``both`` is the message for setting two, which is
    allowed if ``both`` is empty.
    """

    def validate(target: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
        yield from _TARGET_VALUES(target, path, scope)
        count = sum(name in target for name in fields)
        if count == 0:
            yield errors.required(path / fields[0], missing)
        elif count > 1 and both:
            yield errors.forbidden(path / fields[1], both)

    return validate


REFERENCE: Final = struct(kind=Required(PATH_SEGMENT), name=Required(PATH_SEGMENT))
"""The check of the kind and name of a CrossVersionObjectReference."""
_TYPE: Final = one_of(*sorted(SOURCES))
_TARGET_QUANTITY: Final = invalid_if(lambda value: quantity(value).number <= 0, "must be positive", "resource.Quantity")
_TARGET_TYPE: Final = invalid_if(
    lambda name: name not in ("Utilization", "Value", "AverageValue"),
    "must be either Utilization, Value, or AverageValue",
)
_TARGET_VALUES: Final = struct(
    type=all_of(not_empty(detail="must specify a metric target type"), _TARGET_TYPE),
    value=_TARGET_QUANTITY,
    averageValue=_TARGET_QUANTITY,
    averageUtilization=GREATER_THAN_0,
)
_RESOURCE_TARGET: Final = _target(
    "averageUtilization",
    "averageValue",
    missing="must set either a target raw value or a target utilization",
    both="may not set both a target raw value and a target utilization",
)
_EXTERNAL_TARGET: Final = _target(
    "averageValue",
    "value",
    missing="must set either a target value for metric or a per-pod target",
    both="may not set both a target value for metric and a per-pod target",
)
_METRIC: Final = struct(name=Required(PATH_SEGMENT, detail="must specify a metric name"))
_SOURCE_RULES: Final = {
    "object": struct(
        describedObject=all_of(REFERENCE, validate_api_version),
        metric=_METRIC,
        target=_target("averageValue", "value", missing="must set either a target value or averageValue"),
    ),
    "external": struct(metric=_METRIC, target=_EXTERNAL_TARGET),
    "pods": struct(
        metric=_METRIC, target=_target("averageValue", missing="must specify a positive target averageValue")
    ),
    "resource": struct(name=Required(detail="must specify a resource name"), target=_RESOURCE_TARGET),
    "containerResource": struct(
        name=Required(validate_container_resource_name, detail="must specify a resource name"),
        container=Required(DNS_LABEL, detail="must specify a container"),
        target=_RESOURCE_TARGET,
    ),
}
