"""The main function of a worker process, and the messages that it exchanges with the `Explorer`."""

import os
import signal
import tempfile
import traceback
from collections.abc import Collection, Iterator, Sequence
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import replace
from multiprocessing.connection import Connection
from typing import NamedTuple

from crdkit.apiserver.process import tune_gc
from crdkit.apiserver.trace import secrets
from crdkit.explore.runs import external_changes, faults, procedures
from crdkit.explore.runs.attempt import Attempt, SoleAttempt, StepFailed
from crdkit.explore.runs.cluster import Cluster
from crdkit.explore.runs.edits import EditBatch
from crdkit.explore.runs.run import Run
from crdkit.explore.runs.setup import Setup
from crdkit.explore.scenario import ExploreError, Release
from crdkit.explore.transcripts.histories import (
    Deletion,
    Edit,
    History,
    InjectedFault,
    ReferenceRun,
    TimeoutReference,
    Upgrade,
)
from crdkit.explore.transcripts.transcript import Transcript
from crdkit.simulation.simulation import StillBusy
from crdkit.testing import Rejected


class Job(NamedTuple):
    """One history, or several edits, each of which gets a copy of the samples' namespace."""

    histories: Sequence[History]
    usual_origins: frozenset[str] = frozenset()
    """The functions that also raise exceptions in the references, so that no edit is their cause."""
    is_replay: bool = False


class Question(NamedTuple):
    """Asks which histories of the job may end their current step. The response is a set of IDs."""

    transcripts: Sequence[Transcript]
    """The transcripts that have changed since the last question."""


class JobEnded(NamedTuple):
    """Says that a worker is free again, and what has become of the histories without a transcript."""

    error: str = ""
    """Why the histories without a transcript could not be tried."""
    is_internal_error: bool = False


Message = Question | Transcript | JobEnded


class Inbox:
    """Receives the messages of workers. While it exists, this process's reports hide the secrets of their servers."""

    def __init__(self) -> None:
        self._values = secrets.SecretValues()

    def receive(self, connection: Connection) -> Message:
        """Return the next message. Raises `EOFError` or `ConnectionError` if the worker has died."""
        received: tuple[Message, set[tuple[str, str]]] = connection.recv()
        message, values = received
        self._values.add_exported(values)
        self._values.publish()
        return message


def main(connection: Connection, setup: Setup, environment: dict[str, str], directory: str) -> None:
    """Perform the jobs that arrive over a connection, until it is closed. Temporary files go into ``directory``."""
    tempfile.tempdir = directory
    os.environ.clear()  # The operator must get the user's variables, and not those of the fork server.
    os.environ.update(environment)
    os.setsid()  # Ctrl-C would otherwise kill the operators, which would look like crashes.
    # The pool has blocked SIGINT. To ignore it for a moment discards one that was meant for the main process.
    handler = signal.signal(signal.SIGINT, signal.SIG_IGN)
    signal.pthread_sigmask(signal.SIG_UNBLOCK, [signal.SIGINT])
    signal.signal(signal.SIGINT, handler)
    tune_gc()
    with suppress(EOFError, ConnectionError), ExitStack() as cleanup:
        worker = Worker(connection, setup, cleanup)
        while True:
            worker.send(worker.perform(connection.recv()))


class Worker:
    """Performs one job at a time, on clusters that it keeps for later jobs until ``cleanup``."""

    def __init__(self, connection: Connection, setup: Setup, cleanup: ExitStack) -> None:
        self._connection = connection
        self._setup = setup
        self._cleanup = cleanup
        self._idle: list[Cluster] = []
        self._is_replay = False
        self._sent: set[tuple[str, str]] = set()

    def send(self, message: Message) -> None:
        """Send a message to an `Inbox`, with the values of Secrets that it may quote and earlier ones have not had."""
        values = set().union(*(values.exported() for values in secrets.published())) - self._sent
        self._sent |= values
        self._connection.send((message, values))

    def ask(self, transcripts: Sequence[Transcript]) -> Collection[str]:
        """Return the IDs of the histories whose step may end."""
        self.send(Question(transcripts))
        may_end: Collection[str] = self._connection.recv()
        return may_end

    def deliver(self, attempt: Attempt, error: str = "") -> None:
        """Send the transcript of a finished attempt."""
        self.send(replace(attempt.finished_transcript(is_replay=self._is_replay), error=error))

    def perform(self, job: Job) -> JobEnded:
        """Perform a job, and deliver its transcripts. Raises `EOFError` or `ConnectionError` without an explorer."""
        self._is_replay = job.is_replay
        try:
            edits = [history for history in job.histories if isinstance(history, Edit)]
            if edits:
                with self._run(self._setup.release) as fresh, self._run(self._setup.release) as updated:
                    EditBatch(edits, updated, fresh, self).perform(job.usual_origins)
            else:
                self._perform_alone(job.histories[0])
        except (ExploreError, Rejected, StillBusy) as error:
            return JobEnded(str(error) or type(error).__name__)
        except EOFError, ConnectionError:
            raise
        except Exception:  # noqa: BLE001 (the other histories can still be tried)
            return JobEnded(traceback.format_exc(), is_internal_error=True)
        return JobEnded()

    def _perform_alone(self, history: History) -> None:
        """Perform a history that has a run to itself, which is any history but an edit, and deliver its transcript."""
        release = self._setup.release
        if isinstance(history, Upgrade) and self._setup.previous:
            release = self._setup.previous
        with self._run(release) as run:
            attempt = SoleAttempt(history, run, self)
            with suppress(StepFailed):  # The transcript says why.
                match history:
                    case ReferenceRun():
                        attempt = procedures.ReferenceAttempt(history, run, self)
                        procedures.follow_scenario(attempt, history)
                    case TimeoutReference():
                        attempt.follow(history.step)  # `Waiting` lets the last step end only with the timeout.
                    case Deletion():
                        procedures.delete_child(attempt, history)
                    case InjectedFault():
                        faults.inject(attempt, history)
                    case Upgrade():
                        attempt = procedures.UpgradeAttempt(history, run, self)
                        procedures.upgrade(attempt, history)
                    case _:
                        assert not isinstance(history, Edit)
                        external_changes.perform(attempt, history)
            self.deliver(attempt)

    @contextmanager
    def _run(self, release: Release) -> Iterator[Run]:
        """Provide a run on a clean cluster with a release."""
        cluster = next((cluster for cluster in self._idle if cluster.release is release), None)
        if cluster:
            self._idle.remove(cluster)
        else:
            cluster = Cluster(self._setup, release)
            self._cleanup.callback(cluster.close)
        run = Run(self._setup, cluster, self._sleep)
        try:
            yield run
        finally:
            run.operator.programs.stop()
            self._idle.append(cluster)

    def _sleep(self, seconds: float) -> None:
        """Sleep, but raise `EOFError` at once if the explorer goes away."""
        if self._connection.poll(seconds):  # Nothing arrives unasked during a job, so this is the end of the stream.
            raise EOFError
