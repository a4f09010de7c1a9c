"""`Explorer`, which hands jobs to the workers, responds to their questions and has their differences confirmed.

It runs in the main process. A *job* is one history, or several edits that share a run. After each finished transcript,
the explorer evaluates the results again. An unconfirmed difference then gets what it lacks: a *replay*, which is a
further run of its history alone, or a `TimeoutReference`, which is a run without any fault or edit that waits for the
whole recovery timeout. References start first, and the `Backlog` orders all other jobs.
"""

import logging
import time
from collections import deque
from collections.abc import Callable
from typing import Final, NamedTuple

import psutil

from crdkit.checkers.report.baseline import Baseline
from crdkit.checkers.report.progress import Progress
from crdkit.explore.backlog import Backlog, needs_run
from crdkit.explore.plans import plan
from crdkit.explore.pool import Pool, WorkerProcess
from crdkit.explore.report import text
from crdkit.explore.report.baseline import Accepted
from crdkit.explore.runs.setup import Setup
from crdkit.explore.runs.worker import Job, JobEnded, Message, Question
from crdkit.explore.scenario import ExploreError
from crdkit.explore.transcripts.histories import History, PlannedHistory, ReferenceRun, TimeoutReference
from crdkit.explore.transcripts.transcript import Transcript
from crdkit.explore.verdicts.evaluator import Evaluator, MissingEvidence, Result
from crdkit.explore.verdicts.rules import Error
from crdkit.explore.verdicts.waiting import Waiting

logger = logging.getLogger(__name__)

REFERENCE_RUNS: Final = 3
"""How many reference runs are made.

Two are needed to see which values are random. With a third, two are left if a busy machine makes one fail.
"""
_WORKERS_PER_JOB: Final = 6
"""The limit on all busy workers, as a multiple of `Jobs.usual`.

A worker that only waits for its operator to recover needs hardly any CPU time, but it still needs memory.
"""
_LOAD_SECONDS: Final = 2.0
"""The pause between two checks of the CPU load, so that the job started last shows in the load."""
_MAX_LOAD_PERCENT: Final = 80
"""The CPU load from which no job starts beyond the usual number. A starved operator would look stuck."""
_MIN_FREE_BYTES: Final = 1024**3
"""With less free memory, no job starts while another is running, since each may need a new worker process."""
_OVERTIME_SECONDS: Final = 10.0
"""How long the runs that are under way at the time limit may go on."""


class Jobs(NamedTuple):
    """How many runs work at a time: the ``usual`` number, and up to ``most`` while the CPUs have time to spare."""

    usual: int
    most: int


