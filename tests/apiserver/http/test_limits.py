"""Limits on the size of requests, on slow clients and on the number of connections."""

import contextlib
import gc
import socket
import struct
import tracemalloc
import weakref
from collections.abc import Callable, Iterator

import pytest

from crdkit.apiserver.http import listener, protocol
from crdkit.testing.server import Server
from scripts.support.waiting import wait_until
from tests.support.apiserver.client import Client
from tests.support.instances import track

pytestmark = pytest.mark.slow

CONFIG_MAPS = "/api/v1/namespaces/default/configmaps"
Connect = Callable[..., Client]


@pytest.fixture(params=[True, False], ids=["tls", "http"])
def server(
    request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> Iterator[Server]:
    """A server that allows 20 connections and must not log anything."""
    monkeypatch.setattr(listener, "SWEEP_INTERVAL", 0.02)
    monkeypatch.setattr(listener.sockets, "max_connections", lambda: 20)
    with Server(tls=request.param, controllers=False) as server:
        yield server
    assert not caplog.get_records("call") + caplog.records


@pytest.fixture
def connect(server: Server) -> Iterator[Connect]:
    with contextlib.ExitStack() as stack:
        yield lambda **options: stack.enter_context(Client(server, **options))


def test_long_url_returns_414(client: Client) -> None:
    client.request("GET /version?timeout=" + "1s" * 30_000)
    assert client.read_response()[0] == 200
    client.request("GET /version?timeout=" + "1s" * 33_000)
    assert client.file.readline() == b"HTTP/1.1 414 Request URI Too Long\r\n"


def test_rejected_request_is_freed_without_a_garbage_collection(
    client: Client, monkeypatch: pytest.MonkeyPatch
) -> None:
    errors = track(monkeypatch, protocol._ProtocolError)
    gc.disable()
    try:
        client.request("GET /" + "x" * 66_000)
        assert client.read_head()[0] == 414
        wait_until(lambda: not errors)
    finally:
        gc.enable()


def test_too_many_headers_return_431(client: Client) -> None:
    client.request("GET /version", *["ab:"] * protocol.MAX_HEADER_FIELDS)
    assert client.read_head()[0] == 431


def test_large_headers_return_431(client: Client) -> None:
    client.request("GET /version", "x: " + "y" * protocol.MAX_HEADER_BYTES)
    assert client.read_head()[0] == 431


def test_large_trailer_returns_431(client: Client) -> None:
    client.request(f"POST {CONFIG_MAPS}", "Transfer-Encoding: chunked")
    client.send(b"0\r\nx: %b\r\n\r\n" % (b"y" * 20_000))
    assert client.read_head()[0] == 431


@pytest.mark.parametrize(
    ("start", "repeated"),
    [
        pytest.param(b"x: ", b"y", id="header"),
        pytest.param(b"\r\n", b"\r\n", id="blank-lines"),
        pytest.param(b"Transfer-Encoding: chunked\r\n\r\n0\r\nx: ", b"y", id="trailer"),
        pytest.param(b"Transfer-Encoding: chunked\r\n\r\n1;", b"y", id="chunk-extension"),
        pytest.param(b"Transfer-Encoding: chunked\r\n\r\n", b"1\r\ny\r\n", id="tiny-chunks"),
    ],
)
def test_endless_input_closes_the_connection(client: Client, start: bytes, repeated: bytes) -> None:
    with pytest.raises(ConnectionError):
        client.send(b"GET /version HTTP/1.1\r\n" + start + repeated * (64 * 2**20 // len(repeated)))


def test_pipeline_is_served_up_to_the_limit(client: Client) -> None:
    client.send(b"GET /healthz HTTP/1.1\r\nHost: x\r\n\r\n" * 100)
    for _ in range(protocol.MAX_PIPELINED_REQUESTS):
        assert client.read_response() == (200, b"ok")
    assert client.is_closed()


@pytest.mark.parametrize(("token", "code"), [("", 403), ("wrong", 401)])
@pytest.mark.parametrize("connection", ["keep-alive", "close"])
def test_request_is_rejected_before_its_body_arrives(connect: Connect, token: str, code: int, connection: str) -> None:
    client = connect()
    client.token = token
    client.request(f"POST {CONFIG_MAPS}", "Content-Length: 3000000", f"Connection: {connection}")
    assert client.read_response()[0] == code
    client.send(b" " * 3_000_000)
    client.token = ""
    assert client.is_closed() if connection == "close" else client.is_served()


def test_forbidden_request_does_not_get_100_continue(client: Client) -> None:
    client.token = ""
    client.request(f"POST {CONFIG_MAPS}", "Content-Length: 10", "Expect: 100-continue")
    assert client.read_response()[0] == 403
    assert client.is_closed()


def test_slow_body_times_out(client: Client) -> None:
    client.request(f"POST {CONFIG_MAPS}?timeout=10ms", "Content-Length: 10")
    assert client.read_response()[0] == 504


def test_idle_connections_retain_no_request_data(server: Server, connect: Connect) -> None:
    clients = [connect() for _ in range(10)]
    assert all(client.is_served() for client in clients)
    tracemalloc.start()
    try:
        for number, client in enumerate(clients):
            filler = str(number) * 45_000
            headers = [f"{name}: {filler}" for name in ("Accept", "User-Agent", "Audit-Id", "Content-Type")]
            client.request(f"POST /{filler}", *headers, *["ab:"] * 2000, body=filler.encode())
            assert client.read_response()[0] == 404
        del filler, headers
        server._backend.call(server._backend.trace.clear)
        wait_until(lambda: tracemalloc.get_traced_memory()[0] < 400_000)
    finally:
        tracemalloc.stop()


@pytest.mark.parametrize("reset", [False, True])
@pytest.mark.parametrize("requests", [1, 3])
def test_disconnect_frees_the_connection_and_its_watch(server: Server, reset: bool, requests: int) -> None:
    state = server._backend.server._listener._state
    gc.disable()  # full collections are rare in the server, so reference counting has to suffice
    try:
        with Client(server) as client:
            watch = f"GET {CONFIG_MAPS}?watch=1 HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer {server.token}\r\n\r\n"
            client.send(watch.encode() * requests)
            assert client.read_head()[0] == 200
            connection = weakref.ref(*state.connections)
            client.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", reset, 0))
        wait_until(lambda: not state.tasks and connection() is None)
    finally:
        gc.enable()


def test_slow_clients_time_out(connect: Connect, monkeypatch: pytest.MonkeyPatch) -> None:
    idle, silent, slow_headers, slow_body = connect(), connect(), connect(), connect()
    assert idle.is_served()
    assert slow_headers.is_served()
    slow_headers.send(b"GET /heal")
    slow_body.request("GET /healthz", "Content-Length: 10")
    assert slow_body.read_response()[0] == 200
    monkeypatch.setattr(protocol, "READ_TIMEOUT", 0.05)
    monkeypatch.setattr(listener, "HANDSHAKE_TIMEOUT", 0.05)
    assert all(client.is_closed() for client in (silent, slow_headers, slow_body, connect(handshake=False)))
    assert idle.is_served()
    monkeypatch.setattr(protocol, "IDLE_TIMEOUT", 0.05)
    assert idle.is_closed()


@pytest.mark.parametrize("handshake", [False, True])
def test_unused_connections_are_evicted_first(
    connect: Connect, handshake: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(protocol, "READ_TIMEOUT", 600)  # only eviction may close a connection
    monkeypatch.setattr(listener, "HANDSHAKE_TIMEOUT", 600)
    established = connect()
    assert established.is_served()
    silent = [connect(handshake=handshake) for _ in range(60)]
    assert connect().is_served()
    assert established.is_served()
    assert all(client.is_closed() for client in silent[:40])


def test_least_recently_used_connection_is_evicted(connect: Connect) -> None:
    clients = [connect() for _ in range(20)]
    assert all(client.is_served() for client in (*clients, clients[0]))
    assert connect().is_served()
    assert clients[1].is_closed()
    assert clients[0].is_served()


def test_watches_are_never_evicted(connect: Connect) -> None:
    for _ in range(20):
        client = connect()
        client.request(f"GET {CONFIG_MAPS}?watch=1")
        assert client.read_head()[0] == 200
    assert connect(handshake=False).is_closed()


def test_request_that_outlasts_the_grace_period_is_aborted(server: Server, connect: Connect) -> None:
    client = connect()
    client.request(f"GET {CONFIG_MAPS}?resourceVersion={2**62}")
    wait_until(lambda: server._backend.server._listener._state.tasks)
    server.stop()
    assert client.is_closed()
