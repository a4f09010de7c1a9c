"""Updating and patching custom resources."""

import asyncio
from typing import Any

import pytest

from crdkit.apimachinery.meta.version import V1_33
from tests.support.apiserver.registry import GROUP, JSON_PATCH, MERGE, Api, ApiResponse, kiln


async def test_update_requires_current_resource_version(api: Api) -> None:
    await api.create_crd()
    await api.request("create", body=kiln())
    assert (await api.request("update", "a", kiln())).message == (
        'kilns.example.com "a" is invalid: metadata.resourceVersion: Invalid value: 0: must be specified for an update'
    )
    assert (await api.request("update", "a", kiln(metadata={"resourceVersion": "1"}))).message == (
        'Operation cannot be fulfilled on kilns.example.com "a": '
        "the object has been modified; please apply your changes to the latest version and try again"
    )


async def test_generation_ignores_metadata_changes(api: Api) -> None:
    await api.create_crd()
    await api.request("create", body=kiln(spec={"heat": 1}))
    labelled = await api.request("patch", "a", {"metadata": {"labels": {"x": "y"}}}, type=MERGE)
    hotter = await api.request("patch", "a", {"spec": {"heat": 2}}, type=MERGE)
    assert (labelled.body["metadata"]["generation"], hotter.body["metadata"]["generation"]) == (1, 2)


async def test_status_is_written_only_through_its_subresource(api: Api) -> None:
    await api.create_crd()
    await api.request("create", body=kiln(spec={"heat": 1}))
    await api.request(
        "patch", "a", {"spec": {"heat": 5}, "status": {"phase": "Done"}}, type=MERGE, subresource="status"
    )
    response = await api.request("patch", "a", {"status": {"phase": "Lost"}}, type=MERGE)
    assert (response.body["spec"], response.body["status"], response.body["metadata"]["generation"]) == (
        {"heat": 1},
        {"phase": "Done"},
        1,
    )


async def test_status_sent_with_another_kind_is_pruned_on_read(api: Api) -> None:
    await api.create_crd()
    await api.request("create", body=kiln())
    patch = {"kind": "Oven", "status": {"phase": "Done", "unknown": 1}}
    response = await api.request("patch", "a", patch, type=MERGE, subresource="status")
    assert (response.code, response.body["kind"], response.body["status"]) == (200, "Kiln", {"phase": "Done"})
    assert (await api.request("get", "a")).body == response.body


async def test_metadata_is_type_checked_for_another_kind(api: Api) -> None:
    await api.create_crd()
    await api.request("create", body=kiln())
    for name, value in (("labels", "x"), ("finalizers", [1]), ("ownerReferences", ["x"]), ("annotations", ["x"])):
        response = await api.request("patch", "a", {"kind": "Oven", "metadata": {name: value}}, type=MERGE)
        assert (response.code, "json: cannot unmarshal" in response.message) == (422, True)


async def test_no_op_is_not_stored(api: Api) -> None:
    await api.create_crd()
    created = await api.request("create", body=kiln(spec={"heat": 1}))
    patched = await api.request("patch", "a", {"spec": {"heat": 1, "unknown": 1}}, type=MERGE)
    assert patched.body["metadata"]["resourceVersion"] == created.body["metadata"]["resourceVersion"]


async def test_integer_and_float_differ(api: Api) -> None:
    schema = {"type": "object", "properties": {"spec": {"type": "object", "properties": {"v": {"type": "number"}}}}}
    await api.create_crd(schema=schema)
    await api.request("create", body=kiln(spec={"v": 1}))
    response = await api.request("patch", "a", b'{"spec":{"v":1.0}}', type=MERGE)
    assert (response.body["metadata"]["generation"], response.body["spec"]) == (2, {"v": 1})


async def test_concurrent_patches_are_all_applied(api: Api) -> None:
    await api.create_crd()
    await api.request("create", body=kiln())
    responses = await asyncio.gather(
        *(api.request("patch", "a", {"metadata": {"labels": {f"l{number}": "x"}}}, type=MERGE) for number in range(20))
    )
    assert {response.code for response in responses} == {200}
    assert len((await api.request("get", "a")).body["metadata"]["labels"]) == 20


async def test_only_one_concurrent_update_succeeds(api: Api) -> None:
    await api.create_crd()
    version = (await api.request("create", body=kiln())).body["metadata"]["resourceVersion"]
    bodies = [kiln(metadata={"resourceVersion": version}, spec={"heat": heat}) for heat in range(1, 6)]
    codes = [response.code for response in await asyncio.gather(*(api.request("update", "a", body) for body in bodies))]
    assert sorted(codes) == [200, 409, 409, 409, 409]


