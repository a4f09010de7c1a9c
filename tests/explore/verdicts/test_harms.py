"""A failure is an error only with evidence of harm."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest

from crdkit.explore.traces.histories import CascadingDeletion, LateDependency, Upgrade
from crdkit.explore.traces.keys import key_of
from crdkit.explore.traces.trace import Failure, Line, Message, Phase
from crdkit.explore.verdicts.harms import Harm
from crdkit.explore.verdicts.verdict import StepVerdict
from tests.support import ROOT
from tests.support.explore.builders import (
    claim,
    config,
    edit,
    edit_verdict,
    evaluator,
    fault,
    kite,
    make,
    owned,
    request,
    secret,
    step,
    thrown,
    trace,
)

OLD = [kite(), config("1")]
NEW = [kite(), config("2")]


def failure_of_edit(before: list, *arguments: Any, **details: Any) -> StepVerdict:
    """Return the failure of an edit, for an operator that carries out another edit."""
    source = evaluator(before)
    source.add(edit(OLD, NEW, NEW, field="spec.color"))
    return source.evaluate(edit(before, *arguments, **details)).failure


@pytest.mark.parametrize(
    ("fresh", "after", "undone", "details", "harm"),
    [
        ({}, {"note": "cannot shrink"}, {}, {}, None),
        ({}, {}, {}, {"messages": [Message(1, key_of(kite()), "cannot shrink", is_event=True)]}, None),
        ({"level": "error"}, {"level": "error"}, {}, {}, Harm.LOST_EDIT),
        ({}, {"base": '{"size": 2}'}, {}, {}, Harm.LOST_EDIT),
        ({}, {}, {}, {"output": [Line(1, "ERROR Handler 'a' failed permanently: immutable")]}, None),
        ({}, {}, {}, {"output": [Line(1, "ERROR 'a' failed permanently: Connection refused")]}, Harm.LOST_EDIT),
        ({}, {}, {}, {"output": [Line(1, "Handler 'a' failed permanently: immutable")]}, None),
        ({}, {"last": "update"}, {"last": "update"}, {}, Harm.LOST_EDIT),
        ({}, {"note": "updated to generation 2"}, {"note": "updated to generation 3"}, {}, Harm.LOST_EDIT),
        ({}, {"note": "cannot shrink"}, {"note": "updated"}, {}, None),
        ({}, {"note": "failed"}, {}, {"requests": [request("update", config("2"), 422)]}, Harm.REJECTED_WRITE),
        ({}, {"note": "failed"}, {}, {"output": [thrown()]}, Harm.EXCEPTION),
    ],
)
def test_an_operator_may_decline_an_edit(
    fresh: dict, after: dict, undone: dict, details: dict, harm: Harm | None
) -> None:
    states = [[kite(**status), config(value)] for status, value in ((fresh, "2"), (after, "1"), (undone, "1"))]
    assert failure_of_edit(OLD, *states, **details).evidence.harm is harm


@pytest.mark.parametrize(("note", "harm"), [("the kite is updated", Harm.LOST_EDIT), ("a kite cannot shrink", None)])
def test_a_text_that_also_follows_the_edit_does_not_decline_its_undoing(note: str, harm: Harm | None) -> None:
    edited = [kite(note="the kite is updated"), config("2")]
    assert failure_of_edit(OLD, edited, edited, [kite(note=note), config("2")]).evidence.harm is harm


def test_a_text_that_only_quotes_the_edited_value_does_not_decline_it() -> None:
    def colored(color: str, **status: str) -> dict:
        return kite(**status) | {"spec": {"color": color}}

    fresh = [colored("blue"), config("2")]
    after = [colored("blue", note="updated to blue"), config("1")]
    undone = [colored("red", note="updated to red"), config("1")]
    assert failure_of_edit([colored("red"), config("1")], fresh, after, undone).evidence.harm is Harm.LOST_EDIT


def test_an_update_handler_that_always_throws_is_no_design_choice() -> None:
    evidence = edit_verdict(OLD, NEW, OLD, output=[thrown()]).failure.evidence
    assert str(evidence) == "Evidence: A handler fails, and does not recover (KeyError in create (main.py:7): 'size')."


@pytest.mark.parametrize(
    ("spec", "severity"), [(claim("2Gi")["spec"], "error"), ({"storageClassName": "a"}, "warning")]
)
def test_of_a_claim_only_the_size_must_follow_an_edit(spec: dict, severity: str) -> None:
    after = make("PersistentVolumeClaim", metadata={"labels": {"a": "b"}}, spec=claim("1Gi")["spec"])
    assert edit_verdict([claim("1Gi")], [after | {"spec": after["spec"] | spec}], [after]).failure.severity == severity


@pytest.mark.parametrize(("kind", "severity"), [("Service", "error"), ("Namespace", "warning")])
def test_an_object_with_data_need_not_be_replaced(kind: str, severity: str) -> None:
    before = [kite(), make(kind)]
    assert failure_of_edit(before, [kite(), make(kind, "b")], before).severity == severity


def test_a_kind_of_child_that_no_edit_changes_is_a_convention() -> None:
    assert failure_of_edit([secret(size="1")], [secret(size="2")], [secret(size="1")]).is_convention


def test_a_warning_does_not_hide_an_error_in_a_later_step() -> None:
    evaluated = edit(OLD, NEW, OLD)
    evaluated.steps[-1].output = [Line(1, "panic: nil map")]
    assert evaluator(OLD).evaluate(evaluated).failure.evidence.harm is Harm.CRASH


@pytest.mark.parametrize(("objects", "is_error"), [(NEW, False), ([kite()], True)])
def test_after_an_upgrade_or_a_late_dependency_only_a_missing_child_is_an_error(objects: list, is_error: bool) -> None:
    upgrade = trace(Upgrade(1), step(OLD, Phase.PREVIOUS_RELEASE), step(objects, Phase.UPGRADE))
    late = trace(LateDependency(1, key_of(secret()), secret()), step(objects, Phase.EXTERNAL_CHANGE))
    harms = [evaluator(OLD).evaluate(evaluated).failure.evidence.harm for evaluated in (upgrade, late)]
    assert harms == ([Harm.OUTAGE, Harm.ORDER] if is_error else [None, None])


@pytest.mark.parametrize(("verb", "severity"), [("update", "error"), ("delete", "warning")])
def test_an_orphan_may_only_be_deleted_on_purpose(verb: str, severity: str) -> None:
    objects = [kite(), owned(config("1"), kite())]
    deletion = step([], Phase.EXTERNAL_CHANGE, requests=[request(verb, config("1"))])
    evaluated = trace(CascadingDeletion(1, frozenset([key_of(kite())])), step(objects), deletion)
    assert evaluator(objects).evaluate(evaluated).failure.severity == severity


def test_writes_that_are_rejected_for_different_fields_have_different_causes() -> None:
    def roots(error: str) -> frozenset[object]:
        rejected = request("update", config("2"), 422)._replace(message=f'ConfigMap "a" is invalid: {error}')
        return failure_of_edit(OLD, NEW, OLD, requests=[rejected]).roots

    assert roots('spec.selector: Invalid value: "a"') == roots('spec.selector: Invalid value: "b"')
    assert roots("spec.selector: Forbidden").isdisjoint(roots("spec.strategy: Forbidden"))


def test_an_ignored_removal_has_another_cause_than_an_ignored_value() -> None:
    empty = [kite(), make("ConfigMap")]
    assert failure_of_edit(empty, OLD, OLD, OLD).roots.isdisjoint(failure_of_edit(OLD, NEW, OLD).roots)


def test_swallowed_errors_have_one_cause_and_giving_up_has_another() -> None:
    def roots(failed: dict, *objects: dict) -> frozenset[object]:
        requests = [request("patch", failed, 500)._replace(fault="error")]
        source = evaluator([kite(phase="Ready"), config("1"), secret()])
        return source.evaluate(fault(objects, "error", requests=requests)).failure.roots

    swallowed = roots(secret(), kite(phase="Ready"), config("1"))
    assert not swallowed.isdisjoint(roots(config("1"), kite(phase="Ready"), secret()))
    assert swallowed.isdisjoint(roots(kite(), kite(phase="Failed")))


@pytest.mark.parametrize(("after", "severity"), [("size=1 id=b", "error"), ("size=1 id=d", "warning")])
def test_a_varying_value_is_evidence_only_if_it_has_not_changed(after: str, severity: str) -> None:
    before = [kite(), config("size=1 id=b"), make("ConfigMap", "b")]
    source = evaluator([kite(), config("size=1 id=a"), make("ConfigMap", "b")], before)
    edited = edit(
        before,
        *([kite(), config(value), make("ConfigMap", "b", data={"size": "2"})] for value in ("size=2 id=c", after)),
    )
    source.add(edited)
    assert source.evaluate(edited).failure.severity == severity


def test_another_revision_is_no_harm() -> None:
    first, superseded = (
        make("ConfigMap", "v1", {"labels": {"status": status}}) for status in ("deployed", "superseded")
    )
    revisions = [superseded, make("ConfigMap", "v2")]
    assert failure_of_edit([first], [first], revisions, revisions).severity == "warning"
    assert evaluator([first]).evaluate(fault(revisions)).failure.severity == "warning"
    assert evaluator([first]).evaluate(fault([first, make("Service")])).failure.severity == "error"


@pytest.mark.parametrize(
    ("exception", "is_enum", "harm"),
    [("KeyError: 'blue'", True, Harm.EXCEPTION), ("KeyError: 'blue'", False, None), ("ValueError: no", True, None)],
)
def test_a_handler_must_cope_with_each_value_of_an_enum(exception: str, is_enum: bool, harm: Harm | None) -> None:
    edited = edit(OLD, step([kite()], requests=[], output=[thrown(exception)]), OLD)
    edited.history = replace(edited.history, is_enum=is_enum)
    failure = evaluator(OLD).evaluate(edited).failure
    assert (failure and failure.evidence.harm) is harm


def test_crashes_with_one_exception_in_one_function_have_one_cause() -> None:
    def roots(field: str, exception: str) -> frozenset[object]:
        crash = Failure("the operator exited with status 1", is_crash=True)
        return failure_of_edit(OLD, NEW, OLD, field=field, failure=crash, output=[thrown(exception)]).roots

    assert roots("spec.a", "KeyError: 'a'") == roots("spec.b", "KeyError: 'b'") != roots("spec.b", "TypeError")


@pytest.mark.parametrize("harm", Harm)
def test_the_reference_page_lists_each_harm(harm: Harm) -> None:
    assert f"| {harm.value} |" in (ROOT / "docs/reference/explore.md").read_text()
