"""How the attempts at histories become results and findings."""

from __future__ import annotations

from dataclasses import replace

import pytest

from crdkit.explore.traces.histories import ReferenceRun
from crdkit.explore.traces.trace import Failure, Line, Trace
from crdkit.explore.verdicts.evaluator import Evaluator
from tests.support.explore.builders import (
    config,
    edit,
    evaluator,
    evaluator_of,
    fault,
    kite,
    make,
    request,
    secret,
    step,
    timeout_reference,
    trace,
)

BEFORE = [kite(), config("1")]
FRESH = [kite(), config("2")]
WAITING_REFERENCE = timeout_reference(BEFORE)
WAITED = edit(BEFORE, FRESH, BEFORE, timed_out=True)
HURRIED = edit(BEFORE, FRESH, BEFORE)
PASSED = edit(BEFORE, FRESH, FRESH)
CRASHED = edit(BEFORE, FRESH, BEFORE, failure=Failure("the operator exited with status 2", is_crash=True))


def explored(*traces: Trace) -> Evaluator:
    result = evaluator(BEFORE)
    result.exploration.plan = list({own.history: None for own in traces if own is not WAITING_REFERENCE})
    for own in traces:
        result.add(own)
    return result


@pytest.mark.parametrize(
    ("traces", "status", "reason"),
    [
        ([PASSED], "passed", ""),
        ([WAITED, HURRIED, WAITING_REFERENCE], "failed", ""),
        ([HURRIED, WAITED, WAITING_REFERENCE], "failed", ""),
        ([CRASHED, CRASHED], "failed", ""),
        ([HURRIED, PASSED], "passed", ""),
        (
            [WAITED, PASSED, PASSED, WAITING_REFERENCE],
            "inconclusive",
            "the differences did not recur when the operator had more time before the change",
        ),
        ([CRASHED, PASSED, PASSED], "inconclusive", "the differences did not recur"),
        ([WAITED, WAITING_REFERENCE], "inconclusive", "the history was not rerun"),
        ([WAITED, HURRIED], "inconclusive", "there is no reference that has waited as long"),
        (
            [HURRIED, HURRIED, WAITING_REFERENCE],
            "inconclusive",
            "no run has waited for these differences to go away; run the history again",
        ),
        ([replace(fault(BEFORE), has_fired=False)], "inconclusive", "the fault never fired"),
        ([replace(PASSED, steps=PASSED.steps[:2])], "inconclusive", "the run ended early"),
        ([Trace(PASSED.history, [], error="the setup failed")], "inconclusive", "the setup failed"),
        (
            [edit([kite()], FRESH, FRESH)],
            "inconclusive",
            "the run differs from the reference before anything has happened to it",
        ),
    ],
)
def test_outcome_of_the_attempts_at_one_history(traces: list[Trace], status: str, reason: str) -> None:
    source = explored(*traces)
    (result,) = source.results()
    assert (result.status, result.reason) == (status, reason)
    assert len(source.findings()) == (status == "failed")


def test_a_history_without_a_trace_is_not_tried() -> None:
    source = evaluator(BEFORE)
    source.exploration.plan = [PASSED.history]
    assert [result.status for result in source.results()] == ["not tried"]


def test_a_failure_with_a_confirmed_cause_needs_no_wait_or_rerun() -> None:
    (finding,) = explored(
        edit(BEFORE, FRESH, BEFORE, field="spec.other"), WAITED, HURRIED, WAITING_REFERENCE
    ).findings()
    assert len(finding.attempts) == 2
    assert finding.first.trace is WAITED


def test_ignored_edits_of_different_fields_have_different_causes() -> None:
    before = [kite(), make("ConfigMap", data={"a": "1", "b": "1"})]
    traces = [
        edit(
            before, [kite(), make("ConfigMap", data={"a": "1", "b": "1", key: "2"})], before, field=key, timed_out=True
        )
        for key in "ab"
    ]
    assert [candidate.first.trace.history.inputs for candidate in explored(*traces).candidates()] == [("a",), ("b",)]


def test_a_further_difference_is_not_buried_in_a_known_cause() -> None:
    further = edit(BEFORE, FRESH, [*BEFORE, make("Service")], field="spec.other")
    assert len(explored(WAITED, further).candidates()) == 2


@pytest.mark.parametrize(("undone", "has_failed"), [("1", False), ("0", False), ("2", True)])
def test_after_an_undo_a_field_may_be_as_in_the_reference_or_as_before_the_edit(undone: str, has_failed: bool) -> None:
    verdict = evaluator(BEFORE).evaluate(edit([kite(), config("0")], FRESH, FRESH, [kite(), config(undone)]))
    assert (verdict.failure is not None) == has_failed


