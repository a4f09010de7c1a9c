"""How the attempts at a history confirm its differences."""

from dataclasses import replace

import pytest

from crdkit.explore.report.report import ExplorationReport, reason_of
from crdkit.explore.transcripts.histories import ReferenceRun
from crdkit.explore.transcripts.transcript import Failure, Line, Transcript
from tests.support.explore.builders import (
    config,
    edit,
    evaluator,
    evaluator_of,
    explored,
    fault,
    findings,
    kite,
    make,
    remaining,
    request,
    secret,
    step,
    timeout_reference,
    transcript,
)

BEFORE = [kite(), config("1")]
FRESH = [kite(), config("2")]
WAITING_REFERENCE = timeout_reference(BEFORE)
WAITED = edit(BEFORE, FRESH, BEFORE, timed_out=True)
HURRIED = edit(BEFORE, FRESH, BEFORE)
PASSED = edit(BEFORE, FRESH, FRESH)
CRASHED = edit(BEFORE, FRESH, BEFORE, failure=Failure("the operator exited with status 2", is_crash=True))
REJECTED = edit(BEFORE, FRESH, BEFORE, requests=[request("update", config("2"), 422)], timed_out=True)
NO_WAIT = "no run has waited for the whole recovery timeout"


def shared(alone: Transcript) -> Transcript:
    return replace(alone, is_copy=True)


def statuses(*transcripts: Transcript) -> list[str]:
    return [result.status for result in explored(evaluator(BEFORE), *transcripts).results()]


@pytest.mark.parametrize(
    ("transcripts", "status", "reason"),
    [
        ([PASSED], "passed", ""),
        ([WAITED, HURRIED, WAITING_REFERENCE], "differed", ""),
        ([HURRIED, WAITED, WAITING_REFERENCE], "differed", ""),
        ([HURRIED, PASSED], "passed", ""),
        ([REJECTED, REJECTED], "failed", ""),
        ([REJECTED, PASSED], "not confirmed", "seen only once"),
        ([shared(PASSED)], "passed", ""),
        ([shared(REJECTED), shared(REJECTED)], "not confirmed", "seen only in a run with other edits"),
        ([shared(REJECTED), PASSED], "passed", ""),
        ([shared(WAITED), WAITED, WAITING_REFERENCE], "not confirmed", "seen only once"),
        ([shared(WAITED), HURRIED, HURRIED, WAITING_REFERENCE], "not confirmed", NO_WAIT),
        ([shared(WAITED), HURRIED, WAITED, WAITING_REFERENCE], "differed", ""),
        ([CRASHED, PASSED, CRASHED], "failed", ""),
        ([CRASHED, PASSED, PASSED], "not confirmed", "seen only once"),
        ([WAITED, PASSED, WAITING_REFERENCE], "not confirmed", "seen only once"),
        ([WAITED, HURRIED], "not confirmed", "no reference has waited as long"),
        ([HURRIED, HURRIED, WAITING_REFERENCE], "not confirmed", NO_WAIT),
        ([edit([kite()], FRESH, FRESH)], "not confirmed", NO_WAIT),
        ([replace(fault(BEFORE), has_fired=False)], "inconclusive", "the fault never fired"),
        ([replace(PASSED, steps=PASSED.steps[:2])], "inconclusive", "the run ended early"),
        ([replace(PASSED, is_cut_short=True)], "inconclusive", "the time limit has ended the run"),
        ([Transcript(PASSED.history, [], error="the setup failed")], "inconclusive", "the setup failed"),
    ],
)
def test_outcome_of_the_attempts_at_one_history(transcripts: list[Transcript], status: str, reason: str) -> None:
    source = explored(evaluator(BEFORE), *transcripts)
    (result,) = source.results()
    assert (result.status, reason_of(result)) == (status, reason)
    assert len(findings(source)) == (status in ("failed", "differed"))


def test_a_history_without_a_transcript_is_not_tried() -> None:
    source = evaluator(BEFORE)
    source.exploration.plan = [PASSED.history]
    assert [result.status for result in source.results()] == ["not tried"]


def test_another_edit_with_the_same_difference_needs_its_own_wait() -> None:
    other = edit(BEFORE, FRESH, BEFORE, field="spec.other")
    assert statuses(WAITED, HURRIED, other, other, WAITING_REFERENCE) == ["differed", "not confirmed"]


@pytest.mark.parametrize(
    ("together", "alone", "status"),
    [(WAITED, PASSED, "inconclusive"), (WAITED, HURRIED, "passed"), (HURRIED, PASSED, "passed")],
)
def test_a_pass_in_a_shared_run_counts_unless_edits_affect_each_other(
    together: Transcript, alone: Transcript, status: str
) -> None:
    other = shared(edit(BEFORE, FRESH, FRESH, field="spec.other"))
    assert statuses(other, shared(together), alone)[0] == status


