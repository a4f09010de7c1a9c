"""Defaults, validation, warnings and table columns for DaemonSets (apps/v1)."""

from collections.abc import Iterator
from typing import Final, override

from crdkit.apimachinery.gocompat import numeric
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.equality import semantic_equal
from crdkit.apimachinery.scheme.error_values import error_value
from crdkit.apiserver.registry.encoding.codec import ObjectDecodeError
from crdkit.apiserver.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, column
from crdkit.apiserver.resources.builtin.cells import labels_cell
from crdkit.apiserver.resources.builtin.checks import NON_NEGATIVE, non_negative
from crdkit.apiserver.resources.builtin.field_types.percentages import (
    INT_OR_STRING,
    is_zero,
    validate_at_most_100_percent,
    validate_count_or_percentage,
)
from crdkit.apiserver.resources.builtin.fields import set_missing
from crdkit.apiserver.resources.builtin.rules import Scope, all_of, struct
from crdkit.apiserver.resources.core.workloads import columns
from crdkit.apiserver.resources.core.workloads.strategy import WorkloadStrategy
from crdkit.apiserver.resources.core.workloads.validation import (
    MATCHING_SELECTOR,
    long_running,
    selector_not_empty,
    validate_pod_template,
)

_TEMPLATE_GENERATION: Final = "deprecated.daemonset.template.generation"
"""An annotation that the server maintains. It counts the changes of the pod template."""


def _node_selector(obj: JsonObject) -> str:
    labels = obj["spec"]["template"]["spec"].get("nodeSelector")
    return labels_cell(labels)


def _template_generation(obj: JsonObject) -> int:
    try:
        return numeric.atoi(obj["metadata"].get("annotations", {}).get(_TEMPLATE_GENERATION, "0"))
    except ValueError as error:
        raise ObjectDecodeError(str(error).replace("Atoi", "ParseInt", 1)) from error


def _set_template_generation(obj: JsonObject, generation: int) -> None:
    annotations = obj["metadata"].get("annotations", {}) | {_TEMPLATE_GENERATION: str(generation)}
    obj["metadata"]["annotations"] = dict(sorted(annotations.items()))


def _validate_strategy(strategy: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    if strategy["type"] == "RollingUpdate":
        yield from _ROLLING_UPDATE(strategy["rollingUpdate"], path / "rollingUpdate", scope)
    elif strategy["type"] != "OnDelete":
        value = error_value("apps.v1.DaemonSetUpdateStrategy", strategy, scope.kube)
        yield errors.not_supported(path, value, ["RollingUpdate", "OnDelete"])


def _validate_one_limit(limits: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    zeros = [is_zero(value) for value in limits.values()]
    if all(zeros):
        yield errors.required(path / "maxUnavailable", "cannot be 0 when maxSurge is 0")
    elif not any(zeros):
        value = error_value(INT_OR_STRING, limits["maxSurge"], scope.kube)
        yield errors.invalid(path / "maxSurge", value, "may not be set when maxUnavailable is non-zero")


_ROLLING_UPDATE: Final = all_of(
    struct(maxUnavailable=validate_count_or_percentage, maxSurge=validate_count_or_percentage),
    struct(maxUnavailable=validate_at_most_100_percent, maxSurge=validate_at_most_100_percent),
    _validate_one_limit,
)
_SPEC: Final = all_of(
    MATCHING_SELECTOR,
    struct(selector=selector_not_empty("daemonset")),
    validate_pod_template,
    long_running("DaemonSet"),
    struct(minReadySeconds=NON_NEGATIVE, updateStrategy=_validate_strategy, revisionHistoryLimit=NON_NEGATIVE),
)
_STATUS: Final = non_negative(
    "currentNumberScheduled",
    "numberMisscheduled",
    "desiredNumberScheduled",
    "numberReady",
    "observedGeneration",
    "updatedNumberScheduled",
    "numberAvailable",
    "numberUnavailable",
    "collisionCount",
)


class DaemonSetStrategy(WorkloadStrategy):
    """Defaults and validates DaemonSets, and defines their ``kubectl get`` columns."""

    warns_about_name = False
    immutable_paths = ("spec.selector",)
    spec_check = staticmethod(_SPEC)
    status_check = staticmethod(_STATUS)
    table_columns = (
        NAME_COLUMN,
        columns.count_column("Desired", "How many nodes should run the pod.", "status.desiredNumberScheduled"),
        columns.count_column("Current", "How many of them run it.", "status.currentNumberScheduled"),
        columns.count_column("Ready", "How many nodes have a ready pod.", "status.numberReady"),
        columns.count_column("Up-to-date", "How many nodes have an updated pod.", "status.updatedNumberScheduled"),
        columns.count_column("Available", "How many nodes have an available pod.", "status.numberAvailable"),
        column("Node Selector", "The labels that a node needs to run the pod.", _node_selector),
        AGE_COLUMN,
    )

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        super().set_defaults(obj)
        _set_template_generation(obj, _template_generation(obj))
        obj["spec"].setdefault("revisionHistoryLimit", 10)
        strategy = obj["spec"]["updateStrategy"]
        if strategy.setdefault("type", "RollingUpdate") == "RollingUpdate":
            set_missing(strategy.setdefault("rollingUpdate", {}), maxUnavailable=1)
        if "rollingUpdate" in strategy:
            set_missing(strategy["rollingUpdate"], maxUnavailable=0, maxSurge=0)

    @override
    def prepare_for_create(self, obj: JsonObject) -> None:
        super().prepare_for_create(obj)
        _set_template_generation(obj, max(_template_generation(obj), 1))

    @override
    def prepare_for_update(self, new: JsonObject, old: JsonObject) -> None:
        super().prepare_for_update(new, old)
        same = semantic_equal("core.v1.PodTemplateSpec", self.pod_template(new), self.pod_template(old), self.kube)
        _set_template_generation(new, min(_template_generation(old) + (not same), 2**63 - 1))

    @override
    def prepare_for_status_update(self, new: JsonObject, old: JsonObject) -> None:
        _set_template_generation(new, _template_generation(old))
