"""A kubelet fails a pod that does not fit its Node."""

from typing import Any

import pytest

from crdkit.testing import Server
from tests.support.simulation.cluster import messages, start, status

pytestmark = pytest.mark.slow

HOST_PORT = {"ports": [{"containerPort": 80, "hostPort": 80}]}
LACKING = "Node didn't have enough resource:"


def requesting(**requests: str) -> dict[str, Any]:
    return {"container": {"resources": {"requests": requests, "limits": requests}}}


@pytest.mark.parametrize(
    ("pod", "reason", "message"),
    [
        (requesting(cpu="64"), "OutOfcpu", f"{LACKING} cpu, requested: 64000, used: 1000, capacity: 64000"),
        (requesting(memory="1Ti"), "OutOfmemory", f"{LACKING} memory, requested: {2**40}, used: 0, capacity: {2**38}"),
        (
            {"container": HOST_PORT},
            "NodePorts",
            "Predicate NodePorts failed: node(s) didn't have free ports for the requested pod ports",
        ),
        ({"os": {"name": "windows"}}, "PodOSNotSupported", "Failed to admit pod as the OS field doesn't match node OS"),
    ],
)
def test_rejected_pod(cluster: Server, pod: dict[str, Any], reason: str, message: str) -> None:
    start(cluster, "Pod/first", {"container": HOST_PORT | requesting(cpu="1")["container"]})
    start(cluster, "Pod/web", {"nodeName": "crdkit"} | pod)
    found = status(cluster, "Pod/web")
    assert found.keys() == {"phase", "reason", "message", "startTime", "qosClass", "observedGeneration"}
    assert (found["phase"], found["reason"], found["message"]) == ("Failed", reason, f"Pod was rejected: {message}")
    assert messages(cluster, reason) == [message]


@pytest.mark.parametrize("requests", [{"cpu": "64"}, {"example.com/managed-elsewhere": "1"}])
def test_admitted_pod(cluster: Server, requests: dict[str, str]) -> None:
    start(cluster, "Pod/web", {"nodeName": "crdkit"} | requesting(**requests))
    assert status(cluster, "Pod/web")["phase"] == "Running"


def test_only_a_taint_that_evicts_rejects_a_pod(cluster: Server) -> None:
    for effect in ("NoSchedule", "NoExecute"):
        name = effect.lower()
        start(cluster, f"Node/{name}", spec={"taints": [{"key": "reserved", "effect": effect}]})
        start(cluster, f"Pod/{name}", {"nodeName": name, "finalizers": ["example.com/keep"]})
    assert [status(cluster, f"Pod/{name}")["phase"] for name in ("noschedule", "noexecute")] == ["Running", "Failed"]


def test_running_pod_stays_when_its_node_changes(cluster: Server) -> None:
    start(cluster, "Pod/web", {"nodeSelector": {"kubernetes.io/arch": "amd64"}})
    cluster.patch("Node", "crdkit", {"metadata": {"labels": {"kubernetes.io/arch": "arm64"}}})
    cluster.simulation.advance(1)
    assert status(cluster, "Pod/web")["phase"] == "Running"


def test_one_of_two_new_pods_gets_a_host_port_and_the_cluster_comes_to_rest(cluster: Server) -> None:
    start(cluster, "Deployment/web", {"nodeName": "crdkit", "container": HOST_PORT}, spec={"replicas": 2})
    assert sorted(pod["status"]["phase"] for pod in cluster.list("Pod")) == ["Pending", "Running"]
    cluster.simulation.advance(3)
    reasons = [pod["status"]["reason"] for pod in cluster.list("Pod") if pod["status"]["phase"] == "Failed"]
    assert set(reasons) == {"NodePorts"}
    assert status(cluster, "Deployment/web")["readyReplicas"] == 1
