"""`Evaluator`, which evaluates the traces of an exploration together, and groups their failures into findings."""

from __future__ import annotations

import enum
import logging
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import field
from typing import Final

from crdkit.apimachinery.meta.records import record
from crdkit.checkers.report.findings import Severity
from crdkit.explore.scenario import ExploreError
from crdkit.explore.traces.histories import Edit, History, InjectedFault, ReferenceRun, TimeoutReference
from crdkit.explore.traces.ignore import Ignore
from crdkit.explore.traces.trace import Exploration, Phase, Trace
from crdkit.explore.verdicts import advice, controls, soundness
from crdkit.explore.verdicts.causes import Cause
from crdkit.explore.verdicts.differences import FAILURES_OF_REFERENCE, Difference, Rule
from crdkit.explore.verdicts.harms import Harm
from crdkit.explore.verdicts.reference import Reference, is_broken, learn_masks
from crdkit.explore.verdicts.state import Masks
from crdkit.explore.verdicts.verdict import Policy, StepVerdict, Verdict, evaluate, evaluate_reference

logger = logging.getLogger(__name__)

MAX_ATTEMPTS: Final = 3
"""How often one history is tried: once, and then in up to two reruns."""


class Status(enum.StrEnum):
    """The outcome of a history."""

    FAILED = "failed"
    PASSED = "passed"
    INCONCLUSIVE = "inconclusive"
    NOT_TRIED = "not tried"
    ACCEPTED = "accepted"
    """The user ignores the history, or a baseline has its differences."""


@record(frozen=False, eq=False)
class Result:
    """The outcome of all attempts at a history. ``verdict`` is that of the attempt which decides it."""

    history: History
    status: Status
    verdict: Verdict | None = None
    step: StepVerdict | None = None
    """The step that has failed or is inconclusive."""
    reason: str = ""
    """Why the history is inconclusive."""
    candidate: Candidate | None = None
    """The cause for which it has failed."""
    is_cut_short: bool = False
    """Whether it has failed, but the exploration has ended before that was confirmed."""

    @property
    def differences(self) -> list[Difference]:
        """The differences that no exemption has removed."""
        return self.step.differences if self.step else []

    @property
    def exempted(self) -> list[tuple[str, Difference]]:
        """The other differences, each after the name of its exemption."""
        steps = self.verdict.steps if self.verdict else []
        return [entry for step in steps for entry in step.exempted]


@record(frozen=False)
class Candidate:
    """The histories that have failed for the same cause. It becomes a finding once it `is_confirmed`."""

    cause: Cause
    attempts: dict[str, list[Verdict]] = field(default_factory=dict)
    """All attempts at each history, by its ID. The first has this cause."""
    has_timeout_reference: bool = False
    has_known_root: bool = False
    """Whether a failure that probably has the same fix has been reproduced, so that this one needs no rerun."""

    @property
    def first(self) -> Verdict:
        """The attempt that shows the cause best: one that has recurred, if possible after the whole timeout."""
        best = max(self.attempts.values(), key=lambda own: (self.recurrences(own) > 0, _has_timed_out(own[0])))
        return best[0]

    @property
    def failure(self) -> StepVerdict:
        """The step in which that attempt has failed."""
        assert self.first.failure is not None
        return self.first.failure

    @property
    def is_lasting(self) -> bool:
        """Whether waiting is known not to help."""
        verdicts = [verdict for own in self.attempts.values() for verdict in own if self.cause.overlaps(verdict.cause)]
        return not self.cause.can_recover or any(map(_has_timed_out, verdicts))

    @property
    def may_be_early(self) -> bool:
        """Whether the step may only have come before the operator had finished with the previous one."""
        if self.failure.differences[0].rule is Rule.STEP_REJECTED:
            return True
        is_undone = self.cause.can_recover and self.failure.evidence.harm is not Harm.REJECTED_WRITE
        return is_undone and self.cause.phase is not Phase.FAULT

    @property
    def has_recurred(self) -> bool:
        """Whether it has recurred in a rerun or, as a race often does, after another fault."""
        history = self.first.trace.history
        is_race = isinstance(history, InjectedFault) and len(self.attempts) > 1
        if self.has_known_root or (is_race and not self.may_be_early):
            return True
        if self.failure.differences[0].invalid_field and self.is_lasting:
            return True  # The server has found the write invalid, which does not depend on timing.
        if isinstance(history, ReferenceRun) and not self.cause.can_recover:
            return True  # One panic is proof enough, and the histories with the same one are not reported.
        return any(map(self.recurrences, self.attempts.values()))

    @property
    def is_confirmed(self) -> bool:
        """Whether it lasts, recurs, and is not something that the operator does by itself in time."""
        return self.is_lasting and self.has_recurred and (self.has_timeout_reference or not self.cause.can_recover)

    def recurrences(self, attempts: list[Verdict]) -> int:
        """Return the number of reruns of one history that have failed in the same way."""
        return sum(self.cause.overlaps(verdict.cause) for verdict in attempts[1:])


