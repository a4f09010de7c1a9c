"""Sends one HTTP/1.1 request to a pod over an open connection, for probes, hooks and the proxy."""

from __future__ import annotations

import asyncio
import ssl
from collections.abc import AsyncIterator, Sequence
from typing import Final

import h11

_CHUNK_BYTES: Final = 64 * 1024


class Exchange:
    """One request and its response. The caller closes the connection. The methods raise `OSError`."""

    status: int
    headers: list[tuple[str, str]]
    """The headers of the response, with names in lower case."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._reader = reader
        self._writer = writer
        self._connection = h11.Connection(h11.CLIENT)

    async def start_tls(self) -> None:
        """Encrypt the connection. Like a kubelet and kube-apiserver, this does not verify a pod's certificate."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
        await self._writer.start_tls(context)

    async def send(self, method: str, target: str, headers: Sequence[tuple[str, str]], body: bytes = b"") -> None:
        """Send the request, and receive the ``status`` and ``headers``. The request's headers must include Host."""
        fields = [*headers, ("Connection", "close")]
        if body or method in ("POST", "PUT", "PATCH"):
            fields.append(("Content-Length", str(len(body))))
        encoded = [(name.encode(), value.encode(errors="surrogateescape")) for name, value in fields]
        try:
            events = (h11.Request(method=method, target=target, headers=encoded), h11.Data(body), h11.EndOfMessage())
            self._writer.write(b"".join(self._connection.send(event) or b"" for event in events))
        except (h11.ProtocolError, RuntimeError) as error:  # uvloop raises RuntimeError for a closed connection.
            raise ConnectionError(f"cannot send the request: {error}") from error
        while not isinstance(response := await self._next_event(), h11.Response):
            continue  # an informational response
        self.status = response.status_code
        self.headers = [(name.decode(), value.decode(errors="replace")) for name, value in response.headers]

    def header(self, name: str) -> str:
        """Return a header of the response by its name in lower case, or an empty string."""
        return dict(self.headers).get(name, "")

    async def body(self) -> AsyncIterator[bytes]:
        """Yield the body of the response as it arrives."""
        while isinstance(event := await self._next_event(), h11.Data):
            yield bytes(event.data)

    async def _next_event(self) -> object:
        try:
            while (event := self._connection.next_event()) is h11.NEED_DATA:
                self._connection.receive_data(await self._reader.read(_CHUNK_BYTES))
        except h11.ProtocolError as error:
            is_closed = self._reader.at_eof() and not self._connection.trailing_data[0]
            raise ConnectionError("EOF" if is_closed else f"malformed HTTP response: {error}") from error
        return event
