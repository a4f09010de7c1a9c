"""A difference is blamed on the operator only if its controls hold."""

from __future__ import annotations

from typing import Any

import pytest

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.explore.traces.histories import Neighbor, ReferenceRun, Renaming
from crdkit.explore.traces.keys import key_of
from crdkit.explore.traces.trace import Message, Phase, StepTrace, Trace
from crdkit.explore.verdicts.differences import Rule
from crdkit.explore.verdicts.harms import Harm
from crdkit.explore.verdicts.verdict import Verdict
from tests.support.explore.builders import (
    RETRYING,
    Objects,
    claim,
    config,
    edit,
    edit_verdict,
    evaluator,
    evaluator_of,
    kite,
    make,
    pod,
    repeated,
    request,
    step,
    thrown,
    timeout_reference,
    trace,
)

OBJECTS = [kite(), config("1")]
CHILDREN = [config("1"), make("Service"), make("ServiceAccount")]


def created(children: Objects, phase: Phase = Phase.SCENARIO) -> StepTrace:
    return step([kite(), *children], phase, requests=[request("create", child, 201) for child in children])


def leftover(undone: Objects = OBJECTS, **fresh_details: Any) -> Verdict:
    """Evaluate an edit after which a ConfigMap stays that the fresh create lacks."""
    source = evaluator(OBJECTS)
    source.add(timeout_reference(OBJECTS, output=repeated("usual")))
    return source.evaluate(edit(OBJECTS, step([kite()], **fresh_details), OBJECTS, undone))


@pytest.mark.parametrize(
    ("details", "reason"),
    [
        ({"requests": [request("create", config("1"), 422)]}, 'the server rejects "create configmaps default/a": no'),
        ({"requests": []}, "most children are missing"),
        ({"output": repeated("the size is invalid")}, "the operator keeps logging 5 ERROR the size is invalid"),
        ({"output": [thrown()]}, "the operator throws KeyError in create (main.py:7): 'size'"),
        ({"messages": [Message(1, key_of(kite()), "bad", is_event=True)]}, 'an Event says "bad"'),
    ],
)
def test_an_unsound_fresh_create_is_no_standard(details: dict, reason: str) -> None:
    verdict = leftover(**details)
    assert verdict.failure is None
    assert verdict.inconclusive_step.inconclusive.endswith(reason)


@pytest.mark.parametrize("output", [repeated("cannot report metrics", 1), repeated("usual")])
def test_a_passing_or_usual_error_leaves_a_fresh_create_sound(output: list) -> None:
    assert leftover(output=output).failure is not None


def test_a_repeated_error_is_no_evidence_without_a_reference_of_equal_length() -> None:
    assert edit_verdict(OBJECTS, step([kite()], output=repeated("anything")), OBJECTS).failure is not None


@pytest.mark.parametrize(("count", "has_failed"), [(1, False), (2, True)])
def test_a_fresh_create_must_have_most_of_the_children(count: int, has_failed: bool) -> None:
    source = evaluator_of([trace(ReferenceRun(0), created(CHILDREN))])
    objects = [kite(), *CHILDREN]
    assert (source.evaluate(edit(objects, created(CHILDREN[:count]), objects)).failure is not None) == has_failed


def test_an_operator_must_recover_from_an_edit_that_it_cannot_create() -> None:
    assert leftover([kite()], requests=[]).failure.differences[0].place == (Rule.MISSING, key_of(config("")), ())


def test_an_ignored_edit_is_an_error_once_another_has_taken_effect() -> None:
    source = evaluator(OBJECTS)
    ignored = edit(OBJECTS, [kite(), config("2")], OBJECTS)
    source.exploration.plan = [ignored.history]
    source.add(ignored)
    failed = [kite(), config("FAILED")]
    source.add(edit(OBJECTS, step(failed, output=[thrown()]), failed, field="spec.invalid"))
    source.add(edit(OBJECTS, [*OBJECTS, make("Service")], [*OBJECTS, make("Service")], field="spec.exposed"))
    assert source.verdicts(ignored.history.id)[0].failure.severity == "warning"
    assert source.lacking_controls() == {"edits:Kite.example.com"}
    source.add(edit(OBJECTS, [kite(), config("3")], [kite(), config("3")], field="spec.color"))
    assert source.verdicts(ignored.history.id)[0].failure.evidence.harm is Harm.LOST_EDIT
    assert source.lacking_controls() == set()


