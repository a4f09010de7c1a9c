"""A fake ``etcd`` program for envtest, which only responds to health checks.

The health response includes the data directory that envtest chose for etcd, and crdkit keeps its own database there.
Objects therefore survive a restart of the API server, and envtest deletes them when it cleans up after etcd.
"""

import json
import socket
import sys
import time
from collections.abc import Sequence
from pathlib import Path
from socketserver import StreamRequestHandler, ThreadingTCPServer
from typing import Final, override
from urllib.parse import urlsplit

from crdkit.testing.envtest import go_flags
from crdkit.testing.envtest.stand_in import POLL_SECONDS, StandIn

START_TIMEOUT_SECONDS: Final = 15.0
_DEFAULT_PORT: Final = 2379
_DIRECTORY_FIELD: Final = "crdkitDataDirectory"
_MAX_BYTES: Final = 65536


def find_data_directory(url: str) -> Path | None:
    """Ask crdkit's fake etcd at a URL for its data directory. Return None if a real etcd listens there.

    Waits for it to listen, because some frameworks start etcd and the API server at once. Raises `OSError` if it is
    unreachable, or `ValueError` for an invalid response.
    """
    if not url.startswith("http://"):
        return None
    with _connect(url) as connection, connection.makefile("rb") as response:
        connection.sendall(b"GET /health HTTP/1.0\r\nHost: localhost\r\n\r\n")
        body = response.read(_MAX_BYTES).partition(b"\r\n\r\n")[2]
    directory = json.loads(body).get(_DIRECTORY_FIELD)
    return Path(directory) if directory else None


def _connect(url: str) -> socket.socket:
    deadline = time.monotonic() + START_TIMEOUT_SECONDS
    while True:
        try:
            return socket.create_connection(_address(url), START_TIMEOUT_SECONDS)
        except ConnectionRefusedError:
            if time.monotonic() > deadline:
                raise
            time.sleep(POLL_SECONDS)


def _address(url: str) -> tuple[str, int]:
    """Return a URL's host and port. The hosts ``0.0.0.0`` and ``::`` become ``127.0.0.1`` and ``::1``."""
    parts = urlsplit(url)
    host = parts.hostname or "localhost"
    return {"0.0.0.0": "127.0.0.1", "::": "::1"}.get(host, host), parts.port or _DEFAULT_PORT  # noqa: S104


class _HealthServer(ThreadingTCPServer):
    allow_reuse_address = True
    daemon_threads = True

    def __init__(self, url: str, directory: Path, stand_in: StandIn) -> None:
        if not url.startswith("http://"):
            raise ValueError("only http:// URLs are supported")
        host, port = _address(url)
        self.address_family = socket.AF_INET6 if ":" in host else socket.AF_INET
        self.health = json.dumps({"health": "true", _DIRECTORY_FIELD: str(directory)}).encode()
        self.stand_in = stand_in
        super().__init__((host, port), _HealthHandler)


class _HealthHandler(StreamRequestHandler):
    """Responds to the health checks (``GET /health``) that envtest sends to the fake etcd.

    The request is parsed here, because importing `http.server` would slow down start-up.
    """

    server: _HealthServer

    @override
    def handle(self) -> None:
        request_line = self.rfile.readline(_MAX_BYTES)
        while self.rfile.readline(_MAX_BYTES).strip():
            pass  # skip the headers
        if request_line.startswith(b"GET /health"):
            self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Type: application/json\r\n\r\n" + self.server.health)
        elif request_line:
            self.server.stand_in.report("only /health is served; set TEST_ASSET_ETCD in the command to use a real etcd")
            self.wfile.write(b"HTTP/1.0 501 Not Implemented\r\n\r\n")


def main(arguments: Sequence[str]) -> None:
    """Run the fake etcd until it is killed. Only ``--listen-client-urls`` and ``--data-dir`` have an effect."""
    stand_in = StandIn("etcd")
    flags, _ = go_flags.parse(arguments)
    url = flags.get("listen-client-urls", ["http://localhost"])[-1].partition(",")[0]
    directory = Path(flags.get("data-dir", ["default.etcd"])[-1]).absolute()
    try:
        server = _HealthServer(url, directory, stand_in)
    except (OSError, ValueError) as error:
        stand_in.report(f"cannot listen on {url}: {error}")
        sys.exit(1)
    server.serve_forever()


if __name__ == "__main__":
    main(sys.argv[1:])
