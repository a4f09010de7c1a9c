"""Defaults, validation and table columns for VolumeAttachments (storage.k8s.io/v1)."""

from collections.abc import Iterator
from typing import Final, override

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import SPEC, FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, column
from crdkit.apiserver.registry.tables.table import Column
from crdkit.apiserver.resources.builtin.checks import DNS_SUBDOMAIN, MAX_INT32, between, max_bytes
from crdkit.apiserver.resources.builtin.declarative import declared, declared_immutable
from crdkit.apiserver.resources.builtin.field_types.claim_spec import ACCESS_MODES
from crdkit.apiserver.resources.builtin.field_types.driver_names import DECLARED_DRIVER_NAME
from crdkit.apiserver.resources.builtin.fields import string_field
from crdkit.apiserver.resources.builtin.rules import (
    Check,
    Required,
    Scope,
    all_of,
    first_failure,
    forbid,
    not_empty,
    since,
    struct,
)
from crdkit.apiserver.resources.builtin.strategy import CORE_METADATA_RULES, BuiltinStrategy
from crdkit.apiserver.resources.builtin.updates import twice_before
from crdkit.apiserver.resources.core.pod.defaults import set_source_defaults
from crdkit.apiserver.resources.core.pod.validation.volume_sources import CSI_DRIVER_NAME
from crdkit.apiserver.resources.core.volumes.sources import validate_source

_INLINE: Final = "in the context of inline volumes"


def _only(allowed: str, detail: str) -> Check:
    return lambda value, path, _: () if value == allowed else (errors.forbidden(path, f"{detail} {allowed} {_INLINE}"),)


def _validate_one_source(source: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    if len(source) != 1:
        error = errors.forbidden if source else errors.required
        yield error(path, "must specify exactly one of inlineVolumeSpec and persistentVolumeName")


_INLINE_SPEC: Final = struct(
    forbid("claimRef", "capacity", "nodeAffinity", "storageClassName", detail=f"may not be specified {_INLINE}"),
    validate_source,
    csi=Required(detail=f"has to be specified {_INLINE}"),
    accessModes=Required(ACCESS_MODES),
    persistentVolumeReclaimPolicy=_only("Retain", "may only be"),
    volumeMode=_only("Filesystem", "may not specify volumeMode other than"),
)
_SOURCE: Final = struct(
    persistentVolumeName=not_empty(detail="must specify non empty persistentVolumeName"), inlineVolumeSpec=_INLINE_SPEC
)
_TARGET: Final = struct(source=first_failure(_validate_one_source, _SOURCE), nodeName=DNS_SUBDOMAIN)
_VOLUME_NAME: Final = struct(source=struct(persistentVolumeName=DNS_SUBDOMAIN))
_WITHOUT_NAMES: Final = struct(_TARGET, attacher=Required())
_NEW_SPEC: Final = since(
    Feature.ATTACHMENT_UPDATE_CHECKS_NAMES,
    struct(_TARGET, _VOLUME_NAME, attacher=declared(DECLARED_DRIVER_NAME, before=CSI_DRIVER_NAME.check)),
    before=all_of(_WITHOUT_NAMES, struct(attacher=CSI_DRIVER_NAME), _VOLUME_NAME),
)
_UPDATED_SPEC: Final = since(
    Feature.ATTACHMENT_UPDATE_CHECKS_NAMES,
    struct(_TARGET, _VOLUME_NAME, attacher=CSI_DRIVER_NAME),
    before=_WITHOUT_NAMES,
)
_VOLUME_ERROR: Final = struct(message=max_bytes(1024), errorCode=between(0, MAX_INT32))
_STATUS: Final = struct(attachError=_VOLUME_ERROR, detachError=_VOLUME_ERROR)


class VolumeAttachmentStrategy(BuiltinStrategy):
    """Defaults and validates VolumeAttachments, and defines their ``kubectl get`` columns."""

    allow_unconditional_update = False
    return_deleted_object = True
    status_resets_metadata = True
    metadata_rules = CORE_METADATA_RULES._replace(update_checks=False)
    spec_check = staticmethod(_NEW_SPEC)
    status_check = staticmethod(_STATUS)
    table_columns = (
        NAME_COLUMN,
        (Column("Attacher", "string", "name", "The CSI driver."), string_field("spec.attacher")),
        column("PV", "The PersistentVolume.", string_field("spec.source.persistentVolumeName")),
        column("Node", "The node to attach the volume to.", string_field("spec.nodeName")),
        column(
            "Attached",
            "Whether the volume is attached.",
            lambda obj: obj["status"]["attached"],
            cell_type="boolean",
        ),
        AGE_COLUMN,
    )

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        set_source_defaults(obj["spec"]["source"].get("inlineVolumeSpec", {}))

    @override
    def prepare_for_status_update(self, new: JsonObject, old: JsonObject) -> None:
        if not self.kube.has(Feature.MUTABLE_CSI_NODE_ALLOCATABLE):
            for name in ("attachError", "detachError"):
                new["status"].get(name, {}).pop("errorCode", None)

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        yield from twice_before(Feature.UPDATES_VALIDATED_ONCE, _UPDATED_SPEC(new["spec"], SPEC, self.scope), self.kube)
        yield from declared_immutable(self.validate_unchanged(new, old, "spec"), self.kube)
