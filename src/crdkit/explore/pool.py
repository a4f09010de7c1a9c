"""`Pool`, the worker processes in which the clusters and the operators run.

A worker exchanges messages with the main process while it performs a job: it sends each transcript, and asks whether a
step may end. crdkit's other pools return only one result for each task, so they cannot serve here.
"""

import multiprocessing
import os
import signal
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from multiprocessing import resource_tracker
from multiprocessing.connection import wait
from tempfile import TemporaryDirectory
from typing import Final

import psutil

from crdkit.explore.runs import worker
from crdkit.explore.runs.setup import Setup
from crdkit.explore.runs.worker import Inbox, Job, JobEnded, Message
from crdkit.explore.transcripts.histories import History
from crdkit.simulation.supervision.restartable import kill_processes

_PRELOADED: Final = ["crdkit.explore.runs.worker", "crdkit.simulation.components", "crdkit.testing.simulation"]
"""The modules that the fork server imports once, so that each new worker need not import them again."""
_INBOX: Final = Inbox()
"""It outlasts the pool, since the report is made afterwards."""
_STOP_SECONDS: Final = 8.0
"""How long the workers get to stop their clusters and operators. A worker that takes longer is killed."""


class WorkerProcess:
    """A worker process, and the job that it is performing."""

    def __init__(self, setup: Setup, directory: str) -> None:
        context = multiprocessing.get_context("forkserver")
        context.set_forkserver_preload(_PRELOADED)
        self.connection, remote = context.Pipe()
        self.process = context.Process(  # type: ignore[attr-defined, unused-ignore]  # Windows has no fork server.
            target=worker.main, args=(remote, setup, dict(os.environ), directory), name="crdkit explore worker"
        )
        self.process.start()
        self.handle = psutil.Process(self.process.pid)
        """Follows the worker even if a signal to the process group has ended the fork server, unlike ``process``."""
        remote.close()
        self.job: Job | None = None
        self.open: dict[str, History] = {}
        """The job's histories that have no transcript yet, by ID."""
        self.is_waiting = False
        """Whether the job only waits for the operator to recover, and so uses hardly any CPU time."""

    def send(self, message: object) -> None:
        """Send a job or a response. If the process has died, `Pool.receive` reports that."""
        with suppress(ConnectionError):
            self.connection.send(message)


class Pool:
    """Starts workers as they are needed, and keeps them for later jobs. Call `close` afterwards."""

    def __init__(self, setup: Setup) -> None:
        self._setup = setup
        self._workers: list[WorkerProcess] = []
        self._directory = TemporaryDirectory(prefix="crdkit-", ignore_cleanup_errors=True)
        """Holds the workers' temporary files, since a worker that is killed cannot remove them."""

    @property
    def busy(self) -> list[WorkerProcess]:
        """The workers that have a job."""
        return [process for process in self._workers if process.job]

    def start(self, job: Job) -> None:
        """Give a job to an idle worker, or to a new one."""
        process = next((process for process in self._workers if not process.job), None)
        if process is None:
            with _starting_fork_server():
                process = WorkerProcess(self._setup, self._directory.name)
                self._workers.append(process)
        process.job = job
        process.open = {history.id: history for history in job.histories}
        process.is_waiting = False
        process.send(job)

    def receive(self, timeout: float) -> Iterator[tuple[WorkerProcess, Message]]:
        """Wait for messages from busy workers, and yield them. The job of one that has died ends with an error."""
        ready = wait([process.connection for process in self.busy], timeout)
        for process in [process for process in self.busy if process.connection in ready]:
            try:
                message = _INBOX.receive(process.connection)
            except EOFError, ConnectionError:
                self._workers.remove(process)
                process.process.join()
                message = JobEnded(f"a worker process ended with {process.process.exitcode}", is_internal_error=True)
            yield process, message

    def close(self) -> None:
        """Stop all workers, with their clusters and operators, and remove their temporary files."""
        for process in self._workers:
            # The worker ends at its next pause. An exception from a signal handler could leave an object half built.
            process.connection.close()
        with self._directory:
            kill_processes([process.handle for process in self._workers], _STOP_SECONDS)


@contextmanager
def _starting_fork_server() -> Iterator[None]:
    """Provide the settings that the fork server inherits if a block starts it."""
    # It starts as "python -c", and would take a project's operator.py for the standard module.
    os.putenv("PYTHONSAFEPATH", "1")
    resource_tracker.ensure_running()  # Its start would unblock the signal.
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGINT])  # Ctrl-C during the imports would print a traceback.
    try:
        yield
    finally:
        os.putenv("PYTHONSAFEPATH", os.environ.get("PYTHONSAFEPATH", ""))
        signal.pthread_sigmask(signal.SIG_UNBLOCK, [signal.SIGINT])
