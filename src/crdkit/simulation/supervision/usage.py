"""Measures whether programs are doing any work."""

import threading
from collections import defaultdict
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path
from typing import Final, NamedTuple

import psutil

from crdkit.system.processes import INSPECTION_ERRORS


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
            with suppress(*INSPECTION_ERRORS):
                processes.append(psutil.Process(pid))
    return processes


def _update_parents() -> None:
    """Read the parents of new processes and of orphans. Reading those of all processes takes milliseconds."""
    running = set(psutil.pids())
    for pid, parent in list(_parents.items()):
        if pid not in running or (parent and parent not in running):
            del _parents[pid]
    for pid in running - _parents.keys():
        with suppress(*INSPECTION_ERRORS):
            _parents[pid] = psutil.Process(pid).ppid()


def measure(pids: Iterable[int]) -> Usage:
    """Return the usage of the descendants of some processes."""
    seconds = 0.0
    is_runnable = False
    for process in _descendants(pids):
        with suppress(*INSPECTION_ERRORS), process.oneshot():  # An exit changes the total, so it counts as work.
            seconds += sum(process.cpu_times()[:4])
            is_runnable = is_runnable or _is_runnable(process.pid)
    return Usage(seconds, is_runnable)


def _is_runnable(pid: int) -> bool:
    """Return whether a thread of a process has or waits for a CPU or a disk. Without /proc, only its CPU time shows.

    psutil's status is of no use. On Linux it is that of the first thread, which in a Go program mostly sleeps, and on
    macOS it is "running" for nearly every process. See proc_pid_stat(5).
    """
    with suppress(OSError):
        for thread in Path(f"/proc/{pid}/task").iterdir():
            if (thread / "stat").read_bytes().rpartition(b") ")[2].startswith((b"R", b"D")):
                return True
    return False
