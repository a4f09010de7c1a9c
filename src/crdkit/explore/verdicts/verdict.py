"""`evaluate`, which turns one trace into a `Verdict`."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import field, replace
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import Json
from crdkit.checkers.manifests.identity import ObjectKey
from crdkit.explore.traces import keys
from crdkit.explore.traces.histories import Edit, InjectedFault
from crdkit.explore.traces.ignore import Ignore
from crdkit.explore.traces.trace import Phase, StepTrace, Trace
from crdkit.explore.verdicts import fresh_install, soundness
from crdkit.explore.verdicts.comparison import Comparison
from crdkit.explore.verdicts.differences import Difference, Rule, merged_items
from crdkit.explore.verdicts.errors import error_of
from crdkit.explore.verdicts.exemptions import EXEMPTIONS, IGNORED, Context, Exemption
from crdkit.explore.verdicts.external_changes import ExternalChangeComparison, why_untested
from crdkit.explore.verdicts.reference import Reference
from crdkit.explore.verdicts.state import Masks, TraceStates

_PREPARATIONS: Final = (Phase.SCENARIO, Phase.PREPARATION, Phase.PREVIOUS_RELEASE, Phase.DOWN)
_INVALID_SPEC: Final = re.compile(r'\S+ "[^"]*" is invalid: \[?spec\.')


class Policy(NamedTuple):
    """The user's choices that a verdict depends on."""

    ignore: Ignore = Ignore()
    disabled: frozenset[str] = frozenset()
    """The names of the exemptions that are turned off."""
    given: frozenset[str] = frozenset()
    """The scalars that the user has set in the scenario, as JSON."""
    installed: frozenset[ObjectKey] = frozenset()
    """The objects in the manifests of the releases, each with an empty namespace."""


@record(eq=False)
class Observation:
    """A difference that no exemption has removed, in the first step of a trace that has it."""

    trace: Trace
    step: StepTrace
    difference: Difference

    @property
    def is_in_fresh_install(self) -> bool:
        """Whether nothing but the steps of the scenario has happened in the run so far."""
        return self.step.phase is Phase.SCENARIO or self.trace.lacks_fault

    @property
    def scope(self) -> str:
        """The value of ``--only`` that selects the histories in which a difference counts as the same.

        Which fault leads to a difference often depends on a race, and so does which name or deletion shows an error.
        A field that an operator adds to a status, such as the condition UpdateInProgress, follows most changes.
        """
        history = self.trace.history
        if self.is_in_fresh_install:
            return "reference"
        difference = self.difference
        is_added_record = difference.rule is Rule.DIFFERENT and difference.is_record and difference.expected is None
        if (
            isinstance(history, InjectedFault)
            or is_added_record
            or (difference.error and not isinstance(history, Edit))
        ):
            return history.check
        return history.id

    @property
    def identity(self) -> object:
        """The properties by which a later run, or a baseline, recognizes the observation."""
        return self.scope, self.step.title, self.difference.place, self.difference.error

    @property
    def wait_key(self) -> object:
        """A key for similar observations. If one has outlasted the recovery timeout, no run waits for another."""
        scope = self.scope if self.difference.error or self.is_in_fresh_install else self.trace.history.check
        return scope, self.step.index, self.difference.key, self.difference.symptom

    @property
    def has_lasted(self) -> bool:
        """Whether this run shows that the difference does not go away."""
        return self.step.timed_out or not self.step.is_settled or not self.difference.can_go_away


@record(frozen=False)
class Verdict:
    """The differences of a trace. ``incomplete`` says why the trace lacks a step that matters."""

    trace: Trace
    observations: list[Observation] = field(default_factory=list)
    """In the order of the steps, and within a step by `Difference.rank`."""
    exempted: list[tuple[str, Difference]] = field(default_factory=list)
    """The other differences, each after the name of its exemption."""
    incomplete: str = ""

    def add(self, differences: Iterable[Difference], context: Context, exemptions: Sequence[Exemption]) -> None:
        """Add the differences of the next step, apart from those that an earlier step has had already."""
        comparison = context.comparison
        remaining = []
        for difference in differences:
            exemption = next((exemption for exemption in exemptions if exemption.applies(difference, context)), None)
            if exemption:
                self.exempted.append((exemption.name, difference))
            else:
                remaining.append(difference._replace(error=error_of(difference, comparison)))
        earlier = [observation.difference for observation in self.observations]
        # If a fresh install has another value in a field by now, the field differs anew.
        repeated = {(other.place, other.error, other.expected) for other in earlier}
        known = set()
        for difference in sorted(
            merged_items(remaining, comparison.expected, comparison.actual), key=lambda own: own.rank
        ):
            identity = (difference.place, difference.error)
            is_new = identity not in known and (*identity, difference.expected) not in repeated
            known.add(identity)
            if is_new:
                self.observations.append(Observation(self.trace, comparison.step, difference))


