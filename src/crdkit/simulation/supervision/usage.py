"""Measures whether programs are doing any work."""

import threading
from collections import defaultdict
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path
from typing import Final, NamedTuple

import psutil


class Usage(NamedTuple):
    """The CPU seconds that some processes have used, and whether one of them has or waits for a CPU or a disk."""

    seconds: float
    is_runnable: bool


_parents: dict[int, int] = {}
"""The parent of each process of the machine, as of the last call of `_descendants`."""
_parents_lock: Final = threading.Lock()


def _descendants(pids: Iterable[int]) -> list[psutil.Process]:
    """Return the descendants of some processes, quickly. One whose ID was reused since the last call may be wrong."""
    children: defaultdict[int, list[int]] = defaultdict(list)
    with _parents_lock:
        _update_parents()
        for pid, parent in _parents.items():
            children[parent].append(pid)
    processes: list[psutil.Process] = []
    pending = list(pids)
    while pending:
        for pid in children.pop(pending.pop(), ()):
            pending.append(pid)
            with suppress(psutil.NoSuchProcess):
                processes.append(psutil.Process(pid))
    return processes


def _update_parents() -> None:
    """Read the parents of new processes and of orphans. Reading those of all processes takes milliseconds."""
    running = set(psutil.pids())
    for pid, parent in list(_parents.items()):
        if pid not in running or (parent and parent not in running):
            del _parents[pid]
    for pid in running - _parents.keys():
        with suppress(psutil.Error):
            _parents[pid] = psutil.Process(pid).ppid()


def measure(pids: Iterable[int]) -> Usage:
    """Return the usage of the descendants of some processes."""
    seconds = 0.0
    is_runnable = False
    for process in _descendants(pids):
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
