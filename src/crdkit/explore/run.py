"""Takes the operator through a history, and waits until the objects have come to rest."""

from __future__ import annotations

import threading
import time
from collections import Counter, defaultdict, deque
from collections.abc import Callable, Collection, Hashable, Iterable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from tempfile import TemporaryFile
from typing import Any, Final, Protocol

from crdkit.explore import comparison
from crdkit.explore.cluster import Cluster, Settings
from crdkit.explore.comparison import Difference, major
from crdkit.explore.journal import Request, rejections
from crdkit.explore.operator import Crashed, Operator
from crdkit.explore.scenario import Condition, ExploreError, Release, Scenario
from crdkit.explore.state import Masks, State
from crdkit.simulation.supervision.command import Command
from crdkit.testing import Rejected

QUIET_SECONDS: Final = 0.5
STEP_SECONDS: Final = 60.0
COMMAND_SECONDS: Final = 300.0
BUSY_SECONDS: Final = 6.0
"""How long the objects must stay the same if the operator never rests."""
REPEATS: Final = 3
"""The number of rejections, in different seconds, after which a request counts as failing."""
_IDLE_CPU_SHARE: Final = 0.04
_HOT_LOOP_RATE: Final = 1.5
"""Writes of one object per second. A timer rarely fires more than once."""


class Interrupted(Exception):
    """The exploration was stopped while a run was in progress."""


class Split(Exception):
    """The histories that have no result yet must be tried in runs of at most ``size``."""

    def __init__(self, size: int) -> None:
        self.size = max(1, size)


@dataclass
class Context:
    """The inputs that all runs share. ``patience`` is how many seconds an operator may take to recover."""

    scenario: Scenario
    release: Release
    settings: Settings
    patience: float
    masks: Masks
    previous: Release | None = None
    jobs: int = 1
    only: Sequence[str] = ()
    """The beginnings of the IDs of the histories to try. By default, all are."""
    references: list[Result] = field(default_factory=list)
    expected: list[State] = field(default_factory=list)
    """The state of an undisturbed run after each step."""
    restless: set[int] = field(default_factory=set)
    """The steps after which even the undisturbed operator keeps writing."""
    is_rerun: bool = False
    stopped: threading.Event = field(default_factory=threading.Event)
    slots: threading.Semaphore = field(default_factory=threading.Semaphore)
    """A job holds one unless it only waits."""
    clusters: list[Cluster] = field(default_factory=list)
    idle: defaultdict[int, deque[Cluster]] = field(default_factory=lambda: defaultdict(deque))
    """The clusters that no run is using, by the identity of their release."""

    @contextmanager
    def run(self, release: Release | None = None) -> Iterator[Run]:
        """Return a run on a clean cluster, by default with the current release."""
        idle = self.idle[id(release := release or self.release)]
        try:
            cluster = idle.pop()
        except IndexError:
            self.clusters.append(cluster := Cluster(self.scenario, release, self.settings, self.masks))
        run = Run(self, cluster)
        try:
            yield run
        finally:
            run.operator.programs.stop()
            idle.append(cluster)

    def fullest_step(self) -> int:
        """Return the first step after which the most objects exist."""
        return max(range(len(self.expected)), key=lambda step: len(self.expected[step].names))


class History(Protocol):
    """Something that can happen to an operator. ``str()`` describes it in a sentence."""

    @property
    def id(self) -> str:
        """The value of ``--only`` that selects this history. It begins with the name of its kind and a colon."""


@dataclass
class Result:
    """The outcome of a history, which ends at the first ``step`` after which there are ``differences``."""

    history: History
    step: int = 0
    after: str = ""
    """The title of that step, which need not be one of the scenario."""
    origin: int = 0
    """The last step of the scenario that was performed."""
    differences: list[Difference] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)
    """Observations that are listed but do not fail the exploration."""
    inconclusive: str = ""
    """Why the result is neither a pass nor a finding."""
    cause: Hashable = None
    """Results with the same cause make one finding. By default, they need differences in the same fields."""
    was_slow: bool = False
    """Whether the objects were still wrong when the operator first came to rest."""
    requests: list[Request] = field(default_factory=list)
    output: str = ""
    reruns: list[Result] = field(default_factory=list)


