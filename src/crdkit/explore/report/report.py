"""`ExplorationReport`, which has what all formats say about an exploration."""

from __future__ import annotations

import shlex
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import replace
from typing import Final

from crdkit.apimachinery.meta.records import record
from crdkit.checkers.report.findings import Finding, Report, Severity, Subject, field_text
from crdkit.checkers.report.formats import abbreviate
from crdkit.checkers.report.unchecked import Reason, Unchecked
from crdkit.explore.report import timeline
from crdkit.explore.traces.histories import selects
from crdkit.explore.traces.ignore import entry_for
from crdkit.explore.traces.keys import describe
from crdkit.explore.traces.output import describe_line, is_panic, logged_errors, signature_of
from crdkit.explore.traces.trace import Exploration, Phase, StepTrace, Trace
from crdkit.explore.verdicts import invariants
from crdkit.explore.verdicts.advice import advice_for
from crdkit.explore.verdicts.differences import FAILURES_OF_REFERENCE, Difference
from crdkit.explore.verdicts.evaluator import Evaluator, Result, Status
from crdkit.explore.verdicts.harms import Evidence
from crdkit.explore.verdicts.reference import Reference
from crdkit.explore.verdicts.verdict import StepVerdict

_MAX_ACCEPTING_ENTRIES: Final = 4
_MAX_PATTERN_LENGTH: Final = 60
_LAST_LINES: Final = 4
_WHY: Final = "An operator should bring its objects into the desired state, whatever has happened before."
_FIX: Final = "Replay the history and correct the operator, or accept the finding with --ignore."

Accepts = Callable[[list[Finding]], list[bool]]
"""Returns whether a baseline accepts each of some entries."""


