"""Removes fields from a pod if they need a feature gate that is off by default in the emulated Kubernetes version."""

from __future__ import annotations

from collections.abc import Mapping
from functools import cache
from typing import Final, TypeAlias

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
_FIELDS: Final = {"spec": _SPEC_FIELDS, "container": _CONTAINER_FIELDS, "status": _STATUS_FIELDS}

_Tree: TypeAlias = dict[str, "_Tree"]
"""Field paths as nested dictionaries. The key `_DISABLED` marks the end of a path."""
_DISABLED: Final = ""


def drop_disabled_spec_fields(spec: JsonObject, old: JsonObject, kube: KubeVersion) -> None:
    """Remove the pod spec fields whose feature gates are off, unless the stored spec already uses them.

    ``old`` is the stored spec, or empty on create.
    """
    containers = all_containers(spec)
    images = [volume for volume in spec.get("volumes", ()) if "image" in volume]
    signals_only = [container for container in containers if container.get("lifecycle", {}).keys() == {"stopSignal"}]
    _drop(_disabled_fields("spec", kube), [spec], [old] if old else [])
    _drop(_disabled_fields("container", kube), containers, all_containers(old))
    if kube.has(Feature.DROP_CONTAINER_RESTART_POLICY) and any("restartPolicy" in each for each in containers):
        _drop({"restartPolicy": {_DISABLED: {}}}, _non_sidecars(spec), _non_sidecars(old))
    for container in signals_only:
        if not container["lifecycle"]:
            del container["lifecycle"]
    if dropped := {volume["name"] for volume in images if "image" not in volume}:
        _drop_named([spec], "volumes", dropped)
        _drop_named(containers, "volumeMounts", dropped)


def drop_disabled_status_fields(status: JsonObject, old: JsonObject, kube: KubeVersion) -> None:
    """Remove the pod status fields whose feature gates are off, unless the stored status ``old`` already uses them."""
    _drop(_disabled_fields("status", kube), [status], [old])


@cache
def _disabled_fields(struct: str, kube: KubeVersion) -> _Tree:
    """Return the pod fields whose feature gates are off in a Kubernetes version, as a tree of field names.

    ``struct`` selects the part of the pod: ``spec``, ``container`` or ``status``.
    """
    tree: _Tree = {}
    for path, feature in _FIELDS[struct].items():
        if not (feature and kube.has(feature)):
            node = tree
            for name in (*path.split("."), _DISABLED):
                node = node.setdefault(name, {})
    return tree


def _drop(disabled: _Tree, new: list[JsonObject], old: list[JsonObject]) -> None:
    """Recursively remove the fields whose feature gates are off, unless the stored pod already uses them.

    ``new`` and ``old`` are corresponding parts of the incoming and the stored pod, such as their containers. A field
    is kept in all of ``new`` if any item of ``old`` has it.
    """
    used: set[str] = set()
    for obj in new:
        used |= obj.keys() & disabled.keys()
    for name in used:
        if _DISABLED in disabled[name] and not any(name in obj for obj in old):
            for obj in new:
                obj.pop(name, None)
        else:
            _drop(disabled[name], _children(new, name), old and _children(old, name))


def _children(objects: list[JsonObject], name: str) -> list[JsonObject]:
    """Collect the dicts under the key ``name`` of each object into one flat list, such as all containers' ports."""
    children = []
    for obj in objects:
        child = obj.get(name)
        if type(child) is dict:
            children.append(child)
        elif type(child) is list and child and type(child[0]) is dict:
            children += child
    return children


def _non_sidecars(spec: JsonObject) -> list[JsonObject]:
    init = [container for container in spec.get("initContainers", ()) if not is_sidecar(container)]
    return all_containers(spec | {"initContainers": init})


def _drop_named(objects: list[JsonObject], name: str, dropped: set[str]) -> None:
    for obj in objects:
        if kept := [item for item in obj.pop(name, ()) if item["name"] not in dropped]:
            obj[name] = kept
