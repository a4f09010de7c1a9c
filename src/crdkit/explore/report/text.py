"""Formats an exploration for a terminal."""

import textwrap
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import groupby
from typing import Final

from crdkit.apimachinery.meta.paths import format_path
from crdkit.apimachinery.meta.shortening import abbreviate, cut, shortened
from crdkit.checkers.manifests.parse.identity import ObjectKey, group_kind
from crdkit.checkers.report import escaping
from crdkit.checkers.report.findings import Severity
from crdkit.checkers.report.formats import counted
from crdkit.explore.report import evidence, groups, sections
from crdkit.explore.report.groups import Occurrence
from crdkit.explore.report.report import UNCHECKED, ExplorationReport, FindingGroup
from crdkit.explore.report.titles import input_of, title_of
from crdkit.explore.transcripts import CHECKS
from crdkit.explore.transcripts.fields import TIME, sorted_fields, without_times
from crdkit.explore.transcripts.keys import JOB, POD, describe, is_custom, key_of
from crdkit.explore.transcripts.output import describe_line, logged_errors
from crdkit.explore.transcripts.transcript import StepTranscript
from crdkit.explore.verdicts.evaluator import Result, Status
from crdkit.explore.verdicts.reference import Reference
from crdkit.explore.verdicts.rules import DifferenceRule
from crdkit.explore.verdicts.state import Masks
from crdkit.simulation.objects import is_active, is_ready
from crdkit.testing.traces import reading
from crdkit.testing.traces import summary as trace_summary

_SHOWN: Final = 8
"""How many lines of a list are printed. This limit and those below only keep the terminal's report short."""
_SHOWN_OBJECTS: Final = 40
"""The user has to check that the reference creates the right objects, and so must see all in most cases."""
_SHOWN_FIELDS: Final = 4
_LINE_LENGTH: Final = 110
_MAX_REASON_LENGTH: Final = 400
_MAX_EXAMPLE_LENGTH: Final = 160
_NOTHING_TO_TRY: Final = {
    "edits": "no step applies a custom resource that can be varied",
    "drift": "the operator creates no object",
}


def describe_reference(reference: Reference) -> str:
    """Return what changed in each step of the references, and what varies between them."""
    transcript = reference.transcripts[0]
    lines = ["Reference runs:"]
    before = {key_of(obj) for obj in transcript.steps[-1].snapshot.originals}
    for step, state in zip(transcript.steps, reference.states, strict=False):
        writes = counted(sum(request.changed for request in step.requests), "write")
        lines.append(f"  {step.title[0].upper()}{step.title[1:]}: {writes} by the operator")
        deleted = {key for key in before - state.keys if key in state.deletions}
        changes = {
            "created": _described(state.keys - before),
            "deleted": _described(deleted),
            "not ready:": _described(_unready_pods(step)),
            "warning Events:": [cut(event.text) for event in step.events if is_custom(event.key)][:_SHOWN_FIELDS],
            "rejected": sorted(
                {f"{request.target} ({request.code})" for request in step.requests if request.is_rejected}
            ),
        }
        lines += [f"    {verb} {abbreviate(names, _SHOWN_OBJECTS)}" for verb, names in changes.items() if names]
        lines += _indented(_shortened(list(evidence.conditions(step))))
        before = (before - deleted) | state.keys
    for key, fields in _varying_fields(reference).items():
        lines.append(f"  Varies between runs: {key}: {abbreviate(fields, _SHOWN_FIELDS)}")
    lines.append(f"  Not compared: {', '.join(['Events', 'the order of most lists', *_described(transcript.locks)])}")
    if transient := reference.transient_keys():
        lines.append(f"  Not compared, since they are gone when their step ends: {abbreviate(_described(transient))}")
        if any(key.group_kind == JOB for key in transient):
            lines.append(
                "    Edits do reach the Jobs that the samples start: each is tried again with those kept running."
            )
    errors = logged_errors(line for step in transcript.steps for line in step.output).values()
    if errors:
        total = counted(sum(map(len, errors)), "error")
        lines.append(f"  The operator logged {total}. The most frequent: {describe_line(max(errors, key=len)[-1])}")
    lines += [f"  Not simulated: {gap}" for gap in transcript.gaps]
    return _joined(lines)


def _unready_pods(step: StepTranscript) -> set[ObjectKey]:
    """Return the pods that a step has stopped waiting for. What the operator does once they are ready is missing."""
    return {
        Masks().stable_key(obj)
        for obj in step.snapshot.objects
        if group_kind(obj) == POD and is_active(obj) and not is_ready(obj) and key_of(obj) not in step.snapshot.scripted
    }


