"""The operations that are specific to macOS."""

import errno
import socket
from contextlib import suppress
from typing import override

from crdkit.system.base import Endpoint, SocketAddress
from crdkit.system.unix import Unix


class MacOS(Unix):
    """macOS. It does not enforce limits on memory, and its system libraries do not survive a fork."""

    max_rss_unit = 1

    @override
    def bind(self, sock: socket.socket, address: SocketAddress) -> None:
        """Use SO_REUSEADDR only if closed connections are all that holds the port.

        With that option, only a listener on the very same address is a conflict. A server on 127.0.0.1 would take the
        traffic of a local cluster that listens on all addresses. See in_pcbbind in XNU's bsd/netinet/in_pcb.c.
        """
        try:
            sock.bind(address)
        except OSError as error:
            if error.errno != errno.EADDRINUSE:
                raise
            wildcard, loopback = ("::", "::1") if sock.family == socket.AF_INET6 else ("0.0.0.0", "127.0.0.1")  # noqa: S104
            with socket.socket(sock.family) as probe:
                super().bind(probe, (loopback if address[0] == wildcard else wildcard, address[1]))
            super().bind(sock, address)

    @override
    def is_own_client(self, client: Endpoint, server: Endpoint) -> bool:
        """Look for the connection in each process of this user, since only root may list all sockets."""
        import psutil  # noqa: PLC0415 (every command imports this module)

        from crdkit.system.processes import INSPECTION_ERRORS  # noqa: PLC0415

        user = psutil.Process().uids().effective
        for process in psutil.process_iter():
            with suppress(*INSPECTION_ERRORS):
                if process.uids().effective != user:
                    continue
                for found in process.net_connections("tcp"):
                    # Some clients, such as Java's, connect to an IPv4 address from an IPv6 socket.
                    ends = [(end[0].removeprefix("::ffff:"), end[1]) for end in (found.laddr, found.raddr) if end]
                    if ends == [client, server]:
                        return True
        return False
