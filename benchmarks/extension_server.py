"""An extension API server that does almost no work, so that a benchmark measures the proxy in front of it."""

import asyncio
import socket
import sys
from pathlib import Path
from typing import Final
from urllib.parse import parse_qs

import uvicorn

from crdkit.apiserver.directories import CERTIFICATE_FILE
from crdkit.apiserver.endpoints.asgi import Receive, Scope, Send
from crdkit.apiserver.http import certificates

EVENT: Final = b'{"type":"ADDED","object":{}}'.ljust(99) + b"\n"


async def _respond(scope: Scope, receive: Receive, send: Send) -> None:
    """Send as many ``bytes`` or watch ``events`` as the query asks for, each event in a chunk of its own."""
    while (await receive()).get("more_body"):
        pass
    query = parse_qs(scope["query_string"].decode())
    events = int(query.get("events", ["0"])[0])
    headers = [(b"content-type", b"application/json")]
    body = b""
    if not events:
        body = b"{}".ljust(int(query.get("bytes", ["0"])[0]))
        headers.append((b"content-length", b"%d" % len(body)))
    status = 200 if scope["path"].startswith("/apis/") else 404
    await send({"type": "http.response.start", "status": status, "headers": headers})
    for number in range(events):
        await send({"type": "http.response.body", "body": EVENT, "more_body": True})
        if number % 1000 == 0:
            await asyncio.sleep(0)  # The availability check needs a response meanwhile.
    await send({"type": "http.response.body", "body": body})


def _serve(directory: Path) -> None:
    certificates.generate(directory, ["localhost"])
    config = uvicorn.Config(
        _respond, lifespan="off", log_level="warning", timeout_keep_alive=600, ssl_certfile=directory / CERTIFICATE_FILE
    )
    listener = socket.create_server(("127.0.0.1", 0))
    print(listener.getsockname()[1], flush=True)
    uvicorn.Server(config).run([listener])


if __name__ == "__main__":
    _serve(Path(sys.argv[1], "tls"))
