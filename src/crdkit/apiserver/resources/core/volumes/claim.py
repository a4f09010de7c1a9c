"""Defaults, validation, warnings and table columns for PersistentVolumeClaims (core/v1)."""

from collections.abc import Iterable, Iterator
from typing import Final, override

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import METADATA, ROOT, SPEC, FieldPath
from crdkit.apimachinery.meta.quantity import Quantity
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import deep_copy
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.equality import semantic_equal
from crdkit.apimachinery.scheme.feature_gates import is_enabled
from crdkit.apiserver.registry.strategy import FieldGetter, copy_field
from crdkit.apiserver.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, column
from crdkit.apiserver.resources.builtin.checks import QUALIFIED_NAME, one_of
from crdkit.apiserver.resources.builtin.field_types.claim_spec import (
    CLAIM_SPEC,
    claim_spec_warnings,
    set_claim_spec_defaults,
)
from crdkit.apiserver.resources.builtin.field_types.resource_lists import is_native, quantity, round_up
from crdkit.apiserver.resources.builtin.fields import string_field
from crdkit.apiserver.resources.builtin.rules import Scope, all_of, each, first_failure, struct
from crdkit.apiserver.resources.builtin.strategy import CORE_METADATA_RULES, BuiltinStrategy
from crdkit.apiserver.resources.builtin.updates import describe_changes, immutable, twice_before
from crdkit.apiserver.resources.core.volumes.common import (
    CLASS_ANNOTATION,
    CLASS_COLUMNS,
    MODE_COLUMN,
    STATUS_COLUMN,
    annotated_class,
    class_annotation_warnings,
    format_access_modes,
    validate_sizes,
)

_SPEC_TYPE: Final = "core.v1.PersistentVolumeClaimSpec"
_BUILTIN_SOURCES: Final = (("", "PersistentVolumeClaim"), ("snapshot.storage.k8s.io", "VolumeSnapshot"))
_RESIZE_STATES: Final = (
    "ControllerResizeInProgress", "ControllerResizeInfeasible", "NodeResizeInProgress", "NodeResizeInfeasible",
    "NodeResizePending",
)  # fmt: skip


def requested_size(claim: JsonObject) -> Quantity:
    """Return the storage that a claim requests."""
    return quantity(claim["spec"]["resources"].get("requests", {}).get("storage", "0"))


def _normalize_data_sources(spec: JsonObject, old: JsonObject, kube: KubeVersion) -> None:
    """Make a PVC's ``dataSource`` and ``dataSourceRef`` agree if only one is set (KEP-1495, KEP-3294).

    A supported value is copied to the other field. An unsupported value is dropped, unless the stored spec ``old``
    already has that field. A ``dataSourceRef`` is unsupported if it names a namespace without the feature gate
    for that, and a ``dataSource`` if it names neither a PVC nor a VolumeSnapshot.
    """
    has_namespace = spec.get("dataSourceRef", {}).get("namespace")
    if has_namespace and "dataSourceRef" not in old and not is_enabled("CrossNamespaceVolumeDataSource", kube):
        del spec["dataSourceRef"]
    if reference := spec.get("dataSourceRef"):
        if not reference.get("namespace"):
            spec.setdefault("dataSource", {name: reference.get(name) for name in ("apiGroup", "kind", "name")})
    elif source := spec.get("dataSource"):
        if "dataSource" in old or (source.get("apiGroup") or "", source["kind"]) in _BUILTIN_SOURCES:
            spec["dataSourceRef"] = dict(source)
        else:
            del spec["dataSource"]


def _validate_spec_changes(new: JsonObject, old: JsonObject, kube: KubeVersion) -> Iterator[FieldError]:
    """Reject an update whose spec differs from the old one after the allowed changes, such as a resize, are undone."""
    before: JsonObject = deep_copy(old["spec"])
    _normalize_data_sources(before, old["spec"], kube)
    if "volumeName" not in before:
        copy_field(before, new["spec"], "volumeName")
    undone: JsonObject = {}
    if "storageClassName" not in before and annotated_class(old) in (None, new["spec"].get("storageClassName")):
        undone["storageClassName"] = None
    if old["status"].get("phase") == "Bound":
        undone["volumeAttributesClassName"] = before.get("volumeAttributesClassName")
        resources = new["spec"]["resources"]
        if requests := resources.get("requests"):
            undone["resources"] = resources | {"requests": requests | {"storage": str(requested_size(old))}}
    after = new["spec"] | undone
    if not semantic_equal(_SPEC_TYPE, after, before, kube):
        yield errors.forbidden(
            SPEC,
            "spec is immutable after creation except resources.requests and volumeAttributesClassName "
            f"for bound claims\n{describe_changes(_SPEC_TYPE, after, before, kube)}",
        )


