"""Validation and table columns for PodDisruptionBudgets (policy/v1)."""

from typing import Final

from crdkit.apimachinery.meta.validation import names
from crdkit.apiserver.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, TableColumn, column
from crdkit.apiserver.resources.builtin.checks import LABEL_SELECTOR, invalid_if, non_negative, one_of
from crdkit.apiserver.resources.builtin.field_types.conditions import validate_conditions
from crdkit.apiserver.resources.builtin.field_types.percentages import (
    validate_at_most_100_percent,
    validate_count_or_percentage,
)
from crdkit.apiserver.resources.builtin.rules import all_of, struct
from crdkit.apiserver.resources.builtin.strategy import BuiltinStrategy, MetadataRules
from crdkit.apiserver.resources.core.workloads.columns import count_column

_BOUND: Final = all_of(validate_count_or_percentage, validate_at_most_100_percent)
_SPEC: Final = all_of(
    invalid_if(
        lambda spec: "minAvailable" in spec and "maxUnavailable" in spec,
        "minAvailable and maxUnavailable cannot be both set",
        "policy.v1.PodDisruptionBudgetSpec",
    ),
    struct(
        minAvailable=_BOUND,
        maxUnavailable=_BOUND,
        selector=LABEL_SELECTOR,
        unhealthyPodEvictionPolicy=one_of("AlwaysAllow", "IfHealthyBudget"),
    ),
)
_STATUS: Final = all_of(
    struct(conditions=validate_conditions),
    non_negative("disruptionsAllowed", "currentHealthy", "desiredHealthy", "expectedPods"),
)


def _bound_column(name: str, description: str, field: str) -> TableColumn:
    return column(name, description, lambda obj: str(obj["spec"].get(field, "N/A")))


class PodDisruptionBudgetStrategy(BuiltinStrategy):
    """Validates PodDisruptionBudgets, and defines their ``kubectl get`` columns."""

    tracks_generation = True
    allow_unconditional_update = False
    metadata_rules = MetadataRules(update_checks=False)
    validate_name = staticmethod(names.path_segment)
    spec_check = staticmethod(_SPEC)
    status_check = staticmethod(_STATUS)
    table_columns = (
        NAME_COLUMN,
        _bound_column("Min Available", "How many pods must stay available.", "minAvailable"),
        _bound_column("Max Unavailable", "How many pods may be unavailable.", "maxUnavailable"),
        count_column("Allowed Disruptions", "How many pods may be evicted now.", "status.disruptionsAllowed"),
        AGE_COLUMN,
    )
