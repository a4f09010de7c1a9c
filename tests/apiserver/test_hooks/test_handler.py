"""The HTTP API for fault injection and request recording."""

from pathlib import Path

import httpx2
import pytest
import yaml

from crdkit.testing import Server
from scripts.support.server_process import server_process

pytestmark = pytest.mark.slow

PODS = "/api/v1/namespaces/default/pods"


def connect(server) -> httpx2.Client:
    return httpx2.Client(
        base_url=server.url,
        headers={"Authorization": f"Bearer {server.token}"},
        verify=False,
        trust_env=False,
        timeout=30,
    )


def test_is_off_by_default(tmp_path: Path) -> None:
    with server_process(tmp_path, "--memory") as server, connect(server) as http:
        assert http.post("/crdkit/faults", json={"code": 500}).status_code == 404


def test_is_for_administrators_even_without_rbac(tmp_path: Path) -> None:
    options = ("--memory", "--fault-injection", "--authorization-mode", "AlwaysAllow")
    with server_process(tmp_path, *options) as server, connect(server) as http:
        assert http.get("/crdkit/faults").json() == {"items": []}
        assert http.get("/crdkit/faults", headers={"Impersonate-User": "ann"}).status_code == 403


def test_faults_requests_and_role(apiserver: Server) -> None:
    with connect(apiserver) as http:
        assert http.post("/crdkit/faults", json={"resource": "pods", "code": 500, "times": None}).status_code == 201
        assert [http.get(PODS).status_code for _ in range(2)] == [500, 500]
        assert http.get("/crdkit/faults").json()["items"][0]["hits"] == 2
        http.delete("/crdkit/faults")
        with http.stream("GET", f"{PODS}?watch=1") as watch:
            assert http.post("/crdkit/watches/expire", json={"resource": "pods"}).json() == {"ended": 1}
            assert b"Expired" in watch.read()
        assert [item["code"] for item in http.get("/crdkit/requests?verb=list").json()["items"]] == [500, 500]
        assert yaml.safe_load(http.get("/crdkit/role?user=admin").text)["rules"][0]["verbs"] == ["list", "watch"]
        assert yaml.safe_load(http.get("/crdkit/role?user=admin&clusterWide=true").text)["kind"] == "ClusterRole"
        http.delete("/crdkit/requests")
        assert http.get("/crdkit/requests").json() == {"items": []}


@pytest.mark.parametrize(
    ("body", "message"),
    [
        (b"{", "unexpected"),
        ([], "must be a JSON object"),
        ({}, "one of code, delay, drop, lag and stale"),
        ({"code": 500, "nth": 0}, "at least 1"),
        ({"lag": 1}, "lag needs the verb watch"),
        ({"stale": "latest", "verb": "list"}, "stale must be a resourceVersion"),
        ({"code": 200}, "code must be one of"),
        ({"code": "500"}, "code must be of type int"),
        ({"code": 500, "drop": True}, "mutually exclusive"),
        ({"delay": -1}, "delay must be"),
        ({"code": 500, "times": 0}, "at least 1"),
        ({"code": 500, "verb": "POST"}, "unknown verb"),
        ({"code": 500, "kind": "Pod"}, "unknown field 'kind'"),
    ],
)
def test_rejects_invalid_faults(apiserver: Server, body: object, message: str) -> None:
    response = apiserver.request("POST", "/crdkit/faults", body)
    assert response.code == 400
    assert message in response.body["message"]


@pytest.mark.parametrize("headers", [{}, {"Authorization": "Bearer guess"}], ids=["anonymous", "wrong token"])
def test_requests_without_credentials_are_not_recorded(apiserver: Server, headers: dict[str, str]) -> None:
    with connect(apiserver) as http, connect(apiserver) as anonymous:
        anonymous.headers = httpx2.Headers(headers)
        for path in (PODS, "/healthz", "/" + "x" * 1000):
            anonymous.get(path)
        http.get(PODS)
    assert [(request.user, request.resource) for request in apiserver.requests()] == [("admin", "pods")]
