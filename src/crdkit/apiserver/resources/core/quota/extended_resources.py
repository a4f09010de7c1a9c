"""Counts the devices of a ResourceClaim as the extended resources through which a pod could also request them.

See https://kubernetes.io/docs/concepts/policy/resource-quotas/.
"""

from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import annotations_of
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.feature_gates import is_enabled
from crdkit.apimachinery.scheme.kinds import find_kind
from crdkit.apiserver.resources.builtin.field_types.resource_lists import (
    ResourceList,
    max_lists,
    milli_value,
    subtract_lists,
)
from crdkit.apiserver.resources.core.quota.usage import DEVICES_SUFFIX, device_usage, usage_of
from crdkit.apiserver.storage.cache import Cache

_CLAIM: Final = find_kind("resource.k8s.io/v1", "ResourceClaim")
_DEVICE_CLASS: Final = find_kind("resource.k8s.io/v1", "DeviceClass")
_POD: Final = find_kind("v1", "Pod")


def extended_usage(cache: Cache, claim: JsonObject, kube: KubeVersion) -> ResourceList:
    """Return what a ResourceClaim counts against keys such as ``requests.example.com/gpu``.

    The scheduler creates a claim for the extended resources of a pod. It counts only what that pod does not.
    """
    if not (kube.has(Feature.CLAIM_QUOTA_EXTENDED_RESOURCES) and is_enabled("DRAExtendedResource", kube)):
        return {}
    usage: ResourceList = {}
    for key, count in device_usage(claim).items():
        class_name = key.removesuffix(DEVICES_SUFFIX)
        if entry := cache.get(_DEVICE_CLASS.prefix + class_name):
            usage[f"requests.deviceclass.resource.kubernetes.io/{class_name}"] = count
            if name := json.decode(entry.value)["spec"].get("extendedResourceName"):
                max_lists(usage, {f"requests.{name}": count})
    if pod := _requesting_pod(cache, claim):
        subtract_lists(usage, usage_of("pods", pod, kube))
    return {key: count for key, count in usage.items() if milli_value(count) > 0}


def _requesting_pod(cache: Cache, claim: JsonObject) -> JsonObject | None:
    """Return the pod whose extended resources a claim stands for. A pod has at most one such claim."""
    namespace = claim["metadata"]["namespace"]
    reference = _pod_reference(claim)
    entry = cache.get(f"{_POD.prefix}{namespace}/{reference['name']}") if reference else None
    if entry is None:
        return None
    pod: JsonObject = json.decode(entry.value)
    uid = pod["metadata"]["uid"]
    if uid != reference["uid"]:
        return None
    if status := pod["status"].get("extendedResourceClaimStatus"):
        return pod if status["resourceClaimName"] == claim["metadata"]["name"] else None
    stored = cache.list(f"{_CLAIM.prefix}{namespace}/").entries
    for other in (json.decode(entry.value) for entry in stored if uid.encode() in entry.value):
        if _pod_reference(other).get("uid") == uid and _creation_order(other) < _creation_order(claim):
            return None
    return pod


def _pod_reference(claim: JsonObject) -> JsonObject:
    """Return the reference to the pod that controls a claim for extended resources, or an empty dict."""
    if annotations_of(claim).get("resource.kubernetes.io/extended-resource-claim") != "true":
        return {}
    owners: list[JsonObject] = claim["metadata"].get("ownerReferences", [])
    for owner in owners:
        if owner.get("controller") and owner["apiVersion"] == "v1" and owner["kind"] == "Pod":
            return owner
    return {}


def _creation_order(claim: JsonObject) -> tuple[str, str]:
    return claim["metadata"]["creationTimestamp"], claim["metadata"]["name"]
