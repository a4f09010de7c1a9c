"""Custom resources with several versions and no conversion webhook."""

from typing import Any

import pytest

from tests.support.apiserver.registry import CRDS, GROUP, MERGE, Api, kiln


def version(name: str, *, storage: bool = False, **properties: Any) -> dict[str, Any]:
    schema = {"type": "object", "properties": {"spec": {"type": "object", "properties": properties}}}
    return {"name": name, "served": True, "storage": storage, "schema": {"openAPIV3Schema": schema}}


STRING = {"type": "string"}


async def test_each_version_prunes_by_its_schema(api: Api) -> None:
    await api.create_crd(
        versions=[version("v1", storage=True, both=STRING, one=STRING), version("v2", both=STRING, two=STRING)]
    )
    await api.request("create", body=kiln(spec={"both": "x", "one": "y"}))
    seen = (await api.request("get", "a", version="v2")).body
    assert (seen["apiVersion"], seen["spec"]) == (f"{GROUP}/v2", {"both": "x"})


async def test_storage_version_prunes_on_write(api: Api) -> None:
    await api.create_crd(versions=[version("v1", storage=True, both=STRING), version("v2", both=STRING, two=STRING)])
    response = await api.request("create", body=kiln(version="v2", spec={"both": "x", "two": "y"}), version="v2")
    assert response.body["spec"] == {"both": "x"}


async def test_body_must_match_url_version(api: Api) -> None:
    await api.create_crd(versions=[version("v1", storage=True), version("v2")])
    response = await api.request("create", body=kiln(version="v2"))
    assert (
        response.message
        == "the API version in the data (example.com/v2) does not match the expected API version (example.com/v1)"
    )


async def test_update_migrates_to_new_storage_version(api: Api) -> None:
    await api.create_crd(versions=[version("v1", storage=True), version("v2")])
    before = (await api.request("create", body=kiln())).body["metadata"]
    switched = {"spec": {"versions": [version("v1"), version("v2", storage=True)]}}
    await api.request("patch", f"kilns.{GROUP}", switched, type=MERGE, of=CRDS)
    after = (await api.request("patch", "a", {}, type=MERGE)).body["metadata"]
    assert after["resourceVersion"] != before["resourceVersion"]
    assert after["generation"] == before["generation"]


async def test_migrated_object_gets_storage_version_defaults(api: Api) -> None:
    def versions(stored: str) -> list[dict[str, Any]]:
        one = {
            **version("v1", storage=stored == "v1", heat={**STRING, "default": "low"}),
            "subresources": {"status": {}},
        }
        return [one, version("v2", storage=stored == "v2")]

    await api.create_crd(versions=versions("v2"))
    await api.request("create", body=kiln(version="v2", spec={}), version="v2")
    await api.request("patch", f"kilns.{GROUP}", {"spec": {"versions": versions("v1")}}, type=MERGE, of=CRDS)
    response = await api.request("patch", "a", {"metadata": {"labels": {"a": "b"}}}, type=MERGE, subresource="status")
    assert (response.code, response.body["spec"]) == (200, {"heat": "low"})
    assert (await api.request("get", "a")).body == response.body


async def test_pruned_field_returns_when_schema_restores_it(api: Api) -> None:
    await api.create_crd(versions=[version("v1", storage=True, heat=STRING)])
    await api.request("create", body=kiln(spec={"heat": "high"}))
    for properties, served in (({}, {}), ({"heat": STRING}, {"heat": "high"})):
        changed = {"spec": {"versions": [version("v1", storage=True, **properties)]}}
        await api.request("patch", f"kilns.{GROUP}", changed, type=MERGE, of=CRDS)
        assert (await api.request("get", "a")).body["spec"] == served
        assert (await api.request("list")).body["items"][0]["spec"] == served


async def test_new_default_is_served_but_not_stored(api: Api) -> None:
    await api.create_crd(versions=[version("v1", storage=True, heat=STRING)])
    created = (await api.request("create", body=kiln(spec={}))).body
    changed = {"spec": {"versions": [version("v1", storage=True, heat={**STRING, "default": "low"})]}}
    await api.request("patch", f"kilns.{GROUP}", changed, type=MERGE, of=CRDS)
    read = (await api.request("get", "a")).body
    assert (read["spec"], read["metadata"]) == ({"heat": "low"}, created["metadata"])
    stored = (await api.request("patch", "a", {}, type=MERGE)).body["metadata"]
    assert stored["resourceVersion"] != created["metadata"]["resourceVersion"]
    assert stored["generation"] == 1


async def test_unserved_version_is_not_found(api: Api) -> None:
    await api.create_crd(versions=[version("v1", storage=True), {**version("v2"), "served": False}])
    assert (await api.request("list", version="v2")).body == "404 page not found\n"


async def test_deprecated_version_warns(api: Api) -> None:
    await api.create_crd(versions=[version("v1", storage=True), {**version("v1beta1"), "deprecated": True}])
    response = await api.request("get", "a", version="v1beta1")
    assert (response.code, response.warnings) == (404, [f"{GROUP}/v1beta1 Kiln is deprecated; use {GROUP}/v1 Kiln"])


APPLY = "application/apply-patch+yaml"
JSON_PATCH = "application/json-patch+json"
LABELS = {"labels": {"a": "b"}}


@pytest.mark.parametrize(
    ("patch", "kind"),
    [
        ({"metadata": LABELS}, MERGE),
        ([{"op": "add", "path": "/metadata/labels", "value": {"a": "b"}}], JSON_PATCH),
        (kiln(version="v2") | {"metadata": {"name": "a", **LABELS}}, APPLY),
    ],
)
async def test_request_version_default_makes_a_patch_a_change(api: Api, patch: Any, kind: str) -> None:
    await api.create_crd(
        versions=[version("v1", storage=True, both=STRING), version("v2", both=STRING, two=STRING | {"default": "x"})]
    )
    await api.request("create", body=kiln(spec={"both": "y"}))
    patched = (await api.request("patch", "a", version="v2", body=patch, type=kind, query="fieldManager=me")).body
    assert (patched["spec"], patched["metadata"]["generation"]) == ({"both": "y"}, 2)


async def test_no_op_apply_adds_no_defaults(api: Api) -> None:
    await api.create_crd(
        versions=[version("v1", storage=True, both=STRING), version("v2", both=STRING, two=STRING | {"default": "x"})]
    )
    await api.request("create", body=kiln(spec={"both": "y"}))
    body = kiln(version="v2", spec={"both": "y"})
    applied = (await api.request("patch", "a", version="v2", body=body, type=APPLY, query="fieldManager=me")).body
    assert applied["metadata"]["generation"] == 1


async def test_status_patch_with_another_version_keeps_other_fields(api: Api) -> None:
    versions = [version("v1", storage=True, both=STRING), version("v2", both=STRING, two=STRING | {"default": "x"})]
    await api.create_crd(versions=[{**one, "subresources": {"status": {}}} for one in versions])
    await api.request("create", body=kiln(spec={"both": "y"}))
    body = {"apiVersion": f"{GROUP}/v2"}
    patched = (await api.request("patch", "a", subresource="status", body=body, type=MERGE)).body
    assert (patched["apiVersion"], patched["spec"]) == (f"{GROUP}/v1", {"both": "y"})
    assert (await api.request("get", "a")).body["spec"] == {"both": "y"}
