"""`evaluate`, which turns one trace into a `Verdict`."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.types import Json
from crdkit.checkers.manifests.identity import ObjectKey
from crdkit.checkers.report.findings import Severity
from crdkit.explore.traces import keys
from crdkit.explore.traces.histories import Edit, ExternalChange, InjectedFault
from crdkit.explore.traces.ignore import Ignore
from crdkit.explore.traces.trace import Phase, StepTrace, Trace
from crdkit.explore.verdicts import activity, causes, invariants, soundness
from crdkit.explore.verdicts.causes import Cause
from crdkit.explore.verdicts.comparison import Comparison, TraceStates, failure_difference
from crdkit.explore.verdicts.differences import Difference, Rule
from crdkit.explore.verdicts.exemptions.context import Context
from crdkit.explore.verdicts.exemptions.declines import is_own_mistake
from crdkit.explore.verdicts.exemptions.table import EXEMPTIONS, STEP_EXEMPTIONS
from crdkit.explore.verdicts.external_changes import ExternalChangeComparison, why_untested
from crdkit.explore.verdicts.reference import Reference
from crdkit.explore.verdicts.state import Masks
from crdkit.explore.verdicts.titles import Title, title_of

_PREPARATIONS: Final = (Phase.SCENARIO, Phase.PREPARATION, Phase.PREVIOUS_RELEASE, Phase.DOWN)


class Policy(NamedTuple):
    """The user's choices that a verdict depends on."""

    ignore: Ignore = Ignore()
    disabled: frozenset[str] = frozenset()
    """The names of the exemptions that are turned off."""
    given: frozenset[str] = frozenset()
    installed: frozenset[ObjectKey] = frozenset()
    """These two are as in `Exploration`."""


@dataclass
class StepVerdict:
    """The differences of one step that no exemption has removed, the likely cause first."""

    step: StepTrace
    differences: list[Difference] = field(default_factory=list)
    exempted: list[tuple[str, Difference]] = field(default_factory=list)
    """The other differences, each after the name of its exemption."""
    exemption: str = ""
    """The name of the exemption that makes the step inconclusive, if there is one."""
    inconclusive: str = ""
    """Why the differences are no finding although they remain."""
    severity: Severity = Severity.ERROR
    title: Title = field(default_factory=Title)
    roots: frozenset[object] = frozenset()
    """The failures with one of these in common make one finding."""

    @property
    def has_failed(self) -> bool:
        """Whether the differences count."""
        return bool(self.differences) and not self.inconclusive


@dataclass
class Verdict:
    """The verdicts on the steps of a trace. ``incomplete`` says why it lacks a step that matters."""

    trace: Trace
    steps: list[StepVerdict]
    incomplete: str = ""

    @property
    def failure(self) -> StepVerdict | None:
        """The first step that has failed."""
        return next((step for step in self.steps if step.has_failed), None)

    @property
    def cause(self) -> Cause | None:
        """The cause of the first failure, if there is one."""
        failure = self.failure
        if failure is None:
            return None
        return causes.cause_of(self.trace.history, failure.step, failure.differences)

    @property
    def inconclusive_step(self) -> StepVerdict | None:
        """The first step that is inconclusive."""
        return next((step for step in self.steps if step.inconclusive), None)


def evaluate(trace: Trace, reference: Reference, policy: Policy, masks: Masks) -> Verdict:
    """Evaluate a trace of a planned history, which may be unfinished. ``masks`` include those of the reference."""
    if trace.error:
        return Verdict(trace, [], trace.error)
    if isinstance(trace.history, Edit):
        policy = policy._replace(given=policy.given | frozenset(encoded_scalars(trace.history.edited)))
    if trace.fresh and trace.fresh[-1].failure:
        # What stops the fresh create would stop the edit too.
        failed = replace(trace.fresh[-1], phase=Phase.EDIT, title="creating the edited sample")
        comparison = Comparison(TraceStates(replace(trace, steps=[failed]), masks), 0, reference)
        return Verdict(trace, [_compare(comparison, comparison.differences, policy)])
    states = TraceStates(trace, masks)
    steps = []
    for position, step in enumerate(trace.steps):
        has_own_rule = step.phase in (Phase.PREPARATION, Phase.EXTERNAL_CHANGE)
        comparison = (ExternalChangeComparison if has_own_rule else Comparison)(states, position, reference)
        steps.append(_evaluate_step(comparison, policy))
    return Verdict(trace, steps, _why_incomplete(states, steps, reference))


def evaluate_reference(trace: Trace, reference: Reference, policy: Policy) -> list[Verdict]:
    """Return a verdict for each problem that a reference run has by itself, also if it is exempt.

    Those are the new panics of each step, the first endless write, and the violations of each invariant.
    """
    states = TraceStates(trace, reference.masks)
    verdicts = []
    earlier_panics: set[str] = set()
    has_loop = False
    for position, step in enumerate(trace.steps):
        comparison = Comparison(states, position, reference)
        panics = activity.panics([step], policy.ignore)
        problems = [[panic for signature, panic in panics.items() if signature not in earlier_panics]]
        earlier_panics.update(panics)
        loops = [loop for loop in activity.hot_loop(step) if loop.key and not policy.ignore.matches(loop.key)]
        if loops and step.timed_out and not has_loop:
            problems.append(loops)
            has_loop = True
        problems += [[found for found in comparison.violations if found.rule is rule] for rule in invariants.RULES]
        verdicts += [Verdict(trace, [_compare(comparison, found, policy)]) for found in problems if found]
    return verdicts


