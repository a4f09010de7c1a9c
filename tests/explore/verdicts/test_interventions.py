"""The rules of the interventions, for the evidence that the Lamp operator does not produce."""

from __future__ import annotations

from typing import Any

import pytest

from crdkit.explore.traces.histories import LateDependency, Neighbor, ReferenceRun, Renaming
from crdkit.explore.traces.keys import key_of
from crdkit.explore.traces.trace import Failure, Message, Phase
from crdkit.explore.verdicts.verdict import Verdict
from tests.explore.verdicts.builders import (
    Objects,
    config,
    evaluator,
    evaluator_of,
    kite,
    make,
    owned,
    remaining,
    request,
    secret,
    step,
    trace,
)

ERROR = "metadata.name: must not contain dots"
REJECTED = request("create", make("Service", "a.b"), 422)._replace(message=ERROR)
RENAMED = make("Kite", "a.b")


def renamed(objects: Objects, **details: Any) -> Verdict:
    """Evaluate a run with another name. The reference has a Service, and says that it is waiting for it."""
    waiting = Message(1, key_of(kite()), "waiting for default/a to start")
    source = evaluator_of([trace(ReferenceRun(0), step([kite(), make("Service")], messages=[waiting]))])
    history = Renaming("names:Kite/a:dot", 1, key_of(kite()), "a.b", "a dot", [])
    return source.evaluate(trace(history, step(objects, Phase.INTERVENTION, **details)))


@pytest.mark.parametrize(
    ("text", "place", "requests", "is_declined"),
    [
        ("the name is invalid", "status", [], True),
        ("the name is invalid", "event", [], True),
        ("the name is invalid", "an earlier status", [], False),
        ("waiting for default/a.b to start", "status", [], False),
        (f"cannot create it: {ERROR}", "status", [REJECTED] * 2, True),
        ("the name is not allowed", "event", [REJECTED], True),
        ("the object has been modified; try again", "event", [], False),
        ("the Service is not ready", "status", [REJECTED] * 2, False),
        ("Error", "status", [], True),
        ("Pending", "status", [request("create", config("1"), 201)], False),
    ],
)
def test_an_operator_can_decline_a_name(text: str, place: str, requests: list, is_declined: bool) -> None:
    sample = RENAMED | {"status": {"message": text if place == "status" else ""}}
    message = Message(1, key_of(sample), text, is_event=place == "event")
    assert (renamed([sample], messages=[message], requests=requests).failure is None) == is_declined


def test_the_event_for_an_exception_that_kopf_retries_declines_nothing() -> None:
    sample = make("Kite", "a.b", {"annotations": {"kopf/create": '{"success":false,"failure":false}'}})
    message = Message(1, key_of(sample), f"Handler failed: {ERROR}", is_event=True)
    assert renamed([sample], messages=[message], requests=[REJECTED]).failure.severity == "bug"


def test_a_child_that_is_missing_without_a_rejection_is_a_warning() -> None:
    assert renamed([RENAMED]).failure.severity == "warning"


def test_an_operator_may_shorten_a_name_after_a_rejection() -> None:
    assert renamed([RENAMED, make("Service", "a-b")], requests=[REJECTED]).failure is None


def test_a_rejected_name_passes() -> None:
    verdict = renamed([], failure=Failure("denied", 422))
    assert (verdict.failure, verdict.doubt, verdict.incomplete) == (None, None, "")


def test_a_rejection_of_the_spec_says_nothing_about_the_name() -> None:
    verdict = renamed([], failure=Failure('Kite.example.com "b" is invalid: spec.engine: Unsupported value', 422))
    assert (verdict.failure, verdict.doubt is not None) == (None, True)


def with_neighbor(*values: str, has_acted: bool = True) -> Verdict:
    """Evaluate a run in which a ConfigMap, which is ``a=1`` in the reference, has some values step by step."""
    other = make("Kite", "a2")
    requests = [request("create", make("Service", "a2"), 201)] if has_acted else []
    steps = [step([kite(), other, config(value)], Phase.INTERVENTION) for value in values]
    history = Neighbor(1, "name", [[other]])
    evaluated = trace(history, step([other], Phase.PREPARATION, requests=requests), *steps)
    return evaluator([kite(), config("a=1")]).evaluate(evaluated)


@pytest.mark.parametrize(
    ("values", "has_failed"),
    [
        (["a=1", "a=1 a2=1"], False),
        (["a=2", "a=2"], False),
        (["a2=1"], True),
        (["a=1", "a=2"], True),
    ],
)
def test_a_neighbor_may_add_to_a_shared_object_and_come_first(values: list[str], has_failed: bool) -> None:
    assert (with_neighbor(*values).failure is not None) == has_failed


@pytest.mark.parametrize(("owner", "has_failed"), [("a2", False), ("a", True)])
def test_only_the_neighbors_own_object_may_be_replaced_after_it_is_gone(owner: str, has_failed: bool) -> None:
    other = make("Kite", "a2")
    first, second = (make("ConfigMap", "shared", {"uid": uid}) for uid in ("old", "new"))
    complaint = Message(1, key_of(kite()), "only one Kite is allowed", is_event=True)
    steps = [
        step([other], Phase.PREPARATION, requests=[request("create", first, 201)]),
        step([kite(), other, owned(first, make("Kite", owner))], Phase.INTERVENTION, messages=[complaint]),
        step([kite(), owned(second, kite())], Phase.INTERVENTION, deleted=[first]),
    ]
    verdict = evaluator([kite(), owned(first, kite())]).evaluate(trace(Neighbor(1, "name", [[other]]), *steps))
    assert (verdict.failure is not None) == has_failed


def test_a_neighbor_that_the_operator_ignores_proves_nothing() -> None:
    assert with_neighbor("a=1", has_acted=False).incomplete == (
        "the operator has created nothing for the copy of the samples"
    )


def test_a_complaint_about_a_dependency_must_go_away_when_it_arrives() -> None:
    waiting = kite(problem="no Secret")
    history = LateDependency(1, key_of(secret()), secret())
    steps = step([waiting], Phase.PREPARATION), step([waiting, secret()], Phase.INTERVENTION)
    verdict = evaluator([kite(), secret()]).evaluate(trace(history, *steps))
    assert remaining(verdict) == ['Kite.example.com default/a: status.problem: "no Secret", expected unset']
