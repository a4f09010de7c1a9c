"""Edits of a sample, compared with fresh creates."""

from __future__ import annotations

import sys

import pytest

from crdkit.explore.comparison import Difference
from crdkit.explore.explorer import _discount_chance
from crdkit.explore.run import Result
from crdkit.explore.upgrade import Upgrade
from tests.explore.conftest import differences, explore_kites

pytestmark = [
    pytest.mark.skipif(sys.platform != "linux", reason="needs adoption of orphans"),
    pytest.mark.timeout(300),
    pytest.mark.usefixtures("kites"),
]
LINES = "edits:Kite/a:set:spec.lines"


def test_a_correct_operator_passes_and_an_edit_without_effect_is_listed() -> None:
    report = explore_kites("edits")
    assert report["summary"].endswith("edits: 5 of 5 tried: 5 passed\n0 findings\n")
    notes = {each["id"]: each["notes"] for each in report["histories"]}
    assert notes["edits:Kite/a:remove:spec.color"] == ["has no effect on other objects"]


@pytest.mark.slow
@pytest.mark.parametrize("scope", ["all-namespaces", "one-namespace"])
def test_a_removed_annotation_that_stays_is_found(scope: str) -> None:
    (group,) = explore_kites("edits", "merges", scope)["groups"]
    assert (group["step"], group["recurred"]) == ("undoing the edit", 2)
    assert (
        group["differences"][0] == 'ConfigMap default/a: metadata.annotations.example.com/edited: "yes", expected unset'
    )
    assert "--only edits:Kite/a:set:spec.annotations -- " in group["replay"]


@pytest.mark.slow
def test_ignored_edits_make_one_finding() -> None:
    (group,) = explore_kites("edits", "ignores")["groups"]
    assert len(group["sameCause"]) == 2
    assert group["decisiveWrite"].startswith("The operator did not change ")


@pytest.mark.slow
def test_an_immutable_field_of_a_child_is_found() -> None:
    (group,) = explore_kites(LINES, "selector")["groups"]
    assert group["differences"][0].startswith(
        'StatefulSet default/a: the server rejects "patch statefulsets default/a"'
    )
    assert "422 patch statefulsets" in group["decisiveWrite"]


@pytest.mark.slow
def test_a_crash_is_traced_to_its_edit() -> None:
    report = explore_kites("edits", "crashes")
    assert differences(report) == [["the run: the operator exited with status 3"]]
    assert [each["id"] for each in report["histories"] if each["status"] != "passed"] == [LINES]


@pytest.mark.slow
def test_a_leftover_outside_the_namespace_is_traced_to_its_edit() -> None:
    (group,) = explore_kites("edits", "leaks")["groups"]
    assert "Namespace leak: should not exist" in group["differences"]
    assert (group["history"], group["sameCause"]) == ("An edit of Kite a: set spec.lines to 2.", [])


@pytest.mark.slow
def test_a_hot_loop_after_an_edit_is_found() -> None:
    (found,) = differences(explore_kites(LINES, "loops", "hot-loop"))
    assert found[0].startswith("the operator: never stops writing")


@pytest.mark.slow
def test_an_edit_that_the_status_refuses_is_no_finding() -> None:
    (history,) = explore_kites(LINES, "refuses")["histories"]
    assert history["status"] == "passed"
    assert history["notes"] == ['the status refuses the edit: status.error: "the number of lines cannot be changed"']


@pytest.mark.slow
def test_an_operator_that_waits_for_unschedulable_pods_does_not_recover() -> None:
    (group,) = explore_kites("edits:Kite/a:set:spec.nodeSelector", "waits")["groups"]
    assert group["step"] == "undoing the edit"
    assert "spec.template.spec.nodeSelector" in group["differences"][0]


@pytest.mark.slow
def test_an_old_observed_generation_is_found() -> None:
    expected = 'Kite default/a: status.observedGeneration: "<old generation>", expected "<current generation>"'
    assert differences(explore_kites(LINES, "old-generation")) == [[expected]]


@pytest.mark.slow
def test_an_error_in_the_status_does_not_excuse_a_deletion() -> None:
    assert "StatefulSet default/a: is missing" in differences(explore_kites(LINES, "destroys"))[0]


@pytest.mark.parametrize(("rule", "reruns", "expected"), [("different", "bc", []), ("crash", "", ["crash"])])
def test_slow_reruns_bring_back_no_random_value_and_hide_no_crash(rule: str, reruns: str, expected: list[str]) -> None:
    def result(*values: str) -> Result:
        found = [Difference(rule, "Secret a", ("data",), expected=each, actual="x") for each in values]
        return Result(Upgrade(0, "edits:a"), differences=found, was_slow=True)

    first = result("a")
    first.reruns = list(map(result, reruns)) or [result(), result()]
    _discount_chance(first)
    assert [each.rule for each in first.differences] == expected
