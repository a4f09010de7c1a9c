"""Briefly delays a storage operation, such as a commit, so that concurrent requests can join the same batch."""

import asyncio
from collections.abc import Callable, Sized
from time import monotonic
from typing import Final

QUIET_ITERATIONS: Final = 4
MAX_SECONDS: Final = 0.01


def call_when_gathered(queue: Sized, callback: Callable[[], object]) -> None:
    """Wait for concurrent requests to add their work to ``queue``, then call ``callback`` to process the batch.

    The wait happens in the background. It ends when the queue has not grown for a few event loop iterations, or
    after `MAX_SECONDS`.
    """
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
