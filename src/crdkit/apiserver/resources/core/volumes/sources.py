"""Validation of a PersistentVolume's source, such as csi or nfs.

Most checks are shared with pod volumes. The main difference is that Secret references here also have a namespace.
"""

from collections.abc import Iterator, Mapping
from typing import Final

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.resources.builtin.checks import DNS_LABEL, DNS_SUBDOMAIN, invalid_if
from crdkit.apiserver.resources.builtin.rules import Check, Required, Scope, all_of, first_failure, not_empty, struct
from crdkit.apiserver.resources.core.pod.validation.common import NO_BACKSTEPS
from crdkit.apiserver.resources.core.pod.validation.volume_sources import CSI_DRIVER_NAME, SOURCES, iscsi_source

_NAMESPACED_SECRET: Final = struct(secretRef=struct(namespace=Required()))
_CSI_SECRET: Final = struct(name=Required(DNS_SUBDOMAIN), namespace=Required(DNS_LABEL))
_EMPTY_NAMESPACE: Final = invalid_if(
    lambda name: not name, "if the endpointnamespace is set, it must be a valid namespace name"
)
_RULES: Final[Mapping[str, Check]] = {
    **SOURCES,
    "azureFile": all_of(SOURCES["azureFile"], struct(secretNamespace=not_empty())),
    "cinder": all_of(SOURCES["cinder"], _NAMESPACED_SECRET),
    "csi": struct(
        driver=CSI_DRIVER_NAME,
        volumeHandle=Required(),
        controllerPublishSecretRef=_CSI_SECRET,
        controllerExpandSecretRef=_CSI_SECRET,
        nodePublishSecretRef=_CSI_SECRET,
        nodeExpandSecretRef=_CSI_SECRET,
    ),
    "glusterfs": all_of(SOURCES["glusterfs"], struct(endpointsNamespace=first_failure(_EMPTY_NAMESPACE, DNS_LABEL))),
    "iscsi": all_of(iscsi_source(), struct(secretRef=struct(name=Required()))),
    "local": struct(path=Required(NO_BACKSTEPS)),
    "storageos": all_of(SOURCES["storageos"], _NAMESPACED_SECRET),
}
_PRECEDENCE: Final = (
    "hostPath", "gcePersistentDisk", "awsElasticBlockStore", "glusterfs", "flocker", "nfs", "rbd", "quobyte", "cephfs",
    "iscsi", "cinder", "fc", "flexVolume", "azureFile", "vsphereVolume", "photonPersistentDisk", "portworxVolume",
    "azureDisk", "scaleIO", "local", "storageos", "csi",
)  # fmt: skip
WITHOUT_MOUNT_ANNOTATION: Final = (
    "csi",
    "fc",
    "flexVolume",
    "flocker",
    "hostPath",
    "local",
    "portworxVolume",
    "scaleIO",
    "storageos",
)
"""The sources that do not support the mount options annotation."""


def sources_of(spec: JsonObject) -> JsonObject:
    """Return the volume source fields that a PersistentVolume's spec sets, such as ``{"csi": {...}}``.

    If an invalid spec sets several, they are returned in the order in which kube-apiserver checks them.
    """
    return {name: spec[name] for name in _PRECEDENCE if name in spec}


def validate_source(spec: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    """Validate that a spec has exactly one volume source, and validate that source."""
    if not (sources := sources_of(spec)):
        yield errors.required(path, "must specify a volume type")
    for index, (name, source) in enumerate(sources.items()):
        if index and name != "flexVolume":  # kube-apiserver lets flexVolume accompany another source.
            yield errors.forbidden(path / name.replace("cephfs", "cephFS"), "may not specify more than 1 volume type")
            continue
        yield from _RULES[name](source, path / name, scope)
        if name == "local" and "nodeAffinity" not in spec:
            yield errors.required(path / "nodeAffinity", "Local volume requires node affinity")
