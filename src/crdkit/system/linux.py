"""The operations that are specific to Linux."""

# ruff: noqa: PLC0415 (every command imports this module, and uses little of it)
import os
import socket
import sys
from contextlib import suppress
from pathlib import Path
from typing import Final, override

from crdkit.system.base import Endpoint
from crdkit.system.unix import Unix

assert sys.platform == "linux"

_MMAP_THRESHOLD_BYTES: Final = 320 * 1024
_TRIM_THRESHOLD_BYTES: Final = 2 * 1024 * 1024
"""malloc thresholds. Both exceed the 256 KiB that a TLS read allocates, which saves three system calls per read."""

_IP_MINTTL: Final = 21
_IPV6_MINHOPCOUNT: Final = 73
_SOCKET_TABLES: Final = {Path("/proc/net/tcp"): b"", Path("/proc/net/tcp6"): bytes(10) + b"\xff\xff"}
"""The prefix of an IPv4 address in each table. Some clients, such as Java's, connect to one from an IPv6 socket."""

# Parameters of mallopt(3).
_M_TRIM_THRESHOLD: Final = -1
_M_MMAP_THRESHOLD: Final = -3
_M_ARENA_MAX: Final = -8


class Linux(Unix):
    """Linux, including WSL."""

    has_namespaces = True
    is_fork_safe = True

    @override
    def is_send_queue_empty(self, sock: socket.socket) -> bool:
        import fcntl
        import termios

        return sock.fileno() >= 0 and not any(fcntl.ioctl(sock.fileno(), termios.TIOCOUTQ, bytes(4)))

    @override
    def drop_incoming_packets(self, sock: socket.socket) -> None:
        """Accept only packets with the highest time to live, which no client sends. See RFC 5082."""
        import struct

        with suppress(OSError):  # An emulated kernel may lack these options.
            sock.setsockopt(socket.IPPROTO_IP, _IP_MINTTL, 255)
            if sock.family == socket.AF_INET6:
                sock.setsockopt(socket.IPPROTO_IPV6, _IPV6_MINHOPCOUNT, 255)
            # Closing has to send a reset, since an orderly close would wait for acknowledgements.
            sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))

    @override
    def is_own_client(self, client: Endpoint, server: Endpoint) -> bool:
        """Ask the kernel's table of sockets, which also has those of a confined browser, and of a relay as in WSL."""
        for table, prefix in _SOCKET_TABLES.items():
            if not table.exists():  # The kernel has no IPv6.
                continue
            wanted = _in_socket_table(client, prefix), _in_socket_table(server, prefix)
            for line in table.read_text(encoding="ascii").splitlines()[1:]:
                _, local, remote, _, _, _, _, user, _, inode, *_ = line.split()
                # A socket that has been closed has no inode, and seems to belong to root.
                if (local, remote) == wanted and int(inode):
                    return int(user) in (os.geteuid(), 0)
        return False

    @override
    def tune_malloc(self) -> None:
        """Make glibc's malloc share one pool among threads, and return large freed blocks to the kernel."""
        import ctypes

        mallopt = getattr(ctypes.CDLL(None), "mallopt", None)
        if mallopt is not None:
            mallopt(_M_MMAP_THRESHOLD, _MMAP_THRESHOLD_BYTES)
            mallopt(_M_TRIM_THRESHOLD, _TRIM_THRESHOLD_BYTES)
            mallopt(_M_ARENA_MAX, 1)

    @override
    def can_set_sysctls(self) -> bool:
        return not os.statvfs("/proc/sys").f_flag & os.ST_RDONLY

    @override
    def available_cores(self) -> int:
        return len(os.sched_getaffinity(0))

    @override
    def limit_own_memory(self, max_bytes: int) -> None:
        import resource

        soft, hard = resource.getrlimit(resource.RLIMIT_DATA)
        if soft == resource.RLIM_INFINITY:
            resource.setrlimit(resource.RLIMIT_DATA, (max_bytes, hard))

    @override
    def limit_process(self, pid: int, *, memory_bytes: int, file_bytes: int, cpu_seconds: int) -> None:
        import resource

        limits = {
            resource.RLIMIT_DATA: memory_bytes,
            resource.RLIMIT_FSIZE: file_bytes,
            resource.RLIMIT_CPU: cpu_seconds,
        }
        for kind, limit in limits.items():
            with suppress(ProcessLookupError, PermissionError):  # The process has ended, or has a lower limit.
                resource.prlimit(pid, kind, (limit, limit))


def _in_socket_table(endpoint: Endpoint, prefix: bytes) -> str:
    """Return an IPv4 address behind a prefix, and a port, as ``/proc/net/tcp`` and ``tcp6`` write them."""
    host, port = endpoint
    words = memoryview(prefix + socket.inet_aton(host)).cast("I")
    return "".join(f"{word:08X}" for word in words) + f":{port:04X}"
