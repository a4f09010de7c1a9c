"""The rules of the external changes, for the cases that the Lamp operator does not produce."""

from dataclasses import replace
from typing import Any

import pytest

from crdkit.explore.transcripts.histories import LateDependency, Neighbor, Renaming
from crdkit.explore.transcripts.keys import key_of
from crdkit.explore.transcripts.transcript import Failure, Phase
from crdkit.explore.verdicts.verdict import Verdict
from tests.support.explore.builders import (
    Objects,
    config,
    edit,
    errors,
    evaluator,
    kite,
    make,
    owned,
    remaining,
    request,
    secret,
    step,
    transcript,
)

ERROR = "metadata.name: must not contain dots"
REJECTED = request("create", make("Service", "a.b"), 422)._replace(message=ERROR)
RENAMED = make("Kite", "a.b")


def renamed(objects: Objects, description: str = "a dot", **details: Any) -> Verdict:
    """Evaluate a run with another name. The reference has a Service."""
    history = Renaming("names:Kite/a:dot", 1, key_of(kite()), "a.b", description, [])
    return evaluator([kite(), make("Service")]).evaluate(
        transcript(history, step(objects, Phase.EXTERNAL_CHANGE, **details))
    )


@pytest.mark.parametrize(("description", "expected"), [("", ["rejected-write"]), ("a dot", [])])
def test_a_rejected_write_is_an_error_only_under_a_plain_name(description: str, expected: list[str]) -> None:
    verdict = renamed([RENAMED], description, requests=[REJECTED])
    assert (ERROR in remaining(verdict)[0], errors(verdict)) == (True, expected)


def test_a_child_that_is_missing_without_a_rejection_is_a_warning() -> None:
    verdict = renamed([RENAMED])
    assert (remaining(verdict), errors(verdict)) == (["Service default/a: has no counterpart in this run"], [])


def test_an_operator_may_shorten_a_name_after_a_rejection() -> None:
    assert remaining(renamed([RENAMED, make("Service", "a-b")], requests=[REJECTED])) == []


def test_a_rejected_name_passes() -> None:
    verdict = renamed([], failure=Failure("denied", 422))
    assert (verdict.observations, verdict.incomplete) == ([], "")


def test_a_rejection_of_the_spec_says_nothing_about_the_name() -> None:
    message = 'Kite.example.com "b" is invalid: spec.engine: Unsupported value'
    verdict = renamed([], failure=Failure(message, 422))
    assert (verdict.observations, verdict.incomplete) == ([], f"external change failed: {message}")


def with_neighbor(*values: str, has_acted: bool = True) -> Verdict:
    """Evaluate a run in which a ConfigMap, which is ``a=1`` in the reference, has some values step by step."""
    other = make("Kite", "a2")
    requests = [request("create", other, 201)] if has_acted else []
    steps = [step([kite(), other, config(value)], Phase.EXTERNAL_CHANGE) for value in values]
    history = Neighbor(1, "name", [[other]])
    evaluated = transcript(history, step([other], Phase.PREPARATION, requests=requests), *steps)
    return evaluator([kite(), config("a=1")]).evaluate(evaluated)


@pytest.mark.parametrize(
    ("values", "differs"),
    [
        (["a=1", "a=1 a2=1"], False),
        (["a=2", "a=2"], False),
        (["a2=1"], True),
        (["a=1", "a=2"], True),
    ],
)
def test_a_neighbor_may_add_to_a_shared_object_and_come_first(values: list[str], differs: bool) -> None:
    assert bool(with_neighbor(*values).observations) == differs


@pytest.mark.parametrize(("owner", "differs"), [("a2", False), ("a", True)])
def test_only_the_neighbors_own_object_may_be_replaced_after_it_is_gone(owner: str, differs: bool) -> None:
    other = make("Kite", "a2")
    first, second = (make("ConfigMap", "shared", {"uid": uid}) for uid in ("old", "new"))
    steps = [
        step([other], Phase.PREPARATION, requests=[request("create", other, 201)]),
        step([kite(), other, owned(first, make("Kite", owner))], Phase.EXTERNAL_CHANGE),
        step([kite(), owned(second, kite())], Phase.EXTERNAL_CHANGE, deleted=[first]),
    ]
    verdict = evaluator([kite(), owned(first, kite())]).evaluate(transcript(Neighbor(1, "name", [[other]]), *steps))
    assert ("ConfigMap default/shared: was deleted and created again" in remaining(verdict)) == differs


def beside(alone: Objects, *later: Objects, reference: Objects, **details: Any) -> Verdict:
    """Evaluate a run in which the neighbor ``a2`` has some objects ``alone``, and the ``later`` steps follow."""
    other = make("Kite", "a2")
    first = step([other, *alone], Phase.PREPARATION, requests=[request("create", other, 201)])
    steps = [step([kite(), other, *objects], Phase.EXTERNAL_CHANGE, **details) for objects in later]
    return evaluator([kite(), *reference]).evaluate(transcript(Neighbor(1, "name", [[other]]), first, *steps))


@pytest.mark.parametrize(("namespaces", "differs"), [(["other", "default"], False), (["other", "other"], True)])
def test_a_neighbor_may_add_an_item_with_the_same_name(namespaces: list[str], differs: bool) -> None:
    def binding(*namespaces: str) -> Objects:
        return [make("Service", "shared", subjects=[{"name": "a", "namespace": name} for name in namespaces])]

    verdict = beside([], binding("default"), binding(*namespaces), reference=binding("default"))
    assert bool(verdict.observations) == differs


@pytest.mark.parametrize(("address", "differs"), [("a2:80", False), ("a:80 a2:80", False), ("a:80", True)])
def test_the_objects_of_a_neighbor_must_not_refer_to_the_sample_instead(address: str, differs: bool) -> None:
    def worker(value: str) -> Objects:
        return [make("ConfigMap", "a2-worker", data={"server": value})]

    verdict = beside(worker("a2:80"), [], worker(address), reference=[])
    detail = 'ConfigMap default/a2-worker: data.server: "a:80", but "a2:80" in a fresh install'
    assert remaining(verdict) == ([detail] if differs else [])


@pytest.mark.parametrize("has_acted", [True, False])
def test_a_random_checksum_hides_whether_an_edit_of_a_dependency_is_ignored(has_acted: bool) -> None:
    def objects(checksum: str) -> Objects:
        return [kite(), make("Service", spec={"template": {"metadata": {"annotations": {"checksum": checksum}}}})]

    requests = [request("update", make("Service"))] if has_acted else []
    edited = edit(objects("x"), objects("y"), objects("x"), requests=requests)
    edited.history = replace(edited.history, sample=key_of(secret()))
    verdict = evaluator(objects("v"), objects("w")).evaluate(edited)
    assert (verdict.observations, "checksum of Service default/a is random" in verdict.incomplete) == (
        [],
        not has_acted,
    )


def test_a_neighbor_that_the_operator_ignores_proves_nothing() -> None:
    assert with_neighbor("a=1", has_acted=False).incomplete == (
        "the operator has created nothing for the copy of the samples"
    )


def test_a_complaint_about_a_dependency_must_go_away_when_it_arrives() -> None:
    waiting = kite(problem="no Secret")
    history = LateDependency(1, key_of(secret()), secret())
    steps = step([waiting], Phase.PREPARATION), step([waiting, secret()], Phase.EXTERNAL_CHANGE)
    verdict = evaluator([kite(), secret()]).evaluate(transcript(history, *steps))
    assert remaining(verdict) == [
        'Kite.example.com default/a: status.problem: "no Secret", but unset in a fresh install'
    ]
