"""Formats an exploration for a terminal."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import groupby
from typing import Final

from crdkit.apimachinery.meta.paths import format_path
from crdkit.checkers.manifests.identity import ObjectKey
from crdkit.checkers.report import escaping
from crdkit.checkers.report.findings import Severity
from crdkit.checkers.report.formats import abbreviate, counted
from crdkit.explore.report import groups, timeline
from crdkit.explore.report.advice import advice_for
from crdkit.explore.report.groups import Occurrence
from crdkit.explore.report.report import UNCHECKED, ExplorationReport, FindingGroup
from crdkit.explore.report.titles import title_of
from crdkit.explore.traces import CHECKS
from crdkit.explore.traces.fields import TIME, sorted_fields, without_times
from crdkit.explore.traces.keys import JOB, describe, is_custom, key_of
from crdkit.explore.traces.output import describe_line, logged_errors, summarize
from crdkit.explore.traces.trace import Exploration, Phase
from crdkit.explore.verdicts.differences import CONVENTIONS, DifferenceRule
from crdkit.explore.verdicts.evaluator import Result, Status
from crdkit.explore.verdicts.reference import Reference

_SHOWN: Final = 8
"""How many lines of a list are printed. This limit and those below only keep the terminal's report short."""
_SHOWN_OBJECTS: Final = 40
"""The user has to check that the reference creates the right objects, and so must see all in most cases."""
_SHOWN_FIELDS: Final = 4
_SHOWN_OUTPUT: Final = 20
_MAX_REASON_LENGTH: Final = 400
_MAX_EXAMPLE_LENGTH: Final = 160
_NOTHING_TO_TRY: Final = {
    "edits": "no step applies a custom resource that can be varied",
    "drift": "the operator creates no object",
}


def describe_reference(reference: Reference, heading: str = "") -> str:
    """Return what changed in each step of the references, and what varies between them."""
    trace = reference.traces[0]
    lines = [heading, "Reference runs:"]
    before = {key_of(obj) for obj in trace.steps[-1].snapshot.originals}
    for step, state in zip(trace.steps, reference.states, strict=False):
        writes = counted(sum(request.changed for request in step.requests), "write")
        lines.append(f"  {step.title[0].upper()}{step.title[1:]}: {writes} by the operator")
        deleted = {key for key in before - state.keys if key in state.deletions}
        changes = {
            "created": _described(state.keys - before),
            "deleted": _described(deleted),
            "warning Events:": [summarize(event.text) for event in step.events if is_custom(event.key)][:_SHOWN_FIELDS],
            "rejected": sorted(
                {f"{request.target} ({request.code})" for request in step.requests if request.is_rejected}
            ),
        }
        lines += [f"    {verb} {abbreviate(names, _SHOWN_OBJECTS)}" for verb, names in changes.items() if names]
        lines += _indented(_shortened(list(timeline.conditions(step, list(filter(is_custom, state.keys))))))
        before = (before - deleted) | state.keys
    for key, fields in varying_fields(reference).items():
        lines.append(f"  Varies between runs: {key}: {abbreviate(fields, _SHOWN_FIELDS)}")
    lines.append(f"  Not compared: {', '.join(['Events', 'the order of most lists', *_described(trace.locks)])}")
    if transient := reference.transient_keys():
        lines.append(f"  Not compared, since they are gone when their step ends: {abbreviate(_described(transient))}")
        if any(key.group_kind == JOB for key in transient):
            lines.append(
                "    Edits do reach the Jobs that the samples start: each is tried again with those kept running."
            )
    errors = logged_errors(line for step in trace.steps for line in step.output).values()
    if errors:
        total = counted(sum(map(len, errors)), "error")
        lines.append(f"  The operator logged {total}. The most frequent: {describe_line(max(errors, key=len)[-1])}")
    lines += [f"  Not simulated: {gap}" for gap in trace.gaps]
    return _joined(lines)


def varying_fields(reference: Reference) -> dict[str, list[str]]:
    """Return the fields that vary between the references, apart from times, by object."""
    now = reference.traces[0].start_time
    fields: dict[str, list[str]] = {}
    for key, path in sorted_fields(reference.masks.values.keys() | reference.masks.subtrees):
        values = [state.value(key, path) or "" for state in reference.states]
        if not any(without_times(value, now) == f'"{TIME}"' for value in values):
            fields.setdefault(describe(key), []).append(format_path(path))
    return fields


