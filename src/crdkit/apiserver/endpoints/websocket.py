"""The server's side of a WebSocket (RFC 6455), with the handshakes of kube-apiserver."""

import asyncio
import base64
import hashlib
import re
from collections.abc import AsyncIterator, Callable, Collection, Iterable, Iterator
from contextlib import suppress
from functools import partial
from typing import Final, NamedTuple

from wsproto import events
from wsproto.connection import Connection, ConnectionState, ConnectionType
from wsproto.frame_protocol import CloseReason

from crdkit.apimachinery.meta.status import PlainTextError
from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apiserver.auth.authentication import TOKEN_SUBPROTOCOL
from crdkit.apiserver.endpoints.asgi import WRITE_BYTES
from crdkit.apiserver.endpoints.messages import HttpRequest, HttpResponse, Tunnel
from crdkit.apiserver.endpoints.watch_stream import WatchStream

type Message = str | bytes
"""A text message or a binary message."""

_VERSION: Final = "13"
_KEY_SUFFIX: Final = b"258EAFA5-E914-47DA-95CA-C5AB0DC85B11"
_ORIGIN: Final = re.compile(r"(?:[A-Za-z][A-Za-z0-9+.-]*+:|/|\*)\S*+")
"""An absolute URL or path. The origin ``null``, which a browser sends for a local file, is neither."""
_BASE64_LOG: Final = "base64.binary.k8s.io"
_LOG_SUBPROTOCOLS: Final = ("", "binary.k8s.io", _BASE64_LOG)
_LOG_MESSAGE_BYTES: Final = 2048


class Fragment(NamedTuple):
    """A nonempty piece of a message from the client. Messages have no size limit, so they are never joined.

    As in Kubernetes, each frame counts as a message, even if it continues the frame before it.
    """

    data: bytes
    is_first: bool


class WebSocket:
    """The server's side of a WebSocket connection, as `negotiate` returns it.

    ``protocol`` is the agreed subprotocol, and is empty if there is none.
    """

    def __init__(self, key: str, protocol: str) -> None:
        self.protocol = protocol
        self._key = key
        self._connection = Connection(ConnectionType.SERVER)
        self._fragments = self._receive_fragments()
        self._tunnel: Tunnel

    async def accept(self, tunnel: Tunnel) -> None:
        """Complete the handshake on the client's connection. Raises `ConnectionError`."""
        self._tunnel = tunnel
        digest = hashlib.sha1(self._key.encode(errors="surrogateescape") + _KEY_SUFFIX, usedforsecurity=False).digest()
        lines = ["HTTP/1.1 101 Switching Protocols", "Upgrade: websocket", "Connection: Upgrade"]
        lines.append(f"Sec-WebSocket-Accept: {base64.b64encode(digest).decode()}")
        if self.protocol:
            lines.append(f"Sec-WebSocket-Protocol: {self.protocol}")
        await tunnel.write("\r\n".join([*lines, "", ""]).encode(errors="surrogateescape"))

    async def send(self, messages: Iterable[Message]) -> None:
        """Send each message in one frame. Raises `ConnectionError` if the connection is closed."""
        frames = bytearray()
        for message in messages:
            event = events.TextMessage(message) if isinstance(message, str) else events.BytesMessage(message)
            frames += self._encode(event)
            if len(frames) >= WRITE_BYTES:
                await self._tunnel.write(bytes(frames))
                frames.clear()
        if frames:
            await self._tunnel.write(bytes(frames))

    async def receive(self) -> Fragment | None:
        """Return the next piece of a message, or None once the client has closed. Responds to pings meanwhile."""
        return await anext(self._fragments, None)

    async def read(self) -> bytes:
        """Return the next bytes of any message, or empty bytes once the client has closed."""
        fragment = await self.receive()
        return fragment.data if fragment else b""

    async def write(self, data: bytes) -> None:
        """Send a binary message. Raises `ConnectionError` if the connection is closed."""
        await self.send([data])

    async def close(self, code: int = CloseReason.NORMAL_CLOSURE) -> None:
        """Begin or complete the closing handshake."""
        if self._connection.state in (ConnectionState.OPEN, ConnectionState.REMOTE_CLOSING):
            with suppress(ConnectionError):
                await self._tunnel.write(self._connection.send(events.CloseConnection(code)))

    def _encode(self, event: events.Event) -> bytes:
        if self._connection.state is not ConnectionState.OPEN:
            raise ConnectionResetError("the WebSocket is closed")
        return self._connection.send(event)

    async def _receive_fragments(self) -> AsyncIterator[Fragment]:
        is_first = True
        while data := await self._tunnel.read():
            self._connection.receive_data(data)
            async for event in time_sliced(self._connection.events()):
                if isinstance(event, events.CloseConnection):
                    # wsproto also reports a malformed frame with this event, and then stays open.
                    is_malformed = self._connection.state is ConnectionState.OPEN
                    await self.close(CloseReason.PROTOCOL_ERROR if is_malformed else CloseReason.NORMAL_CLOSURE)
                    return
                if isinstance(event, events.Ping) and self._connection.state is ConnectionState.OPEN:
                    await self._tunnel.write(self._encode(event.response()))
                elif isinstance(event, events.Message):
                    if event.data:
                        content = event.data.encode() if isinstance(event.data, str) else bytes(event.data)
                        yield Fragment(content, is_first)
                        is_first = False
                    if event.frame_finished:
                        is_first = True
            await asyncio.sleep(0)  # Reading does not wait while the client keeps sending.


