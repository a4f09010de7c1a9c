"""Empty values that server-side apply stores although reading drops them."""

from typing import Any

import pytest

from tests.support.apiserver.registry import MERGE, Api, ApiResponse, kiln

APPLY = "application/apply-patch+yaml"
EMBEDDED: Any = {"type": "object", "x-kubernetes-embedded-resource": True, "x-kubernetes-preserve-unknown-fields": True}
SCHEMA: Any = {
    "type": "object",
    "properties": {
        "spec": {"type": "object", "properties": {"heat": {"type": "integer"}, "template": EMBEDDED}},
        "size": {"type": "integer", "default": 1},
        "status": {"type": "object", "properties": {"phase": {"type": "string", "default": "x"}}},
    },
}


def version(name: str, *, storage: bool) -> Any:
    return {
        "name": name,
        "served": True,
        "storage": storage,
        "subresources": {"status": {}},
        "schema": {"openAPIV3Schema": SCHEMA},
    }


@pytest.fixture(autouse=True)
def _seconds(monkeypatch: pytest.MonkeyPatch) -> None:
    """Advance the clock on every call."""
    seconds = iter(range(1, 1000))
    monkeypatch.setattr(
        "crdkit.apimachinery.meta.time.now",
        lambda: f"2026-01-01T00:{next(seconds) // 60:02d}:{next(seconds) % 60:02d}Z",
    )


@pytest.fixture(autouse=True)
async def _crd_installed(api: Api) -> None:
    await api.create_crd(versions=[version("v1", storage=True), version("v2", storage=False)])


async def apply(api: Api, metadata: Any, spec: Any = None, **more: Any) -> ApiResponse:
    body = kiln(metadata=metadata, spec={"heat": 1} if spec is None else spec, version=more.get("version", "v1"))
    response = await api.request(
        "patch", "a", body, type=APPLY, query=f"fieldManager=ann&{more.pop('query', '')}", **more
    )
    assert response.code in (200, 201), response.body
    return response


def written(response: ApiResponse) -> tuple[str, list[str]]:
    """Return the resourceVersion and the managedFields timestamps."""
    metadata = response.body["metadata"]
    return metadata["resourceVersion"], [entry.get("time", "") for entry in metadata["managedFields"]]


@pytest.mark.parametrize(
    "metadata",
    [
        {"labels": {}},
        {"annotations": None},
        {"annotations": {"a": None}},
        {"finalizers": []},
        {"ownerReferences": []},
        {"generateName": ""},
        {"deletionTimestamp": None},
        {"selfLink": "x"},
    ],
    ids=str,
)
async def test_applying_an_empty_value_always_updates(api: Api, metadata: Any) -> None:
    await api.request("create", body=kiln(spec={"heat": 1}))
    responses = [await apply(api, metadata) for _ in range(3)]
    assert len({written(response)[0] for response in responses}) == 3
    assert [response.body["metadata"]["generation"] for response in responses] == [1, 1, 1]
    assert all(
        metadata.keys().isdisjoint(response.body["metadata"])
        for response in responses
        if metadata != {"annotations": {"a": None}}
    )


@pytest.mark.parametrize(
    "metadata", [{"creationTimestamp": None}, {"generation": 7}, {"uid": ""}, {"managedFields": None}], ids=str
)
async def test_applying_system_fields_is_a_no_op(api: Api, metadata: Any) -> None:
    responses = [await apply(api, metadata) for _ in range(3)]
    assert len({str(written(response)) for response in responses}) == 1


async def test_next_update_drops_empty_values(api: Api) -> None:
    first = await apply(api, {"labels": {}})
    assert "labels" not in (await api.request("get", "a")).body["metadata"]
    second, third = [await api.request("patch", "a", {}, type=MERGE) for _ in range(2)]
    assert written(first)[0] != written(second)[0] == written(third)[0]
    assert written(first)[1] == written(third)[1]


async def test_conversion_drops_empty_values(api: Api) -> None:
    first = await apply(api, {"labels": {}}, version="v2")
    second, third = [await api.request("patch", "a", {}, type=MERGE) for _ in range(2)]
    assert written(first) == written(second) == written(third)


