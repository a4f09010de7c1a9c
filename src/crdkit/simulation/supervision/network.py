"""`Network`, a network in which crdkit can open connections, and relay connections to somewhere else."""

import asyncio
import contextlib
import os
import re
import socket
import struct
from collections.abc import Awaitable, Callable, Coroutine, Iterable
from functools import partial
from ipaddress import IPv4Network
from typing import Any, Final

type Streams = tuple[asyncio.StreamReader, asyncio.StreamWriter]
type Dial = Callable[[], Awaitable[Streams]]
"""Opens a connection. Raises `OSError` or `LookupError`."""
type Serve = Callable[[asyncio.StreamReader, asyncio.StreamWriter], Coroutine[Any, Any, None]]

LOOPBACK: Final = "127.0.0.1"
MAX_CONNECTIONS: Final = 4096
"""The most connections that crdkit serves at a time in one network. Further ones are reset."""
_OUTSIDE: Final = IPv4Network("240.2.0.0/16")
"""The addresses that stand in for hosts outside the cluster, in a reserved range (RFC 1112)."""
_CHUNK_BYTES: Final = 64 * 1024


class Network:
    """Opens connections and listeners in this machine's network. Call `close` when done.

    A subclass works in another network, by creating its sockets there.
    """

    def __init__(self) -> None:
        self._listeners: set[asyncio.Server] = set()
        self._connections: set[asyncio.Task[None]] = set()

    async def new_socket(self, socket_type: socket.SocketKind = socket.SOCK_STREAM) -> socket.socket:
        """Return a new non-blocking IPv4 socket in the network. Raises `OSError`, as all methods do."""
        created = socket.socket(type=socket_type)
        created.setblocking(False)
        return created

    async def connect(self, address: str, port: int) -> Streams:
        """Connect to an IPv4 address and port in the network."""
        with contextlib.ExitStack() as cleanup:
            connection = cleanup.enter_context(await self.new_socket())
            await asyncio.get_running_loop().sock_connect(connection, (address, port))
            cleanup.pop_all()
        return await asyncio.open_connection(sock=connection)

    async def listen(self, address: str, port: int, serve: Serve) -> asyncio.Server:
        """Listen in the network, and call ``serve`` for each connection, until `stop_listening` or `close`."""
        with contextlib.ExitStack() as cleanup:
            listening = cleanup.enter_context(await self.new_socket())
            listening.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            listening.bind((address, port))
            cleanup.pop_all()
        listener = await asyncio.start_server(partial(self._accept, serve), sock=listening, backlog=1024)
        self._listeners.add(listener)
        return listener

    async def relay(self, address: str, port: int, dial: Dial) -> asyncio.Server:
        """Listen in the network, and join each connection to one from ``dial``."""
        return await self.listen(address, port, partial(_relay, dial))

    def stop_listening(self, listener: asyncio.Server) -> None:
        """Close a listener. The connections that it has accepted stay open."""
        self._listeners.discard(listener)
        listener.close()

    async def close(self) -> None:
        """Close all listeners, and the connections that they have accepted."""
        for listener in list(self._listeners):
            self.stop_listening(listener)
        for task in self._connections:
            task.cancel()
        await asyncio.gather(*self._connections, return_exceptions=True)

    def _accept(self, serve: Serve, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        if len(self._connections) >= MAX_CONNECTIONS:
            _reset(writer)
            return
        task = asyncio.create_task(serve(reader, writer))
        self._connections.add(task)
        task.add_done_callback(self._connections.discard)
        task.add_done_callback(lambda _: writer.close())


def assign_addresses(names: Iterable[str]) -> dict[str, str]:
    """Return the IPv4 address at which a private network has each of some host names or addresses."""
    addresses: dict[str, str] = {}
    for name in names:
        if name == "localhost":
            addresses[name] = LOOPBACK
        elif re.fullmatch(r"[0-9.]+", name):
            addresses[name] = name
        else:
            addresses.setdefault(name, str(_OUTSIDE[len(addresses) + 1]))
    return addresses


def describe_error(error: Exception) -> str:
    """Return the reason why a connection has failed, such as ``connection refused``, without the address."""
    if isinstance(error, ConnectionError) and error.errno:
        return os.strerror(error.errno).lower()
    return str(error)


async def _relay(dial: Dial, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    try:
        other_reader, other_writer = await dial()
    except OSError, LookupError:
        _reset(writer)  # It is too late to refuse the connection.
        return
    with contextlib.closing(other_writer):
        try:
            async with asyncio.TaskGroup() as directions:
                directions.create_task(_copy(reader, other_writer))
                directions.create_task(_copy(other_reader, writer))
        except* OSError, RuntimeError:  # uvloop raises RuntimeError for a write to a closed connection.
            pass  # Closing both connections passes the failure on.


async def _copy(source: asyncio.StreamReader, sink: asyncio.StreamWriter) -> None:
    while data := await source.read(_CHUNK_BYTES):
        sink.write(data)
        await sink.drain()
    sink.write_eof()


def _reset(writer: asyncio.StreamWriter) -> None:
    """Close a connection so that its client gets an error, and not an empty response."""
    with contextlib.suppress(OSError):  # The client has gone.
        if not writer.is_closing():
            writer.get_extra_info("socket").setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    writer.transport.abort()
