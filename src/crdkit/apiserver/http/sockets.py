"""The listening socket of a server, and the number of connections that it may have."""

import socket
from typing import Final

from crdkit.system import SYSTEM

MAX_CONNECTIONS: Final = 16_384
RESERVED_DESCRIPTORS: Final = 128
"""File descriptors kept free for storage, webhooks and imports."""


def bind(host: str, port: int) -> socket.socket:
    """Return a TCP socket bound to the first address of ``host``. Raises `OSError`."""
    name = host.encode() if host.isascii() else host  # bytes avoid importing the IDNA codec
    addresses = socket.getaddrinfo(name or None, port, type=socket.SOCK_STREAM, flags=socket.AI_PASSIVE)
    family, kind, protocol, _, address = addresses[0]
    sock = socket.socket(family, kind, protocol)
    try:
        SYSTEM.bind(sock, address)
    except OSError:
        sock.close()
        raise
    return sock


def max_connections() -> int:
    """Return how many connections the server can keep open, after trying to increase its file descriptor limit."""
    limit = int(min(SYSTEM.raise_descriptor_limit(), MAX_CONNECTIONS + RESERVED_DESCRIPTORS))
    return max(limit - RESERVED_DESCRIPTORS, limit // 2)
