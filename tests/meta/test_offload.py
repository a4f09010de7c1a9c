"""Worker threads."""

from __future__ import annotations

import asyncio
import threading

import pytest

from crdkit.meta.offload import run_by_size, run_coroutine_in_thread, run_in_thread


async def test_large_inputs_do_not_delay_small_ones_or_other_work() -> None:
    release = threading.Event()
    large = asyncio.gather(*(run_by_size(800_000, release.wait) for _ in range(20)))
    try:
        others = asyncio.gather(run_by_size(5000, len, "ab"), run_in_thread(len, "abc"))
        assert await asyncio.wait_for(others, 30) == [2, 3]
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
