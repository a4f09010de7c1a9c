"""Worker threads."""

import asyncio
import threading

import pytest

from crdkit.apimachinery.meta.offload import (
    WORKERS,
    run_by_size,
    run_coroutine_in_thread,
    run_in_thread,
    run_on_event_loop,
)


async def test_a_full_queue_does_not_delay_small_inputs_or_other_work() -> None:
    release = threading.Event()
    large = asyncio.gather(*(run_by_size("a", 800_000, release.wait) for _ in range(20)))
    try:
        others = asyncio.gather(
            run_by_size("a", 5000, len, "ab"), run_by_size("b", 800_000, len, "a"), run_in_thread(len, "abc")
        )
        assert await asyncio.wait_for(others, 30) == [2, 1, 3]
    finally:
        release.set()
        await large


async def test_nested_call_stays_in_its_worker() -> None:
    async def threads() -> tuple[int, int]:
        return threading.get_ident(), await run_in_thread(threading.get_ident)

    outer, inner = await run_coroutine_in_thread(threads())
    assert outer == inner != threading.get_ident()


async def test_coroutine_may_not_suspend_in_a_worker() -> None:
    with pytest.raises(RuntimeError, match="suspended outside the event loop"):
        await run_coroutine_in_thread(asyncio.sleep(0))


async def test_coroutine_returns_to_a_worker_after_a_call_on_the_event_loop() -> None:
    async def thread() -> int:
        return await asyncio.sleep(0, threading.get_ident())

    async def fail() -> None:
        raise LookupError

    async def threads() -> tuple[int, int]:
        with pytest.raises(LookupError):
            await run_on_event_loop(fail)
        return await run_coroutine_in_thread(run_on_event_loop(thread)), threading.get_ident()

    during, after = await run_coroutine_in_thread(threads())
    assert during == threading.get_ident() != after


async def test_calls_on_the_event_loop_hold_no_worker() -> None:
    barrier = asyncio.Barrier(WORKERS + 1)
    calls = [run_coroutine_in_thread(run_on_event_loop(barrier.wait)) for _ in range(barrier.parties)]
    assert sorted(await asyncio.wait_for(asyncio.gather(*calls), 30)) == list(range(barrier.parties))


async def test_cancellation_reaches_the_call_on_the_event_loop() -> None:
    started, response = asyncio.Event(), asyncio.get_running_loop().create_future()

    async def call() -> None:
        started.set()
        await response

    task = asyncio.create_task(run_coroutine_in_thread(run_on_event_loop(call)))
    await started.wait()
    task.cancel()
    await asyncio.wait([task])
    assert task.cancelled()
    assert response.cancelled()
