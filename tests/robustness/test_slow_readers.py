"""A client that does not read its response uses a bounded amount of memory."""

import socket
from contextlib import ExitStack
from pathlib import Path

import pytest

from crdkit.testing.server import Server
from tests.support.robustness import BOXES, box

pytestmark = pytest.mark.slow

READERS = 40
MEBIBYTE = 1024 * 1024


def resident() -> int:
    pages = int(Path("/proc/self/statm").read_text().split()[1])
    return pages * 4096


@pytest.fixture(scope="module")
def populated(server: Server) -> Server:
    for number in range(5):
        assert server.request("POST", BOXES, box(f"large-{number}", f'{{"x":"{"y" * 1_400_000}"}}')).code == 201
    return server


@pytest.mark.skipif(not Path("/proc/self/statm").exists(), reason="memory is measured by /proc")
@pytest.mark.parametrize("query", ["", "?watch=1&resourceVersion=0"])
def test_unread_responses_are_not_buffered(populated: Server, query: str) -> None:
    host, port = populated.url.partition("://")[2].split(":")
    before = resident()
    with ExitStack() as opened:
        for _ in range(READERS):
            client = opened.enter_context(socket.create_connection((host, int(port)), timeout=60))
            client.sendall(
                f"GET {BOXES}{query} HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer {populated.token}\r\n\r\n".encode()
            )
            client.recv(100)
        assert populated.request("GET", "/readyz").code == 200
        grown = resident() - before
    assert grown < READERS * 10 * MEBIBYTE
