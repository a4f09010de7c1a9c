"""`Network`, the private network of some programs, which crdkit can connect to and relay connections out of."""

from __future__ import annotations

import asyncio
import contextlib
import fcntl
import re
import socket
import struct
import subprocess
from collections.abc import Awaitable, Callable, Mapping
from typing import Final, TypeAlias

from crdkit.simulation.supervision.isolation import SCRIPT

Streams: TypeAlias = tuple[asyncio.StreamReader, asyncio.StreamWriter]
Dial: TypeAlias = Callable[[], Awaitable[Streams]]

LOOPBACK: Final = "127.0.0.1"
_SIOCSIFFLAGS, _SIOCSIFADDR, _IFF_UP = 0x8914, 0x8916, 1
_HOLDER_SECONDS: Final = 30


class Network:
    """The machine's network, until `isolate` makes it a new one with only loopback. Call `close` when done.

    A socket belongs to the network in which it was created. So a small process stays inside and hands out sockets.
    """

    def __init__(self) -> None:
        self.holder: subprocess.Popen[bytes] | None = None
        self._is_private = False
        self._servers: list[asyncio.Server] = []
        self._relays: set[asyncio.Task[None]] = set()

    async def isolate(self, hostname: str, addresses: list[str]) -> None:
        """Create the private network, with more IPv4 ``addresses``. Raises `OSError` without Linux user namespaces."""
        self._channel, theirs = socket.socketpair(socket.AF_UNIX, socket.SOCK_STREAM)
        self._channel.settimeout(_HOLDER_SECONDS)
        self._is_private = True
        with theirs:
            command = [*SCRIPT, str(theirs.fileno()), hostname]
            self.holder = subprocess.Popen(command, pass_fds=[theirs.fileno()], start_new_session=True)  # noqa: S603, ASYNC220
        if (response := await asyncio.to_thread(self._channel.recv, 1024)) != b".":
            raise OSError(response.decode())
        with await self._new_socket() as control:
            fcntl.ioctl(control, _SIOCSIFFLAGS, struct.pack("16sH22x", b"lo", _IFF_UP))
            for number, address in enumerate(addresses):
                request = struct.pack("16sH2x4s16x", b"lo:%d" % number, socket.AF_INET, socket.inet_aton(address))
                fcntl.ioctl(control, _SIOCSIFADDR, request)

    async def route(self, hostname: str, address: str, routes: Mapping[tuple[str, int], Dial]) -> str:
        """Create the private network of a host, in which some names or IPv4 addresses and ports lead elsewhere.

        Returns the content of its /etc/hosts. Raises `OSError`.
        """
        addresses = {"localhost": LOOPBACK}
        for name, _ in routes:
            addresses.setdefault(name, name if re.fullmatch(r"[0-9.]+", name) else f"127.0.1.{len(addresses)}")
        await self.isolate(hostname, [it for it in (address, *addresses.values()) if it[:4] != "127."])
        for (name, port), dial in routes.items():
            await self.relay(addresses[name], port, dial)
        return "".join(f"{it} {name}\n" for name, it in (addresses | {hostname: address}).items())

    async def _new_socket(self) -> socket.socket:
        def request() -> socket.socket:
            self._channel.send(b".")
            if not (descriptors := socket.recv_fds(self._channel, 1, 1)[1]):
                raise OSError("the network has been closed")
            return socket.socket(fileno=descriptors[0])

        if self._is_private:
            pending = asyncio.get_running_loop().run_in_executor(None, request)
            try:
                new = await asyncio.shield(pending)
            except asyncio.CancelledError:
                with contextlib.suppress(OSError):
                    (await pending).close()
                raise
        else:
            new = socket.socket()
        new.set_inheritable(False)
        new.setblocking(False)
        return new

    async def connect(self, address: str, port: int) -> Streams:
        """Connect to a port in the network. On the machine's, any address means loopback. Raises `OSError`."""
        with contextlib.ExitStack() as cleanup:
            connection = cleanup.enter_context(await self._new_socket())
            await asyncio.get_running_loop().sock_connect(connection, (address if self.holder else LOOPBACK, port))
            cleanup.pop_all()
        return await asyncio.open_connection(sock=connection)

    async def relay(self, address: str, port: int, dial: Dial) -> int:
        """Listen in the network, and join each connection to one from ``dial``. Return the port. Raises `OSError`."""

        def accept(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            self._relays.add(task := asyncio.create_task(_join(reader, writer, dial)))
            task.add_done_callback(self._relays.discard)

        with contextlib.ExitStack() as cleanup:
            listener = cleanup.enter_context(await self._new_socket())
            listener.bind((address, port))
            cleanup.pop_all()
        self._servers.append(await asyncio.start_server(accept, sock=listener))
        return int(listener.getsockname()[1])

    async def close(self) -> None:
        """End all relayed connections, and the process that holds the network."""
        for server in self._servers:
            server.close()
        for task in self._relays:
            task.cancel()
        await asyncio.gather(*self._relays, return_exceptions=True)
        if self.holder:
            self.holder.kill()
            self.holder.wait()
            self._channel.close()
            self.holder = None


async def isolation_error() -> str:
    """Return why this machine cannot give programs a network of their own, or an empty string if it can."""
    network = Network()
    try:
        await network.isolate("crdkit", [])
    except OSError as error:
        return str(error) or type(error).__name__
    finally:
        await network.close()
    return ""


async def _join(reader: asyncio.StreamReader, writer: asyncio.StreamWriter, dial: Dial) -> None:
    async def copy(source: asyncio.StreamReader, sink: asyncio.StreamWriter) -> None:
        while data := await source.read(65536):
            sink.write(data)
            await sink.drain()
        sink.write_eof()

    # Closing both connections passes a failure on. uvloop raises RuntimeError for a write to a closed one.
    with contextlib.closing(writer), contextlib.suppress(OSError, LookupError, RuntimeError):
        other_reader, other_writer = await dial()
        with contextlib.closing(other_writer):
            await asyncio.gather(copy(reader, other_writer), copy(other_reader, writer))
