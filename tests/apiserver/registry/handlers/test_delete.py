"""Deleting objects, collections and CRDs."""

import pytest

from crdkit.apimachinery.meta.types import JsonObject
from scripts.support.waiting import eventually
from tests.support.apiserver.objects import Objects, pod_spec
from tests.support.apiserver.registry import CRDS, GROUP, MERGE, Api, kiln, kiln_crd

NAME = f"kilns.{GROUP}"
HOLD = {"finalizers": ["example.com/hold"]}


async def test_object_without_finalizers_is_removed(api: Api) -> None:
    await api.create_crd()
    uid = (await api.request("create", body=kiln())).body["metadata"]["uid"]
    response = await api.request("delete", "a")
    details = {"name": "a", "group": GROUP, "kind": "kilns", "uid": uid}
    assert response.body == {
        "kind": "Status",
        "apiVersion": "v1",
        "metadata": {},
        "status": "Success",
        "details": details,
    }
    assert (await api.request("get", "a")).code == 404


async def test_table_options_are_validated_after_deletion(api: Api) -> None:
    await api.create_crd()
    await api.request("create", body=kiln())
    response = await api.request("delete", "a", query="includeObject=Some", form=("Table", "v1"))
    assert (response.code, response.message.partition(":")[0]) == (400, "Unable to convert to Table as requested")
    assert (await api.request("get", "a")).code == 404


async def test_object_is_removed_with_its_last_finalizer(api: Api) -> None:
    await api.create_crd()
    await api.request("create", body=kiln(metadata=HOLD))
    marked = (await api.request("delete", "a")).body["metadata"]
    assert (marked["generation"], marked["deletionGracePeriodSeconds"]) == (2, 0)
    assert (await api.request("delete", "a")).body["metadata"] == marked
    response = await api.request("patch", "a", {"metadata": {"finalizers": None}}, type=MERGE)
    assert "finalizers" not in response.body["metadata"]
    assert (await api.request("get", "a")).code == 404


async def test_propagation_policy_becomes_a_finalizer(api: Api) -> None:
    await api.create_crd()
    await api.request("create", body=kiln(metadata=HOLD))
    policies = ("Orphan", "Foreground", "Background")
    kept = [
        (await api.request("delete", "a", {"propagationPolicy": policy})).body["metadata"]["finalizers"]
        for policy in policies
    ]
    assert kept == [["example.com/hold", "orphan"], ["example.com/hold", "foregroundDeletion"], ["example.com/hold"]]


async def test_checks_preconditions(api: Api) -> None:
    await api.create_crd()
    await api.request("create", body=kiln())
    response = await api.request("delete", "a", {"preconditions": {"uid": "other"}})
    assert response.code == 409
    assert response.message.startswith(
        'Operation cannot be fulfilled on Kiln.example.com "a": the UID in the precondition (other)'
    )


@pytest.mark.parametrize(("type_meta", "version"), [({"apiVersion": "v1"}, "v1"), ({}, "meta.k8s.io/v1")])
async def test_rejects_options_of_another_kind(api: Api, type_meta: JsonObject, version: str) -> None:
    await api.create_crd()
    response = await api.request("delete", "a", {"kind": "ConfigMap", **type_meta})
    assert (response.code, response.message) == (
        400,
        (
            f'no kind "ConfigMap" is registered for version "{version}" in scheme '
            '"pkg/apis/meta/internalversion/scheme/register.go:27"'
        ),
    )


async def test_delete_collection_returns_the_deleted_objects(api: Api) -> None:
    await api.create_crd()
    for name in ("a", "b"):
        await api.request("create", body=kiln(name, metadata={"labels": {"tier": name}}))
    response = await api.request("deletecollection", query="labelSelector=tier%3Da")
    assert [item["metadata"]["name"] for item in response.body["items"]] == ["a"]
    assert [item["metadata"]["name"] for item in (await api.request("list")).body["items"]] == ["b"]


async def test_delete_collection_uses_exact_resource_version(api: Api) -> None:
    await api.create_crd()
    version = (await api.request("create", body=kiln())).body["metadata"]["resourceVersion"]
    await api.request("create", body=kiln("late"))
    assert (await api.request("deletecollection", query="resourceVersion=1")).code == 410
    for query in (f"resourceVersion={version}", "resourceVersion=0"):
        response = await api.request("deletecollection", body={}, query=query)
        assert [item["metadata"]["name"] for item in response.body["items"]] == ["a" if version in query else "late"]