@record(frozen=False)
class FailureGroup:
    """The histories that have failed for one cause, with the evidence for it. The first has been confirmed."""

    label: str
    """Such as ``Error 1``."""
    severity: Severity
    title: str
    evidence: Evidence
    advice: str
    """For a failure of the references, its likely cause, if that is known."""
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
        if all(found.rule in FAILURES_OF_REFERENCE for found in differences):
            return list(dict.fromkeys(map(_entry_for_failure, differences)))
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
    """The findings of an exploration, the errors first, and the result of each history."""

    def __init__(self, evaluator: Evaluator, accepts: Accepts, *, fail_on_unchecked: bool = False) -> None:
        self.exploration = evaluator.exploration
        self.reference = evaluator.reference
        self.ignore = evaluator.policy.ignore
        self.results = evaluator.results()
        self.kept = _kept_data(evaluator)
        """The objects with data that the references leave after the deletion of the samples."""
        self.omissions = [*self.exploration.omissions, *_late_objects(self.reference)]
        """A description of each thing that could not be checked, with the reason."""
        if self.reference.is_broken:
            self.omissions.append("All histories, since there is no working fresh install to compare them with")
        self.unchecked_errors = self._coverage().unchecked_errors() if fail_on_unchecked else []
        self._apply_baseline(accepts)
        self.findings: list[FailureGroup] = []
        numbers: Counter[Severity] = Counter()
        for results in _by_root(self.with_status(Status.FAILED)):
            severity = _failure(results[0]).severity
            numbers[severity] += 1
            self.findings.append(self._finding(f"{severity.capitalize()} {numbers[severity]}", results))

    def with_status(self, *statuses: Status) -> list[Result]:
        """Return the results with one of some statuses."""
        return [result for result in self.results if result.status in statuses]

    def as_report(self) -> Report:
        """Return the report for the formats and the exit status that all commands share.

        Each history is a subject. One that has failed has a finding at the line of its step in the scenario.
        """
        report = self._coverage()
        for group in self.findings:
            report.findings += [self._history_finding(result, group) for result in group.results]
        report.findings += self.unchecked_errors
        return report

    def exemption_uses(self) -> dict[str, dict[str, Difference]]:
        """Return the first difference that each exemption has removed from each history, by name and ID."""
        uses: dict[str, dict[str, Difference]] = {}
        for result in self.results:
            for name, difference in result.exempted:
                uses.setdefault(name, {}).setdefault(result.history.id, difference)
        return uses

    def why_unchecked(self) -> str:
        """Return why an exploration without errors is no pass, or an empty string."""
        if self.reference.is_broken:
            return "nothing was checked, since the fresh install fails"
        planned = [result for result in self.results if result.history.check != "reference"]
        asked = [selector for selector in self.exploration.only if not selector.startswith("reference")]
        if asked and not planned:
            return f"there is no history to try for --only {asked[0]}"
        unchecked = self.with_status(Status.INCONCLUSIVE, Status.NOT_TRIED)
        if any(result.history.check == "upgrade" for result in unchecked):
            return "the upgrade was not checked"
        if self.results and all(result in unchecked for result in planned or self.results):
            return "nothing was checked"
        # A regression test must not pass because its histories prove nothing. For faults, it has only a prefix.
        for result in unchecked:
            is_selected = any(selects(selector, result.history.id) for selector in asked if ":" in selector)
            is_unfinished = result.is_cut_short or result.status is Status.NOT_TRIED
            if result.history.id in asked or (is_selected and is_unfinished):
                return f"{result.history.id} was not checked"
        return ""

    def baseline_entries(self, results: Iterable[Result]) -> list[Finding]:
        """Return the differences of some results as a baseline has them, without the values that may vary.

        These are finer than the findings of `as_report`, so that accepting one difference does not accept a new one.
        """
        entries: dict[Finding, None] = {}
        for result in results:
            assert result.step is not None
            step = result.step.step
            outline = self.exploration.steps[step.index]
            message = f"{result.history.id}, after {step.title}"
            if step.phase in (Phase.FAULT, Phase.SCENARIO):
                message = f"after {outline.title}"
            severity = result.step.severity
            for difference in result.differences:
                subject = Subject(self.exploration.file, 0, difference.subject or "the operator")
                field = field_text(difference.path)
                text = message
                if is_panic(difference.detail):  # An entry for one panic must not accept another.
                    text = f"{message}: {signature_of(difference.detail)}"
                elif difference.rule in FAILURES_OF_REFERENCE:
                    text = f"{message}: {signature_of(difference.detail.partition(' (')[0])}"
                entries[Finding(subject, outline.line, severity, field, text, difference.rule.value)] = None
        return list(entries)

    def _apply_baseline(self, accepts: Accepts) -> None:
        entries = self.baseline_entries(self.with_status(Status.FAILED)) + self.unchecked_errors
        accepted = {entry for entry, is_accepted in zip(entries, accepts(entries), strict=True) if is_accepted}
        for index, result in enumerate(self.results):
            if result.status is Status.FAILED and accepted.issuperset(self.baseline_entries([result])):
                self.results[index] = replace(result, status=Status.ACCEPTED)
        self.unchecked_errors = [error for error in self.unchecked_errors if error not in accepted]

    def _coverage(self) -> Report:
        """Return a report with what was checked and what was not, but without findings."""
        file = self.exploration.file
        report = Report(noun="history")
        for result in self.results:
            subject = Subject(file, 0, result.history.id)
            if result.status in (Status.INCONCLUSIVE, Status.NOT_TRIED):
                report.skip(subject, Unchecked(Reason.INCONCLUSIVE, result.reason or "not tried"))
            elif subject not in report.checked:  # A reference has a result for each of its findings.
                report.checked.append(subject)
        if not self.results:
            report.checked.append(Subject(file, 0, "reference"))
        for number, omission in enumerate(self.omissions):
            report.skip(Subject(file, number, "the scenario"), Unchecked(Reason.NOT_EXPLORED, omission))
        for kind, fields in self.exploration.unedited.items():
            report.partial[Subject(file, 0, kind)] = [Unchecked(Reason.NOT_EXERCISED, field) for field in fields]
        return report

    def _history_finding(self, result: Result, group: FailureGroup) -> Finding:
        subject = Subject(self.exploration.file, 0, result.history.id)
        line = self.exploration.steps[_failure(result).step.index].line
        rule = group.results[0].differences[0].rule.value
        details = {
            "history": str(result.history),
            "evidence": str(_failure(result).evidence),
            "differences": list(map(str, result.differences)),
            "replay": self._replay(result),
            "accept": group.accepting_options,
        }
        return Finding(subject, line, group.severity, "", group.title, rule, _WHY, _FIX, details=details)

    def _replay(self, result: Result) -> str:
        exploration = self.exploration
        return command_line(exploration, [*exploration.paths, *exploration.options, "--only", result.history.id])

    def _finding(self, label: str, results: Sequence[Result]) -> FailureGroup:
        first = results[0]
        candidate = first.candidate
        assert first.verdict is not None
        assert first.step is not None
        assert candidate is not None
        attempts = candidate.attempts[first.history.id]
        is_reference = first.history.check == "reference"
        return FailureGroup(
            label=label,
            severity=first.step.severity,
            title=str(first.step.title.merged(_failure(result).title for result in results)),
            evidence=first.step.evidence,
            advice=advice_for(first.differences[0].detail, self.exploration) if is_reference else "",
            results=list(results),
            trace=first.verdict.trace,
            step=first.step.step,
            reruns=len(attempts) - 1,
            recurrences=candidate.recurrences(attempts),
            explanation=timeline.decisive_write(first.verdict.trace, first.step, self.reference.traces[0]),
            last_output=_last_output(first.step.step, set() if is_reference else self.reference.errors),
            replay=self._replay(first),
        )


