"""Sends one HTTP/1.1 request over an open connection, for webhooks, probes, hooks and the proxy.

This uses h11, the protocol layer of httpx2. The layers above it cost more CPU time than the rest of a request, and
cannot use a connection that was opened in a pod's network namespace.
"""

# ruff: noqa: PLC0415 (see load)
import asyncio
import ssl
from collections.abc import AsyncGenerator, AsyncIterator, Awaitable, Callable, Sequence
from importlib import import_module
from typing import Final

_READ_BYTES: Final = 256 * 1024
"""The most that one TLS read delivers. Taking less would move the rest within the reader's buffer."""
_EVENTS_PER_TURN: Final = 128
"""How many chunks are parsed before other tasks run. One read can have thousands."""
_PROTOCOL_NAME: Final = b"HTTP/"
_BEGINNING_BYTES: Final = 200
_MAX_HEADER_BYTES: Final = 100 * 1024
_MAX_OVERHEAD_BYTES: Final = 1024 * 1024
"""The limit on informational responses, headers, trailers and chunk extensions together."""
_FRAMING_BYTES: Final = 32
"""The bytes around each chunk that do not count as overhead, so that a stream may have any number of chunks."""
_SWITCHING_PROTOCOLS: Final = 101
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
        await asyncio.to_thread(import_module, "h11")
        _is_loaded = True


