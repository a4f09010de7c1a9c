"""Defines the objects that every cluster starts with, such as the system namespaces and default RBAC roles.

Most are read from `RECORDED`, which ``make record`` writes from each release's kube-apiserver. UIDs and timestamps
are added when the objects are stored.
"""

from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta import time
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.kinds import BuiltinKind
from crdkit.apiserver.registry.field_management import APISERVER_MANAGER
from crdkit.apiserver.resources.apiregistration.automanaged import ON_START, automanaged_api_service
from crdkit.apiserver.resources.apiregistration.availability import LOCAL_CONDITION
from crdkit.options.declarations import Options
from crdkit.options.syntax import parse_networks

SYSTEM_NAMESPACES: Final = ("default", "kube-node-lease", "kube-public", "kube-system")
RECORDED: Final = Path(__file__).with_name("recorded.txt")
"""Each line has the versions that start with an object, such as ``1.36,1.37``, a space, and the object's JSON."""

_GROUP_PRIORITIES: Final = {
    "": 18000, "apps": 17800, "events": 17750, "authentication": 17700, "authorization": 17600, "autoscaling": 17500,
    "batch": 17400, "certificates": 17300, "networking": 17200, "policy": 17100, "rbac": 17000, "storage": 16800,
    "admissionregistration": 16700, "apiextensions": 16700, "scheduling": 16600, "coordination": 16500, "node": 16300,
    "discovery": 16200, "resource": 16200, "flowcontrol": 16100, "storagemigration": 15800,
}  # fmt: skip
"""API group priorities, keyed by the group name up to the first dot. apiregistration.k8s.io has no APIService."""
_VERSION_PRIORITIES: Final = {
    "v1": 1,
    "admissionregistration.k8s.io/v1alpha1": 9,
    "admissionregistration.k8s.io/v1beta1": 12,
    "autoscaling/v2": 30,
    "certificates.k8s.io/v1beta1": 9,
    "coordination.k8s.io/v1alpha2": 12,
    "coordination.k8s.io/v1beta1": 13,
    "flowcontrol.apiserver.k8s.io/v1": 21,
    "networking.k8s.io/v1beta1": 9,
    "resource.k8s.io/v1": 21,
    "resource.k8s.io/v1beta1": 9,
    "scheduling.k8s.io/v1alpha3": 3,
    "scheduling.k8s.io/v1beta1": 9,
    "storage.k8s.io/v1beta1": 9,
    "storagemigration.k8s.io/v1beta1": 9,
}
_DEFAULT_VERSION_PRIORITY: Final = 15


def bootstrap_objects(kube: KubeVersion, kinds: Sequence[BuiltinKind], options: Options) -> Iterator[JsonObject]:
    """Yield the objects that a new cluster starts with, such as the system namespaces and default RBAC roles.

    ``kinds`` are the served built-in kinds, whose API versions get APIServices. The caller may modify the objects.
    """
    yield from map(new_namespace, SYSTEM_NAMESPACES)
    yield from _recorded_objects(kube)
    yield from _api_services(kinds)
    yield _service_cidr(options)
    yield _kubernetes_service(options)
    yield {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": "kube-apiserver-legacy-service-account-token-tracking", "namespace": "kube-system"},
        "data": {"since": time.now().partition("T")[0]},
    }


def _recorded_objects(kube: KubeVersion) -> Iterator[JsonObject]:
    version = str(kube).encode()
    with RECORDED.open("rb") as lines:
        for line in lines:
            versions, _, data = line.partition(b" ")
            if version in versions.split(b","):
                yield json.decode(data)


def new_namespace(name: str) -> JsonObject:
    """Return an active Namespace as the API server itself would create it."""
    label = "kubernetes.io/metadata.name"
    managed_fields = {
        "manager": APISERVER_MANAGER,
        "operation": "Update",
        "apiVersion": "v1",
        "fieldsType": "FieldsV1",
        "fieldsV1": {"f:metadata": {"f:labels": {".": {}, f"f:{label}": {}}}},
    }
    return {
        "apiVersion": "v1",
        "kind": "Namespace",
        "metadata": {"name": name, "labels": {label: name}, "managedFields": [managed_fields]},
        "spec": {"finalizers": ["kubernetes"]},
        "status": {"phase": "Active"},
    }


def _api_services(kinds: Sequence[BuiltinKind]) -> Iterator[JsonObject]:
    for api_version in dict.fromkeys(kind.api_version for kind in kinds):
        group, _, version = api_version.rpartition("/")
        if priority := group_priority(group):
            version_priority = _VERSION_PRIORITIES.get(api_version, _DEFAULT_VERSION_PRIORITY)
            api_service = automanaged_api_service(
                group, version, ON_START, group_priority=priority, version_priority=version_priority
            )
            yield api_service | {"status": {"conditions": [dict(LOCAL_CONDITION)]}}


def group_priority(group: str) -> int:
    """Return the ``groupPriorityMinimum`` of a built-in API group, or 0 if the group has no APIService."""
    return _GROUP_PRIORITIES.get(group.partition(".")[0], 0)


def _kubernetes_service(options: Options) -> JsonObject:
    network = parse_networks(options["service_cluster_ip_range"])[0]
    labels = {"component": "apiserver", "provider": "kubernetes"}
    return {
        "apiVersion": "v1",
        "kind": "Service",
        "metadata": {"name": "kubernetes", "namespace": "default", "labels": labels},
        "spec": {
            "ports": [{"name": "https", "protocol": "TCP", "port": 443, "targetPort": 6443}],
            "clusterIP": str(network[1]),
            "clusterIPs": [str(network[1])],
            "type": "ClusterIP",
            "sessionAffinity": "None",
            "ipFamilies": [f"IPv{network.version}"],
            "ipFamilyPolicy": "SingleStack",
            "internalTrafficPolicy": "Cluster",
        },
        "status": {"loadBalancer": {}},
    }


def _service_cidr(options: Options) -> JsonObject:
    ready = {"type": "Ready", "status": "True", "reason": "", "message": "Kubernetes default Service CIDR is ready"}
    return {
        "apiVersion": "networking.k8s.io/v1",
        "kind": "ServiceCIDR",
        "metadata": {"name": "kubernetes"},
        "spec": {"cidrs": list(map(str, parse_networks(options["service_cluster_ip_range"])))},
        "status": {"conditions": [ready]},
    }
