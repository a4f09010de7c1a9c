"""`ExplorationReport`, which has what all formats say about an exploration."""

from __future__ import annotations

import shlex
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Final

from crdkit.checkers.report import findings
from crdkit.checkers.report.formats import abbreviate
from crdkit.explore.report import timeline
from crdkit.explore.traces.ignore import entry_for
from crdkit.explore.traces.keys import describe
from crdkit.explore.traces.output import is_panic, logged_errors, signature_of, summarize
from crdkit.explore.traces.trace import Exploration, Phase, StepTrace, Trace
from crdkit.explore.verdicts import invariants
from crdkit.explore.verdicts.causes import Severity
from crdkit.explore.verdicts.differences import Difference
from crdkit.explore.verdicts.evaluator import Evaluator, Result, Status
from crdkit.explore.verdicts.reference import Reference
from crdkit.explore.verdicts.verdict import StepVerdict

_MAX_ACCEPTING_ENTRIES: Final = 4
_LAST_LINES: Final = 4

Accepts = Callable[[list[findings.Finding]], list[bool]]
"""Returns whether a baseline accepts each of some entries."""


@dataclass
class ExplorationFinding:
    """The histories that have failed for one cause. The first has been confirmed."""

    label: str
    """Such as ``Bug 1``."""
    severity: Severity
    title: str
    results: list[Result]
    trace: Trace
    step: StepTrace
    reruns: int
    recurrences: int
    explanation: str
    """The write that best explains the differences, or that there was none."""
    last_output: list[str]
    replay: str

    @property
    def accepting_entries(self) -> list[str]:
        """The values of ``--ignore`` that accept the finding: its fields if they are few, or else its histories.

        An entry for a whole object is never suggested, since it would hide every other bug in that object.
        """
        steps = [step for result in self.results if result.verdict for step in result.verdict.steps]
        differences = [difference for step in steps if step.has_failed for difference in step.differences]
        if all(found.path or found.rule in invariants.RULES for found in differences):
            entries = dict.fromkeys(entry_for(found.key, found.ignored_as) for found in differences if found.key)
            if len(entries) <= _MAX_ACCEPTING_ENTRIES or self.results[0].history.check == "reference":
                return list(entries)
        return [result.history.id for result in self.results]

    @property
    def accepting_options(self) -> str:
        """The `accepting_entries` as options, quoted for a shell."""
        return shlex.join(word for entry in self.accepting_entries for word in ("--ignore", entry))


