"""The server's side of a WebSocket (RFC 6455), and the channel protocol that Kubernetes runs over it (KEP-4006)."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from functools import partial
from typing import Final

from wsproto import ConnectionType, WSConnection, events
from wsproto.utilities import LocalProtocolError, RemoteProtocolError

from crdkit.apimachinery.meta.status import bad_request
from crdkit.apiserver.endpoints.messages import HttpRequest, Tunnel
from crdkit.simulation.streaming.channels import Channel

_CLOSE_CHANNEL: Final = 255


class WebSocket:
    """A connection that speaks one of ``protocols``. The constructor raises `StatusError` for a bad handshake."""

    def __init__(self, request: HttpRequest, protocols: Sequence[str]) -> None:
        self._connection = WSConnection(ConnectionType.SERVER)
        headers = [
            (name.encode("latin-1"), value.encode()) for name, value in request.headers.with_prefix(b"sec-websocket-")
        ]
        headers += [(b"host", b"crdkit"), (b"connection", b"Upgrade"), (b"upgrade", b"websocket")]
        try:
            self._connection.initiate_upgrade_connection(headers, "/")
        except RemoteProtocolError as error:
            raise bad_request(f"invalid WebSocket handshake: {error}") from error
        offer = next(self._connection.events())
        assert isinstance(offer, events.Request)
        self.protocol = next((name for name in offer.subprotocols if name in protocols), None)
        if offer.subprotocols and self.protocol is None:
            raise bad_request(f"the supported WebSocket subprotocols are {', '.join(protocols)}")
        self._tunnel: Tunnel
        self._is_in_message = False

    async def accept(self, tunnel: Tunnel) -> None:
        """Complete the handshake on the client's connection."""
        self._tunnel = tunnel
        await self._send(events.AcceptConnection(self.protocol))

    async def _send(self, event: events.Event) -> None:
        try:
            await self._tunnel.write(self._connection.send(event))
        except LocalProtocolError as error:
            raise ConnectionResetError("the WebSocket is closed") from error

    async def _receive(self) -> tuple[bytes, bool]:
        """Return the next part of a message and whether it is the first. The part is empty when the client closes."""
        while True:
            for event in self._connection.events():
                if isinstance(event, events.CloseConnection):
                    await self.close()
                    return b"", False
                if isinstance(event, events.Ping):
                    await self._send(event.response())
                elif isinstance(event, events.Message):
                    is_first = not self._is_in_message
                    self._is_in_message = not event.message_finished and (bool(event.data) or self._is_in_message)
                    if event.data:
                        return event.data.encode() if isinstance(event.data, str) else bytes(event.data), is_first
            if not (data := await self._tunnel.read()):
                return b"", False
            self._connection.receive_data(data)

    async def read(self) -> bytes:
        """Return the next bytes of any message, or empty bytes when the client closes."""
        return (await self._receive())[0]

    async def write(self, data: bytes) -> None:
        """Send a binary message. Raises `ConnectionError` if the client has disconnected."""
        await self._send(events.BytesMessage(data))

    async def close(self) -> None:
        """Begin or complete the closing handshake."""
        with suppress(ConnectionError):
            await self._send(events.CloseConnection(1000))

    def channels(self, count: int) -> list[Channel]:
        """Return the channels of the channel protocol, in which the first byte of a message is a channel's number."""

        async def send(number: int, data: bytes) -> None:
            if data:
                await self.write(bytes([number]) + data)

        return [Channel(partial(send, number)) for number in range(count)]

    async def dispatch(self, channels: Sequence[Channel]) -> None:
        """Pass the client's messages to their channels, until it closes the connection."""
        number = 0
        while (part := await self._receive())[0]:
            data, is_first = part
            if is_first:
                number, data = data[0], data[1:]
            if number == _CLOSE_CHANNEL and data and data[0] < len(channels):
                await channels[data[0]].receive(b"")
            elif data and number < len(channels):
                await channels[number].receive(data)