class Run:
    """One start of the operator on a clean cluster."""

    def __init__(self, context: Context, cluster: Cluster) -> None:
        self.context, self.cluster, self.journal, self.server = context, cluster, cluster.journal, cluster.server
        self.server.reset()
        self.journal.begin()
        self.operator = Operator(cluster, context.patience)
        self.after, self._origin, self.is_idle = "", 0, True
        self.excuses: Callable[[Difference], bool] = lambda _: False
        """Returns whether a difference from the reference is to be expected."""
        self._states: list[tuple[State, State]] = []

    def result(self, history: History, differences: Sequence[Difference] = (), **details: Any) -> Result:
        """Return the result of a history at the current step. Minor differences become notes."""
        result = Result(history, self.journal.step, self.after, self._origin, **details)
        result.differences = major(differences)
        result.notes += comparison.notes(differences)
        result.requests, result.output = list(self.journal.requests), self.operator.programs.output()
        return result

    def begin_step(self, index: int) -> None:
        """Attribute the requests from now on to a step of the scenario."""
        self.poll(0)
        self.journal.step = self._origin = index
        self.after = f"step {index} ({self.context.scenario.steps[index].title})"

    def begin_change(self, title: str) -> None:
        """Attribute the requests from now on to a further step, which the scenario lacks."""
        self.poll(0)
        self.journal.step, self.after = self.journal.step + 1, title

    def perform(self, index: int) -> None:
        """Perform a step of the scenario, without waiting for its effects. Raises `ExploreError`."""
        step, release = self.context.scenario.steps[index], self.cluster.release
        self.begin_step(index)
        try:
            step.action(self.server, self._shell)
            if index == 0:
                self.start(release)
        except Crashed:
            raise
        except (Rejected, ValueError, ExploreError) as error:
            raise ExploreError(f"{self.after} failed: {error}") from error

    def start(self, release: Release) -> None:
        """Start a release, and apply those of its manifests that need it. Raises `Rejected` or `ExploreError`."""
        self.operator.start(release, self.context.settings.kube)
        if objects := release.phase(2, self.context.settings.kube):
            self.settle(QUIET_SECONDS)
            self.server.apply(objects)

    def follow(self, last: int) -> None:
        """Perform the steps up to ``last`` undisturbed. Raises `ExploreError` if they end unlike the reference."""
        for index in range(last + 1):
            self.perform(index)
            if found := major(self.compare()):
                raise ExploreError(f"an undisturbed run differs from the reference in {found[0]._replace(detail='')}")

    def _shell(self, script: str) -> None:
        deadline = time.monotonic() + COMMAND_SECONDS
        with TemporaryFile() as output:
            with Command(["/bin/sh", "-c", script], self.cluster.environment, output=output) as command:
                while command.poll() is None and time.monotonic() < deadline:
                    self.poll(QUIET_SECONDS / 4)
            if status := command.wait():
                output.seek(max(0, output.tell() - 1000))
                raise ExploreError(f"exit status {status}: {output.read().decode(errors='replace').strip()}")

    def poll(self, pause: float) -> tuple[bool, bool]:
        """Sleep, and restart the operator if need be. Return whether anything happened, and whether objects changed."""
        if self.context.stopped.wait(pause):
            raise Interrupted
        # The status is read first, so that the request which killed the operator is known.
        status, known = self.operator.programs.exit_status(), len(self.journal.requests)
        is_active, has_changed = self.journal.update()
        was_starting = self.operator.is_starting
        self.operator.update(self.journal.requests[known:], status)
        return (True, True) if was_starting or self.operator.is_starting else (is_active, has_changed)

    def settle(self, quiet: float, seconds: float = STEP_SECONDS) -> bool:
        """Wait until the operator has been idle for ``quiet`` seconds. Return False if objects change for too long."""
        active = changed = began = time.monotonic()
        cpu = self.operator.programs.usage()[0]
        while True:
            (is_active, has_changed), now = self.poll(min(quiet / 4, QUIET_SECONDS / 2)), time.monotonic()
            used, is_runnable = self.operator.programs.usage()
            if is_active or is_runnable or abs(used - cpu) > _IDLE_CPU_SHARE * quiet:
                active, cpu = now, used
            changed, began = now if has_changed else changed, now if self.operator.is_starting else began
            self.is_idle = now - active >= quiet
            if self.is_idle or now - changed >= BUSY_SECONDS:
                return True
            if now - began > seconds + BUSY_SECONDS:
                return False

    def converge(self, is_done: Callable[[], bool], seconds: float, quiet: float, others: Collection[Run] = ()) -> None:
        """Wait until this run and any ``others`` have come to rest and ``is_done``, or for ``seconds`` more."""
        self.settle(quiet)
        for run in others:
            run.poll(0)
        deadline = time.monotonic() + seconds
        if is_done():
            return
        self.context.slots.release()
        try:
            while (left := deadline - time.monotonic()) > 0:
                pause = min(QUIET_SECONDS, left) / (1 + len(others))
                active = [run for run in (self, *others) if run.poll(pause)[0] or not run.is_idle]
                for run in active:
                    run.settle(quiet, left)
                if active and is_done():
                    return
        finally:
            self.context.slots.acquire()

    def compare(self, quiet: float = 0, *, linger: bool = False) -> list[Difference]:
        """Wait until the objects equal those of the reference or patience runs out, and return the differences.

        With ``linger``, wait that long in any case.
        """
        self.converge(lambda: not (linger or major(self.differences())), self.context.patience, QUIET_SECONDS + quiet)
        found = self.differences()
        self._states.append((self.context.expected[self.journal.step], self.journal.state()))
        return found

    def differences(self) -> list[Difference]:
        """Return the differences from the reference after the same step."""
        context, step = self.context, self.journal.step
        states = context.expected[step], self.journal.state()
        found = comparison.differences(*states) + comparison.inconsistencies([*self._states, states])
        found = [each for each in found if not self.excuses(each)]
        found += [] if step in context.restless else self.hot_loop()
        return found if major(found) else found + self.unmet()

    def unmet(self, conditions: Iterable[Condition] | None = None) -> list[Difference]:
        """Report the conditions that do not hold. By default, they are those that the current step waits for."""
        conditions = self.context.scenario.steps[self.journal.step].conditions if conditions is None else conditions
        unmet = [each for each in conditions if not each.is_met(self.server)]
        return [Difference("wait", f"wait for {each}", detail="timed out") for each in unmet]

    def failing_writes(self, found: Sequence[Difference], namespace: str = "") -> list[Difference]:
        """Report a hot loop, and the requests of this step that are rejected repeatedly or while objects are wrong."""
        requests = [it for it in self.requests(namespace) if it.step == self.journal.step]
        repeats, masks = 1 if major(found) else REPEATS, self.context.masks
        return [
            Difference("rejected", masks.original(it.object), detail=f'the server rejects "{it.target}": {it.message}')
            for it, count in rejections(requests).items()
            if count >= repeats and not masks.is_ignored(it.object)
        ] + ([] if self._origin in self.context.restless else self.hot_loop(namespace))

    def requests(self, namespace: str = "") -> list[Request]:
        """Return the operator's requests in a namespace, or by default all."""
        return [each for each in self.journal.requests if namespace in ("", each.target.namespace)]

    def hot_loop(self, namespace: str = "") -> list[Difference]:
        """Report the operator's most frequent write if it has not come to rest, and repeats that write rapidly."""
        since = self.journal.requests[-1].seconds - BUSY_SECONDS if self.journal.requests else 0
        writes = Counter(it.target for it in self.requests(namespace) if it.is_write and it.seconds > since)
        return [
            Difference("endless-writes", "the operator", detail=f"never stops writing: {target}")
            for target, count in writes.most_common(0 if self.is_idle else 1)
            if count > _HOT_LOOP_RATE * BUSY_SECONDS
        ]
