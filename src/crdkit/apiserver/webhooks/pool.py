"""Keeps connections to webhooks open between calls, and limits their number."""

from __future__ import annotations

import asyncio
import ssl
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Final, NamedTuple
from weakref import WeakValueDictionary

from typing_extensions import override

from crdkit.apiserver.http_client import Exchange

MAX_CONNECTIONS_PER_WEBHOOK: Final = 256
"""There is no overall limit, so that a hanging webhook cannot starve the others."""
MAX_RESPONSE_BYTES: Final = 64 * 1024 * 1024
_MAX_OVERHEAD_BYTES: Final = 1024 * 1024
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
        # A reader pauses at twice its limit, and a paused TLS connection loses the rest if the server closes it.
        self.reader = asyncio.StreamReader(limit=MAX_RESPONSE_BYTES // 2)
        super().__init__(self.reader)
        self.unread_bytes = 0
        self._idle = idle
        self._destination = destination
        self._idle_timer: asyncio.TimerHandle | None = None

    def enter_pool(self) -> None:
        self._idle.setdefault(self._destination, []).append(self)
        self._idle_timer = asyncio.get_running_loop().call_later(_IDLE_SECONDS, self.close)

    def leave_pool(self) -> None:
        if self._idle_timer is None:
            return
        self._idle_timer.cancel()
        self._idle_timer = None
        self._idle[self._destination].remove(self)
        if not self._idle[self._destination]:
            del self._idle[self._destination]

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
    """The connections to all webhooks. Use it on one event loop."""

    def __init__(self) -> None:
        self.is_closed = False
        self._idle: dict[Destination, list[_Connection]] = {}
        self._busy: set[_Connection] = set()
        self._slots: WeakValueDictionary[Destination, asyncio.Semaphore] = WeakValueDictionary()

    async def close(self) -> None:
        """Close all connections, including those in use."""
        self.is_closed = True
        idle = [connection for connections in self._idle.values() for connection in connections]
        for connection in (*idle, *self._busy):
            connection.close()
        await asyncio.sleep(0)  # Transports close their sockets in a callback.

    @asynccontextmanager
    async def exchange(self, destination: Destination) -> AsyncIterator[Exchange]:
        """Lend an idle or new connection for one request.

        Raises `DialError`, `TimeoutError` if connecting takes too long, or `ValueError` for an invalid host.
        """
        slots = self._slots.get(destination)
        if slots is None:
            slots = self._slots[destination] = asyncio.Semaphore(MAX_CONNECTIONS_PER_WEBHOOK)
        async with slots:
            connection = self._take_idle(destination) or await self._connect(destination)
            exchange = Exchange(connection.reader, connection.writer, _MAX_OVERHEAD_BYTES)
            self._busy.add(connection)
            try:
                yield exchange
            finally:
                self._busy.remove(connection)
                connection.unread_bytes -= exchange.received_bytes
                is_open = not connection.reader.at_eof() and not connection.writer.is_closing()
                if exchange.is_reusable and is_open and not connection.unread_bytes:
                    connection.enter_pool()
                else:
                    connection.close()

    def _take_idle(self, destination: Destination) -> _Connection | None:
        """Return the connection that was used last, which is the least likely to have been closed by the server."""
        if destination not in self._idle:
            return None
        connection = self._idle[destination][-1]
        connection.leave_pool()
        return connection

    async def _connect(self, destination: Destination) -> _Connection:
        loop = asyncio.get_running_loop()
        connection = _Connection(self._idle, destination)
        async with asyncio.timeout(_CONNECT_SECONDS):
            try:
                transport, _ = await loop.create_connection(
                    lambda: connection,
                    destination.host,
                    destination.port,
                    ssl=destination.tls,
                    server_hostname=destination.server_name if destination.tls else None,
                )
            except OSError as error:
                raise DialError(error) from error
        connection.writer = asyncio.StreamWriter(transport, connection, connection.reader, loop)
        if self.is_closed:
            connection.close()
        return connection
