"""When a run may stop waiting."""

from dataclasses import replace

import pytest

from crdkit.explore.transcripts.histories import History, NamespaceDeletion, ReferenceRun, Renaming
from crdkit.explore.transcripts.keys import key_of
from crdkit.explore.transcripts.transcript import Change, Phase, Transcript
from crdkit.explore.verdicts.waiting import Waiting
from tests.support.explore.builders import (
    RETRYING,
    config,
    edit,
    evaluator,
    fault,
    kite,
    make,
    request,
    step,
    thrown,
    timeout_reference,
    transcript,
)

RIGHT = [kite(), config("1")]
WRONG = [kite()]
TERMINATING = make("Kite", metadata={"deletionTimestamp": "2027-01-15T08:00:00Z"})


@pytest.fixture
def waiting() -> Waiting:
    return Waiting(evaluator(RIGHT))


def may_end(waiting: Waiting, unfinished: Transcript) -> bool:
    waiting.update(unfinished)
    return waiting.may_end(unfinished.history.id)


def time_out(waiting: Waiting) -> None:
    """Let a run go on after it has waited in vain. Its next step need not wait for the same difference."""
    failed = fault(WRONG, timed_out=True)
    assert may_end(waiting, replace(failed, steps=[*failed.steps, step(WRONG, Phase.FAULT)]))


def test_a_step_ends_when_it_is_right(waiting: Waiting) -> None:
    assert may_end(waiting, fault(RIGHT))
    assert waiting.needed_references == set()


def test_only_the_first_run_with_a_difference_waits_for_the_whole_timeout(waiting: Waiting) -> None:
    other = fault(WRONG, "error")
    assert not may_end(waiting, other)
    assert waiting.needed_references == {1}
    time_out(waiting)
    assert waiting.may_end(other.history.id)
    assert not may_end(waiting, fault([config("1")], "error"))
    assert not may_end(waiting, fault(WRONG, "error", last_change=19))


def test_a_difference_that_has_once_gone_away_is_always_waited_for(waiting: Waiting) -> None:
    assert not may_end(waiting, fault(WRONG, "error"))
    assert may_end(waiting, fault(RIGHT, "error"))
    time_out(waiting)
    assert not may_end(waiting, fault(WRONG, "error"))


def test_a_history_waits_for_a_later_step_only_in_its_rerun() -> None:
    source = evaluator(RIGHT)
    first = fault(WRONG, timed_out=True)
    first.steps.append(step([], Phase.FAULT))
    assert may_end(Waiting(source), first)
    source.add(first)
    assert not may_end(Waiting(source), first)


@pytest.mark.parametrize("has_waited", [True, False])
def test_a_replay_relies_on_no_wait_of_another_history(has_waited: bool) -> None:
    source = evaluator(RIGHT)
    waiting = Waiting(source)
    time_out(waiting)
    source.add(fault(WRONG, "error", timed_out=has_waited))
    assert may_end(waiting, fault(WRONG, "error")) == has_waited


def test_a_step_waits_to_see_whether_a_rejected_write_is_repeated(waiting: Waiting) -> None:
    assert not may_end(waiting, fault(RIGHT, requests=[request("update", config("1"), 422, 19)]))
    assert may_end(waiting, fault(RIGHT, requests=[request("update", config("1"), 422, 10)]))


def test_a_lost_create_is_waited_for_until_the_operator_writes_again(waiting: Waiting) -> None:
    lost = request("create", config("1"))._replace(fault="response drop")
    assert not may_end(waiting, fault(RIGHT, "lost", requests=[lost]))
    assert may_end(waiting, fault(RIGHT, "lost", requests=[lost, request("update", kite())]))


def test_a_timeout_reference_always_waits(waiting: Waiting) -> None:
    assert not may_end(waiting, timeout_reference(RIGHT))


