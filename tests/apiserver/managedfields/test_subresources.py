"""Field management for the status and scale subresources."""

from typing import Any

import pytest

from crdkit.apimachinery.meta.version import DEFAULT, V1_33, V1_36, KubeVersion
from crdkit.apiserver.managedfields.scale import ScaleFieldManager, ScaleHandler
from tests.support.apiserver.field_managers import SIZES, Scenario, entry, rejection, run

STATUS: Any = {"status": {"phase": "x"}}


def test_status_is_owned_through_its_own_endpoint_only() -> None:
    scenario = Scenario(SIZES, status=True)
    scenario.update("upd", {"size": 1}, more=STATUS)
    scenario.object.pop("status")
    scenario.update("ctl", {"size": 2}, subresource="status", more=STATUS)
    assert scenario.entries == [
        entry("upd", {"f:spec": {".": {}, "f:size": {}}}, operation="Update", time="2026-01-01T00:00:01Z"),
        entry(
            "ctl",
            {"f:status": {".": {}, "f:phase": {}}},
            operation="Update",
            subresource="status",
            time="2026-01-01T00:00:02Z",
        ),
    ]


def test_one_manager_has_an_entry_for_each_subresource() -> None:
    scenario = Scenario(SIZES, status=True)
    scenario.apply("ann", {"size": 1})
    scenario.apply("ann", subresource="status", more=STATUS)
    assert [(entry["fieldsV1"], entry.get("subresource")) for entry in scenario.entries] == [
        ({"f:spec": {"f:size": {}}}, None),
        ({"f:status": {"f:phase": {}}}, "status"),
    ]


@pytest.mark.parametrize(("kube", "owned"), [(V1_36, set()), (V1_33, {".metadata.labels.a"})])
def test_labels_sent_to_status(kube: KubeVersion, owned: set[str]) -> None:
    scenario = Scenario(SIZES, status=True, kube=kube)
    scenario.update("upd", {"size": 1})
    metadata = {"metadata": {"name": "a", "labels": {"a": "b"}}}
    scenario.apply("ctl", subresource="status", more={**metadata, **STATUS})
    assert scenario.ownership["ctl"] == {".status.phase", *owned}


@pytest.mark.parametrize(
    ("kube", "unserved", "owned"),
    [(V1_36, "", {".", ".size"}), (V1_36, "v1", {"."}), (V1_33, "", {"."})],
    ids=["served", "unserved", "1.33"],
)
def test_a_spec_sent_to_status_in_another_version(kube: KubeVersion, unserved: str, owned: set[str]) -> None:
    scenario = Scenario(versions={"v1": SIZES, "v2": SIZES}, status=True, kube=kube, unserved=[unserved])
    scenario.update("upd", {"size": 1})
    scenario.update("ctl", {"size": 2}, version="v2", subresource="status")
    assert scenario.ownership["upd"] == owned


def test_conflict_names_the_subresource() -> None:
    scenario = Scenario(SIZES, status=True)
    scenario.update("upd", {"size": 1})
    scenario.update("ctl", {"size": 1}, subresource="status", more=STATUS)
    message = rejection(lambda: scenario.apply("ann", subresource="status", more={"status": {"phase": "y"}}))[1]
    assert (
        message
        == 'Apply failed with 1 conflict: conflict with "ctl" with subresource "status" using g/v1: .status.phase'
    )


REPLICAS: Any = {"f:spec": {"f:replicas": {}}}


@pytest.fixture
def handler() -> ScaleHandler:
    return ScaleHandler("g/v1", {"g/v1": ".spec.replicas", "g/v2": ".spec.replicas"}, DEFAULT)


def scale(replicas: int, managed: Any = None) -> Any:
    metadata = {"name": "a", "uid": "u", **({"managedFields": managed} if managed else {})}
    return {"apiVersion": "autoscaling/v1", "kind": "Scale", "metadata": metadata, "spec": {"replicas": replicas}}


def test_scale_lists_the_managers_of_replicas(handler: ScaleHandler) -> None:
    parent = [
        entry("ann", {"f:spec": {"f:replicas": {}, "f:size": {}}}, time="t"),
        entry("bob", {"f:spec": {"f:size": {}}}),
    ]
    assert handler.to_subresource(parent) == [{**entry("ann", REPLICAS, time="t"), "apiVersion": "autoscaling/v1"}]


def test_scaling_takes_replicas_without_a_timestamp(handler: ScaleHandler) -> None:
    parent = [entry("ann", {"f:spec": {"f:replicas": {}, "f:size": {}}}, time="t")]
    new = scale(5)
    run(ScaleFieldManager(V1_36).update(scale(2, handler.to_subresource(parent)), new, "hpa", "2026-01-01T00:00:00Z"))
    assert handler.to_parent(parent, new["metadata"]["managedFields"]) == [
        entry("ann", {"f:spec": {"f:size": {}}}, time="t"),
        entry("hpa", REPLICAS, operation="Update", subresource="scale"),
    ]


def test_scale_without_managers_is_not_tracked(handler: ScaleHandler) -> None:
    new = scale(5)
    run(ScaleFieldManager(V1_36).update(scale(2), new, "hpa", "2026-01-01T00:00:00Z"))
    assert "managedFields" not in new["metadata"]


def test_scale_apply_succeeds_only_as_a_noop(handler: ScaleHandler) -> None:
    live = scale(2, handler.to_subresource([entry("ann", REPLICAS)]))
    manager = ScaleFieldManager(V1_36)

    def apply(replicas: int, live: Any = live) -> Any:
        return run(manager.apply(live, scale(replicas), "hpa", force=True, now="2026-01-01T00:00:00Z"))

    assert [entry["manager"] for entry in apply(2)["metadata"]["managedFields"]] == ["ann", "hpa"]
    unconverted = "request to convert CR to an invalid group/version: autoscaling/v1"
    expected = f"failed to convert new object (/a; autoscaling/v1, Kind=Scale) to proper version: {unconverted}"
    assert rejection(lambda: apply(3)) == (500, expected)
    expected = f"failed to convert live object (/; autoscaling/v1, Kind=Scale) to proper version: {unconverted}"
    assert rejection(lambda: apply(3, scale(2))) == (500, f"failed to create manager for existing fields: {expected}")
