"""Defaults, validation and table columns for LimitRanges (core/v1)."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Final

from typing_extensions import override

from crdkit.meta import errors
from crdkit.meta.errors import FieldError
from crdkit.meta.paths import FieldPath
from crdkit.meta.types import JsonObject
from crdkit.meta.validation import names
from crdkit.meta.version import KubeVersion
from crdkit.registry.tables.builder import CREATED_AT_COLUMN, NAME_COLUMN, build_table
from crdkit.registry.tables.table import Table
from crdkit.resources.builtin import rules
from crdkit.resources.builtin.checks import SPEC
from crdkit.resources.builtin.field_types.resource_lists import (
    can_overcommit,
    divide,
    milli_value,
    quantity_struct,
    round_up,
    validate_container_resource_name,
    validate_resource_name,
)
from crdkit.resources.builtin.strategy import CORE_METADATA_RULES, BuiltinStrategy

_RATIO: Final = "maxLimitRequestRatio"
_DEFAULTS: Final = ("default", "defaultRequest")
_SECTIONS: Final = ("max", "min", *_DEFAULTS, _RATIO)
_ORDER: Final = (
    ("min", "max", "min", "min", "min value {} is greater than max value {}"),
    (
        "min",
        "defaultRequest",
        "defaultRequest",
        "defaultRequest",
        "min value {} is greater than default request value {}",
    ),
    (
        "defaultRequest",
        "max",
        "defaultRequest",
        "defaultRequest",
        "default request value {} is greater than max value {}",
    ),
    (
        "defaultRequest",
        "default",
        "defaultRequest",
        "defaultRequest",
        "default request value {} is greater than default limit value {}",
    ),
    ("min", "default", "default", "min", "min value {} is greater than default value {}"),
    ("default", "max", "default", "max", "default value {} is greater than max value {}"),
)
"""Pairs of fields of which the first may not exceed the second.

Each pair is followed by the field at which the error is reported, the field whose value it shows, and its message.
"""


class LimitRangeStrategy(BuiltinStrategy):
    """Defaults and validates LimitRanges, and defines their ``kubectl get`` columns."""

    allow_create_on_update = True
    metadata_rules = CORE_METADATA_RULES._replace(update_checks=False)

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        for limit in obj["spec"]["limits"] or ():
            for section in _SECTIONS:
                round_up(limit.get(section))
            if limit["type"] == "Container":
                for target, source in (("default", "max"), ("defaultRequest", "default"), ("defaultRequest", "min")):
                    if source in limit:
                        limit[target] = limit[source] | limit.get(target, {})

    @override
    def validate_object(self, obj: JsonObject) -> Iterator[FieldError]:
        limits = obj["spec"]["limits"] or []
        duplicates = dict(rules.repeated(limit["type"] for limit in limits))
        for index, limit in enumerate(limits):
            path = (SPEC / "limits").index(index)
            yield from _validate_type(limit["type"], path / "type", self.kube)
            if index in duplicates:
                yield errors.duplicate(path / "type", limit["type"])
            yield from _validate_limit(limit, path, self.kube)

    @override
    def table(self) -> Table:
        return build_table(NAME_COLUMN, CREATED_AT_COLUMN)


def _validate_type(name: str, path: FieldPath, kube: KubeVersion) -> Iterator[FieldError]:
    if messages := names.label_key(name, kube):
        yield from (errors.invalid(path, name, message) for message in messages)
    elif "/" not in name and name not in ("Pod", "Container", "PersistentVolumeClaim"):
        yield errors.invalid(path, name, "must be a standard limit type or fully qualified")


def _validate_limit(limit: JsonObject, path: FieldPath, kube: KubeVersion) -> Iterator[FieldError]:
    is_compute = limit["type"] in ("Pod", "Container")
    validate_name = validate_container_resource_name if is_compute else validate_resource_name
    by_resource: dict[str, dict[str, str]] = {}
    for section in filter(limit.get, _SECTIONS):
        if limit["type"] == "Pod" and section in _DEFAULTS:
            yield errors.forbidden(path / section, "may not be specified when `type` is 'Pod'")
            continue
        for name, value in limit[section].items():
            yield from validate_name(name, (path / section).key(name), kube)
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
    for low, high, section, shown, detail in _ORDER:
        if low in milli and high in milli and milli[low] > milli[high]:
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
