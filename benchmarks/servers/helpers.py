"""Runs the small servers that workloads need, each in a process of its own, so that their time does not count."""

import base64
import socket
import subprocess
import sys
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Final, NamedTuple

import uvicorn

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.directories import CA_FILE, CERTIFICATE_FILE
from crdkit.apiserver.endpoints.asgi import Receive, Scope, Send
from crdkit.apiserver.http import certificates
from scripts.support import ROOT

_TLS: Final = "tls"


class Helper(NamedTuple):
    """A running helper. ``directory`` has its certificates."""

    port: int
    pid: int
    directory: Path

    @property
    def url(self) -> str:
        """The base URL."""
        return f"https://127.0.0.1:{self.port}"

    def client_config(self) -> JsonObject:
        """Return the ``clientConfig`` of a webhook that this helper serves."""
        authority = (self.directory / _TLS / CA_FILE).read_bytes()
        return {"url": self.url, "caBundle": base64.b64encode(authority).decode()}


@contextmanager
def running(module: str, directory: Path) -> Iterator[Helper]:
    """Run a module of this package that calls `serve`."""
    command = (sys.executable, "-m", f"{__package__}.{module}", directory)
    with subprocess.Popen(command, stdout=subprocess.PIPE, cwd=ROOT) as process:  # noqa: S603
        try:
            assert process.stdout is not None
            yield Helper(int(process.stdout.readline()), process.pid, directory)
        finally:
            process.kill()


def serve(application: Callable[[Scope, Receive, Send], Awaitable[None]], directory: Path) -> None:
    """Serve an ASGI application over TLS on a free port, and print that port."""
    certificates.generate(directory / _TLS, ["127.0.0.1", "localhost"])
    config = uvicorn.Config(
        application,
        interface="asgi3",
        lifespan="off",
        log_level="warning",
        proxy_headers=False,
        timeout_keep_alive=600,
        ssl_certfile=directory / _TLS / CERTIFICATE_FILE,
    )
    listener = socket.create_server(("127.0.0.1", 0))
    print(listener.getsockname()[1], flush=True)
    uvicorn.Server(config).run([listener])


async def read_body(receive: Receive) -> bytes:
    """Return the body of a request."""
    body, has_more = b"", True
    while has_more:
        message = await receive()
        body += message.get("body", b"")
        has_more = message.get("more_body", False)
    return body


async def send_json(send: Send, status: int, body: bytes) -> None:
    """Send a whole response."""
    headers = [(b"content-type", b"application/json"), (b"content-length", b"%d" % len(body))]
    await send({"type": "http.response.start", "status": status, "headers": headers})
    await send({"type": "http.response.body", "body": body})