def test_a_reference_waits_to_see_whether_a_rejection_is_repeated(waiting: Waiting) -> None:
    def reference(rejections: int, ended: float, *, has_written: bool = True) -> Transcript:
        requests = [request("update", kite())] if has_written else []
        requests += [request("create", config("1"), 403, second) for second in range(rejections)]
        return transcript(ReferenceRun(0), step(RIGHT, requests=requests, ended=ended))

    assert not may_end(waiting, reference(1, 2))
    assert may_end(waiting, reference(1, 20))
    assert not may_end(waiting, reference(1, 20, has_written=False))


def test_a_reference_waits_to_see_whether_the_operator_recovers_from_an_exception(waiting: Waiting) -> None:
    def reference(**details: float) -> Transcript:
        return transcript(ReferenceRun(0), step(RIGHT, output=[thrown()], **details))

    assert not may_end(waiting, reference(ended=2))
    assert may_end(waiting, reference(ended=20))
    assert may_end(waiting, reference(ended=4, last_change=3))


@pytest.mark.parametrize("unfinished", [RETRYING, TERMINATING])
def test_a_reference_waits_once_for_unfinished_work(waiting: Waiting, unfinished: dict) -> None:
    assert not may_end(waiting, transcript(ReferenceRun(0), step([unfinished])))
    assert may_end(
        waiting, transcript(ReferenceRun(0), step([unfinished], timed_out=True), step([unfinished], index=2))
    )
    assert may_end(Waiting(evaluator(RIGHT, ignore=["Kite"])), transcript(ReferenceRun(0), step([unfinished])))


def test_after_a_problem_of_the_setup_a_reference_waits_for_nothing_else(waiting: Waiting) -> None:
    assert may_end(
        waiting, transcript(ReferenceRun(0), step(unmet=["Ready"], timed_out=True), step([RETRYING], index=2))
    )


def test_an_error_in_one_check_is_waited_for_again_in_another(waiting: Waiting) -> None:
    def deleted(history: History, **details: bool) -> Transcript:
        return transcript(history, step(RIGHT), step([TERMINATING], Phase.EXTERNAL_CHANGE, **details))

    waited = deleted(NamespaceDeletion(1, "other", []), timed_out=True)
    assert may_end(waiting, replace(waited, steps=[*waited.steps, step([TERMINATING], Phase.EXTERNAL_CHANGE)]))
    assert not may_end(waiting, deleted(Renaming("names:Kite/a:plain", 1, key_of(kite()), "b", "", [])))


def test_at_the_time_limit_the_steps_that_are_at_rest_count(waiting: Waiting) -> None:
    for unfinished in (fault(WRONG), fault(WRONG, "error", last_change=19), fault(RIGHT, "lost")):
        waiting.update(unfinished)
    assert [(own.history.type, own.is_cut_short) for own in waiting.unfinished_differences()] == [("kill", True)]


def test_a_reference_waits_for_an_operator_that_is_computing(waiting: Waiting) -> None:
    assert not may_end(waiting, transcript(ReferenceRun(0), step(RIGHT, is_idle=False)))
    assert may_end(
        waiting, transcript(ReferenceRun(0), step(RIGHT, is_idle=False, timed_out=True), step(RIGHT, is_idle=False))
    )


@pytest.mark.parametrize("is_idle", [True, False])
def test_a_run_whose_operator_is_computing_is_not_just_waiting(waiting: Waiting, is_idle: bool) -> None:
    failed = fault(WRONG, is_idle=is_idle)
    waiting.update(failed)
    assert waiting.is_stalled(failed.history.id) == is_idle


@pytest.mark.parametrize("is_copy", [False, True])
def test_a_loop_is_not_waited_for_in_a_shared_run(is_copy: bool) -> None:
    requests = [request("patch", kite(), seconds=second) for second in range(21)]
    changes = [Change(sent.seconds, sent.key) for sent in requests]
    looping = edit(RIGHT, RIGHT, RIGHT, requests=requests, latest_changes=changes)
    assert may_end(Waiting(evaluator(RIGHT)), replace(looping, steps=looping.steps[:-1], is_copy=is_copy)) == is_copy
