"""Accepts connections and hands them to uvicorn's protocol.

This takes the place of `uvicorn.Server`, which cannot see a connection before its TLS handshake is complete, takes
over the process's signals, and needs at least 100 ms to stop.
"""

import asyncio
import logging
import socket
import ssl
from collections.abc import Awaitable, Callable
from email.utils import formatdate
from typing import Any, Final, cast

from uvicorn.config import Config
from uvicorn.server import ServerState

from crdkit.apiserver.http import sockets
from crdkit.apiserver.http.protocol import HttpProtocol
from crdkit.system import SYSTEM

logger = logging.getLogger(__name__)

BACKLOG: Final = 4096
ACCEPT_BATCH: Final = 16

# All in seconds.
HANDSHAKE_TIMEOUT: Final = 10.0
TLS_CLOSE_TIMEOUT: Final = 2.0
WRITE_TIMEOUT: Final = 60.0
SHUTDOWN_WRITE_TIMEOUT: Final = 3.0
SWEEP_INTERVAL: Final = 1.0
SHUTDOWN_POLL_INTERVAL: Final = 0.005


class Listener:
    """Serves an ASGI application on a bound socket. ``app`` may be replaced while serving."""

    def __init__(self, app: Callable[..., Awaitable[None]], sock: socket.socket, tls: ssl.SSLContext | None) -> None:
        self.app = app
        self._socket = sock
        self._tls = tls
        self._loop = asyncio.get_running_loop()
        self._max_connections = sockets.max_connections()
        self._config = Config(
            self._run_app,
            http=HttpProtocol,
            interface="asgi3",
            ws="none",
            lifespan="off",
            workers=1,
            proxy_headers=False,
            log_config=None,
        )
        self._state = ServerState()
        self._connections = cast("set[HttpProtocol]", self._state.connections)
        self._handshakes: dict[HttpProtocol, asyncio.Task[None]] = {}
        self._cancelled: set[HttpProtocol] = set()
        self._stopping = False

    def start(self) -> None:
        """Start accepting connections."""
        self._config.load()
        self._socket.setblocking(False)
        self._socket.listen(BACKLOG)
        self._sweep()

    async def stop(self, grace_period: float) -> None:
        """Stop listening, give requests up to ``grace_period`` seconds to finish, then abort all open connections."""
        self._stopping = True
        self._timer.cancel()
        self._loop.remove_reader(self._socket.fileno())
        self._socket.close()
        if handshakes := list(self._handshakes.values()):
            for connection in list(self._handshakes):
                self._abort(connection)
            await asyncio.wait(handshakes)
        deadline = self._loop.time() + grace_period
        for connection in list(self._connections):
            connection.shutdown()
        while (self._connections or self._state.tasks) and self._loop.time() < deadline:
            await self._close_finished()
        for connection in list(self._connections):
            self._abort(connection)
        for task in self._state.tasks:
            task.cancel()
        await asyncio.sleep(0)  # transports close their sockets in a callback

    async def _close_finished(self) -> None:
        """During shutdown, abort the connections whose clients have received their responses or stopped reading.

        They are aborted because a normal TLS close waits for the client's reply, which an idle client never sends.
        """
        flushed = {connection for connection in self._connections if _is_flushed(connection)}
        await asyncio.sleep(SHUTDOWN_POLL_INTERVAL)  # check twice: the event loop may still have had data buffered
        for connection in list(self._connections):
            if (connection in flushed and _is_flushed(connection)) or connection.timed_out(SHUTDOWN_WRITE_TIMEOUT):
                self._abort(connection)

    async def _run_app(self, scope: Any, receive: Any, send: Any) -> None:
        try:
            await self.app(scope, receive, send)
        except asyncio.CancelledError:
            if not self._stopping:  # uvicorn would log the end of the grace period as a crash
                raise

    def _accept(self) -> None:
        for _ in range(ACCEPT_BATCH):
            try:
                client, _ = self._socket.accept()
            except BlockingIOError, ConnectionError:
                return
            except OSError as error:
                logger.warning("cannot accept connections: %s", error)
                self._loop.remove_reader(self._socket.fileno())  # until the next sweep
                return
            if self._reserve_slot():
                connection = HttpProtocol(self._config, self._state)
                self._handshakes[connection] = self._loop.create_task(self._handshake(connection, client))
            else:
                client.close()

    async def _handshake(self, connection: HttpProtocol, client: socket.socket) -> None:
        try:
            await self._loop.connect_accepted_socket(
                lambda: connection,
                client,
                ssl=self._tls,
                ssl_handshake_timeout=HANDSHAKE_TIMEOUT if self._tls else None,
                ssl_shutdown_timeout=TLS_CLOSE_TIMEOUT if self._tls else None,
            )
        except (OSError, asyncio.CancelledError) as error:
            logger.debug("handshake failed: %r", error)
            self._connections.discard(connection)
        finally:
            self._handshakes.pop(connection, None)
            self._cancelled.discard(connection)

    def _reserve_slot(self) -> bool:
        """Return whether a new connection may be accepted. At the connection limit, evict an idle one to make room."""
        if len(self._connections) + len(self._handshakes) < self._max_connections:
            return True
        connections = self._connections.union(self._handshakes)  # a new connection is briefly in both
        connections -= self._cancelled  # these may still register themselves; evicting one again would free nothing
        if len(connections) < self._max_connections:
            return True
        idle = [connection for connection in connections if not connection.busy]
        if not idle:
            return False
        # Connections that never sent a request go first, unless they are few enough to be ordinary new clients.
        unused = [connection for connection in idle if not connection.used]
        candidates = unused if len(unused) > self._max_connections // 10 else idle
        self._abort(min(candidates, key=lambda connection: connection.last_active))
        return True

    def _abort(self, connection: HttpProtocol) -> None:
        handshake = self._handshakes.pop(connection, None)
        if connection in self._connections:
            self._connections.remove(connection)
            connection.abort()
        elif handshake is not None:
            self._cancelled.add(connection)
            self._loop.call_soon(handshake.cancel)  # a task cancelled before it starts would leak the socket

    def _sweep(self) -> None:
        """Do the housekeeping that is due every second, and schedule the next round.

        This refreshes the Date response header, closes timed-out connections, and resumes accepting connections if
        an error had paused that.
        """
        self._timer = self._loop.call_later(SWEEP_INTERVAL, self._sweep)
        self._state.default_headers = [(b"date", formatdate(usegmt=True).encode())]
        for connection in [client for client in self._connections if client.timed_out(WRITE_TIMEOUT)]:
            self._abort(connection)
        self._loop.add_reader(self._socket.fileno(), self._accept)


def _is_flushed(connection: HttpProtocol) -> bool:
    return connection.transport.is_closing() and SYSTEM.is_send_queue_empty(connection.socket)