def evaluate(trace: Trace, reference: Reference, policy: Policy, masks: Masks) -> Verdict:
    """Evaluate a trace of a planned history, which may be unfinished. ``masks`` include those of the reference."""
    verdict = Verdict(trace, incomplete=trace.error)
    if trace.error:
        return verdict
    given = policy.given
    if isinstance(trace.history, Edit):
        given |= frozenset(encoded_scalars(trace.history.edited))
    compared = trace
    if trace.fresh and trace.fresh[-1].failure:  # What stops the fresh create would stop the edit too.
        failed = replace(trace.fresh[-1], phase=Phase.EDIT, title="creating the edited sample")
        compared = replace(trace, steps=[failed])
    states = TraceStates(compared, masks)
    exemptions = [exemption for exemption in EXEMPTIONS if exemption.name not in policy.disabled]
    for position, step in enumerate(compared.steps):
        verdict.incomplete = _why_not_performed(compared, position, policy.ignore)
        if verdict.incomplete:
            return verdict
        is_down = step.phase is Phase.DOWN and trace.has_fired and not step.failure
        if is_down or step.phase is Phase.PREVIOUS_RELEASE:
            continue
        comparison = (ExternalChangeComparison if step.phase.is_external else Comparison)(states, position, reference)
        verdict.add(comparison.differences, Context(comparison, policy.ignore, given, policy.installed), exemptions)
    verdict.incomplete = _why_incomplete(verdict, states, reference)
    return verdict


def evaluate_reference(trace: Trace, reference: Reference, policy: Policy) -> Verdict:
    """Evaluate what a reference run shows by itself."""
    verdict = Verdict(trace)
    states = TraceStates(trace, reference.masks)
    for position in range(min(len(trace.steps), len(reference.states))):
        context = Context(Comparison(states, position, reference), policy.ignore, policy.given, policy.installed)
        found = fresh_install.differences(states, position, policy.ignore)
        # A timeout reference may have shown that some of these go away.
        lasting = [own for own in found if reference.has_symptom(own) or not own.can_go_away]
        verdict.add(lasting, context, [IGNORED])
    return verdict


def encoded_scalars(value: Json) -> Iterator[str]:
    """Yield the strings, numbers and Booleans in a value, as JSON."""
    for _, scalar in paths.scalars(value):
        yield json.encode(scalar).decode()


def _why_not_performed(trace: Trace, position: int, ignore: Ignore) -> str:
    """Return why crdkit could not perform a step as the history intends, or an empty string."""
    step = trace.steps[position]
    if step.phase is Phase.PREVIOUS_RELEASE:
        problems = soundness.problems_of(trace, step, ignore)
        return f"with the previous release, {problems[0].description}" if problems else ""
    if step.failure is None or step.failure.is_crash:
        return ""
    if position and trace.steps[position - 1].phase is Phase.DOWN:
        return "the next step needs the operator"
    # The schema can forbid the new name where another sample refers to it.
    is_invalid_copy = trace.history.renames and _INVALID_SPEC.match(step.failure.message)
    is_unprepared = step.phase is Phase.PREPARATION and not (trace.history.changes_samples and step.failure.code)
    if step.phase.is_external and (step.failure.code == 404 or is_invalid_copy or is_unprepared):
        return f"{step.title} failed: {step.failure.message}"
    return ""


def _why_incomplete(verdict: Verdict, states: TraceStates, reference: Reference) -> str:
    trace = states.trace
    history = trace.history
    if trace.is_cut_short:
        return "the time limit has ended the run"
    if trace.lacks_fault:
        return "the fault never fired"
    if trace.steps and trace.steps[-1].failure and trace.steps[-1].phase is not Phase.SCENARIO:
        return ""  # The failure is the outcome of the history.
    if not trace.steps or trace.steps[-1].phase in _PREPARATIONS:
        return "the run ended early"
    if not isinstance(history, Edit):
        return why_untested(states, reference)
    if history.lacks_running_job(trace.steps[history.step].snapshot.compared):
        return "no Job could be kept running"
    return "" if keys.is_custom(history.sample) else _random_checksum(verdict)


def _random_checksum(verdict: Verdict) -> str:
    """Return why an edit of a dependency that the operator has not acted on proves nothing, or "" if it does."""
    if any(step.phase is Phase.EDIT and step.has_writes for step in verdict.trace.steps):
        return ""
    for exemption, difference in verdict.exempted:
        if exemption == "random-value" and difference.path[-4:-1] == ("template", "metadata", "annotations"):
            checksum = f"the annotation {difference.path[-1]} of {difference.subject}"
            return f"the operator has not acted, and {checksum} is random, so nothing shows whether it should have"
    return ""
