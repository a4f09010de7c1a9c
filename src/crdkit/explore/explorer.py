"""Schedules the runs of an exploration, confirms what they find, and groups it by cause."""

from __future__ import annotations

import logging
import threading
import time
from collections import defaultdict, deque
from collections.abc import Callable, Iterable, Sequence
from concurrent.futures import Future, ThreadPoolExecutor, wait
from contextlib import ExitStack
from dataclasses import replace
from typing import Any, Final, NamedTuple

from crdkit.checkers.report.progress import Progress
from crdkit.explore import drift, edits, faults, reference, upgrade
from crdkit.explore.run import Context, History, Interrupted, Result, Split
from crdkit.explore.scenario import ExploreError
from crdkit.explore.state import format_path
from crdkit.simulation.simulation import StillBusy

logger = logging.getLogger(__name__)

Job = Sequence[History]
"""The histories that share a run."""


class Kind(NamedTuple):
    """A kind of history: those to try, the most promising first, and how to try up to ``batch`` of them at once."""

    plan: Callable[[Context], Sequence[History]]
    perform: Callable[[Context, Sequence[Any]], Iterable[Result]]
    batch: Callable[[Context], int] = lambda _: 1


KINDS: Final = {
    "reference": Kind(reference.plan, reference.perform),
    "upgrade": Kind(upgrade.plan, upgrade.perform),
    "edits": Kind(edits.plan, edits.perform, edits.batch),
    "drift": Kind(drift.plan, drift.perform),
    "faults": Kind(faults.plan, faults.perform),
}
RERUNS: Final = 2
NOT_RUN: Final = "the time budget ran out"
_WAITING_PER_JOB: Final = 8
_MAX_SECOND_ROUND: Final = 13


def kind_of(history: History) -> str:
    """Return the name of a history's kind."""
    return history.id.partition(":")[0]


def recurrences(result: Result) -> int:
    """Return the number of reruns that showed at least one of the same differences."""
    keys = {each.key for each in result.differences}
    return sum(any(each.key in keys for each in rerun.differences) for rerun in result.reruns)


class Finding(NamedTuple):
    """The results with the same cause. The first is one that has recurred, if there is any."""

    results: list[Result]

    @property
    def is_confirmed(self) -> bool:
        """Whether the finding has recurred, in a rerun or, as a race often does, after another fault."""
        first, *others = self.results
        return recurrences(first) > 0 or (kind_of(first.history) == "faults" and bool(others))


def group(results: Iterable[Result]) -> list[Finding]:
    """Group the results that have differences by their cause."""
    groups: defaultdict[object, list[Result]] = defaultdict(list)
    for result in (each for each in results if each.differences):
        # The point of a fault, or a race, decides which objects have the same field wrong or are recreated.
        cause = result.cause or frozenset(it.path or it.rule == "recreated" or it.key for it in result.differences)
        is_doubtful = kind_of(result.history) != "faults" and bool(result.reruns) and not recurrences(result)
        groups[kind_of(result.history), cause, is_doubtful].append(result)
    return [Finding(sorted(each, key=lambda result: -recurrences(result))) for each in groups.values()]


