"""Defaults, validation, warnings and table columns for Deployments (apps/v1)."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from typing_extensions import override

from crdkit.meta import errors
from crdkit.meta.errors import FieldError
from crdkit.meta.types import JsonObject
from crdkit.meta.version import KubeVersion
from crdkit.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, build_table
from crdkit.registry.tables.table import Table
from crdkit.resources.apps.replica_set import validate_selector_and_template
from crdkit.resources.builtin.checks import SPEC, STATUS, non_negative
from crdkit.resources.builtin.field_types import percentages
from crdkit.resources.builtin.fields import set_missing
from crdkit.resources.builtin.strategy import StatusStrategy
from crdkit.resources.core.workloads import columns, validation
from crdkit.resources.core.workloads.strategy import WorkloadStrategy
from crdkit.scheme.error_values import error_value

_ROLLING_UPDATE: Final = SPEC / "strategy" / "rollingUpdate"


class DeploymentStrategy(WorkloadStrategy):
    """Defaults and validates Deployments, and defines their ``kubectl get`` columns."""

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
    def validate_spec(self, obj: JsonObject, old: JsonObject | None) -> Iterator[FieldError]:
        spec = obj["spec"]
        yield from non_negative(spec, SPEC, "replicas")
        yield from validate_selector_and_template(self, obj, old)
        yield from _validate_strategy(spec["strategy"], self.kube)
        yield from non_negative(spec, SPEC, "minReadySeconds", "revisionHistoryLimit", "progressDeadlineSeconds")
        if (deadline := spec["progressDeadlineSeconds"]) <= spec.get("minReadySeconds", 0):
            yield errors.invalid(SPEC / "progressDeadlineSeconds", deadline, "must be greater than minReadySeconds")
        if old:
            yield from validation.validate_selector_unchanged(obj, old, self.kube)

    @override
    def subresource_strategies(self) -> dict[str, StatusStrategy]:
        status = StatusStrategy(self)
        status.reset_fields += ("metadata.labels",)
        return {"status": status}

    @override
    def validate_status_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        status, subsets = new["status"], ("updatedReplicas", "readyReplicas", "availableReplicas")
        yield from non_negative(status, STATUS, "observedGeneration", "replicas", *subsets)
        yield from non_negative(status, STATUS, "unavailableReplicas", "terminatingReplicas", "collisionCount")
        yield from validation.validate_replica_counts(status, subsets)
        yield from validation.validate_collision_count(new, old)

    @override
    def table(self) -> Table:
        return build_table(
            NAME_COLUMN,
            columns.READY_COLUMN,
            columns.count_column("Up-to-date", "The number of updated pods.", "status.updatedReplicas", "string"),
            columns.count_column("Available", "The number of available pods.", "status.availableReplicas", "string"),
            AGE_COLUMN,
            *columns.container_columns(self.pod_template),
            columns.selector_column(self.scale_selector),
        )


def _validate_strategy(strategy: JsonObject, kube: KubeVersion) -> Iterator[FieldError]:
    if strategy["type"] == "RollingUpdate":
        yield from _validate_rolling_update(strategy["rollingUpdate"], kube)
    elif strategy["type"] != "Recreate":
        value = error_value("apps.v1.DeploymentStrategy", strategy, kube)
        yield errors.not_supported(SPEC / "strategy", value, ["Recreate", "RollingUpdate"])
    elif "rollingUpdate" in strategy:
        yield errors.forbidden(_ROLLING_UPDATE, "may not be specified when strategy `type` is 'Recreate'")


def _validate_rolling_update(limits: JsonObject, kube: KubeVersion) -> Iterator[FieldError]:
    for name in ("maxUnavailable", "maxSurge"):
        yield from percentages.validate(limits, _ROLLING_UPDATE, name, kube)
    if all(map(percentages.is_zero, limits.values())):
        yield percentages.invalid(limits, _ROLLING_UPDATE, "maxUnavailable", "may not be 0 when `maxSurge` is 0", kube)
    yield from percentages.validate_at_most_100(limits, _ROLLING_UPDATE, "maxUnavailable", kube)
