"""When a controller acts on an object, and when it need not write it."""

from typing import Any

import pytest

from crdkit.simulation.reconciler import is_equivalent
from crdkit.testing import Server
from scripts.support.waiting import wait_until
from scripts.workloads.steps import manifest
from tests.support.simulation.cluster import start


@pytest.mark.parametrize(
    ("first", "second", "expected"),
    [
        ({"a": 0, "b": {"c": None, "d": []}}, {}, True),
        ({"a": [{"b": "", "c": 1}]}, {"a": [{"c": 1}]}, True),
        ({"a": [{}]}, {}, False),
        ({"a": [1, 2]}, {"a": [1]}, False),
        ({"a": {"b": 1}}, {"a": {"b": 2}}, False),
        ({"a": {"b": 1}}, {}, False),
    ],
)
def test_only_omitted_fields_may_differ(first: Any, second: Any, expected: bool) -> None:
    assert (is_equivalent(first, second), is_equivalent(second, first)) == (expected, expected)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("kind", "child_kind"),
    [
        ("Deployment", "ReplicaSet"),
        ("ReplicaSet", "Pod"),
        ("ReplicationController", "Pod"),
        ("StatefulSet", "Pod"),
        ("DaemonSet", "Pod"),
    ],
)
def test_a_recreated_workload_adopts_orphans_without_a_pause(
    cluster: Server, monkeypatch: pytest.MonkeyPatch, kind: str, child_kind: str
) -> None:
    def owner_uids() -> list[str]:
        children = cluster.list(child_kind)
        return [owner["uid"] for child in children for owner in child["metadata"].get("ownerReferences", ())]

    start(cluster, f"{kind}/web")
    monkeypatch.setattr("crdkit.simulation.informers._REACTION_SECONDS", 60)
    workload = manifest(kind, "web", {}, {})
    api = "api/v1" if kind == "ReplicationController" else "apis/apps/v1"
    path = f"/{api}/namespaces/default/{kind.lower()}s"
    cluster.request("DELETE", f"{path}/web?propagationPolicy=Orphan")
    wait_until(lambda: not cluster.list(kind))
    assert owner_uids() == []

    uid = cluster.request("POST", path, workload).body["metadata"]["uid"]
    wait_until(lambda: owner_uids() == [uid])


def test_a_client_can_watch_its_deleted_pod_before_a_stateful_set_replaces_it(
    cluster: Server, monkeypatch: pytest.MonkeyPatch
) -> None:
    start(cluster, "StatefulSet/web")
    monkeypatch.setattr("crdkit.simulation.informers._DELETION_SECONDS", 60)
    path = "/api/v1/namespaces/default/pods/web-0"
    deleted = cluster.request("DELETE", path).body
    for _ in range(20):  # Each request gives the controllers a turn.
        assert cluster.request("GET", path).body == deleted


def test_a_stateful_set_removes_its_own_pod_without_a_pause(cluster: Server, monkeypatch: pytest.MonkeyPatch) -> None:
    start(cluster, "StatefulSet/web")
    monkeypatch.setattr("crdkit.simulation.informers._DELETION_SECONDS", 60)
    path = "/apis/apps/v1/namespaces/default/statefulsets/web/scale"
    assert cluster.request("PUT", path, cluster.request("GET", path).body | {"spec": {"replicas": 0}}).code == 200
    wait_until(lambda: not cluster.list("Pod"))
