"""Formats an exploration for a terminal."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Sequence
from typing import Final

from crdkit.apimachinery.meta.paths import format_path
from crdkit.checkers.manifests.identity import ObjectKey
from crdkit.checkers.report import escaping
from crdkit.checkers.report.findings import Severity
from crdkit.checkers.report.formats import abbreviate, counted
from crdkit.explore.report import timeline
from crdkit.explore.report.report import ExplorationReport, FailureGroup
from crdkit.explore.traces.fields import sorted_fields, without_times
from crdkit.explore.traces.histories import CHECKS
from crdkit.explore.traces.keys import JOB, describe, key_of
from crdkit.explore.traces.output import describe_line, logged_errors
from crdkit.explore.verdicts.differences import Rule
from crdkit.explore.verdicts.evaluator import Candidate, Result, Status
from crdkit.explore.verdicts.reference import Reference

_SHOWN: Final = 8
_SHOWN_OBJECTS: Final = 40
"""The user has to check that the reference creates the right objects, and so must see all in most cases."""
_SHOWN_FIELDS: Final = 4
_MAX_REASON_LENGTH: Final = 400
_MAX_EXAMPLE_LENGTH: Final = 160
_NOTHING_TO_TRY: Final = {
    "edits": "no step applies a custom resource that can be varied",
    "drift": "the operator creates no object",
}


def describe_reference(reference: Reference) -> str:
    """Return what changed in each step of the references, and what varies between them."""
    trace = reference.traces[0]
    lines = ["Reference runs:"]
    before = {key_of(obj) for obj in trace.steps[-1].snapshot.originals}
    for step, state in zip(trace.steps, reference.states, strict=True):
        writes = counted(sum(request.changed for request in step.requests), "write")
        lines.append(f"  {step.title[0].upper()}{step.title[1:]}: {writes} by the operator")
        deleted = {key for key in before - state.keys if key in state.deletions}
        changes = {
            "created": _described(state.keys - before),
            "deleted": _described(deleted),
            "rejected": sorted(
                {f"{request.target} ({request.code})" for request in step.requests if request.is_rejected}
            ),
        }
        lines += [f"    {verb} {abbreviate(names, _SHOWN_OBJECTS)}" for verb, names in changes.items() if names]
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
        if not any(without_times(value, now) == '"<time>"' for value in values):
            fields.setdefault(describe(key), []).append(format_path(path))
    return fields


def announcement(finding: Candidate) -> str:
    """Return the lines that are printed when an error is confirmed."""
    history = finding.first.trace.history
    detail = finding.failure.differences[0] if history.check == "reference" else history
    return _joined([f"Found an error: {finding.failure.title}.", f"  {detail}"])


def render(report: ExplorationReport) -> str:
    """Return the findings, the inconclusive histories, the fields without an edit and the exemptions that were used."""
    parts = list(map(describe_finding, report.findings))
    if inconclusive := report.with_status(Status.INCONCLUSIVE):
        parts.append(
            _joined(["Inconclusive:", *(line for result in inconclusive for line in _inconclusive_lines(result))])
        )
    if unedited := report.exploration.unedited:
        lines = ["Fields that were not edited. To test one, give it a value in a sample:"]
        lines += [f"  {kind}: {abbreviate(fields, _SHOWN_FIELDS)}" for kind, fields in unedited.items()]
        if any(len(fields) > _SHOWN_FIELDS for fields in unedited.values()):
            lines.append("  --html and -o json list all of them.")
        parts.append(_joined(lines))
    if omissions := report.omissions:
        parts.append(_joined(["Not checked:", *(f"  {omission}." for omission in omissions)]))
    if report.kept:
        parts.append(_joined([f"Kept after the deletion of the samples, as data: {abbreviate(report.kept, _SHOWN)}"]))
    if uses := report.exemption_uses():
        lines = ["Exemptions that were used (--html and -o json have each difference):"]
        for name, differences in uses.items():
            example = str(next(iter(differences.values())))[:_MAX_EXAMPLE_LENGTH]
            lines.append(f"  {name}, in {counted(len(differences), 'history')}. For example: {example}")
        parts.append(_joined(lines))
    return "\n\n".join(parts)


def describe_finding(finding: FailureGroup) -> str:
    """Return a finding with its history, differences, writes and output, and how to replay or accept it."""
    first, *others = finding.results
    lines = [f"{finding.label}: {finding.title}.", f"  {first.history}", f"  After {finding.step.title}:"]
    lines += _indented(_shortened(list(map(str, first.differences))))
    lines += [f"  {text}" for text in (str(finding.evidence), finding.advice, finding.explanation) if text]
    if finding.reruns:
        lines.append(f"  Recurred in {finding.recurrences} of {counted(finding.reruns, 'rerun')}.")
    same_cause = []
    shown = set(map(str, first.differences))
    for result in others:
        same_cause.append(str(result.history))
        new = [text for text in map(str, result.differences) if text not in shown]
        same_cause += [f"  {text}" for text in _shortened(new, 3)]
    sections = {
        "Last writes (time in the run, status, request)": list(
            map(str, timeline.last_writes(finding.trace, finding.step))
        ),
        "Last output": finding.last_output,
        "Same cause": same_cause,
    }
    if first.step and first.step.is_convention:
        objects = sorted({difference.subject for result in others for difference in result.differences})
        sections = {f"Also in {counted(len(others), 'other history')}, with": _shortened(objects)}
    for title, content in sections.items():
        if content:
            lines += [f"  {title}:", *_indented(content)]
    lines += [f"  Replay: {finding.replay}", f"  Accept: {finding.accepting_options}"]
    return _joined(lines)


def summary(report: ExplorationReport) -> str:
    """Return a line with the outcomes of each check, and a last line with the number of findings."""
    lines = []
    mostly_unchecked = []
    only = report.exploration.only
    for check in CHECKS:
        counts = Counter(result.status for result in report.results if result.history.check == check)
        if counts:
            outcomes = ", ".join(f"{counts[status]} {status}" for status in Status if counts[status])
            lines.append(f"{check}: {outcomes}{_rejections(report, check)}")
        elif check in _NOTHING_TO_TRY and (check in only or not only) and not report.reference.is_broken:
            lines.append(f"{check}: none, since {_NOTHING_TO_TRY[check]}")
        if 2 * (counts[Status.NOT_TRIED] + counts[Status.INCONCLUSIVE]) > counts.total():
            mostly_unchecked.append(check)
    verdict = count_findings(report) if report.results else "Only the reference runs were made, without a finding"
    if mostly_unchecked:
        verdict += f", but less than half of the {' and '.join(mostly_unchecked)} could be checked"
        if report.with_status(Status.NOT_TRIED):
            verdict += ": raise --time-limit"
    leads = [result for result in report.results if result.is_cut_short and result.step and result.step.evidence.harm]
    if leads:
        verdict += f". Signs of an error in {counted(len(leads), 'history')} were not confirmed: see Inconclusive"
    return _joined([*lines, verdict])


def count_findings(report: ExplorationReport) -> str:
    """Return the number of findings of each severity, such as ``1 error, 2 warnings``."""
    counts = Counter(finding.severity for finding in report.findings)
    return ", ".join(counted(counts[severity], severity) for severity in (Severity.ERROR, Severity.WARNING))


def _rejections(report: ExplorationReport, check: str) -> str:
    """Return a remark on the histories of a check that have passed without the operator seeing the change."""
    count = 0
    for result in report.with_status(Status.PASSED):
        rules = {difference.rule for _, difference in result.exempted}
        if result.history.check == check and Rule.STEP_REJECTED in rules:
            count += 1
    return f" ({count} passed because the change was rejected)" if count else ""


def _inconclusive_lines(result: Result) -> list[str]:
    lines = [f"  {result.history.id}: {result.reason.splitlines()[0][:_MAX_REASON_LENGTH]}"]
    if result.step and result.differences:
        lines.append(f"    After {result.step.step.title}:")
    return lines + _indented(_indented(_shortened(list(map(str, result.differences)), 3)))


def _described(keys: Iterable[ObjectKey]) -> list[str]:
    return sorted(map(describe, keys))


def _shortened(lines: Sequence[str], limit: int = _SHOWN) -> list[str]:
    if len(lines) <= limit + 1:
        return list(lines)
    return [*lines[:limit], f"and {len(lines) - limit} more"]


def _indented(lines: Iterable[str]) -> list[str]:
    return [f"    {line}" for line in lines]


def _joined(lines: Iterable[str]) -> str:
    return "\n".join(map(escaping.terminal, lines))
