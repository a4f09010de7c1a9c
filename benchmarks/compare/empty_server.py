"""A server that knows nothing about Kubernetes, to show what crdkit's libraries cost.

A request has TLS, uvicorn, parsing and writing JSON, and one durable SQLite commit of its own.
"""

import socket
import sqlite3
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import NamedTuple

import orjson
import uvicorn

from benchmarks.server import child_environment
from crdkit.apiserver.directories import CERTIFICATE_FILE
from crdkit.apiserver.endpoints.asgi import Receive, Scope, Send
from crdkit.apiserver.http import certificates
from crdkit.system import SYSTEM


class EmptyServer(NamedTuple):
    """The URL and the process ID of a running empty server."""

    url: str
    pid: int


@contextmanager
def empty_server_process() -> Iterator[EmptyServer]:
    """Start an empty server on a free port, and stop it at the end of the block."""
    with tempfile.TemporaryDirectory() as directory:
        command = (sys.executable, "-m", "benchmarks.compare.empty_server", directory)
        root = Path(__file__).parents[2]
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True, cwd=root, env=child_environment()) as process:  # noqa: S603
            try:
                assert process.stdout is not None
                yield EmptyServer(process.stdout.readline().strip(), process.pid)
            finally:
                process.kill()


async def _create(database: sqlite3.Connection, scope: Scope, receive: Receive, send: Send) -> None:
    body = b""
    has_more = True
    while has_more:
        message = await receive()
        body += message.get("body", b"")
        has_more = message.get("more_body", False)
    stored = orjson.dumps(orjson.loads(body))
    database.execute("INSERT INTO objects VALUES (?, ?)", (scope["path"], stored))
    headers = [(b"content-type", b"application/json"), (b"content-length", b"%d" % len(stored))]
    await send({"type": "http.response.start", "status": 201, "headers": headers})
    await send({"type": "http.response.body", "body": stored})


def _serve(directory: Path) -> None:
    SYSTEM.tune_malloc()
    certificates.generate(directory / "tls", ["127.0.0.1"])
    database = sqlite3.connect(directory / "state.db", isolation_level=None)
    database.executescript("PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; CREATE TABLE objects (key, value)")
    config = uvicorn.Config(
        partial(_create, database),
        interface="asgi3",
        lifespan="off",
        log_level="warning",
        proxy_headers=False,
        timeout_keep_alive=600,
        ssl_certfile=directory / "tls" / CERTIFICATE_FILE,
    )
    listener = socket.create_server(("127.0.0.1", 0))
    print(f"https://127.0.0.1:{listener.getsockname()[1]}", flush=True)
    uvicorn.Server(config).run([listener])


if __name__ == "__main__":
    _serve(Path(sys.argv[1]))
