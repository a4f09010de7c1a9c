"""Measures whether programs are doing any work."""

from __future__ import annotations

from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

import psutil


class Usage(NamedTuple):
    """The CPU seconds that some processes have used, and whether one of them has or waits for a CPU or a disk."""

    seconds: float
    is_runnable: bool


def descendants(pids: Iterable[int]) -> list[psutil.Process]:
    """Return the descendants of some processes."""
    processes: list[psutil.Process] = []
    for pid in pids:
        with suppress(psutil.NoSuchProcess):
            processes += psutil.Process(pid).children(recursive=True)
    return processes


def measure(pids: Iterable[int]) -> Usage:
    """Return the usage of the descendants of some processes."""
    seconds = 0.0
    is_runnable = False
    for process in descendants(pids):
        with suppress(psutil.Error), process.oneshot():  # An exit changes the total, so it counts as work.
            seconds += sum(process.cpu_times()[:4])
            is_runnable = is_runnable or _is_runnable(process)
    return Usage(seconds, is_runnable)


def _is_runnable(process: psutil.Process) -> bool:
    if process.status() in (psutil.STATUS_RUNNING, psutil.STATUS_DISK_SLEEP):
        return True
    # That is the status of the first thread, which in a Go program mostly sleeps. See proc_pid_stat(5).
    with suppress(OSError):
        for thread in Path(f"/proc/{process.pid}/task").iterdir():
            if (thread / "stat").read_bytes().rpartition(b") ")[2].startswith((b"R", b"D")):
                return True
    return False
