"""Socket operations that differ between platforms."""

from __future__ import annotations

import contextlib
import socket
import sys
from typing import Final

MAX_CONNECTIONS: Final = 16_384
RESERVED_DESCRIPTORS: Final = 128
"""File descriptors kept free for storage, webhooks and imports."""
WINDOWS_SELECT_LIMIT: Final = 512


def bind(host: str, port: int) -> socket.socket:
    """Return a TCP socket bound to the first address of ``host``. Raises `OSError`."""
    name = host.encode() if host.isascii() else host  # bytes avoid importing the IDNA codec
    addresses = socket.getaddrinfo(name or None, port, type=socket.SOCK_STREAM, flags=socket.AI_PASSIVE)
    family, kind, protocol, _, address = addresses[0]
    sock = socket.socket(family, kind, protocol)
    try:
        if sys.platform == "win32":  # where SO_REUSEADDR would let two servers bind one port
            sock.setsockopt(socket.SOL_SOCKET, socket.SO_EXCLUSIVEADDRUSE, 1)
        else:
            sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        sock.bind(address)
    except OSError:
        sock.close()
        raise
    return sock


def max_connections() -> int:
    """Return how many connections the server can keep open, after trying to increase its file descriptor limit."""
    if sys.platform == "win32":
        return WINDOWS_SELECT_LIMIT - RESERVED_DESCRIPTORS
    import resource  # noqa: PLC0415 (Unix only)

    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    if soft == resource.RLIM_INFINITY:
        return MAX_CONNECTIONS
    for limit in (65_536 if hard == resource.RLIM_INFINITY else hard, 10_240):  # macOS may allow only the latter
        if soft < limit:
            with contextlib.suppress(OSError, ValueError):
                resource.setrlimit(resource.RLIMIT_NOFILE, (limit, hard))
                soft = limit
    return min(max(soft - RESERVED_DESCRIPTORS, soft // 2), MAX_CONNECTIONS)


def is_send_queue_empty(sock: socket.socket) -> bool:
    """Return whether the peer has acknowledged all data written to a socket; False if that is unknown."""
    if sys.platform != "linux" or sock.fileno() < 0:
        return False
    import fcntl  # noqa: PLC0415 (Unix only)
    import termios  # noqa: PLC0415

    return not any(fcntl.ioctl(sock.fileno(), termios.TIOCOUTQ, bytes(4)))
