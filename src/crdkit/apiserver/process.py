"""Runs a server as the main job of a process, which includes handling signals and tuning memory management."""

import asyncio
import gc
import sys
from collections.abc import Callable, Coroutine
from contextlib import AbstractAsyncContextManager, nullcontext, suppress
from typing import Any, Final

from crdkit.apiserver.run import Address, Server
from crdkit.apiserver.settings import Settings
from crdkit.apiserver.warmup import warm_up
from crdkit.system import SYSTEM

type Job[T] = Callable[[Server, Address], Coroutine[Any, Any, T]]
Extension = Callable[[Server, Address], AbstractAsyncContextManager[None]]
"""Runs beside a server: the context is entered once the server has started, and left before it stops."""

_GC_THRESHOLDS: Final = (10_000, 5, 200)
"""A collection pauses every request, so full collections are made rare."""
SWITCH_INTERVAL: Final = 0.0005
"""Seconds that a worker thread keeps the GIL while the event loop waits for it. Each request waits several times."""


def run(settings: Settings, on_ready: Callable[[Address], object], extension: Extension | None = None) -> None:
    """Serve until SIGTERM, SIGINT or SIGHUP, calling ``on_ready`` once clients can connect.

    Raises `OSError` or `StorageError` if the server cannot start.
    """

    async def serve_until_cancelled(server: Server, address: Address) -> None:
        async with extension(server, address) if extension else nullcontext():
            on_ready(address)
            await asyncio.Future()

    run_job(settings, serve_until_cancelled)


def run_job[T](settings: Settings, job: Job[T]) -> T | None:
    """Serve while ``job`` runs, and return its result, or None if a signal cancelled it.

    Raises `OSError` or `StorageError` if the server cannot start.
    """
    SYSTEM.tune_malloc()
    sys.setswitchinterval(SWITCH_INTERVAL)
    with asyncio.Runner(loop_factory=SYSTEM.new_event_loop) as runner:
        return runner.run(_serve(settings, job))


async def _serve[T](settings: Settings, job: Job[T]) -> T | None:
    stop = asyncio.Event()
    SYSTEM.on_stop_signal(asyncio.get_running_loop(), stop.set)
    server = Server(settings)
    address = await server.start()
    tuning = asyncio.create_task(_warm_up_and_tune_gc(settings), name="warm-up")
    # A task of its own, so that a signal also interrupts a job that is slow to start.
    serving = asyncio.create_task(job(server, address), name="serve")
    serving.add_done_callback(lambda _: stop.set())
    try:
        await stop.wait()
        serving.cancel()
        with suppress(asyncio.CancelledError):
            return await serving
        return None
    finally:
        tuning.cancel()
        await server.stop(seconds=settings.shutdown_timeout)


def tune_gc() -> None:
    """Enable Python's garbage collector with the thresholds for a server, and exempt the objects that exist now."""
    gc.freeze()
    gc.set_threshold(*_GC_THRESHOLDS)
    gc.enable()


async def _warm_up_and_tune_gc(settings: Settings) -> None:
    """Load the code that the first writes will need, then tune Python's garbage collector for short pauses.

    Objects that survive start-up are frozen with `gc.freeze`, so that later collections need not scan them.
    """
    tune_gc()
    await warm_up(settings.kube)
    gc.unfreeze()
    gc.collect()
    gc.freeze()
