"""Defaults, validation, warnings and table columns for PersistentVolumes (core/v1)."""

import posixpath
from collections.abc import Iterator
from typing import Final, override

from crdkit.apimachinery.meta import errors, time
from crdkit.apimachinery.meta.errors import FieldError, field_warning
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import METADATA, ROOT, SPEC, FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import annotations_of, deep_copy
from crdkit.apimachinery.scheme.error_values import error_value
from crdkit.apiserver.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, column
from crdkit.apiserver.resources.builtin.checks import DNS_SUBDOMAIN, one_of
from crdkit.apiserver.resources.builtin.field_types.claim_spec import ACCESS_MODES, VOLUME_MODE
from crdkit.apiserver.resources.builtin.field_types.node_selectors import NODE_SELECTOR, term_warnings
from crdkit.apiserver.resources.builtin.field_types.resource_lists import POSITIVE_QUANTITY, round_up
from crdkit.apiserver.resources.builtin.fields import string_field
from crdkit.apiserver.resources.builtin.rules import Required, Scope, not_empty, struct
from crdkit.apiserver.resources.builtin.strategy import CORE_METADATA_RULES, BuiltinStrategy
from crdkit.apiserver.resources.builtin.updates import describe_changes, immutable, twice_before
from crdkit.apiserver.resources.core.pod.defaults import set_source_defaults
from crdkit.apiserver.resources.core.pod.validation.volume_sources import ISCSI_NAME_TOO_LONG
from crdkit.apiserver.resources.core.pod.warnings import deprecated_source_warnings
from crdkit.apiserver.resources.core.volumes.common import (
    CLASS_COLUMNS,
    MODE_COLUMN,
    STATUS_COLUMN,
    class_annotation_warnings,
    format_access_modes,
    validate_sizes,
)
from crdkit.apiserver.resources.core.volumes.sources import WITHOUT_MOUNT_ANNOTATION, sources_of, validate_source

_MOUNT_OPTIONS: Final = "volume.beta.kubernetes.io/mount-options"
_MAX_ISCSI_INTERFACE: Final = 64
_GA_LABELS: Final = {
    "beta.kubernetes.io/arch": "kubernetes.io/arch",
    "beta.kubernetes.io/os": "kubernetes.io/os",
    "beta.kubernetes.io/instance-type": "node.kubernetes.io/instance-type",
    "failure-domain.beta.kubernetes.io/region": "topology.kubernetes.io/region",
    "failure-domain.beta.kubernetes.io/zone": "topology.kubernetes.io/zone",
}


