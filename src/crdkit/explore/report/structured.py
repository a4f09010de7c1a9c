"""Formats an exploration as JSON."""

from dataclasses import replace

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.report import escaping, formats
from crdkit.explore.report import baseline
from crdkit.explore.report.report import ExplorationReport, FindingGroup, reason_of
from crdkit.explore.verdicts.evaluator import Result


def to_json(report: ExplorationReport) -> str:
    """Return the confirmed differences as ``findings``, which can serve as a baseline, and the details of the runs."""
    confirmed = [observation for result in report.results for observation in result.confirmed]
    entries = dict.fromkeys(baseline.entry_of(observation, report.exploration) for observation in confirmed)
    content = formats.report_json(replace(report.common(), findings=[*entries, *report.unchecked_errors]))
    details = {
        "groups": [_finding_json(finding) for finding in report.findings],
        "histories": [_result_json(result) for result in report.results],
        "problems": [problem.description for problem in report.reference.problems],
    }
    content |= report.finished_json(details) | {"gone": report.gone, "unedited": report.exploration.unedited}
    return escaping.json(content, whole=(*formats.WHOLE_IN_JSON, "replay", "trace", "ignore"))


def _finding_json(finding: FindingGroup) -> JsonObject:
    return {
        "severity": finding.severity.value,
        "title": finding.title,
        "histories": list(dict.fromkeys(occurrence.history.id for occurrence in finding.occurrences)),
        "statements": finding.statements,
        "replay": finding.replay,
        "trace": finding.viewer,
        "ignore": finding.accepting_entries,
    }


def _result_json(result: Result) -> JsonObject:
    exempted: dict[str, list[str]] = {}
    for verdict in result.verdicts[:1]:
        for name, difference in verdict.exempted:
            exempted.setdefault(name, []).append(str(difference))
    return {
        "id": result.history.id,
        "status": result.status.value,
        "reason": reason_of(result),
        "differences": [str(observation.difference) for observation in result.confirmed],
        "unconfirmed": [str(observation.difference) for observation in result.unconfirmed],
        "exempted": exempted,
    }
