"""The garbage collector, tested through the API."""

import asyncio
import time
from collections.abc import AsyncIterator
from typing import Any

import pytest

from crdkit.apimachinery.meta.status import bad_request
from crdkit.apiserver.controllers import work_queue
from crdkit.apiserver.controllers.garbage_collection.collector import USER, GarbageCollector
from crdkit.apiserver.resources.registry import Registry
from scripts.support.waiting import eventually
from tests.support.apiserver.registry import CRDS, GROUP, JSON_PATCH, MERGE, Api, kiln, kiln_crd, kube, registry

__all__ = ["kube", "registry"]

CONFIG_MAPS = ("", "v1", "configmaps")
NAMESPACES = ("", "v1", "namespaces")
EVENTS = ("", "v1", "events")
GHOST = "00000000-aaaa-bbbb-cccc-000000000001"
HOLD = ["example.com/hold"]


class Cluster:
    """Creates and inspects Kilns and ConfigMaps that own each other."""

    def __init__(self, api: Api, collector: GarbageCollector) -> None:
        self.api, self.collector = api, collector

    async def create(
        self, name: str, *owners: dict[str, Any], of: Any = None, namespace: str = "default", **metadata: Any
    ) -> dict[str, Any]:
        """Create an object and return an owner reference to it."""
        if owners:
            metadata["ownerReferences"] = list(owners)
        if of is None:
            body = kiln(name, metadata=metadata)
            kind, api_version = "Kiln", f"{GROUP}/v1"
        else:
            kind, api_version = "ConfigMap", "v1"
            body = {"apiVersion": api_version, "kind": kind, "metadata": {"name": name, **metadata}}
        response = await self.api.request("create", body=body, namespace=namespace, **({"of": of} if of else {}))
        assert response.code == 201, response.body
        return {"apiVersion": api_version, "kind": kind, "name": name, "uid": response.body["metadata"]["uid"]}

    async def delete(self, name: str, policy: str = "") -> None:
        query = f"propagationPolicy={policy}" if policy else ""
        assert (await self.api.request("delete", name, query=query)).code in (200, 202)

    async def patch(self, name: str, **metadata: Any) -> None:
        assert (await self.api.request("patch", name, {"metadata": metadata}, type=MERGE)).code == 200

    async def metadata(self, name: str) -> dict[str, Any]:
        response = await self.api.request("get", name)
        found: dict[str, Any] = response.body["metadata"]
        return found

    async def wait_until_idle(self) -> None:
        """Wait until the collector is idle."""
        await self.collector.sync()
        await eventually(lambda: not len(self.collector.queue))

    async def remaining(self, **more: Any) -> list[str]:
        """Return the names of the objects that remain once the collector is idle."""
        await self.wait_until_idle()
        return [item["metadata"]["name"] for item in (await self.api.request("list", **more)).body["items"]]


def blocking(reference: dict[str, Any]) -> dict[str, Any]:
    return {**reference, "blockOwnerDeletion": True}


@pytest.fixture
async def collector(registry: Registry) -> AsyncIterator[GarbageCollector]:
    collector = GarbageCollector(registry)
    await collector.start()
    yield collector
    await collector.stop()


@pytest.fixture
async def cluster(registry: Registry, collector: GarbageCollector) -> Cluster:
    api = Api(registry)
    await api.create_crd()
    return Cluster(api, collector)


# Background deletion


async def test_dependents_are_deleted_with_their_owner(cluster: Cluster) -> None:
    a = await cluster.create("a")
    b = await cluster.create("b", a)
    await cluster.create("c", b)
    await cluster.create("d", of=CONFIG_MAPS, namespace="default")
    await cluster.create("e", b, of=CONFIG_MAPS, namespace="default")
    assert await cluster.remaining() == ["a", "b", "c"]
    await cluster.delete("a")
    assert await cluster.remaining() == []
    assert await cluster.remaining(of=CONFIG_MAPS, namespace="default") == ["d"]
    assert len(cluster.collector._index) == 0


