"""Validation of each type of pod volume, such as hostPath, nfs and csi. PersistentVolumes reuse many of the checks."""

import re
from collections.abc import Iterator, Mapping
from typing import Final

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import names
from crdkit.apiserver.resources.builtin.checks import (
    ANNOTATIONS,
    DNS_LABEL,
    DNS_SUBDOMAIN,
    LABELS,
    between,
    invalid_if,
    max_bytes,
    one_of,
    string_format,
)
from crdkit.apiserver.resources.builtin.field_types.claim_spec import CLAIM_SPEC
from crdkit.apiserver.resources.builtin.field_types.resource_lists import quantity
from crdkit.apiserver.resources.builtin.rules import (
    Always,
    Check,
    Required,
    Scope,
    all_of,
    not_empty,
    reported_as,
    since,
    struct,
)
from crdkit.apiserver.resources.core.pod.validation.common import NO_BACKSTEPS, PULL_POLICY, RELATIVE_PATH, PodScope
from crdkit.apiserver.resources.core.pod.validation.projections import CONFIG_MAP, DOWNWARD_API, PROJECTED, SECRET

_ISCSI_NAME: Final = re.compile(
    r"iqn\.\d{4}-\d{2}\.[-.a-zA-Z0-9]+:[^,;*&$|\s]+|eui.[a-zA-Z0-9]{16}|naa.[a-zA-Z0-9]{32}", re.ASCII
)
_HOST_AND_PORT: Final = re.compile(r"(?:\[[^\[\]]*\]|[^:\[\]]*):[^:\[\]]*")
_BLOB_URI: Final = "https://{account-name}.blob.core.windows.net/{container-name}/{disk-name}.vhd"
_MANAGED_URI: Final = "/subscriptions/{sub-id}/resourcegroups/{group-name}/providers/microsoft.compute/disks/{disk-id}"
ISCSI_NAME_TOO_LONG: Final = (
    "Total length of <volume name>:<iscsi.targetPortal> must be under 64 characters "
    "if iscsi.initiatorName is specified."
)
_LUN: Final = between(0, 255)
_PARTITION: Final = between(1, 255)
_SECRET_REF: Final = struct(name=Required())


