"""The formats and the exit status of ``crdkit explore``, on recorded transcripts."""

import json
import re
import sys
from pathlib import Path
from xml.etree import ElementTree as ET

import pytest
from click.testing import Result

from crdkit.explore.report import text
from crdkit.explore.report.report import ExplorationReport
from crdkit.explore.report.text import summary
from crdkit.explore.transcripts.histories import ReferenceRun
from crdkit.explore.transcripts.transcript import Failure
from tests.support.cli.commands import crdkit
from tests.support.explore import recordings
from tests.support.explore.builders import (
    config,
    edit,
    evaluator,
    evaluator_of,
    fault,
    kite,
    make,
    step,
    transcript,
)


def load(name: str, *options: str) -> Result:
    return recordings.report_on(recordings.load(name), *options)


def test_text() -> None:
    result = load("leftover")
    assert [re.sub(r"\d+ s after", "3 s after", line) for line in result.stdout.splitlines()[1:5]] == [
        "Warning 1: After an edit of spec.color, Service default/a exists, unlike in a fresh install.",
        "  An edit of Kite a: remove spec.color.",
        "  3 s after the edit, seen in 2 runs:",
        "    Service default/a: exists, but not in a fresh install",
    ]
    assert (
        "  Replay: crdkit explore scenario.yaml --only edits:Kite/a:remove:spec.color -- operator leftover\n"
        in result.stdout
    )
    assert "  Accept: --ignore edits:Kite/a:remove:spec.color\n" in result.stdout
    assert result.stderr == "edits: 1 differed\n0 errors, 1 warning\n"


def test_a_wrong_field_is_accepted_by_its_path() -> None:
    assert "  Accept: --ignore 'ConfigMap default/a: metadata.annotations" in load("merges").stdout


@pytest.mark.slow
@pytest.mark.skipif(sys.platform == "win32", reason="explore needs Unix")
@pytest.mark.parametrize(
    ("setting", "option"),
    [
        ("", "--ignore=Kite: spec..a"),
        ("", "--ignore=edits:Kite/a:set:spec..a"),
        ("", "--only=edits:Kite/a:set:spec..a:running"),
        ("", "--only=drift:change:ConfigMap:default/a:spec..a"),
        ("ignore: ['Kite: spec..a']", "--only=edits"),
        ("only: ['edits:Kite/a:set:spec..a']", "--ignore=Kite"),
    ],
)
def test_a_malformed_path_is_rejected_before_any_run(setting: str, option: str, tmp_path: Path) -> None:
    (tmp_path / "scenario.yaml").write_text(f"steps: [{{advance: 1s}}]\n{setting}")
    result = crdkit("explore", tmp_path / "scenario.yaml", option, "--", "touch", tmp_path / "started")
    assert result.exit_code == 2
    assert result.stderr.startswith("crdkit: invalid field path 'spec..a'")
    assert not (tmp_path / "started").exists()


def test_an_entry_that_ignores_nothing_is_reported() -> None:
    exploration = recordings.load("leftover")
    exploration.only = []
    result = recordings.report_on(exploration, "--ignore=service/a", "--ignore=Service")
    assert re.findall("nothing was ignored by .*", result.stderr) == ["nothing was ignored by 'service/a'"]


def test_each_exemption_that_was_used_is_named() -> None:
    example = "ClusterRole lamp-other-team-desk: still exists after the deletion of Lamp.example.com other-team/desk"
    assert f"  also-in-reference, in 1 history. For example: {example}" in load("lamp-leftover").stdout
    _, history = json.loads(load("lamp-leftover", "-o", "json").stdout)["histories"]
    assert history["exempted"] == {"also-in-reference": [example]}


@pytest.mark.parametrize(
    ("name", "options", "status"),
    [
        ("selector", [], 1),
        ("selector", ["--ignore=edits:Kite/a:set:*"], 0),
        ("leftover", ["--fail-on=warning", "--ignore=Service"], 0),
        ("no-drift", [], 0),
        ("no-drift", ["--fail-on=warning"], 1),
        ("throws", [], 1),
        ("throws", ["--ignore=Log: *labels*"], 2),
        ("correct", [], 0),
        ("correct", ["--fail-on=unchecked"], 1),
        ("no-updates", [], 2),
        ("correct", ["--no-exemption=unknown"], 2),
    ],
)
def test_exit_status(name: str, options: list[str], status: int) -> None:
    result = load(name, *options)
    assert result.exit_code == status, result.output


def test_the_reference_names_the_objects_that_are_gone_before_they_can_be_compared() -> None:
    lasting = [kite(), config("1")]
    deleted = [make("Job", "load"), config("0")]
    source = evaluator_of([transcript(ReferenceRun(0), step(lasting, deleted=deleted))])
    description = text.describe_reference(source.reference)
    assert "since they are gone when their step ends: Job default/load\n    Edits do reach the Jobs" in description
    assert "are gone" not in text.describe_reference(evaluator(lasting).reference)


@pytest.mark.slow
def test_the_fields_without_an_edit_are_listed() -> None:
    result = load("correct")
    assert (
        "not edited. To test one, give it a value in a sample (text in lower case):\n  Kite.example.com: spec.tail\n"
        in result.stdout
    )
    assert json.loads(load("correct", "-o", "json").stdout)["unedited"] == {"Kite.example.com": ["spec.tail"]}


