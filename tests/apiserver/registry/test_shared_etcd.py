"""Two registries on one etcd behave as one."""

import asyncio
from collections.abc import AsyncIterator

import pytest

from crdkit.apimachinery.meta.version import V1_36
from crdkit.apiserver.controllers.manager import CRDControllers
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.resources.stored_values import StoredValueDecoder
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.etcd.driver import EtcdDriver
from scripts.support.etcd import Etcd
from scripts.support.waiting import eventually
from tests.support.apiserver.registry import CRDS, MERGE, Api, kiln, kiln_crd
from tests.support.programs import needs_etcd

pytestmark = needs_etcd

NAMESPACES = ("", "v1", "namespaces")


class Shared(Api):
    """Lets the cache catch up before each request, as the server does."""

    async def request(self, *args: object, **options: object) -> object:
        await self.registry.cache.catch_up()
        return await super().request(*args, **options)


@pytest.fixture
async def apis(etcd: Etcd, request: pytest.FixtureRequest) -> AsyncIterator[list[Shared]]:
    registries = []
    for _ in range(2):
        driver = await EtcdDriver.open(
            etcd.settings(root=f"/{request.node.name}", compacts=False), decoder=StoredValueDecoder(V1_36)
        )
        cache = Cache(driver)
        await cache.start()
        registries.append(Registry(cache, V1_36, controllers=False))
    await asyncio.gather(*(registry.start(CRDControllers(registry)) for registry in registries))
    yield [Shared(registry) for registry in registries]
    for registry in registries:
        await registry.stop()
        await registry.cache.close()


async def test_crd_created_on_one_server_is_served_by_the_other(apis: list[Shared]) -> None:
    here, there = apis
    await here.create_crd()
    assert (await there.request("create", body=kiln(spec={"heat": 1}))).code == 201
    assert (await here.request("get", "a")).body["spec"] == {"heat": 1}
    assert (await here.request("create", body=kiln())).code == 409


async def test_name_conflicts_resolve_consistently(apis: list[Shared]) -> None:
    """Both servers run the naming controller, yet only one CRD gets the names."""
    twin = kiln_crd()
    twin["metadata"]["name"] = "ovens.example.com"
    twin["spec"]["names"] = {"plural": "ovens", "singular": "oven", "kind": "Kiln", "listKind": "KilnList"}
    await asyncio.gather(apis[0].create_crd(), apis[1].request("create", body=twin, of=CRDS))
    states = []
    for api in apis:
        listed = (await api.request("list", of=CRDS)).body["items"]
        accepted = [one["status"]["acceptedNames"].get("kind") for one in listed]
        states.append(sorted(str(kind) for kind in accepted))
    assert states[0] == states[1]
    assert states[0].count("Kiln") == 1


async def test_concurrent_patches_are_all_applied(apis: list[Shared]) -> None:
    await apis[0].create_crd(schema={"type": "object", "x-kubernetes-preserve-unknown-fields": True})
    await apis[0].request("create", body=kiln())

    async def patch(api: Shared, number: int) -> None:
        response = await api.request("patch", "a", {"spec": {f"f{number}": number}}, type=MERGE)
        assert response.code == 200

    await asyncio.gather(*(patch(apis[number % 2], number) for number in range(40)))
    for api in apis:
        assert (await api.request("get", "a")).body["spec"] == {f"f{number}": number for number in range(40)}


async def test_crd_deletion_leaves_no_concurrently_created_objects(apis: list[Shared]) -> None:
    here, there = apis
    await here.create_crd()
    codes: list[int] = []

    async def write(worker: int) -> None:
        for number in range(1_000):
            response = await there.request("create", body=kiln(f"k{worker}-{number}"))
            codes.append(response.code)
            if response.code == 404:
                return

    workers = [asyncio.create_task(write(worker)) for worker in range(4)]
    await eventually(lambda: codes.count(201) >= 20)
    assert (await here.request("delete", "kilns.example.com", of=CRDS)).code == 200
    await asyncio.gather(*workers)
    await here.wait_for_code(404, "get", "kilns.example.com", of=CRDS)
    assert 201 in codes
    assert set(codes) <= {201, 403, 404}  # 403: it is being deleted
    for api in apis:
        await api.registry.cache.catch_up()
        assert api.registry.cache.list("/registry/example.com/").entries == []


async def test_terminating_namespace_rejects_creates_on_the_other_server(apis: list[Shared]) -> None:
    here, there = apis
    await here.create_crd()
    await here.request("create", body={"metadata": {"name": "gone"}}, of=NAMESPACES)
    deletion = asyncio.create_task(here.request("delete", "gone", of=NAMESPACES))
    responses = await asyncio.gather(
        *(there.request("create", body=kiln(f"k{number}"), namespace="gone") for number in range(30))
    )
    await deletion
    marked = (await here.request("get", "gone", of=NAMESPACES)).body["metadata"]["resourceVersion"]
    for response in responses:
        assert response.code == 403 or int(response.body["metadata"]["resourceVersion"]) < int(marked)
    assert (await there.request("create", body=kiln("late"), namespace="gone")).code == 403
