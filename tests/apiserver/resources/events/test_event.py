"""Events in the events.k8s.io and core groups."""

from typing import Any

import pytest

from crdkit.apimachinery.meta.version import V1_33, V1_36, KubeVersion
from crdkit.apiserver.registry.encoding.patch_types import APPLY_PATCH
from tests.support.apiserver.objects import Objects
from tests.support.apiserver.registry import Api
from tests.support.apiserver.resources import create_errors, decoded, resource_of, update_errors

KIND = "events.k8s.io/v1/Event"
STRATEGY = resource_of(KIND).strategy
NEW = {
    "metadata": {"name": "e", "namespace": "ns"},
    "eventTime": "1999-01-02T03:04:05.678901Z",
    "type": "Normal",
    "reason": "Why",
    "action": "Act",
    "reportingController": "example.com/ctl",
    "reportingInstance": "i-1",
    "regarding": {"namespace": "ns"},
}


def stored(**fields: Any) -> dict[str, Any]:
    return STRATEGY.to_storage(decoded(KIND, {**NEW, **fields}))


def test_event_is_stored_with_core_field_names() -> None:
    event = stored(note="it sank", deprecatedCount=3)
    assert event == {
        "kind": "Event",
        "apiVersion": "v1",
        "metadata": {"name": "e", "namespace": "ns"},
        "involvedObject": {"namespace": "ns"},
        "reason": "Why",
        "message": "it sank",
        "source": {},
        "firstTimestamp": None,
        "lastTimestamp": None,
        "count": 3,
        "type": "Normal",
        "eventTime": "1999-01-02T03:04:05.678901Z",
        "action": "Act",
        "reportingComponent": "example.com/ctl",
        "reportingInstance": "i-1",
    }
    assert STRATEGY.from_storage(event)["note"] == "it sank"
    assert STRATEGY.to_storage(STRATEGY.from_storage(event)) == event


@pytest.mark.parametrize(
    ("fields", "expected"),
    [
        ({}, []),
        ({"type": "Odd"}, ['type: Invalid value: "": has invalid value: Odd']),
        ({"deprecatedCount": 2}, ['count: Invalid value: "": needs to be unset']),
        ({"deprecatedSource": {"component": "c"}}, ['source: Invalid value: "": needs to be unset']),
        (
            {"series": {"count": 1}},
            ['series.count: Invalid value: "": should be at least 2', "series.lastObservedTime: Required value"],
        ),
        ({"eventTime": None}, ["eventTime: Required value"]),
    ],
)
def test_events_group_validates_strictly(fields: dict[str, Any], expected: list[str]) -> None:
    assert create_errors(KIND, {**NEW, **fields}) == expected


@pytest.mark.parametrize(
    ("fields", "expected"),
    [
        ({"regarding": {}}, ['involvedObject.namespace: Invalid value: "": does not match event.namespace']),
        ({"action": ""}, ["action: Required value"]),
        ({"action": "z" * 129}, ['action: Invalid value: "": can have at most 128 characters']),
        ({"note": "z" * 1025}, ['message: Invalid value: "": can have at most 1024 characters']),
        (
            {"eventTime": None, "regarding": {"namespace": "other"}, "action": ""},
            ['involvedObject.namespace: Invalid value: "other": does not match event.namespace'],
        ),
    ],
)
def test_core_validation(fields: dict[str, Any], expected: list[str]) -> None:
    assert create_errors("v1/Event", stored(**fields)) == expected


@pytest.mark.parametrize(
    ("kube", "shown"),
    [
        (V1_36, '{"Kind":"","Namespace":"ns","Name":"x","UID":"","APIVersion":"","ResourceVersion":"","FieldPath":""}'),
        (
            V1_33,
            'core.ObjectReference{Kind:"", Namespace:"ns", Name:"x", UID:"", APIVersion:"", ResourceVersion:"", FieldPath:""}',
        ),
    ],
)
def test_only_the_series_is_mutable(kube: KubeVersion, shown: str) -> None:
    changed = stored(regarding={"namespace": "ns", "name": "x"}, reason="Other")
    assert update_errors(KIND, NEW, STRATEGY.from_storage(changed), kube) == [
        f"involvedObject: Invalid value: {shown}: field is immutable",
        'reason: Invalid value: "Other": field is immutable',
        'reason: Invalid value: "Other": field is immutable',
    ]


@pytest.mark.parametrize(("kind", "field"), [("v1/Event", "reportingComponent"), (KIND, "reportingController")])
def test_missing_controller_is_named_as_in_the_request_version(kind: str, field: str) -> None:
    assert f"{field}: Required value" in create_errors(kind, {"eventTime": NEW["eventTime"]})


async def test_managed_fields_span_both_groups(api: Api) -> None:
    event = NEW | {"metadata": {"name": "a"}, "regarding": {}, "note": "original"}
    await api.request(
        "create", body=event, of=("events.k8s.io", "v1", "events"), namespace="default", query="fieldManager=first"
    )
    config = {"apiVersion": "v1", "kind": "Event", "metadata": {"name": "a"}, "message": "changed"}
    response = await api.request(
        "patch",
        "a",
        config,
        of=("", "v1", "events"),
        namespace="default",
        type=APPLY_PATCH,
        query="fieldManager=second",
    )
    assert response.message.endswith('conflict with "first" using events.k8s.io/v1: .note')


@pytest.mark.parametrize("policy", ["Orphan", "Foreground"])
async def test_deletion_ignores_the_propagation_policy(objects: Objects, policy: str) -> None:
    await objects.create("Event", involvedObject={"namespace": "default"})
    await objects.request("delete", "Event", "a", {"propagationPolicy": policy})
    assert await objects.get("Event") is None
