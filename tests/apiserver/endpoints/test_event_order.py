"""A watcher that is keeping up has an event by the time that the writer has the response."""

import json
import select

import pytest

from crdkit.testing.server import Server
from tests.support.apiserver.client import KITES, Client, kite

pytestmark = pytest.mark.slow


def test_event_is_sent_before_the_response(http_server: Server) -> None:
    version = http_server.request("GET", KITES).body["metadata"]["resourceVersion"]
    with Client(http_server) as watcher, Client(http_server) as writer:
        watcher.request(f"GET {KITES}?watch=1&resourceVersion={version}")
        assert watcher.read_head()[0] == 200
        for number in range(50):
            body = json.dumps(kite(f"order-{number}")).encode()
            writer.request(f"POST {KITES}", "Content-Type: application/json", body=body)
            assert writer.read_response()[0] == 201
            assert select.select([watcher.socket], [], [], 0)[0], f"event {number} came after its response"
            assert f"order-{number}".encode() in watcher.socket.recv(1 << 16)
