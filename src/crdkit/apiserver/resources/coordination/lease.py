"""Validation and table columns for Leases (coordination.k8s.io/v1)."""

from typing import Final

from crdkit.apiserver.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, column
from crdkit.apiserver.resources.builtin.checks import GREATER_THAN_0, NON_NEGATIVE
from crdkit.apiserver.resources.builtin.fields import string_field
from crdkit.apiserver.resources.builtin.rules import struct
from crdkit.apiserver.resources.builtin.strategy import BuiltinStrategy

_SPEC: Final = struct(leaseDurationSeconds=GREATER_THAN_0, leaseTransitions=NON_NEGATIVE)


class LeaseStrategy(BuiltinStrategy):
    """Validates Leases. The fields of coordinated leader election are not validated."""

    allow_create_on_update = True
    allow_unconditional_update = False
    spec_check = staticmethod(_SPEC)
    table_columns = (
        NAME_COLUMN,
        column("Holder", "Who holds the lease.", string_field("spec.holderIdentity")),
        AGE_COLUMN,
    )
