"""Defaults, validation and table columns for LimitRanges (core/v1)."""

from collections.abc import Iterator, Mapping
from typing import Final, override

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import SPEC, FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.resources.builtin.checks import QUALIFIED_NAME, invalid_if
from crdkit.apiserver.resources.builtin.field_types.resource_lists import (
    can_overcommit,
    divide,
    is_limit_only,
    milli_value,
    quantity_struct,
    round_up,
    validate_container_resource_name,
    validate_resource_name,
)
from crdkit.apiserver.resources.builtin.rules import Scope, first_failure, repeated
from crdkit.apiserver.resources.builtin.strategy import CORE_METADATA_RULES, BuiltinStrategy

_RATIO: Final = "maxLimitRequestRatio"
_DEFAULTS: Final = ("default", "defaultRequest")
_SECTIONS: Final = ("max", "min", *_DEFAULTS, _RATIO)
_ORDER: Final = (
    ("min", "max", "min", "min value {} is greater than max value {}"),
    ("min", "defaultRequest", "defaultRequest", "min value {} is greater than default request value {}"),
    ("defaultRequest", "max", "defaultRequest", "default request value {} is greater than max value {}"),
    ("defaultRequest", "default", "defaultRequest", "default request value {} is greater than default limit value {}"),
    ("min", "default", "min", "min value {} is greater than default value {}"),
    ("default", "max", "max", "default value {} is greater than max value {}"),
)
"""Pairs of fields of which the first may not exceed the second, the field whose value is shown, and the message."""


class LimitRangeStrategy(BuiltinStrategy):
    """Defaults and validates LimitRanges, and defines their ``kubectl get`` columns."""

    allow_create_on_update = True
    metadata_rules = CORE_METADATA_RULES._replace(update_checks=False)
    always_keeps_empty_values = True

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        for limit in obj["spec"]["limits"] or ():
            for section in _SECTIONS:
                round_up(limit.get(section))
            if limit["type"] == "Container":
                for target, source in (("default", "max"), ("defaultRequest", "default"), ("defaultRequest", "min")):
                    if limit.get(source):
                        limit[target] = limit[source] | limit.get(target, {})

    @override
    def validate_object(self, obj: JsonObject) -> Iterator[FieldError]:
        limits = obj["spec"]["limits"] or []
        duplicates = dict(repeated(limit["type"] for limit in limits))
        for index, limit in enumerate(limits):
            path = (SPEC / "limits").index(index)
            yield from _TYPE(limit["type"], path / "type", self.scope)
            if index in duplicates:
                yield errors.duplicate(path / "type", limit["type"])
            yield from _validate_limit(limit, path, self.scope)


def _validate_limit(limit: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    is_compute = limit["type"] in ("Pod", "Container")
    validate_name = validate_container_resource_name if is_compute else validate_resource_name
    by_resource: dict[str, dict[str, str]] = {}
    for section in filter(limit.get, _SECTIONS):
        if limit["type"] == "Pod" and section in _DEFAULTS:
            yield errors.forbidden(path / section, "may not be specified when `type` is 'Pod'")
            continue
        for name, value in limit[section].items():
            if is_limit_only(name, scope.kube):
                detail = f"{name} may only be specified in pod and container limits, not in a LimitRange"
                yield errors.forbidden((path / section).key(name), detail)
            else:
                yield from validate_name(name, (path / section).key(name), scope)
            by_resource.setdefault(name, {})[section] = value
    if limit["type"] == "PersistentVolumeClaim" and {"min", "max"}.isdisjoint(by_resource.get("storage", ())):
        detail = "either minimum or maximum storage value is required, but neither was provided"
        yield errors.required(path / "limits", detail)
    for name, bounds in by_resource.items():
        for section, value, detail in _contradictions(name, bounds):
            yield errors.invalid((path / section).key(name), quantity_struct(value), detail)


def _contradictions(name: str, bounds: Mapping[str, str]) -> Iterator[tuple[str, str, str]]:
    """Find inconsistent LimitRange values for the resource ``name``, such as a minimum above the maximum.

    ``bounds`` looks like ``{"min": "1", "max": "2"}``. Yields the field to report, the value to show and the
    message.
    """
    milli = {section: milli_value(value) for section, value in bounds.items()}
    for low, high, shown, detail in _ORDER:
        if low in milli and high in milli and milli[low] > milli[high]:
            section = next(field for field in ("defaultRequest", "default", "min") if field in (low, high))
            yield section, bounds[shown], detail.format(bounds[low], bounds[high])
    if ratio := bounds.get(_RATIO):
        if milli[_RATIO] < milli_value("1"):
            yield _RATIO, ratio, f"ratio {ratio} is less than 1"
        if (
            milli.get("min")
            and "max" in milli
            and divide(ratio, "1") > (widest := divide(bounds["max"], bounds["min"]))
        ):
            yield _RATIO, ratio, f"ratio {ratio} is greater than max/min = {widest:f}"
    default, request = map(bounds.get, _DEFAULTS)
    if default and request and not can_overcommit(name) and milli["default"] != milli["defaultRequest"]:
        yield (
            "defaultRequest",
            request,
            f"default value {default} must equal to defaultRequest value {request} in {name}",
        )


_TYPE: Final = first_failure(
    QUALIFIED_NAME,
    invalid_if(
        lambda name: "/" not in name and name not in ("Pod", "Container", "PersistentVolumeClaim"),
        "must be a standard limit type or fully qualified",
    ),
)
