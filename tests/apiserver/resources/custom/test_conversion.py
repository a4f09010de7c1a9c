"""Reading and writing custom resources through a conversion webhook."""

import asyncio
from collections.abc import AsyncIterator
from typing import Any

import pytest

from crdkit.apimachinery.meta.version import V1_36
from crdkit.apiserver.controllers import namespaces
from crdkit.apiserver.controllers.garbage_collection.collector import GarbageCollector
from crdkit.apiserver.controllers.manager import CRDControllers
from crdkit.apiserver.conversion.factory import ConverterFactory
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.memory import MemoryDriver
from crdkit.apiserver.webhooks import transport
from crdkit.apiserver.webhooks.client import HttpCaller
from scripts.support.certificate_authority import CertificateAuthority
from scripts.support.waiting import TIMEOUT, eventually
from tests.support.apiserver.conversion_doubles import FakeWebhook, conversion, review_response
from tests.support.apiserver.registry import CRDS, MERGE, Api, kiln, kiln_crd
from tests.support.apiserver.webhook_servers import ReceivedRequest, WebhookServer, http_response, webhook_server

Json = Any
APPLY = "application/apply-patch+yaml"
CACHED = "resourceVersion=0"
FAILED = "conversion webhook for example.com/v1beta1, Kind=Kiln failed: "


def version(name: str, *fields: str, storage: bool = False) -> Json:
    spec = {"type": "object", "properties": {field: {"type": "string"} for field in fields}}
    schema = {"type": "object", "properties": {"spec": spec}}
    columns = [{"name": "Host", "type": "string", "jsonPath": ".spec.host"}]
    return {
        "name": name,
        "served": True,
        "storage": storage,
        "schema": {"openAPIV3Schema": schema},
        "additionalPrinterColumns": columns,
        "selectableFields": [{"jsonPath": f".spec.{fields[0]}"}],
    }


VERSIONS = [version("v1beta1", "hostPort", storage=True), version("v1", "host", "port")]


@pytest.fixture
def webhook() -> FakeWebhook:
    return FakeWebhook()


async def serving(strategies: ConverterFactory) -> AsyncIterator[Api]:
    cache = Cache(MemoryDriver())
    await cache.start()
    registry = Registry(cache, V1_36, controllers=False, conversion=strategies)
    await registry.start(CRDControllers(registry))
    yield Api(registry)
    await registry.stop()
    await cache.close()


@pytest.fixture
async def api(webhook: FakeWebhook) -> AsyncIterator[Api]:
    async for api in serving(ConverterFactory(webhook)):
        await api.create_crd(versions=VERSIONS, conversion=conversion())
        yield api


async def create_objects(api: Api, *names: str) -> None:
    """Create objects in the storage version."""
    for name in names:
        response = await api.request(
            "create", body=kiln(name, version="v1beta1", spec={"hostPort": f"{name}:1"}), version="v1beta1"
        )
        assert response.code == 201


async def test_reads_from_the_watch_cache_share_one_conversion(api, webhook):
    await create_objects(api, "a", "b")
    assert (await api.request("get", "a", query=CACHED)).body["spec"] == {"host": "a", "port": "1"}
    items = (await api.request("list", query=CACHED)).body["items"]
    assert [item["spec"] for item in items] == [{"host": "a", "port": "1"}, {"host": "b", "port": "1"}]
    table = (await api.request("list", query=CACHED, form=("Table", "v1"))).body
    assert [row["cells"] for row in table["rows"]] == [["a", "a"], ["b", "b"]]
    assert (await api.request("list", query=f"{CACHED}&fieldSelector=spec.host=b")).body["items"] == items[1:]
    assert [event["object"] for event in await api.watch(count=2)] == items
    assert webhook.converted == ["a", "b"]


async def test_writes_reach_the_watch_cache_without_a_read(api, webhook):
    await create_objects(api, "bad1", "bad2")
    await eventually(lambda: webhook.converted == ["bad1", "bad2"] and not webhook.in_flight)
    webhook.change = corrupt
    assert len((await api.request("list", query=CACHED)).body["items"]) == 2


