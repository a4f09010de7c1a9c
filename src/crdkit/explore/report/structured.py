"""Formats an exploration as JSON."""

from __future__ import annotations

from dataclasses import replace

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.report import escaping, formats
from crdkit.explore.report import text, timeline
from crdkit.explore.report.report import ExplorationReport, FailureGroup
from crdkit.explore.verdicts.evaluator import Result, Status


def to_json(report: ExplorationReport) -> str:
    """Return the differences as ``findings``, which can serve as a baseline, their ``groups``, and each history."""
    entries = report.baseline_entries(report.with_status(Status.FAILED)) + report.unchecked_errors
    content = formats.report_json(replace(report.as_report(), findings=entries)) | {
        "groups": list(map(_finding_json, report.findings)),
        "histories": list(map(_result_json, report.results)),
        "kept": report.kept,
        "notChecked": report.omissions,
        "unedited": report.exploration.unedited,
        "varying": text.varying_fields(report.reference),
    }
    return escaping.json(content, whole=(*formats.WHOLE_IN_JSON, "replay", "ignore"))


def _finding_json(finding: FailureGroup) -> JsonObject:
    first = finding.results[0]
    return {
        "severity": finding.severity.value,
        "title": finding.title,
        "evidence": str(finding.evidence),
        "advice": finding.advice,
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