async def test_rejects_inapplicable_json_patch(api: Api) -> None:
    await api.create_crd()
    await api.request("create", body=kiln(spec={"heat": 1}))
    response = await api.request("patch", "a", [{"op": "test", "path": "/spec/heat", "value": 2}], type=JSON_PATCH)
    assert (response.code, response.message) == (422, "the server rejected our request due to an error in our request")
    response = await api.request("patch", "a", {"op": "test"}, type=JSON_PATCH)
    assert (
        response.message
        == "error decoding patch: json: cannot unmarshal object into Go value of type []handlers.jsonPatchOp"
    )


async def test_strict_patch_error_shows_the_patched_object(api: Api) -> None:
    await api.create_crd()
    await api.request("create", body=kiln(spec={"heat": 1}))
    response = await api.request("patch", "a", {"spec": {"odd": 1}}, type=MERGE, query="fieldValidation=Strict")
    assert response.code == 422
    [cause] = response.causes
    assert cause.startswith('patch: Invalid value: "{\\"apiVersion\\":\\"example.com/v1\\"')
    assert cause.endswith('strict decoding error: unknown field "spec.odd"')


async def test_immutable_metadata_error_is_reported_twice(api: Api) -> None:
    await api.create_crd()
    await api.request("create", body=kiln())
    response = await api.request("patch", "a", {"metadata": {"uid": "other"}}, type=MERGE)
    assert response.causes == ['metadata.uid: Invalid value: "other": field is immutable'] * 2


async def test_unsupported_patch_type_lists_supported_ones(api: Api) -> None:
    await api.create_crd()
    response = await api.request("patch", "a", {}, type="application/strategic-merge-patch+json")
    assert (response.code, response.message) == (
        415,
        (
            "the body of the request was in an unknown format - accepted media types include: "
            "application/json-patch+json, application/merge-patch+json, application/apply-patch+yaml"
        ),
    )


async def test_unchanged_invalid_fields_are_ratcheted(api: Api) -> None:
    loose = {"type": "object", "properties": {"spec": {"type": "object", "properties": {"heat": {"type": "integer"}}}}}
    await api.create_crd(schema=loose)
    await api.request("create", body=kiln(spec={"heat": 9000}))
    tight = {"spec": {"versions": [_version(maximum=2000)]}}
    assert (await api.request("patch", "kilns.example.com", tight, type=MERGE, of=_crds())).code == 200
    assert (await api.request("patch", "a", {"metadata": {"labels": {"x": "y"}}}, type=MERGE)).code == 200


def _crds() -> tuple[str, str, str]:
    return ("apiextensions.k8s.io", "v1", "customresourcedefinitions")


def _version(**heat: int) -> dict[str, object]:
    properties = {"spec": {"type": "object", "properties": {"heat": {"type": "integer", **heat}}}}
    return {
        "name": "v1",
        "served": True,
        "storage": True,
        "schema": {"openAPIV3Schema": {"type": "object", "properties": properties}},
    }


@pytest.mark.parametrize("kube", [V1_33])
@pytest.mark.parametrize(
    "of", [(GROUP, "v1", "kilns"), ("", "v1", "configmaps"), ("coordination.k8s.io", "v1", "leases")]
)
async def test_uid_precondition_fails_for_missing_object(api: Api, of: tuple[str, str, str]) -> None:
    response = await _update_missing_object(api, of)
    assert response.code == 409
    assert response.message.endswith(
        f", Key: /registry{f'/{of[0]}' if of[0] == GROUP else ''}/{of[2]}/default/zz, ResourceVersion: 0, "
        "AdditionalErrorMsg: Precondition failed: UID in precondition: old, UID in object meta: "
    )


@pytest.mark.slow
@pytest.mark.parametrize(
    ("of", "code"),
    [((GROUP, "v1", "kilns"), 404), (("", "v1", "configmaps"), 404), (("coordination.k8s.io", "v1", "leases"), 409)],
)
async def test_not_found_precedes_uid_check_unless_update_creates(
    api: Api, of: tuple[str, str, str], code: int
) -> None:
    assert (await _update_missing_object(api, of)).code == code


async def _update_missing_object(api: Api, of: tuple[str, str, str]) -> ApiResponse:
    await api.create_crd()
    body = kiln("zz", metadata={"uid": "old"}) if of[0] == GROUP else {"metadata": {"name": "zz", "uid": "old"}}
    return await api.request("update", "zz", body, of=of, namespace="default")


async def test_name_mismatch_precedes_path_validation(api: Api) -> None:
    await api.create_crd()
    response = await api.request("update", "..", kiln("a"))
    assert response.message == "the name of the object (a) does not match the name on the URL (..)"
    assert (await api.request("update", "..", kiln(".."))).message == "Name parameter invalid: \"..\": may not be '..'"
    for verb, body in (("get", None), ("delete", None), ("patch", {})):
        response = await api.request(verb, "a%", body, type=MERGE if verb == "patch" else "application/json")
        assert (response.code, response.message) == (400, "Name parameter invalid: \"a%\": may not contain '%'")


