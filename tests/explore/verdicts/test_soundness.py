"""The problems of the setup, after which there is nothing to explore."""

from typing import Any

import pytest

from crdkit.checkers.manifests.parse.identity import GroupKind
from crdkit.explore.report import text
from crdkit.explore.transcripts.histories import ReferenceRun
from crdkit.explore.transcripts.ignore import Ignore
from crdkit.explore.transcripts.requests import Request
from crdkit.explore.transcripts.transcript import Line
from crdkit.explore.verdicts import soundness
from tests.support.explore.builders import (
    RETRYING,
    Objects,
    config,
    evaluator_of,
    kite,
    make,
    pod,
    repeated,
    request,
    step,
    thrown,
    transcript,
)

CRASHING = pod(
    "Pending",
    initContainerStatuses=[{"name": "init", "restartCount": 3, "state": {"waiting": {"reason": "CrashLoopBackOff"}}}],
)
UNSCHEDULABLE = pod(
    "Pending",
    conditions=[{"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": "0/1 nodes."}],
)
MONITOR = request("create", make("Monitor"), 404)
UNKNOWN = [
    MONITOR._replace(key=MONITOR.key._replace(group_kind=GroupKind("", "monitors")), seconds=second)
    for second in range(3)
]


def problems(objects: Objects, *ignore: str, **details: Any) -> list[str]:
    details["requests"] = [request("create", kite(), 201), *details.get("requests", ())]
    transcripts = [
        transcript(ReferenceRun(number), step(objects, **details), step(objects, index=2)) for number in range(2)
    ]
    return [problem.description for problem in evaluator_of(transcripts, ignore).reference.problems]


@pytest.mark.parametrize(
    ("objects", "details", "message", "entry"),
    [
        ([CRASHING], {}, "Pod default/a-0 crashes. If --exec", "Pod default/a-0"),
        ([UNSCHEDULABLE], {}, "Pod default/a-0 is unschedulable. Add Nodes", "Pod default/a-0"),
        ([], {"requests": UNKNOWN}, "the operator needs the CRD monitors", "monitors"),
    ],
)
def test_a_problem_is_named_once_unless_it_is_ignored(
    objects: Objects, details: dict, message: str, entry: str
) -> None:
    (problem,) = problems(objects, **details)
    assert problem.startswith(message)
    assert problems(objects, entry, **details) == []


def test_a_crash_is_a_problem_although_an_earlier_container_waits_for_its_image() -> None:
    pulling = {"name": "proxy", "restartCount": 0, "state": {"waiting": {"reason": "ImagePullBackOff"}}}
    crashed = {"name": "app", "restartCount": 1, "state": {"terminated": {"exitCode": 1}}}
    (problem,) = problems([pod("Pending", containerStatuses=[pulling, crashed])])
    assert "{behavior: succeed, container: app}" in problem


def test_the_message_of_a_pod_does_not_make_it_a_problem() -> None:
    assert problems([pod("Failed", reason="Evicted", message="The node has become unschedulable.")]) == []


def test_a_pod_may_fail_if_a_rule_says_so() -> None:
    assert evaluator_of([transcript(ReferenceRun(0), step([CRASHING], scripted=[CRASHING]))]).reference.problems == []


def test_all_problems_are_listed_at_once_with_the_errors() -> None:
    output = [thrown("OSError: Connection refused"), Line(2, "ERROR a is forbidden: User b"), Line(3, "bye")]
    failed = step([UNSCHEDULABLE], requests=UNKNOWN, output=output, unmet=["Ready"])
    source = evaluator_of(
        [transcript(ReferenceRun(0), failed, missing_rules=['no exec handler is registered for "ls"'])]
    )
    failed.requests = [*UNKNOWN, request("create", UNSCHEDULABLE, 101, subresource="exec")]
    lines = text.describe_problems(source.reference).splitlines()
    assert [line[:40] for line in lines] == [
        "crdkit: there is nothing to explore, sin",
        "  the operator needs the CRD monitors. A",
        '  no exec handler is registered for "ls"',
        "  Pod default/a-0 is unschedulable. Add ",
        "  after step 1, the wait for Ready has t",
        "What the API server saw:",
        "  The trace has no rejected request or d",
        "The operator's last output:",
        "  ERROR the handler failed OSError: Conn",
        "  ERROR a is forbidden: User b",
        "  bye",
    ]


