"""Stored objects are pruned, defaulted and validated by the current schema."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Any

import pytest

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.version import V1_36
from crdkit.apiserver.controllers.manager import CRDControllers
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.sqlite import SqliteDriver
from tests.support.apiserver.registry import CRDS, MERGE, Api, kiln

pytestmark = pytest.mark.slow

Json = Any
KEY = "/registry/example.com/kilns/default/a"


@pytest.fixture
def store(tmp_path: Path) -> Path:
    return tmp_path / "store"


@asynccontextmanager
async def running(store: Path) -> AsyncIterator[Api]:
    cache = Cache(await SqliteDriver.open(store))
    await cache.start()
    registry = Registry(cache, V1_36)
    await registry.start(CRDControllers(registry))
    yield Api(registry)
    await registry.stop()
    await cache.close()


def inner(**properties: Json) -> Json:
    """Return a schema with a part that the patches do not touch."""
    of_spec = {
        "heat": {"type": "integer", "maximum": 2000},
        "inner": {"type": "object", "properties": {"kept": {"type": "string"}, **properties}},
    }
    return {"type": "object", "properties": {"spec": {"type": "object", "properties": of_spec}}}


BEFORE = inner(glaze={"type": "string"})
AFTER = inner(mode={"type": "string", "default": "slow"})
"""Removes one field of the untouched part and adds one with a default."""
SPEC = {"heat": 1, "inner": {"kept": "a", "glaze": "b"}}
INNER_AFTER = {"kept": "a", "mode": "slow"}


def versions(schema: Json) -> list[Json]:
    return [{"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": schema}}]


async def replace_schema(api: Api, schema: Json) -> None:
    assert (
        await api.request("patch", "kilns.example.com", {"spec": {"versions": versions(schema)}}, of=CRDS, type=MERGE)
    ).code == 200


async def change(api: Api, heat: int) -> Json:
    response = await api.request("patch", "a", {"spec": {"heat": heat}}, type=MERGE)
    assert response.code == 200, response.body
    return response.body["spec"]


async def use(api: Api) -> None:
    """Create and update an object, so that its serialization is cached."""
    await api.create_crd(versions=versions(BEFORE))
    await api.request("create", body=kiln(spec=SPEC))
    for heat in range(2):
        await change(api, heat)


def stored(api: Api) -> Json:
    entry = api.registry.cache.get(KEY)
    assert entry is not None
    return json.decode(entry.value)["spec"]


async def assert_new_schema_applies(api: Api) -> None:
    assert (await api.request("get", "a")).body["spec"]["inner"] == INNER_AFTER
    assert await change(api, 30) == {"heat": 30, "inner": INNER_AFTER}
    assert stored(api) == {"heat": 30, "inner": INNER_AFTER}
    rejected = await api.request("patch", "a", {"spec": {"heat": 2001}}, type=MERGE)
    assert rejected.causes == ["spec.heat: Invalid value: 2001: spec.heat in body should be less than or equal to 2000"]


async def test_changed_schema_applies_to_stored_objects(store: Path) -> None:
    async with running(store) as api:
        await use(api)
        await replace_schema(api, AFTER)
        await assert_new_schema_applies(api)


async def test_schema_change_survives_a_restart(store: Path) -> None:
    async with running(store) as api:
        await use(api)
        await replace_schema(api, AFTER)
    async with running(store) as api:
        await assert_new_schema_applies(api)


async def test_reverted_schema_applies_to_stored_objects(store: Path) -> None:
    async with running(store) as api:
        await use(api)
        await replace_schema(api, AFTER)
        await change(api, 30)
        await replace_schema(api, BEFORE)
        assert (await api.request("get", "a")).body["spec"] == {"heat": 30, "inner": {"kept": "a"}}
        for heat in range(2):
            assert await change(api, heat) == {"heat": heat, "inner": {"kept": "a"}}
        await replace_schema(api, AFTER)
        assert await change(api, 30) == {"heat": 30, "inner": INNER_AFTER}


async def test_recreated_crd_uses_its_new_schema(store: Path) -> None:
    async with running(store) as api:
        await use(api)
        await api.request("delete", "kilns.example.com", of=CRDS)
        await api.wait_for_code(404, "get", "kilns.example.com", of=CRDS)
        await api.create_crd(versions=versions(AFTER))
        assert (await api.request("create", body=kiln(spec=SPEC))).body["spec"]["inner"] == INNER_AFTER
        assert await change(api, 30) == {"heat": 30, "inner": INNER_AFTER}
