"""Sends one HTTP/1.1 request over an open connection, for webhooks, probes, hooks and the proxy.

This uses httpcore2, the protocol layer of httpx2. The layers above it cost more CPU time than the rest of a webhook
call, and cannot use a connection that was opened in a pod's network namespace.
"""

from __future__ import annotations

import asyncio
import math
import ssl
from collections.abc import AsyncGenerator, AsyncIterator, Awaitable, Sequence
from contextlib import aclosing
from importlib import import_module
from typing import Final, cast

_READ_BYTES: Final = 16 * 1024
"""Small enough that parsing one read does not stall other clients, even if it has thousands of chunks."""
_PROTOCOL_NAME: Final = b"HTTP/"
_BEGINNING_BYTES: Final = 200
_MAX_OVERHEAD_BYTES: Final = 1024 * 1024
_CLOSE_SECONDS: Final = 2.0

_is_loaded = False


class MalformedResponse(ConnectionError):
    """The server sent something other than an HTTP response. ``detail`` says what is wrong with it."""

    def __init__(self, detail: str) -> None:
        super().__init__(f"malformed HTTP response: {detail}")
        self.detail = detail


class UnusableResponse(ConnectionError):
    """A response is valid HTTP, but too large or of no use for another reason, which the message gives."""


async def load() -> None:
    """Import the HTTP library, which takes too long for start-up or for the event loop.

    `Exchange` calls this when necessary. Call it earlier to keep the import out of a time limit.
    """
    global _is_loaded  # noqa: PLW0603
    if not _is_loaded:
        await asyncio.to_thread(import_module, "httpcore2")
        _is_loaded = True