@pytest.mark.slow
@pytest.mark.parametrize("policy", ["Background", "Foreground"])
async def test_dependents_outlive_their_owner_by_the_delay(cluster: Cluster, policy: str, sleeps: list[float]) -> None:
    await cluster.collector.stop()
    cluster.collector = GarbageCollector(cluster.api.registry, delay=0.5)
    await cluster.collector.start()
    owner = await cluster.create("a")
    for number in range(5 * GarbageCollector.workers):
        await cluster.create(f"b{number}", owner)
    await cluster.collector.sync()
    start = time.monotonic()
    await cluster.delete("a", policy)
    while "name" in await cluster.metadata("b0"):  # Writes to a dependent neither shorten nor prolong the delay.
        await cluster.api.request("patch", "b0", {"metadata": {"labels": {"at": str(time.monotonic())}}}, type=MERGE)
        await asyncio.sleep(0.01)
    assert time.monotonic() - start >= 0.5
    assert await cluster.remaining() == []
    assert any(0.02 < seconds <= 0.5 for seconds in sleeps)
    assert sum(0.4 < seconds <= 0.5 for seconds in sleeps) < 4 * GarbageCollector.workers  # not one for each
    assert cluster.collector._due == {}
    await cluster.collector.stop()


async def test_terminating_owner_keeps_its_dependents(cluster: Cluster) -> None:
    await cluster.create("b", await cluster.create("a", finalizers=HOLD))
    await cluster.delete("a")
    assert await cluster.remaining() == ["a", "b"]
    await cluster.patch("a", finalizers=None)
    assert await cluster.remaining() == []


@pytest.mark.slow
@pytest.mark.parametrize("wrong", [{"uid": GHOST}, {"name": "other"}, {"kind": "ConfigMap", "apiVersion": "v1"}])
async def test_mismatched_reference_is_dangling(cluster: Cluster, wrong: dict[str, str]) -> None:
    a = await cluster.create("a")
    await cluster.create("b", {**a, **wrong})
    assert await cluster.remaining() == ["a"]


async def test_recreated_owner_does_not_adopt(cluster: Cluster) -> None:
    await cluster.create("b", await cluster.create("a"), finalizers=HOLD)
    await cluster.delete("a")
    await cluster.create("a")
    await cluster.wait_until_idle()
    assert (await cluster.metadata("b"))["deletionTimestamp"]


async def test_dangling_reference_is_removed_if_another_owner_exists(cluster: Cluster) -> None:
    a, b = await cluster.create("a"), await cluster.create("b")
    await cluster.create("c", a, b)
    await cluster.delete("a")
    await cluster.wait_until_idle()
    assert (await cluster.metadata("c"))["ownerReferences"] == [b]


async def test_object_that_dropped_its_reference_survives(cluster: Cluster) -> None:
    await cluster.create("b", await cluster.create("a"))
    await cluster.patch("b", ownerReferences=None)
    await cluster.delete("a")
    assert await cluster.remaining() == ["b"]


async def test_ownership_cycle_survives_until_one_is_deleted(cluster: Cluster) -> None:
    a = await cluster.create("a")
    b = await cluster.create("b", a)
    await cluster.patch("a", ownerReferences=[b])
    assert await cluster.remaining() == ["a", "b"]
    await cluster.delete("a")
    assert await cluster.remaining() == []


# Foreground deletion


async def test_owner_waits_for_blocking_dependents(cluster: Cluster) -> None:
    a = await cluster.create("a")
    b = await cluster.create("b", blocking(a))
    await cluster.create("c", blocking(b), finalizers=HOLD)
    await cluster.create("d", a, finalizers=HOLD)
    await cluster.delete("a", "Foreground")
    assert await cluster.remaining() == ["a", "b", "c", "d"]
    assert (await cluster.metadata("b"))["finalizers"] == ["foregroundDeletion"]
    assert (await cluster.metadata("d"))["deletionTimestamp"]
    await cluster.patch("c", finalizers=None)
    assert await cluster.remaining() == ["d"]


