"""Schedules the runs of an exploration, and groups their results into findings."""

from __future__ import annotations

import queue
import threading
import time
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from concurrent.futures import Future, ThreadPoolExecutor, wait
from contextlib import ExitStack, closing, contextmanager
from dataclasses import dataclass, field
from functools import partial
from typing import Final

from crdkit.explore import plan
from crdkit.explore.cluster import Cluster
from crdkit.explore.plan import Experiment
from crdkit.explore.run import Context, Interrupted, Result, Run
from crdkit.explore.scenario import ExploreError
from crdkit.explore.state import Difference
from crdkit.meta.version import KubeVersion
from crdkit.report.progress import Progress

REFERENCES: Final = 3
RERUNS: Final = 2
NOT_RUN: Final = "the time budget ran out"
_WAITING_PER_JOB: Final = 8
_OUTPUT_LINES: Final = 30


@dataclass
class Finding:
    """The runs that ended with the same differences, and the reruns of the first of them."""

    results: list[Result]
    reruns: list[Result] = field(default_factory=list)

    @property
    def recurred(self) -> int:
        """The number of reruns that showed at least one of the same differences."""
        return sum(not _signature(self.results[0]).isdisjoint(_signature(rerun)) for rerun in self.reruns)


def _signature(result: Result) -> frozenset[tuple[str, ...]]:
    return frozenset(difference[:3] for difference in result.differences)


class Explorer:
    """Runs the operator on a pool of clusters, at most ``jobs`` runs at a time.

    Runs that only wait for the operator's back-off do not count, unless ``jobs`` is 1. Call `close` afterwards.
    """

    def __init__(self, context: Context, kube: KubeVersion, jobs: int, progress: Progress) -> None:
        self._context, self._kube, self._progress = context, kube, progress
        self._slots = threading.Semaphore(jobs)
        self._threads = ThreadPoolExecutor(jobs * _WAITING_PER_JOB if jobs > 1 else 1)
        self._idle: queue.SimpleQueue[Cluster] = queue.SimpleQueue()
        self._cleanup = ExitStack()
        self._lock = threading.Lock()
        self._controls: dict[int, Future[Result]] = {}
        self.references: list[Result] = []

    def close(self) -> None:
        """Stop all runs, their processes and the clusters."""
        self._context.stopped.set()
        self._threads.shutdown(cancel_futures=True)
        self._cleanup.close()

    def learn(self) -> list[Experiment]:
        """Make the reference runs, and return the experiments. Raises `ExploreError` if they cannot be trusted."""
        context, steps = self._context, self._context.scenario.steps
        self.references = self._all("Reference runs", [Run.reference] * REFERENCES)
        context.masks.learn_names([result.names for result in self.references])
        for index, snapshots in enumerate(zip(*(result.snapshots for result in self.references), strict=True)):
            states = [context.masks.state(snapshot) for snapshot in snapshots]
            names = {name for state in states for name in (*state.objects, *state.deletions)}
            if disputed := sorted(name for name in names if len({state.get(name) is None for state in states}) > 1):
                message = f"after step {index} ({steps[index].title}), only some undisturbed runs have "
                raise _failure(f"{message}{', '.join(disputed)}. Add a wait, or ignore them.", self.references[0])
            context.masks.learn_fields(states)
            for state in states[1:]:
                states[0].deletions.update(state.deletions - states[0].deletions)
            context.expected.append(states[0])
        experiments = plan.experiments([result.requests for result in self.references], context.masks, len(steps))
        if not any(each.step for each in experiments):
            raise _failure("the operator changed nothing in response to the steps", self.references[0])
        return experiments

    def explore(self, experiments: Sequence[Experiment], budget: float) -> list[Result]:
        """Return the result of each experiment. None is started after ``budget`` seconds."""
        results = self._all("Exploring", [_experiment(each) for each in experiments], time.monotonic() + budget)
        for experiment, result in zip(experiments, results, strict=True):
            result.experiment = experiment
            if result.differences and result.step in self._controls:
                self._discount(result, self._controls[result.step].result())
        return results

    def _discount(self, result: Result, control: Result) -> None:
        """Remove the differences that the long wait causes even without a fault."""
        drift = _signature(control)
        result.differences = [each for each in result.differences if each[:3] not in drift]
        if not result.differences:
            result.inconclusive = f"without a fault too, after a long wait: {control.differences[0]}"

    def group(self, results: Iterable[Result]) -> list[Finding]:
        """Group the runs that have differences, including a reference run with a hot loop."""
        groups: defaultdict[object, list[Result]] = defaultdict(list)
        for result in (*self.references, *results):
            if result.differences:
                groups[_signature(result)].append(result)
        return [Finding(sorted(group, key=lambda result: not result.fired)) for group in groups.values()]

    def rerun(self, findings: Sequence[Finding]) -> None:
        """Repeat the first run of each finding, to check whether it recurs."""
        pairs = [(each, each.results[0].experiment) for each in findings for _ in range(RERUNS)]
        actions = [_experiment(experiment) if experiment else Run.reference for _, experiment in pairs]
        for (finding, _), result in zip(pairs, self._all("Confirming", actions), strict=True):
            finding.reruns.append(result)

    def _all(
        self, title: str, actions: Sequence[Callable[[Run], None]], deadline: float = float("inf")
    ) -> list[Result]:
        self._progress.begin(title, len(actions))
        futures = [self._threads.submit(self._run, action, deadline) for action in actions]
        pending = set(futures)
        while pending:
            done, pending = wait(pending, return_when="FIRST_COMPLETED")
            for future in done:
                future.result()
                self._progress.advance()
        return [future.result() for future in futures]

    def _run(self, action: Callable[[Run], None], deadline: float = float("inf")) -> Result:
        with ExitStack() as slot:
            slot.enter_context(self._slots)
            if self._context.stopped.is_set():
                raise Interrupted
            if time.monotonic() > deadline:
                return Result(inconclusive=NOT_RUN)
            failure = None
            with (
                self._cluster() as cluster,
                closing(Run(self._context, cluster, partial(self._on_wait, slot))) as run,
            ):
                try:
                    action(run)
                except ExploreError as error:
                    failure = error
        if failure and not self._context.expected:
            raise _failure(str(failure), run.result)
        if failure and run.result.fired:
            run.result.differences = [Difference("crash-loop", "the operator", detail=str(failure))]
        elif failure:
            run.result.inconclusive = str(failure)
        return run.result

    def _on_wait(self, slot: ExitStack, step: int) -> None:
        slot.close()
        with self._lock:
            if step not in self._controls and not self._context.stopped.is_set():
                self._controls[step] = self._threads.submit(self._run, partial(Run.control, last=step))

    @contextmanager
    def _cluster(self) -> Iterator[Cluster]:
        try:
            cluster = self._idle.get_nowait()
        except queue.Empty:
            cluster = Cluster(self._context.scenario, self._kube).start()
            self._cleanup.callback(cluster.stop)
            cluster.set_up(self._context.command)
        yield cluster
        self._idle.put(cluster)


def _experiment(experiment: Experiment) -> Callable[[Run], None]:
    return partial(Run.experiment, experiment=experiment)


def _failure(message: str, result: Result) -> ExploreError:
    lines = result.output.splitlines()[-_OUTPUT_LINES:]
    if "address already in use" in result.output.lower():
        message += ". Several copies run at once: turn off its metrics and health ports, or pass --jobs 1."
    return ExploreError("\n  ".join([f"{message}\nThe operator's output:", *(lines or ["(none)"])]))
