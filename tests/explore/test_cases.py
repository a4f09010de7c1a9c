"""The verdicts on the Kite and Lamp operators: from recorded transcripts, and for some cases from new runs."""

import sys
from pathlib import Path

import pytest

from crdkit.explore.report import text
from crdkit.explore.report.report import ExplorationReport
from crdkit.explore.verdicts.evaluator import Evaluator, Status
from tests.support.explore import recordings
from tests.support.explore.kites import CASES, LINES, TWO_EDITS, Case, record
from tests.support.programs import require_user_namespaces


def recorded(name: str, *ignore: str, disabled: str = "") -> ExplorationReport:
    return ExplorationReport(Evaluator(recordings.load(name), list(ignore), frozenset(disabled.split())))


def explored(case: Case, directory: Path) -> ExplorationReport:
    return ExplorationReport(Evaluator(record(case, directory), []))


def check(report: ExplorationReport, name: str) -> None:
    findings = [f"{finding.severity}: {finding.title}" for finding in report.findings]
    details = text.render(report) + text.summary(report)
    assert sorted(findings) == sorted(CASES[name].findings), details
    assert "; ".join(text.summary(report).splitlines()[:-1]) == CASES[name].outcomes, details


@pytest.mark.slow
@pytest.mark.parametrize("name", CASES)
def test_recorded_transcripts(name: str) -> None:
    check(recorded(name), name)


@pytest.mark.slow
@pytest.mark.timeout(600)
@pytest.mark.skipif(sys.platform != "linux", reason="needs adoption of orphans")
@pytest.mark.parametrize(
    "name",
    [
        "correct",
        "job",
        "no-updates",
        "crashes",
        "leaks",
        "cache",
        "rewind",
        "upgrade-crd",
        "in-pod",
        "lamp-correct",
        "lamp-replaces",
        "throws",
        "undead",
        "echoes",
    ],
)
def test_new_runs(name: str, tmp_path: Path) -> None:
    if name == "in-pod":
        require_user_namespaces()
    check(explored(CASES[name], tmp_path), name)


@pytest.mark.slow
@pytest.mark.timeout(600)
@pytest.mark.skipif(sys.platform != "linux", reason="needs adoption of orphans")
def test_an_exception_that_names_no_namespace_is_traced_to_its_edit(tmp_path: Path) -> None:
    only = "edits:Kite/a:set"
    (finding,) = explored(Case("throws-later", only, [], "", TWO_EDITS), tmp_path).findings
    assert (finding.occurrences[0].history.id, "KeyError" in finding.statements[0]) == (LINES, True)


@pytest.mark.slow
@pytest.mark.parametrize("name", [name for name, case in CASES.items() if case.findings and case.only])
def test_the_suggested_entries_accept_the_findings(name: str) -> None:
    entries = [entry for finding in recorded(name).findings for entry in finding.accepting_entries]
    report = recorded(name, *entries)
    assert report.findings == []
    assert report.with_status(Status.FAILED, Status.DIFFERED) == []


def test_an_ignored_field_hides_no_other() -> None:
    (finding,) = recorded("echoes", "ConfigMap: data").findings
    assert finding.title.endswith("StatefulSet default/a differs from a fresh install in spec.replicas")


def test_a_declined_edit_is_a_warning_with_the_status() -> None:
    (finding,) = recorded("refuses").findings
    assert finding.statements == ["Kite.example.com default/a: status.error: the number of lines cannot be changed"]
    assert str(finding.lead.difference) == 'ConfigMap default/a: data.lines: "1", but "2" in a fresh install'


def test_differences_that_no_run_waited_for_are_neither_a_finding_nor_a_pass() -> None:
    (result,) = recorded("lamp-leftover", disabled="also-in-reference").results[1:]
    assert result.status is Status.UNCONFIRMED
