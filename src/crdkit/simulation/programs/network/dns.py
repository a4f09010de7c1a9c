"""`DnsServer`, the cluster's DNS server, which programs reach over UDP and TCP."""

import asyncio
import socket
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from importlib import import_module
from typing import Final

from crdkit.simulation.programs.network.records import Record, Records
from crdkit.simulation.supervision import pipes
from crdkit.simulation.supervision.network import Network

_PORT: Final = 53
_MAX_QUERY_BYTES: Final = 4096
_MAX_REMEMBERED_NAMES: Final = 100


class DnsServer:
    """Serves ``records``, and remembers which names each pod has looked up."""

    def __init__(self, records: Records) -> None:
        self.records = records
        self.lookups: dict[str, dict[str, None]] = {}
        """The names that have been looked up, for each pod address that is a key here."""
        self._respond: Callable[..., bytes] | None = None
        self._receiver: asyncio.Task[None] | None = None

    async def start(self, network: Network, address: str) -> None:
        """Listen on an address in a network. Raises `OSError`."""
        await network.listen(address, _PORT, self._serve_connection)
        datagrams = await network.new_socket(socket.SOCK_DGRAM)
        self._receiver = asyncio.create_task(self._serve_datagrams(datagrams))
        self._receiver.add_done_callback(lambda _: datagrams.close())
        datagrams.bind((address, _PORT))

    async def stop(self) -> None:
        """Stop receiving UDP queries. TCP connections stay open until their network is closed."""
        if self._receiver is not None:
            self._receiver.cancel()
            await asyncio.wait([self._receiver])

    async def _serve_datagrams(self, datagrams: socket.socket) -> None:
        while True:
            await pipes.wait_until_readable(datagrams.fileno())
            with suppress(OSError):  # The client asks again, unless it has gone.
                query, client = datagrams.recvfrom(_MAX_QUERY_BYTES)
                if response := await self._response(query, client[0], over_tcp=False):
                    datagrams.sendto(response, client)

    async def _serve_connection(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        client, _ = writer.get_extra_info("peername") or ("", 0)
        with suppress(OSError, EOFError, RuntimeError):  # The client has closed the connection.
            while (length := int.from_bytes(await reader.readexactly(2))) <= _MAX_QUERY_BYTES:
                response = await self._response(await reader.readexactly(length), client, over_tcp=True)
                writer.write(len(response).to_bytes(2) + response)
                await writer.drain()
                await asyncio.sleep(0)  # Neither call yields while queries are buffered.

    async def _response(self, query: bytes, client: str, *, over_tcp: bool) -> bytes:
        if self._respond is None:  # Most operators look up no name, and importing the library takes long.
            module = await asyncio.to_thread(import_module, f"{__package__}.dns_messages")
            self._respond = module.respond
        return self._respond(query, partial(self._lookup, client), over_tcp=over_tcp)

    def _lookup(self, client: str, name: str) -> list[Record]:
        names = self.lookups.get(client)
        if names is not None and len(names) < _MAX_REMEMBERED_NAMES:
            names[name] = None
        return self.records.lookup(name)
