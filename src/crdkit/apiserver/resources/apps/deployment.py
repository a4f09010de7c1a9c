"""Defaults, validation, warnings and table columns for Deployments (apps/v1)."""

from collections.abc import Iterator
from typing import Final, override

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.error_values import error_value
from crdkit.apiserver.registry.tables.builder import AGE_COLUMN, NAME_COLUMN
from crdkit.apiserver.resources.apps.replica_set import SELECTOR_AND_TEMPLATE
from crdkit.apiserver.resources.builtin.checks import non_negative
from crdkit.apiserver.resources.builtin.field_types.percentages import (
    INT_OR_STRING,
    is_zero,
    validate_at_most_100_percent,
    validate_count_or_percentage,
)
from crdkit.apiserver.resources.builtin.fields import set_missing
from crdkit.apiserver.resources.builtin.rules import Scope, all_of, struct
from crdkit.apiserver.resources.builtin.strategy import StatusStrategy
from crdkit.apiserver.resources.core.workloads import columns
from crdkit.apiserver.resources.core.workloads.pod_groups import GROUP_ANNOTATIONS
from crdkit.apiserver.resources.core.workloads.strategy import WorkloadStrategy
from crdkit.apiserver.resources.core.workloads.validation import replica_counts


def _validate_strategy(strategy: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    if strategy["type"] == "RollingUpdate":
        yield from _ROLLING_UPDATE(strategy["rollingUpdate"], path / "rollingUpdate", scope)
    elif strategy["type"] != "Recreate":
        value = error_value("apps.v1.DeploymentStrategy", strategy, scope.kube)
        yield errors.not_supported(path, value, ["Recreate", "RollingUpdate"])
    elif "rollingUpdate" in strategy:
        yield errors.forbidden(path / "rollingUpdate", "may not be specified when strategy `type` is 'Recreate'")


def _validate_max_unavailable(limits: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    if all(map(is_zero, limits.values())):
        value = error_value(INT_OR_STRING, limits["maxUnavailable"], scope.kube)
        yield errors.invalid(path / "maxUnavailable", value, "may not be 0 when `maxSurge` is 0")
    yield from validate_at_most_100_percent(limits["maxUnavailable"], path / "maxUnavailable", scope)


def _validate_deadline(spec: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    if (deadline := spec["progressDeadlineSeconds"]) <= spec.get("minReadySeconds", 0):
        yield errors.invalid(path / "progressDeadlineSeconds", deadline, "must be greater than minReadySeconds")


_ROLLING_UPDATE: Final = struct(
    _validate_max_unavailable, maxUnavailable=validate_count_or_percentage, maxSurge=validate_count_or_percentage
)
_SPEC: Final = all_of(
    non_negative("replicas"),
    SELECTOR_AND_TEMPLATE,
    struct(strategy=_validate_strategy),
    non_negative("minReadySeconds", "revisionHistoryLimit", "progressDeadlineSeconds"),
    _validate_deadline,
)
_SUBSETS: Final = ("updatedReplicas", "readyReplicas", "availableReplicas")
_STATUS: Final = all_of(
    non_negative("observedGeneration", "replicas", *_SUBSETS),
    non_negative("unavailableReplicas", "terminatingReplicas", "collisionCount"),
    replica_counts(*_SUBSETS),
)


class DeploymentStrategy(WorkloadStrategy):
    """Defaults and validates Deployments, and defines their ``kubectl get`` columns."""

    group_annotations = GROUP_ANNOTATIONS
    immutable_paths = ("spec.selector",)
    spec_check = staticmethod(_SPEC)
    status_check = staticmethod(_STATUS)
    table_columns = (
        NAME_COLUMN,
        columns.READY_COLUMN,
        columns.count_column("Up-to-date", "The number of updated pods.", "status.updatedReplicas", "string"),
        columns.count_column("Available", "The number of available pods.", "status.availableReplicas", "string"),
        AGE_COLUMN,
    )

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        super().set_defaults(obj)
        set_missing(obj["spec"], replicas=1, revisionHistoryLimit=10, progressDeadlineSeconds=600)
        strategy = obj["spec"]["strategy"]
        if strategy.setdefault("type", "RollingUpdate") == "RollingUpdate":
            set_missing(strategy.setdefault("rollingUpdate", {}), maxUnavailable="25%", maxSurge="25%")

    @override
    def changes_generation(self, new: JsonObject, old: JsonObject) -> bool:
        # Annotations count because the controller copies them to ReplicaSets.
        annotated = new["metadata"].get("annotations") != old["metadata"].get("annotations")
        return annotated or super().changes_generation(new, old)

    @override
    def subresource_strategies(self) -> dict[str, StatusStrategy]:
        status = StatusStrategy(self)
        status.reset_fields += ("metadata.labels",)
        return {"status": status}
