"""Ends a computation at a time limit, at a memory limit or at Ctrl-C, even if it never checks for them.

This uses signal handlers, which Python runs only in the main thread. In other threads, nothing is interrupted.
"""

import asyncio
import inspect
import signal
import threading
import time
from collections.abc import Coroutine, Iterator
from contextlib import contextmanager
from types import FrameType
from typing import Any, Final

from crdkit.apimachinery.meta.offload import has_event_loop
from crdkit.system import SYSTEM
from crdkit.system.base import handling

TIME_LIMIT_SECONDS: Final = 300.0
MEMORY_LIMIT_BYTES: Final = 1 << 30
_CHECK_SECONDS: Final = 0.1


class LimitReached(asyncio.CancelledError):
    """A limit has ended a computation. As with any cancellation, ``except Exception`` does not catch this."""


class OutOfTime(LimitReached):
    """The time limit has passed."""


class OutOfMemory(LimitReached):
    """The process has grown by more than `MEMORY_LIMIT_BYTES`."""


@contextmanager
def enforce(deadline: float) -> Iterator[None]:
    """Raise `LimitReached` wherever the ``with`` block is, if it uses too much memory or is still running at a time.

    ``deadline`` is in the seconds of `time.monotonic`. The exception is raised again and again until the block ends.
    Under an event loop, it is raised in the task that is running, so a task that waits needs a timeout of its own.
    """
    max_memory = SYSTEM.peak_memory() + MEMORY_LIMIT_BYTES
    is_asynchronous = has_event_loop()
    is_active = False

    def check(_number: int, frame: FrameType | None) -> None:
        # An exception must not break the event loop, or the code that starts and stops the timer.
        if not is_active or _module(frame) in (__name__, "contextlib") or (is_asynchronous and not _is_in_task(frame)):
            return
        if SYSTEM.peak_memory() > max_memory:
            raise OutOfMemory(f"the memory limit of {MEMORY_LIMIT_BYTES >> 20} MiB")
        if time.monotonic() > deadline:
            raise OutOfTime("the time limit")

    if threading.current_thread() is not threading.main_thread():
        yield
        return
    with SYSTEM.call_periodically(check, _CHECK_SECONDS):
        is_active = True
        try:
            yield
        finally:
            is_active = False


def _module(frame: FrameType | None) -> str:
    return str(frame.f_globals.get("__name__")) if frame else ""


def _is_in_task(frame: FrameType | None) -> bool:
    """Return whether an exception in a stack frame would reach a coroutine without passing through asyncio's code."""
    while frame and not _module(frame).startswith("asyncio."):
        if frame.f_code.co_flags & inspect.CO_COROUTINE:
            return True
        frame = frame.f_back
    return False


def run_interruptibly[Result](coroutine: Coroutine[Any, Any, Result]) -> Result:
    """Run a coroutine in a new event loop, and raise `KeyboardInterrupt` at the first Ctrl-C.

    `asyncio.run` only cancels the coroutine when it next waits, which one that computes may never do.
    """
    is_interrupted = False

    def interrupt(_number: int, frame: FrameType | None) -> None:
        nonlocal is_interrupted
        is_interrupted = True
        loop.set_exception_handler(_report_unless_cancelled_meanwhile)
        for task in asyncio.all_tasks(loop):
            task.cancel()
        loop.call_soon_threadsafe(lambda: None)  # This wakes the loop.
        if _is_in_task(frame):
            raise asyncio.CancelledError

    # With a factory, the runner leaves the thread's current event loop alone.
    with asyncio.Runner(loop_factory=asyncio.new_event_loop) as runner:
        is_main_thread = threading.current_thread() is threading.main_thread()
        if not is_main_thread or signal.getsignal(signal.SIGINT) is not signal.default_int_handler:
            return runner.run(coroutine)
        loop = runner.get_loop()
        main = loop.create_task(coroutine)
        try:
            with handling(signal.SIGINT, interrupt):
                return loop.run_until_complete(main)
        finally:
            if is_interrupted:
                raise KeyboardInterrupt


def _report_unless_cancelled_meanwhile(loop: asyncio.AbstractEventLoop, context: dict[str, Any]) -> None:
    """Report an error in a callback, unless Ctrl-C has cancelled a future just before the callback completed it."""
    if not isinstance(context.get("exception"), asyncio.InvalidStateError):
        loop.default_exception_handler(context)
