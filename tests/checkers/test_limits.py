"""Interrupting a computation that never checks its limits."""

import asyncio
import re
import signal
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

import pytest

from crdkit.checkers import limits
from crdkit.system.base import handling
from crdkit.system.windows import Windows


def spin():
    while True:
        with suppress(Exception):
            sum(range(100))


@pytest.mark.parametrize("work", [spin, lambda: time.sleep(600), lambda: re.match(r"(a+)+b", "a" * 99)])
def test_the_time_limit_interrupts_any_work(work):
    with pytest.raises(limits.OutOfTime), limits.enforce(time.monotonic()):
        work()


@pytest.mark.slow
def test_the_time_limit_needs_no_sigalrm(monkeypatch):
    monkeypatch.setattr(limits, "SYSTEM", Windows())
    with pytest.raises(limits.OutOfTime), limits.enforce(time.monotonic()):
        spin()


def test_the_time_limit_interrupts_tasks_and_spares_the_event_loop():
    async def compute():
        spin()

    async def main():
        with limits.enforce(time.monotonic()):
            asyncio.get_running_loop().call_soon(time.sleep, 0.3)
            tasks = [asyncio.create_task(compute()) for _ in range(2)]
            await asyncio.wait(tasks)
        return tasks

    assert all(task.cancelled() for task in asyncio.run(main()))


def test_the_previous_timer_is_restored():
    handler = signal.getsignal(signal.SIGALRM)
    delay, interval = signal.getitimer(signal.ITIMER_REAL)
    with limits.enforce(time.monotonic() + 600):
        assert signal.getsignal(signal.SIGALRM) is not handler
    assert signal.getsignal(signal.SIGALRM) is handler
    assert signal.getitimer(signal.ITIMER_REAL) == (pytest.approx(delay, abs=60), interval)


def test_other_threads_run_without_limits():
    async def work():
        with limits.enforce(time.monotonic()):
            return sys.platform

    with ThreadPoolExecutor() as pool:
        assert pool.submit(limits.run_interruptibly, work()).result() == sys.platform


def test_ctrl_c_just_before_a_future_completes_logs_no_error(caplog):
    def complete(future):
        signal.raise_signal(signal.SIGINT)
        future.set_result(None)

    async def wait():
        future = asyncio.get_running_loop().create_future()
        future.get_loop().call_soon(complete, future)
        await future

    with handling(signal.SIGINT, signal.default_int_handler), pytest.raises(KeyboardInterrupt):
        limits.run_interruptibly(wait())
    assert caplog.records == []
