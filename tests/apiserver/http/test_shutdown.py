"""Graceful shutdown."""

import json
import socket
import ssl
import threading
from collections.abc import Iterator
from functools import partial

import pytest

from crdkit.testing import backend
from crdkit.testing.server import Server

pytestmark = pytest.mark.slow

CONFIG_MAPS = "/api/v1/namespaces/default/configmaps"
LARGE = 700 * 1024


@pytest.fixture(params=[True, False], ids=["tls", "plain"])
def server(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> Iterator[Server]:
    """A server whose grace periods are so long that a test times out if the shutdown waits for one."""
    monkeypatch.setattr(backend, "SHUTDOWN_SECONDS", 600)
    monkeypatch.setattr("crdkit.apiserver.http.listener.SHUTDOWN_WRITE_TIMEOUT", 600)
    with Server(tls=request.param) as server:
        yield server


def host_port(server: Server) -> tuple[str, int]:
    name, _, port = server.url.partition("://")[2].partition(":")
    return name, int(port)


def connected(server: Server) -> socket.socket:
    """Open a connection with a small receive buffer."""
    connection = socket.socket()
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    connection.settimeout(20)
    connection.connect(host_port(server))
    return ssl._create_unverified_context().wrap_socket(connection) if server.url.startswith("https:") else connection


def send_request(connection: socket.socket, server: Server, path: str) -> None:
    connection.sendall(f"GET {path} HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer {server.token}\r\n\r\n".encode())


def wait_until_not_listening(server: Server) -> None:
    """Wait until the server stops accepting connections."""
    while True:
        try:
            socket.create_connection(host_port(server)).close()
        except OSError:
            return


def test_idle_connections_do_not_delay_shutdown(server: Server, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("crdkit.apiserver.http.listener.TLS_CLOSE_TIMEOUT", 600)
    idle = [connected(server) for _ in range(10)]
    for connection in idle:
        send_request(connection, server, "/readyz")
        assert connection.recv(12) == b"HTTP/1.1 200"
    server.stop()
    for connection in idle:
        with connection:
            assert b"".join(iter(partial(connection.recv, 4096), b"")).endswith(b"ok")


@pytest.mark.parametrize("count", [1, 8], ids=["all-written", "being-written"])
def test_slow_reader_receives_the_whole_response(server: Server, count: int) -> None:
    for number in range(count):
        body = {"metadata": {"name": f"a{number}"}, "data": {"a": "x" * LARGE}}
        assert server.request("POST", CONFIG_MAPS, body).code == 201
    connection = connected(server)
    send_request(connection, server, CONFIG_MAPS)
    assert connection.recv(12) == b"HTTP/1.1 200"
    stopping = threading.Thread(target=server.stop)
    stopping.start()
    wait_until_not_listening(server)
    response = bytearray()
    while part := connection.recv(256 * 1024):
        response += part
    stopping.join()
    connection.close()
    body = json.loads(response.partition(b"\r\n\r\n")[2])
    assert [len(item["data"]["a"]) for item in body["items"] if item["metadata"]["name"] != "kube-root-ca.crt"] == [
        LARGE
    ] * count


def test_watches_and_silent_connections_do_not_delay_shutdown(server: Server) -> None:
    with socket.create_connection(host_port(server)), connected(server) as watch:
        send_request(watch, server, f"{CONFIG_MAPS}?watch=1")
        assert watch.recv(12) == b"HTTP/1.1 200"
        server.stop()
        assert b"".join(iter(lambda: watch.recv(4096), b"")).endswith(b"0\r\n\r\n")


def test_stalled_watch_is_aborted(server: Server, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("crdkit.apiserver.http.listener.SHUTDOWN_WRITE_TIMEOUT", 0.1)
    with connected(server) as watch:
        send_request(watch, server, f"{CONFIG_MAPS}?watch=1")
        assert watch.recv(12) == b"HTTP/1.1 200"  # Otherwise the watch may begin only after the writes.
        for number in range(12):
            server.request("POST", CONFIG_MAPS, {"metadata": {"name": f"a{number}"}, "data": {"a": "x" * LARGE}})
        server.stop()
        assert not b"".join(iter(lambda: watch.recv(1 << 20), b"")).endswith(b"0\r\n\r\n")
