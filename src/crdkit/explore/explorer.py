"""`Explorer`, which hands jobs to the workers, responds to their questions and has their differences confirmed.

It runs in the main process. A *job* is one history, or several edits that share a run. After each finished trace, the
explorer evaluates the results again. An unconfirmed difference then gets what it lacks: a *rerun* of its history, or a
`TimeoutReference`, which is a run without any fault or edit that waits for the whole recovery timeout.

Jobs start in this order: references and split jobs, reruns that could confirm a new finding, untried histories, and
reruns that could only add a history to a known finding.
"""

from __future__ import annotations

import logging
import time
from collections import deque
from collections.abc import Callable, Sequence
from itertools import groupby
from typing import Final, NamedTuple

import psutil

from crdkit.checkers.report.progress import Progress
from crdkit.explore.backlog import Backlog, rerun_job
from crdkit.explore.plans import plan
from crdkit.explore.pool import Pool, WorkerProcess
from crdkit.explore.runs.setup import Setup
from crdkit.explore.runs.worker import Job, JobEnded, Message, Question
from crdkit.explore.scenario import ExploreError
from crdkit.explore.traces.histories import History, PlannedHistory, ReferenceRun, TimeoutReference
from crdkit.explore.traces.trace import Trace
from crdkit.explore.verdicts.differences import CONVENTIONS, Error
from crdkit.explore.verdicts.evaluator import Doubt, Evaluator, Result
from crdkit.explore.verdicts.verdict import Observation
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
_MAX_ATTEMPTS: Final = 2
"""How often a history is tried at most. A warning is confirmed once two runs have shown it."""
_MAX_ATTEMPTS_AT_CRASH: Final = 3
"""The limit for a history with an unconfirmed crash. A crash may depend on a race, so it gets a further try."""
_OVERTIME_SECONDS: Final = 10.0
"""How long the runs that are under way at the time limit may go on."""


class Jobs(NamedTuple):
    """How many runs work at a time: the ``usual`` number, and up to ``most`` while the CPUs have time to spare."""

    usual: int
    most: int


