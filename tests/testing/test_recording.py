"""Assertions on recorded requests."""

import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager

import httpx2
import pytest

from crdkit.apiserver.trace import retention
from crdkit.apiserver.trace.trace import TraceOverflow
from crdkit.testing import Server, WaitTimeout, loops
from crdkit.testing.server import backend_of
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


@contextmanager
def writing(http: httpx2.Client, interval: float) -> Iterator[None]:
    """Try to create one object again and again during a block, beginning three rounds before it."""
    stop = threading.Event()

    def loop() -> None:
        while not stop.wait(interval):
            http.post(KITES, json=kite())

    for _ in range(3):
        time.sleep(interval)
        http.post(KITES, json=kite())
    thread = threading.Thread(target=loop)
    thread.start()
    try:
        yield
    finally:
        stop.set()
        thread.join()


def test_detects_a_hot_loop(server: Server, http: httpx2.Client) -> None:
    with writing(http, 0.01), pytest.raises(WaitTimeout, match=f"409 create {KITES} by admin"):
        server.wait_until_idle(timeout=0.1)
    server.wait_until_idle(0.05)


def test_detects_a_loop_that_is_slower_than_the_quiet_time(
    server: Server, http: httpx2.Client, monkeypatch: pytest.MonkeyPatch
) -> None:
    with writing(http, 1):
        server.clear_requests()
        monkeypatch.setattr(server, "timeout", 0)
        with pytest.raises(WaitTimeout, match="clients kept writing"):
            server.wait_until_idle(0.05)


def test_a_given_timeout_ends_the_wait_for_a_loop(server: Server, http: httpx2.Client) -> None:
    for pause in (0, 0.3, 0.3):
        time.sleep(pause)
        http.post(KITES, json=kite())
    with pytest.raises(WaitTimeout, match="Pass a longer timeout"):
        server.wait_until_idle(0.01, timeout=0)
    server.wait_until_idle(0.01)


def test_reactions_to_the_test_are_no_loop(server: Server, http: httpx2.Client) -> None:
    for _ in range(3):
        server.apply(kite("b"))
        http.post(KITES, json=kite())
    requests = backend_of(server).trace.kept_requests()
    writes = [request for request in requests if request.name == "a"]
    assert loops.next_write_time(writes, requests) == 0
    assert loops.next_write_time(writes, writes) > 0


def test_timeout_shows_a_screen_of_events_with_each_reason(server: Server) -> None:
    reasons = ["Failed", *["Pulled"] * 100]
    event = {"apiVersion": "v1", "kind": "Event", "involvedObject": {"name": "a", "namespace": "default"}}
    server.apply(event | {"metadata": {"name": f"e{n:03}"}, "reason": reason} for n, reason in enumerate(reasons))
    with pytest.raises(WaitTimeout, match=r"Events \(15 of 101\):\n   Failed") as error:
        server.wait_for("Kite", "a", timeout=0)
    assert len(str(error.value).splitlines()) == 17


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
        {"apiGroups": [""], "resources": ["users"], "verbs": ["impersonate"]},
    ]
    assert role["rules"] == [
        {"apiGroups": ["example.com"], "resources": ["kites"], "verbs": ["create", "patch"]},
        {"apiGroups": ["example.com"], "resources": ["kites/status"], "verbs": ["get"]},
    ]
    assert "nodes" in server.minimal_role(user="other")
    with pytest.raises(LookupError, match="nobody"):
        server.minimal_role(user="nobody")
