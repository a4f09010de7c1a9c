"""Updates, subresources, tables and deletion of Pods."""

from __future__ import annotations

import asyncio
from datetime import datetime, timedelta

import pytest

from crdkit.meta.types import Json
from crdkit.meta.version import V1_33, V1_34
from crdkit.registry.encoding.patch_types import APPLY_PATCH
from tests.registry.conftest import Api, ApiResponse
from tests.resources.core.pod.helpers import pod_spec

PODS = {"of": ("", "v1", "pods"), "namespace": "default"}
BUDGETS = {"of": ("policy", "v1", "poddisruptionbudgets"), "namespace": "default"}
STRATEGIC = "application/strategic-merge-patch+json"
BINDING = {"metadata": {"name": "a"}, "target": {"name": "node"}}


async def create(api: Api, fragment: str = "", **metadata: Json) -> Json:
    body = {"metadata": {"name": "a", **metadata}, "spec": pod_spec(fragment)}
    response = await api.request("create", body=body, **PODS)
    assert response.code == 201, response.body
    return response.body


async def patch(api: Api, subresource: str = "", name: str = "a", **body: Json) -> ApiResponse:
    return await api.request("patch", name, body, subresource=subresource, type=STRATEGIC, **PODS)


async def delete(api: Api, **options: Json) -> Json:
    return (await api.request("delete", "a", options, **PODS)).body["metadata"]


async def evict(api: Api, name: str, query: str = "") -> ApiResponse:
    return await api.request("create", name, {"metadata": {"name": name}}, subresource="eviction", query=query, **PODS)


async def test_spec_is_immutable_apart_from_images(api: Api) -> None:
    await create(api)
    assert (await patch(api, spec=pod_spec("container: {image: b}"))).body["metadata"]["generation"] == 2
    assert (await patch(api, spec={"hostname": "b"})).message.endswith('\n- hostname: null\n+ hostname: "b"\n')


async def test_gated_pod_can_only_narrow_its_placement(api: Api) -> None:
    await create(api, "schedulingGates: [{name: a}]")
    assert (await patch(api, spec={"nodeSelector": {"a": "b"}})).code == 200
    assert "only additions" in (await patch(api, spec={"nodeSelector": {"a": "c"}})).message


@pytest.mark.parametrize(("kube", "annotations"), [(V1_33, ["unconfined"]), (V1_34, [])])
async def test_apparmor_field_is_copied_to_an_annotation(api: Api, annotations: list[str]) -> None:
    pod = await create(api, "securityContext: {appArmorProfile: {type: Unconfined}}")
    assert list(pod["metadata"].get("annotations", {}).values()) == annotations


async def test_terminated_container_follows_the_restart_policy(api: Api) -> None:
    await create(api, "restartPolicy: OnFailure")
    states = [{"terminated": {"exitCode": 1}}, {"running": {}}, {"terminated": {"exitCode": 0}}, {"running": {}}]
    responses = [
        await patch(api, "status", status={"containerStatuses": [{"name": "app", "state": state}]}) for state in states
    ]
    assert [response.code for response in responses] == [200, 200, 200, 422]


async def test_resize_changes_only_resources_within_the_qos_class(api: Api) -> None:
    await create(api, "container: {resources: {requests: {cpu: 1}}}")
    resized = await patch(api, "resize", spec=pod_spec("container: {image: b, resources: {requests: {cpu: 2}}}"))
    (container,) = resized.body["spec"]["containers"]
    assert (container["image"], container["resources"]) == ("app:1", {"requests": {"cpu": "2"}})
    assert (
        "QOS Class"
        in (await patch(api, "resize", spec=pod_spec("container: {resources: {requests: {cpu: 0}}}"))).message
    )


async def test_ephemeral_containers_can_only_be_added(api: Api) -> None:
    await create(api)
    assert (
        await patch(api, "ephemeralcontainers", spec={"ephemeralContainers": [{"name": "d", "image": "d"}]})
    ).code == 200
    assert "may not be removed" in (await patch(api, "ephemeralcontainers", spec={"ephemeralContainers": None})).message


async def test_pod_is_bound_once(api: Api) -> None:
    await create(api)
    assert (await api.request("create", "a", BINDING, subresource="binding", query="dryRun=All", **PODS)).code == 201
    assert (await api.request("create", body=BINDING, of=("", "v1", "bindings"), namespace="default")).code == 201
    assert (await api.request("create", "a", BINDING, subresource="binding", **PODS)).code == 409
    (pod,) = (await api.request("list", query="fieldSelector=spec.nodeName=node", **PODS)).body["items"]
    assert pod["status"]["conditions"][0]["type"] == "PodScheduled"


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


async def test_concurrent_evictions_do_not_exceed_a_disruption_budget(api: Api) -> None:
    for name in "abc":
        await create(api, "nodeName: node", name=name)
        await patch(api, "status", name, status={"phase": "Running"})
    await api.request("create", body={"metadata": {"name": "all"}, "spec": {"selector": {}}}, **BUDGETS)
    assert (await evict(api, "a")).body["details"]["retryAfterSeconds"] == 10
    status = {"status": {"observedGeneration": 1, "disruptionsAllowed": 2}}
    await api.request("patch", "all", status, subresource="status", type=STRATEGIC, **BUDGETS)
    assert (await evict(api, "a", "dryRun=All")).code == 201
    responses = await asyncio.gather(*(evict(api, name) for name in "abc"))
    assert sorted(response.code for response in responses) == [201, 201, 429]
    pods = (await api.request("list", **PODS)).body["items"]
    disrupted = (await api.request("get", "all", **BUDGETS)).body["status"]["disruptedPods"]
    assert {pod["metadata"]["name"] for pod in pods if "deletionTimestamp" in pod["metadata"]} == disrupted.keys()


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
