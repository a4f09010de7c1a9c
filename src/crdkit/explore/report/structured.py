"""Formats an exploration as JSON and as JUnit XML."""

from __future__ import annotations

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.report import findings, formats
from crdkit.checkers.report.unchecked import Reason, Unchecked
from crdkit.explore.report import text, timeline
from crdkit.explore.report.report import ExplorationFinding, ExplorationReport
from crdkit.explore.verdicts.causes import Severity
from crdkit.explore.verdicts.evaluator import Result, Status


def to_json(report: ExplorationReport) -> str:
    """Return the differences as ``findings``, which can serve as a baseline, their ``groups``, and each history."""
    content = {
        "findings": list(map(formats.finding_json, report.baseline_entries(report.with_status(Status.FAILED)))),
        "groups": list(map(_finding_json, report.findings)),
        "histories": list(map(_result_json, report.results)),
        "kept": report.kept,
        "notChecked": report.omissions,
        "unedited": report.exploration.unedited,
        "varying": text.varying_fields(report.reference),
    }
    return json.encode(content).decode()


def to_junit(report: ExplorationReport, failing: Severity) -> str:
    """Return a test case for each history. It fails if its finding is at least ``failing``."""
    cases = findings.Report()
    by_result = {result: finding for finding in report.findings for result in finding.results}
    for result in report.results:
        subject = findings.Subject(report.exploration.file, 0, result.history.id)
        cases.checked.append(subject)
        if finding := by_result.get(result):
            is_failure = finding.severity is Severity.BUG or failing is Severity.WARNING
            severity = findings.Severity.ERROR if is_failure else findings.Severity.WARNING
            line = report.exploration.steps[finding.step.index].line
            cases.findings.append(findings.Finding(subject, line, severity, "", text.describe_finding(finding)))
        elif result.status in (Status.INCONCLUSIVE, Status.NOT_TRIED):
            cases.skip(subject, Unchecked(Reason.INCONCLUSIVE, result.reason or "not tried"))
    return formats.render(cases, formats.Output.JUNIT)


def _finding_json(finding: ExplorationFinding) -> JsonObject:
    first = finding.results[0]
    return {
        "severity": finding.severity.value,
        "title": finding.title,
        "history": str(first.history),
        "step": finding.step.title,
        "differences": list(map(str, first.differences)),
        "decisiveWrite": finding.explanation,
        "reruns": finding.reruns,
        "recurred": finding.recurrences,
        "histories": [result.history.id for result in finding.results],
        "writes": list(map(str, timeline.last_writes(finding.trace, finding.step))),
        "output": finding.last_output,
        "replay": finding.replay,
        "ignore": finding.accepting_entries,
    }


def _result_json(result: Result) -> JsonObject:
    exempted: dict[str, list[str]] = {}
    for name, difference in result.exempted:
        exempted.setdefault(name, []).append(str(difference))
    return {
        "id": result.history.id,
        "history": str(result.history),
        "status": result.status.value,
        "reason": result.reason,
        "differences": list(map(str, result.differences)),
        "exempted": exempted,
    }
