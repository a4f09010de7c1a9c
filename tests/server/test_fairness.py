"""A slow request must not block other clients."""

from __future__ import annotations

import threading
import time

from crdkit.testing.server import Server
from tests.server.conftest import KITES, Client


def test_large_yaml_body_does_not_block_other_clients(http_server: Server) -> None:
    labels = "".join(f"    label-{number}: value\n" for number in range(6000))
    body = f"apiVersion: example.com/v1\nkind: Kite\nmetadata:\n  name: long-yaml\n  annotations:\n{labels}".encode()
    sender = Client(http_server)
    done = threading.Event()

    def send() -> None:
        sender.request(f"POST {KITES}", "Content-Type: application/yaml", body=body)
        assert sender.read_response()[0] == 201
        done.set()

    threading.Thread(target=send).start()
    other, waits = Client(http_server), []
    while not done.is_set():
        started = time.perf_counter()
        other.request("GET /healthz")
        assert other.read_response() == (200, b"ok")
        waits.append(time.perf_counter() - started)
    assert len(waits) > 5
    assert sorted(waits)[len(waits) // 2] < 0.1
    sender.close()
    other.close()
