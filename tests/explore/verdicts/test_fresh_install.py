"""An exception or a failed write in every reference is a finding, which names its likely cause."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from crdkit.checkers.manifests.identity import GroupKind
from crdkit.explore.report import scenarios
from crdkit.explore.report.report import ExplorationReport
from crdkit.explore.traces.histories import ReferenceRun
from crdkit.explore.traces.keys import key_of
from crdkit.explore.traces.trace import Exploration, Failure, Line, StepTrace
from crdkit.explore.verdicts.advice import advice_for
from tests.support.explore.builders import (
    RETRYING,
    conditions,
    config,
    evaluator_of,
    kite,
    make,
    request,
    step,
    thrown,
    trace,
)

CREATE = request("create", config("1"), 201)
STATUS = request("patch", kite(), seconds=2, subresource="status")
UNSERVED = request("patch", kite(), 404, subresource="status")._replace(message="")
MONITOR = request("create", make("Monitor"), 404)
UNKNOWN = MONITOR._replace(key=MONITOR.key._replace(group_kind=GroupKind("", "monitors")))


def installed(**details: Any) -> StepTrace:
    return step([kite(), config("1")], **{"requests": [CREATE]} | details)


def report(*steps: StepTrace, ignore: tuple[str, ...] = (), is_accepted: bool = False) -> ExplorationReport:
    traces = [trace(ReferenceRun(number), own) for number, own in enumerate(steps)]
    return ExplorationReport(evaluator_of(traces, ignore), lambda entries: [is_accepted] * len(entries))


@pytest.mark.parametrize(
    ("details", "severity", "text"),
    [
        ({"output": [thrown()]}, "error", "KeyError in create (main.py:7): 'size'"),
        ({"output": [Line(1, "ERROR Handler 'a' failed permanently: no size")]}, "error", "kopf gives up: no size"),
        ({"requests": [CREATE, UNSERVED, STATUS]}, "error", "does not serve that version"),
        ({"requests": [CREATE, UNSERVED._replace(message='kites "a" not found')]}, "error", "lacks the subresource"),
        (
            {"requests": [CREATE, request("create", make("Service"), 422)], "output": [thrown("E: (422)")]},
            "error",
            "422",
        ),
        ({"requests": [CREATE, UNKNOWN]}, "warning", "no such resource"),
        ({"requests": [CREATE, request("delete", make("Service"), 403)]}, "warning", "403"),
        ({"output": [thrown("OSError: Connection refused")]}, "warning", "Connection refused"),
        ({"output": [thrown()], "changes": [(key_of(make("Kite", "deleted")), 1)]}, "warning", "KeyError"),
        ({"output": [thrown()._replace(text="Traceback")]}, "warning", "KeyError"),
        ({"output": [thrown("java.net.SocketTimeoutException: Connect timed out")]}, "warning", "timed out"),
        ({"output": [thrown("ApiException: (409)")]}, "warning", "409"),
        ({"output": [thrown()], "requests": [CREATE._replace(seconds=2)]}, "warning", "KeyError"),
    ],
)
def test_a_failure_is_one_finding_if_every_reference_has_it(details: dict, severity: str, text: str) -> None:
    failed = installed(**details)
    result = report(failed, failed)
    (finding,) = result.findings
    assert (finding.severity, result.reference.is_broken) == (severity, False)
    assert text in str(finding.results[0].differences[0])
    assert report(failed, installed()).findings == []
    assert report(failed, failed, ignore=tuple(finding.accepting_entries)).findings == []


def test_an_operator_may_create_an_object_after_a_failed_patch() -> None:
    assert report(installed(requests=[request("patch", config("1"), 404), CREATE])).findings == []


@pytest.mark.parametrize(
    "failed",
    [
        step([kite()], requests=[], output=[thrown()]),
        step([RETRYING], output=[thrown()]),
        step([kite()], output=[thrown()], failure=Failure("the operator exited with status 1", is_crash=True)),
    ],
)
def test_a_broken_reference_is_a_finding_and_never_a_pass(failed: StepTrace) -> None:
    result = report(failed, failed)
    assert result.reference.is_broken
    assert "is not set" in result.findings[0].advice
    assert report(failed, is_accepted=True).why_unchecked() == "nothing was checked, since the fresh install fails"


@pytest.mark.parametrize(
    ("error", "advice", "followed"),
    [
        ("open /var/run/secrets/kubernetes.io/serviceaccount/token", "inCluster", {"settings": {"inCluster": True}}),
        ("dial tcp: lookup kubernetes.default.svc", "use --exec", {"command": []}),
        ("dial tcp: lookup db.example.com", "--exec-allow", {"options": ["--exec-allow", "db.example.com:5432"]}),
        ("Address already in use", "--jobs 1", {"options": ["--jobs", "1"]}),
    ],
)
def test_advice_is_not_repeated_once_it_has_been_followed(error: str, advice: str, followed: dict) -> None:
    assert advice in advice_for(error, Exploration("", [], command=["operator"]))
    assert advice_for(error, Exploration("", [], **{"command": ["operator"]} | followed)) == ""


@pytest.mark.parametrize(("ready", "severity"), [("True", "warning"), ("False", "error")])
def test_a_later_status_shows_a_recovery_only_if_it_is_ready(ready: str, severity: str) -> None:
    failed = step([conditions(f"Ready {ready}"), config("1")], requests=[CREATE, STATUS], output=[thrown()])
    assert report(failed).findings[0].severity == severity


def test_two_exceptions_are_accepted_and_kept_as_tests_separately(tmp_path: Path) -> None:
    failed = installed(output=[thrown("KeyError: 'x'"), thrown("IndexError: index out of range")])
    both = report(failed)
    assert len(set(scenarios.write(both, tmp_path))) == 2
    (other,) = report(failed, ignore=tuple(both.findings[0].accepting_entries)).findings
    assert other.results[0].differences == both.findings[1].results[0].differences


@pytest.mark.parametrize("text", ["fail: Kites[0]", "SEVERE: a", "[error    ] a", "Exception in thread a:"])
def test_an_earlier_write_does_not_excuse_an_exception_that_is_logged_as_an_error(text: str) -> None:
    assert report(installed(output=[thrown()._replace(text=text)])).findings[0].severity == "error"


def test_a_rule_is_advised_only_for_the_response_of_the_simulation() -> None:
    assert "Add a rule" in advice_for('no exec handler is registered for the command "ls"', Exploration("", []))
    assert advice_for("no kind is registered for the type v1.Route in scheme", Exploration("", [])) == ""
