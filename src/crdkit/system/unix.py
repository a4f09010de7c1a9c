"""The operations that are common to Linux, macOS and other Unix systems."""

# ruff: noqa: PLC0415 (every command imports this module, and uses little of it)
from __future__ import annotations

import math
import os
import shlex
import signal
import socket
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import TYPE_CHECKING, override

from crdkit.system import streams
from crdkit.system.base import SignalHandler, SocketAddress, System, handling

if TYPE_CHECKING:
    from asyncio import AbstractEventLoop


class Unix(System):
    """A system that follows POSIX."""

    is_unix = True
    max_rss_unit = 1024
    """The number of bytes in the unit of getrusage(2)."""

    @override
    def new_event_loop(self) -> AbstractEventLoop:
        import uvloop

        streams.reserve_standard_descriptors()
        loop: AbstractEventLoop = uvloop.new_event_loop()
        return loop

    @override
    def on_stop_signal(self, loop: AbstractEventLoop, callback: Callable[[], object]) -> None:
        for number in (signal.SIGINT, signal.SIGTERM):
            loop.add_signal_handler(number, callback)
        if signal.getsignal(signal.SIGHUP) != signal.SIG_IGN:  # as it is under nohup
            loop.add_signal_handler(signal.SIGHUP, callback)

    @override
    def bind(self, sock: socket.socket, address: SocketAddress) -> None:
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        sock.bind(address)

    @override
    def raise_descriptor_limit(self) -> float:
        import resource

        soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        if soft == resource.RLIM_INFINITY:
            return math.inf
        for limit in (65_536 if hard == resource.RLIM_INFINITY else hard, 10_240):  # macOS may allow only the latter
            if soft < limit:
                with suppress(OSError, ValueError):
                    resource.setrlimit(resource.RLIMIT_NOFILE, (limit, hard))
                    soft = limit
        return soft

    @override
    def sync_directory(self, directory: Path) -> None:
        descriptor = os.open(directory, os.O_RDONLY)
        try:
            os.fsync(descriptor)
        finally:
            os.close(descriptor)

    @override
    def is_shared_directory(self, directory: Path) -> bool:
        from crdkit.system import unix_permissions

        return unix_permissions.is_shared(directory)

    @override
    def export_command(self, name: str, value: object) -> str:
        return f"export {name}={shlex.quote(str(value))}"

    @override
    def default_search_path(self) -> str:
        return os.defpath

    @override
    def program_suffixes(self) -> list[str]:
        return [""]

    @override
    def narrow_pipe(self) -> tuple[int, int]:
        reading, writing = socket.socketpair()
        reading.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 2048)
        writing.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 2048)
        return reading.detach(), writing.detach()

    @override
    def peak_memory(self) -> int:
        import resource

        return resource.getrusage(resource.RUSAGE_SELF).ru_maxrss * self.max_rss_unit

    @override
    @contextmanager
    def call_periodically(self, handler: SignalHandler, seconds: float) -> Iterator[None]:
        with handling(signal.SIGALRM, handler):
            # A timer that is already running, such as pytest's, is paused.
            previous = signal.setitimer(signal.ITIMER_REAL, seconds, seconds)
            try:
                yield
            finally:
                signal.setitimer(signal.ITIMER_REAL, *previous)
