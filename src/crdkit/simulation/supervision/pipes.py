"""Reads and writes file descriptors on the event loop. uvloop's own pipe transports would close them twice."""

import asyncio
import errno
import os
from collections.abc import Callable
from typing import Any, Final

_CHUNK_BYTES: Final = 64 * 1024


async def wait_until_readable(descriptor: int, until: asyncio.Future[Any] | None = None) -> None:
    """Wait until a descriptor has data or has reached its end, or until the future ``until`` is done."""
    loop = asyncio.get_running_loop()
    await _wait(descriptor, loop.add_reader, loop.remove_reader, until)


async def read(descriptor: int, until: asyncio.Future[Any] | None = None) -> bytes:
    """Return the next bytes of a non-blocking pipe or terminal, or empty bytes at its end.

    It also ends when it is empty and the future ``until`` is done, since a background process may keep it open.
    """
    while True:
        await wait_until_readable(descriptor, until)
        try:
            return os.read(descriptor, _CHUNK_BYTES)
        except BlockingIOError:
            if until is not None and until.done():
                return b""
        except OSError as error:
            if error.errno == errno.EIO:  # the end of a terminal
                return b""
            raise


async def write(descriptor: int, data: bytes) -> None:
    """Write all of some bytes to a non-blocking pipe or terminal. Raises `OSError` if nobody reads it any more."""
    loop = asyncio.get_running_loop()
    while data:
        try:
            data = data[os.write(descriptor, data) :]
        except BlockingIOError:
            await _wait(descriptor, loop.add_writer, loop.remove_writer, None)


async def _wait(
    descriptor: int,
    register: Callable[[int, Callable[[], None]], None],
    unregister: Callable[[int], object],
    until: asyncio.Future[Any] | None,
) -> None:
    is_due = asyncio.Event()

    def wake(_: object = None) -> None:
        is_due.set()

    register(descriptor, wake)
    if until is not None:
        until.add_done_callback(wake)
    try:
        await is_due.wait()
    finally:
        unregister(descriptor)
        if until is not None:
            until.remove_done_callback(wake)
