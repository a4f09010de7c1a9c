"""Storage version migration and its effect on a CRD's status."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Any

import pytest

from crdkit.apimachinery.meta.conditions import is_true
from crdkit.apimachinery.meta.version import DEFAULT, V1_35, V1_36, V1_37, KubeVersion
from crdkit.apimachinery.scheme.runtime_config import configure
from crdkit.apiserver.controllers.manager import CRDControllers
from crdkit.apiserver.controllers.storage_migration import (
    StorageMigrationController,
    is_pending,
    mark_finished,
    mark_running,
)
from crdkit.apiserver.conversion.factory import ConverterFactory
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.memory import MemoryDriver
from crdkit.options.syntax import parse_runtime_config
from scripts.support.waiting import eventually
from tests.support.apiserver.conversion_doubles import FakeWebhook, conversion
from tests.support.apiserver.registry import CRDS, MERGE, Api, kiln

Json = Any
MIGRATIONS = ("storagemigration.k8s.io", "v1beta1", "storageversionmigrations")
NAME = "kilns.example.com"
KEY = "/registry/example.com/kilns/default/"


def versions(stored: str) -> list[Json]:
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    return [{"name": name, "served": True, "storage": name == stored, "schema": schema} for name in ("v1beta1", "v1")]


@pytest.fixture
def webhook() -> FakeWebhook:
    return FakeWebhook()


@pytest.fixture(autouse=True)
def short_waits(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("crdkit.apiserver.controllers.storage_migration.DISCOVERY_TIMEOUT", 0.05)
    monkeypatch.setattr("crdkit.apiserver.controllers.storage_migration.MIN_DURATION", 0.01)


@asynccontextmanager
async def migrating(cache: Cache, webhook: FakeWebhook, kube: KubeVersion = V1_36) -> AsyncIterator[Api]:
    """Run a registry and the migration controller on an existing cache."""
    registry = Registry(cache, kube, conversion=ConverterFactory(webhook))
    await registry.start(CRDControllers(registry))
    controller = StorageMigrationController(registry)
    await controller.start()
    yield Api(registry)
    await controller.stop()
    await registry.stop()


@pytest.fixture
async def api(webhook: FakeWebhook) -> AsyncIterator[Api]:
    cache = Cache(MemoryDriver())
    await cache.start()
    async with migrating(cache, webhook) as api:
        yield api
    await cache.close()


def migration(name: str, resource: str = "kilns", group: str = "example.com") -> Json:
    return {
        "apiVersion": "storagemigration.k8s.io/v1beta1",
        "kind": "StorageVersionMigration",
        "metadata": {"name": name},
        "spec": {"resource": {"group": group, "resource": resource}},
    }


async def create_migration(api: Api, name: str = "m", **target: str) -> None:
    assert (await api.request("create", body=migration(name, **target), of=MIGRATIONS)).code == 201


async def outcome(api: Api, name: str = "m") -> list[tuple[str, str, str, str]]:
    """Wait for a migration to finish and return its conditions."""

    async def final_conditions() -> list[dict[str, str]]:
        conditions = (await api.request("get", name, of=MIGRATIONS)).body["status"].get("conditions")
        return conditions if conditions and conditions[0]["status"] == "False" else []

    conditions = await eventually(final_conditions)
    return [(item["type"], item["status"], item["reason"], item["message"]) for item in conditions]


async def crd_migration_status(api: Api) -> tuple[list[str], str, int]:
    """Return the CRD's storedVersions and the message and generation of its StorageMigrating condition."""
    status = (await api.request("get", NAME, of=CRDS)).body["status"]
    condition = next(item for item in status["conditions"] if item["type"] == "StorageMigrating")
    return status["storedVersions"], condition["message"], condition["observedGeneration"]


async def switch(api: Api, stored: str = "v1") -> None:
    assert (await api.request("patch", NAME, {"spec": {"versions": versions(stored)}}, of=CRDS, type=MERGE)).code == 200


COMPLETED = ("Running", "False", "MigrationCompleted", "Migration completed")
SUCCEEDED = ("Succeeded", "True", "StorageVersionMigrationSucceeded", "")


def failed(message: str) -> tuple[str, str, str, str]:
    return ("Failed", "True", "StorageVersionMigrationFailed", message)


