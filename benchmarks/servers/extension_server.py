"""An extension API server that does almost no work, so that a benchmark measures the proxy in front of it."""

import asyncio
import sys
from pathlib import Path
from typing import Final
from urllib.parse import parse_qs

from benchmarks.servers import helpers
from crdkit.apiserver.endpoints.asgi import Receive, Scope, Send

_EVENT: Final = b'{"type":"ADDED","object":{}}'.ljust(99) + b"\n"


async def _respond(scope: Scope, receive: Receive, send: Send) -> None:
    """Send as many ``bytes`` or watch ``events`` as the query asks for, each event in a chunk of its own."""
    await helpers.read_body(receive)
    query = parse_qs(scope["query_string"].decode())
    if "events" not in query:
        status = 200 if scope["path"].startswith("/apis/") else 404
        await helpers.send_json(send, status, b"{}".ljust(int(query.get("bytes", ["0"])[0])))
        return
    await send({"type": "http.response.start", "status": 200, "headers": [(b"content-type", b"application/json")]})
    for number in range(int(query["events"][0])):
        await send({"type": "http.response.body", "body": _EVENT, "more_body": True})
        if number % 1000 == 0:
            await asyncio.sleep(0)  # The availability check needs a response meanwhile.
    await send({"type": "http.response.body", "body": b""})


if __name__ == "__main__":
    helpers.serve(_respond, Path(sys.argv[1]))
