"""Autoscalers scale custom resources, and follow the simulation's clock. The recorded scenarios cover the rest."""

from collections.abc import Iterator

import pytest

from crdkit.testing import Server

pytestmark = pytest.mark.slow

OBJECTS = """
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: pools.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {plural: pools, kind: Pool}
  versions:
  - name: v1
    served: true
    storage: true
    schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
    subresources: {scale: {specReplicasPath: .spec.size, statusReplicasPath: .status.size}}
---
{apiVersion: example.com/v1, kind: Pool, metadata: {name: a}, spec: {size: 1}}
---
apiVersion: autoscaling/v1
kind: HorizontalPodAutoscaler
metadata: {name: a}
spec: {scaleTargetRef: {apiVersion: example.com/v1, kind: Pool, name: a}, minReplicas: 2, maxReplicas: 3}
"""


@pytest.fixture
def server() -> Iterator[Server]:
    with Server(simulate=True) as server:
        server.apply(OBJECTS)
        server.simulation.advance(0)
        yield server


def test_a_custom_resource_is_scaled_at_most_once_in_15_seconds(server: Server) -> None:
    assert server.get("Pool", "a")["spec"] == {"size": 2}
    server.patch("Pool", "a", {"spec": {"size": 9}})
    for seconds, size in ((0, 9), (15, 3), (365 * 86400, 3)):
        server.simulation.advance(seconds)
        assert server.get("Pool", "a")["spec"] == {"size": size}


def test_a_target_without_a_scale_is_reported(server: Server) -> None:
    target = {"apiVersion": "apps/v1", "kind": "DaemonSet"}
    server.patch("HorizontalPodAutoscaler", "a", {"spec": {"scaleTargetRef": target}})
    server.simulation.advance(0)
    (condition,) = server.get("HorizontalPodAutoscaler", "a")["status"]["conditions"]
    assert (condition["status"], condition["reason"]) == ("False", "FailedGetScale")


def test_a_target_whose_crd_gains_a_scale_is_found(server: Server) -> None:
    server.apply(OBJECTS.replace("subresources:", "# subresources:"))
    server.wait_for("HorizontalPodAutoscaler", "a", lambda obj: obj["status"]["conditions"][0]["status"] == "False")
    server.simulation.advance(15)
    server.apply(OBJECTS)
    assert server.wait_for("Pool", "a", lambda obj: obj["spec"]["size"] == 2)