class Explorer:
    """Makes the runs of an exploration, and adds their transcripts to an evaluator.

    ``announce`` gets a notice for each new error, so that the user need not wait. Call `close` afterwards.
    """

    def __init__(
        self,
        setup: Setup,
        evaluator: Evaluator,
        jobs: Jobs,
        progress: Progress,
        announce: Callable[[str], None],
    ) -> None:
        self._setup = setup
        self._evaluator = evaluator
        self._jobs = jobs
        self._progress = progress
        self._announce = announce
        self._announced: set[object] = set()
        self._pool = Pool(setup)
        self._waiting = Waiting(evaluator)
        self._references: deque[History] = deque()
        """The reference runs that have yet to start."""
        self._backlog = Backlog(batch_size=1)
        self._usual_origins: frozenset[str] = frozenset()
        self._accepted: Accepted | None = None
        self._results: list[Result] = []
        self._deadline = float("inf")
        self._next_load_check = 0.0
        self._timeout_references: set[int] = set()

    def close(self) -> None:
        """Stop all runs, their processes and the clusters."""
        self._pool.close()

    def make_references(self, deadline: float) -> None:
        """Make the reference runs. Raises `ExploreError` if they do not end in time.

        ``deadline`` is the `time.monotonic` of the time limit, which also applies to `explore`.
        """
        self._deadline = deadline
        self._progress.begin("Reference runs", REFERENCE_RUNS)
        self._references.extend(map(ReferenceRun, range(REFERENCE_RUNS)))
        self._work()
        if self._under_way():
            raise ExploreError("the reference runs did not end within the --time-limit")

    def explore(self, baseline: Baseline | None) -> None:
        """Plan and try the histories, unless the references are broken. Raises `ExploreError`.

        An observation in the ``baseline`` needs no replay, so that a new one is confirmed first.
        """
        self._accepted = Accepted(baseline, self._evaluator.exploration) if baseline else None
        reference = self._evaluator.reference
        if reference.is_broken:
            return
        output = [line for transcript in reference.transcripts for step in transcript.steps for line in step.output]
        self._usual_origins = frozenset(line.origin for line in output if line.exception)
        self._backlog.batch_size = plan.plan(self._setup, reference, self._evaluator.exploration)
        self._follow_up()
        self._progress.begin("Exploring", sum(map(needs_run, self._results)))
        self._work()
        for transcript in self._waiting.unfinished_differences():
            self._evaluator.add(transcript)

    def _work(self) -> None:
        while time.monotonic() < self._deadline + _OVERTIME_SECONDS and self._has_work():
            while self._has_room() and (histories := self._next_histories()):
                is_replay = bool(self._evaluator.attempts(histories[0].id))
                self._pool.start(Job(histories, self._usual_origins, is_replay))
            for process, message in self._pool.receive(timeout=1):
                self._handle(process, message)

    def _has_work(self) -> bool:
        """Return whether anything is left to do.

        If only timeout references are under way, they are awaited only if they could confirm an observation, such as a
        crash that one reference has had.
        """
        if any(map(needs_run, self._results)) and time.monotonic() < self._deadline:
            return True
        histories = self._under_way()
        if not all(isinstance(history, TimeoutReference) for history in histories):
            return True
        if histories and any(_has_crash(result) for result in self._results if result.history.check == "reference"):
            return True
        return bool(histories) and not self._steps_to_wait_for() <= self._evaluator.reference.timeout_steps

    def _steps_to_wait_for(self) -> set[int]:
        """Return the steps whose `TimeoutReference` is needed to confirm an observation, or is named by ``--only``."""
        exploration = self._evaluator.exploration
        steps = {step for step in range(len(exploration.steps)) if TimeoutReference(step).id in exploration.only}
        for result in self._results:
            for observation, missing in result.unconfirmed.items():
                is_own_wait = missing is MissingEvidence.NO_WAIT and result.history.check == "reference"
                if missing is MissingEvidence.NO_REFERENCE or is_own_wait:
                    steps.add(observation.step.index)
        return steps

    def _under_way(self) -> list[History]:
        """Return the histories that are being tried, or are about to be.

        A history that is under way needs no replay yet, and keeps the exploration from ending.
        """
        return [*self._references, *(history for process in self._pool.busy for history in process.open.values())]

    def _has_room(self) -> bool:
        """Return whether another job may start. A worker that only waits for its operator does not count as working."""
        busy = self._pool.busy
        if not busy:
            return True
        if self._setup.is_exclusive or psutil.virtual_memory().available < _MIN_FREE_BYTES:
            return False
        if len(busy) >= self._jobs.usual * _WORKERS_PER_JOB:
            return False
        working = sum(not process.is_waiting for process in busy)
        if working < self._jobs.usual:
            return True
        if self._references and working == self._jobs.usual:
            return True  # A reference must not wait for the end of a long job.
        return working < self._jobs.most and self._has_idle_cpu()

    def _has_idle_cpu(self) -> bool:
        """Return True at most once in each period, if the CPUs have had time to spare since the last check."""
        if time.monotonic() < self._next_load_check:
            return False
        self._next_load_check = time.monotonic() + _LOAD_SECONDS
        load: float = psutil.cpu_percent()
        return load < _MAX_LOAD_PERCENT

    def _next_histories(self) -> list[History]:
        """Return the histories of the next job, if there is one. After the time limit, only references start."""
        if self._references:
            return [self._references.popleft()]
        if time.monotonic() >= self._deadline:
            return []
        return self._backlog.take(self._results, self._under_way())

    def _handle(self, process: WorkerProcess, message: Message) -> None:
        match message:
            case Question(transcripts):
                for transcript in transcripts:
                    self._waiting.update(transcript)
                may_end = {history_id for history_id in process.open if self._waiting.may_end(history_id)}
                process.is_waiting = not may_end and all(map(self._waiting.is_stalled, process.open))
                process.send(may_end)
                self._start_timeout_references(self._waiting.needed_references)
            case Transcript():
                del process.open[message.history.id]
                self._add(message)
            case JobEnded():
                self._on_job_ended(process, message)

    def _on_job_ended(self, process: WorkerProcess, ended: JobEnded) -> None:
        """Record a job's error for each history for which it has delivered no transcript."""
        job = process.job
        assert job is not None
        process.job = None
        error = ended.error
        if ended.is_internal_error:
            logger.error("crdkit: internal error in %s\n%s", job.histories[0].id, ended.error)
            error = ended.error.splitlines()[-1]
            self._evaluator.internal_errors.append(error)
        for history in process.open.values():
            self._add(Transcript(history, [], is_copy=len(job.histories) > 1, error=error))

    def _add(self, transcript: Transcript) -> None:
        """Evaluate a finished transcript. A timeout reference that has failed gets a second attempt."""
        history = transcript.history
        self._waiting.forget(history.id)
        self._evaluator.add(transcript)
        if isinstance(history, ReferenceRun):
            self._progress.advance()
            return
        attempts = len(self._evaluator.attempts(history.id))
        if isinstance(history, TimeoutReference) and attempts == 1 and transcript.has_failed:
            self._references.appendleft(history)  # Otherwise a crash on a timer would be blamed on other histories.
        if isinstance(history, PlannedHistory) and attempts == 1:
            self._progress.advance()
        self._follow_up()

    def _follow_up(self) -> None:
        """Bring the results up to date, and start the references that they need."""
        self._results = self._evaluator.results()
        if self._evaluator.interference:
            self._backlog.batch_size = 1
        if self._accepted:
            for result in self._results:
                result.accept(self._accepted.accepts)
        self._start_timeout_references(self._steps_to_wait_for())
        for notice in text.notices(self._results, self._announced):
            self._announce(notice)

    def _start_timeout_references(self, steps: set[int]) -> None:
        for step in sorted(steps - self._timeout_references):
            self._timeout_references.add(step)
            self._references.appendleft(TimeoutReference(step))


def _has_crash(result: Result) -> bool:
    return any(observation.difference.error is Error.CRASH for observation in result.unconfirmed)
