"""A minimal asyncio HTTP client, cheap enough to run hundreds of concurrent watches."""

import asyncio
import json
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Any

from scripts.support.server_process import ServerProcess


class StreamRejected(Exception):
    """A request for a stream got an error response."""


class Connection:
    """A keep-alive connection for sequential requests to a server started with ``--http``."""

    def __init__(self, server: ServerProcess, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._server, self._reader, self._writer = server, reader, writer

    async def request_ok(
        self, method: str, path: str, body: Any = None, *, content_type: str = "application/json"
    ) -> Any:
        """Send a request that must succeed, and return the decoded body."""
        code, response = await self.request(method, path, body, content_type=content_type)
        assert code in (200, 201), (method, path, response)
        return response

    async def request(
        self, method: str, path: str, body: Any = None, *, content_type: str = "application/json"
    ) -> tuple[int, Any]:
        """Return the status code and the decoded body. Raises `OSError` or `EOFError` if the connection drops."""
        await self._send(method, path, body, content_type)
        code, headers = await self._head()
        response = await self._reader.readexactly(int(headers["content-length"]))
        return code, json.loads(response) if "json" in headers["content-type"] else response.decode()

    async def lines(self, path: str) -> AsyncIterator[bytes]:
        """Yield the lines of a streaming response."""
        await self._send("GET", path, None, "application/json")
        code, _ = await self._head()
        if code != 200:
            raise StreamRejected(code, path)
        rest = b""
        while (size := await self._chunk_size()) > 0:
            *lines, rest = (rest + await self._reader.readexactly(size)).split(b"\n")
            await self._reader.readexactly(2)
            for line in lines:
                yield line

    async def _chunk_size(self) -> int:
        """Read the size of the next chunk, which is 0 at the end. Raises `EOFError` if the connection drops."""
        if not (line := await self._reader.readline()):
            raise EOFError
        return int(line, 16)

    async def _send(self, method: str, path: str, body: Any, content_type: str) -> None:
        content = b"" if body is None else json.dumps(body).encode()
        head = f"{method} {path} HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer {self._server.token}\r\nContent-Type: {content_type}\r\n"
        self._writer.write(f"{head}Content-Length: {len(content)}\r\n\r\n".encode() + content)
        await self._writer.drain()

    async def _head(self) -> tuple[int, dict[str, str]]:
        status, *fields = (await self._reader.readuntil(b"\r\n\r\n")).decode().strip().split("\r\n")
        headers = dict(field.lower().split(": ", 1) for field in fields)
        return int(status.split()[1]), headers


@asynccontextmanager
async def connected(server: ServerProcess) -> AsyncIterator[Connection]:
    reader, writer = await asyncio.open_connection(server.host, server.port)
    try:
        yield Connection(server, reader, writer)
    finally:
        writer.close()
