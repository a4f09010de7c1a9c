"""Converts ASGI messages to an `HttpRequest`, and sends an `HttpResponse` as ASGI messages."""

import asyncio
from collections.abc import Awaitable, Callable, Iterable, MutableMapping
from contextlib import closing, suppress
from typing import Any, Final
from urllib.parse import quote

from crdkit.apiserver.endpoints import target
from crdkit.apiserver.endpoints.messages import TEXT, Handler, Headers, HttpRequest, HttpResponse
from crdkit.apiserver.endpoints.watch_stream import WatchStream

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

    if response.upgrade is not None:
        with closing(scope["state"]["upgrade"]()) as tunnel, suppress(ConnectionError):
            await response.upgrade(tunnel)
        return
    body = response.body
    if isinstance(body, WatchStream):
        if scope["method"] == "HEAD":
            body.end()
        await _send_watch(response, body, receive, send)
        return
    await send(_response_start(response, len(body)))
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
        receive,
        client[0] if client else "",
        state.get("client_certificate"),
        state.get("connection"),
        scope["query_string"],
    )


def _response_start(response: HttpResponse, content_length: int | None = None) -> Message:
    headers = []
    if response.cache_control:
        headers.append((b"cache-control", response.cache_control.encode()))
    if response.content_type:
        headers.append((b"content-type", response.content_type.encode()))
    for name, value in response.headers:
        if value:
            headers.append((name.encode().lower(), value.encode("utf-8", "replace")))
    if content_length is not None:
        headers.append((b"content-length", b"%d" % content_length))
    return {"type": "http.response.start", "status": response.code, "headers": headers}


async def _send_chunks(chunks: Iterable[bytes], send: Send) -> None:
    unyielded = 0
    for chunk in chunks:
        for start in range(0, len(chunk), WRITE_BYTES):
            part = memoryview(chunk)[start : start + WRITE_BYTES]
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
            if len(events) < WRITE_BYTES:
                await send({"type": "http.response.body", "body": events, "more_body": True})
            else:
                await _send_chunks([events], send)
        await send({"type": "http.response.body", "body": b""})
    finally:
        monitor.cancel()
        await stream.aclose()


async def _end_on_disconnect(stream: WatchStream, receive: Receive) -> None:
    while (await receive())["type"] != "http.disconnect":
        pass
    stream.end()
