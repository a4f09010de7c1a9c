"""The checks that a reference can be compared with."""

from __future__ import annotations

from typing import Any

import pytest

from crdkit.explore.scenario import ExploreError
from crdkit.explore.traces.histories import ReferenceRun
from crdkit.explore.traces.trace import Failure, Line
from tests.support.explore.builders import (
    RETRYING,
    Objects,
    config,
    evaluator,
    evaluator_of,
    kite,
    make,
    pod,
    repeated,
    request,
    step,
    thrown,
    trace,
)

CRASHING = pod(
    "Pending",
    initContainerStatuses=[{"name": "init", "restartCount": 3, "state": {"waiting": {"reason": "CrashLoopBackOff"}}}],
)
UNSCHEDULABLE = pod(
    "Pending", conditions=[{"type": "PodScheduled", "reason": "Unschedulable", "message": "0/1 nodes."}]
)
TERMINATING = make("ConfigMap", metadata={"deletionTimestamp": "2027-01-15T08:00:00Z", "finalizers": ["slow"]})
REJECTED = [request("get", config("1"), 403, second) for second in range(3)]


def problem(objects: Objects, *ignore: str, **details: Any) -> str:
    details["requests"] = [request("create", kite(), 201), *details.get("requests", ())]
    source = evaluator_of([trace(ReferenceRun(0), step(objects, **details))], ignore)
    try:
        assert source.reference.states
    except ExploreError as error:
        return str(error)
    return ""


@pytest.mark.parametrize(
    ("objects", "details", "message", "entry"),
    [
        ([CRASHING], {}, "Pod default/a-0 crashes in the container init", "Pod default/a-0"),
        ([UNSCHEDULABLE], {}, "Pod default/a-0 is unschedulable: 0/1 nodes. Add Nodes", "Pod default/a-0"),
        ([TERMINATING], {}, "ConfigMap default/a is still terminating (finalizers: slow)", "ConfigMap"),
        ([], {"requests": REJECTED}, 'keeps rejecting "get configmaps default/a"', "ConfigMap default/a"),
        ([], {"output": repeated("no database")}, "the operator keeps failing: 5 ERROR no database", "Log: *database"),
    ],
)
def test_a_problem_stops_the_exploration_unless_it_is_ignored(
    objects: Objects, details: dict, message: str, entry: str
) -> None:
    assert message in problem(objects, **details)
    assert problem(objects, entry, **details) == ""


def test_a_pod_may_fail_if_a_rule_says_so() -> None:
    assert problem([CRASHING], scripted=[CRASHING]) == ""


def test_one_rejection_and_errors_that_have_stopped_are_no_problem() -> None:
    assert problem([], requests=REJECTED[:1], output=repeated("not yet"), last_change=15) == ""


def test_a_crash_comes_with_the_output() -> None:
    crash = Failure("the operator exited with status 1", is_crash=True)
    assert problem([], failure=crash, output=[Line(0, "bye")]).endswith("status 1\nThe operator's output:\n  bye")


def test_references_must_agree_on_their_objects() -> None:
    with pytest.raises(ExploreError, match="only some reference runs have ConfigMap default/a"):
        assert evaluator([kite(), config("1")], [kite()]).reference


def test_an_operator_that_changes_nothing_is_no_reference() -> None:
    with pytest.raises(ExploreError, match="changed nothing"):
        assert evaluator_of([trace(ReferenceRun(0), step([kite()], requests=[]))]).reference


def test_more_time_is_advised_only_if_no_error_explains_an_unfinished_handler() -> None:
    assert "--recovery-timeout" in problem([RETRYING])
    message = problem([RETRYING], output=[thrown('OperationalError: could not translate host name "db"')])
    assert "--recovery-timeout" not in message
    assert 'host name "db"\nIt cannot reach a host.' in message


def test_a_pod_that_waits_for_a_claim_needs_no_nodes() -> None:
    text = "pod has unbound immediate PersistentVolumeClaims."
    waiting = pod("Pending", conditions=[{"type": "PodScheduled", "reason": "Unschedulable", "message": text}])
    assert "Add the claim or its StorageClass" in problem([waiting])
