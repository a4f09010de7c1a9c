"""The HTTP API for the clock and the rules of a simulated cluster."""

import httpx2
import pytest

from crdkit.testing import Server
from tests.support.simulation.cluster import cluster, simulating_server, start, status

pytestmark = pytest.mark.slow

__all__ = ["cluster", "simulating_server"]


def test_clock_behavior_and_logs(cluster: Server) -> None:
    assert cluster.request("POST", "/crdkit/pods/behavior", {"behavior": "succeed,after=1h", "pod": "t*"}).code == 200
    assert cluster.request("POST", "/crdkit/pods/logs", {"text": "done", "labels": {"app": "task"}}).code == 200
    start(cluster, "Pod/task", {"restartPolicy": "Never"})
    before = cluster.request("POST", "/crdkit/clock/advance", {"seconds": 60}).body["now"]
    assert status(cluster, "Pod/task")["phase"] == "Running"
    assert cluster.request("POST", "/crdkit/clock/advance", {"seconds": 3600}).body["now"] > before
    assert status(cluster, "Pod/task")["phase"] == "Succeeded"
    assert cluster.request("GET", "/api/v1/namespaces/default/pods/task/log").body == "done\n"
    assert cluster.request("DELETE", "/crdkit/pods").code == 200
    assert cluster.request("GET", "/api/v1/namespaces/default/pods/task/log").body == ""


@pytest.mark.parametrize(
    ("path", "body", "message"),
    [
        ("clock/advance", {}, "seconds is required"),
        ("clock/advance", {"seconds": -1}, "only move forward"),
        ("pods/behavior", {"behavior": "explode"}, "is not one of"),
        ("pods/logs", {"text": "a", "name": "web"}, "unknown field 'name'"),
        ("pods/exec", {"command": "ls"}, "command must be of type list"),
        ("pods/ports", {"port": 80, "localPort": 70000}, "between 1 and 65535"),
    ],
)
def test_invalid_requests(cluster: Server, path: str, body: dict, message: str) -> None:
    response = cluster.request("POST", f"/crdkit/{path}", body)
    assert (response.code, message in response.body["message"]) == (400, True)


def test_only_administrators_may_use_it(cluster: Server) -> None:
    rbac = {"apiVersion": "rbac.authorization.k8s.io/v1", "metadata": {"name": "all"}}
    subject = {"kind": "User", "name": "alice"}
    cluster.apply(
        rbac
        | {
            "kind": "ClusterRoleBinding",
            "roleRef": {"kind": "ClusterRole", "name": "cluster-admin"},
            "subjects": [subject],
        }
    )
    with httpx2.Client(verify=False, trust_env=False, headers={"Authorization": "Bearer alice"}) as alice:
        assert alice.post(f"{cluster.url}/crdkit/pods/ports", json={"port": 80, "localPort": 22}).status_code == 403
