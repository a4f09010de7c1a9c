"""The channel subprotocols of WebSocket, in which each message begins with the number of a channel (KEP-4006)."""

import base64
import binascii
from collections.abc import Sequence
from functools import partial
from typing import Final

from crdkit.apiserver.endpoints.websocket import WebSocket
from crdkit.simulation.streaming.channels import Channel

V1: Final = ("", "channel.k8s.io", "base64.channel.k8s.io")
V4: Final = ("v4.channel.k8s.io", "v4.base64.channel.k8s.io")
"""The subprotocols that send the outcome of a command as a Status."""
V5: Final = "v5.channel.k8s.io"
"""The subprotocol in which a client can also close a channel."""

_CLOSE_CHANNEL: Final = 255
_BASE64_GROUP: Final = 4


def open_channels(socket: WebSocket, count: int) -> list[Channel]:
    """Return the channels with the numbers below ``count``."""

    async def send_data(number: int, data: bytes) -> None:
        if data:  # These subprotocols have no message for the end of the server's data.
            await send(socket, number, data)

    return [Channel(partial(send_data, number)) for number in range(count)]


async def send(socket: WebSocket, number: int, data: bytes) -> None:
    """Send one message on a channel. Raises `ConnectionError`."""
    if _is_base64(socket):
        await socket.send([chr(ord("0") + number) + base64.b64encode(data).decode()])
    else:
        await socket.write(bytes([number]) + data)


async def dispatch(socket: WebSocket, channels: Sequence[Channel]) -> None:
    """Pass the client's messages to their channels, until it closes the connection. Invalid messages are dropped."""
    first_number = ord("0") if _is_base64(socket) else 0
    number = 0
    undecoded = b""
    while fragment := await socket.receive():
        data = fragment.data
        if fragment.is_first:
            number = data[0] - first_number
            data = data[1:]
            undecoded = b""
        if _is_base64(socket):
            data, undecoded = _decode(undecoded + data)
        if not data:
            continue
        if socket.protocol == V5 and number == _CLOSE_CHANNEL and data[0] < len(channels):
            await channels[data[0]].receive(b"")
        elif 0 <= number < len(channels):
            await channels[number].receive(data)


def _is_base64(socket: WebSocket) -> bool:
    return "base64" in socket.protocol


def _decode(text: bytes) -> tuple[bytes, bytes]:
    """Return the decoded groups of a piece of base64, and the incomplete group at its end."""
    end = len(text) - len(text) % _BASE64_GROUP
    try:
        return base64.b64decode(text[:end], validate=True), text[end:]
    except binascii.Error:
        return b"", b""
