"""The operations of Windows. This module can be imported on any system, so that tests and mypy can check it."""

from __future__ import annotations

import _thread
import os
import signal
import socket
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING, Final, override

from crdkit.system.base import SignalHandler, SocketAddress, System, handling

if TYPE_CHECKING:
    from asyncio import AbstractEventLoop

_SELECT_LIMIT: Final = 512


class Windows(System):
    """Windows. It cannot open a directory to flush it, and the standard library cannot measure its memory."""

    temporary_variable = "TMP"

    @override
    def new_event_loop(self) -> AbstractEventLoop:
        import asyncio  # noqa: PLC0415 (start-up time)

        return asyncio.SelectorEventLoop()  # The default loop lacks add_reader.

    @override
    def on_stop_signal(self, loop: AbstractEventLoop, callback: Callable[[], object]) -> None:
        # Ctrl-Break is how one process asks another to stop.
        for number in (signal.SIGINT, signal.SIGBREAK):  # type: ignore[attr-defined, unused-ignore]
            signal.signal(number, lambda *_: loop.call_soon_threadsafe(callback))

    @override
    def bind(self, sock: socket.socket, address: SocketAddress) -> None:
        # SO_REUSEADDR would let two servers bind one port.
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_EXCLUSIVEADDRUSE, 1)  # type: ignore[attr-defined, unused-ignore]
        sock.bind(address)

    @override
    def raise_descriptor_limit(self) -> float:
        return _SELECT_LIMIT

    @override
    def is_shared_directory(self, directory: Path) -> bool:
        return False  # crdkit's directories are in the user's profile, and modes mean nothing there.

    @override
    def export_command(self, name: str, value: object) -> str:
        """Return the command for PowerShell."""
        escaped = str(value).replace("'", "''")
        return f"$env:{name} = '{escaped}'"

    @override
    def default_search_path(self) -> str:
        return str(Path(os.environ["SYSTEMROOT"], "System32"))

    @override
    def program_suffixes(self) -> list[str]:
        return os.environ.get("PATHEXT", ".exe").lower().split(";")

    @override
    def narrow_pipe(self) -> tuple[int, int]:
        return os.pipe()

    @override
    @contextmanager
    def call_periodically(self, handler: SignalHandler, seconds: float) -> Iterator[None]:
        """Imitate SIGALRM with a thread. This does not end a call that blocks."""
        finished = threading.Event()

        def interrupt() -> None:
            while not finished.wait(seconds):
                _thread.interrupt_main(signal.SIGTERM)  # Windows itself never sends this signal.

        thread = threading.Thread(target=interrupt, daemon=True)
        with handling(signal.SIGTERM, handler):
            thread.start()
            try:
                yield
            finally:
                finished.set()
                thread.join()