async def test_objects_are_rewritten_in_the_storage_version(api):
    await api.create_crd(versions=versions("v1beta1"))
    for name in ("a", "b"):
        await api.request("create", body=kiln(name, version="v1beta1", spec={"heat": 1}), version="v1beta1")
    await switch(api)
    await api.request("create", body=kiln("new"))
    before = {entry.key: entry for entry in api.registry.cache.list(KEY).entries}
    assert before[KEY + "a"].value.startswith(b'{"apiVersion":"example.com/v1beta1"')
    await create_migration(api)
    assert await outcome(api) == [COMPLETED, SUCCEEDED]
    after = {entry.key: entry for entry in api.registry.cache.list(KEY).entries}
    assert all(entry.value.startswith(b'{"apiVersion":"example.com/v1"') for entry in after.values())
    assert after[KEY + "new"] == before[KEY + "new"]
    obj = (await api.request("get", "a")).body
    assert (obj["spec"], obj["metadata"]["generation"]) == ({"heat": 1}, 1)
    message = "The migration has succeeded and the stored versions have been updated"
    assert await crd_migration_status(api) == (["v1"], message, 2)


async def test_crd_changed_during_migration_keeps_its_stored_versions(api, webhook):
    await api.create_crd(versions=versions("v1beta1"), conversion=conversion())
    await api.request("create", body=kiln("a", version="v1beta1"), version="v1beta1")
    await switch(api)
    webhook.held["a"] = asyncio.Event()
    await create_migration(api)
    await eventually(lambda: webhook.reviews)
    assert await crd_migration_status(api) == (["v1beta1", "v1"], "Migration m is running", 2)
    await switch(api, "v1beta1")
    webhook.held["a"].set()
    assert await outcome(api) == [COMPLETED, SUCCEEDED]
    message = "The migration has succeeded but the stored versions have not been updated due to a generation mismatch"
    assert await crd_migration_status(api) == (["v1beta1", "v1"], message, 3)


async def test_conversion_failure_fails_the_migration(api, webhook):
    await api.create_crd(versions=versions("v1beta1"), conversion=conversion())
    await api.request("create", body=kiln("a", version="v1beta1"), version="v1beta1")
    await switch(api)
    webhook.change = lambda review: {
        **review,
        "response": {**review["response"], "result": {"status": "Failed", "message": "no"}},
    }
    await create_migration(api)
    message = "migration encountered unhandled error: conversion webhook for example.com/v1beta1, Kind=Kiln failed: no"
    assert await outcome(api) == [COMPLETED, failed(message)]
    assert await crd_migration_status(api) == (["v1"], "The migration has failed", 2)


async def test_migration_resumes_after_a_restart():
    """The first server stops while converting the second of three objects."""
    webhook, cache = FakeWebhook(), Cache(MemoryDriver())
    await cache.start()
    async with migrating(cache, webhook) as api:
        await api.create_crd(versions=versions("v1beta1"), conversion=conversion())
        for name in "abc":
            await api.request("create", body=kiln(name, version="v1beta1"), version="v1beta1")
        await switch(api)
        webhook.held["b"] = asyncio.Event()
        webhook.reviews.clear()
        await create_migration(api)
        await eventually(lambda: "b" in webhook.converted)  # The migrated "a" may be converted for the cache later.
        assert [
            item["type"] for item in (await api.request("get", "m", of=MIGRATIONS)).body["status"]["conditions"]
        ] == ["Running"]
    del webhook.held["b"]
    webhook.reviews.clear()
    async with migrating(cache, webhook) as api:
        assert await outcome(api) == [COMPLETED, SUCCEEDED]
        assert (await crd_migration_status(api))[0] == ["v1"]
    assert "a" not in webhook.converted, "a migrated object is not converted again"
    assert all(entry.value.startswith(b'{"apiVersion":"example.com/v1"') for entry in cache.list(KEY).entries)
    await cache.close()


async def test_migrations_of_one_resource_all_complete(api):
    await api.create_crd(versions=versions("v1"))
    for name in ("b", "a", "c"):
        await create_migration(api, name)
    for name in ("a", "b", "c"):
        assert await outcome(api, name) == [COMPLETED, SUCCEEDED]


@pytest.mark.parametrize(
    ("group", "resource", "outcomes"),
    [
        ("example.com", "kilns", failed("resource does not exist in discovery")),
        (
            "",
            "componentstatuses",
            failed(
                'resource "/v1, Resource=componentstatuses" does not support discovery operations: [update patch list]'
            ),
        ),
        (
            "authentication.k8s.io",
            "tokenreviews",
            failed(
                'resource "authentication.k8s.io/v1, Resource=tokenreviews" does not support discovery operations: [update patch list]'
            ),
        ),
        ("", "limitranges", SUCCEEDED),
        ("", "configmaps", SUCCEEDED),
    ],
)
async def test_resources_without_a_crd(api, group, resource, outcomes):
    await create_migration(api, group=group, resource=resource)
    assert await outcome(api) == [COMPLETED, outcomes]


async def test_deleted_migration_does_not_block_the_next(api):
    await create_migration(api)
    await eventually(lambda: b"Running" in api.registry.cache.get(StorageMigrationController.prefix + "m").value)
    assert (await api.request("delete", "m", of=MIGRATIONS)).code == 200
    await create_migration(api, "next")
    assert await outcome(api, "next") == [COMPLETED, failed("resource does not exist in discovery")]


