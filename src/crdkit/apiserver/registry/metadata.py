"""The ObjectMeta fields that the server sets or checks when an object is written."""

import os
from typing import Final

from crdkit.apimachinery.gocompat import fmt, json, numeric
from crdkit.apimachinery.meta import errors, time, uids
from crdkit.apimachinery.meta.errors import FieldError, warning_about
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import METADATA, ROOT
from crdkit.apimachinery.meta.status import bad_request, conflict, invalid, unknown
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import names, objectmeta
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.types import json_fields
from crdkit.apiserver.registry.info import ResourceInfo
from crdkit.apiserver.registry.request import Request
from crdkit.apiserver.registry.strategy import copy_field
from crdkit.apiserver.trace.decisions import note_conflict, note_ignored

METADATA_PATH: Final = ROOT / "metadata"

_BYTE_TO_SUFFIX: Final = (b"bcdfghjklmnpqrstvwxz2456789" * 10)[:256]
_SUFFIX_LENGTH: Final = 5
_MAX_PREFIX_BYTES: Final = 58
_SYSTEM_FIELDS: Final = ("creationTimestamp", "uid", "deletionTimestamp", "deletionGracePeriodSeconds", "selfLink")
_INDEPENDENT_FIELDS: Final = ("generateName", "labels", "annotations", "ownerReferences", "finalizers", "managedFields")
"""Optional metadata fields whose validity depends on no other field, so an unchanged value is not validated again."""


def metadata_of(obj: JsonObject) -> JsonObject:
    """Return an object's metadata, adding an empty one if it has none."""
    metadata = obj.get("metadata")
    if not isinstance(metadata, dict):
        metadata = obj["metadata"] = {}
    return metadata


def wipe_system_fields(metadata: JsonObject) -> None:
    """Remove the fields that a client cannot set on create."""
    for field in _SYSTEM_FIELDS:
        metadata.pop(field, None)


def fill_system_fields(metadata: JsonObject) -> None:
    """Set the UID and creation time of a new object."""
    metadata["creationTimestamp"] = time.now()
    metadata["uid"] = uids.new_uid()


def copy_system_fields(new: JsonObject, old: JsonObject) -> None:
    """Copy server-controlled fields from the stored metadata ``old`` to the updated metadata ``new``.

    The generation, creationTimestamp and any deletionTimestamp are overwritten. The UID and grace period are copied
    only if the client omitted them, so that validation can reject a change.
    """
    new.pop("selfLink", None)
    copy_field(new, old, "generation")
    copy_field(new, old, "creationTimestamp")
    if not new.get("uid"):
        copy_field(new, old, "uid")
    if old.get("deletionTimestamp") is not None:
        copy_field(new, old, "deletionTimestamp")
    if new.get("deletionGracePeriodSeconds") is None:
        copy_field(new, old, "deletionGracePeriodSeconds")


def reset_metadata(new: JsonObject, old: JsonObject) -> None:
    """Give the object ``new`` the metadata of ``old``, except for managedFields."""
    for name in ("labels", "annotations", "finalizers", "ownerReferences"):
        if name in new["metadata"]:
            note_ignored(METADATA_PATH / name, new["metadata"][name], old["metadata"].get(name))
    managed_fields = new["metadata"].get("managedFields")
    new["metadata"] = dict(old["metadata"])
    set_managed_fields(new, managed_fields)


def set_managed_fields(obj: JsonObject, entries: list[JsonObject] | None) -> None:
    """Set an object's managedFields, or remove the field if there are no entries."""
    if entries:
        metadata_of(obj)["managedFields"] = entries
    else:
        metadata_of(obj).pop("managedFields", None)


def generate_name(prefix: str) -> str:
    """Return a name of at most 63 bytes made of ``prefix`` and a random suffix."""
    suffix = os.urandom(_SUFFIX_LENGTH).translate(_BYTE_TO_SUFFIX).decode()
    return prefix.encode()[:_MAX_PREFIX_BYTES].decode(errors="replace") + suffix


def ensure_namespace(metadata: JsonObject, info: ResourceInfo, namespace: str) -> None:
    """Put an object into the request's namespace. Raises `StatusError` (400) if it names another one."""
    if not (info.namespaced and namespace):
        metadata.pop("namespace", None)
    elif metadata.get("namespace") in (None, "", namespace):
        metadata["namespace"] = namespace
    else:
        raise bad_request("the namespace of the provided object does not match the namespace sent on the request")