def _validate_size_limit(size: str, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    if quantity(size).number < 0:
        yield errors.forbidden(path, "SizeLimit field must be a valid resource quantity")


def iscsi_source(prefix_hint: str = "") -> Check:
    """Return the check of an iSCSI source. ``prefix_hint`` ends the error for a name without a known prefix."""

    def validate_name(name: str, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
        if not _ISCSI_NAME.fullmatch(name):
            hint = "" if name.startswith(("iqn", "eui", "naa")) else prefix_hint
            yield errors.invalid(path, name, f"must be valid format{hint}")

    return struct(
        _validate_chap_secret,
        targetPortal=Required(),
        iqn=Required(validate_name),
        lun=_LUN,
        initiatorName=reported_as("initiatorname", validate_name),
    )


def _validate_chap_secret(source: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    if source.keys() & ("chapAuthDiscovery", "chapAuthSession") and "secretRef" not in source:
        yield errors.required(path / "secretRef")


def _validate_flocker(source: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    if not source:
        yield errors.required(path, "one of datasetName and datasetUUID is required")
    elif len(source) > 1:
        yield errors.invalid(path, "resource", "datasetName and datasetUUID can not be specified simultaneously")


def _validate_quobyte(source: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    detail = "must be a host:port pair or multiple pairs separated by commas"
    if not source["registry"]:
        yield errors.required(path / "registry", detail)
    elif len(source.get("tenant", "")) > 64:
        yield errors.required(path / "tenant", "must be a UUID and may not exceed a length of 64 characters")
    elif not all(map(_HOST_AND_PORT.fullmatch, source["registry"].split(","))):
        yield errors.invalid(path / "registry", source["registry"], detail)


def _validate_fibre_channel(source: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    if targets := source.get("targetWWNs"):
        if "wwids" in source:
            detail = "targetWWNs and wwids can not be specified simultaneously"
            yield errors.invalid(path / "targetWWNs", fmt.strings(targets), detail)
        if "lun" not in source:
            yield errors.required(path / "lun", "lun is required if targetWWNs is specified")
        yield from _LUN(source.get("lun", 0), path / "lun", scope)
    elif "wwids" not in source:
        yield errors.required(path / "targetWWNs", "must specify either targetWWNs or wwids, but not both")


def _validate_flex_options(options: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    for key in options:
        if f".{key.partition('/')[0].lower()}".endswith((".kubernetes.io", ".k8s.io")):
            yield errors.invalid(path.key(key), key, "kubernetes.io and k8s.io namespaces are reserved")


def _validate_disk_uri(source: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    pattern = _MANAGED_URI if source["kind"] == "Managed" else _BLOB_URI
    if not source["diskURI"].startswith(pattern.partition("{")[0]):
        yield errors.not_supported(path / "diskURI", source["diskURI"], [pattern])


def _validate_claim_metadata(metadata: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    for name, value in metadata.items():
        if name not in ("labels", "annotations") and value is not None:
            yield errors.forbidden(path / name.replace("uid", "uID"), "cannot be set")


def _validate_image_reference(reference: str, path: FieldPath, scope: PodScope) -> Iterator[FieldError]:
    is_required = scope.pod_name is not None or scope.kube.has(Feature.TEMPLATE_IMAGE_VOLUME_REFERENCE)
    if is_required and not reference:
        yield errors.required(path)


_DRIVER_FORMAT: Final = all_of(max_bytes(63), string_format(lambda name: names.dns1123_subdomain(name.lower())))
CSI_DRIVER_NAME: Final = Always(
    since(Feature.POD_ERROR_WORDING, not_empty(_DRIVER_FORMAT), before=all_of(not_empty(), _DRIVER_FORMAT))
)
TEMPLATE_METADATA: Final = struct(_validate_claim_metadata, annotations=ANNOTATIONS, labels=LABELS)
_CLAIM_TEMPLATE: Final = struct(metadata=TEMPLATE_METADATA, spec=CLAIM_SPEC)

SOURCES: Final[Mapping[str, Check]] = {
    "emptyDir": struct(
        sizeLimit=_validate_size_limit,
        mode=between(0, 0o1777, "must be a number between 0 and 01777 (octal), both inclusive"),
    ),
    "hostPath": struct(
        path=Required(NO_BACKSTEPS),
        type=one_of(
            "", "BlockDevice", "CharDevice", "Directory", "DirectoryOrCreate", "File", "FileOrCreate", "Socket"
        ),
    ),
    "gitRepo": struct(repository=Required(), directory=RELATIVE_PATH),
    "gcePersistentDisk": reported_as("persistentDisk", struct(pdName=Required(), partition=_PARTITION)),
    "awsElasticBlockStore": struct(volumeID=Required(), partition=_PARTITION),
    "secret": SECRET,
    "nfs": struct(
        server=Required(),
        path=Always(not_empty(), invalid_if(lambda path: not path.startswith("/"), "must be an absolute path")),
    ),
    "iscsi": iscsi_source(" starting with iqn, eui, or naa"),
    "glusterfs": struct(endpoints=Required(), path=Required()),
    "flocker": struct(_validate_flocker, datasetName=invalid_if(lambda name: "/" in name, "must not contain '/'")),
    "persistentVolumeClaim": struct(claimName=Required()),
    "rbd": struct(monitors=Required(), image=Required()),
    "cinder": struct(volumeID=Required(), secretRef=_SECRET_REF),
    "cephfs": struct(monitors=Required()),
    "quobyte": struct(_validate_quobyte, volume=Required()),
    "downwardAPI": DOWNWARD_API,
    "fc": _validate_fibre_channel,
    "flexVolume": struct(driver=Required(), options=_validate_flex_options),
    "configMap": CONFIG_MAP,
    "azureFile": struct(secretName=Required(), shareName=Required()),
    "vsphereVolume": struct(volumePath=Required()),
    "photonPersistentDisk": struct(pdID=Required()),
    "portworxVolume": struct(volumeID=Required()),
    "azureDisk": struct(
        _validate_disk_uri,
        diskName=Required(),
        diskURI=Required(),
        cachingMode=one_of("None", "ReadOnly", "ReadWrite"),
        kind=one_of("Dedicated", "Managed", "Shared"),
    ),
    "storageos": struct(volumeName=Required(DNS_LABEL), volumeNamespace=DNS_LABEL, secretRef=_SECRET_REF),
    "projected": PROJECTED,
    "scaleIO": struct(gateway=Required(), system=Required(), volumeName=Required()),
    "csi": struct(
        driver=CSI_DRIVER_NAME, nodePublishSecretRef=all_of(_SECRET_REF, reported_as("", struct(name=DNS_SUBDOMAIN)))
    ),
    "ephemeral": struct(volumeClaimTemplate=Required(_CLAIM_TEMPLATE)),
    "image": struct(reference=Always(_validate_image_reference), pullPolicy=PULL_POLICY),
}
"""The check for each type of volume. If a volume sets several, all but the first in this order are rejected."""
