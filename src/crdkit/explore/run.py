"""Takes the operator through the scenario once, with at most one fault."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from tempfile import TemporaryFile
from typing import Final

from crdkit.explore.cluster import Cluster
from crdkit.explore.plan import Experiment, Request, Target
from crdkit.explore.scenario import ExploreError, Scenario
from crdkit.explore.state import Difference, Masks, Snapshot, State
from crdkit.server.test_hooks.faults import Fault
from crdkit.server.test_hooks.matching import RequestMatcher
from crdkit.supervision.command import Command
from crdkit.testing import Rejected

QUIET_SECONDS: Final = 0.5
REFERENCE_QUIET_SECONDS: Final = 2.0
START_SECONDS: Final = 120.0
STEP_SECONDS: Final = 60.0
COMMAND_SECONDS: Final = 300.0
WATCH_LAG_SECONDS: Final = 1.0
BUSY_SECONDS: Final = 6.0
"""How long the state must stay the same if the operator never rests."""
_IDLE_CPU_SHARE: Final = 0.04
_ENDLESS_WRITES: Final = 6
"""How many writes within `BUSY_SECONDS` make a hot loop."""
_MAX_RESTARTS: Final = 5


class Interrupted(Exception):
    """The exploration was stopped while a run was in progress."""


@dataclass
class Context:
    """The inputs that all runs share. ``patience`` is how many seconds an operator may take to recover."""

    scenario: Scenario
    command: Sequence[str]
    patience: float
    masks: Masks
    expected: list[State] = field(default_factory=list)
    """The state of an undisturbed run after each step."""
    restless: set[int] = field(default_factory=set)
    """The steps after which even the undisturbed operator keeps writing."""
    stopped: threading.Event = field(default_factory=threading.Event)


@dataclass
class Result:
    """The outcome of a run, which ends at the first ``step`` after which there are ``differences``."""

    experiment: Experiment | None = None
    step: int = 0
    fired: bool = False
    differences: list[Difference] = field(default_factory=list)
    inconclusive: str = ""
    """Why the run is neither a pass nor a finding."""
    requests: list[Request] = field(default_factory=list)
    output: str = ""
    snapshots: list[Snapshot] = field(default_factory=list)
    """The objects after each step of an undisturbed run."""
    initial: set[str] = field(default_factory=set)
    """The objects before the first step of an undisturbed run."""
    names: set[str] = field(default_factory=set)
    gaps: list[str] = field(default_factory=list)


class Run:
    """One start of the operator on a clean cluster. Call one of the public methods, and then `close`.

    ``on_wait`` is called with the step when the run begins a long wait, in which it needs little CPU.
    """

    def __init__(self, context: Context, cluster: Cluster, on_wait: Callable[[int], object]) -> None:
        self._context, self._cluster, self._on_wait = context, cluster, on_wait
        cluster.begin_run()
        self._operator = cluster.operator
        self._began, self._starts, self._is_watching = time.monotonic(), 0, False
        self._is_idle, self._kills = True, False
        self._watches: set[Target] = set()
        self._closed_watches: set[Target] = set()
        self._history: list[tuple[State, State]] = []
        self._state: tuple[int, State] | None = None
        self.result = Result()

    def close(self) -> None:
        """Stop the operator, and complete the result."""
        self.result.output, self.result.names = self._operator.finish(), set(self._cluster.names)

    def reference(self) -> None:
        """Run without a fault, and keep the objects after each step. Raises `ExploreError` if anything fails."""
        self.result.initial = set(self._cluster.snapshot().untouched)
        for index, step in enumerate(self._context.scenario.steps):
            self._perform(index)
            deadline = time.monotonic() + max(self._context.patience, STEP_SECONDS)
            while (settled := self._settle(REFERENCE_QUIET_SECONDS, deadline)) and self._unmet():
                pass
            if unmet := self._unmet():
                raise ExploreError(f"after step {index} ({step.title}), {unmet[0]}")
            if not settled:
                writes = ", ".join(map(str, self._endless_writes())) or "the objects keep changing"
                raise ExploreError(f"after step {index} ({step.title}), {writes}")
            if endless := self._endless_writes():
                self._context.restless.add(index)
                self.result.differences, self.result.step = self.result.differences or endless, index
            self.result.snapshots.append(self._cluster.snapshot())
        self.result.gaps = self._cluster.simulation.gaps()

    def control(self, last: int) -> None:
        """Run without a fault, and find what changes by itself in a long wait after step ``last``."""
        for index in range(last + 1):
            self._perform(index)
            if self._compare(QUIET_SECONDS, linger=index == last):
                return

    def experiment(self, experiment: Experiment) -> None:
        """Run with a fault, until a step ends differently than in the reference."""
        result = self.result
        result.experiment = experiment
        for index in range(len(self._context.scenario.steps)):
            is_faulty = index == experiment.step
            if is_faulty:
                self._arm(experiment)
            if not self._try(index):
                return
            if is_faulty and experiment.fault == "down" and self._await_kill():
                continue
            # Repeating a create or a delete after a back-off can do harm, though all looks well until then.
            may_repeat = experiment.fault == "lost" and experiment.target.verb in ("create", "delete")
            lag = WATCH_LAG_SECONDS if is_faulty and experiment.fault == "stale" else 0
            if self._compare(QUIET_SECONDS + lag, linger=is_faulty and may_repeat):
                return
            if is_faulty and not result.fired:
                result.inconclusive = "the fault never fired"
                return
            self._cluster.faults.clear()

    def _try(self, index: int) -> bool:
        """Perform a step, and return whether that succeeded."""
        is_down = self._operator.exit_status() is not None
        try:
            self._perform(index)
        except ExploreError as error:
            if is_down:
                self.result.inconclusive = "the next step needs the operator"
            else:
                self.result.differences = [Difference("step-failed", "the scenario", detail=str(error))]
            return False
        return True

    def _perform(self, index: int) -> None:
        step, self.result.step = self._context.scenario.steps[index], index
        try:
            step.action(self._cluster, self._shell)
        except (Rejected, ValueError, ExploreError) as error:
            raise ExploreError(f"step {index} ({step.title}) failed: {error}") from error
        if index == 0:
            self._start()

    def _shell(self, script: str) -> None:
        deadline = time.monotonic() + COMMAND_SECONDS
        with TemporaryFile() as output:
            with Command(["/bin/sh", "-c", script], self._cluster.environment, output=output) as command:
                while command.poll() is None and time.monotonic() < deadline:
                    self._poll(QUIET_SECONDS / 4)
            if status := command.wait():
                output.seek(max(0, output.tell() - 1000))
                raise ExploreError(f"exit status {status}: {output.read().decode(errors='replace').strip()}")

    def _start(self) -> None:
        self._operator.start()
        self._starts, self._is_watching = self._starts + 1, False
        self._started_at, self._closed_watches = time.monotonic(), set(self._watches)

    def _arm(self, experiment: Experiment) -> None:
        self._revision_before, self._kills = self._cluster.revision, experiment.fault not in ("error", "lost")
        self._cluster.inject(
            Fault(
                experiment.target.matcher(self._cluster.user),
                code=500 if experiment.fault == "error" else None,
                drop=experiment.fault != "error",
                on_drop=self._operator.kill if self._kills else None,
                nth=experiment.nth,
                changes_only=True,
            )
        )

    def _restart(self, status: int) -> None:
        """Start the operator again, as a kubelet would. Raises `ExploreError` if no fault explains its exit."""
        experiment = self.result.experiment
        if experiment is None or not self.result.fired:
            raise ExploreError(f"the operator exited with status {status}")
        if experiment.fault == "stale" and self._starts == 1:
            resource = {"group": experiment.target.group, "resource": experiment.target.resource}
            lists, watches = (RequestMatcher(verb=verb, **resource) for verb in ("list", "watch"))
            self._cluster.inject(Fault(lists, stale=str(self._revision_before)))
            self._cluster.inject(Fault(watches, None, lag=WATCH_LAG_SECONDS))
        if self._starts <= _MAX_RESTARTS:
            self._start()

    def _poll(self, pause: float) -> bool:
        """Sleep for ``pause`` seconds, collect the operator's requests, and return whether it has tried to write."""
        if self._context.stopped.wait(pause):
            raise Interrupted
        seconds, has_written = time.monotonic() - self._began, False
        for each in self._cluster.take_requests():
            info = each.target
            self._is_watching |= info.verb in ("list", "watch")
            if info.resource not in ("events", "leases"):
                target = Target(info.verb, info.group, info.resource, info.subresource, info.namespace, info.name)
                fault = "kill" if each.fault and self._kills and each.changed else each.fault
                request = Request(self.result.step, seconds, target, each.code, each.changed, each.allows_stale, fault)
                self.result.requests.append(request)
                if info.verb == "watch":
                    self._watches.add(target)
                    self._closed_watches.discard(target)
                self.result.fired |= bool(each.fault)
                has_written |= request.is_write
        return has_written

    def _await_kill(self) -> bool:
        """Wait until the fault has killed the operator, and return whether it has before the step was over."""
        deadline = time.monotonic() + self._context.patience
        while self._settle(QUIET_SECONDS, deadline, restart=False) and not self.result.fired and self._differences():
            self._on_wait(self.result.step)
        return self.result.fired

    def _settle(self, quiet: float, deadline: float, *, restart: bool = True) -> bool:
        """Wait until the operator has been idle for ``quiet`` seconds, and return False if the deadline comes first."""
        active = changed = time.monotonic()
        cpu, state = self._operator.activity()[0], self._current().objects
        while True:
            has_written, now = self._poll(quiet / 4), time.monotonic()
            if (status := self._operator.exit_status()) is not None:
                self._poll(0)  # The request that killed the operator may have been recorded since.
                if not restart and self.result.fired:
                    return True
                self._restart(status)
            if self._is_starting():
                active = changed = now
                deadline = max(deadline, now + BUSY_SECONDS)
            if state != (state := self._current().objects):
                active = changed = now
            used, is_runnable = self._operator.activity()
            if has_written or is_runnable or self._cluster.is_busy or abs(used - cpu) > _IDLE_CPU_SHARE * quiet:
                active, cpu = now, used
            self._is_idle = now - active >= quiet
            if self._is_idle or now - changed >= BUSY_SECONDS:
                return now <= deadline
            if now > deadline + BUSY_SECONDS:
                return False

    def _is_starting(self) -> bool:
        """Return whether the operator has yet to open its watches. Raises `ExploreError` if it never does."""
        seconds = time.monotonic() - self._started_at
        if self._starts > _MAX_RESTARTS:
            return False
        if not self._is_watching and seconds > START_SECONDS:
            raise ExploreError(f"the operator did not list or watch anything in {START_SECONDS:g} seconds")
        return not self._is_watching or (bool(self._closed_watches) and seconds < self._context.patience)

    def _compare(self, quiet: float, *, linger: bool) -> list[Difference]:
        """Wait until the state equals the reference or patience runs out, and keep and return the differences."""
        self._settle(quiet, time.monotonic() + STEP_SECONDS)
        deadline, revision = time.monotonic() + self._context.patience, self._cluster.revision
        if (found := self._differences()) or linger:
            self._on_wait(self.result.step)
        while (found or linger) and time.monotonic() < deadline:
            is_active = self._poll(QUIET_SECONDS) or not self._is_idle or self._operator.exit_status() is not None
            if is_active or revision != self._cluster.revision:
                self._settle(quiet, deadline)
                revision, found = self._cluster.revision, self._differences()
        self.result.differences = found
        self._history.append((self._context.expected[self.result.step], self._current()))
        return found

    def _current(self) -> State:
        if self._state is None or self._state[0] != self._cluster.revision:
            self._state = self._cluster.revision, self._context.masks.state(self._cluster.snapshot())
        return self._state[1]

    def _differences(self) -> list[Difference]:
        context, step = self._context, self.result.step
        states = context.expected[step], self._current()
        found = context.masks.differences(*states) + context.masks.inconsistencies([*self._history, states])
        if self._starts > _MAX_RESTARTS and self._operator.exit_status() is not None:
            found.append(Difference("crash-loop", "the operator", detail="exits after every restart"))
        return found + ([] if step in context.restless else self._endless_writes()) or self._unmet()

    def _unmet(self) -> list[Difference]:
        conditions = self._context.scenario.steps[self.result.step].conditions
        unmet = [each for each in conditions if not each.is_met(self._cluster)]
        return [Difference("wait", f"wait for {each}", detail="timed out") for each in unmet]

    def _endless_writes(self) -> list[Difference]:
        """Report the operator's latest write if it has not come to rest, and has been writing steadily."""
        now = time.monotonic() - self._began
        writes = [each for each in self.result.requests if each.is_write and now - each.seconds <= BUSY_SECONDS]
        if self._is_idle or len(writes) < _ENDLESS_WRITES:
            return []
        return [Difference("endless-writes", "the operator", detail=f"never stops writing: {writes[-1].target}")]
