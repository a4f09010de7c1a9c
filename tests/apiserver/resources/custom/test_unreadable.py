"""Objects that cannot be converted: what the recorded cases of ``versions/unreadable`` cannot show."""

import asyncio
from collections.abc import AsyncIterator
from types import SimpleNamespace
from typing import Any
from unittest.mock import Mock, call

import pytest

from crdkit.apimachinery.meta.version import V1_33, V1_34, V1_36, V1_37, KubeVersion
from crdkit.apiserver.controllers.manager import CRDControllers
from crdkit.apiserver.conversion.factory import ConverterFactory
from crdkit.apiserver.registry import cache_health
from crdkit.apiserver.registry.delete_options import IGNORE_READ_ERRORS
from crdkit.apiserver.registry.handlers import resource_version, watch
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.memory import MemoryDriver
from scripts.support.waiting import eventually
from tests.support.apiserver.conversion_doubles import FakeWebhook, conversion, good
from tests.support.apiserver.registry import CRDS, MERGE, Api, kiln

CACHED = "resourceVersion=0"
UNSAFE = {IGNORE_READ_ERRORS: True}
FAILED = "conversion webhook for example.com/v1beta1, Kind=Kiln failed: broken"


def broken(review: Any) -> Any:
    review["response"]["result"] = {"status": "Failed", "message": "broken"}
    return review


@pytest.fixture
def kube() -> KubeVersion:
    return V1_37


@pytest.fixture
def webhook() -> FakeWebhook:
    return FakeWebhook()


@pytest.fixture
def clock(monkeypatch) -> SimpleNamespace:
    """Make outages last for as many ``seconds`` as the test says, and shorten all waiting."""
    clock = SimpleNamespace(seconds=0, monotonic=lambda: clock.seconds)
    monkeypatch.setattr(cache_health, "time", clock)
    monkeypatch.setattr(watch, "time", clock)
    monkeypatch.setattr(watch, "_RETRY_DELAYS", (0.001,))
    monkeypatch.setattr(resource_version, "FUTURE_WAIT", 0.001)
    return clock


@pytest.fixture
async def api(kube: KubeVersion, webhook: FakeWebhook) -> AsyncIterator[Api]:
    """Serve a CRD whose object ``a`` is in the watch cache of v1, and whose webhook has failed since."""
    cache = Cache(MemoryDriver())
    await cache.start()
    api = Api(Registry(cache, kube, controllers=False, conversion=ConverterFactory(webhook)))
    await api.registry.start(CRDControllers(api.registry))
    version = {"served": True, "schema": {"openAPIV3Schema": {"type": "object"}}}
    versions = [version | {"name": "v1beta1", "storage": True}, version | {"name": "v1", "storage": False}]
    await api.create_crd(versions=versions, conversion=conversion())
    await create(api, "a")
    assert (await api.request("list")).code == 200
    webhook.change = broken
    yield api
    await api.registry.stop()
    await cache.close()


async def create(api: Api, name: str, namespace: str = "default") -> None:
    body = kiln(name, version="v1beta1")
    assert (await api.request("create", body=body, version="v1beta1", namespace=namespace)).code == 201


async def rewrite(api: Api, name: str) -> None:
    patch = {"metadata": {"labels": {"revision": str(api.registry.cache.revision)}}}
    assert (await api.request("patch", name, patch, version="v1beta1", type=MERGE)).code == 200


async def list_names(api: Api, query: str = "") -> list[str]:
    return [item["metadata"]["name"] for item in (await api.request("list", query=query)).body["items"]]


async def change_crd(api: Api) -> None:
    patch = {"spec": {"conversion": conversion(url="https://hooks.example/other")}}
    assert (await api.request("patch", "kilns.example.com", patch, of=CRDS, type=MERGE)).code == 200


@pytest.mark.parametrize(("kube", "code"), [(V1_33, 500), (V1_34, 200)])
async def test_exact_list_comes_from_the_watch_cache(api, code):
    query = f"resourceVersion={api.registry.cache.revision}&resourceVersionMatch=Exact"
    assert (await api.request("list", query=query)).code == code
    assert (await api.request("list")).code == 200


@pytest.mark.parametrize("kube", [V1_36])
async def test_stalled_cache_becomes_unavailable_and_recovers(api, webhook, clock):
    await create(api, "b")
    assert (await api.request("list")).message == FAILED
    assert (await api.watch(count=1))[0]["object"]["code"] == 504
    for seconds, retry_after in ((30, 1), (60, 6), (10**6, 30)):
        clock.seconds = seconds
        response = await api.request("list")
        assert (response.code, response.body["details"]) == (429, {"retryAfterSeconds": retry_after})
        assert response.message == f"storage is (re)initializing: failed to list example.com/v1, Kind=Kiln: {FAILED}"
    webhook.change = good
    assert len((await api.request("list")).body["items"]) == 2


async def test_watch_ends_without_an_event_after_an_unsafe_deletion(api, webhook, clock):
    query = f"resourceVersion={api.registry.cache.revision}"
    watching = asyncio.create_task(api.watch(query, count=1))
    assert (await api.request("delete", "a", UNSAFE)).code == 200
    await eventually(lambda: len(webhook.reviews) > 5)
    assert not watching.done()
    clock.seconds = 30
    assert await watching == []
    assert (await api.watch(query, count=1))[0]["object"]["code"] == 410
    assert (await api.request("list")).body["items"] == []


