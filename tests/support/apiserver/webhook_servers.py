"""An HTTPS webhook server that runs on the test's event loop, and certificates for it."""

import asyncio
import ssl
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from dataclasses import dataclass, field


@dataclass
class ReceivedRequest:
    """A request as the server received it."""

    path: str
    headers: dict[str, str]
    body: bytes
    method: str = "POST"


Handler = Callable[[ReceivedRequest], Awaitable[bytes]]


def http_response(body: bytes = b"", status: str = "200 OK", **headers: str) -> bytes:
    """Return a serialized HTTP response."""
    fields = {"Content-Type": "application/json", "Content-Length": str(len(body))}
    fields |= {name.replace("_", "-"): value for name, value in headers.items()}
    head = "".join(f"{name}: {value}\r\n" for name, value in fields.items())
    return f"HTTP/1.1 {status}\r\n{head}\r\n".encode() + body


@dataclass
class WebhookServer:
    """A running webhook. It closes the connection if its handler returns no bytes."""

    handler: Handler
    host: str = ""
    requests: list[ReceivedRequest] = field(default_factory=list)
    connections: int = 0
    in_flight: int = 0
    _writers: set[asyncio.StreamWriter] = field(default_factory=set)

    @property
    def url(self) -> str:
        return f"https://{self.host}"

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.connections += 1
        self._writers.add(writer)
        try:
            while head := (await reader.readuntil(b"\r\n\r\n")).decode():
                first, *lines = head.split("\r\n")[:-2]
                headers = {name.lower(): value for name, _, value in (line.partition(": ") for line in lines)}
                method, path, _ = first.split(" ")
                request = ReceivedRequest(
                    path, headers, await reader.readexactly(int(headers.get("content-length", 0))), method
                )
                self.requests.append(request)
                if not (response := await self._handle(request)):
                    return
                writer.write(response)
                await writer.drain()
                if b"Connection: close" in response:
                    return
        except OSError, asyncio.IncompleteReadError:
            pass
        finally:
            self._writers.discard(writer)
            writer.close()

    async def hang_up(self) -> None:
        """Close all connections."""
        for writer in list(self._writers):
            writer.close()
            await writer.wait_closed()

    async def _handle(self, request: ReceivedRequest) -> bytes:
        self.in_flight += 1
        try:
            return await self.handler(request)
        finally:
            self.in_flight -= 1


@asynccontextmanager
async def webhook_server(handler: Handler | bytes, context: ssl.SSLContext | None) -> AsyncIterator[WebhookServer]:
    """Run a webhook."""

    async def always(_: ReceivedRequest) -> bytes:
        return handler

    webhook = WebhookServer(handler if callable(handler) else always)
    tasks: set[asyncio.Task[None]] = set()

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        tasks.add(asyncio.current_task())
        await webhook.serve(reader, writer)

    server = await asyncio.start_server(serve, "127.0.0.1", 0, ssl=context)
    webhook.host = f"127.0.0.1:{server.sockets[0].getsockname()[1]}"
    try:
        yield webhook
    finally:
        server.close()
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)