def test_a_race_is_confirmed_by_another_fault() -> None:
    first, second = (fault([kite()], name, timed_out=True) for name in ("kill", "lost"))
    assert explored(first, WAITING_REFERENCE).findings() == []
    assert len(explored(first, second, WAITING_REFERENCE).findings()) == 1


@pytest.mark.parametrize(
    ("value", "has_waited", "status"), [("2", True, "inconclusive"), ("2", False, "failed"), ("3", True, "failed")]
)
def test_a_fault_is_not_blamed_for_a_value_that_a_run_has_without_it(value: str, has_waited: bool, status: str) -> None:
    faults = [fault(FRESH, name, timed_out=True) for name in ("kill", "lost")]
    untouched = replace(
        fault(BEFORE, "error"), steps=[step(index=0), step([kite(), config(value)], timed_out=has_waited)]
    )
    results = explored(*faults, untouched, WAITING_REFERENCE).results()
    assert [result.status for result in results] == [status, status, "inconclusive"]


@pytest.mark.parametrize(("is_copy", "status"), [(False, "passed"), (True, "failed")])
def test_a_value_that_only_the_edit_creates_is_random_if_two_fresh_creates_differ(is_copy: bool, status: str) -> None:
    first, second = (
        edit(BEFORE, [*BEFORE, secret(key=key)], [*BEFORE, secret(key="z")], timed_out=True) for key in "xy"
    )
    (result,) = explored(replace(first, is_copy=is_copy), second, WAITING_REFERENCE).results()
    assert result.status == status


def test_a_hot_loop_of_the_references_is_a_finding() -> None:
    writes = [request("update", config("1"), seconds=19 + number / 10) for number in range(10)]
    looping = step(BEFORE, requests=writes, is_idle=False, timed_out=True)
    traces = [trace(ReferenceRun(number), looping) for number in range(2)]
    (finding,) = evaluator_of(traces).findings()
    assert str(finding.failure.title) == "The operator never stops writing ConfigMap default/a"
    assert evaluator_of(traces, ["ConfigMap"]).findings() == []


def test_a_panic_of_the_references_is_one_finding_and_fails_no_other_history() -> None:
    output = [Line(1, "Observed a panic: nil map")]
    traces = [trace(ReferenceRun(number), step(BEFORE, output=output)) for number in range(2)]
    source = evaluator_of(traces)
    assert [str(finding.failure.title) for finding in source.findings()] == ["The operator crashes"]
    assert source.evaluate(fault(BEFORE, output=output)).failure is None
    assert source.evaluate(fault(BEFORE, output=[Line(1, "Observed a panic: other")])).failure is not None
    assert evaluator_of(traces, ["Log: *nil map"]).findings() == []


def test_a_panic_in_only_one_reference_is_a_finding() -> None:
    output = [Line(1, "Observed a panic: nil map")]
    source = evaluator_of([trace(ReferenceRun(0), step(BEFORE)), trace(ReferenceRun(1), step(BEFORE, output=output))])
    assert [str(finding.failure.title) for finding in source.findings()] == ["The operator crashes"]


def test_a_timeout_reference_that_has_ended_early_confirms_nothing() -> None:
    source = explored(WAITED, HURRIED)
    source.add(Trace(WAITING_REFERENCE.history, [], error="the setup failed"))
    assert source.findings() == []


def test_an_error_in_one_evaluation_leaves_only_that_history_inconclusive() -> None:
    broken = replace(fault(BEFORE), steps=[step(index=7)])
    source = explored(broken, PASSED)
    assert [result.status for result in source.results()] == ["inconclusive", "passed"]
    assert source.internal_errors == ["IndexError: list index out of range"]


def test_another_ignored_field_of_the_same_object_needs_a_wait_but_no_rerun() -> None:
    fresh = [kite(), make("ConfigMap", data={"value": "1", "other": "2"})]
    for has_waited in (True, False):
        other = edit(BEFORE, fresh, BEFORE, field="spec.other", timed_out=has_waited)
        assert len(explored(WAITED, HURRIED, other, WAITING_REFERENCE).findings()) == 1 + has_waited


def test_a_rejected_step_needs_a_slower_rerun_even_after_several_faults() -> None:
    traces = [fault(BEFORE, name, failure=Failure("denied", 400)) for name in ("kill", "error")]
    (candidate,) = explored(*traces).candidates()
    assert (candidate.may_be_early, candidate.is_confirmed) == (True, False)


@pytest.mark.parametrize(("message", "is_proven"), [('"a" is invalid: data: Forbidden', True), ("timeout", False)])
def test_an_invalid_write_needs_no_rerun(message: str, is_proven: bool) -> None:
    requests = [request("update", config("2"), 422)._replace(message=message)]
    (candidate,) = explored(edit(BEFORE, FRESH, BEFORE, requests=requests, timed_out=True)).candidates()
    assert candidate.has_recurred == is_proven
