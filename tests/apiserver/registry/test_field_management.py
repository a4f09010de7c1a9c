"""managedFields after each verb."""

import json
from typing import Any

import pytest

from crdkit.apimachinery.meta.version import V1_33, V1_36
from tests.support.apiserver.registry import CRDS, GROUP, JSON_PATCH, MERGE, Api, ApiResponse, kiln, kiln_crd

APPLY = "application/apply-patch+yaml"
CONFIG_MAPS = ("", "v1", "configmaps")


def entry(
    manager: str, fields: Any, *, operation: str = "Update", version: str = f"{GROUP}/v1", subresource: str = ""
) -> Any:
    found = {
        "manager": manager,
        "operation": operation,
        "apiVersion": version,
        "fieldsType": "FieldsV1",
        "fieldsV1": fields,
    }
    return {**found, "subresource": subresource} if subresource else found


def managers(response: ApiResponse) -> Any:
    """Return a response's managedFields without timestamps."""
    assert response.code in (200, 201), response.body
    return [
        {name: value for name, value in one.items() if name != "time"}
        for one in response.body["metadata"].get("managedFields", [])
    ]


async def apply(api: Api, who: str, body: Any, **more: Any) -> ApiResponse:
    query = f"fieldManager={who}&{more.pop('query', '')}".rstrip("&")
    return await api.request("patch", body["metadata"]["name"], body, type=APPLY, query=query, **more)


@pytest.fixture(autouse=True)
async def _crd_installed(api: Api) -> None:
    await api.create_crd()


async def test_creator_owns_all_fields(api: Api) -> None:
    body = kiln(spec={"heat": 1}, metadata={"labels": {"a": "b"}})
    wanted = [entry("ann", {"f:metadata": {"f:labels": {".": {}, "f:a": {}}}, "f:spec": {".": {}, "f:heat": {}}})]
    assert managers(await api.request("create", body=body, query="fieldManager=ann")) == wanted
    assert managers(await api.request("get", "a")) == wanted
    listed = (await api.request("list")).body["items"]
    assert [one["fieldsV1"] for one in listed[0]["metadata"]["managedFields"]] == [wanted[0]["fieldsV1"]]


@pytest.mark.parametrize("given", [[], [{}], [{"manager": "bob", "operation": "Take"}]])
async def test_create_ignores_client_managed_fields(api: Api, given: Any) -> None:
    body = kiln(spec={"heat": 1}, metadata={"managedFields": given})
    assert managers(await api.request("create", body=body, query="fieldManager=ann")) == [
        entry("ann", {"f:spec": {".": {}, "f:heat": {}}})
    ]


async def test_dry_run_returns_managed_fields(api: Api) -> None:
    response = await api.request("create", body=kiln(spec={"heat": 1}), query="fieldManager=ann&dryRun=All")
    assert managers(response) == [entry("ann", {"f:spec": {".": {}, "f:heat": {}}})]


@pytest.mark.parametrize(
    ("patch", "kind"),
    [({"spec": {"heat": 2}}, MERGE), ([{"op": "replace", "path": "/spec/heat", "value": 2}], JSON_PATCH)],
    ids=["merge", "JSON"],
)
async def test_patch_takes_ownership(api: Api, patch: Any, kind: str) -> None:
    await api.request("create", body=kiln(spec={"heat": 1}), query="fieldManager=ann")
    response = await api.request("patch", "a", patch, type=kind, query="fieldManager=bob")
    assert managers(response) == [entry("ann", {"f:spec": {}}), entry("bob", {"f:spec": {"f:heat": {}}})]


async def test_no_op_update_is_not_stored(api: Api) -> None:
    created = await api.request("create", body=kiln(spec={"heat": 1}), query="fieldManager=ann")
    response = await api.request("patch", "a", {"spec": {"heat": 1}}, type=MERGE, query="fieldManager=bob")
    assert response.body == created.body


@pytest.mark.parametrize(("kube", "labels_are_told_of"), [(V1_33, True), (V1_36, False)])
async def test_unchanged_status_is_stored_only_if_managed_fields_change(api: Api, labels_are_told_of: bool) -> None:
    await api.request("create", body=kiln(spec={"heat": 1}, metadata={"labels": {"a": "b"}}))
    first = await api.request("patch", "a", {"status": {"phase": "x"}}, type=MERGE, subresource="status")
    same = {**first.body, "spec": {"heat": 2}}
    for response in (
        await api.request("update", "a", same, subresource="status"),
        await api.request("patch", "a", {"spec": {"heat": 2}}, type=MERGE, subresource="status"),
        await api.request(
            "patch", "a", [{"op": "remove", "path": "/spec/heat"}], type=JSON_PATCH, subresource="status"
        ),
    ):
        assert response.body == first.body
    without_labels = await api.request("patch", "a", {"metadata": {"labels": None}}, type=MERGE, subresource="status")
    assert (without_labels.body != first.body) is labels_are_told_of


