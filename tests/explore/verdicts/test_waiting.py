"""When a run may stop waiting."""

from __future__ import annotations

from dataclasses import replace

import pytest

from crdkit.explore.scenario import ExploreError
from crdkit.explore.traces.histories import ReferenceRun
from crdkit.explore.traces.requests import Request
from crdkit.explore.traces.trace import Line, Phase, Trace
from crdkit.explore.verdicts.waiting import Waiting
from tests.support.explore.builders import (
    RETRYING,
    config,
    edit,
    evaluator,
    fault,
    kite,
    request,
    secret,
    step,
    thrown,
    timeout_reference,
    trace,
)

RIGHT = [kite(), config("1")]
WRONG = [kite()]


@pytest.fixture
def waiting() -> Waiting:
    return Waiting(evaluator(RIGHT))


def may_end(waiting: Waiting, unfinished: Trace) -> bool:
    waiting.update(unfinished)
    return waiting.may_end(unfinished.history.id)


def time_out(waiting: Waiting) -> None:
    """Let a run go on after it has waited in vain. Its next step need not wait."""
    failed = fault(WRONG, timed_out=True)
    assert may_end(waiting, replace(failed, steps=[*failed.steps, step(WRONG, Phase.FAULT)]))


def test_a_step_ends_when_it_is_right(waiting: Waiting) -> None:
    assert may_end(waiting, fault(RIGHT))
    assert waiting.needed_references == set()


def test_only_the_first_failure_for_a_cause_waits_for_the_whole_timeout(waiting: Waiting) -> None:
    other = fault(WRONG, "error")
    assert not may_end(waiting, other)
    assert waiting.needed_references == {1}
    time_out(waiting)
    assert waiting.may_end(other.history.id)
    assert not may_end(waiting, fault([config("1")], "error"))
    assert not may_end(waiting, fault(WRONG, "error", last_change=19))


def test_a_cause_from_which_the_operator_has_recovered_is_always_waited_for(waiting: Waiting) -> None:
    assert not may_end(waiting, fault(WRONG, "error"))
    assert may_end(waiting, fault(RIGHT, "error"))
    time_out(waiting)
    assert not may_end(waiting, fault(WRONG, "error"))


def test_a_lost_create_is_waited_for_until_the_operator_writes_again(waiting: Waiting) -> None:
    lost = request("create", config("1"))._replace(fault="response drop")
    assert not may_end(waiting, fault(RIGHT, "lost", requests=[lost]))
    assert may_end(waiting, fault(RIGHT, "lost", requests=[lost, request("update", kite())]))


def test_a_timeout_reference_always_waits(waiting: Waiting) -> None:
    assert not may_end(waiting, timeout_reference(RIGHT))


def test_a_reference_waits_to_see_whether_a_rejection_is_repeated(waiting: Waiting) -> None:
    def reference(rejections: int, ended: float) -> Trace:
        requests = [request("create", config("1"), 403, second) for second in range(rejections)]
        return trace(ReferenceRun(0), step(RIGHT, requests=requests, ended=ended))

    assert not may_end(waiting, reference(1, 2))
    assert may_end(waiting, reference(1, 20))
    assert may_end(waiting, reference(3, 4))


def test_a_reference_waits_to_see_whether_the_operator_recovers_from_an_exception(waiting: Waiting) -> None:
    def reference(ended: float, *retries: Request) -> Trace:
        requests = [request("create", config("1"), 201, 0), *retries]
        return trace(ReferenceRun(0), step(RIGHT, requests=requests, output=[thrown()], ended=ended))

    assert not may_end(waiting, reference(2))
    assert may_end(waiting, reference(20))
    assert may_end(waiting, reference(4, request("create", secret(key="a"), 201, 3)))


def test_a_reference_waits_for_a_retry_only_if_another_has_not_failed(waiting: Waiting) -> None:
    failed = trace(ReferenceRun(0), step([RETRYING], output=[thrown()]))
    assert may_end(waiting, failed)
    assert may_end(waiting, trace(ReferenceRun(1), step(RIGHT)))
    assert not may_end(waiting, failed)


def test_a_control_is_not_waited_for(waiting: Waiting) -> None:
    control = fault(WRONG)
    waiting.controls.add(control.history.id)
    assert may_end(waiting, control)


def test_a_reference_waits_for_an_operator_that_is_computing(waiting: Waiting) -> None:
    assert not may_end(waiting, trace(ReferenceRun(0), step(RIGHT, is_idle=False)))
    assert may_end(
        waiting, trace(ReferenceRun(0), step(RIGHT, is_idle=False, timed_out=True), step(RIGHT, is_idle=False))
    )
    with pytest.raises(ExploreError, match="still using the CPU, and has changed nothing"):
        may_end(waiting, trace(ReferenceRun(0), step(RIGHT, is_idle=False, timed_out=True, requests=[])))


def test_an_edit_that_changes_a_generated_value_waits_if_it_has_other_differences() -> None:
    before = [*RIGHT, secret(key="a")]
    waiting = Waiting(evaluator(before, [*RIGHT, secret(key="b")]))

    def edited(value: str) -> Trace:
        finished = edit(before, [kite(), config("2"), secret(key="c")], [kite(), config(value), secret(key="d")])
        return replace(finished, steps=finished.steps[:-1])

    assert may_end(waiting, edited("2"))
    assert not may_end(waiting, edited("1"))


@pytest.mark.parametrize("is_idle", [True, False])
def test_a_run_whose_operator_is_computing_is_not_just_waiting(waiting: Waiting, is_idle: bool) -> None:
    failed = fault(WRONG, is_idle=is_idle)
    waiting.update(failed)
    assert waiting.is_stalled(failed.history.id) == is_idle


@pytest.mark.parametrize(("outcome", "is_final"), [("permanently", True), ("temporarily", False)])
def test_an_invalid_write_is_not_waited_for_once_kopf_has_given_up(
    waiting: Waiting, outcome: str, is_final: bool
) -> None:
    rejected = request("create", config("1"), 422)._replace(message='"a" is invalid: data: Forbidden')
    output = [Line(1, f"ERROR Handler 'a' failed {outcome}: 422")]
    assert may_end(waiting, fault(WRONG, requests=[rejected], output=output)) == is_final