def _validate_class_annotation(new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
    """Reject a change to a PVC's deprecated storage-class annotation, unless its value moves to storageClassName."""
    value, previous = annotated_class(new) or "", annotated_class(old) or ""
    moved = not value and "storageClassName" not in old["spec"] and new["spec"].get("storageClassName") == previous
    if value != previous and not moved:
        yield errors.invalid(METADATA / "annotations" / CLASS_ANNOTATION, value, "field is immutable")


def _validate_resize_states(states: JsonObject, path: FieldPath, _scope: Scope) -> list[FieldError]:
    return [errors.not_supported(path, name, _RESIZE_STATES) for name in states if states[name] not in _RESIZE_STATES]


def _validate_native_name(name: str, path: FieldPath, scope: Scope) -> Iterable[FieldError]:
    return one_of("storage")(name, path, scope) if is_native(name) else ()


_RESOURCE_NAMES: Final = each(first_failure(QUALIFIED_NAME, _validate_native_name), indexed=False)
_STATUS: Final = struct(
    capacity=validate_sizes,
    allocatedResourceStatuses=all_of(_RESOURCE_NAMES, _validate_resize_states),
    allocatedResources=all_of(_RESOURCE_NAMES, validate_sizes),
)


def _capacity(status: JsonObject) -> str:
    return status.get("capacity", {}).get("storage") or "0"


def _once_bound(format_status: FieldGetter) -> FieldGetter:
    return lambda obj: format_status(obj["status"]) if "volumeName" in obj["spec"] else ""


class PersistentVolumeClaimStrategy(BuiltinStrategy):
    """Defaults and validates PersistentVolumeClaims, and defines their ``kubectl get`` columns."""

    return_deleted_object = True
    metadata_rules = CORE_METADATA_RULES
    spec_check = staticmethod(CLAIM_SPEC)
    status_check = staticmethod(_STATUS)
    table_columns = (
        NAME_COLUMN,
        STATUS_COLUMN,
        column("Volume", "The volume that the claim is bound to.", string_field("spec.volumeName")),
        column("Capacity", "The size of the volume.", _once_bound(_capacity)),
        column("Access Modes", "How the volume can be mounted.", _once_bound(format_access_modes)),
        *CLASS_COLUMNS,
        AGE_COLUMN,
        MODE_COLUMN,
    )

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        set_claim_spec_defaults(obj["spec"])
        obj["status"].setdefault("phase", "Pending")
        for name in ("capacity", "allocatedResources"):
            round_up(obj["status"].get(name))

    @override
    def prepare_for_create(self, obj: JsonObject) -> None:
        obj["status"] = {"phase": "Pending"}
        self.prepare_for_update(obj, {"spec": {}})

    @override
    def prepare_for_update(self, new: JsonObject, old: JsonObject) -> None:
        _normalize_data_sources(new["spec"], old["spec"], self.kube)

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        spec = new["spec"]
        yield from twice_before(Feature.UPDATES_VALIDATED_ONCE, self.validate_object(new), self.kube)
        yield from _validate_class_annotation(new, old)
        yield from _validate_spec_changes(new, old, self.kube)
        size, capacity = requested_size(new), quantity(_capacity(old["status"]))
        if size.compare(requested_size(old)) < 0 and size.compare(capacity) <= 0:
            yield errors.forbidden(
                SPEC / "resources" / "requests" / "storage", "field can not be less than status.capacity"
            )
        yield from immutable("string", spec["volumeMode"], old["spec"]["volumeMode"], ROOT / "volumeMode", self.kube)
        name = spec.get("volumeAttributesClassName")
        cleared = not name and name != old["spec"].get("volumeAttributesClassName")
        if cleared and "currentVolumeAttributesClassName" in old["status"]:
            target = "nil" if name is None else "empty string"
            detail = f"update to {target} is forbidden when status.currentVolumeAttributesClassName is not nil"
            yield errors.forbidden(SPEC / "volumeAttributesClassName", detail)

    @override
    def warnings(self, new: JsonObject, old: JsonObject | None) -> list[str]:
        return [*class_annotation_warnings(new), *claim_spec_warnings(new["spec"], SPEC)]
