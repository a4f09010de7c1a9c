"""Cluster IPs and node ports are unique, and are free again exactly when no stored Service has them."""

import asyncio

import pytest

from crdkit.apimachinery.gocompat import json
from crdkit.apiserver.storage.errors import Unavailable
from crdkit.apiserver.storage.memory import MemoryDriver
from crdkit.apiserver.storage.types import Conflict
from tests.support.apiserver.registry import Api, Json
from tests.support.apiserver.services import SERVICES, create, patch, serving

FIXED = {"type": "NodePort", "clusterIP": "10.0.0.9", "ports": [{"port": 80, "nodePort": 30009}]}


async def test_concurrent_creates_fill_the_range_exactly() -> None:
    async with serving(MemoryDriver(), service_cluster_ip_range="10.0.0.0/27") as api:
        responses = await asyncio.gather(*(create(api, f"s{index}") for index in range(30)))
    addresses = [response.body["spec"]["clusterIP"] for response in responses[:-1]]
    assert sorted(addresses) == sorted(f"10.0.0.{host}" for host in range(2, 31))
    assert addresses[-16:] == [f"10.0.0.{host}" for host in range(2, 18)]
    assert responses[-1].message.endswith("failed to allocate a serviceIP: range is full")


async def test_failed_writes_and_dry_runs_allocate_nothing(api: Api) -> None:
    assert (await create(api, "a", "dryRun=All", **FIXED)).code == 201
    assert (await create(api, "a", sessionAffinity="Cookie", **FIXED)).code == 422
    assert (await create(api, "kubernetes", **FIXED)).code == 409
    assert (await create(api, "a", **FIXED)).code == 201


async def test_values_are_released_by_deletion_and_by_a_change_of_type(api: Api) -> None:
    await create(api, "a", **FIXED)
    await api.request("delete", "a", query="dryRun=All", **SERVICES)
    assert "already allocated" in (await create(api, "b", **FIXED)).message
    await api.request("delete", "a", **SERVICES)
    assert (await create(api, "b", **FIXED)).code == 201
    await patch(api, "b", type="ExternalName", externalName="example.com")
    assert (await create(api, "c", **FIXED)).code == 201


async def test_external_name_service_does_not_hold_the_node_ports_it_lists(api: Api) -> None:
    assert (await create(api, "a", type="ExternalName", externalName="example.com", ports=FIXED["ports"])).code == 201
    assert (await create(api, "b", **FIXED)).code == 201
    assert "provided port is already allocated" in (await patch(api, "a", type="NodePort")).message


async def test_first_address_is_kept_for_the_kubernetes_service(api: Api) -> None:
    await api.request("delete", "kubernetes", **SERVICES)
    assert "already allocated" in (await create(api, "a", clusterIP="10.0.0.1")).message
    assert (await create(api, "kubernetes", clusterIP="10.0.0.1")).code == 201


async def test_write_that_timed_out_cannot_commit_once_its_values_are_reused(api: Api) -> None:
    cache, delayed = api.registry.cache, []

    async def time_out(*args: Json, **kwargs: Json) -> None:
        delayed.append(lambda: cache.put(*args, **kwargs))
        raise Unavailable("timed out")

    with pytest.MonkeyPatch.context() as monkeypatch:
        monkeypatch.setattr(cache, "put", time_out)
        with pytest.raises(Unavailable):
            await create(api, "a", **FIXED)
    assert (await create(api, "b", **FIXED)).code == 201
    with pytest.raises(Conflict):
        await delayed[0]()


async def test_service_stored_without_cluster_ips_keeps_its_address(api: Api) -> None:
    await create(api, "a", **FIXED)
    entry = api.registry.cache.get("/registry/services/specs/default/a")
    stored = json.decode(entry.value)
    stored["spec"] = {
        name: value for name, value in stored["spec"].items() if not name.startswith(("clusterIPs", "ip"))
    }
    await api.registry.cache.put(entry.key, json.encode(stored), expected=entry.revision)
    assert (await patch(api, "a", selector={"a": "b"})).body["spec"]["clusterIPs"] == ["10.0.0.9"]


async def test_dual_stack_upgrade_and_downgrade() -> None:
    async with serving(MemoryDriver(), service_cluster_ip_range="fd00::/64,10.0.0.0/24") as api:
        primary = (await create(api, "a")).body["spec"]["clusterIP"]
        spec = (await patch(api, "a", ipFamilyPolicy="RequireDualStack")).body["spec"]
        assert (spec["ipFamilies"], spec["clusterIPs"][0]) == (["IPv6", "IPv4"], primary)
        assert (await create(api, "b", clusterIP=spec["clusterIPs"][1])).code == 422
        assert "must be 'SingleStack' to release" in (await patch(api, "a", clusterIPs=[primary])).message
        assert (await patch(api, "a", ipFamilyPolicy="SingleStack")).body["spec"]["clusterIPs"] == [primary]
        assert (await create(api, "b", clusterIP=spec["clusterIPs"][1])).code == 201
