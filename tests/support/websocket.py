"""A WebSocket client that shows each frame, and can send a faulty handshake or frame."""

import base64
import socket
import ssl
from collections.abc import Mapping
from enum import IntEnum
from typing import NamedTuple, Self
from urllib.parse import urlsplit

from scripts.support.waiting import TIMEOUT

HANDSHAKE = {
    "Host": "x",
    "Connection": "Upgrade",
    "Upgrade": "websocket",
    "Origin": "https://example.com",
    "Sec-WebSocket-Version": "13",
    "Sec-WebSocket-Key": "AAAAAAAAAAAAAAAAAAAAAA==",
}
PROTOCOL = "Sec-WebSocket-Protocol"


class Opcode(IntEnum):
    CONTINUATION = 0
    TEXT = 1
    BINARY = 2
    CLOSE = 8
    PING = 9
    PONG = 10


class Frame(NamedTuple):
    opcode: int
    data: bytes = b""
    is_final: bool = True

    def encode(self) -> bytes:
        """Return the frame as a client sends it, with a mask of zeros."""
        size = len(self.data)
        if size < 126:
            length = bytes([0x80 | size])
        elif size < 2**16:
            length = b"\xfe" + size.to_bytes(2, "big")
        else:
            length = b"\xff" + size.to_bytes(8, "big")
        return bytes([(0x80 if self.is_final else 0) | self.opcode]) + length + bytes(4) + self.data


NORMAL_CLOSURE = Frame(Opcode.CLOSE, (1000).to_bytes(2, "big"))
PROTOCOL_ERROR = Frame(Opcode.CLOSE, (1002).to_bytes(2, "big"))


def token_protocol(token: str) -> str:
    """Return the subprotocol that carries a bearer token."""
    return "base64url.bearer.authorization.k8s.io." + base64.urlsafe_b64encode(token.encode()).decode().rstrip("=")


class WebSocketClient:
    """Sends a handshake, and has the response's ``status`` and ``headers``. A header that is None is left out."""

    def __init__(self, url: str, token: str | None, headers: Mapping[str, str | None] = {}) -> None:
        parts = urlsplit(url)
        self.socket = socket.create_connection((parts.hostname, parts.port), timeout=TIMEOUT)
        if parts.scheme == "https":
            self.socket = ssl._create_unverified_context().wrap_socket(self.socket)
        self.file = self.socket.makefile("rb")
        fields = {**HANDSHAKE, "Authorization": token and f"Bearer {token}", **headers}
        lines = [f"{name}: {value}" for name, value in fields.items() if value is not None]
        self.socket.sendall("\r\n".join([f"GET {parts.path}?{parts.query} HTTP/1.1", *lines, "", ""]).encode())
        self.status = int(self.file.readline().split()[1])
        self.headers = {}
        while line := self.file.readline().strip():
            name, _, value = line.decode().partition(": ")
            self.headers[name.lower()] = value

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exc_info: object) -> None:
        self.file.close()
        self.socket.close()

    @property
    def protocol(self) -> str | None:
        """The subprotocol that the server has chosen."""
        return self.headers.get(PROTOCOL.lower())

    def body(self) -> bytes:
        """Return the body of a response that rejects the handshake."""
        return self.file.read(int(self.headers.get("content-length", -1)))

    def send(self, *frames: Frame) -> None:
        self.socket.sendall(b"".join(frame.encode() for frame in frames))

    def receive(self) -> Frame | None:
        """Return the next frame, or None if the server has closed the connection."""
        head = self.file.read(2)
        if not head:
            return None
        size = head[1]
        if size >= 126:
            size = int.from_bytes(self.file.read(2 if size == 126 else 8), "big")
        return Frame(head[0] & 0x0F, self.file.read(size), bool(head[0] & 0x80))

    def receive_until_close(self) -> list[Frame]:
        """Return the frames before the server's close frame, which must be that of a normal closure."""
        frames = []
        while (frame := self.receive()) != NORMAL_CLOSURE:
            assert frame is not None, frames
            frames.append(frame)
        return frames
