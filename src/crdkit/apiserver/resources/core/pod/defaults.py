"""Sets default values in pod specs. Some, such as requests copied from limits, apply to Pods but not to templates."""

import re
from collections.abc import Mapping
from typing import Final

from crdkit.apimachinery.gocompat.lru import cache_short_strings
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.resources.builtin.field_types.claim_spec import set_claim_spec_defaults
from crdkit.apiserver.resources.builtin.field_types.resource_lists import HUGE_PAGES, is_limit_only, max_lists, round_up
from crdkit.apiserver.resources.core.pod.compute import (
    CPU_AND_MEMORY,
    container_total,
    is_pod_level_resource,
    unlimited_resources,
)
from crdkit.apiserver.resources.core.pod.traversal import HOOKS, PROBES, all_containers

_SPEC: Final = {
    "restartPolicy": "Always",
    "terminationGracePeriodSeconds": 30,
    "dnsPolicy": "ClusterFirst",
    "schedulerName": "default-scheduler",
}
_CONTAINER: Final = {"terminationMessagePath": "/dev/termination-log", "terminationMessagePolicy": "File"}
_PROBE: Final = {"timeoutSeconds": 1, "periodSeconds": 10, "successThreshold": 1, "failureThreshold": 3}
_MEMBERS: Final[Mapping[str, JsonObject]] = {
    "httpGet": {"path": "/", "scheme": "HTTP"},
    "grpc": {"service": ""},
    "fieldRef": {"apiVersion": "v1"},
    "fileKeyRef": {"optional": False},
    "serviceAccountToken": {"expirationSeconds": 3600},
}
"""The defaults of the members of handlers, environment variable sources and projections."""
_VOLUME_SOURCES: Final[Mapping[str, JsonObject]] = {
    **{source: {"defaultMode": 0o644} for source in ("secret", "configMap", "downwardAPI", "projected")},
    "hostPath": {"type": ""},
    "iscsi": {"iscsiInterface": "default"},
    "rbd": {"pool": "rbd", "user": "admin", "keyring": "/etc/ceph/keyring"},
    "azureDisk": {"cachingMode": "ReadWrite", "fsType": "ext4", "readOnly": False, "kind": "Shared"},
    "scaleIO": {"storageMode": "ThinProvisioned", "fsType": "xfs"},
}

_HOST: Final = r"(?:[a-zA-Z0-9]++(?>(?:\.|-++)[a-zA-Z0-9]++)*+|\[[a-fA-F0-9:]++\])(?::[0-9]++)?"
_IMAGE: Final = re.compile(
    rf"(?![a-f0-9]{{64}}\Z)(?:{_HOST}/)?(?P<path>[a-z0-9]++(?>(?:__|[._/]|-++)[a-z0-9]++)*+)"
    r"(?P<latest>:latest)?(?(latest)(?:@(?:sha256:[a-f0-9]{64}|sha384:[a-f0-9]{96}|sha512:[a-f0-9]{128}))?)"
)
"""A valid image reference whose tag is "latest", or that has neither a tag nor a digest."""
_MAX_IMAGE_PATH: Final = 255


def set_spec_defaults(spec: JsonObject, kube: KubeVersion) -> None:
    """Apply the defaults that Pods and pod templates share, in place."""
    _fill(spec, _SPEC)
    spec.setdefault("securityContext", {})
    if account := spec.get("serviceAccountName") or spec.get("serviceAccount"):
        spec["serviceAccountName"] = spec["serviceAccount"] = account
    for volume in spec.get("volumes", ()):
        _set_volume_defaults(volume, kube)
    for container in all_containers(spec):
        _set_container_defaults(container)
    round_up(spec.get("overhead"))
    _round_requirements(spec)


def set_pod_defaults(pod: JsonObject, kube: KubeVersion) -> None:
    """Apply the defaults of a Pod in place."""
    spec = pod["spec"]
    set_spec_defaults(spec, kube)
    spec.setdefault("enableServiceLinks", True)
    if spec["terminationGracePeriodSeconds"] < 0:
        spec["terminationGracePeriodSeconds"] = 1
    for container in (*(spec.get("containers") or ()), *spec.get("initContainers", ())):
        for name, limit in container["resources"].get("limits", {}).items():
            if not is_limit_only(name, kube):
                container["resources"].setdefault("requests", {}).setdefault(name, limit)
        for port in container.get("ports", ()):
            if spec.get("hostNetwork") and port["containerPort"]:
                port.setdefault("hostPort", port["containerPort"])
    if kube.has(Feature.PROBE_PROTOCOL):
        set_http_protocols(spec)
    if kube.has(Feature.POD_LEVEL_RESOURCES) and not kube.has(Feature.LATE_POD_LEVEL_DEFAULTS):
        _set_early_pod_level_defaults(spec)
    _align_pod_ips(pod["status"])
    for item in (*pod["status"].get("initContainerStatuses", ()), *pod["status"].get("containerStatuses", ())):
        round_up(item.get("allocatedResources"))
        _round_requirements(item)