def ensure_matches_url(metadata: JsonObject, info: ResourceInfo, request: Request) -> None:
    """Raise `StatusError` (400) unless an object's name and namespace match the request URL.

    A missing namespace is filled in from the URL.
    """
    ensure_namespace(metadata, info, request.namespace)
    name = metadata.get("name")
    if not name:
        raise bad_request(
            f"the name of the object ({request.name} based on URL) was undeterminable: name must be provided"
        )
    if name != request.name:
        raise bad_request(f"the name of the object ({name}) does not match the name on the URL ({request.name})")


def check_path_segment(name: str) -> None:
    """Raise `StatusError` (400) if the name in a URL cannot be part of a storage key."""
    if messages := names.path_segment(name):
        raise bad_request(f"Name parameter invalid: {fmt.quote(name)}: {';'.join(messages)}")


def parse_revision(resource_version: str) -> int:
    """Parse a resourceVersion. Raises `ValueError` with the message of Go's ``strconv.ParseUint``."""
    if not resource_version.isascii() or not resource_version.isdigit():
        raise ValueError(f"strconv.ParseUint: parsing {fmt.quote(resource_version)}: invalid syntax")
    revision = numeric.parse_decimal(resource_version)
    if revision >= 1 << 64:
        raise ValueError(f"strconv.ParseUint: parsing {fmt.quote(resource_version)}: value out of range")
    return revision


def revision_of(metadata: JsonObject) -> int:
    """Return the resourceVersion as a number, 0 if unset. Raises `StatusError` (500) if it is malformed."""
    try:
        return parse_revision(metadata.get("resourceVersion") or "0")
    except ValueError as error:
        raise unknown(str(error)) from error


def has_resource_version(metadata: JsonObject) -> bool:
    """Return whether an update is conditional on a resourceVersion."""
    return metadata.get("resourceVersion") not in (None, "", "0")


def check_resource_version(new: JsonObject, old: JsonObject, info: ResourceInfo) -> None:
    """Raise `StatusError` unless an update is based on the stored resourceVersion."""
    if not has_resource_version(new):
        error = errors.invalid(METADATA / "resourceVersion", fmt.Typed(0, "0x0"), "must be specified for an update")
        raise invalid(info.group_resource, old["name"], [error], info.kube)
    if revision_of(new) != int(old["resourceVersion"]):
        message = "the object has been modified; please apply your changes to the latest version and try again"
        note_conflict(int(old["resourceVersion"]))
        raise conflict(info.group_resource, old["name"], message)


def validate_update(new: JsonObject, old: JsonObject, info: ResourceInfo) -> list[FieldError]:
    """Validate an update of ObjectMeta from ``old`` to ``new``, using the checks that apply to every kind."""
    unchecked = new.copy()
    for field in _INDEPENDENT_FIELDS:
        if field in new and new[field] == old.get(field):
            del unchecked[field]
    field_errors = objectmeta.check_create(
        unchecked, METADATA_PATH, namespaced=info.namespaced, name_check=names.path_segment, kube=info.kube
    )
    if field_errors:
        return field_errors + objectmeta.check_update(new, old, METADATA_PATH, kube=info.kube)
    return objectmeta.check_transition(new, old, METADATA_PATH)


def dedupe_owner_references(metadata: JsonObject, warnings: list[str], *, after_admission: bool = False) -> None:
    """Remove exact duplicates from ``metadata.ownerReferences``, and append to ``warnings`` if there were any.

    ``after_admission`` makes the warning say that the duplicates were found after mutating admission.
    """
    owners = metadata.get("ownerReferences")
    if not owners or len(owners) == 1:
        return
    unique: dict[bytes, JsonObject] = {}
    duplicate_uids: list[str] = []
    for owner in owners:
        encoded = json.encode(owner, sort=True)
        if encoded in unique:
            duplicate_uids.append(owner.get("uid", ""))
        else:
            unique[encoded] = owner
    if duplicate_uids:
        metadata["ownerReferences"] = list(unique.values())
        when = " after mutating admission happens" if after_admission else ""
        text = (
            f".metadata.ownerReferences contains duplicate entries{when}; API server dedups owner references in 1.20+, "
            "and may reject such requests as early as 1.24; please fix your requests; "
            f"duplicate UID(s) observed: {', '.join(duplicate_uids)}"
        )
        warnings.append(warning_about(METADATA, text))


def with_null_creation_timestamp(obj: JsonObject, kube: KubeVersion) -> JsonObject:
    """Return a built-in object with ``creationTimestamp: null`` added if it has no creation time.

    Only older Kubernetes releases write an unset timestamp that way. For newer ones, ``obj`` is returned unchanged.
    """
    if kube.has(Feature.OMIT_NULL_CREATION_TIMESTAMP):
        return obj
    meta = {"creationTimestamp": None, **obj["metadata"]}
    return obj | {"metadata": {name: meta[name] for name in json_fields("meta.v1.ObjectMeta", kube) if name in meta}}
