"""`evaluate`, which turns one trace into a `Verdict`."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import field, replace
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import Json
from crdkit.checkers.manifests.identity import ObjectKey
from crdkit.checkers.report.findings import Severity
from crdkit.explore.traces import keys
from crdkit.explore.traces.histories import Edit, Renaming
from crdkit.explore.traces.ignore import Ignore
from crdkit.explore.traces.trace import Phase, StepTrace, Trace
from crdkit.explore.verdicts import activity, causes, controls, fresh_install, invariants, soundness
from crdkit.explore.verdicts.causes import Cause
from crdkit.explore.verdicts.comparison import Comparison, TraceStates, failure_difference
from crdkit.explore.verdicts.differences import CONVENTIONS, Difference, Rule
from crdkit.explore.verdicts.exemptions.context import Context
from crdkit.explore.verdicts.exemptions.declines import is_own_mistake
from crdkit.explore.verdicts.exemptions.table import EXEMPTIONS, STEP_EXEMPTIONS
from crdkit.explore.verdicts.external_changes import ExternalChangeComparison, why_untested
from crdkit.explore.verdicts.harms import NEVER_UPDATES, Evidence, evidence_of
from crdkit.explore.verdicts.reference import Reference
from crdkit.explore.verdicts.state import Masks
from crdkit.explore.verdicts.titles import Title, title_of

_PREPARATIONS: Final = (Phase.SCENARIO, Phase.PREPARATION, Phase.PREVIOUS_RELEASE, Phase.DOWN)
_NO_PLAIN_NAME: Final = "the sample has not worked under any other name, not even a plain one"


class Policy(NamedTuple):
    """The user's choices that a verdict depends on."""

    ignore: Ignore = Ignore()
    disabled: frozenset[str] = frozenset()
    """The names of the exemptions that are turned off."""
    given: frozenset[str] = frozenset()
    installed: frozenset[ObjectKey] = frozenset()
    """These two are as in `Exploration`."""


@record(frozen=False)
class StepVerdict:
    """The differences of one step that no exemption has removed, the likely cause first."""

    step: StepTrace
    differences: list[Difference] = field(default_factory=list)
    exempted: list[tuple[str, Difference]] = field(default_factory=list)
    """The other differences, each after the name of its exemption."""
    is_incomparable: bool = False
    """Whether a control or an exemption makes the step inconclusive, so that waiting would not help."""
    inconclusive: str = ""
    """Why the differences are no finding although they remain."""
    evidence: Evidence = field(default_factory=Evidence)
    title: Title = field(default_factory=Title)
    roots: frozenset[object] = frozenset()
    """The failures with one of these in common make one finding."""

    @property
    def severity(self) -> Severity:
        """An error if there is evidence of harm, and otherwise a warning."""
        return Severity.ERROR if self.evidence.harm else Severity.WARNING

    @property
    def is_convention(self) -> bool:
        """Whether the step has only failed by a convention from which many good operators depart."""
        return self.evidence == NEVER_UPDATES or self.differences[0].rule in CONVENTIONS

    @property
    def has_failed(self) -> bool:
        """Whether the differences count."""
        return bool(self.differences) and not self.inconclusive


@record(frozen=False)
class Verdict:
    """The verdicts on the steps of a trace. ``incomplete`` says why it lacks a step that matters."""

    trace: Trace
    steps: list[StepVerdict]
    incomplete: str = ""

    @property
    def failure(self) -> StepVerdict | None:
        """The first step with an error, or else the first with a warning."""
        failed = [step for step in self.steps if step.has_failed]
        return min(failed, key=lambda step: step.severity is not Severity.ERROR, default=None)

    @property
    def lacks_control(self) -> bool:
        """Whether the verdict would change if another history of the same `controls.group_of` held."""
        return self.incomplete == _NO_PLAIN_NAME or any(step.evidence == NEVER_UPDATES for step in self.steps)

    @property
    def cause(self) -> Cause | None:
        """The cause of the `failure`, if there is one."""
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
        comparison = (ExternalChangeComparison if step.phase.is_external else Comparison)(states, position, reference)
        steps.append(_evaluate_step(comparison, policy))
    return Verdict(trace, steps, _why_incomplete(states, steps, reference))


def evaluate_reference(trace: Trace, reference: Reference, policy: Policy) -> list[Verdict]:
    """Return a verdict for each problem that a reference run has by itself, also if it is exempt.

    Those are its panics, exceptions and failed writes, the first endless write, and the violations of invariants.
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
        problems += [[found] for found in fresh_install.failures(step, policy.ignore)]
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
    if trace.lacks_fault:
        return "the fault never fired"
    if steps and steps[-1].step.failure and steps[-1].exempted and steps[-1].step.phase.is_external:
        return ""  # It has been declined.
    if not trace.steps or trace.steps[-1].phase in _PREPARATIONS:
        return "the run ended early"
    history = trace.history
    if _lacks_plain_name(trace, reference):
        return _NO_PLAIN_NAME
    if not isinstance(history, Edit):
        return why_untested(states, reference) or controls.unsound_copy(states, reference)
    if history.lacks_running_job(trace.steps[history.step].snapshot.compared):
        return "no Job could be kept running"
    return "" if keys.is_custom(history.sample) else _random_checksum(steps)


def _lacks_plain_name(trace: Trace, reference: Reference) -> bool:
    return isinstance(trace.history, Renaming) and controls.group_of(trace.history) not in reference.controls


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
    follows_downtime = comparison.position > 0 and trace.steps[comparison.position - 1].phase is Phase.DOWN
    if step.phase is Phase.SCENARIO or trace.lacks_fault:
        verdict.inconclusive = "the run differs from the reference before anything has happened to it"
    elif all(map(comparison.reference.is_race, verdict.differences)):
        verdict.inconclusive = "the operator has a race, since these fields also differ without any fault or edit"
    elif step.failure and not step.failure.is_crash and (step.phase is Phase.PREPARATION or is_own_mistake(comparison)):
        verdict.inconclusive = f"{step.title} failed: {step.failure.message}"
    elif step.failure and follows_downtime and failure_difference(step.failure).rule is not Rule.CRASH:
        verdict.inconclusive = "the next step needs the operator"
    elif _lacks_plain_name(trace, comparison.reference):
        verdict.inconclusive = _NO_PLAIN_NAME
    return verdict


def _compare(comparison: Comparison, differences: Sequence[Difference], policy: Policy) -> StepVerdict:
    """Apply the exemptions and the controls to some differences of a step."""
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
    verdict.inconclusive = controls.why_incomparable(context) or _step_exemption(context, policy)
    if verdict.inconclusive:
        verdict.is_incomparable = True
        return verdict
    evidence = {found: evidence_of(found, comparison) for found in verdict.differences}
    verdict.differences.sort(key=lambda found: evidence[found].harm is None)
    verdict.evidence = evidence[verdict.differences[0]]
    decisive = [found for found in verdict.differences if evidence[found].harm is verdict.evidence.harm]
    verdict.title = title_of(decisive, verdict.evidence, comparison)
    verdict.roots = causes.roots_of(decisive, verdict.evidence, comparison)
    return verdict


def _step_exemption(context: Context, policy: Policy) -> str:
    """Return the name of an exemption that makes a step inconclusive and what it has found, or ""."""
    for rule in STEP_EXEMPTIONS:
        if rule.name not in policy.disabled and (evidence := rule.evidence(context)):
            return f"{rule.name}: {evidence}"
    return ""
