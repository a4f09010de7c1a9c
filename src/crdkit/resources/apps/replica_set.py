"""Defaults, validation, warnings and table columns for ReplicaSets (apps/v1)."""

from __future__ import annotations

from collections.abc import Iterator

from typing_extensions import override

from crdkit.meta.errors import FieldError
from crdkit.meta.types import JsonObject
from crdkit.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, build_table
from crdkit.registry.tables.table import Table
from crdkit.resources.builtin.checks import SPEC, non_negative
from crdkit.resources.core.workloads import columns, validation
from crdkit.resources.core.workloads.strategy import WorkloadStrategy


class ReplicaSetStrategy(WorkloadStrategy):
    """Defaults and validates ReplicaSets, and defines their ``kubectl get`` columns."""

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        super().set_defaults(obj)
        obj["spec"].setdefault("replicas", 1)

    @override
    def validate_spec(self, obj: JsonObject, old: JsonObject | None) -> Iterator[FieldError]:
        yield from non_negative(obj["spec"], SPEC, "replicas", "minReadySeconds")
        yield from validate_selector_and_template(self, obj, old)
        if old:
            yield from validation.validate_selector_unchanged(obj, old, self.kube)

    @override
    def validate_status_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        return validation.validate_replica_set_status(new["status"])

    @override
    def table(self) -> Table:
        return build_table(
            NAME_COLUMN,
            *columns.REPLICA_COLUMNS,
            AGE_COLUMN,
            *columns.container_columns(self.pod_template),
            columns.selector_column(self.scale_selector),
        )


def validate_selector_and_template(
    strategy: WorkloadStrategy, obj: JsonObject, old: JsonObject | None
) -> Iterator[FieldError]:
    """Validate the selector and pod template of a ReplicaSet or Deployment, and that they match each other."""
    spec, kube = obj["spec"], strategy.kube
    yield from validation.validate_selector(spec, kube)
    yield from validation.validate_selector_not_empty(spec, "deployment", kube)
    if validation.has_malformed_selector(spec, kube):
        yield validation.invalid_selector(spec, "invalid label selector", kube)
        return
    yield from validation.validate_selector_matches(spec, kube)
    yield from strategy.validate_pod_template(obj, old)
    yield from validation.validate_long_running(spec, "ReplicaSet")