async def test_get_from_etcd_does_not_wait_for_a_call_that_hangs(api, webhook):
    hanging = webhook.held["a"] = asyncio.Event()
    await create_objects(api, "a")
    await eventually(lambda: webhook.in_flight)
    del webhook.held["a"]
    assert (await api.request("get", "a")).code == 200
    hanging.set()


async def test_writes_are_not_converted_after_the_webhook_is_removed(api, webhook):
    await create_objects(api, "a")
    await eventually(lambda: webhook.converted)
    patch = {"spec": {"conversion": {"strategy": "None", "webhook": None}}}
    assert (await api.request("patch", "kilns.example.com", patch, of=CRDS, type=MERGE)).code == 200
    await create_objects(api, "b")
    assert len((await api.request("list")).body["items"]) == 2
    assert webhook.converted == ["a"]


async def test_lists_come_from_the_watch_cache(api, webhook):
    await create_objects(api, "a", "b", "c")
    page = (await api.request("list", query="limit=1")).body["metadata"]
    revision = f"resourceVersion={page['resourceVersion']}"
    for query in ("", f"limit=1&continue={page['continue']}", f"{revision}&limit=2", "fieldSelector=spec.host=b"):
        assert (await api.request("list", query=query)).code == 200
    assert webhook.converted == ["a", "b", "c"]


