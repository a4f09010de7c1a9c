"""A pod that could not run on a real Node does not become ready, or else is reported."""

from typing import Any

import pytest

from crdkit.testing import Server
from tests.support.simulation.cluster import conditions, start, status

pytestmark = pytest.mark.slow

CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "2Gi"}}}
MOUNTED = {
    "container": {"volumeMounts": [{"name": "data", "mountPath": "/data"}]},
    "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}],
}
HOST_PORT = {"ports": [{"containerPort": 80, "hostPort": 80}]}
SIDECAR = {"name": "proxy", "image": "proxy", "restartPolicy": "Always"}
HUGE = {"resources": {"requests": {"cpu": "100"}}}


def create(cluster: Server, api_version: str, kind: str, name: str, **fields: Any) -> None:
    cluster.apply({"apiVersion": api_version, "kind": kind, "metadata": {"name": name}} | fields)
    cluster.simulation.advance(0)


def features(cluster: Server) -> list[str]:
    return [gap.split(": ")[1].removesuffix(" is not simulated") for gap in cluster.simulation.gaps()]


@pytest.mark.parametrize(
    ("pod", "reason"),
    [
        ({"image": "web:"}, "InvalidImageName"),
        (
            {"securityContext": {"runAsNonRoot": True}, "container": {"securityContext": {"runAsUser": 0}}},
            "CreateContainerConfigError",
        ),
        (
            {"container": {"env": [{"name": "A", "valueFrom": {"configMapKeyRef": {"name": "binary", "key": "a"}}}]}},
            "CreateContainerConfigError",
        ),
        (MOUNTED, "ContainerCreating"),
    ],
)
def test_pod_that_cannot_start(cluster: Server, pod: dict[str, Any], reason: str) -> None:
    create(cluster, "v1", "ConfigMap", "binary", binaryData={"a": "YQ=="})
    create(cluster, "v1", "PersistentVolumeClaim", "data", spec=CLAIM | {"volumeMode": "Block"})
    start(cluster, "Pod/web", pod)
    assert status(cluster, "Pod/web")["containerStatuses"][0]["state"]["waiting"]["reason"] == reason


def test_variables_are_resolved_when_their_container_starts(cluster: Server) -> None:
    variable = {"name": "A", "valueFrom": {"secretKeyRef": {"name": "later", "key": "a"}}}
    start(cluster, "Pod/web", {"container": {"env": [variable]}, "initContainers": [{"name": "init", "image": "a"}]})
    found = status(cluster, "Pod/web")
    assert found["initContainerStatuses"][0]["state"]["terminated"]["exitCode"] == 0
    assert found["containerStatuses"][0]["state"]["waiting"]["reason"] == "CreateContainerConfigError"
    create(cluster, "v1", "Secret", "later", stringData={"a": "b"})
    assert status(cluster, "Pod/web")["phase"] == "Running"


@pytest.mark.parametrize(("port", "ready"), [("http", "True/"), (81, "True/"), ("htp", "False/ContainersNotReady")])
def test_probe_needs_its_named_port(cluster: Server, port: str | int, ready: str) -> None:
    probed = {"ports": [{"name": "http", "containerPort": 80}], "readinessProbe": {"httpGet": {"port": port}}}
    start(cluster, "Pod/web", {"container": probed})
    start(cluster, "Pod/meshed", {"initContainers": [SIDECAR | probed]})
    assert conditions(cluster, "Pod/web")["Ready"] == conditions(cluster, "Pod/meshed")["Ready"] == ready


def test_sidecar_takes_its_host_port(cluster: Server) -> None:
    start(cluster, "Deployment/web", {"initContainers": [SIDECAR | HOST_PORT]}, spec={"replicas": 2})
    assert status(cluster, "Deployment/web")["readyReplicas"] == 1


@pytest.mark.parametrize(
    ("pod", "expected"),
    [
        ({"securityContext": {"sysctls": [{"name": "net.ipv4.tcp_syncookies", "value": "1"}]}}, []),
        ({"securityContext": {"sysctls": [{"name": "net.core.somaxconn", "value": "1"}]}}, ["The setup of a Node"]),
        ({"volumes": [{"name": "keys", "csi": {"driver": "keys.example.com"}}]}, ["The setup of a Node"]),
    ],
)
def test_pod_that_its_node_may_reject(cluster: Server, pod: dict[str, Any], expected: list[str]) -> None:
    start(cluster, "Pod/web", pod)
    assert features(cluster) == expected


def test_resize_beyond_the_free_resources(cluster: Server) -> None:
    large = {"resources": {"requests": {"cpu": "40"}}}
    start(cluster, "Pod/other", {"container": large})
    start(cluster, "Pod/web", {"container": {"resources": {"requests": {"cpu": "1"}}}})
    name = cluster.get("Pod", "web")["spec"]["containers"][0]["name"]
    cluster.patch("Pod", "web", {"spec": {"containers": [{"name": name} | large]}}, subresource="resize")
    cluster.simulation.advance(0)
    assert features(cluster) == ["Rejecting a resize"]


def test_volume_on_two_nodes(cluster: Server) -> None:
    create(cluster, "v1", "PersistentVolumeClaim", "data", spec=CLAIM)
    start(cluster, "Deployment/web", MOUNTED, spec={"replicas": 2})
    assert features(cluster) == []
    create(cluster, "v1", "Node", "second")
    start(cluster, "Pod/other", MOUNTED)
    assert features(cluster) == ["Attaching a volume"]


def test_provisioning_by_a_selector(cluster: Server) -> None:
    create(cluster, "v1", "PersistentVolumeClaim", "data", spec=CLAIM | {"selector": {"matchLabels": {"a": "b"}}})
    assert features(cluster) == ["Provisioning by a selector"]


@pytest.mark.parametrize(("size", "phase"), [("1Gi", "Pending"), ("2Gi", "Bound")])
def test_reserved_volume_must_be_large_enough(cluster: Server, size: str, phase: str) -> None:
    volume = {"capacity": {"storage": size}, "accessModes": ["ReadWriteOnce"], "hostPath": {"path": "/data"}}
    reserved = {"storageClassName": "other", "claimRef": {"namespace": "default", "name": "data"}}
    create(cluster, "v1", "PersistentVolume", "disk", spec=volume | reserved)
    create(cluster, "v1", "PersistentVolumeClaim", "data", spec=CLAIM | {"storageClassName": ""})
    assert status(cluster, "PersistentVolumeClaim/data")["phase"] == phase


def test_volume_stays_in_the_topologies_of_its_class(cluster: Server) -> None:
    zones = [{"matchLabelExpressions": [{"key": "zone", "values": ["a"]}]}]
    create(cluster, "storage.k8s.io/v1", "StorageClass", "zonal", provisioner="example.com", allowedTopologies=zones)
    create(cluster, "v1", "PersistentVolumeClaim", "data", spec=CLAIM | {"storageClassName": "zonal"})
    start(cluster, "Pod/web", MOUNTED)
    assert conditions(cluster, "Pod/web") == {"PodScheduled": "False/Unschedulable"}
