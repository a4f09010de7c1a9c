"""Gives a simulated cluster the objects that one from kind has: an administrator, a Node and its system pods."""

from __future__ import annotations

import time
from typing import TYPE_CHECKING, Final

from crdkit.apimachinery.meta.conditions import is_true
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import annotations_of
from crdkit.apiserver.auth.user import KUBEADM_ADMINS
from crdkit.apiserver.resources.core.pod.validation.annotations import MIRROR_POD
from crdkit.simulation.kubelet.nodes import CONTROL_PLANE_LABEL, NODE_NAME, default_labels
from crdkit.simulation.objects import name_of, namespace_of

if TYPE_CHECKING:
    from crdkit.checkers.public import Client

_NODES: Final = "/api/v1/nodes"
_PROVIDER: Final = "kind://docker/"
_CONTROL_PLANE: Final = ("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler")
_ADD_ONS: Final = ("kindnet", "kube-dns", "kube-proxy")
_READY_SECONDS: Final = 30
_POLL_SECONDS: Final = 0.02


def bind_administrator(client: Client) -> None:
    """Bind the group of kind's administrator to the ClusterRole cluster-admin, as kubeadm does."""
    group = "rbac.authorization.k8s.io"
    binding = {
        "apiVersion": f"{group}/v1",
        "kind": "ClusterRoleBinding",
        "metadata": {"name": KUBEADM_ADMINS},
        "roleRef": {"apiGroup": group, "kind": "ClusterRole", "name": "cluster-admin"},
        "subjects": [{"apiGroup": group, "kind": "Group", "name": KUBEADM_ADMINS}],
    }
    client.call("PUT", f"/apis/{group}/v1/clusterrolebindings/{KUBEADM_ADMINS}", binding)


def own_nodes(client: Client) -> list[str]:
    """Return the names of the Nodes that the simulation or the stand-in has created. There is normally one."""
    return [
        name_of(node)
        for node in client.list(_NODES)
        if name_of(node) == NODE_NAME or node["spec"].get("providerID", "").startswith(_PROVIDER)
    ]


def replace_node(client: Client, cluster: str) -> str | None:
    """Replace the Node with ``CLUSTER-control-plane``. Return a warning if the old one has to stay.

    The server starts before a suite names its cluster, and a Node cannot be renamed. Raises `ValueError` if the new
    Node does not become ready, and the errors of the client.
    """
    name = f"{cluster}-control-plane"
    old_names = own_nodes(client)
    if name in old_names:
        return None
    pods = [pod for pod in client.list("/api/v1/pods") if pod["spec"].get("nodeName") in old_names]
    if any(MIRROR_POD not in annotations_of(pod) for pod in pods):
        return (
            f"the Node keeps the name {old_names[0]}, because it already has pods. "
            f"To name it {name} from the start, set KIND_CLUSTER_NAME={cluster} for crdkit run"
        )
    _create_node(client, cluster, name)
    for pod in pods:
        client.call("DELETE", f"/api/v1/namespaces/{namespace_of(pod)}/pods/{name_of(pod)}?gracePeriodSeconds=0")
    for old_name in old_names:
        client.call("DELETE", f"{_NODES}/{old_name}")
    for component in (*_CONTROL_PLANE, *_ADD_ONS):
        client.call("POST", "/api/v1/namespaces/kube-system/pods", _system_pod(component, name))
    return None


def _create_node(client: Client, cluster: str, name: str) -> None:
    """Create a control-plane Node, and wait until it is ready. kind does not taint the only Node of a cluster."""
    labels = default_labels(name)
    labels |= {f"beta.{key}": labels[key] for key in ("kubernetes.io/arch", "kubernetes.io/os")}
    labels[CONTROL_PLANE_LABEL] = ""
    spec = {"providerID": f"{_PROVIDER}{cluster}/{name}"}
    client.call("POST", _NODES, {"metadata": {"name": name, "labels": labels}, "spec": spec})
    deadline = time.monotonic() + _READY_SECONDS
    while not is_true(client.call("GET", f"{_NODES}/{name}"), "Ready"):
        if time.monotonic() > deadline:
            raise ValueError(f"the Node {name} has not become ready")
        time.sleep(_POLL_SECONDS)


def _system_pod(component: str, node: str) -> JsonObject:
    """Return one of the pods in kube-system that suites wait for. As a mirror pod, it needs no ServiceAccount."""
    if component in _CONTROL_PLANE:
        metadata = {"name": f"{component}-{node}", "labels": {"component": component, "tier": "control-plane"}}
    else:
        metadata = {"name": component, "labels": {"k8s-app": component}}
    return {
        "metadata": metadata | {"annotations": {MIRROR_POD: component}},
        "spec": {"nodeName": node, "containers": [{"name": component, "image": component}]},
    }