def _last_output(step: StepTrace, usual: set[str]) -> list[str]:
    """Return the last errors in a step whose signatures are not ``usual``, and after a crash its last lines."""
    errors = logged_errors(step.output)
    lines = sorted(errors[signature][-1] for signature in errors.keys() - usual)
    if step.failure and step.failure.is_crash:
        last = step.output[-_LAST_LINES:]
        return list(map(describe_line, [line for line in lines[-1:] if line not in last] + last))
    return list(map(describe_line, lines[-_LAST_LINES:]))


def _entry_for_failure(difference: Difference) -> str:
    """Return the value of ``--ignore`` that accepts an exception or a failed write in a fresh install."""
    if difference.key:
        return entry_for(difference.key, difference.ignored_as)
    place, separator, message = difference.detail.partition(": ")
    name, has_origin, _ = place.partition(" in ")
    start = name if has_origin else "*failed permanently"
    text = message[:_MAX_PATTERN_LENGTH].replace("'", "?")  # Quotes would make the option hard to read.
    is_whole = has_origin and len(message) <= _MAX_PATTERN_LENGTH
    return f"Log: {start}{separator}{text}{'' if is_whole else '*'}"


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
    """Group some failed histories into findings, the errors first. Each begins with a history that has recurred."""
    groups: list[tuple[set[object], list[Result]]] = []
    for result in sorted(
        failed, key=lambda result: not result.candidate or result.candidate.first is not result.verdict
    ):
        assert result.candidate is not None
        roots = {*_failure(result).roots, (_failure(result).evidence, result.candidate.cause)}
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
    return sorted((members for _, members in groups), key=lambda members: _importance(members[0]))


def _importance(result: Result) -> tuple[Severity, bool, bool, bool]:
    """Return a sort key that puts what every user meets first, and unusual names and conventions last."""
    check = result.history.check
    return _failure(result).severity, _failure(result).is_convention, check != "reference", check == "names"


def _late_objects(reference: Reference) -> Iterator[str]:
    for index, late in sorted(reference.late_keys().items()):
        objects = abbreviate(sorted(map(describe, late)))
        yield f"{objects}, which the operator creates only some time after step {index}. Add a wait to a scenario"


def _kept_data(evaluator: Evaluator) -> list[str]:
    exempted = [
        entry for verdict in evaluator.reference_verdicts() for step in verdict.steps for entry in step.exempted
    ]
    return sorted({difference.subject for name, difference in exempted if name == "kept-data"})