async def test_status_apply_ignores_empty_metadata(api: Api) -> None:
    await api.request("create", body=kiln(spec={"heat": 1}))
    first, second, third = [await apply(api, {"labels": {}}, subresource="status") for _ in range(3)]
    assert written(first)[0] == written(second)[0] == written(third)[0]


async def test_empty_embedded_metadata_increments_generation(api: Api) -> None:
    template = {"apiVersion": "v1", "kind": "A", "metadata": {"creationTimestamp": None}}
    responses = [await apply(api, {}, {"template": template}) for _ in range(3)]
    assert [response.body["metadata"]["generation"] for response in responses] == [1, 2, 3]
    assert responses[-1].body["spec"]["template"]["metadata"] == {}
    assert (await api.request("patch", "a", {"spec": {"heat": 2}}, type=MERGE)).body["metadata"]["generation"] == 4


@pytest.mark.slow
@pytest.mark.parametrize("subresource", ["", "status"])
async def test_defaulted_values_cause_no_update(api: Api, subresource: str) -> None:
    template = {"apiVersion": "v1", "kind": "A", "metadata": {"labels": {}}}
    await api.request("create", body=kiln(size=2, spec={"template": template}))
    await apply(api, {"labels": {}}, {"template": template}, subresource=subresource)
    assert (await api.request("get", "a")).body["size"] == 2


async def test_apply_can_create_a_terminating_object(api: Api) -> None:
    response = await apply(
        api, {"deletionTimestamp": "2020-01-01T00:00:00Z", "selfLink": "x", "creationTimestamp": "2020-01-01T00:00:00Z"}
    )
    metadata = response.body["metadata"]
    assert metadata["deletionTimestamp"] == "2020-01-01T00:00:00Z" != metadata["creationTimestamp"]
    assert "selfLink" not in metadata


async def test_apply_create_rejects_a_malformed_resource_version(api: Api) -> None:
    body = kiln(metadata={"resourceVersion": "abc"})
    response = await api.request("patch", "a", body, type=APPLY, query="fieldManager=ann")
    assert (response.code, response.message) == (500, 'strconv.ParseUint: parsing "abc": invalid syntax')
    assert (await apply(api, {"resourceVersion": "5"}, query="dryRun=All")).body["metadata"]["resourceVersion"] == "5"


async def test_null_status_equals_absent_status(api: Api) -> None:
    await api.request("create", body=kiln(spec={"heat": 1}))
    body = kiln(status=None)
    response = await api.request("patch", "a", body, type=APPLY, query="fieldManager=ann", subresource="status")
    assert response.code == 200
    assert "status" not in response.body
    assert response.body["metadata"]["managedFields"][0]["fieldsV1"] == {"f:status": {}}


@pytest.mark.parametrize(
    ("given", "code", "message"),
    [
        ([], 400, "metadata.managedFields must be nil"),
        ("x", 500, "expected list, got &{x}"),
        ({}, 500, "expected list, got &{map[]}"),
    ],
)
async def test_managed_fields_cannot_be_applied(api: Api, given: Any, code: int, message: str) -> None:
    response = await api.request(
        "patch", "a", kiln(metadata={"managedFields": given}), type=APPLY, query="fieldManager=ann"
    )
    assert (response.code, response.message.endswith(message)) == (code, True), response.message


async def test_whole_floats_become_integers(api: Api) -> None:
    response = await apply(api, {}, {"heat": 1.0})
    assert (await api.request("patch", "a", {"spec": {"heat": 1}}, type=MERGE)).body == response.body


async def test_invalid_patch_error_uses_go_json(api: Api) -> None:
    await api.request("create", body=kiln(metadata={"annotations": {"a": "<&>"}}))
    response = await api.request("patch", "a", {"metadata": {"labels": {"a": 1}}}, type=MERGE)
    assert (response.code, '\\"a\\":\\"\\\\u003c\\\\u0026\\\\u003e\\"' in response.message) == (422, True)
