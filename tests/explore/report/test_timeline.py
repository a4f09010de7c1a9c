"""The writes, conditions and Events that a finding shows."""

from __future__ import annotations

from typing import Any

from crdkit.explore.report.report import ExplorationReport, FindingGroup
from crdkit.explore.traces.keys import key_of
from crdkit.explore.traces.trace import Failure, WarningEvent
from tests.support.explore.builders import (
    Objects,
    config,
    edit,
    evaluator,
    explored,
    fault,
    kite,
    make,
    owned,
    request,
    step,
    timeout_reference,
)

OTHER = make("Kite", "other", status={"conditions": [{"type": "Ready", "status": "True"}]})


def finding_of(expected: Objects, actual: Objects, **details: Any) -> FindingGroup:
    faulty = fault(actual, timed_out=True, **details)
    (finding,) = ExplorationReport(explored(evaluator(expected), timeout_reference(expected), faulty, faulty)).findings
    return finding


def test_only_the_object_that_differs_and_its_owner_are_shown() -> None:
    sample = kite(message="out of string")
    child = owned(make("Service", "web"), sample)
    unrelated = [request("update", make("Secret", f"other-{number}")) for number in range(20)]
    finding = finding_of(
        [sample, child, OTHER],
        [sample, OTHER],
        requests=[request("delete", child), request("update", sample), *unrelated],
        events=[WarningEvent(1, key_of(sample), "no wind"), WarningEvent(2, key_of(OTHER), "too much wind")],
    )
    assert finding.writes == [
        "after step 1:",
        "  0.0s 200 delete services default/web",
        "  0.0s 200 update kites default/a",
    ]
    assert finding.conditions == ["Kite.example.com default/a: status.message: out of string"]
    assert finding.last_words == ["An Event about Kite.example.com default/a: no wind"]


def test_an_outdated_condition_is_shown_with_its_status() -> None:
    condition = {"type": "Ready", "status": "False", "reason": "Calm", "message": "no wind"}
    current, outdated = (kite(conditions=[condition | {"observedGeneration": number}]) for number in (2, 1))
    assert finding_of([current, OTHER], [outdated, OTHER]).conditions == [
        "Kite.example.com default/a: Ready=False: Calm: no wind"
    ]


def test_the_request_with_the_fault_is_shown_whatever_its_object() -> None:
    failed = request("update", OTHER, 500)._replace(fault="error")
    finding = finding_of([kite(), config("1"), OTHER], [kite(), OTHER], requests=[failed])
    assert finding.writes[1:] == ["  0.0s 500 update kites default/other  <- the injected fault"]
    assert finding.explanation == "The operator did not write ConfigMap default/a in that time."


def test_a_crash_shows_the_last_writes_to_any_object() -> None:
    crash = Failure("the operator exited with status 2", is_crash=True)
    finding = finding_of([kite()], [kite()], failure=crash, requests=[request("delete", config("1"))])
    assert finding.writes[1:] == ["  0.0s 200 delete configmaps default/a"]


def test_an_error_in_the_create_of_an_edited_sample_shows_that_run() -> None:
    forbidden = [request("create", config("1"), 403, second) for second in range(3)]
    edited = edit([kite()], step([kite()], requests=forbidden), [kite()], timed_out=True)
    (finding,) = ExplorationReport(explored(evaluator([kite()]), edited, edited)).findings
    assert finding.title.startswith("If the sample is created with a change to spec.size, ")
    assert (finding.writes[1:], finding.explanation) == (["  0.0s 403 create configmaps default/a"], "")


def test_a_write_is_shown_again_in_a_later_step() -> None:
    edited = edit([kite()], [kite(size=2)], [kite()], requests=[request("patch", kite(), seconds=5)], timed_out=True)
    edited.steps[1].requests = [request("patch", kite())]
    (finding,) = ExplorationReport(explored(evaluator([kite()]), timeout_reference([kite()]), edited, edited)).findings
    assert finding.writes[2:] == ["after edit:", "  5.0s 200 patch kites default/a"]