class Evaluator:
    """Evaluates an exploration, to which `add` appends traces. ``disabled`` names the exemptions to turn off."""

    def __init__(self, exploration: Exploration, ignore: list[str], disabled: frozenset[str] = frozenset()) -> None:
        self.exploration = exploration
        self.policy = Policy(Ignore([*exploration.ignore, *ignore]), disabled, exploration.given, exploration.installed)
        self._reference: Reference | None = None
        self._traces: dict[str, list[Trace]] = {}
        self._verdicts: dict[str, list[Verdict]] = {}
        self._reference_verdicts: dict[str, list[Verdict]] = {}
        self.internal_errors: list[str] = []
        """The errors in crdkit itself that have left histories inconclusive."""
        self.revision = 0
        """A number that changes whenever earlier verdicts may have."""
        for trace in exploration.traces:
            self._traces.setdefault(trace.history.id, []).append(trace)

    @property
    def reference(self) -> Reference:
        """The results of the reference runs, which must have been added. Raises `ExploreError` if they are unsound."""
        if self._reference is None:
            traces = [trace for trace in self.exploration.traces if isinstance(trace.history, ReferenceRun)]
            if not traces:
                raise ExploreError("there is no reference run")
            for trace in traces:
                self.check_reference(trace)
            with self._explaining():
                self._reference = Reference(sorted(traces, key=lambda trace: trace.history.id), self.policy.ignore)
            for trace in self.exploration.traces:
                self.learn_from(trace)
        return self._reference

    def check_reference(self, trace: Trace) -> None:
        """Raise `ExploreError` if the finished trace of a reference run is unsound, and no finding explains that."""
        if trace.error:
            raise ExploreError(trace.error)
        if not is_broken(trace, self.policy.ignore):
            with self._explaining():
                soundness.check(trace, self.policy.ignore)

    @contextmanager
    def _explaining(self) -> Iterator[None]:
        """Add advice and the operator's output to the error if the block finds a reference to be unsound."""
        try:
            yield
        except soundness.Unsound as error:
            raise ExploreError(advice.explain(str(error), error.trace.steps, self.exploration)) from error

    def add(self, trace: Trace) -> None:
        """Add a finished trace."""
        self.exploration.traces.append(trace)
        self._traces.setdefault(trace.history.id, []).append(trace)
        self._verdicts.pop(trace.history.id, None)
        if self._reference is not None:
            self.learn_from(trace)

    def learn_from(self, trace: Trace) -> None:
        """Take in what a trace shows about the operator in general. Only a `TimeoutReference` must be finished."""
        has_learned = self.reference.note_condition_logs(trace)
        if isinstance(trace.history, TimeoutReference):
            self.reference.add_timeout_reference(trace, trace.history)
            has_learned = True
        elif self.reference.note_races(trace):
            has_learned = True
        if controls.learn(trace, self.reference):
            has_learned = True
        if has_learned:
            self.revision += 1
            self._verdicts = {
                history_id: verdicts
                for history_id, verdicts in self._verdicts.items()
                if not any(step.differences for verdict in verdicts for step in verdict.steps)
                and not any(verdict.lacks_control for verdict in verdicts)
            }

    def evaluate(self, trace: Trace) -> Verdict:
        """Evaluate a trace, which may be unfinished, in the light of the other attempts at its history."""
        reference = self.reference
        try:
            return evaluate(trace, reference, self.policy, self._masks(trace))
        except Exception as error:
            logger.exception("crdkit: internal error in %s", trace.history.id)
            self.internal_errors.append(f"{type(error).__name__}: {error}")
            return Verdict(trace, [], f"an internal error: {self.internal_errors[-1]}")

    def verdicts(self, history_id: str) -> list[Verdict]:
        """Return the verdict on each finished attempt at a history."""
        if history_id not in self._verdicts:
            self._verdicts[history_id] = list(map(self.evaluate, self._traces.get(history_id, ())))
        return self._verdicts[history_id]

    def candidates(self) -> list[Candidate]:
        """Return the failures of the planned histories, grouped by their cause."""
        candidates: dict[Cause, Candidate] = {}
        for history in self.exploration.plan:
            verdicts = self.verdicts(history.id)
            failed = [index for index, verdict in enumerate(verdicts) if verdict.failure]
            if not failed or self.policy.ignore.matches_history(history.id):
                continue
            first = verdicts[failed[0]]
            assert first.cause is not None
            assert first.failure is not None
            candidate = candidates.setdefault(first.cause, Candidate(first.cause))
            candidate.attempts[history.id] = [first, *(verdict for verdict in verdicts if verdict is not first)]
            if first.failure.step.index in self.reference.timeout_steps:
                candidate.has_timeout_reference = True
        known = {root for candidate in candidates.values() if candidate.has_recurred for root in _roots(candidate)}
        for candidate in candidates.values():
            candidate.has_known_root = not known.isdisjoint(_roots(candidate))
        return list(candidates.values())

    def reference_verdicts(self) -> list[Verdict]:
        """Return the verdicts on the problems that the references have themselves, each `TimeoutReference` last."""
        traces = [*self.reference.traces, *self.reference.timeout_traces]
        for trace in traces:
            if trace.history.id not in self._reference_verdicts:
                self._reference_verdicts[trace.history.id] = evaluate_reference(trace, self.reference, self.policy)
        return [verdict for trace in traces for verdict in self._reference_verdicts[trace.history.id]]

    def reference_candidates(self) -> list[Candidate]:
        """Return the failures of the references. A violation lasts only if a `TimeoutReference` has it."""
        candidates: list[Candidate] = []
        for verdict in self.reference_verdicts():
            history = verdict.trace.history
            if verdict.failure is None or verdict.cause is None:
                continue
            step = verdict.failure.step
            alike = [other for other in candidates if other.failure.step.index == step.index]
            if candidate := next((other for other in alike if other.cause.overlaps(verdict.cause)), None):
                next(iter(candidate.attempts.values())).append(verdict)
            elif isinstance(history, ReferenceRun):
                has_waited = step.timed_out or step.index in self.reference.timeout_steps
                candidates.append(Candidate(verdict.cause, {history.id: [verdict]}, has_waited))
        return list(filter(self._counts, candidates))

    def _counts(self, candidate: Candidate) -> bool:
        """Return whether a failure of the references is neither ignored nor a passing error in only some of them."""
        if self.policy.ignore.matches_history(candidate.first.trace.history.id):
            return False
        if candidate.failure.differences[0].rule not in FAILURES_OF_REFERENCE or self.reference.is_broken:
            return True
        failed = {verdict.trace.history for verdicts in candidate.attempts.values() for verdict in verdicts}
        return all(trace.history in failed for trace in self.reference.traces)

    def lacking_controls(self) -> set[str]:
        """Return the `controls.group_of` each planned history whose verdict lacks a control."""
        verdicts = [verdict for history in self.exploration.plan for verdict in self.verdicts(history.id)]
        return {controls.group_of(verdict.trace.history) for verdict in verdicts if verdict.lacks_control}

    def findings(self) -> list[Candidate]:
        """Return the confirmed candidates, the errors first."""
        confirmed = [
            candidate for candidate in (*self.reference_candidates(), *self.candidates()) if candidate.is_confirmed
        ]
        return sorted(confirmed, key=lambda candidate: candidate.failure.severity is not Severity.ERROR)

    def results(self) -> list[Result]:
        """Return the outcome of each planned history, after that of a reference with a finding."""
        results = [
            _result_of_candidate(candidate.first.trace.history, candidate)
            for candidate in self.reference_candidates()
            if candidate.is_confirmed or not candidate.has_timeout_reference
        ]
        candidates = {history_id: candidate for candidate in self.candidates() for history_id in candidate.attempts}
        for history in self.exploration.plan:
            if self.policy.ignore.matches_history(history.id):
                results.append(Result(history, Status.ACCEPTED))
            elif history.id in candidates:
                results.append(_result_of_candidate(history, candidates[history.id]))
            else:
                results.append(_result_without_failure(history, self.verdicts(history.id)))
        return results

    def _masks(self, trace: Trace) -> Masks:
        """Return the reference's masks, and for an edit also what varies between its fresh creates."""
        if not isinstance(trace.history, Edit):
            return self.reference.masks
        others = [other for other in self._traces.get(trace.history.id, ()) if other is not trace]
        alike = [other for other in (trace, *others) if other.is_copy == trace.is_copy]
        runs = [other.fresh[-1:] for other in alike if other.fresh and not other.fresh[-1].failure]
        return learn_masks(self.reference.masks, runs) if len(runs) > 1 else self.reference.masks


