"""A conversion webhook with a fixed latency, run as a separate process.

It takes its configuration as a JSON argument and prints the port it listens on.
"""

from __future__ import annotations

import asyncio
import json
import ssl
import sys
from typing import Any, Final, cast

import httptools
import orjson
import uvloop
from typing_extensions import override

_RESPONSE: Final = b"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s"


def convert(body: bytes) -> bytes:
    """Return a ConversionReview response that changes only each object's apiVersion."""
    review = orjson.loads(body)
    request = review["request"]
    objects = request["objects"]
    for obj in objects:
        obj["apiVersion"] = request["desiredAPIVersion"]
    response = {"uid": request["uid"], "result": {"status": "Success"}, "convertedObjects": objects}
    return orjson.dumps({"kind": review["kind"], "apiVersion": review["apiVersion"], "response": response})


class Connection(asyncio.Protocol):
    """Responds to each ConversionReview after a fixed delay."""

    def __init__(self, seconds: float) -> None:
        self._seconds = seconds
        self._loop = asyncio.get_running_loop()
        self._parser = httptools.HttpRequestParser(self)
        self._body = bytearray()

    @override
    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast("asyncio.Transport", transport)

    @override
    def data_received(self, data: bytes) -> None:
        self._parser.feed_data(data)

    def on_body(self, body: bytes) -> None:
        """Buffer part of the request body. Called by httptools."""
        self._body += body

    def on_message_complete(self) -> None:
        """Schedule the response. Called by httptools."""
        self._loop.call_later(self._seconds, self._respond, bytes(self._body))
        self._body.clear()

    def _respond(self, body: bytes) -> None:
        response = convert(body)
        self._transport.write(_RESPONSE % (len(response), response))


async def serve(config: dict[str, Any]) -> None:
    """Serve until the process is terminated."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(config["certificate"])
    server = await asyncio.get_running_loop().create_server(
        lambda: Connection(config["seconds"]), "127.0.0.1", 0, ssl=context
    )
    print(server.sockets[0].getsockname()[1], flush=True)
    await server.serve_forever()


if __name__ == "__main__":
    uvloop.run(serve(json.loads(sys.argv[1])))
