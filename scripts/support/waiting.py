"""Poll for a condition instead of sleeping for a fixed time."""

import asyncio
import inspect
import time
from collections.abc import Callable
from typing import Any

TIMEOUT = 60.0
POLL_INTERVAL = 0.005
BUSY_POLL_SECONDS = 0.05


def wait_until(condition: Callable[[], Any], *, seconds: float = TIMEOUT) -> Any:
    """Call ``condition`` until it returns a true value, and return that value. Fail after ``seconds``."""
    start = time.monotonic()
    while not (result := condition()):
        elapsed = time.monotonic() - start
        assert elapsed < seconds, f"condition not met within {seconds} s"
        time.sleep(max(POLL_INTERVAL, min(elapsed / 20, 0.1)))  # Leave the CPU to whatever is slow.
    return result


async def eventually(condition: Callable[[], Any], *, seconds: float = TIMEOUT, interval: float = POLL_INTERVAL) -> Any:
    """Wait like `wait_until`, but let other tasks run. ``condition`` may be a coroutine function."""
    start = time.monotonic()
    async with asyncio.timeout(seconds):
        while True:
            result = condition()
            if inspect.iscoroutine(result):
                result = await result
            if result:
                return result
            # Most conditions need only a few iterations of the event loop.
            await asyncio.sleep(0 if time.monotonic() - start < BUSY_POLL_SECONDS else interval)