@pytest.mark.parametrize(
    ("requests", "details", "is_broken"),
    [
        ([request("patch", kite())], {}, False),
        ([request("patch", kite(), subresource="status")], {}, False),
        ([], {"has_events": True}, False),
        ([request("get", kite())], {}, True),
        ([request("patch", kite())], {"output": repeated("no manifests")}, True),
        ([request("patch", kite())], {"output": [thrown()], "last_change": 1.2}, True),
        ([request("patch", kite())], {"output": [thrown()], "last_change": 2}, False),
        ([request("patch", kite()), request("create", config("1"), 422)], {}, True),
        ([request("create", config("1"), 201)], {"output": repeated("no database")}, False),
    ],
)
def test_an_operator_is_worth_exploring_if_it_creates_an_object_or_writes_without_failing(
    requests: list[Request], details: dict, is_broken: bool
) -> None:
    applied = step([kite()], requests=requests, **details)
    assert evaluator_of([transcript(ReferenceRun(0), applied)]).reference.is_broken == is_broken


RAISED = Line(1, "[ERROR] Handler 'create' failed with an exception and will try again in 60 seconds: 'size'")
GAVE_UP = Line(1, "[ERROR] Handler 'create' failed permanently: no size")


@pytest.mark.parametrize(
    ("sample", "output", "ignore", "finality"),
    [
        (RETRYING, [RAISED], [], [True]),
        (RETRYING, [RAISED], ["Log: *Handler 'create' failed with an exception and will try again in 60*"], [False]),
        (RETRYING, [], [], [False]),
        (RETRYING, [Line(1, "Handler 'event' failed with an exception and will ignore it: 'a'")], [], [False]),
        (RETRYING, [RAISED], ["Kite: unfinished"], []),
        (kite(), [RAISED], [], []),
        (RETRYING, [Line(15, RAISED.text.replace("60", "5"))], [], [False]),
        (RETRYING, [Line(1, RAISED.text.replace("60", "5"))], [], [True]),
        (kite(), [GAVE_UP], [], [True]),
        (kite(), [Line(1, "Handler 'create' failed with an exception and will stop now (it would")], [], [True]),
        (kite(), [Line(1, "Handler 'create' failed temporarily but will exceed 2 retries")], [], [True]),
        (make("Kite", metadata={"deletionTimestamp": "2027-01-15T08:00:00Z"}), [GAVE_UP], [], []),
    ],
)
def test_a_handler_that_has_failed_is_a_problem_at_once_and_one_that_waits_only_at_the_timeout(
    sample: dict, output: list[Line], ignore: list[str], finality: list[bool]
) -> None:
    applied = step([sample], output=output)
    found = soundness.problems_of(transcript(ReferenceRun(0), applied), applied, Ignore(ignore))
    assert [problem.is_final for problem in found] == finality


@pytest.mark.parametrize(("failures", "is_broken"), [(1, False), (2, True)])
def test_a_handler_may_fail_in_one_of_three_references(failures: int, is_broken: bool) -> None:
    steps = [step([RETRYING], output=[RAISED])] * failures + [step([kite()])] * (3 - failures)
    runs = [transcript(ReferenceRun(number), applied) for number, applied in enumerate(steps)]
    reference = evaluator_of(runs).reference
    assert (reference.is_broken, bool(reference.lone_problems)) == (is_broken, not is_broken)


@pytest.mark.parametrize(("value", "pattern"), [("wonder", "create_*' failed"), ("failed", "create_wonder' *")])
def test_a_handler_is_recognized_whatever_a_secret_has(value: str, pattern: str) -> None:
    line = Line(1, "Handler 'create_wonder' failed permanently: no")
    failed = step([kite()], output=[line._replace(quoted=Line(1, line.text.replace(value, "(hidden)")))])
    run = transcript(ReferenceRun(0), failed)
    (problem,) = soundness.problems_of(run, failed, Ignore([]))
    assert f"""--ignore "Log: *Handler '{pattern} permanently: no*".""" in problem.description


def test_a_pod_that_waits_for_a_claim_needs_no_nodes() -> None:
    message = "pod has unbound immediate PersistentVolumeClaims."
    waiting = pod(
        "Pending",
        conditions=[{"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": message}],
    )
    assert "Add its claim or the StorageClass" in problems([waiting])[0]