def test_an_error_is_confirmed_by_the_same_for_another_object_of_its_kind() -> None:
    def rejected(name: str) -> Transcript:
        return fault(
            BEFORE, requests=[request("update", secret(name), 400, second) for second in range(3)], timed_out=True
        )

    assert statuses(rejected("a"), rejected("b")) == ["failed"]


def test_each_difference_of_a_history_must_be_seen_twice() -> None:
    further = edit(BEFORE, FRESH, [*BEFORE, make("Service")], timed_out=True)
    (result,) = explored(evaluator(BEFORE), further, HURRIED, WAITING_REFERENCE).results()
    assert [own.difference.subject for own in result.confirmed] == ["ConfigMap default/a"]
    assert [own.difference.subject for own in result.unconfirmed] == ["Service default/a"]


def test_a_difference_after_a_fault_is_confirmed_only_by_the_same_fault() -> None:
    first, second = (fault([kite()], name, timed_out=True) for name in ("kill", "lost"))
    assert statuses(first, WAITING_REFERENCE) == ["not confirmed"]
    assert statuses(first, second, first, WAITING_REFERENCE) == ["differed", "not confirmed"]


@pytest.mark.parametrize(
    ("has_waited", "expected"),
    [(True, ["passed", "passed", "inconclusive"]), (False, ["differed", "differed", "not confirmed"])],
)
def test_a_field_that_also_differs_before_any_fault_is_not_put_down_to_one(has_waited: bool, expected: list) -> None:
    faults = [fault(FRESH, name, timed_out=True) for name in ("kill", "lost")]
    untouched = replace(fault(BEFORE, "error"), steps=[step(index=0), step(FRESH, timed_out=has_waited)])
    assert statuses(*faults, *faults, untouched, WAITING_REFERENCE) == expected


@pytest.mark.parametrize(("is_copy", "status"), [(False, "passed"), (True, "not confirmed")])
def test_a_value_that_only_the_edit_creates_is_random_if_two_fresh_creates_differ(is_copy: bool, status: str) -> None:
    first, second = (
        edit(BEFORE, [*BEFORE, secret(key=key)], [*BEFORE, secret(key="z")], timed_out=True) for key in "xy"
    )
    assert statuses(replace(first, is_copy=is_copy), second, WAITING_REFERENCE) == [status]


def test_a_panic_of_the_references_is_one_finding_and_hides_no_other() -> None:
    output = [Line(1, "Observed a panic: nil map")]
    source = evaluator_of([transcript(ReferenceRun(number), step(BEFORE, output=output)) for number in range(2)])
    assert findings(source) == ["warning: In a fresh install, the operator logs a panic"]
    assert remaining(source.evaluate(fault(BEFORE, output=output))) == []
    other = fault(BEFORE, output=[Line(1, "Observed a panic: other")])
    assert remaining(source.evaluate(other)) == ["a panic: Observed a panic: other"]


def test_an_error_in_one_evaluation_leaves_only_that_history_inconclusive() -> None:
    source = explored(evaluator(BEFORE), replace(fault(BEFORE), steps=[step(index=7)]), PASSED)
    assert [result.status for result in source.results()] == ["inconclusive", "passed"]
    assert source.internal_errors == ["IndexError: list index out of range"]


@pytest.mark.parametrize(("replays", "is_interference"), [([], False), ([CRASHED], False), ([PASSED], True)])
def test_a_shared_crash_is_interference_only_if_no_edit_has_it_alone(
    replays: list[Transcript], is_interference: bool
) -> None:
    innocent = edit(BEFORE, FRESH, FRESH, field="spec.other")
    together = [shared(CRASHED), shared(replace(CRASHED, history=innocent.history))]
    report = ExplorationReport(explored(evaluator(BEFORE), *together, innocent, *replays))
    assert ("exited with status 2" in report.interference) == is_interference


@pytest.mark.parametrize(
    ("transcripts", "may_pass"),
    [([shared(CRASHED)], False), ([REJECTED, PASSED], False), ([CRASHED, PASSED], True), ([WAITED], True)],
)
def test_an_unconfirmed_error_is_no_pass_unless_it_is_a_single_crash(
    transcripts: list[Transcript], may_pass: bool
) -> None:
    report = ExplorationReport(explored(evaluator(BEFORE), fault(BEFORE), *transcripts))
    assert (report.why_unchecked() == "") == may_pass
