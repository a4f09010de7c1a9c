"""Connections to extension API servers: their reuse, streaming, and the limits on a response."""

import http.client
import itertools
import json
import threading
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from crdkit.testing import Server
from scripts.support.certificate_authority import CertificateAuthority
from scripts.support.waiting import TIMEOUT
from tests.support.apiserver.aggregation import NAME, register, send
from tests.support.apiserver.extension_server import (
    API,
    ExtensionServer,
    Handler,
    extension_server,
)

pytestmark = pytest.mark.slow


@pytest.fixture
def server() -> Iterator[Server]:
    with Server(controllers=False) as server:  # Controllers would send requests of their own.
        yield server


@pytest.fixture
def extension(tmp_path: Path) -> Iterator[ExtensionServer]:
    with extension_server(tmp_path) as extension:
        yield extension


def fetch(server: Server, path: str, body: bytes | None = None, **headers: str) -> bytes:
    with send(server, path, body, **headers) as connection:
        return connection.getresponse().read()


def report_port(handler: Handler) -> None:
    """Respond with the port that identifies the proxy's connection."""
    handler.record()
    handler.respond(400 if "Upgrade" in handler.headers else 200, {"port": handler.client_address[1]})


@pytest.fixture
def port_path(server: Server, extension: ExtensionServer) -> str:
    """Provide a path for `report_port`. Further availability checks hang, so they take no connection in between."""
    register(server, extension)
    is_checking = threading.Event()

    def hang(_handler: Handler) -> None:
        is_checking.set()
        extension.stopping.wait()

    extension.routes |= {API: hang, f"{API}/port": report_port}
    server.patch("Service", "kites", {"metadata": {"labels": {"check": "again"}}})
    assert is_checking.wait(TIMEOUT)
    return f"{API}/port"


def test_users_share_a_connection_but_no_identity(server: Server, extension: ExtensionServer, port_path: str) -> None:
    port = fetch(server, port_path)
    assert server.request("POST", port_path, {}).body == json.loads(port)
    assert fetch(server, port_path, **{"Impersonate-User": "bob", "Impersonate-Group": "system:masters"}) == port
    assert extension.last_request(port_path).headers["x-remote-user"] == ["bob"]


@pytest.mark.parametrize(("body", "headers"), [(b"{}", {}), (None, {"Connection": "Upgrade", "Upgrade": "SPDY/3.1"})])
def test_an_unusual_request_shares_no_connection(
    server: Server, port_path: str, body: bytes | None, headers: dict[str, str]
) -> None:
    shared = fetch(server, port_path)
    assert fetch(server, port_path, body, **headers) != shared
    assert fetch(server, port_path) == shared


@pytest.mark.parametrize(
    "rest",
    [
        b"Content-Length: 2\r\n\r\n{}HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}",
        b"Content-Length: 99\r\n\r\n{}",
        b"Content-Length: 99\r\nTransfer-Encoding: chunked\r\n\r\n2\r\n{}\r\n0\r\n\r\n",
        b"Content-Length: 2\r\nConnection: close\r\n\r\n{}",
    ],
    ids=["second-response", "half-read", "two-lengths", "close"],
)
def test_a_connection_is_reused_only_after_exactly_one_response(
    server: Server, extension: ExtensionServer, port_path: str, rest: bytes
) -> None:
    extension.routes[f"{API}/odd"] = lambda handler: handler.wfile.write(b"HTTP/1.1 200 OK\r\n" + rest)
    before = json.loads(fetch(server, port_path))
    with send(server, f"{API}/odd") as connection, connection.getresponse() as response:
        assert response.read(2) == b"{}"
    assert json.loads(fetch(server, port_path))["port"] != before["port"]


