"""Worker threads for CPU-bound work that would otherwise block the event loop.

Threads share the GIL, so they add fairness, not throughput. They do not help with one long C call that holds the GIL,
such as an `re` match: bound the input of such a call instead.
"""

import asyncio
import inspect
from bisect import bisect_left
from collections.abc import Callable, Coroutine, Generator, Hashable
from concurrent.futures import ThreadPoolExecutor
from contextvars import copy_context
from functools import cache, partial
from typing import Any, Final
from weakref import WeakValueDictionary

SMALL_YAML: Final = 4 * 1024
SMALL_JSON: Final = 128 * 1024
"""The number of bytes that can be decoded or encoded in about 10 ms."""

WORKERS: Final = 8
_SIZE_CLASSES: Final = (16 << 10, 64 << 10, 256 << 10, 1 << 20)
_SIZE_CLASS_WORKERS: Final = (8, 8, 4, 2, 2)
_queues: Final[WeakValueDictionary[Hashable, asyncio.Lock]] = WeakValueDictionary()


class BudgetExceeded(Exception):
    """Raised to abandon a computation that turns out to be too expensive to finish on the event loop.

    It has had no side effects, and the caller should run it again in a worker thread.
    """


def is_large(data: bytes) -> bool:
    """Return whether a JSON document is too large to process on the event loop."""
    return len(data) > SMALL_JSON


async def run_in_thread[**P, T](function: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs) -> T:
    """Call a function in a worker thread. Use this for work that may take more than about 20 ms."""
    return await _run(_pool("worker", WORKERS), partial(function, *args, **kwargs))


async def run_in_thread_if[**P, T](large: bool, function: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs) -> T:
    """Call a function in a worker thread if ``large`` is true, and directly otherwise."""
    return await run_in_thread(function, *args, **kwargs) if large else function(*args, **kwargs)


async def run_by_size[**P, T](
    queue: Hashable, size: int, function: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs
) -> T:
    """Call a function in a worker thread that is chosen by ``size``, the number of bytes it will process.

    Each range of sizes has its own threads, so small inputs never wait for large ones. Within a range, calls with
    the same ``queue``, such as the writes of one resource, run one at a time. That limits memory use, and leaves
    threads free for other queues.
    """
    if not has_event_loop():
        return function(*args, **kwargs)
    size_class = bisect_left(_SIZE_CLASSES, size)
    async with _queues.setdefault((asyncio.get_running_loop(), size_class, queue), asyncio.Lock()):
        pool = _pool(f"size-{size_class}", _SIZE_CLASS_WORKERS[size_class])
        return await _run(pool, partial(function, *args, **kwargs))


async def run_coroutine_in_thread[T](coroutine: Coroutine[Any, Any, T]) -> T:
    """Run a CPU-bound coroutine in worker threads and return its result.

    The threads have no event loop, so the coroutine may wait for I/O only through `run_on_event_loop`. Raises
    `RuntimeError` if it waits for anything else.
    """
    if not has_event_loop():
        return await coroutine
    task = None
    try:
        while isinstance(outcome := await run_in_thread(_resume, coroutine, task), _LoopCall):
            task = asyncio.create_task(outcome.call())
            await asyncio.gather(task, return_exceptions=True)  # A failure is raised inside the coroutine.
    except asyncio.CancelledError:
        if inspect.getcoroutinestate(coroutine) == inspect.CORO_CREATED:
            coroutine.close()
        raise
    return outcome


async def run_on_event_loop[T](call: Callable[[], Coroutine[Any, Any, T]]) -> T:
    """Await ``call()``, which needs the event loop, even if the caller was started by `run_coroutine_in_thread`.

    The worker thread is free in the meantime, so a slow webhook does not hold up other work.
    """
    return await (call() if has_event_loop() else _LoopCall(call))


class _LoopCall[T]:
    """An awaitable that suspends a coroutine in a worker thread until the event loop has run ``call`` for it."""

    def __init__(self, call: Callable[[], Coroutine[Any, Any, T]]) -> None:
        self.call = call

    def __await__(self) -> Generator[_LoopCall[T], asyncio.Task[T], T]:
        finished = yield self
        return finished.result()


def _resume[T](coroutine: Coroutine[Any, Any, T], finished: asyncio.Task[Any] | None) -> T | _LoopCall[Any]:
    """Run a coroutine until it returns a result or requests a call on the event loop, and return either.

    ``finished`` is the task that ran the previous such call, or None at the start.
    """
    try:
        request = coroutine.send(finished)
    except StopIteration as stop:
        result: T = stop.value
        return result
    if isinstance(request, _LoopCall):
        return request
    coroutine.close()
    raise RuntimeError(f"{coroutine} suspended outside the event loop")


@cache
def _pool(name: str, workers: int) -> ThreadPoolExecutor:
    return ThreadPoolExecutor(workers, thread_name_prefix=f"crdkit-{name}")


def has_event_loop() -> bool:
    """Return whether an event loop is running in this thread."""
    try:
        asyncio.get_running_loop()
    except RuntimeError:
        return False
    return True


async def _run[T](pool: ThreadPoolExecutor, call: Callable[[], T]) -> T:
    if not has_event_loop():  # already in a worker thread
        return call()
    return await asyncio.get_running_loop().run_in_executor(pool, copy_context().run, call)


def run_sync[T](coroutine: Coroutine[Any, Any, T]) -> T:
    """Run a coroutine without an event loop and return its result. Raises `RuntimeError` if it waits for anything."""
    if not isinstance(outcome := _resume(coroutine, None), _LoopCall):
        return outcome
    coroutine.close()
    raise RuntimeError(f"{coroutine} needs an event loop")