async def test_status_has_its_own_entries(api: Api) -> None:
    await api.request("create", body=kiln(spec={"heat": 1}), query="fieldManager=ann")
    response = await api.request(
        "patch", "a", {"status": {"phase": "x"}}, type=MERGE, query="fieldManager=ctl", subresource="status"
    )
    assert managers(response) == [
        entry("ann", {"f:spec": {".": {}, "f:heat": {}}}),
        entry("ctl", {"f:status": {".": {}, "f:phase": {}}}, subresource="status"),
    ]


async def test_apply_creates_a_missing_object(api: Api) -> None:
    response = await apply(api, "ann", kiln(spec={"heat": 1}))
    assert response.code == 201
    assert managers(response) == [entry("ann", {"f:spec": {"f:heat": {}}}, operation="Apply")]


async def test_apply_without_metadata_has_no_name(api: Api) -> None:
    response = await api.request("patch", "a", {**kiln(), "metadata": None}, type=APPLY, query="fieldManager=ann")
    message = "the name of the object (a based on URL) was undeterminable: name must be provided"
    assert (response.code, response.body["message"]) == (400, message)


@pytest.mark.slow
async def test_status_apply_does_not_create(api: Api) -> None:
    response = await apply(api, "ann", kiln(status={"phase": "x"}), subresource="status")
    assert response.code == 404


async def test_apply_removes_omitted_fields(api: Api) -> None:
    await apply(api, "ann", kiln(spec={"heat": 1, "glaze": "x"}))
    response = await apply(api, "ann", kiln(spec={"heat": 1}))
    assert (response.code, response.body["spec"]) == (200, {"heat": 1})
    assert managers(response) == [entry("ann", {"f:spec": {"f:heat": {}}}, operation="Apply")]


@pytest.mark.parametrize(
    "metadata",
    [
        {"creationTimestamp": "x"},
        {"creationTimestamp": 7},
        {"deletionTimestamp": "x"},
        {"generation": 1.5},
        {"deletionGracePeriodSeconds": 1.5},
    ],
)
async def test_apply_ignores_system_metadata(api: Api, metadata: Any) -> None:
    created = await apply(api, "ann", kiln(spec={"heat": 1}, metadata=metadata))
    assert created.code == 201
    changed = await apply(api, "ann", kiln(spec={"heat": 2}, metadata=metadata))
    assert (changed.code, changed.body["metadata"]["generation"]) == (200, 2)
    assert changed.body["metadata"]["creationTimestamp"] == created.body["metadata"]["creationTimestamp"]
    assert not {"deletionTimestamp", "deletionGracePeriodSeconds"} & changed.body["metadata"].keys()


async def test_repeated_apply_is_not_stored(api: Api) -> None:
    first = await apply(api, "ann", kiln(spec={"heat": 1}))
    assert (await apply(api, "ann", kiln(spec={"heat": 1}))).body == first.body


async def test_conflict_names_the_manager_and_force_overrides(api: Api) -> None:
    await api.request("create", body=kiln(spec={"heat": 1}), query="fieldManager=upd")
    rejected = await apply(api, "ann", kiln(spec={"heat": 2}))
    assert (rejected.code, rejected.message) == (
        409,
        f'Apply failed with 1 conflict: conflict with "upd" using {GROUP}/v1: .spec.heat',
    )
    assert rejected.body["details"] == {
        "causes": [
            {
                "reason": "FieldManagerConflict",
                "message": f'conflict with "upd" using {GROUP}/v1',
                "field": ".spec.heat",
            }
        ]
    }
    forced = await apply(api, "ann", kiln(spec={"heat": 2}), query="force=true")
    assert managers(forced) == [
        entry("ann", {"f:spec": {"f:heat": {}}}, operation="Apply"),
        entry("upd", {"f:spec": {}}),
    ]


async def test_rejects_malformed_apply_bodies(api: Api) -> None:
    body = json.dumps(kiln(spec={"odd": 1}))
    for document, code, message in (
        (
            body,
            500,
            f"failed to create typed patch object (/a; {GROUP}/v1, Kind=Kiln): .spec.odd: field not declared in schema",
        ),
        ("{}", 400, "invalid object type: /, Kind="),
        (
            "[1]",
            400,
            "error decoding YAML: error unmarshaling JSON: while decoding JSON: json: cannot unmarshal array into Go value of type map[string]interface {}",
        ),
    ):
        response = await api.request("patch", "a", document.encode(), type=APPLY, query="fieldManager=ann")
        assert (response.code, response.message) == (code, message)