@pytest.mark.parametrize(("query", "code"), [("export", 400), ("export=x", 400), ("export=0", 200), ("Export=1", 200)])
async def test_export_parameter_is_rejected(api: Api, query: str, code: int) -> None:
    await api.create_crd()
    await api.request("create", body=kiln())
    response = await api.request("get", "a", query=query)
    assert response.code == code
    if code == 400:
        assert response.message == "the export parameter, deprecated since v1.14, is no longer supported"


async def test_status_patch_that_changes_kind_clears_managed_fields(api: Api) -> None:
    await api.create_crd()
    await api.request("create", body=kiln(spec={"heat": 1}))
    kept = (await api.request("patch", "a", {"status": {"phase": "hot"}}, type=MERGE, subresource="status")).body
    assert kept["metadata"]["managedFields"]
    lost = (await api.request("patch", "a", {"kind": "Oven"}, type=MERGE, subresource="status")).body
    assert lost["kind"] == "Kiln"
    assert "managedFields" not in lost["metadata"]


async def test_rejects_null_api_version(api: Api) -> None:
    await api.create_crd()
    response = await api.request("create", body={**kiln(), "apiVersion": None})
    assert (response.code, response.message) == (
        400,
        'Kiln in version "" cannot be handled as a Kiln: .apiVersion accessor error: <nil> is of the type <nil>, expected string',
    )


async def test_decode_error_defaults_to_the_requested_type(api: Api) -> None:
    await api.create_crd()
    response = await api.request("create", body=b'{"spec": {"heat": 1e999}}')
    reported = 'Kiln in version "v1" cannot be handled as a Kiln: json: cannot unmarshal number 1e999 into Go value of type float64'
    assert (response.code, response.message) == (400, reported)


async def test_merge_patch_keeps_nulls_in_a_list_replacing_an_object(api: Api) -> None:
    properties = {"spec": {"type": "object", "properties": {"free": {"x-kubernetes-preserve-unknown-fields": True}}}}
    await api.create_crd(schema={"type": "object", "properties": properties})
    await api.request("create", body=kiln(spec={"free": {"a": 1}}))
    patch = {"spec": {"free": [{"b": None, "c": [{"d": None}]}]}}
    changed = await api.request("patch", "a", patch, type=MERGE, query="dryRun=All")
    assert changed.body["spec"] == patch["spec"]
    await api.request("patch", "a", {"spec": {"free": 1}}, type=MERGE)
    changed = await api.request("patch", "a", patch, type=MERGE)
    assert changed.body["spec"] == {"free": [{"c": [{}]}]}


async def test_whole_yaml_floats_become_integers(api: Api) -> None:
    await api.create_crd()
    body = b"apiVersion: example.com/v1\nkind: Kiln\nmetadata: {name: a}\nspec: {heat: 1.0}\n"
    assert (await api.request("create", body=body, type="application/yaml")).code == 201
    applied = body.replace(b"1.0", b"1e3")
    response = await api.request(
        "patch", "a", applied, type="application/apply-patch+yaml", query="fieldManager=ann&force=true"
    )
    assert (response.body["spec"], response.body["metadata"]["generation"]) == ({"heat": 1000}, 2)
    again = await api.request("patch", "a", {"spec": {"heat": 1000}}, type=MERGE)
    assert again.body["metadata"]["generation"] == 2


async def test_null_status_equals_absent_status(api: Api) -> None:
    await api.create_crd()
    await api.request("create", body=kiln())
    kwargs: Any = {"type": "application/apply-patch+yaml", "query": "fieldManager=ann", "subresource": "status"}
    response = await api.request("patch", "a", kiln(status=None), **kwargs)
    assert (response.code, "status" in response.body) == (200, False)
    await api.request("patch", "a", kiln(status={"phase": "Done"}), **kwargs)
    response = await api.request("patch", "a", kiln(status={"phase": None}), **kwargs)
    assert response.causes == ['status.phase: Invalid value: "null": phase in body must be of type string: "null"']


@pytest.mark.parametrize(
    ("query", "message"),
    [
        ("", "error decoding patch: unexpected end of JSON input"),
        ("fieldValidation=Strict", "error decoding patch: unexpected end of JSON input"),
        ("fieldValidation=Ignore", "Invalid JSON Patch"),
    ],
)
async def test_rejects_malformed_merge_patch(api: Api, query: str, message: str) -> None:
    await api.create_crd()
    await api.request("create", body=kiln())
    response = await api.request("patch", "a", b'{"spec":', type=MERGE, query=query)
    assert (response.code, response.message) == (400, message)


async def test_update_requires_a_name(api: Api) -> None:
    await api.create_crd()
    response = await api.request("update", "", kiln())
    assert (response.code, response.message) == (400, "name must be provided")
