"""Validation and table columns for Leases (coordination.k8s.io/v1)."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from typing_extensions import override

from crdkit.meta import errors
from crdkit.meta.errors import FieldError
from crdkit.meta.types import JsonObject
from crdkit.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, build_table, column
from crdkit.registry.tables.table import Table
from crdkit.resources.builtin.fields import string_field
from crdkit.resources.builtin.strategy import BuiltinStrategy

_HOLDER_DESCRIPTION: Final = (
    "holderIdentity contains the identity of the holder of a current lease. If Coordinated Leader Election is used, "
    "the holder identity must be equal to the elected LeaseCandidate.metadata.name field."
)


class LeaseStrategy(BuiltinStrategy):
    """Validates Leases. The fields of coordinated leader election, which is disabled by default, are dropped."""

    allow_create_on_update = True
    allow_unconditional_update = False

    @override
    def prepare_for_create(self, obj: JsonObject) -> None:
        obj["spec"].pop("strategy", None)
        obj["spec"].pop("preferredHolder", None)

    @override
    def prepare_for_update(self, new: JsonObject, old: JsonObject) -> None:
        self.prepare_for_create(new)

    @override
    def validate_object(self, obj: JsonObject) -> Iterator[FieldError]:
        if (seconds := obj["spec"].get("leaseDurationSeconds", 1)) <= 0:
            yield errors.invalid("spec.leaseDurationSeconds", seconds, "must be greater than 0")
        if (transitions := obj["spec"].get("leaseTransitions", 0)) < 0:
            yield errors.invalid("spec.leaseTransitions", transitions, "must be greater than or equal to 0")

    @override
    def table(self) -> Table:
        holder = column("Holder", _HOLDER_DESCRIPTION, string_field("spec.holderIdentity"))
        return build_table(NAME_COLUMN, holder, AGE_COLUMN)
