"""The options of pods/log, and the requests to connect to a pod that are rejected."""

import zlib
from collections import Counter

import httpx2
import pytest

from crdkit.simulation.streaming.spdy import DICTIONARY
from crdkit.testing import Server
from tests.support.apiserver.client import Client
from tests.support.simulation.cluster import annotate, cluster, simulating_server, start

pytestmark = pytest.mark.slow

__all__ = ["cluster", "simulating_server"]

POD = "/api/v1/namespaces/default/pods/web"
EXEC = f"{POD}/exec?command=ls&stdout=1"
WEBSOCKET = {
    "Connection": "Upgrade",
    "Upgrade": "websocket",
    "Sec-WebSocket-Version": "13",
    "Sec-WebSocket-Key": "AAAAAAAAAAAAAAAAAAAAAA==",
}


@pytest.mark.parametrize(
    ("query", "expected"),
    [
        ("", "a\nb\nc\n"),
        ("tailLines=2", "b\nc\n"),
        ("tailLines=0", ""),
        ("tailLines=9", "a\nb\nc\n"),
        ("limitBytes=3", "a\nb"),
        ("sinceSeconds=1800", "c\n"),
    ],
)
def test_log_options(cluster: Server, query: str, expected: str) -> None:
    cluster.simulation.log("a\nb\n", image="app:*")
    cluster.simulation.log("not this one", container="other")
    start(cluster, "Pod/web")
    cluster.simulation.advance(3600)
    cluster.simulation.log("c")
    assert cluster.request("GET", f"{POD}/log?{query}") == (200, expected)


def test_long_log_is_sent_in_pieces(cluster: Server) -> None:
    cluster.simulation.log("line\n" * 100_000)
    start(cluster, "Pod/web")
    with httpx2.Client(
        base_url=cluster.url, headers={"Authorization": f"Bearer {cluster.token}"}, verify=False
    ) as http:
        response = http.get(f"{POD}/log?timestamps=true&tailLines=99999")
    assert "content-length" not in response.headers
    assert Counter(line.partition("Z ")[2] for line in response.text.splitlines()) == {"line": 99_999}


@pytest.mark.parametrize("name", ["web", "web:80", "https:web:443"])
def test_proxy_is_reported(cluster: Server, name: str) -> None:
    start(cluster, "Pod/web")
    assert cluster.request("GET", f"/api/v1/namespaces/default/pods/{name}/proxy/").code == 501
    port = 443 if name.startswith("https") else 80
    message = f"pods/proxy is not simulated: no local port is registered for the port {port}"
    assert cluster.simulation.gaps() == [f"Pod web: {message}"]


def test_log_needs_a_container_that_has_run(cluster: Server) -> None:
    cluster.simulation.log("panic", previous=True)
    start(cluster, "Pod/web", {"fate": "pending"})
    assert "is waiting to start: ContainerCreating" in cluster.request("GET", f"{POD}/log").body["message"]
    annotate(cluster, "Pod/web", "running")
    assert cluster.request("GET", f"{POD}/log") == (200, "")
    assert "previous terminated container" in cluster.request("GET", f"{POD}/log?previous=true").body["message"]
    annotate(cluster, "Pod/web", "fail")
    assert cluster.request("GET", f"{POD}/log?previous=true&timestamps=true").body.endswith("Z panic\n")


@pytest.mark.parametrize("path", [f"{POD}/log", EXEC, f"{POD}/portforward?ports=80"])
def test_rbac_applies(cluster: Server, path: str) -> None:
    start(cluster, "Pod/web")
    calls: list[object] = []
    cluster.simulation.exec(calls.append)
    rbac = {"apiVersion": "rbac.authorization.k8s.io/v1", "metadata": {"name": "alice"}}
    rule = {"apiGroups": [""], "resources": ["pods", "pods/exec", "pods/portforward"], "verbs": ["get"]}
    cluster.apply(rbac | {"kind": "Role", "rules": [rule]})
    cluster.apply(
        rbac
        | {
            "kind": "RoleBinding",
            "roleRef": {"kind": "Role", "name": "alice"},
            "subjects": [{"kind": "User", "name": "alice"}],
        }
    )
    headers = WEBSOCKET | {"Authorization": "Bearer alice"}
    assert httpx2.get(cluster.url + path, headers=headers, verify=False, trust_env=False).status_code == 403
    assert calls == []


def test_exec_needs_an_upgrade_and_a_running_container(cluster: Server) -> None:
    cluster.simulation.exec(lambda _: 0)
    start(cluster, "Pod/web")
    assert cluster.request("POST", EXEC).body["message"] == "Upgrade request required"
    annotate(cluster, "Pod/web", "fail")
    assert "container not found" in cluster.request("POST", EXEC).body["message"]


@pytest.mark.parametrize(
    "frame", [b"\x80\x03\x00\x01\x00\xff\xff\xff", b"\x80\x03\x00\x01\x00\x00\x00\x10" + b"x" * 16]
)
def test_malformed_spdy_closes_the_connection(cluster: Server, frame: bytes, caplog: pytest.LogCaptureFixture) -> None:
    start(cluster, "Pod/web")
    with Client(cluster) as client:
        upgrade = "Connection: Upgrade", "Upgrade: SPDY/3.1", "X-Stream-Protocol-Version: portforward.k8s.io"
        client.request(f"POST {POD}/portforward", *upgrade)
        assert client.read_head()[0] == 101
        client.send(frame)
        assert client.is_closed()
    assert "Traceback" not in caplog.text


def test_reset_closes_open_connections(cluster: Server) -> None:
    start(cluster, "Pod/web")
    cluster.simulation.exec(lambda request: len(request.read()))
    with Client(cluster) as client:
        client.request(f"GET {EXEC}&stdin=1", *(f"{name}: {value}" for name, value in WEBSOCKET.items()))
        assert client.read_head()[0] == 101
        assert client.file.read(3) == b"\x82\x01\x01"  # an empty message on stdout
        cluster.reset()
        assert client.is_closed()


def test_spdy_dictionary_has_the_prescribed_checksum() -> None:
    assert zlib.adler32(DICTIONARY) == 0xE3C6A7C2