async def test_namespace_stays_terminating_while_the_webhook_fails(api, webhook, monkeypatch):
    monkeypatch.setattr(namespaces, "RETRY_SECONDS", 0.01)
    of = ("", "v1", "namespaces")
    await api.request("create", body={"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "n"}}, of=of)
    assert (await api.request("create", body=kiln("bad", spec={"host": "a", "port": "1"}), namespace="n")).code == 201
    webhook.change = corrupt

    async def reports_failure() -> bool:
        return FAILED in str((await api.request("get", "n", of=of)).body["status"])

    controller = namespaces.NamespaceController(api.registry, grace=0)
    await controller.start()
    try:
        await api.request("delete", "n", of=of)
        await eventually(reports_failure)
        webhook.change = lambda review: review
        await eventually(lambda: api.registry.cache.get("/registry/namespaces/n") is None)
    finally:
        await controller.stop()


@pytest.mark.slow
async def test_garbage_is_collected_only_when_the_webhook_works(api, webhook):
    owner = {"apiVersion": "example.com/v1", "kind": "Kiln", "name": "gone", "uid": "1"}
    orphan = kiln("bad", spec={"host": "a", "port": "1"}, metadata={"ownerReferences": [owner]})
    assert (await api.request("create", body=orphan)).code == 201
    webhook.change = corrupt
    webhook.reviews.clear()
    collector = GarbageCollector(api.registry)
    await collector.start()
    try:
        await eventually(lambda: len(webhook.reviews) > 1)
        assert (await api.request("get", "bad", version="v1beta1")).code == 200
        webhook.change = lambda review: review
        await eventually(lambda: not api.registry.cache.has_prefix("/registry/example.com/kilns/"))
    finally:
        await collector.stop()


@pytest.mark.slow
async def test_concurrent_lists_convert_each_object_once(api, webhook):
    await create_objects(api, *(f"k{number:03}" for number in range(100)))
    lists = await asyncio.gather(*(api.request("list") for _ in range(5)))
    assert [len(response.body["items"]) for response in lists] == [100] * 5
    assert len(webhook.converted) == len(set(webhook.converted)) == 100
    assert webhook.max_in_flight == 32


async def test_new_revision_is_converted_again(api, webhook):
    await create_objects(api, "a")
    await api.request("get", "a", query=CACHED)
    await api.request("patch", "a", {"spec": {"hostPort": "z:9"}}, version="v1beta1", type=MERGE)
    assert (await api.request("get", "a", query=CACHED)).body["spec"] == {"host": "z", "port": "9"}
    assert webhook.converted == ["a", "a"]


async def test_write_converts_to_storage_version_and_back(api, webhook):
    created = await api.request("create", body=kiln("a", spec={"host": "a", "port": "1"}))
    assert (created.code, created.body["spec"]) == (201, {"host": "a", "port": "1"})
    assert [review["request"]["desiredAPIVersion"] for review in webhook.reviews] == [
        "example.com/v1beta1",
        "example.com/v1",
    ]
    assert all(
        "resourceVersion" not in obj["metadata"] for review in webhook.reviews for obj in review["request"]["objects"]
    )
    patched = await api.request("patch", "a", {"spec": {"port": "2"}}, type=MERGE)
    assert (patched.body["spec"], patched.body["metadata"]["generation"]) == ({"host": "a", "port": "2"}, 2)
    assert (await api.request("get", "a", version="v1beta1")).body["spec"] == {"hostPort": "a:2"}
    assert (await api.request("delete", "a")).code == 200


async def test_converted_objects_are_pruned(api, webhook):
    def change(review: Json) -> Json:
        for obj in review["response"]["convertedObjects"]:
            obj["spec"]["more"] = obj["more"] = 1
        return review

    webhook.change = change
    created = await api.request("create", body=kiln("a", spec={"host": "a", "port": "1"}))
    assert created.body["spec"] == {"host": "a", "port": "1"}
    assert "more" not in created.body


async def test_hung_webhook_does_not_delay_other_crds(api, webhook):
    await create_objects(api, "a", "b", "hung")
    webhook.held["hung"] = asyncio.Event()
    waiting = [asyncio.create_task(api.request("get", "hung")), asyncio.create_task(api.request("list"))]
    watching = asyncio.create_task(api.watch(count=4))
    await eventually(lambda: "hung" in webhook.converted)
    assert len((await api.request("list", version="v1beta1")).body["items"]) == 3
    assert (await api.request("get", "a")).code == 200
    assert (await api.request("create", body=kiln("c", spec={"host": "c", "port": "1"}))).code == 201
    assert (
        await api.request("patch", "hung", {"spec": {"hostPort": "x:1"}}, version="v1beta1", type=MERGE)
    ).code == 200
    assert not any(task.done() for task in (*waiting, watching))
    webhook.held["hung"].set()
    assert [response.code for response in await asyncio.gather(*waiting)] == [200, 200]
    assert {event["object"]["metadata"]["name"] for event in await watching} == {"a", "b", "c", "hung"}


async def test_cancelled_reader_does_not_cancel_shared_call(api, webhook):
    await create_objects(api, "a")
    webhook.held["a"] = asyncio.Event()
    leaving, staying = (asyncio.create_task(api.request("get", "a", query=CACHED)) for _ in range(2))
    await eventually(lambda: "a" in webhook.converted)
    leaving.cancel()
    webhook.held["a"].set()
    assert (await staying).code == 200
    assert webhook.converted == ["a"]


def corrupt(review: Json) -> Json:
    names = [obj["metadata"]["name"] for obj in review["response"]["convertedObjects"]]
    if any(name.startswith("bad") for name in names):
        review["response"]["result"] = {"status": "Failed", "message": f"spoiled: {names[0]}"}
    return review


async def test_unconvertible_object_fails_only_requests_that_include_it(api, webhook):
    await create_objects(api, "bad1", "bad2", "good")
    webhook.change = corrupt
    for _ in range(2):
        failed = await api.request("list")
        assert failed.body == {
            "kind": "Status",
            "apiVersion": "v1",
            "metadata": {},
            "status": "Failure",
            "message": FAILED + "spoiled: bad1",
            "code": 500,
        }
    assert (await api.request("get", "good")).code == 200
    assert len((await api.request("list", version="v1beta1")).body["items"]) == 3
    webhook.change = lambda review: review
    assert len((await api.request("list")).body["items"]) == 3


async def test_list_shares_the_call_of_another_reader(api, webhook):
    await create_objects(api, "a", "b")
    webhook.held = {"a": asyncio.Event(), "b": asyncio.Event()}
    getting = asyncio.create_task(api.request("get", "a", query=CACHED))
    await eventually(lambda: "a" in webhook.converted)
    listing = asyncio.create_task(api.request("list"))
    await eventually(lambda: "b" in webhook.converted)
    webhook.held["a"].set()
    assert (await getting).code == 200
    webhook.held["b"].set()
    assert len((await listing).body["items"]) == 2
    assert webhook.converted == ["a", "b"]


async def test_watch_cache_is_filled_even_if_the_list_is_cancelled(api, webhook):
    await create_objects(api, *(f"k{number:03}" for number in range(100)))
    webhook.held["k000"] = asyncio.Event()
    webhook.held.update({f"k{number:03}": webhook.held["k000"] for number in range(100)})
    listing = asyncio.create_task(api.request("list"))
    await eventually(lambda: webhook.in_flight == 32)
    listing.cancel()
    await asyncio.sleep(0)
    webhook.held["k000"].set()
    await eventually(lambda: len(webhook.converted) == 100)
    assert len((await api.request("list", query=CACHED)).body["items"]) == 100
    assert len(webhook.converted) == 100


async def test_webhook_request_does_not_depend_on_caches(api, webhook):
    async def sent(*versions: Json) -> Json:
        changed = await api.request("patch", "kilns.example.com", {"spec": {"versions": versions}}, of=CRDS, type=MERGE)
        assert changed.code == 200
        assert (await api.request("get", "a")).body["spec"] == {"host": "a", "port": "1"}
        return webhook.reviews[-1]["request"]["objects"][0]

    stored, other = VERSIONS
    await create_objects(api, "a")
    first = await sent(stored, {**other, "selectableFields": []})
    served = (await api.request("get", "a", version="v1beta1")).body
    del served["metadata"]["resourceVersion"]
    assert first == served
    assert await sent({**stored, "selectableFields": []}, other) == first
    assert await sent(stored, other) == first
    filled = version("v1beta1", "hostPort", storage=True)
    filled["schema"]["openAPIV3Schema"]["properties"]["more"] = {"type": "integer", "default": 1}
    assert await sent(filled, other) == {**first, "more": 1}
    assert await sent(stored, other) == first


async def test_selectors_use_converted_labels(api, webhook):
    def change(review: Json) -> Json:
        for obj in review["response"]["convertedObjects"]:
            obj["metadata"]["labels"] = {"converted": obj["metadata"]["name"]}
        return review

    await create_objects(api, "a", "b")
    webhook.change = change
    found = (await api.request("list", query="labelSelector=converted=b")).body["items"]
    assert [item["metadata"]["name"] for item in found] == ["b"]
    assert (await api.request("list", query="labelSelector=converted", version="v1beta1")).body["items"] == []


async def test_selectors_use_the_latest_conversion(api, webhook):
    def change(review: Json) -> Json:
        for obj in review["response"]["convertedObjects"]:
            obj["metadata"]["labels"], obj["spec"]["host"] = {"turn": "second"}, "other"
        return review

    async def count(query: str) -> int:
        return len((await api.request("list", query=f"{CACHED}&{query}")).body["items"])

    await create_objects(api, "a")
    assert (await count("labelSelector=turn"), await count("fieldSelector=spec.host=other")) == (0, 0)
    webhook.change = change
    assert (await api.request("get", "a")).body["spec"]["host"] == "other"  # A get calls the webhook again.
    assert (await count("labelSelector=turn"), await count("fieldSelector=spec.host=other")) == (1, 1)


async def test_object_is_stored_even_if_response_conversion_fails(api, webhook):
    def change(review: Json) -> Json:
        if review["response"]["convertedObjects"][0]["apiVersion"] == "example.com/v1":
            review["response"]["result"] = {"status": "Failed", "message": "no way back"}
        return review

    webhook.change = change
    assert (
        await api.request("create", body=kiln("a", spec={"host": "a", "port": "1"}))
    ).message == FAILED + "no way back"
    assert (await api.request("get", "a", version="v1beta1")).body["spec"] == {"hostPort": "a:1"}


async def test_dry_run_detects_existing_name_before_conversion(api, webhook):
    await create_objects(api, "bad")
    webhook.change = corrupt
    for query, reported in (
        ("dryRun=All", 'kilns.example.com "bad" already exists'),
        ("", FAILED.replace("v1beta1", "v1") + "spoiled: bad"),
    ):
        assert (
            await api.request("create", body=kiln("bad", spec={"host": "a", "port": "1"}), query=query)
        ).message == reported


async def test_unconvertible_apply_stores_nothing(api, webhook):
    await create_objects(api, "bad")
    before = (await api.request("get", "bad", version="v1beta1")).body
    webhook.change = corrupt
    for version in ("v1", "v1beta1"):
        body = kiln("bad", version=version, metadata={"labels": {"a": "b"}})
        response = await api.request("patch", "bad", body, version=version, type=APPLY, query="fieldManager=me")
        assert response.code == (500 if version == "v1" else 200)
        if version == "v1":
            assert response.message == FAILED + "spoiled: bad"
            assert (await api.request("get", "bad", version="v1beta1")).body == before


async def test_managed_fields_record_the_request_version(api):
    for manager, version, spec in (("old", "v1beta1", {"hostPort": "a:1"}), ("new", "v1", {"host": "a", "port": "1"})):
        body = kiln("a", version=version, spec=spec)
        response = await api.request("patch", "a", body, version=version, type=APPLY, query=f"fieldManager={manager}")
        assert response.code in {200, 201}, response.body
    entries = {one["manager"]: one for one in response.body["metadata"]["managedFields"]}
    assert {name: (one["apiVersion"], [*one["fieldsV1"]["f:spec"]]) for name, one in entries.items()} == {
        "old": ("example.com/v1beta1", ["f:hostPort"]),
        "new": ("example.com/v1", ["f:host", "f:port"]),
    }
    body = kiln("a", spec={"host": "b", "port": "1"})
    rejected = await api.request("patch", "a", body, type=APPLY, query="fieldManager=other")
    assert rejected.code == 409
    assert {cause["field"] for cause in rejected.body["details"]["causes"]} == {".spec.host", ".spec.hostPort"}


async def test_watch_retries_failed_conversions(api, webhook, monkeypatch):
    monkeypatch.setattr("crdkit.apiserver.registry.handlers.watch._RETRY_DELAYS", (0.001,))
    await create_objects(api, "bad", "good")
    webhook.change = corrupt
    watching = asyncio.create_task(api.watch(CACHED, count=2))
    await eventually(lambda: len(webhook.reviews) >= 10)
    assert not watching.done()
    webhook.change = lambda review: review
    assert [event["object"]["metadata"]["name"] for event in await watching] == ["bad", "good"]


async def test_objects_stored_in_a_removed_version_cannot_be_read(api):
    await create_objects(api, "a")
    crd = (
        await api.request("get", "kilns.example.com", of=("apiextensions.k8s.io", "v1", "customresourcedefinitions"))
    ).body
    crd["spec"]["versions"] = [version("v1", "host", "port", storage=True)]
    crd["status"]["storedVersions"] = ["v1"]
    of = ("apiextensions.k8s.io", "v1", "customresourcedefinitions")
    assert (await api.request("update", crd["metadata"]["name"], crd, of=of, subresource="status")).code == 200
    crd["metadata"].pop("resourceVersion")
    patch = {"spec": {"versions": crd["spec"]["versions"]}}
    assert (await api.request("patch", crd["metadata"]["name"], patch, of=of, type=MERGE)).code == 200
    assert (
        await api.request("get", "a")
    ).message == "request to convert CR from an invalid group/version: example.com/v1beta1"


@pytest.mark.slow
async def test_hung_https_webhook_does_not_delay_other_requests(tmp_path, monkeypatch):
    """The waiting readers outnumber the webhook's connection limit."""
    monkeypatch.setattr(transport, "MAX_CONNECTIONS_PER_WEBHOOK", 20)
    authority, held = CertificateAuthority(), asyncio.Event()

    async def hang(_: ReceivedRequest) -> bytes:
        await held.wait()
        return b""

    async def response(posted: ReceivedRequest) -> bytes:
        return http_response(review_response(lambda review: review, posted.body))

    async def converts_by(running: WebhookServer, api: Api, plural: str, kind: str) -> None:
        names = {"plural": plural, "kind": kind}
        body = kiln_crd(
            versions=VERSIONS, names=names, conversion=conversion(url=running.url, ca_bundle=authority.ca_bundle)
        )
        body["metadata"]["name"] = f"{plural}.example.com"
        assert (await api.request("create", body=body, of=CRDS)).code == 201
        for name in ("a", "b"):
            obj = {**kiln(name, version="v1beta1", spec={"hostPort": "a:1"}), "kind": kind}
            assert (await api.request("create", body=obj, of=("example.com", "v1beta1", plural))).code == 201

    context = authority.issue(tmp_path)
    async with webhook_server(hang, context) as hung, webhook_server(response, context) as good:
        caller = HttpCaller()
        async for api in serving(ConverterFactory(caller)):
            await converts_by(hung, api, "kilns", "Kiln")
            await converts_by(good, api, "pots", "Pot")
            waiting = [asyncio.create_task(api.request("get", name)) for name in ("a", "b") for _ in range(20)]
            waiting += [asyncio.create_task(api.watch(count=2))]
            waiting += [
                asyncio.create_task(api.request("create", body=kiln(f"n{n}", spec={"host": "h", "port": "1"})))
                for n in range(30)
            ]
            await eventually(lambda: hung.in_flight == 20)
            async with asyncio.timeout(TIMEOUT):
                assert len((await api.request("list", of=("example.com", "v1", "pots"))).body["items"]) == 2
                assert [
                    event["object"]["metadata"]["name"] for event in await api.watch(count=2, version="v1beta1")
                ] == ["a", "b"]
                assert (
                    await api.request("patch", "a", {"spec": {"hostPort": "x:1"}}, version="v1beta1", type=MERGE)
                ).code == 200
                assert (await api.request("delete", "b", version="v1beta1")).code == 200
                assert (await api.request("get", "kilns.example.com", of=CRDS)).code == 200
            assert not any(task.done() for task in waiting)
            for task in waiting:
                task.cancel()
            await asyncio.gather(*waiting, return_exceptions=True)
            held.set()
        await caller.close()


@pytest.mark.slow
async def test_concurrent_clients_convert_both_ways_over_https(tmp_path):
    authority = CertificateAuthority()

    async def response(posted: ReceivedRequest) -> bytes:
        return http_response(review_response(lambda review: review, posted.body))

    async def client(api: Api, name: str) -> None:
        for round_ in range(3):
            host = f"{name}-{round_}"
            body = kiln(host, spec={"host": host, "port": "1"})
            assert (await api.request("create", body=body)).body["spec"] == {"host": host, "port": "1"}
            assert (await api.request("get", host, version="v1beta1")).body["spec"] == {"hostPort": f"{host}:1"}
            patched = await api.request(
                "patch", host, {"spec": {"hostPort": f"{host}:2"}}, version="v1beta1", type=MERGE
            )
            assert patched.code == 200
            assert (await api.request("get", host)).body["spec"] == {"host": host, "port": "2"}
            assert (await api.request("list")).code == 200

    async with webhook_server(response, authority.issue(tmp_path)) as running:
        caller = HttpCaller()
        async for api in serving(ConverterFactory(caller)):
            await api.create_crd(
                versions=VERSIONS, conversion=conversion(url=f"{running.url}/convert", ca_bundle=authority.ca_bundle)
            )
            await asyncio.gather(*(client(api, f"client{number}") for number in range(32)))
            assert len((await api.request("list")).body["items"]) == 96
        await caller.close()
    assert running.connections < len(running.requests) / 2


async def test_watch_catches_up_through_an_unreliable_webhook(api, webhook, monkeypatch):
    monkeypatch.setattr("crdkit.apiserver.registry.handlers.watch._RETRY_DELAYS", (0.001,))
    await create_objects(api, "bad")
    start = (await api.request("get", "bad")).body["metadata"]["resourceVersion"]
    for port in "23456":
        await api.request("patch", "bad", {"spec": {"hostPort": f"bad:{port}"}}, type=MERGE, version="v1beta1")
    webhook.change = lambda review: review if len(webhook.reviews) % 3 else corrupt(review)
    events = await api.watch(f"resourceVersion={start}", count=5)
    assert [event["object"]["spec"]["port"] for event in events] == list("23456")


async def test_apply_in_a_new_version_sends_no_empty_object_to_the_webhook(api):
    for name, spec in (("v1beta1", {"hostPort": "a:1"}), ("v1", {"host": "b", "port": "2"})):
        body = kiln(version=name, metadata={"labels": {"version": name}}, spec=spec)
        response = await api.request("patch", "a", body, version=name, type=APPLY, query="fieldManager=operator")
        assert response.body.get("spec") == spec, response.body