def _roots(candidate: Candidate) -> set[tuple[Phase, object]]:
    """Return the roots by which one failure confirms another. A change by hand says nothing about a deletion."""
    return {(candidate.cause.phase, root) for root in candidate.failure.roots}


def _has_timed_out(verdict: Verdict) -> bool:
    return verdict.failure is not None and verdict.failure.step.timed_out


def _result_of_candidate(history: History, candidate: Candidate) -> Result:
    first, *others = candidate.attempts[history.id]
    is_own_failure_proven = _has_timed_out(first) or not candidate.cause.can_recover
    passed = [verdict for verdict in others if not (verdict.failure or verdict.inconclusive_step or verdict.incomplete)]
    if passed and not is_own_failure_proven:
        return Result(history, Status.PASSED, passed[0])  # The first attempt did not wait long enough.
    if candidate.is_confirmed:
        return Result(history, Status.FAILED, first, first.failure, candidate=candidate)
    if not candidate.is_lasting:
        reason = "no run has waited for these differences to go away; run the history again"
    elif candidate.has_recurred:
        reason = "there is no reference that has waited as long"
    elif any(len(attempts) > 1 for attempts in candidate.attempts.values()):
        control = " when the operator had more time before the change" if candidate.may_be_early else ""
        return Result(history, Status.INCONCLUSIVE, first, first.failure, f"the differences did not recur{control}")
    else:
        reason = "the history was not rerun"
    return Result(history, Status.INCONCLUSIVE, first, first.failure, reason, is_cut_short=True)


def _result_without_failure(history: History, verdicts: list[Verdict]) -> Result:
    if not verdicts:
        return Result(history, Status.NOT_TRIED)
    for verdict in verdicts:
        if not (verdict.inconclusive_step or verdict.incomplete):
            return Result(history, Status.PASSED, verdict)
    verdict = verdicts[-1]
    if verdict.inconclusive_step:
        return Result(
            history, Status.INCONCLUSIVE, verdict, verdict.inconclusive_step, verdict.inconclusive_step.inconclusive
        )
    return Result(history, Status.INCONCLUSIVE, verdict, reason=verdict.incomplete)