def test_pending_migrations():
    new = {"metadata": {}, "status": {}}
    assert is_pending(new)
    assert is_pending(mark_running(new, "now", DEFAULT))
    assert not is_pending(mark_finished(mark_running(new, "now", DEFAULT), "later", None, DEFAULT))
    assert not is_pending(mark_finished(new, "later", "why", DEFAULT))
    assert not is_pending({"metadata": {"deletionTimestamp": "now"}, "status": {}})


@pytest.mark.parametrize(
    ("switches", "controllers", "served"),
    [({}, True, True), ({}, False, False), ({"true": ""}, True, False), ({"false": ""}, True, False)],
)
async def test_api_is_served_without_its_gate_only_with_controllers_and_unless_it_is_configured(
    switches, controllers, served
):
    kube = configure(
        V1_36, {}, parse_runtime_config(f"storagemigration.k8s.io/v1beta1={value}" for value in switches), pytest.fail
    )
    registry = Registry(Cache(MemoryDriver()), kube, controllers=controllers)
    assert (registry.find(*MIGRATIONS) is not None) is served


async def status(api: Api, **fields: Json) -> Json:
    return await api.request(
        "patch", "m", {"status": fields}, of=MIGRATIONS, subresource="status", type=MERGE, query="dryRun=All"
    )


def condition(kind: str, **fields: Json) -> Json:
    return {
        "type": kind,
        "status": "True",
        "reason": "A",
        "message": "",
        "lastTransitionTime": "2024-01-01T00:00:00Z",
        **fields,
    }


@pytest.mark.parametrize(
    ("given", "causes"),
    [
        (
            {"resourceVersion": "012"},
            ['status.resourceVersion: Invalid value: "012": resource version is not well formed: 012'],
        ),
        (
            {
                "conditions": [
                    condition("Succeeded"),
                    condition("Succeeded", status="", reason="-", lastTransitionTime=None),
                ]
            },
            [
                'status.conditions[1].type: Duplicate value: "Succeeded"',
                'status.conditions[1].status: Unsupported value: "": supported values: "False", "True", "Unknown"',
                "status.conditions[1].lastTransitionTime: Required value",
                (
                    'status.conditions[1].reason: Invalid value: "-": a condition reason must start with alphabetic character, optionally'
                    " followed by a string of alphanumeric characters or '_,:', and must end with an alphanumeric character or '_'"
                    " (e.g. 'my_name',  or 'MY_NAME',  or 'MyName',  or 'ReasonA,ReasonB',  or 'ReasonA:ReasonB', regex used for"
                    " validation is '[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?')"
                ),
            ],
        ),
        ({"conditions": [condition("Succeeded")]}, []),
    ],
)
async def test_status_validation(webhook, given, causes):
    cache = Cache(MemoryDriver())
    await cache.start()
    registry = Registry(cache, V1_36)
    await registry.start(CRDControllers(registry))
    api = Api(registry)
    await create_migration(api)
    response = await status(api, **given)
    assert (response.causes if causes else response.code) == (causes or 200)
    await registry.stop()
    await cache.close()


@pytest.mark.parametrize(("kube", "version", "stored"), [(V1_35, "v1beta1", ["v1beta1", "v1"]), (V1_37, "v1", ["v1"])])
async def test_other_releases(webhook: FakeWebhook, kube: KubeVersion, version: str, stored: list[str]) -> None:
    resource = (MIGRATIONS[0], version, MIGRATIONS[2])
    cache = Cache(MemoryDriver())
    await cache.start()
    async with migrating(cache, webhook, kube) as api:
        await api.create_crd(versions=versions("v1beta1"))
        await api.request("patch", NAME, {"spec": {"versions": versions("v1")}}, of=CRDS, type=MERGE)
        await api.request("create", body=migration("m") | {"apiVersion": "/".join(resource[:2])}, of=resource)

        async def succeeded() -> bool:
            return is_true((await api.request("get", "m", of=resource)).body, "Succeeded")

        await eventually(succeeded)
        assert (await api.request("get", NAME, of=CRDS)).body["status"]["storedVersions"] == stored
    await cache.close()


async def test_beta_migration_is_served_as_v1_after_an_upgrade(webhook: FakeWebhook) -> None:
    cache = Cache(MemoryDriver())
    await cache.start()
    async with migrating(cache, webhook) as api:
        await create_migration(api, resource="secrets", group="")
        await outcome(api)
    async with migrating(cache, webhook, V1_37) as api:
        response = await api.request("get", "m", of=(MIGRATIONS[0], "v1", MIGRATIONS[2]))
        assert response.body["apiVersion"] == "storagemigration.k8s.io/v1"
    await cache.close()
