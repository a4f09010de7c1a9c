"""The findings in a fresh install, and when they end the exploration."""

from pathlib import Path
from typing import Any

import pytest

from crdkit.checkers.manifests.parse.identity import GroupKind
from crdkit.explore.report.report import ExplorationReport
from crdkit.explore.transcripts.histories import ReferenceRun, TimeoutReference
from crdkit.explore.transcripts.requests import Request
from crdkit.explore.transcripts.transcript import Failure, Line, StepTranscript, Transcript
from tests.support.explore.builders import (
    claim,
    config,
    errors,
    evaluator_of,
    fault,
    findings,
    kite,
    make,
    repeated,
    request,
    secret,
    step,
    thrown,
    transcript,
)
from tests.support.explore.recordings import report_on

EXIT = Failure("the operator exited with status 1", is_crash=True)
CREATE = request("create", config("1"), 201)
STATUS = request("patch", kite(), seconds=2, subresource="status")
UNSERVED = request("patch", kite(), 404, subresource="status")._replace(message="")
MONITOR = request("create", make("Monitor"), 404)
UNKNOWN = MONITOR._replace(key=MONITOR.key._replace(group_kind=GroupKind("", "monitors")))


def installed(**details: Any) -> StepTranscript:
    return step([kite(), config("1")], **{"requests": [CREATE], "timed_out": True} | details)


def report(*steps: StepTranscript, ignore: tuple[str, ...] = ()) -> ExplorationReport:
    return ExplorationReport(
        evaluator_of([transcript(ReferenceRun(number), own) for number, own in enumerate(steps)], ignore)
    )


FORBIDDEN_READS = [request("list", secret(), 403, second) for second in range(3)]
LOOP = [request("update", config("1"), seconds=19 + number / 10) for number in range(10)]


@pytest.mark.parametrize(
    ("details", "severity", "text"),
    [
        ({"output": [thrown()]}, "warning", "KeyError in create (main.py:7): 'size'"),
        ({"output": [thrown('Exception in thread "main" java.io.IOException: closed')]}, "warning", "closed"),
        ({"output": [Line(1, "Observed a panic: nil map")]}, "warning", "a panic: Observed a panic: nil map"),
        ({"output": repeated("cannot reconcile: no database")}, "warning", "no database"),
        ({"requests": [CREATE, UNSERVED, STATUS]}, "warning", "does not serve that version"),
        ({"requests": [CREATE, UNSERVED._replace(message='kites "a" not found')]}, "warning", "lacks the subresource"),
        ({"requests": [CREATE, UNKNOWN]}, "warning", "no such resource"),
        ({"requests": [CREATE, *FORBIDDEN_READS]}, "warning", '"list secrets default/a" gets 403'),
        ({"requests": [CREATE, request("create", make("Service"), 422)]}, "error", "gets 422"),
        ({"requests": [CREATE, request("patch", make("Namespace"), 403)]}, "error", "gets 403"),
        ({"requests": [CREATE, *LOOP], "is_idle": False, "timed_out": True}, "error", "keeps sending"),
    ],
)
def test_an_error_needs_one_reference_and_a_warning_needs_all(details: dict, severity: str, text: str) -> None:
    failed = installed(**details)
    result = report(failed, failed)
    (finding,) = result.findings
    assert (finding.severity, result.reference.is_broken) == (severity, False)
    assert text in str(finding.lead.difference)
    assert [own.status for own in report(failed, installed()).results] == [
        "failed" if severity == "error" else "not confirmed"
    ]
    assert report(failed, failed, ignore=tuple(finding.accepting_entries)).results == []


def test_a_stuck_deletion_and_the_errors_in_the_log_are_one_finding() -> None:
    stuck = make("Kite", metadata={"deletionTimestamp": "2027-01-15T08:00:00Z", "finalizers": ["a"]})
    output = [*repeated("cannot load: Driver not found"), *repeated("Reconciler error: Driver not found")]
    output += repeated("Reconciler error: Connection not found")
    result = report(step([stuck], requests=[CREATE], output=output, timed_out=True))
    ((occurrence,),) = (finding.occurrences for finding in result.findings)
    assert [str(difference)[-20:] for difference in occurrence.differences] == [
        "ting (finalizers: a)",
        "ad: Driver not found",
        "Connection not found",
    ]
    assert not result.reference.is_broken


