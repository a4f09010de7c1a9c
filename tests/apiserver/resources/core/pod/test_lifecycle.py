"""Updates, deletion and table rows of Pods."""

from datetime import datetime, timedelta

import pytest

from crdkit.apimachinery.meta.types import Json
from crdkit.apimachinery.meta.version import V1_33, V1_34, V1_36, V1_37
from crdkit.apiserver.registry.encoding.patch_types import APPLY_PATCH
from tests.support.apiserver.objects import Objects
from tests.support.apiserver.pods import PODS, create, patch, pod_spec
from tests.support.apiserver.registry import MERGE, Api


async def delete(api: Api, **options: Json) -> Json:
    return (await api.request("delete", "a", options, **PODS)).body["metadata"]


async def test_spec_is_immutable_apart_from_images(api: Api) -> None:
    await create(api)
    assert (await patch(api, spec=pod_spec("container: {image: b}"))).body["metadata"]["generation"] == 2
    assert '\n- "Hostname": "",\n+ "Hostname": "b",\n' in (await patch(api, spec={"hostname": "b"})).message


async def test_gated_pod_can_only_narrow_its_placement(api: Api) -> None:
    await create(api, "schedulingGates: [{name: a}]")
    assert (await patch(api, spec={"nodeSelector": {"a": "b"}})).code == 200
    assert "only additions" in (await patch(api, spec={"nodeSelector": {"a": "c"}})).message


@pytest.mark.parametrize(("kube", "annotations"), [(V1_33, ["unconfined"]), (V1_34, [])])
async def test_apparmor_field_is_copied_to_an_annotation(api: Api, annotations: list[str]) -> None:
    pod = await create(api, "securityContext: {appArmorProfile: {type: Unconfined}}")
    assert list(pod["metadata"].get("annotations", {}).values()) == annotations


async def test_later_deletions_only_shorten_the_grace_period(api: Api) -> None:
    await create(api, "nodeName: node, terminationGracePeriodSeconds: 600")
    first = await delete(api)
    assert await delete(api, gracePeriodSeconds=900) == first
    shorter = await delete(api, gracePeriodSeconds=500)
    before, after = (datetime.fromisoformat(metadata["deletionTimestamp"]) for metadata in (first, shorter))
    assert before - after == timedelta(seconds=100)
    await delete(api, gracePeriodSeconds=0)
    assert (await api.request("get", "a", **PODS)).code == 404


async def test_huge_grace_period_does_not_overflow(api: Api) -> None:
    await create(api, "nodeName: node")
    for seconds in (2**63 - 1, 60):
        assert (await delete(api, gracePeriodSeconds=seconds))["deletionGracePeriodSeconds"] == seconds


async def test_unscheduled_pod_waits_only_for_its_finalizers(api: Api) -> None:
    await create(api, finalizers=["example.com/a"])
    assert (await delete(api))["deletionGracePeriodSeconds"] == 0
    assert (await patch(api, metadata={"finalizers": None})).code == 200
    assert (await api.request("get", "a", **PODS)).code == 404


@pytest.mark.parametrize(
    ("status", "cells"),
    [
        ({"initContainerStatuses": [{"name": "init", "restartCount": 2}]}, ["0/1", "Init:0/1", "2"]),
        ({"containerStatuses": [{"state": {"terminated": {"exitCode": 3}}}]}, ["0/1", "ExitCode:3", "0"]),
        (
            {"phase": "Running", "containerStatuses": [{"ready": True, "state": {"running": {}}}]},
            ["1/1", "Running", "0"],
        ),
    ],
)
async def test_table_summarizes_containers(api: Api, status: Json, cells: list[str]) -> None:
    await create(api, "initContainers: [{name: init, image: a}]")
    await patch(api, "status", status=status)
    assert (await api.request("get", "a", form=("Table", "v1"), **PODS)).body["rows"][0]["cells"][1:4] == cells


async def create_by_apply(api: Api, **metadata: Json) -> None:
    """Create a scheduled Pod by server-side apply which, unlike POST, keeps deletion fields in the metadata."""
    body = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": "a", **metadata},
        "spec": pod_spec("nodeName: node"),
    }
    response = await api.request("patch", "a", body, type=APPLY_PATCH, query="fieldManager=test", **PODS)
    assert response.code == 201, response.body


@pytest.mark.parametrize("seconds", [0, 3, 50])
async def test_deletion_ignores_a_grace_period_without_a_timestamp(api: Api, seconds: int) -> None:
    await create_by_apply(api, deletionGracePeriodSeconds=seconds)
    await delete(api, gracePeriodSeconds=5)
    metadata = (await api.request("get", "a", **PODS)).body["metadata"]
    assert metadata["deletionTimestamp"]
    assert metadata["deletionGracePeriodSeconds"] == 5


