"""Timeouts on a shared timer."""

import asyncio

import pytest

from crdkit.apimachinery.meta.timeouts import SharedTimer, Timeout


async def block(timer: SharedTimer, seconds: float) -> None:
    with Timeout(timer, seconds):
        await asyncio.Event().wait()


async def test_each_timeout_expires_at_its_own_deadline() -> None:
    timer = SharedTimer()
    long, *short = (asyncio.create_task(block(timer, seconds)) for seconds in (60, 0.03, 0.001))
    for task in short:
        with pytest.raises(TimeoutError):
            await task
    assert not long.done()
    long.cancel()
    with pytest.raises(asyncio.CancelledError):
        await long
    assert not timer.active


async def test_finished_block_does_not_expire() -> None:
    timer = SharedTimer()
    with Timeout(timer, 0.001) as finished:
        pass
    with pytest.raises(TimeoutError):
        await block(timer, 0.02)
    assert not finished.expired


async def test_outer_timeout_passes_through_an_inner_one() -> None:
    timer = SharedTimer()
    with pytest.raises(TimeoutError), Timeout(timer, 0.001) as outer:
        await block(timer, 60)
    assert outer.expired
