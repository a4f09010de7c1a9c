"""Validation and table columns for PodDisruptionBudgets (policy/v1)."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from typing_extensions import override

from crdkit.meta import errors
from crdkit.meta.errors import FieldError
from crdkit.meta.selectors import structured_selectors
from crdkit.meta.types import JsonObject
from crdkit.meta.validation import names
from crdkit.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, TableColumn, build_table, column
from crdkit.registry.tables.table import Table
from crdkit.resources.builtin.checks import SPEC, STATUS, enum_field, non_negative
from crdkit.resources.builtin.field_types import percentages
from crdkit.resources.builtin.field_types.conditions import validate_conditions
from crdkit.resources.builtin.strategy import BuiltinStrategy, MetadataRules
from crdkit.resources.core.workloads.columns import count_column
from crdkit.scheme.error_values import error_value

_BOUNDS: Final = ("minAvailable", "maxUnavailable")


class PodDisruptionBudgetStrategy(BuiltinStrategy):
    """Validates PodDisruptionBudgets, and defines their ``kubectl get`` columns."""

    tracks_generation = True
    allow_unconditional_update = False
    metadata_rules = MetadataRules(update_checks=False)

    @override
    def validate_name(self, name: str) -> list[str]:
        return names.path_segment(name)

    @override
    def validate_object(self, obj: JsonObject) -> Iterator[FieldError]:
        spec = obj["spec"]
        if all(name in spec for name in _BOUNDS):
            value = error_value("policy.v1.PodDisruptionBudgetSpec", spec, self.kube)
            yield errors.invalid(SPEC, value, "minAvailable and maxUnavailable cannot be both set")
        for name in _BOUNDS:
            yield from percentages.validate(spec, SPEC, name, self.kube)
            yield from percentages.validate_at_most_100(spec, SPEC, name, self.kube)
        yield from structured_selectors.validate(spec.get("selector", {}), SPEC / "selector", self.kube)
        yield from enum_field(spec, SPEC, "unhealthyPodEvictionPolicy", ["AlwaysAllow", "IfHealthyBudget"])

    @override
    def validate_status_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        status = new["status"]
        yield from validate_conditions(status.get("conditions", []), STATUS / "conditions", self.kube)
        yield from non_negative(
            status, STATUS, "disruptionsAllowed", "currentHealthy", "desiredHealthy", "expectedPods"
        )

    @override
    def table(self) -> Table:
        return build_table(
            NAME_COLUMN,
            _bound_column("Min Available", "How many pods must stay available.", "minAvailable"),
            _bound_column("Max Unavailable", "How many pods may be unavailable.", "maxUnavailable"),
            count_column("Allowed Disruptions", "How many pods may be evicted now.", "status.disruptionsAllowed"),
            AGE_COLUMN,
        )


def _bound_column(name: str, description: str, field: str) -> TableColumn:
    return column(name, description, lambda obj: str(obj["spec"].get(field, "N/A")))
