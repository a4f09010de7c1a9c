"""`Explorer`, which hands jobs to the workers, responds to their questions and has their failures confirmed."""

from __future__ import annotations

import logging
import time
from collections import deque
from collections.abc import Callable, Sequence
from typing import Final, NamedTuple

import psutil

from crdkit.checkers.report.progress import Progress
from crdkit.explore.backlog import Backlog
from crdkit.explore.plans import plan
from crdkit.explore.pool import Pool, WorkerProcess
from crdkit.explore.runs.setup import Setup
from crdkit.explore.runs.worker import Job, JobEnded, Message, Question
from crdkit.explore.scenario import ExploreError
from crdkit.explore.traces.histories import History, PlannedHistory, ReferenceRun, TimeoutReference
from crdkit.explore.traces.trace import Trace
from crdkit.explore.verdicts import controls
from crdkit.explore.verdicts.evaluator import MAX_ATTEMPTS, Candidate, Evaluator
from crdkit.explore.verdicts.waiting import Waiting

logger = logging.getLogger(__name__)

REFERENCE_RUNS: Final = 3
_WORKERS_PER_JOB: Final = 6
"""The limit on all workers, including those that only wait for an operator to recover."""
_LOAD_SECONDS: Final = 2.0
_MAX_LOAD_PERCENT: Final = 80
_MIN_FREE_BYTES: Final = 1024**3
_MAX_RERUN_HISTORIES: Final = 3
"""The number of histories with one cause that are rerun in order to confirm it."""
_REST_SECONDS: Final = 15.0
"""How long the operator is left alone between the steps of a rerun, if a step may have come too early."""
_OVERTIME_SECONDS: Final = 10.0
"""How long the runs that are under way at the time limit may go on."""


class Jobs(NamedTuple):
    """How many runs work at a time: the ``usual`` number, and up to ``most`` while the CPUs have time to spare."""

    usual: int
    most: int


