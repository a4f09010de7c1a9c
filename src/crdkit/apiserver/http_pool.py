"""Keeps connections to webhooks and extension API servers open between requests."""

import asyncio
import ssl
from functools import partial
from typing import Final, NamedTuple, override

from crdkit.apiserver.http_client import Exchange, close_transport

_MAX_IDLE_PER_DESTINATION: Final = 256
_CONNECT_SECONDS: Final = 10
_IDLE_SECONDS: Final = 60


class Destination(NamedTuple):
    """Where a connection leads, and how the server is verified. Only calls to an equal destination share one."""

    host: str
    port: int
    tls: ssl.SSLContext | None
    server_name: str


class DialError(Exception):
    """A DNS lookup, TCP connection or TLS handshake failed with ``error``."""

    def __init__(self, error: OSError) -> None:
        self.error = error


class _Connection(asyncio.StreamReaderProtocol):
    """A connection that closes itself when it has been idle for long, or when the server sends unsolicited bytes."""

    writer: asyncio.StreamWriter

    def __init__(self, idle: dict[Destination, list[_Connection]], destination: Destination) -> None:
        self.reader = asyncio.StreamReader()
        super().__init__(self.reader)
        self.unread_bytes = 0
        self._idle = idle
        self.destination = destination
        self._idle_timer: asyncio.TimerHandle | None = None

    async def open(self, tls: ssl.SSLContext | None) -> None:
        """Connect to the destination. Raises `OSError`.

        TLS starts in a second step, so that a full reader pauses TCP. Paused TLS loses its buffer if the server closes.
        """
        loop = asyncio.get_running_loop()
        host, port, _, server_name = self.destination
        transport, _ = await loop.create_connection(lambda: self, host, port)
        if tls is not None:
            try:
                transport = await self._start_tls(transport, tls, server_name)
            except BaseException:
                transport.abort()
                raise
        self.writer = asyncio.StreamWriter(transport, self, self.reader, loop)

    async def _start_tls(self, transport: asyncio.Transport, tls: ssl.SSLContext, name: str) -> asyncio.Transport:
        if self.unread_bytes:  # They would pass for a response of the verified server.
            raise ssl.SSLError("WRONG_VERSION_NUMBER")
        if transport.is_closing():
            raise ConnectionResetError
        encrypted = await asyncio.get_running_loop().start_tls(transport, self, tls, server_hostname=name)
        if encrypted is None:
            raise ConnectionResetError
        return encrypted

    def enter_pool(self) -> None:
        self._idle.setdefault(self.destination, []).append(self)
        self._idle_timer = asyncio.get_running_loop().call_later(_IDLE_SECONDS, self.close)

    def leave_pool(self) -> None:
        if self._idle_timer is None:
            return
        self._idle_timer.cancel()
        self._idle_timer = None
        self._idle[self.destination].remove(self)
        if not self._idle[self.destination]:
            del self._idle[self.destination]

    def close(self) -> None:
        self.leave_pool()
        self.writer.transport.abort()  # An orderly close of TLS would wait for the server.

    @override
    def data_received(self, data: bytes) -> None:
        if self._idle_timer is None:
            self.unread_bytes += len(data)
            super().data_received(data)
        else:
            self.close()

    @override
    def eof_received(self) -> bool:
        self.leave_pool()
        super().eof_received()
        return False

    @override
    def connection_lost(self, exc: Exception | None) -> None:
        self.leave_pool()
        super().connection_lost(exc)


class Pool:
    """Lends connections, each for one `Exchange`, and takes them back when that is closed. Use it on one event loop."""

    def __init__(self) -> None:
        self.is_closed = False
        self._idle: dict[Destination, list[_Connection]] = {}
        self._busy: set[_Connection] = set()

    async def close(self) -> None:
        """Close all connections, including those in use."""
        self.is_closed = True
        idle = [connection for connections in self._idle.values() for connection in connections]
        for connection in (*idle, *self._busy):
            connection.close()
        await asyncio.sleep(0)  # Transports close their sockets in a callback.

    def reuse(self, destination: Destination) -> Exchange | None:
        """Return an exchange on an idle connection, or None if there is none."""
        if destination not in self._idle:
            return None
        connection = self._idle[destination][-1]  # The server is least likely to have closed the latest one.
        connection.leave_pool()
        return self._lend(connection)

    async def connect(self, destination: Destination, tls: ssl.SSLContext | None = None) -> Exchange:
        """Return an exchange on a new connection. ``tls`` verifies the server in place of the destination's context.

        Raises `DialError`, `TimeoutError` if connecting takes too long, or `ValueError` for an invalid host.
        """
        connection = _Connection(self._idle, destination)
        async with asyncio.timeout(_CONNECT_SECONDS):
            try:
                await connection.open(tls or destination.tls)
            except OSError as error:
                raise DialError(error) from error
        if self.is_closed:
            connection.close()
        return self._lend(connection)

    def _lend(self, connection: _Connection) -> Exchange:
        self._busy.add(connection)
        return Exchange(connection.reader, connection.writer, partial(self._take_back, connection))

    def _take_back(self, connection: _Connection, exchange: Exchange) -> None:
        self._busy.remove(connection)
        connection.unread_bytes -= exchange.received_bytes
        is_open = not connection.reader.at_eof() and not connection.writer.is_closing()
        has_room = len(self._idle.get(connection.destination, ())) < _MAX_IDLE_PER_DESTINATION
        if exchange.is_reusable and is_open and has_room and not connection.unread_bytes:
            connection.enter_pool()
        elif exchange.is_complete:  # After an upgrade, the client's last bytes may still be buffered.
            close_transport(connection.writer.transport)
        else:
            connection.close()