@pytest.mark.parametrize(("method", "attempts"), [("GET", 2), ("POST", 1), ("PUT", 1), ("DELETE", 1)])
def test_only_a_read_is_repeated_when_an_idle_connection_closes(
    server: Server, extension: ExtensionServer, port_path: str, method: str, attempts: int
) -> None:
    def close(handler: Handler) -> None:
        extension.finished.put(handler.record())
        handler.close_connection = True

    extension.routes[f"{API}/close"] = close
    fetch(server, port_path)
    assert server.request(method, f"{API}/close").code == 503
    assert extension.finished.qsize() == attempts


def test_a_connection_does_not_outlast_its_ca_bundle(server: Server, port_path: str) -> None:
    fetch(server, port_path)
    server.patch("APIService", NAME, {"spec": {"caBundle": CertificateAuthority("other").ca_bundle}})
    assert server.request("GET", port_path).code == 503


def test_a_connection_does_not_outlast_its_address(server: Server, port_path: str) -> None:
    fetch(server, port_path)
    server.patch("APIService", NAME, {"spec": {"service": {"port": 1}}})
    assert server.request("GET", port_path).code == 503


CHUNKED = b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"


def test_a_watch_may_have_any_number_of_chunks(server: Server, extension: ExtensionServer) -> None:
    register(server, extension)
    response = CHUNKED + b"1\r\n\n\r\n" * 250_000 + b"0\r\n\r\n"
    extension.routes[f"{API}/kites"] = lambda handler: handler.wfile.write(response)
    assert len(fetch(server, f"{API}/kites?watch=1")) == 250_000


def test_a_slow_reader_gets_all_that_a_server_sent_before_closing(server: Server, extension: ExtensionServer) -> None:
    register(server, extension)
    extension.routes[f"{API}/kites"] = lambda handler: handler.respond(200, bytes(20 << 20), {"Connection": "close"})
    size = 0
    with send(server, f"{API}/kites") as connection, connection.getresponse() as response:
        while data := response.read(1 << 18):
            size += len(data)
            time.sleep(0.01)
    assert size == 20 << 20


@pytest.mark.parametrize(
    ("start", "repeated"),
    [
        (b"", b"HTTP/1.1 103 Early Hints\r\nLink: %b\r\n\r\n"),
        (b"HTTP/1.1 200 OK\r\n", b"A: %b\r\n"),
        (CHUNKED + b"0\r\n", b"A: %b\r\n"),
        (CHUNKED, b"1;%b\r\na\r\n"),
    ],
    ids=["informational", "headers", "trailers", "extensions"],
)
def test_endless_overhead_is_cut_off(server: Server, extension: ExtensionServer, start: bytes, repeated: bytes) -> None:
    register(server, extension)
    parts = itertools.chain([start], itertools.repeat(repeated % (b"a" * 1000)))
    extension.routes[f"{API}/kites"] = lambda handler: handler.wfile.writelines(parts)
    assert server.request("GET", f"{API}/kites").code == 503


def test_the_timeout_covers_the_body_unless_the_request_is_long_running(
    server: Server, extension: ExtensionServer
) -> None:
    def drip() -> Iterator[bytes]:
        for _ in range(15):
            yield b"a"
            time.sleep(0.1)

    register(server, extension)
    extension.routes = dict.fromkeys((f"{API}/kites", f"{API}/kites/a/log"), lambda handler: handler.stream(drip()))
    assert fetch(server, f"{API}/kites/a/log?timeout=1s") == b"a" * 15
    with pytest.raises((http.client.IncompleteRead, ConnectionError)):
        fetch(server, f"{API}/kites?timeout=1s")


@pytest.mark.parametrize("body", [None, b"{}"])
def test_a_request_is_cancelled_when_its_client_leaves(
    server: Server, extension: ExtensionServer, body: bytes | None
) -> None:
    register(server, extension)

    def hang(handler: Handler) -> None:
        extension.finished.put(handler.record().body)
        try:
            handler.rfile.read()
        finally:
            extension.finished.put("closed")

    extension.routes[f"{API}/kites"] = hang
    with send(server, f"{API}/kites", body=body):
        assert extension.finished.get(timeout=TIMEOUT) == (body or b"")
    assert extension.finished.get(timeout=TIMEOUT) == "closed"