async def test_deleting_a_crd_deletes_its_objects(api: Api) -> None:
    await api.create_crd()
    await api.request("create", body=kiln())
    response = await api.request("delete", NAME, of=CRDS)
    assert response.body["status"]["conditions"][-1]["reason"] == "InstanceDeletionPending"
    await api.wait_for_code(404, "get", NAME, of=CRDS)
    assert (await api.request("get", "a")).body == "404 page not found\n"
    await api.create_crd()
    assert (await api.request("list")).body["items"] == []


async def test_crd_deletion_waits_for_finalizers(api: Api) -> None:
    await api.create_crd()
    await api.request("create", body=kiln(metadata=HOLD))
    await api.request("delete", NAME, of=CRDS)
    assert (await api.request("get", "a")).code == 200

    async def deletion_in_progress() -> bool:
        response = await api.request("get", NAME, of=CRDS)
        return response.body["status"]["conditions"][-1]["reason"] == "InstanceDeletionInProgress"

    await eventually(deletion_in_progress)
    await api.request("patch", "a", {"metadata": {"finalizers": []}}, type=MERGE)
    await api.wait_for_code(404, "get", NAME, of=CRDS)


async def test_deleted_object_has_the_resource_version_of_its_own_deletion(api: Api) -> None:
    services, endpoints = ({"of": ("", "v1", plural), "namespace": "default"} for plural in ("services", "endpoints"))
    await api.request("create", body={"metadata": {"name": "a"}, "spec": {"ports": [{"port": 80}]}}, **services)
    await api.request("create", body={"metadata": {"name": "a"}}, **endpoints)
    before = api.registry.cache.revision
    response = await api.request("delete", "a", **services)
    assert api.registry.cache.revision > before + 1  # The Endpoints were deleted afterwards.
    assert response.body["metadata"]["resourceVersion"] == str(before + 1)


@pytest.mark.parametrize("recreated", [False, True])
async def test_pod_deletion_succeeds_if_a_concurrent_update_completes_it(api: Api, monkeypatch, recreated) -> None:
    objects, store = Objects(api.registry), api.registry.store
    pod = await objects.create("Pod", spec=pod_spec())

    async def remove_after_another_client(*args):
        monkeypatch.undo()
        assert (await objects.patch("Pod", status={"message": "late"})).code == 200
        if recreated:
            await objects.create("Pod", spec=pod_spec())
        return await store.remove(*args)

    monkeypatch.setattr(store, "remove", remove_after_another_client)
    response = await objects.request("delete", "Pod", "a")
    assert (response.code, response.body["metadata"].get("uid")) == (200, pod["metadata"]["uid"])
    assert (await objects.get("Pod") is not None) == recreated


async def test_removing_the_last_finalizer_returns_fields_that_the_storage_version_lacks(api: Api) -> None:
    stored, served = (kiln_crd()["spec"]["versions"][0] for _ in range(2))
    served["schema"]["openAPIV3Schema"]["properties"]["fuel"] = {"type": "string", "default": "gas"}
    await api.create_crd(versions=[stored, served | {"name": "v2", "storage": False}])
    await api.request("create", body=kiln(metadata=HOLD))
    await api.request("delete", "a")
    response = await api.request("patch", "a", {"metadata": {"finalizers": None}}, type=MERGE, version="v2")
    assert (response.body["apiVersion"], response.body.get("fuel")) == (f"{GROUP}/v2", "gas")
    assert (await api.request("get", "a")).code == 404


@pytest.mark.parametrize(("verb", "name"), [("delete", "a"), ("deletecollection", "")])
@pytest.mark.parametrize("metadata", [{}, HOLD])
async def test_dry_run_changes_nothing(api: Api, verb: str, name: str, metadata: JsonObject) -> None:
    await api.create_crd()
    created = await api.request("create", body=kiln(metadata=metadata))
    assert (await api.request(verb, name, query="dryRun=All")).code == 200
    assert (await api.request("get", "a")).body == created.body
