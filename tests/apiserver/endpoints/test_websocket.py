"""The test hooks, logs and limits of watches over WebSocket. tests/differential has the protocol."""

import json
import threading
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

import pytest

from crdkit.apiserver.http import listener
from crdkit.testing import Server
from scripts.support.server_process import get, server_process
from scripts.support.waiting import wait_until
from tests.support.apiserver.client import KITES, Client, kite
from tests.support.websocket import NORMAL_CLOSURE, PROTOCOL, Frame, Opcode, WebSocketClient, token_protocol

pytestmark = pytest.mark.slow

WATCH = "/api/v1/namespaces/default/configmaps?watch=true&labelSelector=watched"


@pytest.fixture
def socket(http_server: Server) -> Iterator[WebSocketClient]:
    with WebSocketClient(http_server.url + WATCH, http_server.token) as client:
        assert client.status == 101
        yield client


def open_watches(server: Server) -> int:
    return len(server._backend.server.application._dispatcher._watches)


def test_watch_is_recorded_and_can_be_expired(http_server: Server, socket: WebSocketClient) -> None:
    assert http_server.requests(verb="watch")[-1].code == 101
    assert http_server.faults.expire_watches(kind="ConfigMap") == 1
    (frame,) = socket.receive_until_close()
    assert json.loads(frame.data)["object"]["code"] == 410


def test_handshake_can_be_failed(http_server: Server) -> None:
    http_server.faults.fail(503, verb="watch")
    with WebSocketClient(http_server.url + WATCH, http_server.token) as client:
        assert (client.status, json.loads(client.body())["message"]) == (503, "injected fault")


def test_initial_events_end_with_a_bookmark(http_server: Server) -> None:
    http_server.apply(kite("b"))
    query = "watch=1&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true"
    with WebSocketClient(f"{http_server.url}{KITES}?{query}", http_server.token) as client:
        assert [json.loads(client.receive().data)["type"] for _ in range(3)] == ["ADDED", "ADDED", "BOOKMARK"]


@pytest.mark.parametrize("ending", [b"", NORMAL_CLOSURE.encode(), b"junk", Frame(Opcode.TEXT, b"\xff").encode()])
def test_watch_is_released(http_server: Server, ending: bytes, caplog: pytest.LogCaptureFixture) -> None:
    with WebSocketClient(http_server.url + WATCH, http_server.token) as client:
        client.socket.sendall(ending)
        if ending:
            assert (client.receive().opcode, client.receive()) == (Opcode.CLOSE, None)
    wait_until(lambda: not open_watches(http_server))
    assert not caplog.records


@pytest.mark.parametrize("cause", ["events", "pongs"])
def test_client_that_stops_reading_is_disconnected(
    http_server: Server, socket: WebSocketClient, cause: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(listener, "WRITE_TIMEOUT", 0.5)
    if cause == "pongs":
        with suppress(ConnectionError):
            for _ in range(300):  # The pongs are more than the buffers of the kernel hold.
                socket.socket.sendall(Frame(Opcode.PING, bytes(125)).encode() * 1000)
    else:
        metadata = {"name": "large", "labels": {"watched": "yes"}}
        for number in range(25):
            data = {"text": f"{number}" + "x" * 900_000}
            http_server.apply({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": data})
        http_server.delete("ConfigMap", "large")
    wait_until(lambda: not open_watches(http_server))
    with Client(http_server) as client:
        assert client.is_served()


@pytest.mark.parametrize(
    ("start", "repeated"),
    [
        pytest.param(b"", Frame(Opcode.BINARY).encode() * 10_000, id="empty messages"),
        pytest.param(b"\x82\xff" + (2**62).to_bytes(8, "big"), bytes(2**20), id="one endless frame"),
    ],
)
def test_endless_input_neither_blocks_nor_accumulates(tmp_path: Path, start: bytes, repeated: bytes) -> None:
    with (
        server_process(tmp_path, "--memory", "--http") as server,
        WebSocketClient(server.url + WATCH, server.token) as client,
    ):
        sent = []
        finished = threading.Event()

        def flood() -> None:
            with suppress(OSError):
                client.socket.sendall(start)
                while not finished.is_set():
                    client.socket.sendall(repeated)
                    sent.append(len(repeated))

        before = server.memory_kib()
        sender = threading.Thread(target=flood)
        sender.start()
        try:
            while len(sent) < (200 if start else 20) and sender.is_alive():
                assert get(server, "/healthz") == (200, b"ok")
            assert sender.is_alive()
            assert server.memory_kib() - before < 64 * 1024
        finally:
            finished.set()
            sender.join()


def test_token_is_never_echoed_or_logged_and_shutdown_closes_the_watch(tmp_path: Path) -> None:
    audit_log = tmp_path / "audit.log"
    with server_process(tmp_path, "--memory", "--access-log", f"--audit-log-path={audit_log}") as server:
        subprotocol = token_protocol(server.token)
        with WebSocketClient(server.url + WATCH, server.token, {PROTOCOL: subprotocol}) as unused:
            assert (unused.status, unused.protocol, unused.body()) == (400, None, b"")
        with WebSocketClient(server.url + WATCH, None, {PROTOCOL: f"{subprotocol}, chat"}) as client:
            assert client.protocol == "chat"
            _, access_log = server.stop()
            assert client.receive() == NORMAL_CLOSURE
    event = json.loads(audit_log.read_text().splitlines()[-1])
    assert (event["verb"], event["user"]["username"], event["responseStatus"]["code"]) == ("watch", "admin", 101)
    assert "code=101" in access_log
    for secret in (server.token, subprotocol.rpartition(".")[2]):
        assert secret not in access_log + audit_log.read_text()
