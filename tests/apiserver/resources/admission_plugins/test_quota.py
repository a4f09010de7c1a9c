"""The ResourceQuota and LimitRanger plugins."""

import asyncio

import pytest

from crdkit.apimachinery.meta.version import V1_34, V1_35, V1_36
from tests.support.apiserver.objects import CLAIM_SPEC, pod_spec
from tests.support.apiserver.registry import kiln


async def create_quota(objects, hard, name="a", **spec):
    await objects.create("ResourceQuota", name, spec={"hard": hard, **spec})
    await objects.patch("ResourceQuota", name, status={"hard": hard, "used": dict.fromkeys(hard, "0")})


async def test_concurrent_custom_resources_stay_within_every_quota(objects, api):
    await api.create_crd()
    await create_quota(objects, {"count/kilns.example.com": "9"})
    await create_quota(objects, {"count/kilns.example.com": "3"}, "b")
    assert (await api.request("create", body=kiln(), query="dryRun=All")).code == 201
    responses = await asyncio.gather(*(api.request("create", body=kiln(name)) for name in "abcde"))
    assert sorted(response.code for response in responses) == [201, 201, 201, 403, 403]
    assert (await objects.get("ResourceQuota"))["status"]["used"] == {"count/kilns.example.com": "3"}


@pytest.mark.parametrize(
    ("kind", "spec", "name", "requested"),
    [
        ("Pod", pod_spec({"resources": {"limits": {"cpu": "500m"}}}), "cpu", "500m"),
        ("Pod", pod_spec({"resources": {"limits": {"example.com/gpu": "2"}}}), "requests.example.com/gpu", "2"),
        ("Service", {"type": "NodePort", "ports": [{"port": 80}]}, "services.nodeports", "1"),
        (
            "PersistentVolumeClaim",
            CLAIM_SPEC | {"storageClassName": "a"},
            "a.storageclass.storage.k8s.io/requests.storage",
            "1Gi",
        ),
        (
            "ResourceClaim",
            {"devices": {"requests": [{"name": "a", "exactly": {"deviceClassName": "a"}}]}},
            "a.deviceclass.resource.k8s.io/devices",
            "1",
        ),
    ],
)
async def test_usage(objects, kind, spec, name, requested):
    await create_quota(objects, {name: "0"})
    expected = f"exceeded quota: a, requested: {name}={requested}, used: {name}=0, limited: {name}=0"
    assert (await objects.dry_run(kind, spec=spec)).message.endswith(expected)


@pytest.mark.parametrize(
    ("kube", "code"),
    [
        (V1_34._replace(flipped_gates=frozenset({"DRAExtendedResource"})), 201),
        (V1_35, 201),
        (V1_35._replace(flipped_gates=frozenset({"DRAExtendedResource"})), 403),
        (V1_36, 403),
    ],
)
async def test_releases_that_count_devices_as_extended_resources(objects, code):
    await objects.create("DeviceClass", spec={"extendedResourceName": "example.com/gpu"})
    await create_quota(objects, {"requests.example.com/gpu": "0"})
    spec = {"devices": {"requests": [{"name": "a", "exactly": {"deviceClassName": "a"}}]}}
    assert (await objects.dry_run("ResourceClaim", spec=spec)).code == code


async def test_update_is_checked_only_when_it_enters_the_scope(objects):
    await create_quota(objects, {"limits.cpu": "1"}, scopes=["Terminating"])
    await objects.create("Pod", spec=pod_spec())
    response = await objects.patch("Pod", spec={"activeDeadlineSeconds": 5})
    assert response.message == 'pods "a" is forbidden: failed quota: a: must specify limits.cpu for: app'


@pytest.mark.parametrize(
    ("bound", "message"),
    [
        ("min", "minimum cpu usage per Container is 2, but request is 1"),
        ("max", "maximum cpu usage per Container is 2, but limit is 3"),
        ("maxLimitRequestRatio", "cpu max limit to request ratio per Container is 2, but provided ratio is 3.000000"),
    ],
)
async def test_limit_range_applies_to_new_pods(objects, bound, message):
    spec = pod_spec({"resources": {"requests": {"cpu": "1"}, "limits": {"cpu": "3"}}})
    await objects.create("Pod", spec=spec)
    await objects.create("LimitRange", spec={"limits": [{"type": "Container", bound: {"cpu": "2"}}]})
    assert (await objects.dry_run("Pod", spec=spec)).message.endswith(message)
    assert (await objects.patch("Pod", metadata={"labels": {"a": "b"}})).code == 200


async def test_limit_range_defaults_are_bounded(objects):
    bounds = {f"example.com/r{number}": "1" for number in range(100)}
    await objects.create("LimitRange", spec={"limits": [{"type": "Container", "max": bounds}]})
    assert "too many containers" in (await objects.dry_run("Pod", spec={"containers": [{}] * 100})).message


async def test_requests_above_limits_cause_a_warning(objects):
    response = await objects.dry_run("ResourceQuota", spec={"hard": {"cpu": "2", "limits.cpu": "1"}})
    assert response.warnings == ["ResourceQuota cpu (2) should be less than limits.cpu (1)"]
