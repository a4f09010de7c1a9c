"""`ExplorationReport`, which has what all formats say about an exploration."""

import re
import shlex
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Final

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.shortening import abbreviate
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.trace.secrets import redactor_for_process
from crdkit.checkers.report.baseline import Baseline, BaselineEntry
from crdkit.checkers.report.findings import Finding, Report, Severity, Subject
from crdkit.checkers.report.unchecked import Reason, Unchecked
from crdkit.explore.report import baseline, evidence, groups, sections
from crdkit.explore.report.groups import Occurrence
from crdkit.explore.report.titles import title_of
from crdkit.explore.transcripts.histories import selects
from crdkit.explore.transcripts.ignore import entry_for
from crdkit.explore.transcripts.keys import describe
from crdkit.explore.transcripts.output import as_pattern
from crdkit.explore.verdicts.differences import Difference
from crdkit.explore.verdicts.evaluator import Evaluator, Result, Status
from crdkit.explore.verdicts.reference import Reference
from crdkit.explore.verdicts.rules import Error
from crdkit.explore.verdicts.verdict import Observation
from crdkit.testing.traces import files

_MAX_ACCEPTING_ENTRIES: Final = 4
"""The most fields that a suggested ``--ignore`` lists. With more, it names the histories, to stay short."""
_MAX_PATTERN_LENGTH: Final = 60
"""How much of a log line a suggested ``--ignore`` quotes. A wildcard stands for the rest."""
_QUOTE: Final = re.compile("['\"]")
"""A suggested ``--ignore`` has a wildcard for a quote, which a log in JSON escapes."""
_COMMAND: Final = re.compile(r"^(  (?:Trace|Replay|Accept): .*)$", re.MULTILINE)
_LITERAL_FIELDS: Final = ("id", "status", "severity", "histories", "replay", "trace", "ignore")
"""The fields in JSON that are terms of ours or parts of a command. They must stay as they are."""
_WHY: Final = (
    "crdkit compares each history with a fresh install. Only the author knows whether a difference is intended."
)
_FIX: Final = "Replay the history. Then change the operator, or accept the finding with --write-baseline."
UNCHECKED: Final = (Status.UNCONFIRMED, Status.INCONCLUSIVE, Status.NOT_TRIED)

LoadBaseline = Callable[[Sequence[Finding], Callable[[BaselineEntry], bool]], Baseline | None]
"""Returns the user's baseline, if there is one.

A new baseline gets the given findings, and keeps each old entry for which the given function returns true.
"""


@record(frozen=False)
class FindingGroup:
    """The histories that have the same error, or that differ in the same object and field."""

    label: str
    """Such as ``Error 1``."""
    severity: Severity
    title: str
    occurrences: list[Occurrence]
    """The steps that show the finding, the simplest history first. The attributes below describe that first one."""
    runs: int
    """The number of runs that have shown it."""
    statements: list[str]
    """The conditions, logged errors and Events of the step that a fresh install lacks."""
    replay: str
    viewer: str = ""
    """The command that shows the run in the trace, once that has been saved."""

    @property
    def lead(self) -> Observation:
        """The observation that the title describes."""
        return self.occurrences[0].lead

    @property
    def waited(self) -> int:
        """The seconds from the beginning of the step until crdkit has stopped waiting."""
        return round(self.lead.step.ended - self.lead.step.began)

    @property
    def accepting_entries(self) -> list[str]:
        """The values of ``--ignore`` that accept the finding: its fields if they are few, or else its histories.

        A finding in a fresh install has no history of its own, so it is accepted by its rule or its log line. An entry
        for a whole object is never suggested, since it would hide every other difference in that object.
        """
        differences = [difference for occurrence in self.occurrences for difference in occurrence.differences]
        entries = list(dict.fromkeys(map(_entry_for, differences)))
        are_fields = all(difference.path for difference in differences) and len(entries) <= _MAX_ACCEPTING_ENTRIES
        if are_fields or (self.lead.is_in_fresh_install and all(entries)):
            return entries
        return list(dict.fromkeys(occurrence.history.id for occurrence in self.occurrences))

    @property
    def accepting_options(self) -> str:
        """The `accepting_entries` as options, quoted for a shell."""
        return shlex.join(word for entry in self.accepting_entries for word in ("--ignore", entry))