class Explorer:
    """Makes the runs of an exploration, and adds their traces to an evaluator.

    ``on_results`` gets the results so far, each time that they have changed. Call `close` afterwards.
    """

    def __init__(
        self,
        setup: Setup,
        evaluator: Evaluator,
        jobs: Jobs,
        progress: Progress,
        on_results: Callable[[list[Result]], None],
    ) -> None:
        self._setup = setup
        self._evaluator = evaluator
        self._jobs = jobs
        self._progress = progress
        self._on_results = on_results
        self._pool = Pool(setup)
        self._waiting = Waiting(evaluator)
        self._urgent: deque[Job] = deque()
        """The jobs that start first: the references, and the smaller batches made of a batch that was `Inseparable`."""
        self._backlog = Backlog([], 1)
        self._batch_size = 1
        self._usual_origins: frozenset[str] = frozenset()
        self._is_accepted: Callable[[Observation], bool] | None = None
        self._results: list[Result] = []
        self._rerun_symptoms: set[object] = set()
        """The symptoms for which a history has been run again."""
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
        self._urgent.extend(Job([ReferenceRun(number)]) for number in range(REFERENCE_RUNS))
        self._work()
        if self._under_way():
            raise ExploreError("the reference runs did not end within the --time-limit")

    def explore(self, only: Sequence[str], is_accepted: Callable[[Observation], bool] | None = None) -> None:
        """Plan and try the histories, unless the references are broken. Raises `ExploreError`.

        An observation that ``is_accepted`` needs no rerun, so that a new one is confirmed first.
        """
        self._is_accepted = is_accepted
        reference = self._evaluator.reference
        if reference.is_broken:
            return
        output = [line for trace in reference.traces for step in trace.steps for line in step.output]
        self._usual_origins = frozenset(line.origin for line in output if line.exception)
        planned = plan.plan(self._setup, reference, only)
        self._evaluator.exploration.plan = planned.histories
        self._evaluator.exploration.unedited = planned.unedited
        self._evaluator.exploration.omissions = planned.omissions
        ignore = self._evaluator.policy.ignore
        wanted = [history for history in planned.histories if not ignore.matches_history(history.id)]
        self._backlog = Backlog(wanted, planned.batch_size)
        self._batch_size = planned.batch_size
        self._progress.begin("Exploring", len(wanted))
        self._follow_up()
        self._work()
        for trace in self._waiting.unfinished_differences():
            self._evaluator.add(trace)

    def _work(self) -> None:
        while time.monotonic() < self._deadline + _OVERTIME_SECONDS and self._has_work():
            while self._has_room() and (job := self._next_job()):
                self._pool.start(job._replace(usual_origins=self._usual_origins))
            for process, message in self._pool.receive(timeout=1):
                self._handle(process, message)

    def _has_work(self) -> bool:
        """Return whether anything is left to do.

        If only timeout references are under way, they are awaited only if they could confirm an observation, such as a
        crash that one reference has had.
        """
        if (self._backlog or any(map(_needs_rerun, self._results))) and time.monotonic() < self._deadline:
            return True
        histories = self._under_way()
        if not all(isinstance(history, TimeoutReference) for history in histories):
            return True
        if histories and any(_has_crash(result) for result in self._results if result.history.check == "reference"):
            return True
        return bool(histories) and not self._steps_to_wait_for() <= self._evaluator.reference.timeout_steps

    def _steps_to_wait_for(self) -> set[int]:
        """Return the steps with an observation that only a `TimeoutReference` can confirm."""
        steps = set()
        for result in self._results:
            for observation, doubt in result.unconfirmed.items():
                if doubt is Doubt.NO_REFERENCE or (doubt is Doubt.NO_WAIT and result.history.check == "reference"):
                    steps.add(observation.step.index)
        return steps

    def _under_way(self) -> list[History]:
        """Return the histories that are being tried, or are about to be.

        A history that is under way needs no rerun yet, and keeps the exploration from ending.
        """
        histories = [history for job in self._urgent for history in job.histories]
        for process in self._pool.busy:
            assert process.job is not None
            histories += [history for history in process.job.histories if history.id in process.open]
        return histories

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
        if self._urgent and working == self._jobs.usual:
            return True  # A reference must not wait for the end of a long job.
        return working < self._jobs.most and self._has_idle_cpu()

    def _has_idle_cpu(self) -> bool:
        """Return True at most once in each period, if the CPUs have had time to spare since the last check."""
        if time.monotonic() < self._next_load_check:
            return False
        self._next_load_check = time.monotonic() + _LOAD_SECONDS
        load: float = psutil.cpu_percent()
        return load < _MAX_LOAD_PERCENT

    def _next_job(self) -> Job | None:
        """Return the job to start next, or None. After the time limit, only urgent jobs start."""
        if self._urgent:
            return self._urgent.popleft()
        if time.monotonic() >= self._deadline:
            return None
        reruns = self._reruns()
        # Only a rerun with a new symptom goes before the untried histories.
        chosen = _one_for_each_symptom(reruns, self._rerun_symptoms)
        if not chosen and self._backlog:
            return self._backlog.take(self._differing_topics())
        traces = [result.verdicts[0].trace for result in chosen or reruns]
        if not traces:
            return None
        job = rerun_job(traces, self._batch_size)
        for result in chosen:
            if result.history in job.histories:
                self._rerun_symptoms |= _symptoms(result)
        return job

    def _reruns(self) -> list[Result]:
        """Return the results that another run could confirm.

        The edits of one job become due only when the job ends, so that they can share a run again. A crash is due at
        once.
        """
        under_way = {history.id for history in self._under_way()}
        in_jobs = {history.id for process in self._pool.busy if process.job for history in process.job.histories}
        due = [result for result in self._results if _needs_rerun(result) and result.history.id not in under_way]
        return [result for result in due if _has_crash(result) or result.history.id not in in_jobs]

    def _differing_topics(self) -> set[object]:
        """Return the topics of the histories that have differed, so that the backlog puts off similar histories."""
        histories = [result.history for result in self._results if result.confirmed or result.unconfirmed]
        return {history.topic for history in histories if isinstance(history, PlannedHistory)}

    def _handle(self, process: WorkerProcess, message: Message) -> None:
        match message:
            case Question(traces):
                for trace in traces:
                    self._waiting.update(trace)
                may_end = {history_id for history_id in process.open if self._waiting.may_end(history_id)}
                process.is_waiting = not may_end and all(map(self._waiting.is_stalled, process.open))
                process.send(may_end)
                self._start_timeout_references(self._waiting.needed_references)
            case Trace():
                process.open.discard(message.history.id)
                self._add(message)
            case JobEnded():
                self._on_job_ended(process, message)

    def _on_job_ended(self, process: WorkerProcess, ended: JobEnded) -> None:
        """Deal with the histories for which a job has delivered no trace: split them up, or record the job's error."""
        job = process.job
        assert job is not None
        process.job = None
        remaining = [history for history in job.histories if history.id in process.open]
        error = ended.error
        if ended.is_internal_error:
            logger.error("crdkit: internal error in %s\n%s", job.histories[0].id, ended.error)
            error = ended.error.splitlines()[-1]
            self._evaluator.internal_errors.append(error)
        for history in remaining:
            self._waiting.forget(history.id)
        if ended.batch_size:
            for start in range(0, len(remaining), ended.batch_size):
                batch = remaining[start : start + ended.batch_size]
                self._urgent.append(Job(batch, in_copies=len(batch) > 1))
            return
        for history in remaining:
            self._add(Trace(history, [], error=error))

    def _add(self, trace: Trace) -> None:
        """Evaluate a finished trace. A timeout reference that has failed gets a second attempt."""
        history = trace.history
        self._waiting.forget(history.id)
        self._evaluator.add(trace)
        if isinstance(history, ReferenceRun):
            self._progress.advance()
            return
        attempts = len(self._evaluator.attempts(history.id))
        if isinstance(history, TimeoutReference) and attempts == 1 and trace.steps and trace.steps[-1].failure:
            self._urgent.appendleft(Job([history]))  # Otherwise a crash on a timer would be blamed on other histories.
        if isinstance(history, PlannedHistory) and attempts == 1:
            self._progress.advance()
        self._follow_up()

    def _follow_up(self) -> None:
        """Bring the results up to date, and start the references that they need."""
        self._results = self._evaluator.results()
        if self._is_accepted:
            for result in self._results:
                result.accept(self._is_accepted)
        self._start_timeout_references(self._steps_to_wait_for())
        self._on_results(self._results)

    def _start_timeout_references(self, steps: set[int]) -> None:
        for step in sorted(steps - self._timeout_references):
            self._timeout_references.add(step)
            self._urgent.appendleft(Job([TimeoutReference(step)]))


