"""Whatever a pod asks for and its program does not get is reported, and nothing else is."""

import pytest

from crdkit.simulation import gaps
from crdkit.simulation.programs.omissions import gaps_of
from crdkit.simulation.programs.options import Isolation
from crdkit.testing import Server
from scripts.support.waiting import wait_until
from tests.support.simulation.programs import FOREVER, Object, pod, resource, shell

MOUNT = {"volumeMounts": [{"name": "a", "mountPath": "/a"}]}


@pytest.mark.parametrize(
    ("fields", "spec", "gap"),
    [
        ({"securityContext": {"runAsUser": 0}}, {"securityContext": {"fsGroup": 1}}, None),
        ({"securityContext": {"runAsUser": 1}}, {}, gaps.PROGRAM_IMAGE_FILES),
        ({"securityContext": {"runAsUser": 1, "readOnlyRootFilesystem": True}}, {}, None),
        ({}, {"securityContext": {"seccompProfile": {"type": "RuntimeDefault"}}}, gaps.PROGRAM_PROFILE),
        ({"securityContext": {"privileged": True}}, {}, gaps.PROGRAM_PRIVILEGES),
        ({"securityContext": {"capabilities": {"add": ["SYS_TIME"]}}}, {}, gaps.PROGRAM_PRIVILEGES),
        ({"securityContext": {"capabilities": {"add": ["CHOWN"], "drop": ["ALL"]}}}, {}, None),
        ({"securityContext": {"readOnlyRootFilesystem": True}}, {"securityContext": {}}, None),
        ({"resources": {"limits": {"cpu": "1"}}}, {}, gaps.PROGRAM_LIMITS),
        ({"resources": {"requests": {"cpu": "1"}}}, {}, None),
        (MOUNT, {"volumes": [{"name": "a", "emptyDir": {"sizeLimit": "1Mi"}}]}, gaps.PROGRAM_LIMITS),
        (MOUNT, {"volumes": [{"name": "a", "hostPath": {"path": "/"}}]}, gaps.PROGRAM_VOLUME),
        ({}, {"volumes": [{"name": "a", "hostPath": {"path": "/"}}]}, None),
        ({"targetContainerName": "simulated"}, {}, gaps.PROGRAM_NAMESPACES),
        ({"targetContainerName": "main"}, {}, None),
        ({}, {"hostNetwork": True}, gaps.PROGRAM_NAMESPACES),
        ({"ports": [{"containerPort": 1, "hostPort": 1}]}, {}, gaps.PROGRAM_NAMESPACES),
        ({"ports": [{"containerPort": 1}]}, {"hostNetwork": False}, None),
        ({}, {"setHostnameAsFQDN": True}, gaps.PROGRAM_HOSTNAME),
        ({"stdin": True}, {}, gaps.PROGRAM_TERMINAL),
        ({"livenessProbe": {"grpc": {"port": 1}}}, {}, gaps.PROGRAM_GRPC_PROBE),
        ({"livenessProbe": {"httpGet": {"port": 1, "protocol": "HTTP2"}}}, {}, gaps.PROGRAM_GRPC_PROBE),
        ({"livenessProbe": {"httpGet": {"port": 1, "protocol": "HTTP1"}}}, {}, None),
        (MOUNT, {"volumes": [{"name": "a", "emptyDir": {"mode": 0o700}}]}, gaps.PROGRAM_VOLUME_ACCESS),
        (MOUNT, {"volumes": [{"name": "a", "secret": {"items": [{"user": 1}]}}]}, gaps.PROGRAM_VOLUME_ACCESS),
        (MOUNT, {"volumes": [{"name": "a", "secret": {"items": [{"key": "user"}]}}]}, None),
        ({"livenessProbe": {"exec": {"command": ["true"]}}}, {}, None),
    ],
)
def test_gaps(fields: Object, spec: Object, gap: gaps.Gap | None) -> None:
    container = shell("", **fields)
    assert set(gaps_of(pod(container, **spec), [container], [], Isolation(has_owners=True))) == {gap} - {None}


@pytest.mark.parametrize(
    ("context", "without_owners", "without_namespaces"),
    [
        ({"runAsUser": 0}, [gaps.PROGRAM_OWNERS], [gaps.SHARED_IDENTITY]),
        ({"runAsNonRoot": True}, [gaps.PROGRAM_OWNERS, gaps.PROGRAM_IMAGE_FILES], [gaps.SHARED_IDENTITY]),
        ({"fsGroup": 1}, [gaps.PROGRAM_OWNERS], [gaps.SHARED_IDENTITY]),
        ({"capabilities": {"drop": ["ALL"]}}, [], [gaps.SHARED_IDENTITY]),
        ({"allowPrivilegeEscalation": False}, [], [gaps.SHARED_IDENTITY]),
        ({"runAsNonRoot": False, "privileged": False}, [], []),
    ],
)
def test_identity_that_cannot_be_enforced(
    context: Object, without_owners: list[gaps.Gap], without_namespaces: list[gaps.Gap]
) -> None:
    container = shell("", securityContext=context)
    assert list(gaps_of(pod(container), [container], [], Isolation())) == without_owners
    assert list(gaps_of(pod(container), [container], [], Isolation(error="none"))) == without_namespaces


@pytest.mark.parametrize(("port", "expected"), [(443, [gaps.PROGRAM_LOW_PORT]), (1024, [])])
def test_low_port_that_cannot_be_opened(port: int, expected: list[gaps.Gap]) -> None:
    container = shell("", ports=[{"containerPort": port}])
    assert list(gaps_of(pod(container), [container], [], Isolation(has_low_ports=False))) == expected


@pytest.mark.parametrize(("selector", "expected"), [({}, [gaps.NETWORK_POLICY]), ({"matchLabels": {"a": "b"}}, [])])
def test_network_policy(selector: Object, expected: list[gaps.Gap]) -> None:
    policies = [{"spec": {"podSelector": selector}}]
    assert list(gaps_of(pod(shell("")), [], policies, Isolation())) == expected


def test_each_gap_is_reported_once_even_if_it_comes_later(cluster: Server) -> None:
    cluster.apply([pod(shell(FOREVER), name) for name in "ab"])
    cluster.simulation.advance(0)
    cluster.apply(resource("NetworkPolicy", "all", "networking.k8s.io/v1", spec={"podSelector": {}}))
    cluster.simulation.advance(0)
    (line,) = wait_until(cluster.simulation.gaps)
    assert line.startswith(("Pod a, Pod b: A NetworkPolicy", "Pod b, Pod a: A NetworkPolicy"))