class ExplorationReport:
    """The findings of an exploration, the errors first, and the result of each history."""

    def __init__(
        self, evaluator: Evaluator, load_baseline: LoadBaseline | None = None, *, fail_on_unchecked: bool = False
    ) -> None:
        self.exploration = evaluator.exploration
        self.reference = evaluator.reference
        self.ignore = evaluator.policy.ignore
        self._redactor = redactor_for_process()
        self._hide = self._redactor.text
        self.results = evaluator.results()
        self.internal_errors = evaluator.internal_errors
        self.interference = _describe_interference(evaluator.interference) if evaluator.interference else ""
        """A description of how edits that shared a run have affected each other, or an empty string."""
        self.omissions = [*self.exploration.omissions, *map(self._hide, _uncompared(self.reference))]
        """A description of each thing that could not be checked, with the reason."""
        self.accepted: int | None = None
        """The number of differences that the baseline has accepted, if there is one."""
        self.gone: list[str] = []
        """The differences in the baseline that no longer occur."""
        self._uncovered: set[str] = set()
        """The IDs of the histories that were not finished when the baseline was written."""
        self.unchecked_errors = self._coverage().unchecked_errors() if fail_on_unchecked else []
        if load_baseline:
            self._apply_baseline(load_baseline)
        self.findings = self._findings()

    def finished_text(self, text: str) -> str:
        """Return the report for a terminal without secrets. Its commands stay as they are, so that they work."""
        return "".join(part if index % 2 else self._hide(part) for index, part in enumerate(_COMMAND.split(text)))

    def finished_json(self, content: JsonObject) -> JsonObject:
        """Return the details of the runs in JSON without secrets."""
        return {name: self._redactor.strings(value, _LITERAL_FIELDS) for name, value in content.items()}

    def with_status(self, *statuses: Status) -> list[Result]:
        """Return the results with one of some statuses."""
        return [result for result in self.results if result.status in statuses]

    def save_trace(self, path: Path) -> None:
        """Write the runs that the findings refer to, and a reference run, to a trace file. Raises `OSError`."""
        files.append(path, sections.of_reference(self.reference))
        for finding in self.findings:
            difference = self._hide(str(finding.lead.difference))
            title = self._hide(finding.title)
            if lines := list(sections.of_finding(finding.lead, finding.label, title, difference, self.reference)):
                files.append(path, lines)
                finding.viewer = shlex.join(["crdkit", "ui", str(path), "--test", finding.label])

    def common(self) -> Report:
        """Return the results for the formats and the exit status that all commands share.

        Each history is a subject. If it has a difference, the finding is at the line of that step in the scenario file.
        """
        report = self._coverage()
        for group in self.findings:
            report.findings += [self._history_finding(occurrence, group) for occurrence in group.occurrences]
        report.findings += self.unchecked_errors
        return report

    def exemption_uses(self) -> dict[str, dict[str, Difference]]:
        """Return the differences that were treated as noise, so that the report can disclose them.

        An exemption is a named rule for such noise. The result maps its name to the IDs of the histories in which it
        has applied, each with the first difference that it has removed there.
        """
        uses: dict[str, dict[str, Difference]] = {}
        for result in self.results:
            for name, difference in (entry for verdict in result.verdicts for entry in verdict.exempted):
                uses.setdefault(name, {}).setdefault(result.history.id, difference)
        return uses

    def why_unchecked(self) -> str:
        """Return why an exploration must not pass although it has no errors, or an empty string.

        It must not pass if it has checked nothing, or has not checked the upgrade or a history that ``--only`` asks
        for. Nor must it after an error that its replay has not shown. A single crash may be due to a busy machine.
        """
        planned = [result for result in self.results if result.history.check != "reference"]
        for result in planned:
            errors = {observation.difference.error for observation in result.unconfirmed if observation.has_lasted}
            if errors - {None, Error.CRASH} or (Error.CRASH in errors and result.is_shared):
                return (
                    f"{result.history.id} had an error that was not confirmed. "
                    "Try it again with --only, or raise --time-limit if time ran out"
                )
        asked = [selector for selector in self.exploration.only if not selector.startswith("reference")]
        if asked and not planned:
            return f"there is no history to try for --only {asked[0]}"
        unchecked = self.with_status(*UNCHECKED)
        if any(result.history.check == "upgrade" for result in unchecked):
            return "the upgrade was not checked"
        if self.results and all(result in unchecked for result in planned or self.results):
            return "nothing was checked"
        # A history that --only names in full must be conclusive. A prefix such as "faults:kill:1" may also select
        # faults that never fire, so its histories only have to be tried and their differences confirmed.
        for result in unchecked:
            is_selected = any(selects(selector, result.history.id) for selector in asked if ":" in selector)
            is_unfinished = result.status is not Status.INCONCLUSIVE
            if result.history.id in asked or (is_selected and is_unfinished):
                return f"{result.history.id} was not checked"
        return ""

    def _apply_baseline(self, load_baseline: LoadBaseline) -> None:
        """Remove what the baseline accepts, and note which of its entries are gone and which histories it lacks."""
        found = [*baseline.entries(self.results, self.exploration), *self.unchecked_errors]
        known = load_baseline(found, self._is_untested)
        if known is None:
            return
        accepted = baseline.Accepted(known, self.exploration)
        for result in self.results:
            result.accept(accepted.accepts)
        self._uncovered = {result.history.id for result in self.results if not accepted.covers(result)}
        self.accepted = len(accepted.found)
        if not self.reference.is_broken:
            self.gone = accepted.gone(self.results)
        still_unchecked = self._coverage().unchecked_errors()
        errors = [error for error in self.unchecked_errors if not known.accepts(error)]
        self.unchecked_errors = [error for error in errors if error in still_unchecked]

    def _is_untested(self, entry: BaselineEntry) -> bool:
        """Return whether this exploration cannot show that an entry is outdated, so that a new baseline keeps it."""
        return self.reference.is_broken or baseline.is_untested(entry, self.results, self.exploration)

    def _subject(self, name: str, number: int = 0) -> Subject:
        return Subject(self.exploration.file, number, name)

    def _coverage(self) -> Report:
        """Return a report with what was checked and what was not."""
        report = Report(noun="history")
        for result in self.results:
            subject = self._subject(result.history.id)
            if result.status in UNCHECKED:
                report.skip(subject, Unchecked(Reason.INCONCLUSIVE, self._hide(reason_of(result))))
            else:
                report.checked.append(subject)
        if not (self.results or self.reference.is_broken):
            report.checked.append(self._subject("reference"))
        for number, omission in enumerate(self.omissions):
            report.skip(self._subject("the scenario", number), Unchecked(Reason.NOT_EXPLORED, omission))
        for kind, fields in self.exploration.unedited.items():
            report.partial[self._subject(kind)] = [Unchecked(Reason.NOT_EXERCISED, field) for field in fields]
        return report

    def _history_finding(self, occurrence: Occurrence, group: FindingGroup) -> Finding:
        subject = self._subject(occurrence.history.id)
        line = self.exploration.steps[occurrence.lead.step.index].line
        rule = group.lead.difference.rule.value
        details = {
            "history": self._hide(str(occurrence.history)),
            "differences": [self._hide(str(difference)) for difference in occurrence.differences],
            "replay": self._replay(occurrence),
            "accept": group.accepting_options,
        }
        return Finding(subject, line, group.severity, "", group.title, rule, _WHY, _FIX, details=details)

    def _replay(self, occurrence: Occurrence) -> str:
        exploration = self.exploration
        words = ["crdkit", "explore", *exploration.paths, *exploration.options, "--only", occurrence.history.id]
        if exploration.command:
            words += ["--", *exploration.command]
        return shlex.join(words)

    def _findings(self) -> list[FindingGroup]:
        """Return the numbered findings: errors, then warnings, then notes.

        A warning is only a note if none of its histories was finished when the baseline was written, since it need not
        be new.
        """
        findings = []
        for occurrences in groups.group(result.confirmed for result in self.results):
            severity = Severity.WARNING
            if occurrences[0].lead.difference.error:
                severity = Severity.ERROR
            elif all(occurrence.history.id in self._uncovered for occurrence in occurrences):
                severity = Severity.NOTE
            findings.append(self._finding(severity, occurrences))
        findings.sort(key=lambda finding: list(Severity).index(finding.severity))
        numbers: Counter[Severity] = Counter()
        for finding in findings:
            numbers[finding.severity] += 1
            finding.label = f"{finding.severity.capitalize()} {numbers[finding.severity]}"
        return findings

    def _finding(self, severity: Severity, occurrences: list[Occurrence]) -> FindingGroup:
        lead = occurrences[0].lead
        return FindingGroup(
            label="",
            severity=severity,
            title=title_of([occurrence.lead for occurrence in occurrences], self.results),
            occurrences=occurrences,
            runs=next(result.sightings(lead) for result in self.results if lead in result.confirmed),
            statements=evidence.statements(lead, self.reference.transcripts),
            replay=self._replay(occurrences[0]),
        )


