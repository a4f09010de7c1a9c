"""Serves the dynamic resource allocation kinds, such as ResourceClaim and DeviceClass (resource.k8s.io/v1).

Their specs are defaulted, and changes to immutable fields are rejected, but they are not otherwise validated.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping

from typing_extensions import override

from crdkit.meta import errors
from crdkit.meta.errors import FieldError
from crdkit.meta.types import JsonObject
from crdkit.registry.strategy import FieldGetter
from crdkit.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, build_table, column
from crdkit.registry.tables.table import Table
from crdkit.resources.builtin.fields import string_field
from crdkit.resources.builtin.strategy import BuiltinStrategy, MetadataRules


class _ResourceStrategy(BuiltinStrategy):
    metadata_rules = MetadataRules(standard_finalizers=True)
    return_deleted_object = True

    @override
    def table(self) -> Table:
        return build_table(NAME_COLUMN, AGE_COLUMN)


class _ImmutableSpecStrategy(_ResourceStrategy):
    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterable[FieldError]:
        return self.validate_unchanged(new, old, "spec")


class DeviceClassStrategy(_ResourceStrategy):
    """Validates only the metadata of DeviceClasses, and defines their ``kubectl get`` columns."""

    tracks_generation = True


class ResourceClaimStrategy(_ImmutableSpecStrategy):
    """Defaults ResourceClaims and rejects changes to their spec."""

    status_resets_metadata = True

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        _set_claim_defaults(obj["spec"])

    @override
    def table(self) -> Table:
        return build_table(NAME_COLUMN, column("State", "The progress of the allocation.", _state_cell), AGE_COLUMN)


class ResourceClaimTemplateStrategy(_ImmutableSpecStrategy):
    """Defaults ResourceClaimTemplates and rejects changes to their spec."""

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        _set_claim_defaults(obj["spec"]["spec"])


class ResourceSliceStrategy(_ResourceStrategy):
    """Rejects changes to the pool name, driver and node of a ResourceSlice."""

    tracks_generation = True

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        for path in ("spec.pool.name", "spec.driver", "spec.nodeName"):
            value_of = string_field(path)
            if value_of(new) != value_of(old):
                yield errors.invalid(path, value_of(new), "field is immutable")

    @override
    def selectable_fields(self) -> Mapping[str, FieldGetter]:
        return {path: string_field(path) for path in ("spec.nodeName", "spec.driver")}

    @override
    def unselectable_field_message(self, field: str) -> str:
        return f"field label not supported for {self.info.api_version}, Kind=ResourceSlice: {field}"

    @override
    def table(self) -> Table:
        return build_table(
            NAME_COLUMN,
            column("Node", "The node that has the devices.", string_field("spec.nodeName")),
            column("Driver", "The driver that published the slice.", string_field("spec.driver")),
            column("Pool", "The pool that the slice is part of.", string_field("spec.pool.name")),
            AGE_COLUMN,
        )


def _set_claim_defaults(spec: JsonObject) -> None:
    for request in spec["devices"].get("requests") or ():
        for choice in filter(None, (request.get("exactly"), *request.get("firstAvailable", ()))):
            if choice.setdefault("allocationMode", "ExactCount") == "ExactCount":
                choice.setdefault("count", 1)


def _state_cell(claim: JsonObject) -> str:
    states = {
        "deleted": "deletionTimestamp" in claim["metadata"],
        "allocated": "allocation" in claim["status"],
        "reserved": "reservedFor" in claim["status"],
    }
    return ",".join(state for state, applies in states.items() if applies) or "pending"
