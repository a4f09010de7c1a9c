"""A TCP proxy that loses, holds or cuts traffic on demand."""

import asyncio
import time
from contextlib import suppress
from typing import Self
from urllib.parse import urlsplit


class Proxy:
    """Forwards connections to the port of the URL ``target`` on loopback. Use it as an async context manager."""

    def __init__(self, target: str) -> None:
        self._port = urlsplit(target).port
        self._connections: dict[asyncio.Task[None], bytes] = {}
        """The task that serves each connection, and the first bytes that its client sent."""
        self._blocked: bytes | None = None
        self._trap: tuple[bytes, bool] | None = None
        self.intercepted = False
        self.last_used = 0.0
        """When a client last sent something."""
        self.silent = False
        """Whether all traffic is discarded while the connections stay open."""

    async def __aenter__(self) -> Self:
        self._server = await asyncio.start_server(self._accept, "127.0.0.1", 0)
        self.url = f"http://127.0.0.1:{self._server.sockets[0].getsockname()[1]}"
        return self

    async def __aexit__(self, *_: object) -> None:
        self._server.close()
        self.cut()
        await asyncio.gather(*self._connections, return_exceptions=True)

    def cut(self, marker: bytes = b"") -> None:
        """Drop the present and future connections whose first bytes contain ``marker``, by default all."""
        self._blocked = marker
        for task, greeting in self._connections.items():
            if marker in greeting:
                task.cancel()

    def heal(self) -> None:
        """Forward new connections normally again."""
        self._blocked = self._trap = None
        self.intercepted = False

    def intercept(self, marker: bytes, *, deliver: bool) -> None:
        """Lose the next request that contains ``marker``, or with ``deliver`` its response, and set `intercepted`.

        That connection then stays silent.
        """
        self._trap = marker, deliver

    def _accept(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        task = asyncio.create_task(self._serve(reader, writer))
        self._connections[task] = b""
        task.add_done_callback(self._connections.pop)
        task.add_done_callback(lambda _: writer.transport.abort())

    async def _serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with suppress(OSError):
            responses, target = await asyncio.open_connection("127.0.0.1", self._port)
            relay = asyncio.create_task(self._relay_responses(responses, writer))
            try:
                await self._relay_requests(reader, target, relay)
            finally:
                relay.cancel()
                target.transport.abort()

    async def _relay_requests(
        self, reader: asyncio.StreamReader, target: asyncio.StreamWriter, responses: asyncio.Task[None]
    ) -> None:
        data = self._connections[asyncio.current_task()] = await reader.read(1 << 16)
        if self._blocked is not None and self._blocked in data:
            return
        lost = False
        while data and not target.is_closing():
            self.last_used = time.monotonic()
            if self._trap and self._trap[0] in data:
                responses.cancel()
                target.write(data if self._trap[1] else b"")
                self._trap, self.intercepted, lost = None, True, True
            if not (lost or self.silent):
                target.write(data)
            data = await reader.read(1 << 16)

    async def _relay_responses(self, responses: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with suppress(OSError):
            while (data := await responses.read(1 << 16)) and not writer.is_closing():
                if not self.silent:
                    writer.write(data)
        writer.close()
