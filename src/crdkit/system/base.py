"""`System`, the interface that the module of each operating system implements."""

from __future__ import annotations

import os
import signal
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from pathlib import Path
from types import FrameType
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from asyncio import AbstractEventLoop
    from socket import socket

type SignalHandler = Callable[[int, FrameType | None], None]
type Endpoint = tuple[str, int]
type SocketAddress = tuple[Any, ...]


class System(ABC):
    """An operating system. A method that is not abstract does what suits a system without the feature."""

    is_unix = False
    """Whether there are signals, sessions and file locks, which envtest, explore and programs in pods need."""
    has_namespaces = False
    """Whether programs can have mounts and a network of their own, if the machine's settings allow that."""
    is_fork_safe = False
    """Whether a process without threads can fork, and go on using the system's libraries."""
    temporary_variable = "TMPDIR"
    """The environment variable from which a Go program takes its temporary directory."""

    # Servers

    @abstractmethod
    def new_event_loop(self) -> AbstractEventLoop:
        """Return an event loop that can run a server."""

    @abstractmethod
    def on_stop_signal(self, loop: AbstractEventLoop, callback: Callable[[], object]) -> None:
        """Have the event loop call a function when Ctrl-C or another process asks this one to stop."""

    @abstractmethod
    def bind(self, sock: socket, address: SocketAddress) -> None:
        """Bind a TCP socket, even to a port that a server has just closed. Raises `OSError` if one listens there."""

    @abstractmethod
    def raise_descriptor_limit(self) -> float:
        """Allow this process as many open sockets and files as possible, and return that number or infinity."""

    def is_send_queue_empty(self, sock: socket) -> bool:
        """Return whether the peer has acknowledged all data written to a socket; False if that is unknown."""
        return False

    def drop_incoming_packets(self, sock: socket) -> None:  # noqa: B027
        """Keep the kernel from acknowledging anything that a TCP socket receives, if that is possible."""

    def is_own_client(self, client: Endpoint, server: Endpoint) -> bool:
        """Return whether an open TCP connection on IPv4's loopback comes from this user, or from an administrator.

        Only a system that shows the command lines of processes to other users needs to check that.
        """
        return True

    def tune_malloc(self) -> None:  # noqa: B027
        """Reduce the memory use of a server. Call this before starting threads. Repeated calls are harmless."""

    # Files

    def sync_directory(self, directory: Path) -> None:  # noqa: B027
        """Flush a directory's entries to disk. Raises `OSError`."""

    @abstractmethod
    def is_shared_directory(self, directory: Path) -> bool:
        """Return whether another user could write in a directory, or put another one in its place."""

    # Other programs

    @abstractmethod
    def export_command(self, name: str, value: object) -> str:
        """Return the command with which the user sets an environment variable in the system's shell."""

    @abstractmethod
    def default_search_path(self) -> str:
        """Return a value for ``PATH`` that has only the system's own programs."""

    @abstractmethod
    def program_suffixes(self) -> list[str]:
        """Return the suffixes that turn the name of a program into that of its file."""

    @abstractmethod
    def narrow_pipe(self) -> tuple[int, int]:
        """Return the descriptors for reading and writing a channel that buffers about 4 KiB."""

    def can_set_sysctls(self) -> bool:
        """Return whether a program may set the kernel parameters of its own network namespace."""
        return False

    # Limits

    def available_cores(self) -> int:
        """Return the number of CPUs that this process may use."""
        return os.cpu_count() or 1

    def peak_memory(self) -> int:
        """Return the largest number of bytes that this process has had in memory, or 0 if that is unknown."""
        return 0

    def limit_own_memory(self, max_bytes: int) -> None:  # noqa: B027
        """Make allocations beyond a total fail, unless this process already has a limit."""

    def limit_process(self, pid: int, *, memory_bytes: int, file_bytes: int, cpu_seconds: int) -> None:  # noqa: B027
        """Bound the memory, the size of each file and the CPU time of another process, if it is still running."""

    @abstractmethod
    def call_periodically(self, handler: SignalHandler, seconds: float) -> AbstractContextManager[None]:
        """Return a context in which the main thread is interrupted at intervals, to call a signal handler."""


@contextmanager
def handling(number: int, handler: SignalHandler) -> Iterator[None]:
    """Install the handler of a signal until the end of a ``with`` block."""
    previous = signal.signal(number, handler)
    try:
        yield
    finally:
        signal.signal(number, previous)