class ExplorationReport:
    """The findings of an exploration, the bugs first, and the result of each history."""

    def __init__(self, evaluator: Evaluator, accepts: Accepts) -> None:
        self.exploration = evaluator.exploration
        self.reference = evaluator.reference
        self.ignore = evaluator.policy.ignore
        self.results = self._with_baseline(evaluator.results(), accepts)
        self.kept = _kept_data(evaluator)
        """The objects with data that the references leave after the deletion of the samples."""
        self.omissions = [*self.exploration.omissions, *_late_objects(self.reference)]
        """A description of each thing that could not be checked, with the reason."""
        self.findings: list[ExplorationFinding] = []
        numbers: Counter[Severity] = Counter()
        for results in _by_root(self.with_status(Status.FAILED)):
            severity = _failure(results[0]).severity
            numbers[severity] += 1
            self.findings.append(self._finding(f"{severity.capitalize()} {numbers[severity]}", results))

    def with_status(self, *statuses: Status) -> list[Result]:
        """Return the results with one of some statuses."""
        return [result for result in self.results if result.status in statuses]

    def exemption_uses(self) -> dict[str, dict[str, Difference]]:
        """Return the first difference that each exemption has removed from each history, by name and ID."""
        uses: dict[str, dict[str, Difference]] = {}
        for result in self.results:
            for name, difference in result.exempted:
                uses.setdefault(name, {}).setdefault(result.history.id, difference)
        return uses

    def why_unchecked(self) -> str:
        """Return why an exploration without findings is no pass, or an empty string."""
        asked = [selector for selector in self.exploration.only if not selector.startswith("reference")]
        if asked and not self.results:
            return f"there is no history to try for --only {asked[0]}"
        unchecked = self.with_status(Status.INCONCLUSIVE, Status.NOT_TRIED)
        if any(result.history.check == "upgrade" for result in unchecked):
            return "the upgrade was not checked"
        if self.results and len(unchecked) == len(self.results):
            return "nothing was checked"
        return ""

    def baseline_entries(self, results: Iterable[Result]) -> list[findings.Finding]:
        """Return the differences of some results as a baseline has them, without the values that may vary."""
        entries: dict[findings.Finding, None] = {}
        for result in results:
            assert result.step is not None
            step = result.step.step
            outline = self.exploration.steps[step.index]
            message = f"{result.history.id}, after {step.title}"
            if step.phase in (Phase.FAULT, Phase.SCENARIO):
                message = f"after {outline.title}"
            severity = findings.Severity.ERROR if result.step.severity is Severity.BUG else findings.Severity.WARNING
            for difference in result.differences:
                subject = findings.Subject(self.exploration.file, 0, difference.subject or "the operator")
                field = findings.field_text(difference.path)
                text = message
                if is_panic(difference.detail):  # An entry for one panic must not accept another.
                    text = f"{message}: {signature_of(difference.detail)}"
                entries[findings.Finding(subject, outline.line, severity, field, text, difference.rule.value)] = None
        return list(entries)

    def _with_baseline(self, results: list[Result], accepts: Accepts) -> list[Result]:
        entries = self.baseline_entries(result for result in results if result.status is Status.FAILED)
        accepted = {entry for entry, is_accepted in zip(entries, accepts(entries), strict=True) if is_accepted}
        for index, result in enumerate(results):
            if result.status is Status.FAILED and accepted.issuperset(self.baseline_entries([result])):
                results[index] = replace(result, status=Status.ACCEPTED)
        return results

    def _finding(self, label: str, results: Sequence[Result]) -> ExplorationFinding:
        first = results[0]
        candidate = first.candidate
        assert first.verdict is not None
        assert first.step is not None
        assert candidate is not None
        attempts = candidate.attempts[first.history.id]
        words = [*self.exploration.paths, *self.exploration.options, "--only", first.history.id]
        return ExplorationFinding(
            label=label,
            severity=first.step.severity,
            title=str(first.step.title.merged(_failure(result).title for result in results)),
            results=list(results),
            trace=first.verdict.trace,
            step=first.step.step,
            reruns=len(attempts) - 1,
            recurrences=candidate.recurrences(attempts),
            explanation=timeline.decisive_write(first.verdict.trace, first.step, self.reference.traces[0]),
            last_output=self._last_output(first.step.step),
            replay=command_line(self.exploration, words),
        )

    def _last_output(self, step: StepTrace) -> list[str]:
        """Return the last errors in a step that no reference has, or after a crash its last lines."""
        errors = logged_errors(step.output)
        lines = sorted(errors[signature][-1] for signature in errors.keys() - self.reference.errors)
        if step.failure and step.failure.is_crash:
            lines = step.output
        return [summarize(line.text) for line in lines[-_LAST_LINES:]]


def command_line(exploration: Exploration, arguments: Sequence[str]) -> str:
    """Return a command that explores the same operator with some arguments, quoted for a shell."""
    words = ["crdkit", "explore", *arguments]
    if exploration.command:
        words += ["--", *exploration.command]
    return shlex.join(words)


def _failure(result: Result) -> StepVerdict:
    assert result.step is not None
    return result.step


def _by_root(failed: Sequence[Result]) -> list[list[Result]]:
    """Group some failed histories into findings, the bugs first. Each begins with a history that has recurred."""
    groups: list[tuple[set[object], list[Result]]] = []
    for result in sorted(
        failed, key=lambda result: not result.candidate or result.candidate.first is not result.verdict
    ):
        assert result.candidate is not None
        roots = {*_failure(result).roots, (_failure(result).severity, result.candidate.cause)}
        related = [group for group in groups if not roots.isdisjoint(group[0])]
        if not related:
            groups.append((roots, [result]))
            continue
        first_roots, members = related[0]
        for other in related[1:]:
            groups.remove(other)
            roots |= other[0]
            members += other[1]
        first_roots |= roots
        members.append(result)
    return sorted((members for _, members in groups), key=lambda members: _failure(members[0]).severity)


def _late_objects(reference: Reference) -> Iterator[str]:
    for index, late in sorted(reference.late_keys().items()):
        objects = abbreviate(sorted(map(describe, late)))
        yield f"{objects}, which the operator creates only some time after step {index}. Add a wait to a scenario"


def _kept_data(evaluator: Evaluator) -> list[str]:
    exempted = [
        entry for verdict in evaluator.reference_verdicts() for step in verdict.steps for entry in step.exempted
    ]
    return sorted({difference.subject for name, difference in exempted if name == "kept-data"})