def describe_problems(reference: Reference, exploration: Exploration) -> str:
    """Return all reasons why the references are no working fresh install, with what the server and the operator say.

    Those parts are taken from a reference run that has failed, if there is one.
    """
    problems = list(reference.problems)
    if not reference.has_acted and not any(trace.has_failed for trace in reference.traces):
        problems.append(
            "the operator has done nothing for the samples: no object, status, finalizer or Event. "
            "If it acts only later, as on a schedule, add a wait to a scenario."
        )
    trace = max(reference.traces, key=lambda trace: trace.has_failed)
    output = [line for step in trace.steps for line in step.output]
    errors = [describe_line(lines[-1]) for lines in logged_errors(output).values()][:_SHOWN]
    last_lines = [text for text, _ in groupby(map(describe_line, output))][-_SHOWN_OUTPUT:]
    advice = [advice_for(text, exploration) for text in (*problems, *errors, *last_lines[-_SHOWN_FIELDS:])]
    title = exploration.qualified("crdkit: there is nothing to explore, since the fresh install does not work")
    sections = {
        title: [line for problem in problems for line in problem.splitlines()],
        "What the API server saw": trace.summary,
        "Likely causes": list(dict.fromkeys(filter(None, advice))),
        "The operator's earlier errors": [error for error in errors if error not in last_lines],
        "The operator's last output": last_lines,
    }
    return _joined(_sections(sections))


def notices(results: Sequence[Result], announced: set[object]) -> Iterator[str]:
    """Yield two lines for each new finding with an error, and add the identities of all errors to ``announced``."""
    errors = ([observation for observation in result.confirmed if observation.difference.error] for result in results)
    for occurrences in groups.group(errors):
        leads = [occurrence.lead for occurrence in occurrences]
        identities = {lead.identity for lead in leads}
        if announced.isdisjoint(identities):
            detail = leads[0].difference if leads[0].is_in_fresh_install else leads[0].trace.history
            yield _joined([f"Found an error: {title_of(leads, results)}.", f"  {detail}"])
        announced |= identities


def render(report: ExplorationReport) -> str:
    """Return the findings, what was not confirmed or not checked, and the exemptions that were used."""
    unedited = report.exploration.unedited
    fields = [f"{kind}: {abbreviate(names, _SHOWN_FIELDS)}" for kind, names in unedited.items()]
    if any(len(names) > _SHOWN_FIELDS for names in unedited.values()):
        fields.append("--html and -o json list all of them.")
    sections = {
        "Accepted in the baseline, but no longer found": report.gone,
        "Not confirmed": list(_unconfirmed_lines(report)),
        "Inconclusive": [
            f"{result.history.id}: {result.incomplete.splitlines()[0][:_MAX_REASON_LENGTH]}"
            for result in report.with_status(Status.INCONCLUSIVE)
        ],
        "Fields that were not edited. To test one, give it a value in a sample (text in lower case)": fields,
        "Not checked": [f"{omission}." for omission in report.omissions],
        "Exemptions that were used (--html and -o json have each difference)": list(_exemption_lines(report)),
    }
    parts = [
        escaping.terminal(report.exploration.heading),
        *map(describe_finding, report.findings),
        escaping.terminal(report.interference),
        *(_joined(_sections({title: lines})) for title, lines in sections.items()),
    ]
    return "\n\n".join(filter(None, parts)) if any(parts[1:]) else ""


def _exemption_lines(report: ExplorationReport) -> Iterator[str]:
    for name, differences in report.exemption_uses().items():
        example = str(next(iter(differences.values())))[:_MAX_EXAMPLE_LENGTH]
        yield f"{name}, in {counted(len(differences), 'history')}. For example: {example}"


def describe_finding(finding: FindingGroup) -> str:
    """Return a finding with its history, differences, writes and output, and how to replay or accept it."""
    first, *others = finding.occurrences
    lines = [f"{finding.label}: {finding.title}.", f"  {first.history}", f"  {moment_of(finding)}:"]
    lines += _indented(_shortened(list(map(str, first.differences))))
    lines += [f"  {text}" for text in (finding.advice, finding.explanation) if text]
    if finding.severity is Severity.NOTE:
        lines.append("  The run that wrote the baseline did not finish this history.")
    sections = {
        "Last writes (time in the run, status, request)": finding.writes,
        "Conditions": _shortened(finding.conditions),
        "The operator's last words": finding.last_words,
        "Also seen in": _other_occurrences(first, others),
    }
    lines += [f"  {line}" for line in _sections(sections)]
    lines += [f"  Replay: {finding.replay}", f"  Accept: {finding.accepting_options}"]
    return _joined(lines)


