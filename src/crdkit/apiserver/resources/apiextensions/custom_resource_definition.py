"""Connects the CRD defaulting and validation in `apiextensions.crd` to the customresourcedefinitions endpoints."""

from collections.abc import Iterable, Mapping, Sequence
from typing import Final, override

from crdkit.apiextensions.crd import defaulting, preparing, status, warnings
from crdkit.apiextensions.crd.schemas import all_nodes
from crdkit.apimachinery.meta import time
from crdkit.apimachinery.meta.conditions import is_true
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.offload import BudgetExceeded
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import items_at
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.registry.delete_options import DeleteOptions
from crdkit.apiserver.registry.tables.builder import CREATED_AT_COLUMN, NAME_COLUMN, build_table, column
from crdkit.apiserver.registry.tables.table import Table
from crdkit.apiserver.resources.builtin.strategy import (
    BuiltinStrategy,
    SubresourceStrategy,
    check_storage_preconditions,
)

_MAX_INLINE_SCHEMA_NODES: Final = 200
"""The number of schema nodes that are validated in about 10 ms."""


class CustomResourceDefinitionStrategy(BuiltinStrategy):
    """Defaults and validates CRDs, and defines their ``kubectl get`` columns."""

    has_declarative_validation = False
    allow_unconditional_update = False

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        defaulting.set_defaults(obj)

    @override
    def defaults_of(self, obj: JsonObject, name: str) -> Sequence[Json]:
        if name != "status":
            return super().defaults_of(obj, name)
        # Every new CRD has this default, and its schemas are too large to copy for that.
        versions = items_at(obj, "spec", "versions")
        return [{"storedVersions": [version["name"] for version in versions if version.get("storage")]}]

    @override
    def prepare_for_create(self, obj: JsonObject) -> None:
        preparing.prepare_create(obj)

    @override
    def prepare_for_update(self, new: JsonObject, old: JsonObject) -> None:
        preparing.prepare_update(new, old, kube=self.kube)

    @override
    def validate(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> list[FieldError]:
        if ctx.on_event_loop and _is_expensive(new):
            raise BudgetExceeded
        from crdkit.apiextensions.crd import validation  # noqa: PLC0415 (slow to import)

        if old is None:
            return validation.validate_create(new, kube=self.kube)
        return validation.validate_update(new, old, kube=self.kube)

    @override
    def warnings(self, new: JsonObject, old: JsonObject | None) -> Iterable[str]:
        if old is None:
            return warnings.create_warnings(new, kube=self.kube)
        return warnings.update_warnings(new, old, kube=self.kube)

    @override
    def subresource_strategies(self) -> Mapping[str, SubresourceStrategy]:
        return {"status": _StatusStrategy(self)}

    @override
    def check_delete_preconditions(self, metadata: JsonObject, options: DeleteOptions) -> None:
        if self.kube.has(Feature.CRD_PRECONDITION_WORDING):
            check_storage_preconditions(self.info, metadata, options, prefix="precondition failed")
        else:
            check_storage_preconditions(self.info, metadata, options)

    @override
    def begin_deletion(self, obj: JsonObject, options: DeleteOptions) -> JsonObject | None:
        return None if obj["metadata"].get("deletionTimestamp") else status.mark_for_deletion(obj, time.now())

    @override
    def deletion_finalizers(self, finalizers: list[str], options: DeleteOptions) -> list[str]:
        return finalizers

    @override
    def table(self) -> Table:
        if not self.kube.has(Feature.CRD_TABLE_COLUMNS):
            return super().table()
        return build_table(
            NAME_COLUMN,
            column("Scope", "Whether custom resources are namespaced.", lambda crd: crd["spec"]["scope"]),
            column("Versions", "The served versions.", _versions_cell),
            CREATED_AT_COLUMN,
            column("Group", "The API group.", lambda crd: crd["spec"]["group"], wide=True),
            column("Kind", "The kind of the custom resources.", lambda crd: crd["spec"]["names"]["kind"], wide=True),
            column("ShortNames", "The short names of the resource.", _short_names_cell, wide=True),
            column("Established", "Whether the CRD is served.", _established_cell, cell_type="boolean", wide=True),
        )


class _StatusStrategy(SubresourceStrategy):
    """Handles writes to a CRD's /status, which may change its status and metadata but not its spec."""

    def __init__(self, parent: BuiltinStrategy) -> None:
        super().__init__(parent)
        self.reset_fields = ("spec",) if self.kube.has(Feature.CRD_STATUS_TRACKS_METADATA) else ("spec", "metadata")

    @override
    def prepare(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        assert old is not None
        preparing.prepare_status_update(new, old)
        if not self.kube.has(Feature.CRD_OBSERVED_GENERATION):
            preparing.drop_observed_generation(new, old)

    @override
    def validate(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> list[FieldError]:
        from crdkit.apiextensions.crd import validation  # noqa: PLC0415 (slow to import)

        assert old is not None
        return validation.validate_status_update(new, old, kube=self.kube)


def _is_expensive(crd: JsonObject) -> bool:
    """Return whether a CRD may be slow to validate, because it has CEL rules or a large schema."""
    return any(
        "x-kubernetes-validations" in node or count > _MAX_INLINE_SCHEMA_NODES
        for count, node in enumerate(all_nodes(crd))
    )


def _versions_cell(crd: JsonObject) -> str:
    served = (version for version in crd["spec"]["versions"] if version["served"])
    return ",".join(sorted(version["name"] + ("(storage)" if version["storage"] else "") for version in served))


def _short_names_cell(crd: JsonObject) -> str:
    return ",".join(crd["spec"]["names"].get("shortNames") or ())


def _established_cell(crd: JsonObject) -> bool:
    return is_true(crd, "Established")
