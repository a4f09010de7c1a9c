"""The messages between crdkit and its container runtime: JSON objects with open files, on Linux's packet sockets."""

import contextlib
import json
import socket
from array import array
from collections.abc import Sequence
from typing import Any, Final, NamedTuple

_MAX_BYTES: Final = 256 * 1024
_MAX_DESCRIPTORS: Final = 8


class Message(NamedTuple):
    """The ``fields`` of a message, and the file ``descriptors`` that came with it. The receiver must close those."""

    fields: dict[str, Any]
    descriptors: list[int]


def new_channel() -> tuple[socket.socket, socket.socket]:
    """Return the two ends of a new channel. Raises `OSError`."""
    return socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)


def send(channel: socket.socket, fields: dict[str, Any], descriptors: Sequence[int] = ()) -> None:
    """Send a message, with copies of some open files. Raises `OSError`."""
    socket.send_fds(channel, [json.dumps(fields).encode()], descriptors)


def send_error(channel: socket.socket, error: Exception) -> None:
    """Send the message of an error, unless the other end no longer waits for a response."""
    with contextlib.suppress(ConnectionError):
        send(channel, {"error": str(error)[:2000]})


def receive(channel: socket.socket) -> Message | None:
    """Return the next message, or None if the other end has been closed."""
    descriptors = array("i")
    space = socket.CMSG_SPACE(_MAX_DESCRIPTORS * descriptors.itemsize)
    flags = socket.MSG_CMSG_CLOEXEC  # type: ignore[attr-defined, unused-ignore]
    for _ in range(2):  # Linux reports a reset first, and then what the other end sent before it closed.
        try:
            data, attachments, _, _ = channel.recvmsg(_MAX_BYTES, space, flags)
        except ConnectionResetError:
            continue
        for _, _, content in attachments:
            descriptors.frombytes(content)
        return Message(json.loads(data), list(descriptors)) if data else None
    return None