def moment_of(finding: FindingGroup) -> str:
    """Return when a finding was observed, and how often."""
    seen = "once" if finding.runs == 1 else f"in {finding.runs} runs"
    return f"{finding.waited} s after {finding.lead.step.title}, seen {seen}"


def _other_occurrences(first: Occurrence, others: Sequence[Occurrence]) -> list[str]:
    """Return each other history of a finding with the differences that are new in it, in the order of their fields."""
    if first.lead.difference.rule in CONVENTIONS:
        return _shortened(sorted({str(other.history) for other in others} - {str(first.history)}))
    lines = []
    shown = set(map(str, first.differences))
    for other in sorted(others, key=lambda other: format_path(other.lead.difference.path)):
        if other.history != first.history or other.lead.step.title != first.lead.step.title:
            undone = " Then it is undone." if other.lead.step.phase is Phase.UNDO else ""
            lines.append(f"{other.history}{undone}")
        new = [text for text in map(str, other.differences) if text not in shown]
        lines += [f"  {text}" for text in _shortened(new, 3)]
        shown.update(new[:3])
    return lines


def summary(*reports: ExplorationReport) -> str:
    """Return a line with the outcomes of each check in each alternative, and the number of findings."""
    lines = []
    for report in reports:
        lines += [report.exploration.heading, *outcome_lines(report), _conclusion(report)]
    if reports[0].exploration.alternative:
        explored = sum(not report.reference.is_broken for report in reports)
        lines.append(f"In {counted(explored, 'explored alternative')}: {count_findings(*reports)}{_doubts(*reports)}")
    return _joined(lines)


def outcome_lines(report: ExplorationReport) -> Iterator[str]:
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
    conclusion = count_findings(report)
    if report.reference.is_broken:
        conclusion += ", but nothing was explored"
    elif not report.results:
        conclusion = "Only the reference runs were made, without a finding"
    elif not report.reference.has_children:
        conclusion += " in an operator that creates no object"
    unchecked = [check for check in CHECKS if check != "reference" and _is_mostly_unchecked(_statuses(report, check))]
    if unchecked:
        conclusion += f", but less than half of the {' and '.join(unchecked)} could be checked"
        if report.with_status(Status.NOT_TRIED):
            conclusion += ": raise --time-limit"
    return conclusion + _doubts(report)


def _doubts(*reports: ExplorationReport) -> str:
    """Return a further sentence for a last line if there are unconfirmed differences, or else an empty string."""
    unconfirmed = [result for report in reports for result in report.results if result.unconfirmed]
    sentence = f". The differences of {counted(len(unconfirmed), 'history')} were not confirmed"
    if any(observation.difference.error for result in unconfirmed for observation in result.unconfirmed):
        sentence += ", and may include an error"
    return sentence if unconfirmed else ""


def count_findings(*reports: ExplorationReport) -> str:
    """Return the number of findings of each severity, such as ``1 error, 2 warnings``."""
    counts = Counter(finding.severity for report in reports for finding in report.findings)
    shown = [severity for severity in Severity if counts[severity] or severity is not Severity.NOTE]
    return ", ".join(counted(counts[severity], severity) for severity in shown)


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
    doubts = {observation: doubt for result in report.results for observation, doubt in result.unconfirmed.items()}
    for first, *others in groups.group(list(result.unconfirmed) for result in report.results):
        yield f"{first.history.id}, after {first.lead.step.title}: {doubts[first.lead]}"
        yield from (f"  {line}" for line in _shortened(list(map(str, first.differences)), 3))
        if similar := [other.history.id for other in others if other.history != first.history]:
            yield f"  Similar: {abbreviate(list(dict.fromkeys(similar)))}"


def _sections(sections: Mapping[str, Sequence[str]]) -> Iterator[str]:
    """Yield the title and the indented lines of each section that is not empty."""
    for title, lines in sections.items():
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