class Explorer:
    """Runs the operator on a pool of clusters, ``context.jobs`` jobs at a time. Call `close` afterwards.

    Jobs that only wait for the operator's back-off do not count, unless that number is 1.
    """

    def __init__(self, context: Context, progress: Progress) -> None:
        self.context, self._progress = context, progress
        context.slots = threading.Semaphore(context.jobs)
        self._capacity = context.jobs * _WAITING_PER_JOB if context.jobs > 1 else 1
        self._threads = ThreadPoolExecutor(self._capacity)
        self.internal_errors: list[str] = []

    def close(self) -> None:
        """Stop all runs, their processes and the clusters."""
        self.context.stopped.set()
        self._threads.shutdown(cancel_futures=True)
        with ExitStack() as cleanup:
            for cluster in self.context.clusters:
                cleanup.callback(cluster.close)

    def learn(self) -> None:
        """Make the reference runs. Raises `ExploreError` if they cannot be trusted."""
        reference.learn(self.context, self._all("Reference runs", [[each] for each in reference.plan(self.context)]))

    def plan(self) -> list[History]:
        """Return the histories whose ID begins as the user has asked, or all."""
        only, planned = self.context.only, list[History]()
        for name, kind in KINDS.items():
            if name != "reference" and (not only or any(each.startswith(name) for each in only)):
                try:
                    planned += kind.plan(self.context)
                except Exception as error:  # noqa: BLE001 (the other kinds can still be tried)
                    self._note_internal_error(error, name)
        chosen = {each: [it.id for it in planned if f"{it.id}:".startswith(f"{each}:")] for each in only}
        if unknown := [each for each, ids in chosen.items() if ":" in each and not ids]:
            raise ExploreError(f"no history matches --only {unknown[0]}")
        return [each for each in planned if not only or any(each.id in ids for ids in chosen.values())]

    def explore(self, histories: Sequence[History], budget: float) -> list[Result]:
        """Return the result of each history. The kinds take turns, and none is started after ``budget`` seconds."""
        results = self._all("Exploring", self._batches(histories), deadline=time.monotonic() + budget)
        by_id = {each.history.id: each for each in results}
        results = [by_id.get(each.id) or Result(each, inconclusive=NOT_RUN) for each in histories]
        if looping := [each for each in self.context.references if each.differences]:
            looping[0].reruns = [each for each in self.context.references if each is not looping[0]]
            results.insert(0, looping[0])
        return results

    def confirm(self, results: Sequence[Result]) -> None:
        """Rerun some results of each finding, and more of those that did not recur. Remove what is no difference."""
        for size in (1, _MAX_SECOND_ROUND):
            chosen: list[Result] = []
            for finding in (each for each in group(results) if not each.results[0].reruns):
                chosen += finding.results[: max(size, KINDS[kind_of(finding.results[0].history)].batch(self.context))]
            # Edits that fail at the same step share a run, which then waits only once.
            steps = {each.step for each in chosen}
            jobs = [job for step in steps for job in self._batches([it.history for it in chosen if it.step == step])]
            controls = [[reference.Control(step)] for step in {each.origin for each in chosen}]
            reruns = self._all("Confirming", controls + jobs * RERUNS, is_rerun=True) if chosen else []
            for result in chosen:
                result.reruns = [each for each in reruns if each.history is result.history]
                _discount_chance(result)
            for result in results:
                for control in (it for it in reruns if it.history == reference.Control(result.origin)):
                    _discount_control(result, control)

    def _note_internal_error(self, error: Exception, place: str) -> None:
        logger.error("crdkit: internal error in %s", place, exc_info=error)
        self.internal_errors.append(f"{type(error).__name__}: {error}")

    def _batches(self, histories: Sequence[History]) -> list[Job]:
        by_kind = {name: [each for each in histories if kind_of(each) == name] for name in KINDS}
        return [job for name, own in by_kind.items() if own for job in _chunks(own, KINDS[name].batch(self.context))]

    def _all(
        self, title: str, jobs: Sequence[Job], *, deadline: float = float("inf"), is_rerun: bool = False
    ) -> list[Result]:
        """Perform jobs, taking one of each kind in turn. Raises the `ExploreError` of a reference run."""
        self._progress.begin(title, sum(map(len, jobs)))
        queues = {name: deque(job for job in jobs if kind_of(job[0]) == name) for name in KINDS}
        results: list[Result] = []
        pending: set[Future[tuple[list[Result], list[Job]]]] = set()
        while (names := [name for name in queues if queues[name] and time.monotonic() < deadline]) or pending:
            can_start = bool(names) and len(pending) < self._capacity and self.context.slots.acquire(blocking=False)
            if can_start:
                queues[names[0]] = queues.pop(names[0])
                pending.add(self._threads.submit(self._job, queues[names[0]].popleft(), is_rerun=is_rerun))
            done, pending = wait(pending, 0 if can_start else 0.1, "FIRST_COMPLETED")
            for finished, again in (future.result() for future in done):
                results += finished
                for job in reversed(again):
                    queues[kind_of(job[0])].appendleft(job)
                for _ in finished:
                    self._progress.advance()
        return results

    def _job(self, histories: Sequence[History], *, is_rerun: bool) -> tuple[list[Result], list[Job]]:
        """Return the results of a job, and the jobs for its histories that must be tried again."""
        results: list[Result] = []
        size, reason = 0, ""
        try:
            results.extend(KINDS[kind_of(histories[0])].perform(replace(self.context, is_rerun=is_rerun), histories))
        except Split as split:
            size = split.size
        except Interrupted:
            raise
        except Exception as error:
            if not isinstance(error, ExploreError | StillBusy):
                self._note_internal_error(error, histories[0].id)
            if not self.context.references:
                raise ExploreError(str(error)) from error
            reason = str(error) or type(error).__name__
        finally:
            self.context.slots.release()
        rest = [each for each in histories if not any(each is result.history for result in results)]
        if size:
            return results, _chunks(rest, size)
        return results + [Result(each, inconclusive=reason) for each in rest], []


def _chunks(histories: Sequence[History], size: int) -> list[Job]:
    return [histories[start : start + size] for start in range(0, len(histories), size)]


def _discount_chance(result: Result) -> None:
    """Remove the differences that the reruns explain: the first run was too hurried, or an expected value is random."""
    if kind_of(result.history) != "edits":
        return
    values = [{each.key: each.expected for each in rerun.differences} for rerun in result.reruns]
    written = [it for it in result.differences if it.actual]
    random = [it for it in written if len({each[it.key] for each in values if it.key in each}) > 1]
    result.notes += [f"{it.object}: {format_path(it.path)} varies between runs" for it in random]
    result.differences = [each for each in result.differences if each not in random]
    was_hurried = any(it.rule != "crash" for it in result.differences) and not recurrences(result)
    if was_hurried and (slow := [it for it in result.reruns if it.was_slow]):
        vars(result).update(vars(slow[0]), reruns=[each for each in result.reruns if each is not slow[0]])


def _discount_control(result: Result, control: Result) -> None:
    """Remove the differences that a long wait causes even in an undisturbed run."""
    keys = {each.key for each in control.differences}
    if result.differences and kind_of(result.history) != "reference":
        first, result.differences = result.differences[0], [it for it in result.differences if it.key not in keys]
        if not result.differences:
            result.inconclusive = f"a long undisturbed run differs too; ignore {first._replace(detail='')}"
