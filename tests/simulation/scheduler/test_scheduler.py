"""Scheduling beyond the recorded scenarios: spreading, and the explanation for an unschedulable pod."""

from collections import Counter

import pytest

from crdkit.testing import Server
from tests.support.simulation.cluster import messages, start

pytestmark = pytest.mark.slow


def test_replicas_are_spread_over_the_nodes(cluster: Server) -> None:
    start(cluster, "Node/a")
    start(cluster, "Node/b")
    start(cluster, "Deployment/web", spec={"replicas": 6})
    assert Counter(pod["spec"]["nodeName"] for pod in cluster.list("Pod")) == {"a": 2, "b": 2, "crdkit": 2}


def test_event_counts_the_nodes_by_their_problem(cluster: Server) -> None:
    start(cluster, "Node/a", spec={"unschedulable": True})
    start(cluster, "Pod/large", {"container": {"resources": {"requests": {"cpu": "9999"}}}})
    expected = "0/2 nodes are available: 1 Insufficient cpu, 1 node(s) were unschedulable."
    assert messages(cluster, "FailedScheduling") == [expected]


@pytest.mark.parametrize(("release", "taint"), [("1.34.1", "taint {dedicated: db}"), ("1.34.2", "taint(s)")])
def test_event_names_the_taint_in_old_releases(release: str, taint: str) -> None:
    with Server(simulate=True, kube_version=release) as cluster:
        cluster.patch(
            "Node", "crdkit", {"spec": {"taints": [{"key": "dedicated", "value": "db", "effect": "NoSchedule"}]}}
        )
        start(cluster, "Pod/web")
        assert messages(cluster, "FailedScheduling") == [f"0/1 nodes are available: 1 node(s) had untolerated {taint}."]