class Exchange:
    """One request and its response. The methods raise `OSError`, and set no timeouts.

    ``release`` takes the connection back when the exchange is closed. Without it, the connection is closed too.
    """

    status: int
    headers: list[tuple[str, str]]
    """The headers of the response, with names in lower case."""

    def __init__(
        self,
        reader: asyncio.StreamReader,
        writer: asyncio.StreamWriter,
        release: Callable[[Exchange], None] | None = None,
    ) -> None:
        self.received_bytes = 0
        self.beginning = b""
        """The first bytes that the server has sent, even if they are malformed."""
        self.is_complete = False
        """Whether the end of the response has arrived."""
        self.is_closed = False
        self._reader = reader
        self._writer = writer
        self._release = release
        self._allowed_bytes = _MAX_OVERHEAD_BYTES
        self._is_upgrade = False
        self._needs_data = True
        self._has_headers = False
        self._chunks: list[bytes] = []
        self._error: ConnectionError | None = None

    async def start_tls(self, context: ssl.SSLContext | None = None) -> None:
        """Encrypt the connection. Without a ``context``, the certificate is not verified, like that of a pod."""
        tcp_transport = self._writer.transport
        await self._writer.start_tls(context or unverified_tls_context())
        # A full reader must pause TCP. Newer Pythons pause TLS instead, which loses its buffer if the server closes.
        self._reader._transport = tcp_transport  # type: ignore[attr-defined]  # noqa: SLF001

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
        import h11

        fields = list(headers)
        if not keep_alive:
            fields.append(("Connection", "close"))
        if isinstance(body, bytes) and (body or method in ("POST", "PUT", "PATCH")):
            fields.append(("Content-Length", str(len(body))))
        encoded = [(name.encode(errors="replace"), value.encode(errors="surrogateescape")) for name, value in fields]
        self._protocol = h11.Connection(h11.CLIENT, _MAX_HEADER_BYTES)
        self._is_upgrade = ("Connection", "Upgrade") in fields
        try:
            head = self._protocol.send(h11.Request(method=method.encode(), target=target.encode(), headers=encoded))
            await self._send_body(head, body)
        except h11.LocalProtocolError as error:
            raise ConnectionError(f"cannot send the request: {error}") from error
        while not self._has_headers:
            await self._receive()

    async def _send_body(self, unsent: bytes, body: bytes | AsyncIterator[bytes]) -> None:
        """Send the body of the request, whose first part shares one write with the ``unsent`` headers."""
        import h11

        if not isinstance(body, bytes):
            async for chunk in body:
                try:
                    await self.send_raw(unsent + self._protocol.send(h11.Data(chunk)))
                except ConnectionError:
                    return  # The server has stopped reading, and its response may say why.
                unsent = b""
        elif body:
            unsent += self._protocol.send(h11.Data(body))
        unsent += self._protocol.send(h11.EndOfMessage())
        if unsent:
            self._write(unsent)

    def _write(self, data: bytes) -> None:
        if self.is_closed or self._writer.is_closing():
            raise ConnectionError("EOF")
        self._writer.write(data)

    async def _receive(self) -> None:
        """Parse the next part of the response. An error in it is raised only after what precedes it has been used."""
        import h11

        if self._error:
            raise self._error
        # A read waits by itself once the reader's bounded buffer is empty. Only headers are too slow to rely on that.
        if not self._needs_data or (self.received_bytes and not self._has_headers):
            await asyncio.sleep(0)
        if self._needs_data:
            self._protocol.receive_data(await self._read())
        try:
            self._parse()
        except h11.RemoteProtocolError as error:
            _, is_at_eof = self._protocol.trailing_data
            self._error = ConnectionError("EOF") if is_at_eof else MalformedResponse(str(error))

    async def _read(self) -> bytes:
        if self.received_bytes > self._allowed_bytes:
            raise ConnectionAbortedError("the response has too many headers")
        data = await self._reader.read(_READ_BYTES)
        self.received_bytes += len(data)
        self.beginning += data[: _BEGINNING_BYTES - len(self.beginning)]
        # The parser would wait for an empty line, which another protocol may never send.
        if not _PROTOCOL_NAME.startswith(self.beginning[: len(_PROTOCOL_NAME)]):
            raise MalformedResponse(self.beginning.splitlines()[0].decode(errors="replace"))
        return data

    def _parse(self) -> None:
        """Take the headers and the chunks from the bytes that have been read."""
        import h11

        self._needs_data = False
        for _ in range(_EVENTS_PER_TURN):
            event = self._protocol.next_event()
            if event is h11.NEED_DATA:
                self._needs_data = True
                return
            if type(event) is h11.Data:
                self._chunks.append(event.data)
                self._allowed_bytes += len(event.data) + _FRAMING_BYTES
            elif type(event) is h11.Response or type(event) is h11.InformationalResponse:
                self.status = event.status_code
                self.headers = [(name.decode(), value.decode(errors="replace")) for name, value in event.headers]
                self._has_headers = self.status >= 200 or self.status == _SWITCHING_PROTOCOLS
            else:
                self.is_complete = True
                return

    @property
    def is_reusable(self) -> bool:
        """Whether the response has arrived with nothing after it, and the connection can take another request."""
        # After a rejected upgrade or a response with two lengths, the server may disagree about what comes next.
        if not self.is_complete or self._is_upgrade:
            return False
        if self.header("transfer-encoding") and self.header("content-length"):
            return False
        import h11

        is_done = self._protocol.our_state is h11.DONE and self._protocol.their_state is h11.DONE
        return is_done and not any(self._protocol.trailing_data)

    def header(self, name: str) -> str:
        """Return the first header of the response with a name in lower case, or an empty string."""
        return next((value for key, value in self.headers if key == name), "")

    async def read(self) -> bytes:
        """Return the next part of the response's body, or empty bytes at its end."""
        while not self._chunks and not self.is_complete:
            await self._receive()
        data = b"".join(self._chunks)
        self._chunks.clear()
        return data

    async def body(self) -> AsyncGenerator[bytes]:
        """Yield the body of the response as it arrives."""
        while data := await self.read():
            yield data

    async def read_all(self, max_bytes: int) -> bytes:
        """Return the whole body of the response. Raises `UnusableResponse` if it has more than ``max_bytes``."""
        content = bytearray()
        while data := await self.read():
            content += data
            if len(content) > max_bytes:
                raise UnusableResponse(f"the response is larger than {max_bytes} bytes")
        return bytes(content)

    async def upgraded_data(self) -> AsyncGenerator[bytes]:
        """Yield the bytes that the server sends after a 101 response, until it closes the connection."""
        data, _ = self._protocol.trailing_data
        if data:
            yield data
        while data := await self._reader.read(_READ_BYTES):
            yield data

    async def send_raw(self, data: bytes) -> None:
        """Send bytes as they are, such as after a 101 response, and wait while the server is slow to read."""
        self._write(data)
        await self._writer.drain()

    def close(self) -> None:
        """Release or close the connection. Further calls do nothing, since another request may have it by then."""
        if self.is_closed:
            return
        self.is_closed = True
        if self._release:
            self._release(self)
        else:
            close_transport(self._writer.transport)


def close_transport(transport: asyncio.WriteTransport) -> None:
    """Close a connection, and drop it if the server does not take what is buffered soon."""
    if not transport.is_closing() and transport.get_write_buffer_size():
        transport.close()
        asyncio.get_running_loop().call_later(_CLOSE_SECONDS, transport.abort)
    else:
        transport.abort()  # An orderly close of TLS would wait for the server.


async def open_exchange(
    connection: Awaitable[tuple[asyncio.StreamReader, asyncio.StreamWriter]],
    tls: ssl.SSLContext | None,
) -> Exchange:
    """Return an exchange on a new connection, which is encrypted if there is a ``tls`` context. Raises `OSError`."""
    reader, writer = await connection
    exchange = Exchange(reader, writer)
    if tls is not None:
        try:
            await exchange.start_tls(tls)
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