async def test_chain_is_deleted_leaf_first(cluster: Cluster) -> None:
    a = await cluster.create("a")
    b = await cluster.create("b", blocking(a))
    c = await cluster.create("c", blocking(b))
    since = (await cluster.api.request("get", "c")).body["metadata"]["resourceVersion"]
    await cluster.wait_until_idle()
    await cluster.delete("a", "Foreground")
    assert await cluster.remaining() == []
    events = await cluster.api.watch(f"resourceVersion={since}", count=5)
    received = [(event["type"], event["object"]["metadata"]["name"]) for event in events]
    assert received == [("MODIFIED", "a"), ("MODIFIED", "b"), ("DELETED", "c"), ("DELETED", "b"), ("DELETED", "a")]
    assert c["uid"] == events[2]["object"]["metadata"]["uid"]


async def test_dependent_with_another_owner_does_not_block(cluster: Cluster) -> None:
    a, other = await cluster.create("a"), await cluster.create("other")
    await cluster.create("b", blocking(a), other)
    await cluster.delete("a", "Foreground")
    assert await cluster.remaining() == ["b", "other"]
    assert (await cluster.metadata("b"))["ownerReferences"] == [other]


async def test_unblocked_dependent_releases_its_owner(cluster: Cluster) -> None:
    a = await cluster.create("a")
    await cluster.create("b", blocking(a), finalizers=HOLD)
    await cluster.delete("a", "Foreground")
    await cluster.wait_until_idle()
    await cluster.patch("b", ownerReferences=[a])
    assert await cluster.remaining() == ["b"]


async def test_blocking_cycle_is_broken(cluster: Cluster) -> None:
    a = await cluster.create("a")
    b = await cluster.create("b", blocking(a))
    await cluster.patch("a", ownerReferences=[blocking(b)])
    await cluster.delete("a", "Foreground")
    assert await cluster.remaining() == []


async def test_self_blocking_object_needs_its_finalizer_removed(cluster: Cluster) -> None:
    a = await cluster.create("a")
    await cluster.patch("a", ownerReferences=[blocking(a)])
    await cluster.delete("a", "Foreground")
    assert await cluster.remaining() == ["a"]
    await cluster.patch("a", finalizers=None)
    assert await cluster.remaining() == []


async def test_background_delete_overrides_foreground(cluster: Cluster) -> None:
    a = await cluster.create("a")
    await cluster.create("b", blocking(a), finalizers=HOLD)
    await cluster.delete("a", "Foreground")
    await cluster.wait_until_idle()
    await cluster.delete("a", "Background")
    assert await cluster.remaining() == ["b"]


# Orphaning


async def test_orphans_lose_their_reference_and_stay(cluster: Cluster) -> None:
    a, other = await cluster.create("a"), await cluster.create("other")
    b = await cluster.create("b", a)
    await cluster.create("c", blocking(a), other)
    await cluster.create("d", b)
    await cluster.delete("a", "Orphan")
    assert await cluster.remaining() == ["b", "c", "d", "other"]
    assert "ownerReferences" not in await cluster.metadata("b")
    assert (await cluster.metadata("c"))["ownerReferences"] == [other]
    assert (await cluster.metadata("d"))["ownerReferences"] == [b]


async def test_orphan_finalizer_stops_the_cascade(cluster: Cluster) -> None:
    b = await cluster.create("b", await cluster.create("a"), finalizers=["orphan"])
    await cluster.create("c", b)
    await cluster.delete("a")
    assert await cluster.remaining() == ["c"]
    assert "ownerReferences" not in await cluster.metadata("c")


# Namespaces


