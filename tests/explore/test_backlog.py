"""The order in which histories are tried and replayed."""

from collections.abc import Sequence
from dataclasses import replace

from crdkit.explore.backlog import Backlog
from crdkit.explore.transcripts.histories import Deletion, History, InjectedFault
from crdkit.explore.transcripts.keys import key_of
from crdkit.explore.transcripts.requests import Target
from crdkit.explore.transcripts.transcript import Transcript
from tests.support.explore.builders import config, edit, evaluator, explored, fault, kite, make, timeout_reference

OLD = [kite(), config("1")]
NEW = [kite(), config("2")]
EDITS = [edit([], [], [], field=name).history for name in "abcde"]


def jobs(untried: Sequence[History], *transcripts: Transcript, batch_size: int = 2) -> list[list[History]]:
    """Return the jobs that start after some transcripts, if none of them ends."""
    source = explored(evaluator(OLD), timeout_reference(OLD), *transcripts)
    source.exploration.plan += untried
    backlog = Backlog(batch_size)
    started: list[list[History]] = []
    while histories := backlog.take(source.results(), [history for job in started for history in job]):
        started.append(histories)
    return started


def test_the_checks_take_turns_and_edits_share_jobs() -> None:
    faults = [InjectedFault(name, 1, Target("create")) for name in ("kill", "error")]
    assert jobs([*faults, *EDITS]) == [EDITS[:2], faults[:1], EDITS[2:4], faults[1:], EDITS[4:]]


def test_edits_with_running_jobs_share_no_run_with_the_others() -> None:
    repeated = [replace(history, running_jobs=frozenset([history.sample])) for history in EDITS[2:4]]
    assert jobs([*EDITS[:2], *repeated], batch_size=3) == [EDITS[:2], repeated]


def test_a_history_comes_last_if_one_with_its_topic_has_differed() -> None:
    failed = fault([kite()], timed_out=True)
    same_write = fault([], "error").history
    other_write = InjectedFault("kill", 1, Target("delete"))
    assert jobs([same_write, other_write], failed, failed) == [[other_write], [same_write]]


def test_faults_do_not_wait_for_the_other_checks() -> None:
    histories = [fault([]).history, *(Deletion(1, key_of(make(kind))) for kind in ("Service", "Secret"))]
    assert jobs(histories) == [[history] for history in histories]


def test_suspicions_are_replayed_alone_and_one_for_each_finding_comes_first() -> None:
    suspicions = [replace(edit(OLD, NEW, OLD, field=name, timed_out=True), is_copy=True) for name in "ab"]
    assert jobs(EDITS[2:4], *suspicions) == [EDITS[:1], EDITS[2:4], EDITS[1:2]]


def test_a_replay_that_has_begun_is_finished_before_another_for_the_same_finding() -> None:
    suspicion = replace(edit(OLD, NEW, OLD, field="a", timed_out=True), is_copy=True)
    assert jobs(EDITS[2:3], suspicion, edit(OLD, NEW, OLD, field="b")) == [EDITS[1:2], EDITS[2:3], EDITS[:1]]


def test_the_edits_of_a_shared_run_that_has_failed_are_tried_alone() -> None:
    failed = [Transcript(history, [], is_copy=True, error="the operator exited") for history in EDITS[:2]]
    assert jobs(EDITS[2:4], *failed) == [EDITS[:1], EDITS[1:2], EDITS[2:4]]
