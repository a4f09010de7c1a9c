"""Validation of a pod's volumes, and of the mounts and devices through which containers use them."""

from collections.abc import Iterator
from typing import Final

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import names
from crdkit.apiserver.resources.builtin.checks import DNS_LABEL, invalid_if, one_of
from crdkit.apiserver.resources.builtin.fields import items
from crdkit.apiserver.resources.builtin.rules import Check, Required, Scope, all_of, each, repeated, struct
from crdkit.apiserver.resources.core.pod.validation.common import RELATIVE_PATH, PodScope, union
from crdkit.apiserver.resources.core.pod.validation.volume_sources import ISCSI_NAME_TOO_LONG, SOURCES


def validate_volumes(volumes: list[JsonObject], path: FieldPath, scope: PodScope) -> Iterator[FieldError]:
    """Validate a pod's volumes, and add the valid ones to ``scope.volumes`` for the later checks of volume mounts."""
    generated_claims = {_claim_name(volume, scope) for volume in volumes}
    for index, volume in enumerate(volumes):
        item_path = path.index(index)
        yield from (field_errors := list(_VOLUME(volume, item_path, scope)))
        if not field_errors:
            scope.volumes[volume["name"]] = volume
        if (claim := volume.get("persistentVolumeClaim")) and claim["claimName"] in generated_claims:
            detail = "must not reference a PVC that gets created for an ephemeral volume"
            yield errors.invalid(item_path / "persistentVolumeClaim" / "claimName", claim["claimName"], detail)


def _claim_name(volume: JsonObject, scope: PodScope) -> str | None:
    """Return ``<pod>-<volume>``, the name of the PVC that will be created for a generic ephemeral volume.

    Returns None for other types of volume, or if either name is unknown, as in a pod template.
    """
    if scope.pod_name and volume["name"] and "ephemeral" in volume:
        return f"{scope.pod_name[: names.SUBDOMAIN_LIMIT]}-{volume['name']}"
    return None


def _validate_name_usage(volume: JsonObject, path: FieldPath, scope: PodScope) -> Iterator[FieldError]:
    name = volume["name"]
    if name in scope.volumes:
        yield errors.duplicate(path / "name", name)
    if claim_name := _claim_name(volume, scope):
        for message in names.dns1123_subdomain(claim_name):
            yield errors.invalid(path / "name", name, f"PVC name {fmt.quote(claim_name)}: {message}")
    if "initiatorName" in volume.get("iscsi", ()) and len(name + volume["iscsi"]["targetPortal"]) >= 64:
        yield errors.invalid(path / "name", name, ISCSI_NAME_TOO_LONG)


def _validate_exists(name: str, path: FieldPath, scope: PodScope) -> Iterator[FieldError]:
    if not name:
        yield errors.required(path)
    if name not in scope.volumes:
        yield errors.not_found(path, name)


def _validate_is_claim(name: str, path: FieldPath, scope: PodScope) -> Iterator[FieldError]:
    if name in scope.volumes and not scope.volumes[name].keys() & ("persistentVolumeClaim", "ephemeral"):
        yield errors.invalid(
            path, name, "can only use volume source type of PersistentVolumeClaim or Ephemeral for block mode"
        )


def _validate_one_sub_path(mount: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    if "subPath" in mount and "subPathExpr" in mount:
        yield errors.invalid(
            path / "subPathExpr", mount["subPathExpr"], "subPathExpr and subPath are mutually exclusive"
        )


def _validate_recursive_read_only(mount: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    if mount.get("recursiveReadOnly") in ("Enabled", "IfPossible"):
        path /= "recursiveReadOnly"
        if "readOnly" not in mount:
            yield errors.forbidden(path, "may only be specified when readOnly is true")
        if mount.get("mountPropagation", "None") != "None":
            yield errors.forbidden(path, "may only be specified when mountPropagation is None or not specified")


def _distinct(name: str) -> Check:
    return lambda entries, path, _: [
        errors.invalid(path.index(index) / name, value, "must be unique")
        for index, value in repeated(entry[name] for entry in entries)
    ]


def validate_volume_usage(container: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    """Reject volume mounts that clash with a container's volumeDevices, or are Bidirectional without ``privileged``."""
    for mount in container.get("volumeMounts", ()):
        if mount.get("mountPropagation") == "Bidirectional" and not container.get("securityContext", {}).get(
            "privileged"
        ):
            detail = "Bidirectional mount propagation is available only to privileged containers"
            yield errors.forbidden(path / "volumeMounts" / "mountPropagation", detail)
    if "volumeDevices" in container:
        yield from _validate_disjoint(container, path, "volumeMounts", "volumeDevices")
        yield from _validate_disjoint(container, path, "volumeDevices", "volumeMounts")


def _validate_disjoint(container: JsonObject, path: FieldPath, first: str, second: str) -> Iterator[FieldError]:
    used = {entry["name"]: entry[_PATH_FIELDS[second]] for entry in container.get(second, ())}
    used_paths, path_field = set(used.values()), _PATH_FIELDS[first]
    for entry, item_path in items(container, first, path):
        if entry["name"] in used:
            yield errors.invalid(item_path / "name", entry["name"], f"must not already exist in {second}")
        if entry[path_field] in used_paths:
            yield errors.invalid(
                item_path / path_field, entry[path_field], f"must not already exist as a path in {second}"
            )


_PATH_FIELDS: Final = {"volumeMounts": "mountPath", "volumeDevices": "devicePath"}
_VOLUME: Final = all_of(union("volume", SOURCES), struct(_validate_name_usage, name=Required(DNS_LABEL)))
_MOUNT_OPTIONS: Final = struct(
    _validate_recursive_read_only,
    subPath=RELATIVE_PATH,
    subPathExpr=RELATIVE_PATH,
    mountPropagation=one_of("Bidirectional", "HostToContainer", "None"),
    recursiveReadOnly=one_of("Disabled", "Enabled", "IfPossible"),
)
_DEVICE: Final = struct(
    name=all_of(_validate_exists, _validate_is_claim),
    devicePath=Required(invalid_if(lambda path: ".." in path.split("/"), "can not contain backsteps ('..')")),
)

VOLUME_MOUNTS: Final = all_of(
    each(struct(_validate_one_sub_path, name=_validate_exists, mountPath=Required())),
    _distinct("mountPath"),
    each(_MOUNT_OPTIONS, indexed=False),
)
VOLUME_DEVICES: Final = all_of(each(_DEVICE), _distinct("name"), _distinct("devicePath"))
