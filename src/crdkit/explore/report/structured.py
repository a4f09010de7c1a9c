"""Formats an exploration as JSON."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.report import escaping, formats
from crdkit.checkers.report.findings import Finding
from crdkit.explore.report import baseline, text
from crdkit.explore.report.report import ExplorationReport, FindingGroup, combined, reason_of
from crdkit.explore.verdicts.evaluator import Result


def to_json(reports: Sequence[ExplorationReport]) -> str:
    """Return the confirmed differences of all alternatives as ``findings``, and the details of each exploration."""
    entries: list[Finding] = []
    for report in reports:
        confirmed = [observation for result in report.results for observation in result.confirmed]
        entries += dict.fromkeys(baseline.entry_of(observation, report.exploration) for observation in confirmed)
        entries += report.unchecked_errors
    details = list(map(_details, reports))
    content = formats.report_json(replace(combined(reports), findings=entries))
    content |= {"alternatives": details} if reports[0].exploration.alternative else details[0]
    return escaping.json(content, whole=(*formats.WHOLE_IN_JSON, "replay", "ignore"))


def _details(report: ExplorationReport) -> JsonObject:
    return {
        "alternative": report.exploration.alternative,
        "groups": list(map(_finding_json, report.findings)),
        "histories": list(map(_result_json, report.results)),
        "interference": report.interference,
        "gone": report.gone,
        "notChecked": report.omissions,
        "problems": report.reference.problems,
        "unedited": report.exploration.unedited,
        "varying": text.varying_fields(report.reference),
    }


def _finding_json(finding: FindingGroup) -> JsonObject:
    first = finding.occurrences[0]
    return {
        "severity": finding.severity.value,
        "title": finding.title,
        "advice": finding.advice,
        "history": str(first.history),
        "step": first.lead.step.title,
        "waited": finding.waited,
        "differences": list(map(str, first.differences)),
        "absentWrite": finding.explanation,
        "runs": finding.runs,
        "histories": list(dict.fromkeys(occurrence.history.id for occurrence in finding.occurrences)),
        "writes": finding.writes,
        "conditions": finding.conditions,
        "output": finding.last_words,
        "replay": finding.replay,
        "ignore": finding.accepting_entries,
    }


def _result_json(result: Result) -> JsonObject:
    exempted: dict[str, list[str]] = {}
    for verdict in result.verdicts[:1]:
        for name, difference in verdict.exempted:
            exempted.setdefault(name, []).append(str(difference))
    return {
        "id": result.history.id,
        "history": str(result.history),
        "status": result.status.value,
        "reason": reason_of(result),
        "differences": [str(observation.difference) for observation in result.confirmed],
        "unconfirmed": [str(observation.difference) for observation in result.unconfirmed],
        "exempted": exempted,
    }
