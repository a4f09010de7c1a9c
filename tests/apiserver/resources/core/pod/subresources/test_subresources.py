"""The status, resize, ephemeralcontainers, binding and eviction subresources of Pods."""

import asyncio

import pytest

from crdkit.apimachinery.meta.version import V1_36, V1_37, KubeVersion
from tests.support.apiserver.pods import PODS, STRATEGIC, create, patch, pod_spec
from tests.support.apiserver.registry import MERGE, Api, ApiResponse, Json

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


async def bind(api: Api, node: str = "node", **metadata: Json) -> ApiResponse:
    binding = {"metadata": {"name": "a", **metadata}, "target": {"name": node}}
    return await api.request("create", "a", binding, subresource="binding", **PODS)


@pytest.mark.parametrize(
    ("kube", "message"),
    [(V1_36, None), (V1_37, f'target.name: Invalid value: "{"n" * 254}": must be no more than 253 characters')],
)
async def test_binding_to_an_invalid_node_name(api: Api, message: str | None) -> None:
    await create(api)
    assert (await bind(api, "n" * 254)).body.get("message") == message


VALIDATING = [KubeVersion(1, 35, 11), KubeVersion(1, 36, 7), KubeVersion(1, 37, 3)]


@pytest.mark.parametrize(
    "kube", [*VALIDATING, *(kube._replace(patch=kube.patch - 1) for kube in VALIDATING)], ids=lambda kube: kube.release
)
@pytest.mark.parametrize(
    ("metadata", "code", "message"),
    [
        (
            {"labels": {"a": "b" * 64}},
            500,
            f'metadata.labels: Invalid value: "{"b" * 64}": must be no more than 63 bytes',
        ),
        (
            {"annotations": {"kubernetes.io/config.mirror": "a"}},
            422,
            (
                'Binding "" is invalid: metadata.annotations[kubernetes.io/config.mirror]: Forbidden: '
                "may not add mirror pod annotation"
            ),
        ),
        ({"labels": {"a": "b"}, "annotations": {"c": "d"}}, 201, None),
    ],
)
async def test_metadata_of_a_binding_is_validated_from_a_patch_release_on(
    api: Api, kube: KubeVersion, metadata: Json, code: int, message: str | None
) -> None:
    await create(api)
    response = await bind(api, **metadata)
    assert (response.code, response.body.get("message")) == ((code, message) if kube in VALIDATING else (201, None))
    pod = (await api.request("get", "a", **PODS)).body
    assert (metadata.items() <= pod["metadata"].items()) == (response.code == 201)


@pytest.mark.parametrize(("kube", "highest"), [(V1_36, 2**31 - 1), (V1_37, 2**32 - 1)])
async def test_highest_user_id_in_a_container_status(api: Api, highest: int) -> None:
    await create(api)
    accepted, rejected = [
        await patch(api, "status", status={"containerStatuses": [{"name": "app", "user": {"linux": {"uid": uid}}}]})
        for uid in (highest, highest + 1)
    ]
    assert accepted.code == 200
    assert rejected.message == (
        f'Pod "a" is invalid: status.containerStatuses[0].user.linux.uid: Invalid value: {highest + 1}: '
        f"must be between 0 and {highest}, inclusive"
    )


CLAIMS = "resourceClaims: [{name: gpu, resourceClaimName: gpu}]"


@pytest.mark.parametrize(("kube", "kept"), [(V1_36, None), (V1_37, [{"name": "gpu"}])])
async def test_status_update_that_omits_the_claim_statuses(api: Api, kept: Json) -> None:
    await create(api, CLAIMS)
    assert (await patch(api, "status", status={"resourceClaimStatuses": [{"name": "gpu"}]})).code == 200
    response = await patch(api, "status", status={"resourceClaimStatuses": None})
    assert response.body["status"].get("resourceClaimStatuses") == kept


@pytest.mark.parametrize(("kube", "code"), [(V1_36, 422), (V1_37, 200)])
async def test_resize_of_a_container_with_claims(api: Api, code: int) -> None:
    await create(api, CLAIMS + ", container: {resources: {requests: {cpu: 1}, claims: [{name: gpu}]}}")
    assert (await patch(api, "resize", spec=pod_spec("container: {resources: {requests: {cpu: 2}}}"))).code == code


PENDING_EVICTIONS = {
    "reason": "DisruptionBudget",
    "message": "The disruption budget all does not allow evicting pods currently: "
    "too many pending evictions not confirmed by PDB controller",
}


@pytest.mark.parametrize(("kube", "causes"), [(V1_36, None), (V1_37, [PENDING_EVICTIONS])])
async def test_too_many_pending_evictions(api: Api, causes: Json) -> None:
    await create(api, "nodeName: node")
    await patch(api, "status", status={"phase": "Running"})
    await api.request("create", body={"metadata": {"name": "all"}, "spec": {"selector": {}}}, **BUDGETS)
    disrupted = {f"pod-{index}": "2026-01-01T00:00:00Z" for index in range(2001)}
    status = {"status": {"observedGeneration": 1, "disruptionsAllowed": 1, "disruptedPods": disrupted}}
    await api.request("patch", "all", status, subresource="status", type=MERGE, **BUDGETS)
    response = await evict(api, "a")
    assert (response.code, response.body["details"].get("causes")) == (403, causes)
