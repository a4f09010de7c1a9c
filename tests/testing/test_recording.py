"""Assertions on recorded requests."""

from __future__ import annotations

from collections.abc import Iterator

import httpx2
import pytest

from crdkit.apiserver.trace import retention
from crdkit.apiserver.trace.trace import TraceOverflow
from crdkit.testing import Server, WaitTimeout
from tests.support.testing.kites import KITE, KITES, kite

pytestmark = pytest.mark.slow

APPLY = {"Content-Type": "application/apply-patch+yaml"}


def test_records_only_resource_requests_of_clients(server: Server, http: httpx2.Client) -> None:
    http.get("/apis")
    http.patch(f"{KITES}/a?fieldManager=x", content=KITE, headers=APPLY)
    (request,) = server.requests()
    assert (request.verb, request.code, request.user, request.body) == ("patch", 201, "admin", kite(lines=2))
    assert server.wait_for_request(kind="Kite") == request
    assert (request.group, request.version, request.resource) == ("example.com", "v1", "kites")
    assert (request.namespace, request.name, request.subresource, request.changed) == ("default", "a", "", True)
    with pytest.raises(WaitTimeout, match="1 of 2 requests"):
        server.wait_for_request(count=2, timeout=0)


def test_decodes_protobuf_bodies(server: Server, http: httpx2.Client) -> None:
    path, protobuf = "/api/v1/namespaces/default", "application/vnd.kubernetes.protobuf"
    http.put(path, content=http.get(path, headers={"Accept": protobuf}).content, headers={"Content-Type": protobuf})
    assert server.requests(verb="update")[0].body["metadata"]["name"] == "default"


def test_detects_a_hot_loop(server: Server, http: httpx2.Client, monkeypatch: pytest.MonkeyPatch) -> None:
    def write_before_each_check(_seconds: float) -> Iterator[None]:
        for _ in range(3):
            http.post(KITES, json=kite())
            yield

    with monkeypatch.context() as patch:
        patch.setattr("crdkit.testing.waiting.attempts", write_before_each_check)
        with pytest.raises(WaitTimeout, match=f"409 create {KITES} by admin"):
            server.wait_until_idle(0)
    server.wait_until_idle(0.05)


def test_overflow_is_an_error(server: Server, http: httpx2.Client, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(retention, "WINDOW_BYTES", 5000)
    http.post(KITES, json=kite(color="x" * 5000))
    with pytest.raises(TraceOverflow):
        server.requests()
    server.clear_requests()
    assert server.requests() == []


def test_minimal_role(server: Server, http: httpx2.Client) -> None:
    for path in (
        "/api/v1/pods",
        "/api/v1/secrets",
        "/api/v1/namespaces/default/pods",
        "/api/v1/namespaces/default",
        f"{KITES}/a/status",
    ):
        http.get(path)
    http.patch(f"{KITES}/a?fieldManager=x", content=KITE, headers=APPLY)
    http.get("/api/v1/nodes", headers={"Impersonate-User": "other"})
    cluster_role, role = server.apply(server.minimal_role(user="admin"))
    assert cluster_role["rules"] == [
        {"apiGroups": [""], "resources": ["namespaces"], "verbs": ["get"]},
        {"apiGroups": [""], "resources": ["pods", "secrets"], "verbs": ["list"]},
    ]
    assert role["rules"] == [
        {"apiGroups": ["example.com"], "resources": ["kites"], "verbs": ["create", "patch"]},
        {"apiGroups": ["example.com"], "resources": ["kites/status"], "verbs": ["get"]},
    ]
    assert "nodes" in server.minimal_role(user="other")
    with pytest.raises(LookupError, match="nobody"):
        server.minimal_role(user="nobody")
