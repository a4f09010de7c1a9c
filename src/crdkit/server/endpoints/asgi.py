"""Converts ASGI messages to an `HttpRequest`, and sends an `HttpResponse` as ASGI messages."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Iterable, MutableMapping
from typing import Any, Final
from urllib.parse import quote

from crdkit.meta.status import bad_request
from crdkit.server.endpoints import target
from crdkit.server.endpoints.messages import TEXT, Handler, Headers, HttpRequest, HttpResponse
from crdkit.server.endpoints.watch_stream import WatchStream

Scope = MutableMapping[str, Any]
Message = MutableMapping[str, Any]
Receive = Callable[[], Awaitable[Message]]
Send = Callable[[Message], Awaitable[None]]

WRITE_BYTES: Final = 100 * 1024
"""The most that is written at once, so that little is buffered for a client that does not read."""


async def serve(handler: Handler, scope: Scope, receive: Receive, send: Send) -> None:
    """Serve one ASGI call. The request body is not received until the handler reads it."""
    if scope["type"] != "http":
        raise NotImplementedError(f"unsupported ASGI scope type: {scope['type']}")
    try:
        request = _request(scope, receive)
    except target.MalformedPathError:
        response = HttpResponse(b"400 Bad Request", 400, TEXT, cache_control="", headers=[("Connection", "close")])
    else:
        response = await handler(request)

    body = response.body
    if isinstance(body, WatchStream):
        if scope["method"] == "HEAD":
            body.end()
        await _send_watch(response, body, receive, send)
        return
    await send(_response_start(response, ("Content-Length", str(len(body)))))
    if not isinstance(body, bytes) or len(body) > WRITE_BYTES:
        await _send_chunks([body] if isinstance(body, bytes) else body, send)
        body = b""
    await send({"type": "http.response.body", "body": body})


def _request(scope: Scope, receive: Receive) -> HttpRequest:
    client, state = scope.get("client"), scope.get("state", {})
    return HttpRequest(
        scope["method"],
        target.decode_path(scope.get("raw_path") or quote(scope["path"]).encode()),
        target.parse_query(scope["query_string"]),
        Headers(scope["headers"]),
        _receive_body(receive),
        client_address=client[0] if client else "",
        client_certificate=state.get("client_certificate"),
        abort_connection=state.get("abort"),
    )


async def _receive_body(receive: Receive) -> AsyncIterator[bytes]:
    while (message := await receive())["type"] == "http.request":
        yield message.get("body", b"")
        if not message.get("more_body"):
            return
    raise bad_request("the client disconnected before the end of the request body")


def _response_start(response: HttpResponse, *extra_headers: tuple[str, str]) -> Message:
    headers = (
        ("Cache-Control", response.cache_control),
        ("Content-Type", response.content_type),
        *response.headers,
        *extra_headers,
    )
    encoded = [(name.lower().encode(), value.encode("utf-8", "replace")) for name, value in headers if value]
    return {"type": "http.response.start", "status": response.code, "headers": encoded}


async def _send_chunks(chunks: Iterable[bytes], send: Send) -> None:
    unyielded = 0
    for chunk in chunks:
        for start in range(0, len(chunk), WRITE_BYTES):
            part = chunk[start : start + WRITE_BYTES]
            await send({"type": "http.response.body", "body": part, "more_body": True})
            unyielded += len(part)
            if unyielded >= WRITE_BYTES:  # `send` never yields to the event loop while the client keeps up
                unyielded = 0
                await asyncio.sleep(0)


async def _send_watch(response: HttpResponse, stream: WatchStream, receive: Receive, send: Send) -> None:
    monitor = asyncio.create_task(_end_on_disconnect(stream, receive))
    try:
        await send(_response_start(response))
        async for events in stream:
            await _send_chunks([events], send)
        await send({"type": "http.response.body", "body": b""})
    finally:
        monitor.cancel()
        await stream.aclose()


async def _end_on_disconnect(stream: WatchStream, receive: Receive) -> None:
    while (await receive())["type"] != "http.disconnect":
        pass
    stream.end()