def _needs_rerun(result: Result) -> bool:
    """Return whether a history has attempts left, and a doubt that another attempt could remove."""
    if result.history.check == "reference" or set(result.unconfirmed.values()) <= {Doubt.NO_REFERENCE}:
        return False
    return len(result.verdicts) < (_MAX_ATTEMPTS_AT_CRASH if _has_crash(result) else _MAX_ATTEMPTS)


def _has_crash(result: Result) -> bool:
    return any(observation.difference.error is Error.CRASH for observation in result.unconfirmed)


def _one_for_each_symptom(results: Sequence[Result], known: set[object]) -> list[Result]:
    """Return all crashes, and then the results with a symptom that neither ``known`` nor an earlier result has."""
    chosen = []
    for result in sorted(results, key=lambda result: not _has_crash(result)):
        if _has_crash(result) or not _symptoms(result) <= known:
            chosen.append(result)
            known = known | _symptoms(result)
    return chosen


def _symptoms(result: Result) -> set[object]:
    """Return keys that predict in which findings the unconfirmed observations of a history would end up.

    The keys approximate the grouping of `report.groups`. The first observation of a step gives a key, and so does each
    violated rule in `CONVENTIONS`, such as that an operator restores a deleted child. If several histories have the
    same keys, rerunning one of them is enough to confirm the finding.
    """
    symptoms: set[object] = set()
    for _, in_step in groupby(result.doubtful, lambda observation: observation.step.title):
        first, *others = in_step
        difference = first.difference
        if difference.error:
            symptoms.add(first.identity)
        elif difference.rule not in CONVENTIONS:
            symptoms.add((result.history.check, difference.rule, difference.key, difference.path[:1]))
        symptoms.update(
            observation.difference.rule
            for observation in (first, *others)
            if observation.difference.rule in CONVENTIONS
        )
    return symptoms
