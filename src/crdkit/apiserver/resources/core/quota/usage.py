"""Computes how much an object counts against a ResourceQuota.

In this module, ``resource`` is an API resource with its group, such as ``pods`` or ``jobs.batch``.
"""

from collections.abc import Callable, Mapping
from typing import Final

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.resources.builtin.field_types.resource_lists import (
    COMPUTE_RESOURCES,
    HUGE_PAGES,
    ResourceList,
    add_lists,
    max_lists,
    milli_value,
)
from crdkit.apiserver.resources.core.pod.compute import pod_limits, pod_requests, unlimited_resources
from crdkit.apiserver.resources.core.pod.conditions import is_finished
from crdkit.apiserver.resources.core.volumes.common import storage_class_name

_COUNTED_BY_PLURAL: Final = ("configmaps", "replicationcontrollers", "resourcequotas", "secrets")
_STORAGE_CLASS: Final = ".storageclass.storage.k8s.io/"
DEVICES_SUFFIX: Final = ".deviceclass.resource.k8s.io/devices"
RESOURCE_CLAIMS: Final = "resourceclaims.resource.k8s.io"
_MAX_DEVICES: Final = 32


def consumer_of(name: str) -> str | None:
    """Return the API resource whose objects count toward a key of a ResourceQuota's ``hard``, or None if unknown.

    For example, ``requests.cpu`` gives ``pods``, and ``count/jobs.batch`` gives ``jobs.batch``.
    """
    if name.startswith("count/") or name in (*_COUNTED_BY_PLURAL, "pods"):
        return name.removeprefix("count/")
    if name in ("services", "services.nodeports", "services.loadbalancers"):
        return "services"
    if name.rpartition(_STORAGE_CLASS)[2] in ("persistentvolumeclaims", "requests.storage"):
        return "persistentvolumeclaims"
    if name.endswith(DEVICES_SUFFIX):
        return RESOURCE_CLAIMS
    is_compute = name.startswith(("requests.", HUGE_PAGES)) or name.removeprefix("limits.") in COMPUTE_RESOURCES
    return "pods" if is_compute else None


def usage_of(resource: str, obj: JsonObject, kube: KubeVersion) -> ResourceList:
    """Return what an object counts against a ResourceQuota, such as ``{"count/pods": "1", "requests.cpu": "100m"}``."""
    count = {f"count/{resource}": "1"}
    if resource in _COUNTED_BY_PLURAL:
        count[resource] = "1"
    if resource == "pods":
        return count | _pod_usage(obj, kube)
    return count | _USAGE[resource](obj) if resource in _USAGE else count


def _pod_usage(pod: JsonObject, kube: KubeVersion) -> ResourceList:
    if is_finished(pod):
        return {}
    limits = pod_limits(pod["spec"], omitted=unlimited_resources(pod["spec"], kube))
    usage = {f"limits.{name}": value for name, value in limits.items() if name in COMPUTE_RESOURCES}
    for name, value in pod_requests(pod["spec"]).items():
        usage[f"requests.{name}"] = value
        if "/" not in name:
            usage[name] = value
    return usage | {"pods": "1"}


def _service_usage(service: JsonObject) -> ResourceList:
    spec = service["spec"]
    return {
        "services": "1",
        "services.loadbalancers": "1" if spec.get("type") == "LoadBalancer" else "0",
        "services.nodeports": str(sum("nodePort" in port for port in spec.get("ports", ()))),
    }


def _claim_usage(claim: JsonObject) -> ResourceList:
    sizes = dict(claim["spec"]["resources"].get("requests", {}))
    max_lists(sizes, claim["status"].get("allocatedResources", {}))
    size = sizes.get("storage", "0")
    if milli_value(size) % 1000:
        size = str(milli_value(size) // 1000 + 1)
    usage = {"persistentvolumeclaims": "1", "requests.storage": size}
    if storage_class := storage_class_name(claim):
        usage |= {storage_class + _STORAGE_CLASS + name: value for name, value in usage.items()}
    return usage


def device_usage(claim: JsonObject) -> ResourceList:
    """Return a ResourceClaim's quota usage: for each DeviceClass, the largest number of devices that it could get."""
    usage: ResourceList = {}
    for request in claim["spec"]["devices"].get("requests") or ():
        largest: ResourceList = {}
        for option in [request["exactly"]] if "exactly" in request else request.get("firstAvailable", ()):
            count = _MAX_DEVICES if option.get("allocationMode") == "All" else option.get("count", 1)
            max_lists(largest, {option["deviceClassName"] + DEVICES_SUFFIX: str(count)})
        add_lists(usage, largest)
    return usage


_USAGE: Final[Mapping[str, Callable[[JsonObject], ResourceList]]] = {
    "services": _service_usage,
    "persistentvolumeclaims": _claim_usage,
    RESOURCE_CLAIMS: device_usage,
}