def negotiate(request: HttpRequest, supported: Collection[str]) -> WebSocket:
    """Return a WebSocket with the first of the client's subprotocols that is ``supported``.

    The empty string stands for a client that names none. Raises `PlainTextError` for a bad handshake.
    """
    key = _key(request)
    for protocol in offered_protocols(request) or [""]:
        if protocol in supported:
            return WebSocket(key, protocol)
    raise PlainTextError(403, "")


def negotiate_watch(request: HttpRequest) -> WebSocket:
    """Return the WebSocket for a watch, which needs an Origin header and takes any one subprotocol.

    Raises `PlainTextError` for a bad handshake.
    """
    key = _key(request)
    if not _ORIGIN.fullmatch(request.headers.get(b"origin")):
        raise PlainTextError(403, "")
    protocol, *others = offered_protocols(request) or [""]
    if others or protocol.startswith(TOKEN_SUBPROTOCOL):  # An unused token must not be echoed.
        raise PlainTextError(400, "")
    return WebSocket(key, protocol)


def offered_protocols(request: HttpRequest) -> list[str]:
    """Return the subprotocols that a client offers. Like kube-apiserver, this reads only the first such header."""
    names = request.headers.get(b"sec-websocket-protocol")
    return [name.strip() for name in names.split(",")] if names else []


def _key(request: HttpRequest) -> str:
    key = request.headers.get(b"sec-websocket-key")
    if not key:
        raise PlainTextError(400, "mismatch challenge/response")
    if request.headers.get(b"sec-websocket-version") != _VERSION:
        raise PlainTextError(400, "missing or bad WebSocket Version")
    return key


def stream_response(
    socket: WebSocket, stream: WatchStream, split: Callable[[bytes], Iterable[Message]]
) -> HttpResponse:
    """Return the response that sends a stream over a WebSocket. ``split`` turns each of its chunks into messages."""
    return HttpResponse(stream, 101, upgrade=partial(_send_stream, socket, stream, split))


def log_response(
    request: HttpRequest, chunks: AsyncIterator[bytes], seconds: float, open_streams: set[WatchStream]
) -> HttpResponse:
    """Return the response that sends a log over a WebSocket. Raises `PlainTextError` for a bad handshake."""
    socket = negotiate(request, _LOG_SUBPROTOCOLS)
    stream = WatchStream(_with_empty_start(chunks), seconds, open_streams)
    return stream_response(socket, stream, partial(_log_messages, socket.protocol))


async def _with_empty_start(chunks: AsyncIterator[bytes]) -> AsyncIterator[bytes]:
    """Yield an empty chunk, with which a log over WebSocket begins, and then the chunks of a log."""
    yield b""
    async for chunk in chunks:
        yield chunk


def _log_messages(subprotocol: str, chunk: bytes) -> Iterator[Message]:
    """Yield the WebSocket messages for a chunk of a log. An empty chunk is one empty message."""
    for start in range(0, len(chunk) or 1, _LOG_MESSAGE_BYTES):
        data = chunk[start : start + _LOG_MESSAGE_BYTES]
        yield base64.b64encode(data).decode() if subprotocol == _BASE64_LOG else data


async def _send_stream(
    socket: WebSocket, stream: WatchStream, split: Callable[[bytes], Iterable[Message]], tunnel: Tunnel
) -> None:
    monitor = None
    try:
        await socket.accept(tunnel)
        monitor = asyncio.create_task(_end_on_close(socket, stream))
        async for chunk in stream:
            await socket.send(split(chunk))
        await socket.close()
    finally:
        if monitor is not None:
            monitor.cancel()
        await stream.aclose()


async def _end_on_close(socket: WebSocket, stream: WatchStream) -> None:
    """Discard what the client sends, and end the stream when the client closes or disconnects."""
    with suppress(ConnectionError):
        while await socket.receive():
            pass
    stream.end()