async def test_cross_namespace_owner_is_absent_and_reported(cluster: Cluster) -> None:
    await cluster.api.request(
        "create", body={"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "n"}}, of=NAMESPACES
    )
    a = await cluster.create("a")
    await cluster.create("b", a, namespace="n")
    assert await cluster.remaining(namespace="n") == []
    (event,) = (await cluster.api.request("list", of=EVENTS, namespace="n")).body["items"]
    assert event["message"] == (
        f'ownerRef [{GROUP}/v1/Kiln, namespace: n, name: a, uid: {a["uid"]}] does not exist in namespace "n"'
    )
    assert (event["reason"], event["type"], event["count"]) == ("OwnerRefInvalidNamespace", "Warning", 1)
    assert (event["involvedObject"]["name"], event["involvedObject"]["namespace"]) == ("b", "n")
    assert (
        event["source"] == {"component": event["reportingComponent"]} == {"component": "garbage-collector-controller"}
    )


async def test_cluster_scoped_object_with_a_namespaced_owner_is_kept(cluster: Cluster) -> None:
    a = await cluster.create("a")
    body = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "n", "ownerReferences": [a]}}
    await cluster.api.request("create", body=body, of=NAMESPACES)
    await cluster.wait_until_idle()
    await cluster.api.request("patch", "n", {"metadata": {"labels": {"a": "b"}}}, type=MERGE, of=NAMESPACES)
    await cluster.wait_until_idle()
    (event,) = (await cluster.api.request("list", of=EVENTS, namespace="default")).body["items"]
    assert (
        event["message"]
        == f'ownerRef [{GROUP}/v1/Kiln, namespace: , name: a, uid: {a["uid"]}] does not exist in namespace ""'
    )
    await cluster.delete("a")
    await cluster.wait_until_idle()
    assert (await cluster.api.request("get", "n", of=NAMESPACES)).body["metadata"]["ownerReferences"] == [a]


async def test_cluster_scoped_owner_is_valid_in_any_namespace(cluster: Cluster) -> None:
    found = (await cluster.api.request("get", f"kilns.{GROUP}", of=CRDS)).body["metadata"]
    owner = {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "name": found["name"],
        "uid": found["uid"],
    }
    await cluster.create("a", owner, of=CONFIG_MAPS, namespace="default")
    assert await cluster.remaining(of=CONFIG_MAPS, namespace="default") == ["a"]
    await cluster.api.request("delete", found["name"], of=CRDS)
    await cluster.api.wait_for_code(404, "get", found["name"], of=CRDS)
    assert await cluster.remaining(of=CONFIG_MAPS, namespace="default") == []


# CRDs being created and deleted


async def test_owner_of_an_unknown_kind_is_checked_once_it_is_served(cluster: Cluster) -> None:
    kettle = {"apiVersion": f"{GROUP}/v1", "kind": "Kettle", "name": "ghost", "uid": GHOST}
    await cluster.create("a", kettle)
    await cluster.create("b", {**kettle, "apiVersion": f"{GROUP}/v7", "kind": "Kiln"})
    assert await cluster.remaining() == ["a", "b"]
    other = kiln_crd(names={"plural": "kettles", "singular": "kettle", "kind": "Kettle", "listKind": "KettleList"})
    other["metadata"]["name"] = f"kettles.{GROUP}"
    await cluster.api.request("create", body=other, of=CRDS)
    assert await cluster.remaining() == ["b"]
    await cluster.delete("b")
    assert len(cluster.collector._waitlist) == 0


async def test_crd_deletion_cascades_to_dependents(cluster: Cluster) -> None:
    a = await cluster.create("a")
    await cluster.create("b", a, of=CONFIG_MAPS, namespace="default")
    await cluster.api.request("delete", f"kilns.{GROUP}", of=CRDS)
    await cluster.api.wait_for_code(404, "get", f"kilns.{GROUP}", of=CRDS)
    assert await cluster.remaining(of=CONFIG_MAPS, namespace="default") == []


# Start-up, retries and idling