def _varying_fields(reference: Reference) -> dict[str, list[str]]:
    """Return the fields that vary between the references, apart from times, by object."""
    now = reference.transcripts[0].start_time
    fields: dict[str, list[str]] = {}
    for key, path in sorted_fields(reference.masks.values.keys() | reference.masks.subtrees):
        values = [state.value(key, path) or "" for state in reference.states]
        if not any(without_times(value, now) == f'"{TIME}"' for value in values):
            fields.setdefault(describe(key), []).append(format_path(path))
    return fields


def describe_problems(reference: Reference) -> str:
    """Return all reasons why the references are no working fresh install, with what the server and the operator say."""
    output = [line for step in reference.shown_transcript.steps for line in step.output]
    errors = [describe_line(lines[-1]) for lines in logged_errors(output).values()][:_SHOWN]
    last_lines = [text for text, _ in groupby(map(describe_line, output))][-_SHOWN:]
    seen = trace_summary.summarize(reading.parse(sections.of_reference(reference)))
    parts = {
        "crdkit: there is nothing to explore, since the fresh install does not work": [
            line for problem in reference.problems for line in problem.description.splitlines()
        ],
        "What the API server saw": trace_summary.render(seen),
        "The operator's earlier errors": [error for error in errors if error not in last_lines],
        "The operator's last output": last_lines,
    }
    return _joined(_titled(parts))


def notices(results: Sequence[Result], announced: set[object]) -> Iterator[str]:
    """Yield two lines for each new finding with an error, and add the identities of all errors to ``announced``."""
    errors = ([observation for observation in result.confirmed if observation.difference.error] for result in results)
    for occurrences in groups.group(errors):
        leads = [occurrence.lead for occurrence in occurrences]
        identities = {lead.identity for lead in leads}
        if announced.isdisjoint(identities):
            detail = leads[0].difference if leads[0].is_in_fresh_install else leads[0].transcript.history
            yield _joined([f"Found an error: {title_of(leads, results)}.", f"  {detail}"])
        announced |= identities


def render(report: ExplorationReport) -> str:
    """Return the findings, what was not confirmed or not checked, and the exemptions that were used."""
    unedited = report.exploration.unedited
    fields = [f"{kind}: {abbreviate(names, _SHOWN_FIELDS)}" for kind, names in unedited.items()]
    if any(len(names) > _SHOWN_FIELDS for names in unedited.values()):
        fields.append("-o json lists all of them.")
    lists = {
        "Accepted in the baseline, but no longer found": report.gone,
        "Not confirmed": list(_unconfirmed_lines(report)),
        "Inconclusive": [
            f"{result.history.id}: {shortened(result.incomplete.splitlines()[0], _MAX_REASON_LENGTH)}"
            for result in report.with_status(Status.INCONCLUSIVE)
        ],
        "Fields that were not edited. To test one, give it a value in a sample (text in lower case)": fields,
        "Not checked": [f"{omission}." for omission in report.omissions],
        "Exemptions that were used (-o json has each difference)": list(_exemption_lines(report)),
    }
    parts = [
        *(_describe_finding(finding) for finding in report.findings),
        escaping.terminal(report.interference),
        *(_joined(_titled({title: lines})) for title, lines in lists.items()),
    ]
    return report.finished_text("\n\n".join(filter(None, parts)))


def _exemption_lines(report: ExplorationReport) -> Iterator[str]:
    for name, differences in report.exemption_uses().items():
        example = shortened(str(next(iter(differences.values()))), _MAX_EXAMPLE_LENGTH)
        yield f"{name}, in {counted(len(differences), 'history')}. For example: {example}"


def _describe_finding(finding: FindingGroup) -> str:
    """Return a finding with its history and its differences, and how to view, replay and accept it."""
    first, *others = finding.occurrences
    seen = "once" if finding.runs == 1 else f"in {finding.runs} runs"
    parts = {
        f"{finding.waited} s after {first.lead.step.title}, seen {seen}": _shortened(list(map(str, first.differences))),
        "The operator says": _shortened(finding.statements),
        "Also seen in": _other_occurrences(first, others),
    }
    lines = [str(first.history), *_titled(parts)]
    if finding.severity is Severity.NOTE:
        lines.append("The run that wrote the baseline did not finish this history.")
    commands = {"Trace": finding.viewer, "Replay": finding.replay, "Accept": finding.accepting_options}
    lines += [f"{name}: {command}" for name, command in commands.items() if command]
    return _joined([f"{finding.label}: {finding.title}.", *(f"  {line}" for line in lines)])


def _other_occurrences(first: Occurrence, others: Sequence[Occurrence]) -> list[str]:
    """Return the other histories of a finding, each with its new differences. Unapplied edits are only named."""
    if groups.is_unapplied_edit(first.lead) or groups.is_of_failed_guess(first.lead):
        fields = sorted({input_of(other.lead) for other in others} - {input_of(first.lead)})
        return textwrap.wrap(", ".join(fields), _LINE_LENGTH, break_long_words=False, break_on_hyphens=False)
    lines = []
    shown = set(map(str, first.differences))
    for other in others:
        if new := [text for text in map(str, other.differences) if text not in shown]:
            lines += [f"{other.history.id}:", *(f"  {text}" for text in _shortened(new, _SHOWN_FIELDS))]
            shown.update(new[:_SHOWN_FIELDS])
    return lines


