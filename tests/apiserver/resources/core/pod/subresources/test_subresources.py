"""The status, resize, ephemeralcontainers, binding and eviction subresources of Pods."""

from __future__ import annotations

import asyncio

from tests.support.apiserver.pods import PODS, STRATEGIC, create, patch, pod_spec
from tests.support.apiserver.registry import Api, ApiResponse

BUDGETS = {"of": ("policy", "v1", "poddisruptionbudgets"), "namespace": "default"}
BINDING = {"metadata": {"name": "a"}, "target": {"name": "node"}}


async def evict(api: Api, name: str, query: str = "") -> ApiResponse:
    return await api.request("create", name, {"metadata": {"name": name}}, subresource="eviction", query=query, **PODS)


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
