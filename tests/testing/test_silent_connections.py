"""A silent connection delivers nothing and stays open, while new connections work."""

import errno
import http.client
import select
import socket
import sys
from collections.abc import Iterator
from contextlib import closing

import pytest

from crdkit.apiserver.http import protocol
from crdkit.testing import Server
from scripts.support.client import connect
from scripts.support.waiting import TIMEOUT
from tests.support.apiserver.aggregation import register
from tests.support.apiserver.extension_server import API, extension_server

pytestmark = pytest.mark.slow

SECRETS = "/api/v1/namespaces/default/secrets"
WEBSOCKET = {
    "Connection": "Upgrade",
    "Upgrade": "websocket",
    "Origin": "http://localhost",
    "Sec-WebSocket-Version": "13",
    "Sec-WebSocket-Key": "MDEyMzQ1Njc4OWFiY2RlZg==",
}


@pytest.fixture
def server(caplog: pytest.LogCaptureFixture) -> Iterator[Server]:
    with Server(tls=False, controllers=False) as server:
        yield server
    assert caplog.get_records("call") == []


def send(server: Server, path: str, **headers: str) -> closing[http.client.HTTPConnection]:
    connection = connect(server.url)
    connection.request("GET", path, headers={"Authorization": f"Bearer {server.token}", **headers})
    return closing(connection)


def receives(connection: http.client.HTTPConnection, seconds: float) -> bool:
    """Return whether data or the end of the connection arrives in time."""
    return bool(select.select([connection.sock], [], [], seconds)[0])


@pytest.mark.parametrize("headers", [{}, WEBSOCKET], ids=["http", "websocket"])
def test_a_watch_outlasts_all_timeouts(server: Server, monkeypatch, headers: dict[str, str]) -> None:
    monkeypatch.setattr(protocol, "IDLE_TIMEOUT", 0)
    with send(server, f"{SECRETS}?watch=1&timeoutSeconds=2", **headers) as dead:
        dead.getresponse()
        assert server.faults.silence_connections(kind="Pod") == 0
        assert server.request("POST", "/crdkit/connections/silence", {"verb": "watch"}).body == {"silenced": 1}
        assert server.faults.silence_connections() == 0
        with send(server, f"{SECRETS}?watch=1") as new:
            server.apply({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "a"}})
            assert b"ADDED" in new.getresponse().readline()
        assert not receives(dead, 2.5)
        server.faults.clear()
        assert receives(dead, TIMEOUT)


@pytest.mark.parametrize("path", [SECRETS, "/api"])
def test_a_request_on_a_pooled_connection_is_lost_until_a_reset(server: Server, path: str) -> None:
    with send(server, path) as connection, send(server, "/crdkit/faults") as control:
        control.getresponse().read()
        connection.getresponse().read()
        assert server.faults.silence_connections(user="admin") == 1
        connection.request("POST", SECRETS, '{"metadata": {"name": "a"}}', {"Authorization": f"Bearer {server.token}"})
        assert not receives(connection, 0.3)
        assert server.list("Secret") == []
        server.reset()
        assert receives(connection, TIMEOUT)


def test_clearing_closes_a_connection_with_unacknowledged_data(server: Server) -> None:
    with send(server, SECRETS) as connection:
        for _ in range(20):  # The client's kernel begins to delay its acknowledgements.
            connection.getresponse().read()
            connection.request("GET", SECRETS, headers={"Authorization": f"Bearer {server.token}"})
        connection.getresponse().read()
        server.faults.silence_connections()
        assert not receives(connection, 1)
        server.faults.clear()
        assert receives(connection, TIMEOUT)


def test_a_proxied_watch_stays_open(server: Server, tmp_path) -> None:
    with extension_server(tmp_path) as extension:
        extension.routes[f"{API}/kites"] = lambda handler: handler.stream(iter(extension.stopping.wait, True))
        register(server, extension)
        with send(server, f"{API}/kites?watch=1") as connection:
            connection.getresponse()
            assert server.faults.silence_connections(verb="watch") == 1
            assert not receives(connection, 0.5)


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux drops the packets")
def test_tcp_keepalive_notices(server: Server) -> None:
    with send(server, f"{SECRETS}?watch=1") as connection:
        response = connection.getresponse()
        connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
        for option in (socket.TCP_KEEPIDLE, socket.TCP_KEEPINTVL, socket.TCP_KEEPCNT):
            connection.sock.setsockopt(socket.IPPROTO_TCP, option, 1)
        server.faults.silence_connections()
        with pytest.raises(TimeoutError) as raised:
            response.read()
        assert raised.value.errno == errno.ETIMEDOUT


@pytest.mark.parametrize("separator", ["/", "?fieldSelector=metadata.name="])
def test_a_request_with_a_long_url_is_selected(server: Server, separator: str) -> None:
    with send(server, SECRETS + separator + "a" * 5000) as connection:
        connection.getresponse().read()
        assert server.faults.silence_connections(kind="Pod") == 0
        assert server.faults.silence_connections(kind="Secret", namespace="default", name="a*") == 1