class Explorer:
    """Makes the runs of an exploration, and adds their traces to an evaluator.

    ``on_finding`` is called for each error as soon as it is confirmed. Call `close` afterwards.
    """

    def __init__(
        self,
        setup: Setup,
        evaluator: Evaluator,
        jobs: Jobs,
        progress: Progress,
        on_finding: Callable[[Candidate], None],
    ) -> None:
        self._setup = setup
        self._evaluator = evaluator
        self._jobs = jobs
        self._progress = progress
        self._on_finding = on_finding
        self._pool = Pool(setup)
        self._waiting = Waiting(evaluator)
        self._urgent: deque[Job] = deque()
        """The references, the reruns and the jobs that were split. They start before any new history."""
        self._backlog = Backlog([], 1)
        self._controls: dict[str, Backlog] = {}
        """The histories that are run only if a verdict lacks a control, by `controls.group_of`."""
        self._deadline = float("inf")
        self._rest = min(_REST_SECONDS, setup.timing.recovery)
        self._next_load_check = 0.0
        self._timeout_references: set[int] = set()
        self._failed_topics: set[object] = set()
        self._announced: set[object] = set()
        """The roots of the findings so far."""

    def close(self) -> None:
        """Stop all runs, their processes and the clusters."""
        self._pool.close()

    def make_references(self, deadline: float) -> None:
        """Make the reference runs. Raises `ExploreError` if they cannot be trusted, or do not end in time.

        ``deadline`` is the `time.monotonic` of the time limit, which also applies to `explore`.
        """
        self._deadline = deadline
        self._progress.begin("Reference runs", REFERENCE_RUNS)
        self._urgent.extend(Job([ReferenceRun(number)]) for number in range(REFERENCE_RUNS))
        self._work()
        if self._under_way():
            raise ExploreError("the reference runs did not end within the --time-limit")

    def explore(self, only: Sequence[str]) -> None:
        """Plan and try the histories, unless the references are broken. Raises `ExploreError`."""
        self._announce()
        if self._evaluator.reference.is_broken:
            return
        planned = plan.plan(self._setup, self._evaluator.reference, only)
        self._evaluator.exploration.plan = planned.histories
        self._evaluator.exploration.unedited = planned.unedited
        self._evaluator.exploration.omissions = planned.omissions
        ignore = self._evaluator.policy.ignore
        wanted = [history for history in planned.histories if not ignore.matches_history(history.id)]
        self._backlog = Backlog(wanted, planned.batch_size)
        self._waiting.controls = {history.id for history in planned.unselected}
        for group in set(map(controls.group_of, wanted)):
            spare = [history for history in planned.unselected if controls.group_of(history) == group]
            spare = [history for history in spare if not ignore.matches_history(history.id)]
            self._controls[group] = Backlog(spare, planned.batch_size)
        self._progress.begin("Exploring", len(wanted))
        self._follow_up()
        self._work()
        for trace in self._waiting.stalled_failures():
            self._evaluator.add(trace)

    def _work(self) -> None:
        while time.monotonic() < self._deadline + _OVERTIME_SECONDS and self._has_work():
            while self._has_room() and (job := self._next_job()):
                self._pool.start(job)
            for process, message in self._pool.receive(timeout=1):
                self._handle(process, message)

    def _has_work(self) -> bool:
        """Return whether anything is left to do. A `TimeoutReference` counts only while a candidate depends on it."""
        if self._backlog and time.monotonic() < self._deadline:
            return True
        histories = self._under_way()
        if not all(isinstance(history, TimeoutReference) for history in histories):
            return True
        return bool(histories) and any(
            not candidate.has_timeout_reference for candidate in self._recoverable_candidates()
        )

    def _recoverable_candidates(self) -> list[Candidate]:
        candidates = (*self._evaluator.reference_candidates(), *self._evaluator.candidates())
        return [candidate for candidate in candidates if candidate.cause.can_recover]

    def _under_way(self) -> list[History]:
        """Return the histories that are being tried, or are about to be."""
        histories = [history for job in self._urgent for history in job.histories]
        for process in self._pool.busy:
            assert process.job is not None
            histories += [history for history in process.job.histories if history.id in process.open]
        return histories

    def _has_room(self) -> bool:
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
            return True  # A finding must not wait for the end of a long job.
        return working < self._jobs.most and self._has_idle_cpu()

    def _has_idle_cpu(self) -> bool:
        """Return True at most once in each period, if the CPUs have had time to spare since the last check."""
        if time.monotonic() < self._next_load_check:
            return False
        self._next_load_check = time.monotonic() + _LOAD_SECONDS
        load: float = psutil.cpu_percent()
        return load < _MAX_LOAD_PERCENT

    def _next_job(self) -> Job | None:
        if self._urgent:
            return self._urgent.popleft()
        if self._backlog and time.monotonic() < self._deadline:
            return self._backlog.take(self._failed_topics)
        return None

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
                if process.job and not process.job.rest and _may_be_early_reference(message):
                    self._urgent.append(process.job._replace(rest=self._rest))
                else:
                    self._add(message)
            case JobEnded():
                self._on_job_ended(process, message)

    def _on_job_ended(self, process: WorkerProcess, ended: JobEnded) -> None:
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
        history = trace.history
        self._waiting.forget(history.id)
        self._evaluator.add(trace)
        if isinstance(history, ReferenceRun):
            self._evaluator.check_reference(trace)
            self._progress.advance()
            return
        if isinstance(history, PlannedHistory) and history.id not in self._waiting.controls:
            verdicts = self._evaluator.verdicts(history.id)
            self._waiting.note_timeouts(verdicts[-1])
            if verdicts[-1].failure:
                self._failed_topics.add(history.topic)
            if len(verdicts) == 1:
                self._progress.advance()
        self._follow_up()

    def _follow_up(self) -> None:
        """Start what the candidates need in order to be confirmed, and announce those that are."""
        under_way = {history.id for history in self._under_way()}
        waiting = [candidate for candidate in self._recoverable_candidates() if not candidate.has_timeout_reference]
        self._start_timeout_references({candidate.failure.step.index for candidate in waiting})
        for candidate in self._evaluator.candidates():
            if not (candidate.is_lasting and candidate.has_recurred) and under_way.isdisjoint(candidate.attempts):
                self._rerun(candidate)
        for group in self._evaluator.lacking_controls() - set(map(controls.group_of, self._under_way())):
            if self._controls[group]:
                self._urgent.append(self._controls[group].take(()))
        self._announce()

    def _announce(self) -> None:
        for finding in self._evaluator.findings():
            if finding.failure.evidence.harm and self._announced.isdisjoint(finding.failure.roots):
                self._on_finding(finding)
            self._announced |= finding.failure.roots

    def _rerun(self, candidate: Candidate) -> None:
        rest = self._rest if candidate.may_be_early else 0
        for attempts in list(candidate.attempts.values())[:_MAX_RERUN_HISTORIES]:
            if len(attempts) < MAX_ATTEMPTS:
                first = attempts[0].trace
                # A rerun in another namespace would make every hash of the namespace look random.
                job = Job([first.history], in_copies=first.is_copy, rest=rest)
                self._urgent.insert(0 if candidate.failure.evidence.harm else len(self._urgent), job)
                return

    def _start_timeout_references(self, steps: set[int]) -> None:
        for step in sorted(steps - self._timeout_references):
            self._timeout_references.add(step)
            self._urgent.appendleft(Job([TimeoutReference(step)]))


def _may_be_early_reference(trace: Trace) -> bool:
    """Return whether a step of a reference was rejected while the operator may still have worked on an earlier one."""
    return trace.history.check == "reference" and any(step.failure and step.failure.code for step in trace.steps[2:])