async def test_duplicate_keys_follow_field_validation(api: Api) -> None:
    document = json.dumps(kiln())[:-1].encode() + b', "spec": {"heat": 1, "heat": 2}}'
    reported = await api.request("patch", "a", document, type=APPLY, query="fieldManager=ann")
    assert (reported.code, reported.warnings) == (201, ['line 1: key "heat" already set in map'])
    rejected = await api.request("patch", "a", document, type=APPLY, query="fieldManager=ann&fieldValidation=Strict")
    assert (rejected.code, rejected.message) == (
        400,
        'error strict decoding YAML: error converting YAML to JSON: yaml: unmarshal errors:\n  line 1: key "heat" already set in map',
    )


async def test_managed_fields_can_be_reset(api: Api) -> None:
    await api.request("create", body=kiln(spec={"heat": 1}), query="fieldManager=ann")
    response = await api.request("patch", "a", {"metadata": {"managedFields": [{}]}}, type=MERGE)
    assert managers(response) == []
    assert managers(await apply(api, "bob", kiln(spec={"heat": 1}))) == [
        entry("bob", {"f:spec": {"f:heat": {}}}, operation="Apply"),
        entry("before-first-apply", {"f:spec": {".": {}, "f:heat": {}}}),
    ]


async def test_apiserver_owns_crd_status(api: Api) -> None:
    found = managers(await api.request("get", f"kilns.{GROUP}", of=CRDS))
    found.sort(key=lambda one: one["manager"])  # The server sorts by time first, and a second may have passed.
    assert [(one["manager"], one["operation"], one.get("subresource")) for one in found] == [
        ("kube-apiserver", "Update", "status"),
        ("unknown", "Update", None),
    ]
    assert found[0]["fieldsV1"].keys() == {"f:status"}
    assert found[1]["fieldsV1"].keys() == {"f:spec"}


async def test_applies_builtin_kinds(api: Api) -> None:
    body = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}, "data": {"x": "1"}}
    first = await apply(api, "ann", body, of=CONFIG_MAPS, namespace="default")
    assert first.code == 201
    assert managers(first) == [entry("ann", {"f:data": {"f:x": {}}}, operation="Apply", version="v1")]
    assert (await apply(api, "ann", body, of=CONFIG_MAPS, namespace="default")).body == first.body
    forgotten = await api.request(
        "patch", "a", {"metadata": {"managedFields": []}}, type=MERGE, of=CONFIG_MAPS, namespace="default"
    )
    assert managers(forgotten) == []


async def test_apiserver_owns_system_namespaces(api: Api) -> None:
    fields = {"f:metadata": {"f:labels": {".": {}, "f:kubernetes.io/metadata.name": {}}}}
    found = managers(await api.request("get", "default", of=("", "v1", "namespaces")))
    assert found == [entry("kube-apiserver", fields, version="v1")]


async def test_rejected_crd_does_not_affect_later_managed_fields(api: Api) -> None:
    names = {"singular": "oven", "kind": "Oven", "listKind": "OvenList"}
    bad, good = kiln_crd(names={**names, "plural": ""}), kiln_crd(names={**names, "plural": "ovens"})
    good["metadata"]["name"] = f"ovens.{GROUP}"
    assert (await api.request("create", body=bad, of=CRDS)).code == 422
    (created,) = managers(await api.request("create", body=good, of=CRDS, query="dryRun=All"))
    assert created["fieldsV1"]["f:spec"]["f:names"].keys() == {"f:kind", "f:listKind", "f:plural", "f:singular"}


@pytest.mark.parametrize("more", [{}, {"labels": {"a": "b"}}])
async def test_duplicate_owner_reference_counts_as_a_change(api: Api, more: Any) -> None:
    reference = {"apiVersion": "v1", "kind": "A", "name": "a", "uid": "u"}
    await api.request("create", body=kiln(metadata={"ownerReferences": [reference]}), query="fieldManager=ann")
    patch = {"metadata": {"ownerReferences": [reference, reference], **more}}
    response = await api.request("patch", "a", patch, type=MERGE, query="fieldManager=bob")
    assert response.body["metadata"]["ownerReferences"] == [reference]
    assert len(response.warnings) == 1
    labels = {"f:labels": {".": {}, "f:a": {}}} if more else {}
    assert managers(response) == [
        entry("ann", {"f:metadata": {"f:ownerReferences": {}}}),
        entry("bob", {"f:metadata": {**labels, "f:ownerReferences": {'k:{"uid":"u"}': {}}}}),
    ]
