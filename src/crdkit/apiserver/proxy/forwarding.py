"""Forwards one HTTP request to another server, and streams the bodies or the upgraded connection in both directions."""

import asyncio
import re
from collections.abc import AsyncIterator, Iterable, Sequence
from contextlib import ExitStack, suppress
from functools import partial
from typing import Final, override
from urllib.parse import quote

from crdkit.apiserver.auth.authentication import TOKEN_SUBPROTOCOL
from crdkit.apiserver.auth.front_proxy import RequestHeaderConfig
from crdkit.apiserver.endpoints.messages import Connection, HttpRequest, HttpResponse, Tunnel
from crdkit.apiserver.endpoints.watch_stream import WatchStream
from crdkit.apiserver.http_client import Exchange, MalformedResponse, UnusableResponse

Header = tuple[str, str]

STREAM_SECONDS: Final = 4 * 3600
"""How long a response or an upgraded connection may last."""
_MAX_BUFFERED_BYTES: Final = 64 * 1024 * 1024
"""The limit on a response to a request from this process, which cannot be streamed."""
_HOP_BY_HOP: Final = frozenset((
    "connection", "keep-alive", "proxy-authenticate", "proxy-authorization", "proxy-connection", "te", "trailer",
    "transfer-encoding", "upgrade",
))  # fmt: skip
"""The headers that apply to one connection only (RFC 9110, section 7.6.1)."""
_SET_ANEW: Final = frozenset(("content-length", "expect", "host", "sec-websocket-protocol", "x-forwarded-for"))
_PATH_CHARACTERS: Final = "/:@!$&'()*+,;="
_CONTROL_CHARACTER: Final = re.compile(r"[\x00-\x08\x0a-\x1f\x7f]")
_SWITCHING_PROTOCOLS: Final = 101
_WITHOUT_BODY: Final = (204, 304)


def quote_path(path: str) -> str:
    """Return a decoded URL path with the percent escapes that it needs in a request."""
    return quote(path, safe=_PATH_CHARACTERS, errors="replace")


class Forwarder:
    """Forwards the requests of one server, and keeps track of the responses that are still being streamed.

    ``front_proxy`` names further headers that a client must not pass on, beside those of credentials.
    """

    def __init__(self, front_proxy: RequestHeaderConfig) -> None:
        self._front_proxy = front_proxy
        self.streams: set[WatchStream] = set()

    def end_streams(self) -> None:
        """End every response and upgraded connection that is under way."""
        for stream in self.streams:
            stream.end()

    async def forward(
        self, request: HttpRequest, exchange: Exchange, target: str, added: Sequence[Header]
    ) -> HttpResponse:
        """Send a client's request to ``target``, a path with a query, and return the response. Raises `OSError`.

        The ``added`` headers replace those of the client, and must include Host. The exchange is closed when the
        response has been sent. `StatusError` is raised if the client disconnects before the end of its body.
        """
        try:
            await self.send(request, target, added, exchange)
        except BaseException:
            exchange.close()
            raise
        return await self.response(request, exchange)

    async def send(
        self,
        request: HttpRequest,
        target: str,
        added: Sequence[Header],
        exchange: Exchange,
        *,
        keep_alive: bool = False,
    ) -> None:
        """Send a client's request as `forward` does, and receive only the headers of the response."""
        headers = self._request_headers(request, added)
        if request.upgrade_protocol:
            headers += [("Connection", "Upgrade"), ("Upgrade", request.headers.get(b"upgrade"))]
            keep_alive = True
        await _send(request, exchange, target, headers, keep_alive=keep_alive)

    async def response(self, request: HttpRequest, exchange: Exchange) -> HttpResponse:
        """Return the response that an exchange has begun to receive, and close the exchange. Raises `OSError`.

        If the result's body is a stream, the exchange stays open until that is closed.
        """
        with ExitStack() as cleanup:
            cleanup.callback(exchange.close)
            _check_response(request, exchange)
            body = await self._body(request, exchange)
            headers = _response_headers(exchange, is_streamed=isinstance(body, WatchStream))
            response = HttpResponse(
                body, exchange.status, exchange.header("content-type"), headers=headers, encoded=True
            )
            if isinstance(body, WatchStream):
                body.on_close.append(cleanup.pop_all().close)
                if exchange.status == _SWITCHING_PROTOCOLS:
                    response.upgrade = partial(_relay, exchange, body)
            return response

    async def _body(self, request: HttpRequest, exchange: Exchange) -> bytes | WatchStream:
        if exchange.status == _SWITCHING_PROTOCOLS:
            return WatchStream(exchange.upgraded_data(), STREAM_SECONDS, self.streams)
        is_watch = request.info.verb == "watch" and exchange.status == 200
        if request.method == "HEAD" or (is_watch and request.in_process):
            return WatchStream(exchange.body(), STREAM_SECONDS, self.streams)
        has_arrived = exchange.is_complete and not is_watch and exchange.status not in _WITHOUT_BODY
        if has_arrived or request.connection is None:
            return await exchange.read_all(_MAX_BUFFERED_BYTES)
        return _Body(exchange, self.streams, request.connection)

    def _request_headers(self, request: HttpRequest, added: Sequence[Header]) -> list[Header]:
        """Return the headers for the other server, which must get neither the client's credentials nor its claims."""
        dropped = {"authorization", *_SET_ANEW, *(name.lower() for name, _ in added)}
        headers = [
            (name, value)
            for name, value in _end_to_end(request.headers.with_prefix(b""))
            if name not in dropped
            and not name.startswith("impersonate-")
            and not self._front_proxy.is_identity_header(name)
        ]
        # The token is still among the subprotocols if the client was authenticated in another way.
        subprotocols = request.headers.tokens(b"sec-websocket-protocol")
        if offered := [name for name in subprotocols if name and not name.startswith(TOKEN_SUBPROTOCOL)]:
            headers.append(("Sec-WebSocket-Protocol", ", ".join(offered)))
        addresses = [*request.headers.tokens(b"x-forwarded-for"), request.client_address or "127.0.0.1"]
        headers.append(("X-Forwarded-For", ", ".join(filter(None, addresses))))
        return [*added, *headers]