def set_http_protocols(spec: JsonObject) -> None:
    """Default the protocol of each httpGet probe and hook in the spec of a Pod, in place."""
    for container in all_containers(spec):
        probes = [container[name] for name in container.keys() & PROBES]
        hooks = [hook for name, hook in container.get("lifecycle", {}).items() if name in HOOKS]
        for handler in (*probes, *hooks):
            if "httpGet" in handler:
                handler["httpGet"].setdefault("protocol", "HTTP1")


def _set_early_pod_level_defaults(spec: JsonObject) -> None:
    """Default ``spec.resources`` as releases before 1.37 do while decoding: only a pod with limits gets requests."""
    if spec.get("resources"):
        _set_huge_page_limits(spec)
        if spec["resources"].get("limits"):
            _set_pod_level_requests(spec)


def set_pod_level_defaults(spec: JsonObject, kube: KubeVersion) -> None:
    """Complete the requests and limits in a pod's ``spec.resources`` from those of its containers, in place (KEP-2837).

    From 1.37, this follows mutating admission, so that it counts the containers that webhooks inject.
    """
    if spec.get("resources"):
        _set_huge_page_limits(spec)
        _set_pod_level_requests(spec)
        _set_pod_level_limits(spec, kube)


def _set_huge_page_limits(spec: JsonObject) -> None:
    resources = spec["resources"]
    for name, value in container_total(spec, "limits").items():
        if name.startswith(HUGE_PAGES) and name not in resources.get("requests", ()):
            resources.setdefault("limits", {}).setdefault(name, value)


def _set_pod_level_requests(spec: JsonObject) -> None:
    resources = spec["resources"]
    total = container_total(spec, "requests")
    defaults = resources.get("limits", {}) | {name: total[name] for name in CPU_AND_MEMORY if name in total}
    for name, value in defaults.items():
        if is_pod_level_resource(name):
            resources.setdefault("requests", {}).setdefault(name, value)


def _set_pod_level_limits(spec: JsonObject, kube: KubeVersion) -> None:
    """Limit each requested resource that every container limits, to their total or to the request if that is more."""
    resources = spec["resources"]
    total = container_total(spec, "limits")
    max_lists(total, resources.get("requests", {}))
    containers = all_containers(spec)
    unlimited = unlimited_resources(spec, kube)
    for name in filter(is_pod_level_resource, resources.get("requests", ())):
        if name not in unlimited and all(name in container["resources"].get("limits", ()) for container in containers):
            resources.setdefault("limits", {}).setdefault(name, total[name])


def _align_pod_ips(status: JsonObject) -> None:
    """Make podIP the first of podIPs. If they disagree, podIP wins, because old clients change only that."""
    first = status["podIPs"][0]["ip"] if status.get("podIPs") else ""
    if status.get("podIP", first) != first:
        status["podIPs"] = [{"ip": status["podIP"]}]
    elif first:
        status["podIP"] = first


def set_source_defaults(volume: JsonObject) -> None:
    """Default the volume source (hostPath, iscsi and so on) of a pod's Volume or a PersistentVolumeSpec, in place."""
    _fill_members(volume, _VOLUME_SOURCES)


def _fill(obj: JsonObject, defaults: Mapping[str, object]) -> None:
    for name, value in defaults.items():
        if obj.get(name) is None:
            obj[name] = value


def _fill_members(union: JsonObject, defaults: Mapping[str, JsonObject] = _MEMBERS) -> None:
    for name in union.keys() & defaults.keys():
        _fill(union[name], defaults[name])


def _round_requirements(holder: JsonObject) -> None:
    if resources := holder.get("resources"):
        round_up(resources.get("limits"))
        round_up(resources.get("requests"))


@cache_short_strings
def _pull_policy(image: str) -> str:
    match = _IMAGE.fullmatch(image)
    return "Always" if match and len(match["path"]) <= _MAX_IMAGE_PATH else "IfNotPresent"


def _set_container_defaults(container: JsonObject) -> None:
    _fill(container, _CONTAINER)
    container.setdefault("imagePullPolicy", _pull_policy(container.get("image", "")))
    _round_requirements(container)
    for port in container.get("ports", ()):
        port.setdefault("protocol", "TCP")
    for variable in container.get("env", ()):
        if "valueFrom" in variable:
            _fill_members(variable["valueFrom"])
    for name in container.keys() & PROBES:
        _fill(container[name], _PROBE)
        _fill_members(container[name])
    for name in container.get("lifecycle", {}).keys() & HOOKS:
        _fill_members(container["lifecycle"][name])


def _set_volume_defaults(volume: JsonObject, kube: KubeVersion) -> None:
    if len(volume) == 1:
        volume["emptyDir"] = {}
    set_source_defaults(volume)
    for holder in (volume, *(volume.get("projected", {}).get("sources") or ())):
        _fill_members(holder)
        for item in holder.get("downwardAPI", {}).get("items", ()):
            _fill_members(item)
    if (image := volume.get("image")) is not None and kube.has(Feature.IMAGE_VOLUMES):
        image.setdefault("pullPolicy", _pull_policy(image.get("reference", "")))
    if claim := volume.get("ephemeral", {}).get("volumeClaimTemplate"):
        set_claim_spec_defaults(claim["spec"])
