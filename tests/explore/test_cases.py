"""The verdicts on the Kite and Lamp operators: from recorded traces, and for some cases from new runs."""

from __future__ import annotations

import shlex
import sys
from pathlib import Path

import pytest

from crdkit.explore.report import text
from crdkit.explore.report.report import ExplorationReport
from crdkit.explore.traces import archive
from crdkit.explore.verdicts.evaluator import Evaluator, Status
from tests.support.explore.kites import CASES, LINES, RECORDINGS, TWO_EDITS, Case, record, run_explore
from tests.support.programs import require_user_namespaces


def report_of(path: Path, *ignore: str, disabled: str = "") -> ExplorationReport:
    evaluator = Evaluator(archive.load(path)[0], list(ignore), frozenset(disabled.split()))
    return ExplorationReport(evaluator)


def recorded(name: str, *ignore: str, disabled: str = "") -> ExplorationReport:
    return report_of(RECORDINGS / f"{name}.json.gz", *ignore, disabled=disabled)


def check(report: ExplorationReport, name: str) -> None:
    findings = [f"{finding.severity}: {finding.title}" for finding in report.findings]
    details = text.render(report) + text.summary(report)
    assert sorted(findings) == sorted(CASES[name].findings), details
    assert "; ".join(text.summary(report).splitlines()[:-1]) == CASES[name].outcomes, details


@pytest.mark.slow
@pytest.mark.parametrize("name", CASES)
def test_recorded_traces(name: str) -> None:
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
        "throws",
        "undead",
        "echoes",
    ],
)
def test_new_runs(name: str, tmp_path: Path) -> None:
    if name == "in-pod":
        require_user_namespaces()
    check(report_of(record(CASES[name], tmp_path)), name)


@pytest.mark.slow
@pytest.mark.timeout(600)
@pytest.mark.skipif(sys.platform != "linux", reason="needs adoption of orphans")
@pytest.mark.parametrize("name", ["lamp-leftover", "lamp-stale"])
def test_the_scenario_of_a_finding_fails_until_the_operator_is_fixed(name: str, tmp_path: Path) -> None:
    run_explore(f"--load={record(CASES[name], tmp_path)}", "--write-scenarios=regressions", directory=tmp_path)
    (path,) = (tmp_path / "regressions").iterdir()
    title, command, *_ = path.read_text().splitlines()
    *arguments, bug = shlex.split(command.removeprefix("# crdkit explore "))
    result = run_explore(*arguments, bug, directory=tmp_path)
    assert (result.returncode, f" 1: {title[2:]}" in result.stdout) == (1, True), result.stdout + result.stderr
    assert run_explore(*arguments, directory=tmp_path).returncode == 0


@pytest.mark.slow
@pytest.mark.timeout(600)
@pytest.mark.skipif(sys.platform != "linux", reason="needs adoption of orphans")
def test_an_exception_that_names_no_namespace_is_traced_to_its_edit(tmp_path: Path) -> None:
    only = "edits:Kite/a:set"
    (finding,) = report_of(record(Case("throws-later", only, [], "", TWO_EDITS), tmp_path)).findings
    assert (finding.occurrences[0].history.id, "KeyError" in finding.last_words[0]) == (LINES, True)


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
    assert finding.conditions == ["Kite.example.com default/a: status.error: the number of lines cannot be changed"]
    assert str(finding.lead.difference) == 'ConfigMap default/a: data.lines: "1", but "2" in a fresh install'


def test_differences_that_no_run_waited_for_are_neither_a_finding_nor_a_pass() -> None:
    (result,) = recorded("lamp-leftover", disabled="also-in-reference").results[1:]
    assert result.status is Status.UNCONFIRMED