async def test_pending_work_is_found_at_start(cluster: Cluster, registry: Registry) -> None:
    await cluster.collector.stop()
    a, other, parent = await cluster.create("a"), await cluster.create("other"), await cluster.create("parent")
    await cluster.create("b", a)
    await cluster.create("c", a, other)
    await cluster.create("child", blocking(parent))
    await cluster.create("stray", {**a, "kind": "Kettle"})
    await cluster.delete("a")
    await cluster.delete("parent", "Foreground")
    await cluster.delete("other", "Orphan")
    assert await cluster.remaining() == ["b", "c", "child", "other", "parent", "stray"]
    cluster.collector = GarbageCollector(registry)
    await cluster.collector.start()
    remaining = await cluster.remaining()
    await cluster.collector.stop()
    assert [name for name in remaining if name != "c"] == [
        "stray"
    ]  # c may or may not survive, since both its owners were deleted at once


async def test_rejected_deletion_is_retried(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(work_queue, "INITIAL_BACKOFF", 0.001)
    attempts: list[str] = []

    handle = cluster.api.registry.handle

    async def reject_twice(request: Any) -> Any:
        if request.user is USER:
            attempts.append(request.name)
            if len(attempts) < 3:
                raise bad_request("not now")
        return await handle(request)

    monkeypatch.setattr(cluster.api.registry, "handle", reject_twice)
    await cluster.create("b", await cluster.create("a"))
    await cluster.delete("a")
    assert await cluster.remaining() == []
    assert attempts == ["b"] * 3


async def test_no_state_is_kept_without_owner_references(cluster: Cluster) -> None:
    for number in range(20):
        await cluster.create(f"a{number}")
        await cluster.delete(f"a{number}")
    await cluster.wait_until_idle()
    collector = cluster.collector
    assert (len(collector._index), len(collector._waitlist), collector._reported, collector.queue._workers) == (
        0,
        0,
        {},
        set(),
    )


async def test_events_are_ignored(cluster: Cluster) -> None:
    involved = {"kind": "Kiln", "namespace": "default", "name": "x"}
    metadata = {
        "name": "event",
        "ownerReferences": [{"apiVersion": f"{GROUP}/v1", "kind": "Kiln", "name": "ghost", "uid": GHOST}],
    }
    body = {"apiVersion": "v1", "kind": "Event", "metadata": metadata, "involvedObject": involved}
    assert (await cluster.api.request("create", body=body, of=EVENTS, namespace="default")).code == 201
    assert await cluster.remaining(of=EVENTS, namespace="default") == ["event"]


async def test_orphaning_waits_until_the_dependents_are_served_again(cluster: Cluster) -> None:
    async def set_served(served: bool) -> None:
        patch = [{"op": "replace", "path": "/spec/versions/0/served", "value": served}]
        assert (await cluster.api.request("patch", f"kilns.{GROUP}", patch, type=JSON_PATCH, of=CRDS)).code == 200

    await cluster.create("b", await cluster.create("a", of=CONFIG_MAPS))
    await set_served(False)
    await cluster.api.request("delete", "a", query="propagationPolicy=Orphan", of=CONFIG_MAPS, namespace="default")
    assert await cluster.remaining(of=CONFIG_MAPS, namespace="default") == ["a"]
    await set_served(True)
    assert await cluster.remaining(of=CONFIG_MAPS, namespace="default") == []
    assert "ownerReferences" not in await cluster.metadata("b")


async def test_object_adopted_just_before_its_deletion_is_kept(cluster: Cluster, monkeypatch) -> None:
    old, new = await cluster.create("old"), await cluster.create("new")
    await cluster.create("child", old)
    delete = cluster.collector.client.delete

    async def adopt_and_delete(*arguments: Any, **options: Any) -> Any:
        await cluster.patch("child", ownerReferences=[new])
        return await delete(*arguments, **options)

    monkeypatch.setattr(cluster.collector.client, "delete", adopt_and_delete)
    await cluster.delete("old")
    assert await cluster.remaining() == ["child", "new"]
    assert (await cluster.metadata("child"))["ownerReferences"] == [new]
