"""Runs independent tasks in several processes, and reports their progress.

The processes are forked for one list of tasks, so that they inherit the parsed manifests and need not be sent any.
"""

import os
import signal
import threading
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from typing import Any, Final

from crdkit.checkers.report.progress import NO_PROGRESS, Progress
from crdkit.checkers.sandbox import processes
from crdkit.system import SYSTEM

_BATCHES_PER_JOB: Final = 16
_SAMPLE_SECONDS: Final = 0.3
"""The first tasks import modules and fill caches. A shorter sample would take that for the cost of every task."""
_WORTH_FORKING_SECONDS: Final = 0.5
_inherited: list[Callable[[], Any]] = []
"""In a worker process, the tasks of its parent."""


def can_fork() -> bool:
    """Return whether worker processes can be forked safely, which needs Linux and a process without threads."""
    return SYSTEM.is_fork_safe and threading.active_count() == 1


def run_all[Result](
    tasks: Sequence[Callable[[], Result]], jobs: int, progress: Progress = NO_PROGRESS, *, at_once: bool = False
) -> list[Result]:
    """Call each task, and return the results in order. Each task counts as one step of ``progress``.

    Tasks run in this process until their duration shows that forking is worthwhile. If `can_fork`, up to ``jobs``
    workers then run the rest, or all tasks with ``at_once``. Results and exceptions must therefore be picklable.
    """
    results: list[Result] = []
    started = time.monotonic()
    for done, task in enumerate(tasks):
        spent = time.monotonic() - started
        left = len(tasks) - done
        is_slow = spent > _SAMPLE_SECONDS and spent * left > _WORTH_FORKING_SECONDS * done
        if (at_once or is_slow) and min(jobs, left) > 1 and can_fork():
            with processes.cleanup_before_termination():
                return results + _run_forked(tasks[done:], jobs, progress)
        results.append(task())
        progress.advance()
    return results


def _run_forked[Result](tasks: Sequence[Callable[[], Result]], jobs: int, progress: Progress) -> list[Result]:
    from concurrent.futures import ProcessPoolExecutor  # noqa: PLC0415 (small inputs need no workers)
    from multiprocessing import active_children, get_context  # noqa: PLC0415

    results = []
    other_children = set(active_children())
    pool = ProcessPoolExecutor(min(jobs, len(tasks)), get_context("fork"), _start_worker, (tasks,))
    size = max(1, len(tasks) // (jobs * _BATCHES_PER_JOB))
    try:
        # A worker that has not set its handler yet would print a traceback at Ctrl-C.
        _block_interrupts(blocked=True)
        try:
            # The pool's own map() cancels futures, which makes the pool print a traceback if a worker has ended.
            batches = [pool.submit(_run_tasks, start, start + size) for start in range(0, len(tasks), size)]
        finally:
            _block_interrupts(blocked=False)
        for batch in batches:
            for result in batch.result():
                results.append(result)
                progress.advance()
    except KeyboardInterrupt:
        # Ctrl-C in a terminal reaches the workers too, but a signal sent to this process alone does not.
        for worker in set(active_children()) - other_children:
            assert worker.pid is not None
            with suppress(ProcessLookupError):
                os.kill(worker.pid, signal.SIGTERM)
        raise
    finally:
        pool.shutdown(cancel_futures=True)
    return results


def _block_interrupts(*, blocked: bool) -> None:
    signal.pthread_sigmask(signal.SIG_BLOCK if blocked else signal.SIG_UNBLOCK, [signal.SIGINT])


def _start_worker(tasks: Sequence[Callable[[], Any]]) -> None:
    if signal.getsignal(signal.SIGINT) is not signal.SIG_IGN:  # A background job ignores it.
        signal.signal(signal.SIGINT, signal.SIG_DFL)  # Ctrl-C ends a worker at once and without a traceback.
    signal.signal(signal.SIGTERM, signal.SIG_DFL)
    _block_interrupts(blocked=False)
    _inherited[:] = tasks


def _run_tasks(start: int, stop: int) -> list[Any]:
    return [task() for task in _inherited[start:stop]]
