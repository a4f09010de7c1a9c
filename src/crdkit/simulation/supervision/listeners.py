"""Finds the addresses on which a network namespace accepts TCP connections, without connecting. See proc_net(5)."""

import socket
import sys
from contextlib import suppress
from pathlib import Path
from typing import Final

_TCP_LISTEN: Final = "0A"


def listening_addresses(pid: int) -> set[tuple[str, int]]:
    """Return the addresses and ports of the listeners in the network of a process."""
    addresses: set[tuple[str, int]] = set()
    for table, family in (("tcp", socket.AF_INET), ("tcp6", socket.AF_INET6)):
        with suppress(OSError):  # The process has exited, or the system has no IPv6.
            rows = [line.split() for line in Path(f"/proc/{pid}/net/{table}").read_text().splitlines()]
            addresses.update(_parse_address(row[1], family) for row in rows if row[3] == _TCP_LISTEN)
    return addresses


def _parse_address(field: str, family: socket.AddressFamily) -> tuple[str, int]:
    """Parse an address and port in hexadecimal, where the address is a series of 32-bit words."""
    address, _, port = field.partition(":")
    words = [int(address[start : start + 8], 16) for start in range(0, len(address), 8)]
    return socket.inet_ntop(family, b"".join(word.to_bytes(4, sys.byteorder) for word in words)), int(port, 16)
