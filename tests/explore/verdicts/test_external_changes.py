"""The rules of the external changes, for the evidence that the Lamp operator does not produce."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest

from crdkit.explore.traces.histories import Injection, LateDependency, Neighbor, ReferenceRun, Renaming
from crdkit.explore.traces.keys import key_of
from crdkit.explore.traces.trace import Failure, Line, Message, Phase
from crdkit.explore.verdicts.verdict import Verdict
from tests.support.explore.builders import (
    Objects,
    config,
    edit,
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
    plain = Renaming("names:Kite/a:plain", 1, key_of(kite()), "b", "only letters", [])
    source.add(trace(plain, step([make("Kite", "b"), make("Service", "b")], Phase.EXTERNAL_CHANGE)))
    history = Renaming("names:Kite/a:dot", 1, key_of(kite()), "a.b", "a dot", [])
    return source.evaluate(trace(history, step(objects, Phase.EXTERNAL_CHANGE, **details)))


@pytest.mark.parametrize(
    ("text", "place", "requests", "is_declined"),
    [
        ("the name is invalid", "status", [], True),
        ("the name is invalid", "event", [], True),
        ("the name is invalid", "an earlier status", [], False),
        ("waiting for default/a.b to start", "status", [], False),
        (f"cannot create it: {ERROR}", "status", [REJECTED] * 2, True),
        ("the name is not allowed", "event", [REJECTED], False),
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


@pytest.mark.parametrize(("attempts", "is_declined"), [(1, True), (2, False)])
def test_the_whole_timeout_shows_that_a_rejected_write_is_not_retried(attempts: int, is_declined: bool) -> None:
    message = Message(1, key_of(RENAMED), "the name is not allowed", is_event=True)
    verdict = renamed([RENAMED], messages=[message], requests=[REJECTED] * attempts, timed_out=True)
    assert (verdict.failure is None) == is_declined


def test_a_permanent_error_also_shows_that_a_rejected_write_is_not_retried() -> None:
    message = Message(1, key_of(RENAMED), "the name is not allowed", is_event=True)
    output = [Line(1, "ERROR Handler 'a' failed permanently: the name is not allowed")]
    assert renamed([RENAMED], messages=[message], requests=[REJECTED], output=output).failure is None


def test_the_event_for_an_exception_that_kopf_retries_declines_nothing() -> None:
    sample = make("Kite", "a.b", {"annotations": {"kopf/create": '{"success":false,"failure":false}'}})
    message = Message(1, key_of(sample), f"Handler failed: {ERROR}", is_event=True)
    assert renamed([sample], messages=[message], requests=[REJECTED]).failure.severity == "error"


def test_a_child_that_is_missing_without_a_rejection_is_a_warning() -> None:
    assert renamed([RENAMED]).failure.severity == "warning"


def test_an_operator_may_shorten_a_name_after_a_rejection() -> None:
    assert renamed([RENAMED, make("Service", "a-b")], requests=[REJECTED]).failure is None


def test_a_rejected_name_passes() -> None:
    verdict = renamed([], failure=Failure("denied", 422))
    assert (verdict.failure, verdict.inconclusive_step, verdict.incomplete) == (None, None, "")


def test_a_rejection_of_the_spec_says_nothing_about_the_name() -> None:
    verdict = renamed([], failure=Failure('Kite.example.com "b" is invalid: spec.engine: Unsupported value', 422))
    assert (verdict.failure, verdict.inconclusive_step is not None) == (None, True)


def with_neighbor(*values: str, has_acted: bool = True) -> Verdict:
    """Evaluate a run in which a ConfigMap, which is ``a=1`` in the reference, has some values step by step."""
    other = make("Kite", "a2")
    requests = [request("create", other, 201)] if has_acted else []
    steps = [step([kite(), other, config(value)], Phase.EXTERNAL_CHANGE) for value in values]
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
        step([other], Phase.PREPARATION, requests=[request("create", other, 201)]),
        step([kite(), other, owned(first, make("Kite", owner))], Phase.EXTERNAL_CHANGE, messages=[complaint]),
        step([kite(), owned(second, kite())], Phase.EXTERNAL_CHANGE, deleted=[first]),
    ]
    verdict = evaluator([kite(), owned(first, kite())]).evaluate(trace(Neighbor(1, "name", [[other]]), *steps))
    assert (verdict.failure is not None) == has_failed


def beside(alone: Objects, *later: Objects, reference: Objects, **details: Any) -> Verdict:
    """Evaluate a run in which the neighbor ``a2`` has some objects ``alone``, and the ``later`` steps follow."""
    other = make("Kite", "a2")
    first = step([other, *alone], Phase.PREPARATION, requests=[request("create", other, 201)])
    steps = [step([kite(), other, *objects], Phase.EXTERNAL_CHANGE, **details) for objects in later]
    return evaluator([kite(), *reference]).evaluate(trace(Neighbor(1, "name", [[other]]), first, *steps))


@pytest.mark.parametrize(("namespaces", "has_failed"), [(["other", "default"], False), (["other", "other"], True)])
def test_a_neighbor_may_add_an_item_with_the_same_name(namespaces: list[str], has_failed: bool) -> None:
    def binding(*namespaces: str) -> Objects:
        return [make("Service", "shared", subjects=[{"name": "a", "namespace": name} for name in namespaces])]

    verdict = beside([], binding("default"), binding(*namespaces), reference=binding("default"))
    assert (verdict.failure is not None) == has_failed


@pytest.mark.parametrize(("address", "has_failed"), [("a2:80", False), ("a:80 a2:80", False), ("a:80", True)])
def test_the_objects_of_a_neighbor_must_not_refer_to_the_sample_instead(address: str, has_failed: bool) -> None:
    def worker(value: str) -> Objects:
        return [make("ConfigMap", "a2-worker", data={"server": value})]

    verdict = beside(worker("a2:80"), [], worker(address), reference=[])
    titles = [str(own.title) for own in verdict.steps if own.has_failed]
    assert titles == (["The objects of a second custom resource refer to the first"] if has_failed else [])


def test_an_error_that_is_copied_to_the_status_and_retried_makes_a_neighbor_a_warning() -> None:
    text = "ConfigMap a is already owned by another controller"
    details = {"reference": [config("1")], "messages": [Message(1, key_of(kite()), text, is_event=True)]}
    assert beside([], [], **details).failure is None
    output = [Line(second, f"ERROR {text}") for second in range(3)]
    assert beside([], [], output=output, **details).failure.severity == "warning"


def injected(ready: str, **details: Any) -> list[str]:
    """Return the differences with an injected container, for a Kite that is ready in the reference."""
    before, after = (kite(conditions=[{"type": "Ready", "status": status}]) for status in ("True", ready))
    history = Injection(1, frozenset())
    return remaining(evaluator([before]).evaluate(trace(history, step([after], Phase.EXTERNAL_CHANGE, **details))))


def test_an_operator_must_come_to_rest_and_be_ready_with_an_injected_container() -> None:
    updates = [request("update", config("1"), seconds=second) for second in range(20)]
    assert injected("True", requests=updates) == []
    assert injected("True", requests=updates, is_idle=False) == [
        'ConfigMap default/a: the operator never stops sending "update configmaps default/a"'
    ]
    assert injected("False") == [
        'Kite.example.com default/a: status.conditions[Ready].status: "False", expected "True"'
    ]


@pytest.mark.parametrize("has_acted", [True, False])
def test_a_random_checksum_hides_whether_an_edit_of_a_dependency_is_ignored(has_acted: bool) -> None:
    def objects(checksum: str) -> Objects:
        return [kite(), make("Service", spec={"template": {"metadata": {"annotations": {"checksum": checksum}}}})]

    requests = [request("update", make("Service"))] if has_acted else []
    edited = edit(objects("x"), objects("y"), objects("x"), requests=requests)
    edited.history = replace(edited.history, sample=key_of(secret()))
    verdict = evaluator(objects("v"), objects("w")).evaluate(edited)
    assert (verdict.failure, "checksum of Service default/a is random" in verdict.incomplete) == (None, not has_acted)


def test_a_neighbor_that_the_operator_ignores_proves_nothing() -> None:
    assert with_neighbor("a=1", has_acted=False).incomplete == (
        "the operator has created nothing for the copy of the samples"
    )


def test_a_complaint_about_a_dependency_must_go_away_when_it_arrives() -> None:
    waiting = kite(problem="no Secret")
    history = LateDependency(1, key_of(secret()), secret())
    steps = step([waiting], Phase.PREPARATION), step([waiting, secret()], Phase.EXTERNAL_CHANGE)
    verdict = evaluator([kite(), secret()]).evaluate(trace(history, *steps))
    assert remaining(verdict) == ['Kite.example.com default/a: status.problem: "no Secret", expected unset']