def summary(report: ExplorationReport) -> str:
    """Return a line with the outcomes of each check, and one with the number of findings."""
    return _joined([*_outcome_lines(report), _conclusion(report)])


def _outcome_lines(report: ExplorationReport) -> Iterator[str]:
    """Yield a line about the baseline, if there is one, and a line with the number of each outcome in each check."""
    if report.accepted is not None:
        yield f"baseline: {counted(report.accepted, 'difference')} accepted, {len(report.gone)} no longer found"
    only = report.exploration.only
    for check in CHECKS:
        if counts := _statuses(report, check):
            outcomes = ", ".join(f"{counts[status]} {status}" for status in Status if counts[status])
            yield f"{check}: {outcomes}{_rejections(report, check)}"
        elif check in _NOTHING_TO_TRY and (check in only or not only) and not report.reference.is_broken:
            yield f"{check}: none, since {_NOTHING_TO_TRY[check]}"


def _statuses(report: ExplorationReport, check: str) -> Counter[Status]:
    return Counter(result.status for result in report.results if result.history.check == check)


def _is_mostly_unchecked(counts: Counter[Status]) -> bool:
    """Return whether over half of a check's histories gave no result, which the last line must then admit."""
    return sum(counts[status] for status in UNCHECKED) > counts.total() / 2


def _conclusion(report: ExplorationReport) -> str:
    """Return the number of findings, with each reason why "0 errors" would promise more than was checked."""
    counts = Counter(finding.severity for finding in report.findings)
    shown = [severity for severity in Severity if counts[severity] or severity is not Severity.NOTE]
    conclusion = ", ".join(counted(counts[severity], severity) for severity in shown)
    if report.reference.is_broken:
        conclusion += ", but nothing was explored"
    elif not report.results:
        conclusion = "Only the reference runs were made, without a finding"
    elif not report.reference.has_children:
        conclusion += " in an operator that creates no object"
    unchecked = [check for check in CHECKS if check != "reference" and _is_mostly_unchecked(_statuses(report, check))]
    if unchecked:
        conclusion += f", but less than half of the {' and '.join(unchecked)} could be checked"
        if report.with_status(Status.NOT_TRIED) and not report.exploration.is_interrupted:
            conclusion += ": raise --time-limit"
    if unconfirmed := [result for result in report.results if result.unconfirmed]:
        conclusion += f". The differences of {counted(len(unconfirmed), 'history')} were not confirmed"
        if any(observation.difference.error for result in unconfirmed for observation in result.unconfirmed):
            conclusion += ", and may include an error"
    return conclusion


def _rejections(report: ExplorationReport, check: str) -> str:
    """Return a remark on how many histories of a check have passed only because the server rejected their change."""
    count = 0
    for result in report.with_status(Status.PASSED):
        rules = {difference.rule for verdict in result.verdicts for _, difference in verdict.exempted}
        if result.history.check == check and DifferenceRule.STEP_REJECTED in rules:
            count += 1
    return f" ({count} passed because the change was rejected)" if count else ""


def _unconfirmed_lines(report: ExplorationReport) -> Iterator[str]:
    """Yield the unconfirmed differences with the reason, grouped as findings are. Further histories are only named."""
    reasons = {observation: missing for result in report.results for observation, missing in result.unconfirmed.items()}
    for first, *others in groups.group(list(result.unconfirmed) for result in report.results):
        yield f"{first.history.id}, after {first.lead.step.title}: {reasons[first.lead]}"
        yield from (f"  {line}" for line in _shortened(list(map(str, first.differences)), 3))
        if similar := [other.history.id for other in others if other.history != first.history]:
            yield f"  Similar: {abbreviate(list(dict.fromkeys(similar)))}"


def _titled(parts: Mapping[str, Sequence[str]]) -> Iterator[str]:
    """Yield the title and the indented lines of each part that is not empty."""
    for title, lines in parts.items():
        if lines:
            yield from (f"{title}:", *(f"  {line}" for line in lines))


def _described(keys: Iterable[ObjectKey]) -> list[str]:
    return sorted(map(describe, keys))


def _shortened(lines: Sequence[str], limit: int = _SHOWN) -> list[str]:
    """Return the first ``limit`` lines and the number of the rest. A single further line is shown, and not counted."""
    if len(lines) <= limit + 1:
        return list(lines)
    return [*lines[:limit], f"and {len(lines) - limit} more"]


def _indented(lines: Iterable[str]) -> list[str]:
    return [f"    {line}" for line in lines]


def _joined(lines: Iterable[str]) -> str:
    return "\n".join(map(escaping.terminal, filter(None, lines)))
