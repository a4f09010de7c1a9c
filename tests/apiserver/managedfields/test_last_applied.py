"""Migration from client-side to server-side ``kubectl apply``."""

from typing import Any

from crdkit.apiserver.managedfields.last_applied import ANNOTATION
from tests.support.apiserver.field_managers import SIZES, Conflict, Scenario


def annotated(spec: str) -> Any:
    text = f'{{"apiVersion":"g/v1","kind":"Thing","metadata":{{"name":"a"}},"spec":{spec}}}'
    return {"metadata": {"name": "a", "annotations": {ANNOTATION: text}}}


def test_kubectl_takes_over_last_applied_fields() -> None:
    scenario = Scenario(SIZES)
    scenario.update("kubectl-client-side-apply", {"size": 1}, more=annotated('{"size":1}'))
    scenario.apply("kubectl", {"size": 2})
    assert scenario.spec == {"size": 2}
    assert scenario.object["metadata"]["annotations"] == {
        ANNOTATION: '{"apiVersion":"g/v1","kind":"Thing","metadata":{"name":"a"},"spec":{"size":2}}\n'
    }


def test_field_changed_since_the_last_apply_conflicts() -> None:
    scenario = Scenario(SIZES)
    scenario.update("csa", {"size": 1, "color": "red"}, more=annotated('{"size":1,"color":"blue"}'))
    scenario.apply("kubectl", {"size": 2, "color": "green"}, conflicts=[Conflict('"csa" using g/v1', ".color")])


def test_other_managers_still_conflict() -> None:
    scenario = Scenario(SIZES)
    scenario.update("csa", {"size": 1}, more=annotated('{"size":1}'))
    scenario.apply("ann", {"size": 2}, conflicts=[Conflict('"csa" using g/v1', ".size")])


def test_invalid_annotation_allows_no_conflicts() -> None:
    for text in ("", "{", "[]", '{"apiVersion":"g/v2","kind":"Thing"}', '{"apiVersion":"g/v1","spec":{"size":1}}'):
        scenario = Scenario(SIZES)
        scenario.update("csa", {"size": 1}, more={"metadata": {"name": "a", "annotations": {ANNOTATION: text}}})
        scenario.apply("kubectl", {"size": 2}, conflicts=[Conflict('"csa" using g/v1', ".size")])


def test_annotation_excludes_itself() -> None:
    scenario = Scenario(SIZES)
    scenario.update("csa", {"size": 1}, more=annotated('{"size":1}'))
    scenario.apply(
        "kubectl",
        {"size": 1},
        force=True,
        more={"metadata": {"name": "a", "annotations": {ANNOTATION: "old", "a": "<b>"}}},
    )
    kept = '{"apiVersion":"g/v1","kind":"Thing","metadata":{"annotations":{"a":"\\u003cb\\u003e"},"name":"a"},"spec":{"size":1}}\n'
    assert scenario.object["metadata"]["annotations"] == {ANNOTATION: kept, "a": "<b>"}


def test_an_annotation_that_would_be_too_large_is_dropped() -> None:
    scenario = Scenario(SIZES)
    scenario.update("csa", {"size": 1}, more=annotated('{"size":1}'))
    scenario.apply("kubectl", {"size": 1, "color": "x" * (256 << 10)})
    assert scenario.object["metadata"]["annotations"] == {}


def test_an_applied_null_counts_as_an_empty_annotation() -> None:
    scenario = Scenario(SIZES)
    scenario.update("csa", {"size": 1}, more=annotated('{"size":1}'))
    scenario.apply("kubectl", {"size": 1}, more={"metadata": {"name": "a", "annotations": {"a": None}}})
    kept = '{"apiVersion":"g/v1","kind":"Thing","metadata":{"annotations":{"a":""},"name":"a"},"spec":{"size":1}}\n'
    assert scenario.object["metadata"]["annotations"] == {ANNOTATION: kept, "a": ""}


def test_applied_annotations_that_are_null_are_left_out() -> None:
    scenario = Scenario(SIZES)
    scenario.update("csa", {"size": 1}, more=annotated('{"size":1}'))
    scenario.apply("kubectl", {"size": 1}, more={"metadata": {"name": "a", "annotations": None}})
    assert scenario.object["metadata"]["annotations"][ANNOTATION] == (
        '{"apiVersion":"g/v1","kind":"Thing","metadata":{"name":"a"},"spec":{"size":1}}\n'
    )
