"""Faults: one write fails, the operator is killed after it, a cache lags, or discovery fails at the start."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator, Sequence
from functools import partial
from typing import Final, NamedTuple

from crdkit.apiserver.test_hooks.faults import Fault
from crdkit.apiserver.test_hooks.matching import RequestMatcher
from crdkit.explore.comparison import Difference, major
from crdkit.explore.journal import Request, Target
from crdkit.explore.operator import Crashed
from crdkit.explore.reference import Reference
from crdkit.explore.run import QUIET_SECONDS, Context, Result, Run
from crdkit.explore.scenario import ExploreError
from crdkit.explore.state import Masks, State

WATCH_LAG_SECONDS: Final = 1.0
FAULTS: Final = {
    "kill": "The operator is killed and restarted just after {write}.",
    "error": "The server responds with 500 to {write}.",
    "lost": "The response to {write} is lost.",
    "lag": "The operator's watch of {resource} lags by a second.",
    "down": "The operator is killed just after {write}, and stays down through the next step.",
    "stale": "The operator is killed just after {write}, and then lists {resource} as they were before the step.",
    "discovery": "The server responds with 503 to {write}.",
}
"""The sorts of faults, the most promising first."""
_KILLING: Final = ("kill", "down", "stale")
_WEBHOOK_FAILURE: Final = re.compile("failed calling webhook|conversion webhook for")
_MAX_DISCOVERY_REPEATS: Final = 3


class Experiment(NamedTuple):
    """One fault at one request. The order of writes varies, so it is the nth change to its target within its step."""

    fault: str
    step: int
    target: Target
    nth: int
    user: str

    @property
    def id(self) -> str:
        """The value of ``--only`` that selects this experiment."""
        return f"faults:{self.fault}:{self.step}:{str(self.target).replace(' ', ':')}:{self.nth}"

    def __str__(self) -> str:
        write = f'"{self.target}"' + (f" (number {self.nth})" if self.nth > 1 else "")
        return f"In step {self.step}: " + FAULTS[self.fault].format(write=write, resource=self.target.resource)


def plan(context: Context) -> list[Experiment]:
    """Return the experiments for the writes of the undisturbed runs, the most promising first."""
    runs = [(each.requests, each.history.changes) for each in context.references if isinstance(each.history, Reference)]
    seen = Counter(write for requests, changes in runs for write in _writes(requests, changes, context.masks))
    # An update that only some runs made depends on timing, so that a fault would rarely meet it.
    writes = [each for each, count in seen.items() if count == len(runs) or each.target.verb in ("create", "delete")]
    requests = [each for run, _ in runs for each in run]
    watched = {each.target[1:3] for each in requests if each.target.verb == "watch"}
    may_be_stale = {each.target[1:3] for each in requests if each.allows_stale}
    planned = [each._replace(fault=fault) for each in writes for fault in ("kill", "error", "lost")]
    planned += [each._replace(fault="down") for each in writes if each.step + 1 < len(context.scenario.steps)]
    for (step, resource), last in {(each.step, each.target[1:3]): each for each in writes}.items():
        if resource in may_be_stale:
            planned.append(last._replace(fault="stale"))
        if resource in watched and step:
            planned.append(Experiment("lag", step, Target("watch", *resource, "", "", ""), 1, last.user))
    planned += _discovery(runs[0][0])
    order = list(FAULTS)
    return sorted(planned, key=lambda it: (it.target.verb in ("update", "patch"), it.nth, order.index(it.fault)))


def _writes(requests: Sequence[Request], changes: Counter[tuple[int, str]], masks: Masks) -> Iterator[Experiment]:
    """Yield the writes that changed an object, without the periodic ones that only renewed a timestamp."""
    counts = Counter[tuple[int, Target]]()
    for request in (each for each in requests if each.changed):
        key = request.step, request.target._replace(name=masks.stable_name(request.target.name))
        counts[key] += 1
        if request.target.verb not in ("update", "patch") or counts[key] <= changes[request.step, request.object]:
            yield Experiment("", *key, counts[key], request.user)


def _discovery(requests: Sequence[Request]) -> Iterator[Experiment]:
    """Yield the discovery requests at the start, apart from those for API groups that the operator does not use."""
    groups, counts = {each.target.group for each in requests if each.target.resource}, Counter[Target]()
    for request in requests:
        root, group, *_ = *request.target.name.strip("/").split("/"), ""
        if not (request.step or request.target.resource) and (root != "apis" or group in groups or not group):
            counts[request.target] += 1
            if counts[request.target] <= _MAX_DISCOVERY_REPEATS:
                yield Experiment("discovery", 0, request.target, counts[request.target], request.user)


def perform(context: Context, histories: Sequence[Experiment]) -> Iterator[Result]:
    """Run with a fault, until a step ends differently than in the reference."""
    (experiment,) = histories
    with context.run() as run:
        run.follow(experiment.step - 1)
        trial = _Trial(run, experiment)
        try:
            found = trial.finish()
        except ExploreError as error:
            if not trial.fault.hits:
                raise
            if trial.is_down:
                raise ExploreError("the next step needs the operator") from error
            rule = "crash-loop" if isinstance(error, Crashed) else "step-failed"
            found = [Difference(rule, "the run", detail=str(error))]
        if not trial.fault.hits:
            raise ExploreError("the fault never fired")
        yield run.result(experiment, found)


class _Trial:
    """Injects the fault of an experiment into a run that has reached its step."""

    def __init__(self, run: Run, experiment: Experiment) -> None:
        self._run, self._experiment, self._revision = run, experiment, run.cluster.monitor.revision
        self.is_down = experiment.fault == "down"
        sort, target = experiment.fault, experiment.target
        if sort == "lag":
            fault = Fault(self._matcher("watch"), None, lag=WATCH_LAG_SECONDS)
        else:
            code = {"error": 500, "discovery": 503}.get(sort)
            fault = Fault(target.matcher(experiment.user), code=code, drop=not code, nth=experiment.nth)
            fault.changes_only = sort != "discovery"
            fault.on_drop = run.operator.programs.kill if sort in _KILLING else None
        self.fault = run.cluster.monitor.inject(fault)
        run.operator.may_exit, run.operator.may_restart = lambda: bool(fault.hits), self._before_restart

    def _matcher(self, verb: str) -> RequestMatcher:
        return RequestMatcher(verb=verb, group=self._experiment.target.group, resource=self._experiment.target.resource)

    def _before_restart(self) -> bool:
        if self._experiment.fault == "stale" and not self._run.operator.restarts:
            self._run.cluster.monitor.inject(Fault(self._matcher("list"), stale=str(self._revision)))
            self._run.cluster.monitor.inject(Fault(self._matcher("watch"), None, lag=WATCH_LAG_SECONDS))
        return not (self.is_down and self.fault.hits)

    def finish(self) -> list[Difference]:
        """Perform the remaining steps, and return the first differences. Raises `ExploreError`."""
        run, (sort, step, target, *_) = self._run, self._experiment
        self._perform(step)
        if self.is_down:
            run.converge(
                lambda: bool(self.fault.hits) or not major(run.differences()), run.context.patience, QUIET_SECONDS
            )
            if not self.fault.hits:
                return []
            self._perform(step := step + 1)
            self.is_down, run.excuses = False, partial(is_skipped_leftover, run.context.expected, step - 1)
        # Repeating a create or a delete after a back-off can do harm, though all looks well until then.
        may_repeat = sort == "lost" and target.verb in ("create", "delete")
        found = run.compare(WATCH_LAG_SECONDS if sort in ("lag", "stale") else 0, linger=may_repeat)
        run.server.faults.clear()
        for index in range(step + 1, len(run.context.scenario.steps)):
            if major(found) or not self.fault.hits:
                break
            self._perform(index)
            found = run.compare()
        return found

    def _perform(self, index: int) -> None:
        """Perform a step. If that needs the killed operator's webhook, try again once it is back, as a user would."""
        try:
            self._run.perform(index)
        except ExploreError as error:
            if not (self.fault.hits and _WEBHOOK_FAILURE.search(str(error))):
                raise
            self.is_down = False
            self._run.settle(QUIET_SECONDS)
            self._run.perform(index)


def is_skipped_leftover(expected: Sequence[State], step: int, difference: Difference) -> bool:
    """Return whether a missing object is only a leftover of a step's work, which the next step has made unnecessary."""
    earlier, before, after = expected[step - 1].names if step else set(), expected[step], expected[step + 1]
    name = difference.object.partition(" (")[0]
    has_owner = any("ownerReferences" in obj["metadata"] for obj in after.objects.get(name, ()))
    deleted = (before.objects[each][0] for each in before.names if not after.group(each))
    is_leftover = not has_owner and any("ownerReferences" not in obj["metadata"] for obj in deleted)
    is_skipped = name in before.names - earlier and (is_leftover or name.startswith("PersistentVolumeClaim "))
    return difference.rule == "missing" and is_skipped
