"""Deletions of CRDs, namespaces and dependents resume after a restart."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

import pytest

from crdkit.apimachinery.meta.version import V1_36
from crdkit.apiserver.controllers.manager import ControllerManager, CRDControllers
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.sqlite import SqliteDriver
from scripts.support.waiting import eventually
from tests.support.apiserver.registry import CRDS, MERGE, Api, kiln

pytestmark = pytest.mark.slow

NAMESPACES = ("", "v1", "namespaces")
KILNS = "/registry/example.com/kilns/"
CRD_KEY = "/registry/apiextensions.k8s.io/customresourcedefinitions/kilns.example.com"


@pytest.fixture
def store(tmp_path: Path) -> Path:
    return tmp_path / "store"


@asynccontextmanager
async def running(store: Path, *, controllers: bool = True) -> AsyncIterator[Api]:
    cache = Cache(await SqliteDriver.open(store))
    await cache.start()
    registry = Registry(cache, V1_36)
    await registry.start(CRDControllers(registry))
    manager = ControllerManager(registry, grace=0)
    if controllers:
        await manager.start()
    yield Api(registry)
    if controllers:
        await manager.stop()
    await registry.stop()
    await cache.close()


async def test_crd_deletion_resumes(store: Path) -> None:
    async with running(store) as api:
        await api.create_crd()
        for number in range(5):
            await api.request("create", body=kiln(f"a{number}"))
        assert (await api.request("delete", "kilns.example.com", of=CRDS)).code == 200
        assert api.registry.cache.get(CRD_KEY) is not None
    async with running(store) as api:
        await eventually(lambda: api.registry.cache.get(CRD_KEY) is None)
        assert not api.registry.cache.list(KILNS).entries


async def test_crd_keeps_waiting_for_finalizers(store: Path) -> None:
    async with running(store) as api:
        await api.create_crd()
        await api.request("create", body=kiln("held", metadata={"finalizers": ["example.com/hold"]}))
        await api.request("delete", "kilns.example.com", of=CRDS)
        await eventually(lambda: b'"deletionTimestamp"' in api.registry.cache.list(KILNS).entries[0].value)
    async with running(store) as api:
        response = await api.request("patch", "held", {"metadata": {"finalizers": None}}, type=MERGE)
        assert response.code == 200
        await eventually(lambda: api.registry.cache.get(CRD_KEY) is None)


async def test_namespace_deletion_resumes(store: Path) -> None:
    async with running(store, controllers=False) as api:
        await api.create_crd()
        await api.request(
            "create", body={"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "n"}}, of=NAMESPACES
        )
        await api.request("create", body=kiln(), namespace="n")
        await api.request("delete", "n", of=NAMESPACES)
    async with running(store) as api:
        await eventually(lambda: api.registry.cache.get("/registry/namespaces/n") is None)
        assert not api.registry.cache.list(KILNS).entries


@pytest.mark.parametrize("policy", ["Background", "Foreground"])
async def test_garbage_collection_resumes(store: Path, policy: str) -> None:
    async with running(store, controllers=False) as api:
        await api.create_crd()
        uid = (await api.request("create", body=kiln("owner"))).body["metadata"]["uid"]
        owner = {
            "apiVersion": "example.com/v1",
            "kind": "Kiln",
            "name": "owner",
            "uid": uid,
            "blockOwnerDeletion": True,
        }
        await api.request("create", body=kiln("dependent", metadata={"ownerReferences": [owner]}))
        await api.request("delete", "owner", query=f"propagationPolicy={policy}")
    async with running(store) as api:
        await eventually(lambda: not api.registry.cache.list(KILNS).entries)