@pytest.mark.parametrize("failed", [request("delete", make("Service"), 403), request("get", secret(), 403)])
def test_a_request_that_was_not_needed_is_no_finding(failed: Request) -> None:
    assert report(installed(requests=[CREATE, failed])).results == []


def test_one_burst_of_errors_is_no_finding() -> None:
    assert report(installed(output=repeated("not yet"), last_change=15)).results == []


def test_an_operator_may_create_an_object_after_a_failed_patch() -> None:
    assert report(installed(requests=[request("patch", config("1"), 404), CREATE])).findings == []


@pytest.mark.parametrize(
    ("steps", "status", "first_line"),
    [
        (
            [step(index=0), step([kite()], requests=[], output=[thrown()])],
            1,
            "Warning 1: In a fresh install, the operator logs a stack trace.",
        ),
        (
            [step(index=0), step([kite()], output=[thrown()], failure=EXIT)],
            1,
            "Error 1: In a fresh install, the operator crashes.",
        ),
        ([step(index=0), step([kite()], requests=[])], 2, "Not checked:"),
        ([step(index=0, failure=EXIT)], 2, "Not checked:"),
        ([step(index=0), step([kite()], failure=Failure("invalid", 422))], 2, "Not checked:"),
    ],
)
def test_a_broken_reference_is_never_a_pass(steps: list, status: int, first_line: str, tmp_path: Path) -> None:
    exploration = evaluator_of([Transcript(ReferenceRun(number), steps) for number in range(2)]).exploration
    result = report_on(exploration)
    assert (result.exit_code, result.stdout.splitlines()[1]) == (status, first_line)
    assert "crdkit: there is nothing to explore" in result.stderr
    assert report_on(exploration, f"--write-baseline={tmp_path}/known").exit_code == 2


def test_a_crash_in_one_reference_neither_stops_the_exploration_nor_hides_another_crash() -> None:
    crashed = installed(failure=EXIT)
    source = evaluator_of(
        [transcript(ReferenceRun(number), own) for number, own in enumerate([installed()] * 2 + [crashed])]
    )
    source.add(transcript(TimeoutReference(1), crashed))
    assert findings(source) == ["error: In a fresh install, the operator crashes"]
    assert errors(source.evaluate(fault([], failure=EXIT))) == ["crash"]
    once = report(installed(), installed(), crashed)
    assert (once.reference.is_broken, [result.status for result in once.results]) == (False, ["not confirmed"])


@pytest.mark.parametrize(("requests", "expected"), [([request("delete", claim("1Gi"))], 1), ([], 0)])
def test_a_claim_that_the_operator_replaces_in_a_step_of_the_scenario_is_an_error(
    requests: list, expected: int
) -> None:
    steps = step([claim("1Gi")]), step([claim("2Gi")], index=2, requests=requests, deleted=[claim("1Gi")])
    title = "error: In a fresh install, PersistentVolumeClaim default/a is deleted with its data"
    assert findings(evaluator_of([transcript(ReferenceRun(0), *steps)])) == [title] * expected


def test_a_rejected_create_is_no_error_if_it_succeeds_later() -> None:
    forbidden = [CREATE, request("create", secret(), 403)]
    steps = installed(requests=forbidden), step([secret()], index=2, requests=[request("create", secret(), 201)])
    assert [title[:7] for title in findings(evaluator_of([transcript(ReferenceRun(0), *steps)]))] == ["warning"]
    source = evaluator_of([transcript(ReferenceRun(0), installed(requests=forbidden, timed_out=False))])
    source.add(transcript(TimeoutReference(1), installed(requests=[*forbidden, request("create", secret(), 201)])))
    assert source.results() == []