def _describe_interference(observation: Observation) -> str:
    return (
        "Edits have other results together, in copies of the namespace, than alone. Custom resources may affect each "
        "other, as when the operator lists objects in all namespaces. The result may also depend on timing or on the "
        "namespace's name. crdkit has gone on with one edit per run. "
        f"{observation.transcript.history.id} had this only in the shared run: {observation.difference}"
    )


def reason_of(result: Result) -> str:
    """Return why a history is not confirmed, inconclusive or not tried, or an empty string."""
    if result.status is Status.UNCONFIRMED:
        return str(next(iter(result.unconfirmed.values())))
    return "" if result.is_accepted else result.incomplete


def _entry_for(difference: Difference) -> str:
    """Return the value of ``--ignore`` that accepts one difference, or an empty string if there is none."""
    if difference.key:
        return entry_for(difference.key, difference.ignored_as)
    if not difference.log_pattern.strip("*"):
        return ""
    pattern = _QUOTE.sub("*", as_pattern(difference.log_pattern))[:_MAX_PATTERN_LENGTH]
    return f"Log: {pattern.rstrip('*')}*"


def _uncompared(reference: Reference) -> Iterator[str]:
    """Describe what no history can check, since it appears late or in only some reference runs."""
    if reference.is_broken:
        yield "All histories, since there is no working fresh install to compare them with"
        return
    for problem in reference.lone_problems:
        yield f"A failure in only one of the reference runs: {problem.description.rstrip('.')}"
    for index, late in sorted(reference.late_keys().items()):
        objects = abbreviate(sorted(map(describe, late)))
        yield f"{objects}, which the operator creates only some time after step {index}. Add a wait to a scenario"
    for index in range(len(reference.states)):
        disputed = [key for step, key in reference.disputed if step == index and not reference.ignore.matches(key)]
        if disputed:
            objects = abbreviate(sorted(map(describe, disputed)))
            yield f"{objects}, which only some reference runs have after step {index}"
