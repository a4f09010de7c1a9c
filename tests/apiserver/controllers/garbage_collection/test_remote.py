"""The garbage collector and an extension API server that fails, hangs, loses events or sends too much."""

import itertools
import json
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from crdkit.apiserver.controllers.garbage_collection import collector, remote
from crdkit.testing import Server
from scripts.support.waiting import wait_until
from tests.support.apiserver.aggregation import register
from tests.support.apiserver.extension_server import API, GROUP, ExtensionServer, Handler, extension_server

pytestmark = pytest.mark.slow

OWNER = {"apiVersion": f"{GROUP}/v1", "kind": "Kite", "name": "red", "uid": "1"}
KITE = {"metadata": {"namespace": "default", "name": "red", "uid": "1"}}
ALL_KITES = f"{API}/kites"
RED = f"{API}/namespaces/default/kites/red"


@pytest.fixture
def extension(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[ExtensionServer]:
    monkeypatch.setattr(remote, "_FIRST_RETRY_SECONDS", 0.02)
    with extension_server(tmp_path) as extension:
        yield extension


@pytest.fixture
def server(extension: ExtensionServer) -> Iterator[Server]:
    with Server() as server:
        yield server


def create(server: Server, name: str, owner: dict[str, str] = OWNER) -> None:
    server.apply({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name, "ownerReferences": [owner]}})


def count(extension: ExtensionServer, path: str) -> int:
    return sum(request.target.partition("?")[0] == path for request in extension.received)


def list_without_events(handler: Handler) -> None:
    """Serve a list whose first page is empty, and watches that end at once."""
    handler.record()
    if "watch=true" in handler.path:
        handler.respond(200)
    elif "continue=next" in handler.path:
        handler.respond(200, {"items": list(handler.server.kites.values())})
    else:
        handler.respond(200, {"metadata": {"continue": "next"}})


def test_an_owner_that_cannot_be_watched_is_polled(server, extension, monkeypatch, caplog) -> None:
    monkeypatch.setattr(collector, "POLL_SECONDS", 0.01)
    extension.routes[ALL_KITES] = lambda handler: handler.respond(403)
    extension.kites["default", "red"] = KITE
    create(server, "a")
    register(server, extension)
    wait_until(lambda: count(extension, RED) > 2)
    wait_until(lambda: f"cannot watch {ALL_KITES}: the server responded with the status 403" in caplog.text)
    assert server.list("Secret")
    extension.kites.clear()
    wait_until(lambda: not server.list("Secret"))


@pytest.mark.parametrize("kites", [{}, {("default", "red"): {"metadata": KITE["metadata"] | {"uid": "2"}}}])
def test_a_deletion_between_two_watches_is_noticed(server, extension, kites) -> None:
    extension.routes[ALL_KITES] = list_without_events
    extension.kites["default", "red"] = KITE
    register(server, extension)
    wait_until(lambda: count(extension, ALL_KITES) > 2)
    create(server, "a")
    wait_until(lambda: count(extension, ALL_KITES) > 8)
    assert (len(server.list("Secret")), count(extension, RED)) == (1, 0)
    extension.kites = kites
    wait_until(lambda: not server.list("Secret"))


def test_deleting_the_api_service_deletes_no_dependent(server, extension) -> None:
    extension.routes[ALL_KITES] = list_without_events
    extension.kites["default", "red"] = KITE
    register(server, extension)
    wait_until(lambda: count(extension, ALL_KITES) > 2)  # An owner that has been listed is not polled.
    create(server, "a")
    wait_until(lambda: count(extension, ALL_KITES) > 8)
    server.delete("APIService", f"v1.{GROUP}")
    server.checkpoint()  # It waits for the controllers.
    assert server.list("Secret")
    extension.kites.clear()
    register(server, extension)
    wait_until(lambda: not server.list("Secret"))


@pytest.mark.parametrize(("status", "body"), [(500, {}), (403, {}), (200, b"text"), (200, {"metadata": 1})])
def test_a_failed_lookup_deletes_nothing(server, extension, caplog, status: int, body: Any) -> None:
    extension.routes[RED] = lambda handler: handler.respond(status, body)
    register(server, extension)
    create(server, "a")
    wait_until(lambda: "retrying /registry/secrets/default/a" in caplog.text)
    assert server.list("Secret")
    assert "Traceback" not in caplog.text


def test_a_server_that_hangs_does_not_delay_other_objects(server, extension) -> None:
    extension.routes[RED] = lambda handler: handler.server.stopping.wait()
    register(server, extension)
    waiting = 5 * collector.GarbageCollector.workers
    for number in range(waiting):
        create(server, f"a{number}")
    create(server, "local", OWNER | {"apiVersion": "v1", "kind": "Pod"})
    wait_until(lambda: len(server.list("Secret")) == waiting)


def added(number: int) -> bytes:
    return json.dumps({"type": "ADDED", "object": {"metadata": {"name": str(number)}}}).encode() + b"\n"


@pytest.mark.parametrize(
    ("chunk", "message"),
    [
        (added, "takes more than 10000 bytes"),
        (lambda _: b" " * 100_000, "an event is larger than"),
        (lambda _: b'{"type": "ADDED", "object": null}\n', "an object without a name"),
        (lambda _: b'{"type": "ADDED", "object": {"metadata": {"ownerReferences": 1}}}\n', "malformed response"),
    ],
)
def test_an_endless_or_malformed_watch_is_cut_off(server, extension, monkeypatch, caplog, chunk, message) -> None:
    def serve(handler: Handler) -> None:
        if "watch=true" in handler.path:
            handler.stream(map(chunk, itertools.count()))
        else:
            handler.respond(200, {})

    monkeypatch.setattr(remote, "MAX_BYTES", 10_000)
    extension.routes[ALL_KITES] = serve
    register(server, extension)
    wait_until(lambda: message in caplog.text)


def test_orphaning_waits_for_the_first_list(server, extension) -> None:
    def list_slowly(handler: Handler) -> None:
        time.sleep(0.3)
        list_without_events(handler)

    server.apply({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "a", "finalizers": ["orphan"]}})
    owner = {"apiVersion": "v1", "kind": "Secret", "name": "a", "uid": server.get("Secret", "a")["metadata"]["uid"]}
    extension.kites["default", "red"] = {"metadata": KITE["metadata"] | {"ownerReferences": [owner]}}
    extension.routes[ALL_KITES] = list_slowly
    register(server, extension)
    server.request("DELETE", "/api/v1/namespaces/default/secrets/a")
    methods = wait_until(lambda: [request.method for request in extension.received if request.target == RED])
    assert methods[0] == "PATCH"


def test_the_waits_of_many_deletions_do_not_add_up(server, extension, monkeypatch, sleeps) -> None:
    monkeypatch.setattr(remote, "_EVENT_SECONDS", 1)
    extension.routes[ALL_KITES] = list_without_events
    register(server, extension)
    rounds = 10
    for number in range(rounds * collector.GarbageCollector.workers):
        server.apply({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": f"a{number}"}})
    start = time.monotonic()
    server.request("DELETE", "/api/v1/namespaces/default/secrets?propagationPolicy=Foreground")
    wait_until(lambda: not server.list("Secret"))
    assert time.monotonic() - start >= 1
    assert any(0 < seconds <= 1 for seconds in sleeps)
    assert sum(0.9 < seconds <= 1 for seconds in sleeps) < rounds * collector.GarbageCollector.workers / 2
