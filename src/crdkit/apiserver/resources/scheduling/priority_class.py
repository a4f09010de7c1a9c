"""Defaults, validation and table columns for PriorityClasses (scheduling.k8s.io/v1)."""

from collections.abc import Iterator
from typing import Final, override

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import METADATA, ROOT
from crdkit.apimachinery.meta.status import forbidden
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, column
from crdkit.apiserver.resources.builtin.fields import string_field
from crdkit.apiserver.resources.builtin.rules import struct
from crdkit.apiserver.resources.builtin.strategy import BuiltinStrategy, MetadataRules
from crdkit.apiserver.resources.core.pod.validation.scheduling import PREEMPTION_POLICY

_MAX_USER_PRIORITY: Final = 1_000_000_000
_SYSTEM_CLASSES: Final = {"system-node-critical": 2_000_001_000, "system-cluster-critical": 2_000_000_000}
_FIELDS: Final = struct(preemptionPolicy=PREEMPTION_POLICY)


class PriorityClassStrategy(BuiltinStrategy):
    """Defaults and validates PriorityClasses, and defines their ``kubectl get`` columns."""

    metadata_rules = MetadataRules(standard_finalizers=True)
    table_columns = (
        NAME_COLUMN,
        column("Value", "The priority of pods in this class.", lambda obj: obj["value"], cell_type="integer"),
        column(
            "Global-Default",
            "Whether pods that name no class get this one.",
            lambda obj: obj.get("globalDefault", False),
            cell_type="boolean",
        ),
        AGE_COLUMN,
        column("PreemptionPolicy", "Whether pods may preempt others.", string_field("preemptionPolicy")),
    )

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        obj.setdefault("preemptionPolicy", "PreemptLowerPriority")

    @override
    def prepare_for_create(self, obj: JsonObject) -> None:
        obj["metadata"]["generation"] = 1

    @override
    def validate_object(self, obj: JsonObject) -> Iterator[FieldError]:
        if obj["metadata"].get("name", "").startswith("system-"):
            if mismatch := _system_class_mismatch(obj):
                detail = "priority class names with 'system-' prefix are reserved for system use only"
                yield errors.forbidden(METADATA / "name", f"{detail}. error: {mismatch}")
        elif obj["value"] > _MAX_USER_PRIORITY:
            yield errors.forbidden(
                ROOT / "value", f"maximum allowed value of a user defined priority is {_MAX_USER_PRIORITY}"
            )
        yield from _FIELDS(obj, ROOT, self.scope)

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        if self.kube.has(Feature.PRIORITY_IMMUTABLE_WORDING):
            yield from self.validate_unchanged(new, old, "value")
        elif new["value"] != old["value"]:
            yield errors.forbidden(ROOT / "value", "may not be changed in an update.")
        yield from self.validate_unchanged(new, old, "preemptionPolicy")

    @override
    def check_delete_allowed(self, name: str) -> None:
        if name in _SYSTEM_CLASSES:
            raise forbidden(self.info.group_resource, name, "this is a system priority class and cannot be deleted")


def _system_class_mismatch(obj: JsonObject) -> str | None:
    """Return why a PriorityClass named ``system-*`` is not one of the built-in classes, or None if it matches one."""
    name = obj["metadata"]["name"]
    if name not in _SYSTEM_CLASSES:
        return f"{name} is not a known system priority class"
    if obj["value"] != _SYSTEM_CLASSES[name]:
        return f"value of {name} PriorityClass must be {_SYSTEM_CLASSES[name]}"
    return f"globalDefault of {name} PriorityClass must be false" if obj.get("globalDefault") else None
