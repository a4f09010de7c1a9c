"""Defaults and validation of a PersistentVolumeClaim's spec, which StatefulSets and ephemeral volumes also embed."""

from collections.abc import Iterator
from typing import Final

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.resources.builtin.checks import DNS_SUBDOMAIN, LABEL_SELECTOR, one_of
from crdkit.apiserver.resources.builtin.field_types.resource_lists import (
    POSITIVE_QUANTITY,
    fractional_byte_warnings,
    round_up,
)
from crdkit.apiserver.resources.builtin.rules import Required, Scope, all_of, each, struct, unless_empty

_SHARED_MODES: Final = ("ReadOnlyMany", "ReadWriteMany", "ReadWriteOnce")


def set_claim_spec_defaults(spec: JsonObject) -> None:
    """Apply the defaults of a PersistentVolumeClaimSpec in place."""
    spec.setdefault("volumeMode", "Filesystem")
    for resources in spec["resources"].values():
        round_up(resources)


def claim_spec_warnings(spec: JsonObject, path: FieldPath) -> Iterator[str]:
    """Warn if a PersistentVolumeClaim's storage request or limit is not a whole number of bytes."""
    for section in ("requests", "limits"):
        if size := spec["resources"].get(section, {}).get("storage"):
            yield from fractional_byte_warnings({"storage": size}, path / "resources" / section)


def _validate_exclusive_mode(modes: list[str], path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    if "ReadWriteOncePod" in modes and any(mode in _SHARED_MODES for mode in modes):
        yield errors.forbidden(path, "may not use ReadWriteOncePod with other access modes")


def _validate_size(resources: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    if (size := resources.get("requests", {}).get("storage")) is None:
        yield errors.required(path.key("storage"))
    else:
        yield from POSITIVE_QUANTITY(size, path.key("storage"), scope)


def _validate_core_kind(source: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    if not source.get("apiGroup") and source["kind"] != "PersistentVolumeClaim":
        yield errors.invalid(
            path, source["kind"], "must be 'PersistentVolumeClaim' when referencing the default apiGroup"
        )


def _validate_sources_agree(spec: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    if (source := spec.get("dataSource")) and (reference := spec.get("dataSourceRef")):
        # kube-apiserver passes a field path as the value.
        value = fmt.Typed({}, 'field.Path{name:"dataSource", index:"", parent:(*field.Path)(0xc000000000)}')
        if reference.get("namespace"):
            yield errors.invalid(path, value, "may not be specified when dataSourceRef.namespace is specified")
        elif any(source.get(name) != reference.get(name) for name in ("apiGroup", "kind", "name")):
            yield errors.invalid(path, value, "must match dataSourceRef")


ACCESS_MODES: Final = all_of(each(one_of(*_SHARED_MODES, "ReadWriteOncePod"), indexed=False), _validate_exclusive_mode)
VOLUME_MODE: Final = one_of("Block", "Filesystem")
_OPTIONAL_NAME: Final = unless_empty(DNS_SUBDOMAIN)
_DATA_SOURCE: Final = struct(_validate_core_kind, name=Required(), kind=Required(), apiGroup=_OPTIONAL_NAME)
CLAIM_SPEC: Final = struct(
    _validate_sources_agree,
    accessModes=Required(ACCESS_MODES, detail="at least 1 access mode is required"),
    selector=LABEL_SELECTOR,
    resources=_validate_size,
    storageClassName=_OPTIONAL_NAME,
    volumeMode=VOLUME_MODE,
    dataSource=_DATA_SOURCE,
    dataSourceRef=_DATA_SOURCE,
    volumeAttributesClassName=_OPTIONAL_NAME,
)