class _Stream:
    """Adapts asyncio's streams to ``httpcore2.AsyncNetworkStream``, for one request. It sets no timeouts."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter, allowed_bytes: float) -> None:
        self.allowed_bytes = allowed_bytes
        self.received_bytes = 0
        self.beginning = b""
        self.is_at_eof = False
        self.is_closed = False
        self._reader = reader
        self._writer = writer
        self._unsent: list[bytes] = []

    async def start_tls(self, context: ssl.SSLContext, server_name: str | None) -> None:
        tcp_transport = self._writer.transport
        await self._writer.start_tls(context, server_hostname=server_name)
        # A full reader must pause TCP. Newer Pythons pause TLS instead, which loses its buffer if the server closes.
        self._reader._transport = tcp_transport  # type: ignore[attr-defined]  # noqa: SLF001

    async def write(self, buffer: bytes, timeout: float | None = None) -> None:  # noqa: ASYNC109
        self._unsent.append(buffer)  # The headers and the body are sent together.

    async def flush(self) -> None:
        """Send what has been written, and wait while the server is slow to read. Raises `ConnectionError`."""
        self._send()
        await self._writer.drain()

    async def read(self, max_bytes: int, timeout: float | None = None) -> bytes:  # noqa: ASYNC109
        if self._unsent:
            self._send()
        else:
            await asyncio.sleep(0)  # Nothing else waits while the server keeps sending.
        if self.received_bytes > self.allowed_bytes:
            raise ConnectionAbortedError("the response has too many headers")
        data = await self._reader.read(min(max_bytes, _READ_BYTES))
        self.received_bytes += len(data)
        self.is_at_eof = not data
        self.beginning += data[: _BEGINNING_BYTES - len(self.beginning)]
        # The parser would wait for an empty line, which another protocol may never send.
        if not _PROTOCOL_NAME.startswith(self.beginning[: len(_PROTOCOL_NAME)]):
            raise MalformedResponse(self.beginning.splitlines()[0].decode(errors="replace"))
        return data

    def _send(self) -> None:
        data = b"".join(self._unsent)
        self._unsent.clear()
        if self._writer.is_closing():
            raise ConnectionError("EOF")
        self._writer.write(data)

    async def aclose(self) -> None:
        self.is_closed = True

    def get_extra_info(self, info: str) -> None:
        return None

    def explain(self, error: Exception) -> ConnectionError:
        """Return the error to raise for a response that the parser has rejected."""
        return ConnectionError("EOF") if self.is_at_eof else MalformedResponse(str(error))


class Exchange:
    """One request and its response. The caller closes the connection or reuses it. The methods raise `OSError`.

    ``max_overhead_bytes`` limits the bytes of the response other than its body, such as informational responses.
    """

    status: int
    headers: list[tuple[str, str]]
    """The headers of the response, with names in lower case."""

    def __init__(
        self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter, max_overhead_bytes: float = math.inf
    ) -> None:
        self._writer = writer
        self._stream = _Stream(reader, writer, max_overhead_bytes)
        self.is_reusable = False
        """Whether the response has been read in full, and the server accepts another request on the connection."""

    @property
    def received_bytes(self) -> int:
        """The number of bytes that have been read from the connection."""
        return self._stream.received_bytes

    @property
    def beginning(self) -> bytes:
        """The first bytes that the server has sent, even if they are malformed."""
        return self._stream.beginning

    async def start_tls(self, context: ssl.SSLContext | None = None, server_name: str | None = None) -> None:
        """Encrypt the connection. Without a ``context``, the certificate is not verified, like that of a pod."""
        await self._stream.start_tls(context or unverified_tls_context(), server_name)

    async def send(
        self,
        method: str,
        target: str,
        headers: Sequence[tuple[str, str]],
        body: bytes | AsyncIterator[bytes] = b"",
        *,
        keep_alive: bool = False,
    ) -> None:
        """Send the request, and receive the ``status`` and ``headers``.

        The request's headers must include Host. For a body that is an iterator, they must also include Content-Length
        or Transfer-Encoding.
        """
        await load()
        import httpcore2  # noqa: PLC0415 (see load)

        fields = list(headers)
        if not keep_alive:
            fields.append(("Connection", "close"))
        if not isinstance(body, bytes):
            body = self._flushed(body)
        elif body or method in ("POST", "PUT", "PATCH"):
            fields.append(("Content-Length", str(len(body))))
        encoded = [(name.encode(errors="replace"), value.encode(errors="surrogateescape")) for name, value in fields]
        # The connection is already open, so the host does not matter.
        url = httpcore2.URL(scheme=b"http", host=b"", target=target.encode())
        connection = httpcore2.AsyncHTTP11Connection(url.origin, cast("httpcore2.AsyncNetworkStream", self._stream))
        request = httpcore2.Request(method.encode(), url, headers=encoded, content=body)
        try:
            self._response = await connection.handle_async_request(request)
        except httpcore2.LocalProtocolError as error:
            raise ConnectionError(f"cannot send the request: {error}") from error
        except httpcore2.RemoteProtocolError as error:
            raise self._stream.explain(error) from error
        self.status = self._response.status
        self.headers = [
            (name.decode().lower(), value.decode(errors="replace")) for name, value in self._response.headers
        ]

    async def _flushed(self, chunks: AsyncIterator[bytes]) -> AsyncIterator[bytes]:
        """Yield the chunks of a request's body, and send each before the next one is read."""
        import httpcore2  # noqa: PLC0415 (see load)

        async for chunk in chunks:
            yield chunk
            try:
                await self._stream.flush()
            except ConnectionError as error:  # The library then reads the response, which may say why.
                raise httpcore2.WriteError from error

    def header(self, name: str) -> str:
        """Return the first header of the response with a name in lower case, or an empty string."""
        return next((value for key, value in self.headers if key == name), "")

    async def body(self) -> AsyncGenerator[bytes]:
        """Yield the body of the response as it arrives."""
        import httpcore2  # noqa: PLC0415 (see load)

        try:
            async with aclosing(self._response.aiter_stream()) as chunks:
                async for chunk in chunks:
                    self._stream.allowed_bytes += len(chunk)
                    yield chunk
        except httpcore2.RemoteProtocolError as error:
            raise self._stream.explain(error) from error
        await self._response.aclose()
        self.is_reusable = not self._stream.is_closed

    async def read_all(self, max_bytes: int) -> bytes:
        """Return the whole body of the response. Raises `UnusableResponse` if it has more than ``max_bytes``."""
        content = bytearray()
        async with aclosing(self.body()) as chunks:
            async for chunk in chunks:
                content += chunk
                if len(content) > max_bytes:
                    raise UnusableResponse(f"the response is larger than {max_bytes} bytes")
        return bytes(content)

    async def upgraded_data(self) -> AsyncGenerator[bytes]:
        """Yield the bytes that the server sends after a 101 response, until it closes the connection."""
        self._stream.allowed_bytes = math.inf
        while data := await self._response.extensions["network_stream"].read(_READ_BYTES):
            yield data

    async def send_upgraded(self, data: bytes) -> None:
        """Send bytes to a server that has responded with 101."""
        await self._stream.write(data)
        await self._stream.flush()

    def close(self) -> None:
        """Close the connection, and drop it if the server does not take what is buffered soon."""
        transport = self._writer.transport
        if transport.get_write_buffer_size():
            transport.close()
            asyncio.get_running_loop().call_later(_CLOSE_SECONDS, transport.abort)
        else:
            transport.abort()  # An orderly close of TLS would wait for the server.


async def open_exchange(
    connection: Awaitable[tuple[asyncio.StreamReader, asyncio.StreamWriter]],
    tls: ssl.SSLContext | None,
    server_name: str | None = None,
) -> Exchange:
    """Return an exchange on a new connection, which is encrypted if there is a ``tls`` context. Raises `OSError`."""
    reader, writer = await connection
    exchange = Exchange(reader, writer, _MAX_OVERHEAD_BYTES)
    if tls is not None:
        try:
            await exchange.start_tls(tls, server_name)
        except BaseException:
            writer.transport.abort()
            raise
    return exchange


def unverified_tls_context() -> ssl.SSLContext:
    """Create a client TLS context that accepts any certificate."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    return context