def _end_to_end(headers: Sequence[Header]) -> list[Header]:
    """Return headers without those that apply to one connection, which include any that Connection names."""
    named = {token.strip().lower() for name, value in headers if name == "connection" for token in value.split(",")}
    return [(name, value) for name, value in headers if name not in _HOP_BY_HOP and name not in named]


async def _send(
    request: HttpRequest, exchange: Exchange, target: str, headers: list[Header], *, keep_alive: bool
) -> None:
    """Send a request and receive the headers of its response. The exchange is closed if the client leaves meanwhile."""
    if isinstance(request.body, bytes):
        await exchange.send(request.method, target, headers, request.body, keep_alive=keep_alive)
        return
    has_sent_body = asyncio.Event()
    body: bytes | AsyncIterator[bytes] = b""
    if request.headers.get(b"transfer-encoding"):
        headers = [*headers, ("Transfer-Encoding", "chunked")]
        body = _streamed_body(request, has_sent_body)
    elif length := request.headers.get(b"content-length"):
        headers = [*headers, ("Content-Length", length)]
        body = _streamed_body(request, has_sent_body)
    else:
        has_sent_body.set()
    monitor = asyncio.create_task(_close_on_disconnect(request, exchange, has_sent_body))
    try:
        await exchange.send(request.method, target, headers, body, keep_alive=keep_alive)
    finally:
        monitor.cancel()


async def _streamed_body(request: HttpRequest, has_ended: asyncio.Event) -> AsyncIterator[bytes]:
    async for chunk in request.body_chunks():
        yield chunk
    has_ended.set()


async def _close_on_disconnect(request: HttpRequest, exchange: Exchange, has_sent_body: asyncio.Event) -> None:
    await has_sent_body.wait()
    await request.wait_for_disconnect()
    exchange.close()


def _check_response(request: HttpRequest, exchange: Exchange) -> None:
    """Raise `OSError` unless the status and the headers of a response can be passed on."""
    status = exchange.status
    if status > 599:
        raise MalformedResponse(f"status code {status}")
    if request.method == "CONNECT" and status < 300:
        raise UnusableResponse("the method CONNECT cannot open a tunnel")
    if request.upgrade_protocol and status != _SWITCHING_PROTOCOLS and status < 400:
        raise UnusableResponse(f"invalid upgrade response: status code {status}")
    for name, value in exchange.headers:
        if _CONTROL_CHARACTER.search(value):
            raise MalformedResponse(f"control character in the header {name}")


def _response_headers(exchange: Exchange, *, is_streamed: bool) -> list[Header]:
    dropped = {"content-type", "date"}
    if not is_streamed or exchange.status in _WITHOUT_BODY or exchange.header("transfer-encoding"):
        dropped.add("content-length")
    # With its CORS headers, the other server could let a web page read from this one.
    return [
        (name, value)
        for name, value in _end_to_end(exchange.headers)
        if name not in dropped and not name.startswith("access-control-allow-")
    ]


class _Body(WatchStream):
    """The body of a response. If it ends early, the client's connection is aborted, so that it knows."""

    def __init__(self, exchange: Exchange, open_streams: set[WatchStream], connection: Connection) -> None:
        super().__init__(self._chunks(exchange), STREAM_SECONDS, open_streams)
        self._connection = connection
        self._is_complete = False

    def _abort(self) -> None:
        if not self._connection.is_silent:
            self._connection.abort()

    async def _chunks(self, exchange: Exchange) -> AsyncIterator[bytes]:
        try:
            async for chunk in exchange.body():
                yield chunk
        except OSError:
            self._abort()
        self._is_complete = True

    @override
    def end(self, last_event: bytes = b"") -> None:
        if not self._is_complete and not last_event:
            self._abort()
        super().end(last_event)


async def _relay(exchange: Exchange, stream: WatchStream, tunnel: Tunnel) -> None:
    """Send the 101 response of an exchange, and copy bytes in both directions until either side closes."""
    upload = asyncio.create_task(_upload(tunnel, exchange, stream))
    try:
        await tunnel.write(_upgrade_head(exchange.headers))
        with suppress(OSError):
            async for data in stream:
                await tunnel.write(data)
    finally:
        upload.cancel()
        await stream.aclose()


def _upgrade_head(headers: Iterable[Header]) -> bytes:
    lines = ["HTTP/1.1 101 Switching Protocols", *(f"{name}: {value}" for name, value in headers), "", ""]
    return "\r\n".join(lines).encode()


async def _upload(tunnel: Tunnel, exchange: Exchange, stream: WatchStream) -> None:
    try:
        while data := await tunnel.read():
            await exchange.send_raw(data)
    except OSError:
        return  # The server has stopped reading, but the client must still get what it has sent.
    stream.end()
