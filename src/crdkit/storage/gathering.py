"""Delays work until the requests that have already arrived can share it, without adding latency to an idle server."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Sized
from time import monotonic
from typing import Final

QUIET_ITERATIONS: Final = 4
MAX_SECONDS: Final = 0.01


def call_when_gathered(queue: Sized, callback: Callable[[], object]) -> None:
    """Call ``callback`` once ``queue`` has not grown for a few event loop iterations, or after `MAX_SECONDS`."""
    loop = asyncio.get_running_loop()
    loop.call_soon(_check, loop, queue, callback, monotonic() + MAX_SECONDS, len(queue), 0)


def _check(
    loop: asyncio.AbstractEventLoop,
    queue: Sized,
    callback: Callable[[], object],
    deadline: float,
    size: int,
    quiet: int,
) -> None:
    quiet = quiet + 1 if len(queue) == size else 1
    if quiet < QUIET_ITERATIONS and monotonic() < deadline:
        loop.call_soon(_check, loop, queue, callback, deadline, len(queue), quiet)
    else:
        callback()
