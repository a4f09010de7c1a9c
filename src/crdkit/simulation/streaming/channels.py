"""Defines `Channel`, one of the byte streams that share an upgraded connection."""

import asyncio
from collections.abc import Awaitable, Callable
from typing import Final

CHUNK_BYTES: Final = 32 * 1024
_BUFFERED_CHUNKS: Final = 16


class Channel:
    """A stream such as stdin or a forwarded connection. ``send`` passes bytes to the client, and b"" as the end."""

    def __init__(self, send: Callable[[bytes], Awaitable[None]]) -> None:
        self._send = send
        self._received: asyncio.Queue[bytes] = asyncio.Queue(_BUFFERED_CHUNKS)
        self._is_reading = True

    async def receive(self, data: bytes) -> None:
        """Queue bytes from the client for `read`, or b"" as the end. Waits while the buffer is full."""
        if self._is_reading:
            await self._received.put(data)

    async def read(self) -> bytes:
        """Return the next bytes from the client, or empty bytes at the end."""
        data = await self._received.get() if self._is_reading else b""
        if not data:
            self.stop_reading()
        return data

    def stop_reading(self) -> None:
        """Discard what the client has sent and will send, so that it cannot hold up the other channels."""
        if self._is_reading:
            self._is_reading = False
            while not self._received.empty():
                self._received.get_nowait()
            self._received.put_nowait(b"")  # ends a `read` that is waiting

    async def write(self, data: bytes) -> None:
        """Send bytes to the client. Raises `ConnectionError` if it has disconnected."""
        for start in range(0, len(data), CHUNK_BYTES):
            await self._send(data[start : start + CHUNK_BYTES])

    async def close(self) -> None:
        """Tell the client that no more bytes will follow, and stop reading."""
        self.stop_reading()
        await self._send(b"")
