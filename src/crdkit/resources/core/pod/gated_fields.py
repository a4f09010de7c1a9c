"""Drops the fields of pods whose feature gates are off by default."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

from crdkit.meta.features import Feature
from crdkit.meta.types import JsonObject
from crdkit.meta.version import KubeVersion
from crdkit.resources.core.pod.compute import is_sidecar
from crdkit.resources.core.pod.traversal import CONTAINER_LISTS, PROBES, all_containers

_FILE_SOURCES: Final = ("configMap", "secret", "downwardAPI")
_CREDENTIAL_SOURCES: Final = ("serviceAccountToken", "clusterTrustBundle", "podCertificate")
_SPEC_FIELDS: Final[Mapping[str, Feature | None]] = {
    "resources": Feature.POD_LEVEL_RESOURCES,
    "resourceClaims": Feature.POD_RESOURCE_CLAIMS,
    "hostnameOverride": Feature.HOSTNAME_OVERRIDE,
    "workloadRef": None,
    "schedulingGroup": None,
    "volumes.image": Feature.IMAGE_VOLUMES,
    "volumes.projected.sources.clusterTrustBundle": Feature.CERTIFICATE_PROJECTIONS,
    "volumes.projected.sources.podCertificate": Feature.CERTIFICATE_PROJECTIONS,
    "evictionResponders": None,
    "volumes.emptyDir.mode": None,
    **{f"volumes.{source}.defaultUser": None for source in (*_FILE_SOURCES, "projected")},
    **{f"volumes.{source}.items.user": None for source in _FILE_SOURCES},
    **{f"volumes.projected.sources.{source}.items.user": None for source in _FILE_SOURCES},
    **{f"volumes.projected.sources.{source}.user": None for source in _CREDENTIAL_SOURCES},
}
"""The feature that enables each field, or None if it is off in every release. Paths pass through lists."""
_CONTAINER_FIELDS: Final[Mapping[str, Feature | None]] = {
    "resources.claims": Feature.POD_RESOURCE_CLAIMS,
    "restartPolicyRules": Feature.CONTAINER_RESTART_RULES,
    "env.valueFrom.fileKeyRef": Feature.ENV_FILES,
    "lifecycle.stopSignal": None,
    "volumeMounts.bindMountOptions": None,
    **{f"{probe}.grpc.mode": None for probe in PROBES},
    **{f"{handler}.httpGet.protocol": None for handler in (*PROBES, "lifecycle.postStart", "lifecycle.preStop")},
}
_STATUS_FIELDS: Final[Mapping[str, Feature | None]] = {
    "observedGeneration": Feature.POD_OBSERVED_GENERATION,
    "conditions.observedGeneration": Feature.POD_OBSERVED_GENERATION,
    "resourceClaimStatuses": Feature.POD_RESOURCE_CLAIMS,
    "extendedResourceClaimStatus": Feature.POD_DEVICE_STATUS,
    "resources": Feature.POD_LEVEL_RESIZE,
    "allocatedResources": Feature.POD_LEVEL_RESIZE,
    "volumeHealth": None,
    "nodeAllocatableResourceClaimStatuses": None,
    **{f"{name[:-1]}Statuses.allocatedResourcesStatus": Feature.POD_DEVICE_STATUS for name in CONTAINER_LISTS},
    **{f"{name[:-1]}Statuses.volumeMounts.volumeStatus": None for name in CONTAINER_LISTS},
}


def drop_disabled_spec_fields(spec: JsonObject, old: JsonObject, kube: KubeVersion) -> None:
    """Remove the pod spec fields whose feature gates are off, unless the stored spec already uses them.

    ``old`` is the stored spec, or empty on create.
    """
    containers = all_containers(spec)
    images = _holders([spec], "volumes.image")
    signals_only = [container for container in containers if container.get("lifecycle", {}).keys() == {"stopSignal"}]
    _drop(_SPEC_FIELDS, [spec], [old], kube)
    _drop(_CONTAINER_FIELDS, containers, all_containers(old), kube)
    if kube.has(Feature.DROP_CONTAINER_RESTART_POLICY):
        _drop({"restartPolicy": None}, _non_sidecars(spec), _non_sidecars(old), kube)
    for container in signals_only:
        if not container["lifecycle"]:
            del container["lifecycle"]
    if dropped := {volume["name"] for volume in images if "image" not in volume}:
        _drop_named([spec], "volumes", dropped)
        _drop_named(containers, "volumeMounts", dropped)


def drop_disabled_status_fields(status: JsonObject, old: JsonObject, kube: KubeVersion) -> None:
    """Remove the pod status fields whose feature gates are off, unless the stored status ``old`` already uses them."""
    _drop(_STATUS_FIELDS, [status], [old], kube)


def _drop(
    fields: Mapping[str, Feature | None], new: list[JsonObject], old: list[JsonObject], kube: KubeVersion
) -> None:
    present = {name for obj in new for name in obj}
    for path, feature in fields.items():
        if path.partition(".")[0] not in present:
            continue
        if not (feature and kube.has(feature)) and (holders := _holders(new, path)) and not _holders(old, path):
            for holder in holders:
                del holder[path.rpartition(".")[2]]


def _non_sidecars(spec: JsonObject) -> list[JsonObject]:
    init = [container for container in spec.get("initContainers", ()) if not is_sidecar(container)]
    return all_containers(spec | {"initContainers": init})


def _drop_named(objects: list[JsonObject], name: str, dropped: set[str]) -> None:
    for obj in objects:
        if kept := [item for item in obj.pop(name, ()) if item["name"] not in dropped]:
            obj[name] = kept


def _holders(objects: list[JsonObject], path: str) -> list[JsonObject]:
    """Follow a dotted path from each of ``objects``, and return the dicts in which its last field is set.

    Lists are searched item by item. For pod specs and ``volumes.image``, this returns the image volumes.
    """
    name, _, rest = path.partition(".")
    objects = [obj for obj in objects if obj.get(name) is not None]
    if not objects or not rest:
        return objects
    children = (obj[name] for obj in objects)
    return _holders([item for child in children for item in (child if isinstance(child, list) else [child])], rest)