async def test_terminating_pod_without_a_grace_period_is_removed_at_once(api: Api) -> None:
    await create_by_apply(api, deletionTimestamp="2030-01-01T00:00:00Z")
    await delete(api, gracePeriodSeconds=5)
    assert (await api.request("get", "a", **PODS)).code == 404


async def test_create_keeps_only_the_qos_class_of_the_status(objects: Objects) -> None:
    pod = await objects.create("Pod", spec=pod_spec(""), status={"phase": "Running", "qosClass": "Guaranteed"})
    assert pod["status"] == {"phase": "Pending", "qosClass": "Guaranteed"}


@pytest.mark.parametrize("kube", [V1_34])
@pytest.mark.parametrize("subresource", ["resize", "ephemeralcontainers"])
async def test_spec_subresource_ignores_the_status_but_owns_it(objects: Objects, subresource: str) -> None:
    created = await objects.create("Pod", spec=pod_spec(""))
    patch = {"status": {"message": "a"}}
    pod = (await objects.request("patch", "Pod", "a", patch, type=MERGE, subresource=subresource)).body
    assert pod["status"] == created["status"]
    assert {"f:status": {"f:message": {}}} in [entry["fieldsV1"] for entry in pod["metadata"]["managedFields"]]


@pytest.mark.parametrize("kube", [V1_34])
async def test_disabled_image_volume_gets_no_default(objects: Objects) -> None:
    spec = pod_spec("volumes: [{name: a, emptyDir: {}, image: {reference: a}}]")
    (entry,) = (await objects.create("Pod", spec=spec))["metadata"]["managedFields"]
    assert entry["fieldsV1"]["f:spec"]["f:volumes"]['k:{"name":"a"}']["f:image"] == {".": {}, "f:reference": {}}


@pytest.mark.parametrize(("kube", "qos_class"), [(V1_36, "BestEffort"), (V1_37, "Guaranteed")])
@pytest.mark.parametrize("resources", ["{}", "{requests: {}, limits: {}}"])
async def test_qos_class_with_empty_pod_level_resources(api: Api, resources: str, qos_class: str) -> None:
    pod = await create(api, f"resources: {resources}, container: {{resources: {{limits: {{cpu: 1, memory: 1}}}}}}")
    assert pod["status"]["qosClass"] == qos_class


@pytest.mark.parametrize(("kube", "qos_class"), [(V1_36, "Guaranteed"), (V1_37, "BestEffort")])
async def test_qos_class_that_a_client_sends(objects: Objects, qos_class: str) -> None:
    pod = await objects.create("Pod", spec=pod_spec(), status={"qosClass": "Guaranteed"})
    assert pod["status"]["qosClass"] == qos_class


@pytest.mark.parametrize(
    ("kube", "expected"),
    [
        (V1_36, {"requests": {"cpu": "3"}}),
        (V1_37, {"requests": {"cpu": "3", "memory": "1Gi"}, "limits": {"cpu": "3", "memory": "2Gi"}}),
    ],
)
async def test_pod_level_resources_default_to_those_of_the_containers(api: Api, expected: Json) -> None:
    container = "{resources: {requests: {memory: 1Gi}, limits: {cpu: 1, memory: 2Gi}}}"
    pod = await create(api, f"resources: {{requests: {{cpu: 3}}}}, container: {container}")
    assert pod["spec"]["resources"] == expected


@pytest.mark.parametrize(("kube", "request_of_pod"), [(V1_36, "4"), (V1_37, "1")])
async def test_pod_level_defaults_follow_admission_from_1_37(objects: Objects, request_of_pod: str) -> None:
    await objects.create("LimitRange", spec={"limits": [{"type": "Container", "defaultRequest": {"cpu": "1"}}]})
    pod = await objects.create("Pod", spec=pod_spec("resources: {limits: {cpu: 4}}"))
    assert pod["spec"]["resources"] == {"limits": {"cpu": "4"}, "requests": {"cpu": request_of_pod}}


@pytest.mark.parametrize(("kube", "code"), [(V1_36, 422), (V1_37, 200)])
@pytest.mark.parametrize("subresource", ["", "resize"])
async def test_update_that_omits_pod_level_resources(api: Api, subresource: str, code: int) -> None:
    pod = await create(api, "resources: {requests: {cpu: 1}}")
    assert (await patch(api, subresource, spec={"resources": None})).code == code
    assert (await api.request("get", "a", **PODS)).body["spec"] == pod["spec"]