def encoded_scalars(value: Json) -> Iterator[str]:
    """Yield the strings, numbers and Booleans in a value, as JSON."""
    for _, scalar in paths.scalars(value):
        yield json.encode(scalar).decode()


def _why_incomplete(states: TraceStates, steps: Sequence[StepVerdict], reference: Reference) -> str:
    trace = states.trace
    if isinstance(trace.history, InjectedFault) and not trace.has_fired:
        return "the fault never fired"
    if steps and steps[-1].step.failure and steps[-1].exempted and isinstance(trace.history, ExternalChange):
        return ""  # It has been declined.
    if not trace.steps or trace.steps[-1].phase in _PREPARATIONS:
        return "the run ended early"
    history = trace.history
    if isinstance(history, Edit) and history.lacks_running_job(trace.steps[history.step].snapshot.compared):
        return "no Job could be kept running"
    if isinstance(history, Edit) and not keys.is_custom(history.sample):
        return _random_checksum(steps)
    if isinstance(history, ExternalChange):
        return why_untested(states, reference)
    return ""


def _random_checksum(steps: Sequence[StepVerdict]) -> str:
    """Return why an edit of a dependency that the operator has not acted on proves nothing, or "" if it does."""
    for verdict in steps:
        if verdict.step.phase is not Phase.EDIT or verdict.step.has_writes:
            continue
        for exemption, difference in verdict.exempted:
            if exemption == "random-value" and difference.path[-4:-1] == ("template", "metadata", "annotations"):
                checksum = f"the annotation {difference.path[-1]} of {difference.subject}"
                return f"the operator has not acted, and {checksum} is random, so nothing shows whether it should have"
    return ""


def _evaluate_step(comparison: Comparison, policy: Policy) -> StepVerdict:
    trace = comparison.trace
    step = comparison.step
    if step.phase is Phase.PREVIOUS_RELEASE:
        problem = soundness.problem_of(trace, step, policy.ignore)
        return StepVerdict(step, inconclusive=f"with the previous release, {problem.description}" if problem else "")
    if step.phase is Phase.DOWN and trace.has_fired and not step.failure:
        return StepVerdict(step)
    verdict = _compare(comparison, comparison.differences, policy)
    if not verdict.has_failed:
        return verdict
    is_unprovoked = isinstance(trace.history, InjectedFault) and not trace.has_fired
    follows_downtime = comparison.position > 0 and trace.steps[comparison.position - 1].phase is Phase.DOWN
    if step.phase is Phase.SCENARIO or is_unprovoked:
        verdict.inconclusive = "the run differs from the reference before anything has happened to it"
    elif all(map(comparison.reference.is_race, verdict.differences)):
        verdict.inconclusive = "the operator has a race, since these fields also differ without any fault or edit"
    elif step.failure and not step.failure.is_crash and (step.phase is Phase.PREPARATION or is_own_mistake(comparison)):
        verdict.inconclusive = f"{step.title} failed: {step.failure.message}"
    elif step.failure and follows_downtime and failure_difference(step.failure).rule is not Rule.CRASH:
        verdict.inconclusive = "the next step needs the operator"
    return verdict


def _compare(comparison: Comparison, differences: Sequence[Difference], policy: Policy) -> StepVerdict:
    """Apply the exemptions to some differences of a step."""
    verdict = StepVerdict(comparison.step)
    context = Context(comparison, policy.ignore, policy.given, policy.installed)
    exemptions = [exemption for exemption in EXEMPTIONS if exemption.name not in policy.disabled]
    for difference in differences:
        exemption = next((exemption for exemption in exemptions if exemption.applies(difference, context)), None)
        if exemption:
            verdict.exempted.append((exemption.name, difference))
        else:
            verdict.differences.append(difference)
    if not verdict.differences:
        return verdict
    verdict.differences.sort(key=causes.rank)
    context = replace(context, remaining=verdict.differences)
    for rule in STEP_EXEMPTIONS:
        if rule.name not in policy.disabled and (evidence := rule.evidence(context)):
            verdict.exemption = rule.name
            verdict.inconclusive = f"{rule.name}: {evidence}"
            return verdict
    errors = [found for found in verdict.differences if causes.severity_of(found, comparison) is Severity.ERROR]
    verdict.severity = Severity.ERROR if errors else Severity.WARNING
    verdict.title = title_of(errors or verdict.differences, comparison)
    verdict.roots = frozenset(
        (verdict.severity, root) for root in causes.roots_of(errors or verdict.differences, comparison)
    )
    return verdict