@pytest.mark.slow
def test_the_json_report_serves_as_a_baseline(tmp_path: Path) -> None:
    report = load("ignores", "-o", "json").stdout
    assert [group["severity"] for group in json.loads(report)["groups"]] == ["warning"]
    (tmp_path / "known.json").write_text(report)
    result = load("ignores", "--fail-on=warning", "--baseline", str(tmp_path / "known.json"))
    assert result.exit_code == 0
    assert result.stderr.endswith("edits: 3 passed, 2 accepted\n0 errors, 0 warnings\n")


@pytest.mark.parametrize(("severity", "failures"), [("warning", "2"), ("error", "0")])
def test_a_junit_case_fails_at_the_chosen_severity(severity: str, failures: str) -> None:
    root = ET.fromstring(load("no-drift", "-o", "junit", "--fail-on", severity).stdout)
    assert root.attrib == {"tests": "2", "failures": failures}


def test_sarif_has_the_findings() -> None:
    result = load("selector", "-o", "sarif")
    (finding,) = json.loads(result.stdout)["runs"][0]["results"]
    assert (result.exit_code, finding["level"], finding["ruleId"]) == (1, "error", "rejected")
    assert finding["locations"][0]["physicalLocation"]["artifactLocation"]["uri"] == "scenario.yaml"
    assert "the server rejects a write to StatefulSet default/a" in finding["message"]["text"]


@pytest.mark.parametrize(
    ("output", "start"), [("github", "::warning file=scenario.yaml,"), ("markdown", "- **warning** ")]
)
def test_annotations_and_comments_have_the_findings(output: str, start: str) -> None:
    result = load("leftover", "-o", output)
    (line,) = [line for line in result.stdout.splitlines() if line.startswith(start)]
    assert "After an edit of spec.color, Service default/a exists, unlike in a fresh install" in line
    assert "differences: Service default/a: exists, but not in a fresh install" in result.stdout
    assert "replay: crdkit explore scenario.yaml --only edits:Kite/a:remove:spec.color" in result.stdout


@pytest.mark.slow
def test_a_baseline_accepts_what_was_not_checked(tmp_path: Path) -> None:
    report = load("correct", "--fail-on=unchecked", "-o", "json").stdout
    messages = [finding["message"] for finding in json.loads(report)["findings"]]
    assert "not checked: field not exercised: spec.tail (add an object that sets it)" in messages
    (tmp_path / "known.json").write_text(report)
    assert load("correct", "--fail-on=unchecked", f"--baseline={tmp_path}/known.json").exit_code == 0


def test_an_inconclusive_history_is_a_skipped_junit_case() -> None:
    (skipped,) = ET.fromstring(load("no-updates", "-o", "junit").stdout).iter("skipped")
    assert "an update that changes nothing" in skipped.attrib["message"]


def test_the_summary_says_how_many_changes_were_only_rejected() -> None:
    source = evaluator([kite()])
    rejected = edit([kite()], [kite()], [kite()], failure=Failure("denied", 403))
    source.exploration.plan = [rejected.history]
    source.add(rejected)
    outcomes = summary(ExplorationReport(source))
    assert outcomes.startswith("edits: 1 passed (1 passed because the change was rejected)\n")


def test_the_summary_mentions_an_error_that_there_was_no_time_to_confirm() -> None:
    source = evaluator([kite(), config("1")])
    source.exploration.plan = [fault([], name).history for name in ("kill", "error")]
    source.add(fault([kite()], failure=Failure("the operator exited with status 2", is_crash=True)))
    last_line = summary(ExplorationReport(source)).splitlines()[-1]
    assert last_line.endswith("--time-limit. The differences of 1 history were not confirmed, and may include an error")


def test_a_higher_time_limit_is_not_advised_after_a_signal() -> None:
    source = evaluator([kite()])
    source.exploration.plan = [fault([]).history]
    source.exploration.is_interrupted = True
    assert summary(ExplorationReport(source)).endswith("less than half of the faults could be checked")


def test_a_history_that_is_named_in_full_must_be_checked() -> None:
    source = evaluator([kite()])
    source.exploration.plan = [fault([], name).history for name in ("kill", "error")]
    source.exploration.only = [history.id for history in source.exploration.plan]
    source.add(fault([kite()]))
    assert ExplorationReport(source).why_unchecked() == f"{source.exploration.only[1]} was not checked"


@pytest.mark.parametrize(("only", "is_unchecked"), [("faults:error:1", True), ("faults", False)])
@pytest.mark.parametrize("unconfirmed", [[], [fault([kite()], "error")]])
def test_the_faults_of_a_regression_test_must_be_finished(only: str, is_unchecked: bool, unconfirmed: list) -> None:
    source = evaluator([kite(), config("1")])
    source.exploration.plan = [fault([], name).history for name in ("kill", "error")]
    source.exploration.only = ["faults:kill:1", only]
    for finished in (fault([kite(), config("1")]), *unconfirmed):
        source.add(finished)
    assert bool(ExplorationReport(source).why_unchecked()) is is_unchecked