@pytest.mark.slow
async def test_list_reports_at_most_100_objects(api):
    for number in range(150):
        await create(api, f"k{number}")
    response = await api.request("list")
    assert response.message.endswith(f"{FAILED} (and 99 more)")
    truncated = {"reason": "FieldValueTooMany", "message": "too many errors, the list is truncated"}
    assert response.body["details"]["causes"][100:] == [truncated]


async def test_hung_conversion_does_not_block_a_list_of_another_namespace(api, webhook, monkeypatch):
    monkeypatch.setattr(cache_health, "MAX_WAIT_SECONDS", 0.01)
    webhook.held["hung"] = asyncio.Event()
    await create(api, "hung")
    assert (await api.request("list", namespace="kube-system")).body["items"] == []
    webhook.held["hung"].set()


async def test_list_survives_a_change_of_the_crd_during_its_conversions(api, webhook):
    webhook.change = good
    webhook.held["b"] = asyncio.Event()
    await create(api, "b")
    listing = asyncio.create_task(api.request("list"))
    await eventually(lambda: webhook.in_flight)
    await change_crd(api)
    webhook.held["b"].set()
    assert len((await listing).body["items"]) == 2


async def test_unsafe_deletion_spares_an_object_that_is_repaired_meanwhile(api, webhook):
    webhook.change = lambda review: review if "repaired" in str(review) else broken(review)
    webhook.held["a"] = asyncio.Event()
    deleting = asyncio.create_task(api.request("delete", "a", UNSAFE))
    await eventually(lambda: webhook.in_flight)
    await api.request("patch", "a", {"metadata": {"labels": {"repaired": "yes"}}}, version="v1beta1", type=MERGE)
    webhook.held["a"].set()
    assert (await deleting).code == 409
    assert (await api.request("get", "a")).code == 200


@pytest.mark.parametrize(("recovers", "expected"), [(True, ["before", "after"]), (False, ["before"])])
async def test_watch_waits_at_an_unreadable_write_in_another_namespace(api, webhook, clock, recovers, expected):
    webhook.change = lambda review: broken(review) if "'bad'" in str(review) else review
    query = f"resourceVersion={api.registry.cache.revision}"
    await create(api, "before")
    await create(api, "bad", "kube-public")
    await create(api, "after")
    watching = asyncio.create_task(api.watch(query, count=2))
    await eventually(lambda: webhook.converted.count("bad") > 3)
    assert not watching.done()
    if recovers:
        webhook.change = good
    else:
        clock.seconds = 30
    assert [event["object"]["metadata"]["name"] for event in await watching] == expected


async def test_open_watch_notices_a_stall_without_listing_all_objects(api, webhook, clock, monkeypatch):
    webhook.change = lambda review: broken(review) if "'bad'" in str(review) else review
    watching = asyncio.create_task(api.watch(f"resourceVersion={api.registry.cache.revision}", count=1))
    resource = api.registry.crds.resource("example.com", "v1", "kilns")
    await eventually(lambda: resource.watches)
    listing = Mock(wraps=api.registry.cache.list)
    monkeypatch.setattr(api.registry.cache, "list", listing)
    await create(api, "bad", "kube-public")
    await create(api, "after")
    await eventually(lambda: webhook.converted.count("bad") > 3)
    clock.seconds = 30
    assert await watching == []
    assert call(resource.info.prefix) not in listing.call_args_list


@pytest.mark.parametrize("kube", [V1_36, V1_37])
async def test_rewriting_an_unreadable_object_does_not_move_the_stall(api, clock):
    await create(api, "b")
    for seconds in (0, 11, 22):
        clock.seconds = seconds
        await rewrite(api, "b")
        assert await list_names(api, CACHED) == ["a"]
    for seconds in (33, 44):
        clock.seconds = seconds
        await rewrite(api, "b")
        assert (await api.request("list", query=CACHED)).code == 429


async def test_slow_conversion_makes_only_lists_stale_that_allow_it(api, webhook, clock, monkeypatch):
    monkeypatch.setattr(cache_health, "MAX_WAIT_SECONDS", 0.01)
    webhook.change = good
    webhook.held["b"] = asyncio.Event()
    cache = api.registry.cache
    watching = asyncio.create_task(api.watch(f"resourceVersion={cache.revision}", count=1))
    await create(api, "b")
    lists = asyncio.gather(list_names(api), list_names(api, f"resourceVersion={cache.revision}"))
    for seconds in (0, 60, 120):
        clock.seconds = seconds
        assert await list_names(api, CACHED) == ["a"]
    webhook.held["b"].set()
    assert await lists == [["a", "b"], ["a", "b"]]
    assert [event["type"] for event in await watching] == ["ADDED"]


async def test_cache_is_unavailable_once_the_state_before_its_stall_is_compacted(api):
    await create(api, "b")
    assert await list_names(api, CACHED) == ["a"]
    await api.registry.cache.roll_back(api.registry.cache.list("").entries)
    await rewrite(api, "b")
    assert (await api.request("list", query=CACHED)).code == 429


async def test_stall_does_not_begin_at_an_earlier_write_of_a_readable_object(api, webhook):
    webhook.change = good
    await create(api, "b")
    await rewrite(api, "b")
    assert (await api.request("get", "b")).code == 200
    webhook.change = broken
    await create(api, "c")
    assert await list_names(api, CACHED) == ["a", "b"]


@pytest.mark.parametrize("kube", [V1_36, V1_37])
async def test_rewriting_one_of_several_unreadable_objects_does_not_move_the_stall(api):
    await create(api, "b")
    assert await list_names(api, CACHED) == ["a"]
    await create(api, "c")
    await rewrite(api, "b")
    assert await list_names(api, CACHED) == ["a"]
