"""The plugin that takes the place of NodeRestriction."""

import httpx2
import pytest

from crdkit.testing import Server, User
from tests.support.apiserver.objects import pod_spec

PODS = "/api/v1/namespaces/default/pods"
POD = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "a"}, "spec": pod_spec()}
USERS = {
    "node": User("system:node:a", ("system:nodes", "system:masters")),
    "namesake": User("system:node:a", ("system:masters",)),
}


@pytest.fixture(scope="module")
def server():
    with Server(tls=False, tokens=USERS, simulate=True, enable_admission_plugins=["NodeRestriction"]) as server:
        server.apply(POD)
        yield server


@pytest.mark.parametrize(
    ("method", "path", "body"),
    [
        ("POST", PODS, POD | {"metadata": {"name": "b"}}),
        ("PUT", f"{PODS}/a/status", POD),
        ("POST", f"{PODS}/a/eviction", {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "a"}}),
        ("DELETE", f"{PODS}/a", None),
        ("POST", "/api/v1/namespaces/default/serviceaccounts/default/token", {"spec": {}}),
    ],
)
def test_a_write_that_the_real_plugin_would_examine_fails(server, method, path, body):
    def send(token):
        headers = {"Authorization": f"Bearer {token}"}
        return httpx2.request(method, f"{server.url}{path}?dryRun=All", json=body, headers=headers)

    assert (response := send("node")).status_code == 501
    assert "crdkit does not implement NodeRestriction" in response.json()["message"]
    assert send("namesake").is_success


def test_the_simulated_kubelet_still_runs_pods(server):
    server.wait_for("Pod", "a", condition="Ready")
