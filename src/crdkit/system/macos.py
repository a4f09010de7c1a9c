"""The operations that are specific to macOS."""

from contextlib import suppress
from typing import override

from crdkit.system.base import Endpoint
from crdkit.system.unix import Unix


class MacOS(Unix):
    """macOS. It does not enforce limits on memory, and its system libraries do not survive a fork."""

    max_rss_unit = 1

    @override
    def is_own_client(self, client: Endpoint, server: Endpoint) -> bool:
        """Look for the connection in each process of this user, since only root may list all sockets."""
        import psutil  # noqa: PLC0415 (every command imports this module)

        user = psutil.Process().uids().effective
        for process in psutil.process_iter():
            with suppress(psutil.NoSuchProcess, psutil.AccessDenied):  # It has ended, or is not ours to inspect.
                if process.uids().effective != user:
                    continue
                for found in process.net_connections("tcp"):
                    # Some clients, such as Java's, connect to an IPv4 address from an IPv6 socket.
                    ends = [(end[0].removeprefix("::ffff:"), end[1]) for end in (found.laddr, found.raddr) if end]
                    if ends == [client, server]:
                        return True
        return False