@pytest.mark.parametrize(("children", "has_failed"), [([], False), ([make("ConfigMap", "b")], True)])
def test_a_name_is_blamed_only_if_a_plain_one_works(children: Objects, has_failed: bool) -> None:
    def renamed(name: str, objects: Objects) -> Trace:
        history = Renaming(f"names:{name}", 1, key_of(kite()), name, "", [])
        return trace(history, step([make("Kite", name), *objects], Phase.EXTERNAL_CHANGE))

    source = evaluator(OBJECTS)
    source.add(renamed("b", children))
    verdict = source.evaluate(renamed("a.b", []))
    assert (verdict.failure is not None, verdict.lacks_control) == (has_failed, not has_failed)


@pytest.mark.parametrize(
    ("alone", "spec", "severity"), [(CHILDREN, {}, "error"), (CHILDREN, {"app": "a"}, "warning"), ([], {}, None)]
)
def test_a_neighbor_must_work_alone_and_ask_for_other_objects(alone: Objects, spec: dict, severity: str | None) -> None:
    source = evaluator_of([trace(ReferenceRun(0), created(CHILDREN))])
    history = Neighbor(1, "name", [[make("Kite", "a2", spec=spec)]])
    failure = source.evaluate(
        trace(history, created(alone, Phase.PREPARATION), step([RETRYING], Phase.EXTERNAL_CHANGE))
    ).failure
    assert (failure and failure.severity) == severity


@pytest.mark.parametrize(
    ("size", "message", "has_failed"),
    [
        ("1Gi", "field can not be less than status.capacity", False),
        ("3Gi", "the storageclass that provisions the pvc must support resize", False),
        ("3Gi", "spec is immutable after creation", True),
    ],
)
def test_a_size_that_the_cluster_cannot_give_a_claim_is_no_finding(size: str, message: str, has_failed: bool) -> None:
    before = [claim("2Gi"), config("1")]
    rejected = request("patch", claim(size), 422)._replace(message=message)
    assert (
        edit_verdict(before, [claim(size), config("2")], before, requests=[rejected]).failure is not None
    ) == has_failed


def workload(image: str, strategy: str = "RollingUpdate") -> JsonObject:
    spec = {"template": {"image": image}, "updateStrategy": {"type": strategy}, "replicas": 1}
    return make("StatefulSet", spec=spec, status={"replicas": 1, "updateRevision": image})


READY_POD = pod("Running", conditions=[{"type": "Ready", "status": "True"}])
RUNNING = [workload("1"), READY_POD]


@pytest.mark.parametrize("phase", ["Pending", "Running"])
def test_an_unready_pod_explains_only_what_comes_after_it(phase: str) -> None:
    stuck = [workload("2"), pod(phase)]
    verdict = edit_verdict([*RUNNING, config("1")], [*stuck, config("2")], [*stuck, config("1")])
    assert verdict.failure is None
    assert verdict.inconclusive_step.inconclusive.startswith("the edit keeps pods from becoming ready")
    assert edit_verdict(RUNNING, stuck, RUNNING).failure is not None
    assert edit_verdict(RUNNING, stuck, stuck, stuck).failure is not None


@pytest.mark.parametrize(("strategy", "has_failed"), [("RollingUpdate", False), ("OnDelete", True)])
def test_only_a_rolling_update_may_be_stuck_on_an_old_pod(strategy: str, has_failed: bool) -> None:
    ready = workload("1", strategy)
    ready["status"]["readyReplicas"] = 1
    pending = [workload("2", strategy), pod("Pending")]
    verdict = edit_verdict([ready, READY_POD], pending, pending, [workload("1", strategy), pod("Pending")])
    assert (verdict.failure is not None) == has_failed
