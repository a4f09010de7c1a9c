"""Following the objects of a cluster, and the requests of its operator."""

from __future__ import annotations

from collections.abc import Iterator

import pytest
from kubernetes import client, config

from crdkit.explore.comparison import differences
from crdkit.explore.journal import Journal, Request, Target, rejections
from crdkit.explore.state import Masks, State
from crdkit.testing import Server

RBAC = """
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: operator}
roleRef: {kind: ClusterRole, name: cluster-admin}
subjects: [{kind: ServiceAccount, name: default, namespace: default}]
"""
STATEFUL_SET = """
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  selector: {matchLabels: {app: db}}
  template: {metadata: {labels: {app: db}}, spec: {containers: [{name: db, image: db}]}}
"""


@pytest.fixture
def server() -> Iterator[Server]:
    with Server(simulate=True) as started:
        started.apply(RBAC)
        yield started


@pytest.fixture
def journal(server: Server) -> Journal:
    followed = Journal(server, server.monitor(), Masks())
    followed.begin()
    return followed


def state(journal: Journal) -> State:
    journal.update()
    return journal.state()


def pod(server: Server, name: str) -> str:
    spec = {"containers": [{"name": "a", "image": "a"}]}
    server.apply({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec})
    return str(server.wait_for("Pod", name, "Ready")["status"]["podIP"])


def record(server: Server, value: str) -> None:
    server.apply({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}, "data": {"value": value}})


def test_an_address_must_belong_to_an_existing_pod(server: Server, journal: Journal) -> None:
    first, second, third = (pod(server, name) for name in "abc")
    server.delete("Pod", "c")
    server.wait_for_deletion("Pod", "c")
    states = []
    for address in (first, second, third, "10.0.0.77"):
        record(server, address)
        states.append(state(journal))
    assert [[it.actual for it in differences(states[0], each)] for each in states[1:]] == [
        [],
        ['"<old address of a Pod>"'],
        ['"10.0.0.77"'],
    ]


def test_a_derived_object_is_compared_once_the_operator_writes_it(server: Server, journal: Journal) -> None:
    server.apply(STATEFUL_SET)
    server.wait_for("Pod", "db-0", "Ready")
    before = state(journal)
    assert before.names == {"StatefulSet default/db"}
    with config.new_client_from_config(server.kubeconfig_for("default")) as api:
        client.CoreV1Api(api).patch_namespaced_pod("db-0", "default", {"metadata": {"labels": {"role": "primary"}}})
    assert list(map(str, differences(state(journal), before))) == [
        'Pod default/db-0: metadata.labels.role: unset, expected "primary"'
    ]


def test_the_records_of_the_server_itself_are_left_out(server: Server, journal: Journal) -> None:
    server.apply({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "a"}, "spec": {"ports": [{"port": 80}]}})
    assert state(journal).names == {"Service default/a"}
    assert "ServiceShard shard" not in state(journal).objects


def test_a_new_timestamp_is_no_change(server: Server, journal: Journal) -> None:
    record(server, "2099-01-01T00:00:00Z")
    assert journal.update()[1]
    record(server, "2099-01-01T00:00:01Z")
    assert not journal.update()[1]


@pytest.mark.parametrize(
    ("responses", "counts"),
    [
        ([(0, 422), (1, 422), (2.5, 403)], [3]),
        ([(0, 422), (0.1, 422), (0.2, 422)], [1]),
        ([(0, 422), (1, 422), (2, 200)], []),
        ([(0, 409), (1, 404)], []),
    ],
)
def test_rejections_count_until_a_request_succeeds(responses: list[tuple[float, int]], counts: list[int]) -> None:
    target = Target("update", "", "secrets", "", "default", "a")
    assert list(rejections(Request(1, seconds, target, code) for seconds, code in responses).values()) == counts
