"""Defaults, validation and deletion of Namespaces (core/v1), and their /status and /finalize subresources."""

from collections.abc import Iterable, Iterator, Mapping
from typing import Final, override

from crdkit.apimachinery.meta import errors, time
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import SPEC, STATUS
from crdkit.apimachinery.meta.status import forbidden
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import names, objectmeta
from crdkit.apiserver.registry.delete_options import DeleteOptions
from crdkit.apiserver.registry.strategy import copy_field
from crdkit.apiserver.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, column
from crdkit.apiserver.resources.builtin.checks import QUALIFIED_NAME, invalid_if
from crdkit.apiserver.resources.builtin.fields import string_field
from crdkit.apiserver.resources.builtin.rules import all_of, each, struct
from crdkit.apiserver.resources.builtin.strategy import (
    CORE_METADATA_RULES,
    BuiltinStrategy,
    SubresourceStrategy,
    check_storage_preconditions,
)

FINALIZER: Final = "kubernetes"
"""The entry in ``spec.finalizers`` that the namespace controller removes once the namespace is empty."""
ACTIVE: Final = "Active"
TERMINATING: Final = "Terminating"

_PROTECTED: Final = ("default", "kube-system", "kube-public")


_FINALIZER: Final = all_of(
    QUALIFIED_NAME,
    invalid_if(lambda name: not objectmeta.is_standard_finalizer(name), objectmeta.NO_STANDARD_FINALIZER),
)
_SPEC: Final = struct(finalizers=each(_FINALIZER, indexed=False))
_FINALIZED_SPEC: Final = struct(finalizers=each(_FINALIZER))


class NamespaceStrategy(BuiltinStrategy):
    """Defaults and validates Namespaces, and keeps a deleted one Terminating while it has finalizers.

    Both ``metadata.finalizers`` and ``spec.finalizers`` count.
    """

    allow_unsafe_deletion = False
    metadata_rules = CORE_METADATA_RULES
    validate_name = staticmethod(names.dns1123_label)
    spec_check = staticmethod(_SPEC)
    selectable_paths = ("status.phase",)
    table_columns = (NAME_COLUMN, column("Status", "Active or Terminating.", string_field("status.phase")), AGE_COLUMN)

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        if name := obj["metadata"].get("name"):
            obj["metadata"].setdefault("labels", {})["kubernetes.io/metadata.name"] = name
        obj["status"].setdefault("phase", ACTIVE)

    @override
    def prepare_for_create(self, obj: JsonObject) -> None:
        self.set_defaults(obj)  # The name may have been generated since.
        obj["status"]["phase"] = ACTIVE
        if FINALIZER not in obj["spec"].setdefault("finalizers", []):
            obj["spec"]["finalizers"].append(FINALIZER)

    @override
    def prepare_for_update(self, new: JsonObject, old: JsonObject) -> None:
        copy_field(new, old, "spec")

    @override
    def validate_status_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        expected, state = (TERMINATING, "not empty") if new["metadata"].get("deletionTimestamp") else (ACTIVE, "empty")
        if (phase := new["status"]["phase"]) != expected:
            yield errors.invalid(STATUS / "Phase", phase, f"may only be '{expected}' if `deletionTimestamp` is {state}")

    @override
    def subresource_strategies(self) -> Mapping[str, SubresourceStrategy]:
        return {"finalize": _FinalizeStrategy(self)}

    @override
    def check_delete_preconditions(self, metadata: JsonObject, options: DeleteOptions) -> None:
        check_storage_preconditions(self.info, metadata, options)

    @override
    def check_delete_allowed(self, name: str) -> None:
        if name in _PROTECTED:
            raise forbidden(self.info.group_resource, name, "this namespace may not be deleted")

    @override
    def begin_deletion(self, obj: JsonObject, options: DeleteOptions) -> JsonObject | None:
        meta = obj["metadata"]
        if meta.get("deletionTimestamp"):
            return obj if obj["spec"].get("finalizers") else None
        meta["deletionTimestamp"] = time.now()
        obj["status"]["phase"] = TERMINATING
        if finalizers := self.deletion_finalizers(meta.pop("finalizers", []), options):
            meta["finalizers"] = finalizers
        return obj

    @override
    def should_delete_during_update(self, new: JsonObject, old: JsonObject) -> bool:
        return super().should_delete_during_update(new, old) and not new["spec"].get("finalizers")


class _FinalizeStrategy(SubresourceStrategy):
    """The /finalize subresource, which is the only way to change a Namespace's ``spec.finalizers``."""

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterable[FieldError]:
        return _FINALIZED_SPEC(new["spec"], SPEC, self.parent.scope)
