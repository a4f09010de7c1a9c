"""Defaults, validation and table columns for StorageClasses and VolumeAttributesClasses (storage.k8s.io/v1)."""

from collections.abc import Iterable, Iterator
from typing import Final, override

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError, field_warning
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import ROOT, FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import annotations_of
from crdkit.apiserver.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, column
from crdkit.apiserver.registry.tables.table import NAME
from crdkit.apiserver.resources.builtin.checks import QUALIFIED_NAME, max_bytes, one_of
from crdkit.apiserver.resources.builtin.declarative import declared_immutable, declared_required
from crdkit.apiserver.resources.builtin.field_types.node_selectors import deprecated_labels
from crdkit.apiserver.resources.builtin.fields import string_field
from crdkit.apiserver.resources.builtin.rules import (
    Required,
    Scope,
    all_of,
    distinct,
    each,
    repeated,
    struct,
    unique,
    unless_empty,
)
from crdkit.apiserver.resources.builtin.strategy import CORE_METADATA_RULES, BuiltinStrategy
from crdkit.apiserver.resources.builtin.updates import twice_before

_DEFAULT_ANNOTATIONS: Final = (
    "storageclass.kubernetes.io/is-default-class",
    "storageclass.beta.kubernetes.io/is-default-class",
)
_MAX_PARAMETERS: Final = 512
_MAX_PARAMETER_BYTES: Final = 256 * 1024


def is_default_storage_class(obj: JsonObject) -> bool:
    """Return whether a StorageClass is marked as the default."""
    return "true" in map(annotations_of(obj).get, _DEFAULT_ANNOTATIONS)


def _validate_provisioner(name: str, path: FieldPath, scope: Scope) -> Iterable[FieldError]:
    return QUALIFIED_NAME(name.lower(), path, scope)


def _validate_parameters(parameters: dict[str, str], path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    if len(parameters) > _MAX_PARAMETERS:
        yield errors.too_long(path, _MAX_PARAMETERS, scope.kube)
        return
    if "" in parameters:
        yield errors.invalid(path, "", "field can not be empty.")
    yield from max_bytes(_MAX_PARAMETER_BYTES)("".join([*parameters, *parameters.values()]), path, scope)


def _validate_distinct_terms(terms: list[JsonObject], path: FieldPath, _scope: Scope) -> list[FieldError]:
    requirement_sets = (
        frozenset((item["key"], frozenset(item["values"] or ())) for item in term.get("matchLabelExpressions", ()))
        for term in terms
    )
    # kube-apiserver also reports an empty term as a duplicate.
    duplicates = repeated([frozenset(), *requirement_sets])
    return [errors.duplicate(path.index(index - 1) / "matchLabelExpressions", "") for index, _ in duplicates]


def _forbid_updates(new: JsonObject, old: JsonObject, fields: Iterable[str]) -> list[FieldError]:
    return [
        errors.forbidden(ROOT / name, f"updates to {name} are forbidden.")
        for name in fields
        if new.get(name) != old.get(name)
    ]


_TOPOLOGY_TERM: Final = struct(
    matchLabelExpressions=all_of(each(struct(values=Required(distinct), key=QUALIFIED_NAME)), unique("key"))
)
_STORAGE_CLASS: Final = struct(
    provisioner=declared_required(_validate_provisioner),
    parameters=_validate_parameters,
    reclaimPolicy=unless_empty(one_of("Delete", "Retain")),
    volumeBindingMode=one_of("Immediate", "WaitForFirstConsumer"),
    allowedTopologies=all_of(each(_TOPOLOGY_TERM), _validate_distinct_terms),
)
_IMMUTABLE: Final = ("parameters", "provisioner", "reclaimPolicy")
_ATTRIBUTES_CLASS: Final = struct(
    driverName=Required(_validate_provisioner),
    parameters=Required(_validate_parameters, detail="must contain at least one key/value pair"),
)


class StorageClassStrategy(BuiltinStrategy):
    """Defaults and validates StorageClasses, and defines their ``kubectl get`` columns."""

    return_deleted_object = True
    metadata_rules = CORE_METADATA_RULES
    object_check = staticmethod(_STORAGE_CLASS)
    always_keeps_empty_values = True
    table_columns = (
        (NAME, lambda obj: obj["metadata"]["name"] + (" (default)" if is_default_storage_class(obj) else "")),
        column("Provisioner", "The plugin that creates volumes.", string_field("provisioner")),
        column("ReclaimPolicy", "The fate of released volumes.", string_field("reclaimPolicy")),
        column("VolumeBindingMode", "When claims are bound.", string_field("volumeBindingMode")),
        column("AllowVolumeExpansion", "Whether claims can grow.", lambda obj: obj.get("allowVolumeExpansion", False)),
        AGE_COLUMN,
    )

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        obj.setdefault("reclaimPolicy", "Delete")
        obj.setdefault("volumeBindingMode", "Immediate")

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        yield from self.validate_object(new)
        if self.kube.has(Feature.DECLARATIVE_ERRORS):
            changes = self.validate_unchanged(
                new, old, "provisioner", "parameters", "reclaimPolicy", "volumeBindingMode"
            )
            yield from declared_immutable(changes, self.kube)
            return
        if self.kube.has(Feature.STORAGE_CLASS_IMMUTABLE_WORDING):
            yield from self.validate_unchanged(new, old, *_IMMUTABLE)
        else:
            yield from _forbid_updates(new, old, _IMMUTABLE)
        yield from self.validate_unchanged(new, old, "volumeBindingMode")

    @override
    def warnings(self, new: JsonObject, old: JsonObject | None) -> Iterator[str]:
        for index, term in enumerate(new.get("allowedTopologies", ())):
            for position, requirement in enumerate(term.get("matchLabelExpressions", ())):
                if message := deprecated_labels(self.kube).get(requirement["key"]):
                    yield field_warning(
                        ROOT.join(("allowedTopologies", index, "matchLabelExpressions", position, "key")), message
                    )


class VolumeAttributesClassStrategy(BuiltinStrategy):
    """Validates VolumeAttributesClasses, and defines their ``kubectl get`` columns."""

    return_deleted_object = True
    metadata_rules = CORE_METADATA_RULES
    object_check = staticmethod(_ATTRIBUTES_CLASS)
    table_columns = (NAME_COLUMN, column("DriverName", "The CSI driver.", string_field("driverName")), AGE_COLUMN)

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> list[FieldError]:
        return [
            *twice_before(Feature.UPDATES_VALIDATED_ONCE, self.validate_object(new), self.kube),
            *_forbid_updates(new, old, ("driverName", "parameters")),
        ]