def _validate_capacity(spec: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    capacity = spec.get("capacity")
    path /= "capacity"
    if not capacity:
        yield errors.required(path)
    if list(capacity or ()) != ["storage"]:
        yield errors.not_supported(path, error_value("core.v1.ResourceList", capacity, scope.kube), ["storage"])
    if capacity:
        yield from validate_sizes(capacity, path, scope)
        for name, size in capacity.items():
            yield from POSITIVE_QUANTITY(size, path.key(name), scope)


def _validate_source_constraints(obj: JsonObject) -> Iterator[FieldError]:
    """Validate the PersistentVolume settings that depend on its volume source (hostPath, csi or iscsi).

    For example, a hostPath volume for ``/`` may not have the reclaim policy Recycle.
    """
    spec, metadata = obj["spec"], obj["metadata"]
    mounts_root = not posixpath.normpath(spec.get("hostPath", {}).get("path", "")).strip("/")
    if mounts_root and spec["persistentVolumeReclaimPolicy"] == "Recycle":
        yield errors.forbidden(
            SPEC / "persistentVolumeReclaimPolicy", "may not be 'recycle' for a hostPath mount of '/'"
        )
    if "volumeAttributesClassName" in spec and "csi" not in spec:
        yield errors.required(SPEC / "csi", "has to be specified when using volumeAttributesClassName")
    iscsi = spec.get("iscsi", {})
    if "initiatorName" in iscsi and len(f"{metadata.get('name', '')}:{iscsi['targetPortal']}") > _MAX_ISCSI_INTERFACE:
        yield errors.invalid(SPEC / "iscsi" / "targetportal", iscsi["targetPortal"], ISCSI_NAME_TOO_LONG)


_SETTINGS: Final = struct(
    persistentVolumeReclaimPolicy=one_of("Delete", "Recycle", "Retain"),
    nodeAffinity=struct(required=Required(NODE_SELECTOR, detail="must specify required node constraints")),
    storageClassName=DNS_SUBDOMAIN,
    volumeMode=VOLUME_MODE,
    volumeAttributesClassName=not_empty(DNS_SUBDOMAIN, detail="an empty string is disallowed"),
)
_SPEC: Final = struct(_validate_capacity, _SETTINGS, validate_source, accessModes=Required(ACCESS_MODES))


def _affinity_terms(spec: JsonObject) -> list[JsonObject]:
    return spec.get("nodeAffinity", {}).get("required", {}).get("nodeSelectorTerms") or []


def _keeps_affinity(spec: JsonObject, old: JsonObject) -> bool:
    """Return whether an update leaves a PersistentVolume's nodeAffinity unchanged.

    Renaming a beta label to its successor, such as ``beta.kubernetes.io/os`` to ``kubernetes.io/os``, does not count
    as a change.
    """
    terms, old_terms = _affinity_terms(spec), deep_copy(_affinity_terms(old))
    for term, old_term in zip(terms, old_terms, strict=False):
        for requirement, previous in zip(
            term.get("matchExpressions", ()), old_term.get("matchExpressions", ()), strict=False
        ):
            if _GA_LABELS.get(previous["key"]) == requirement["key"]:
                previous["key"] = requirement["key"]
    return bool(terms == old_terms)


def _claim_cell(obj: JsonObject) -> str:
    claim = obj["spec"].get("claimRef")
    return "" if claim is None else f"{claim.get('namespace', '')}/{claim.get('name', '')}"


class PersistentVolumeStrategy(BuiltinStrategy):
    """Defaults and validates PersistentVolumes, and defines their ``kubectl get`` columns."""

    return_deleted_object = True
    metadata_rules = CORE_METADATA_RULES._replace(update_checks=False)
    table_columns = (
        NAME_COLUMN,
        column("Capacity", "The size of the volume.", string_field("spec.capacity.storage")),
        column("Access Modes", "How the volume can be mounted.", lambda obj: format_access_modes(obj["spec"])),
        column("Reclaim Policy", "The fate of a released volume.", string_field("spec.persistentVolumeReclaimPolicy")),
        STATUS_COLUMN,
        column("Claim", "The claim that the volume is bound to.", _claim_cell),
        *CLASS_COLUMNS,
        column("Reason", "The reason for a failure.", string_field("status.reason")),
        AGE_COLUMN,
        MODE_COLUMN,
    )

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        spec = obj["spec"]
        spec.setdefault("persistentVolumeReclaimPolicy", "Retain")
        spec.setdefault("volumeMode", "Filesystem")
        round_up(spec.get("capacity"))
        set_source_defaults(spec)
        obj["status"].setdefault("phase", "Pending")

    @override
    def prepare_for_create(self, obj: JsonObject) -> None:
        obj["status"] = {"phase": "Pending", "lastPhaseTransitionTime": time.now()}

    @override
    def prepare_for_status_update(self, new: JsonObject, old: JsonObject) -> None:
        status, previous = new["status"], old["status"].get("lastPhaseTransitionTime")
        if status.get("lastPhaseTransitionTime") in (None, previous):
            status["lastPhaseTransitionTime"] = (
                previous if status["phase"] == old["status"].get("phase") else time.now()
            )

    @override
    def validate_object(self, obj: JsonObject) -> Iterator[FieldError]:
        yield from _SPEC(obj["spec"], SPEC, self.scope)
        yield from _validate_source_constraints(obj)
        if _MOUNT_OPTIONS in annotations_of(obj) and obj["spec"].keys() & WITHOUT_MOUNT_ANNOTATION:
            yield errors.forbidden(
                METADATA / "annotations" / _MOUNT_OPTIONS, "may not specify mount options for this volume type"
            )

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        spec, old_spec = new["spec"], old["spec"]
        yield from twice_before(Feature.DECLARATIVE_ERRORS, self.validate_object(new), self.kube)
        sources, old_sources = deep_copy(sources_of(spec)), sources_of(old_spec)
        if "controllerExpandSecretRef" not in old_sources.get("csi", {}):
            sources.get("csi", {}).pop("controllerExpandSecretRef", None)  # It may be set once.
        if sources != old_sources:
            changes = describe_changes("core.v1.PersistentVolumeSource", sources, old_sources, self.kube)
            detail = f"spec.persistentvolumesource is immutable after creation\n{changes}"
            yield errors.forbidden(SPEC / "persistentvolumesource", detail)
        yield from immutable("string", spec["volumeMode"], old_spec["volumeMode"], ROOT / "volumeMode", self.kube)
        if "nodeAffinity" in old_spec and not _keeps_affinity(spec, old_spec):
            value = error_value("*core.v1.VolumeNodeAffinity", spec.get("nodeAffinity"), self.kube)
            yield errors.invalid(
                ROOT / "nodeAffinity", value, "field is immutable, except for updating from beta label to GA"
            )
        if "volumeAttributesClassName" in old_spec.keys() - spec.keys():
            yield errors.forbidden(SPEC / "volumeAttributesClassName", "update from non-nil value to nil is forbidden")

    @override
    def warnings(self, new: JsonObject, old: JsonObject | None) -> Iterator[str]:
        spec = new["spec"]
        yield from class_annotation_warnings(new)
        if _MOUNT_OPTIONS in annotations_of(new):
            advice = 'use "mountOptions" attribute instead'
            yield field_warning((METADATA / "annotations").key(_MOUNT_OPTIONS), f"deprecated since v1.31; {advice}")
        if spec["persistentVolumeReclaimPolicy"] == "Recycle":
            yield (
                field_warning(
                    SPEC / "persistentVolumeReclaimPolicy",
                    "The Recycle reclaim policy is deprecated. "
                    "Instead, the recommended approach is to use dynamic provisioning.",
                )
            )
        for index, term in enumerate(_affinity_terms(spec)):
            yield from term_warnings(
                term, (SPEC / "nodeAffinity" / "required" / "nodeSelectorTerms").index(index), self.kube
            )
        if "flocker" not in spec and "quobyte" not in spec:  # These two cause warnings only in pods.
            yield from deprecated_source_warnings(spec, SPEC)
