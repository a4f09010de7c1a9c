"""Decides whether a run can stop waiting for the operator."""

from __future__ import annotations

from typing import Final

from crdkit.explore.scenario import ExploreError
from crdkit.explore.traces.histories import InjectedFault, ReferenceRun, TimeoutReference
from crdkit.explore.traces.trace import Phase, StepTrace, Trace
from crdkit.explore.verdicts import activity, advice, soundness
from crdkit.explore.verdicts.causes import Cause
from crdkit.explore.verdicts.differences import Rule
from crdkit.explore.verdicts.evaluator import Evaluator
from crdkit.explore.verdicts.reference import is_broken
from crdkit.explore.verdicts.verdict import StepVerdict, Verdict

_GRACE_SECONDS: Final = 3.0
"""How long the objects must have stayed the same before a run gives up on them."""


class Waiting:
    """Follows the unfinished traces. Only the first failure for each cause gets the whole recovery timeout."""

    def __init__(self, evaluator: Evaluator) -> None:
        self._evaluator = evaluator
        self._traces: dict[str, Trace] = {}
        self._verdicts: dict[str, tuple[int, Verdict]] = {}
        self._last_causes: dict[str, Cause] = {}
        self._lasting: set[Cause] = set()
        self._recoverable: set[Cause] = set()
        """The causes from which the operator has recovered in some run. Those are always waited for."""
        self._broken: dict[int, dict[str, bool]] = {}
        """Whether each reference is broken, by its number of steps and its ID."""
        self.controls: set[str] = set()
        """The IDs of the histories that only serve as controls, so that their differences need no wait."""
        self.needed_references: set[int] = set()
        """The steps after which a run has differed for a while, so that a `TimeoutReference` is needed."""

    def update(self, trace: Trace) -> None:
        """Take in the latest state of an unfinished trace."""
        self._traces[trace.history.id] = trace
        self._verdicts.pop(trace.history.id, None)
        if not isinstance(trace.history, ReferenceRun | TimeoutReference):
            self._evaluator.learn_from(trace)

    def note_timeouts(self, verdict: Verdict) -> None:
        """Remember the cause of a failure from which the operator has not recovered in the whole timeout."""
        if verdict.failure and verdict.cause and verdict.failure.step.timed_out:
            self._lasting.add(verdict.cause)

    def forget(self, history_id: str) -> None:
        """Forget a trace that has ended."""
        for known in (self._traces, self._verdicts, self._last_causes):
            known.pop(history_id, None)

    def may_end(self, history_id: str) -> bool:
        """Return whether the last step of a trace may end. Raises `ExploreError` if a reference run is unsound."""
        trace = self._traces.get(history_id)
        if trace is None:
            return False
        may_end = self._decide(trace, trace.steps[-1])
        if may_end:
            self.forget(history_id)
        return may_end

    def stalled_failures(self) -> list[Trace]:
        """Return the unfinished traces of planned histories that have failed so far, and have come to rest."""
        planned = [trace for trace in self._traces.values() if trace.history in self._evaluator.exploration.plan]
        return [trace for trace in planned if self.is_stalled(trace.history.id) and self._verdict(trace).failure]

    def is_stalled(self, history_id: str) -> bool:
        """Return whether a trace has had the same objects for a while, and its operator is not computing."""
        trace = self._traces.get(history_id)
        return trace is not None and _is_stalled(trace.steps[-1]) and not activity.is_computing(trace.steps[-1])

    def _decide(self, trace: Trace, step: StepTrace) -> bool:
        if isinstance(trace.history, ReferenceRun) or step.phase is Phase.PREVIOUS_RELEASE:
            return self._is_sound(trace, step)
        if isinstance(trace.history, TimeoutReference) and step.index == trace.history.step:
            return False
        verdict = self._verdict(trace)
        if not verdict.steps:
            return True  # It cannot be evaluated.
        current = verdict.steps[-1]
        if verdict.failure is not None and verdict.failure is not current:
            return True  # The history has already failed.
        if not current.differences:
            if trace.history.id in self._last_causes:
                self._recoverable.add(self._last_causes[trace.history.id])
            return not _may_repeat_write(trace, step)
        if not _is_stalled(step):
            return False
        if trace.history.id in self.controls:
            return True
        self.needed_references.add(step.index)
        if current.is_incomparable:
            return True
        if verdict.cause is None:
            return False
        self._last_causes[trace.history.id] = verdict.cause
        is_final = not (verdict.cause.can_recover or _depends_on_undo(current))
        return is_final or verdict.cause in self._lasting - self._recoverable

    def _verdict(self, trace: Trace) -> Verdict:
        revision, verdict = self._verdicts.get(trace.history.id, (-1, None))
        if verdict is None or revision != self._evaluator.revision:
            verdict = self._evaluator.evaluate(trace)
            self._verdicts[trace.history.id] = (self._evaluator.revision, verdict)
            self.note_timeouts(verdict)
        return verdict

    def _is_sound(self, trace: Trace, step: StepTrace) -> bool:
        ignore = self._evaluator.policy.ignore
        problem = soundness.problem_of(trace, step, ignore)
        if isinstance(trace.history, ReferenceRun):
            if self._is_broken_in_all_runs(trace, has_problem=problem is not None):
                return _is_stalled(step) or bool(problem and problem.is_final)
            if problem and problem.is_final and not is_broken(trace, ignore):
                raise ExploreError(advice.explain(problem.description, trace.steps, self._evaluator.exploration))
        if problem:
            return problem.is_final
        if soundness.may_fail_again(step, ignore):
            return False
        if any(earlier.timed_out for earlier in trace.steps[:-1]):
            return True  # This operator never rests.
        loops = [loop for loop in activity.hot_loop(step) if loop.key and not ignore.matches(loop.key)]
        return not loops and not activity.is_computing(step)

    def _is_broken_in_all_runs(self, trace: Trace, *, has_problem: bool) -> bool:
        """Return whether the operator's own failure holds up each reference that has got this far."""
        runs = self._broken.setdefault(len(trace.steps), {})
        runs[trace.history.id] = has_problem and is_broken(trace, self._evaluator.policy.ignore)
        return all(runs.values())


def _is_stalled(step: StepTrace) -> bool:
    return step.ended - step.last_change >= _GRACE_SECONDS or not step.is_settled


def _depends_on_undo(verdict: StepVerdict) -> bool:
    """Return whether an edit has changed a generated value, and has other differences.

    The value is exempt if undoing the edit brings it back. The others then decide, and so need the wait.
    """
    rules = [difference.rule for difference in verdict.differences]
    return verdict.step.phase is Phase.EDIT and rules[0] is Rule.REGENERATED and len(set(rules)) > 1


def _may_repeat_write(trace: Trace, step: StepTrace) -> bool:
    """Return whether the operator has yet to react to the lost response to a create or a delete.

    Repeating such a write after a back-off can do harm, though all looks well until then.
    """
    history = trace.history
    if not isinstance(history, InjectedFault) or history.type != "lost":
        return False
    if history.target.verb not in ("create", "delete"):
        return False
    writes = [request for request in step.requests if request.is_write]
    return bool(writes) and bool(writes[-1].fault)
