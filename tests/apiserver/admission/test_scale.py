"""Admission of the scale subresource."""

from typing import Any

import pytest

from tests.support.apiserver.admission import AdmissionApi
from tests.support.apiserver.admission_doubles import ALL, Handler, add, allow, configuration, patch, webhook
from tests.support.apiserver.registry import MERGE, ApiResponse

Json = Any
UNREGISTERED = (
    'no kind "Foo" is registered for version "x/v1" in scheme "k8s.io/client-go/kubernetes/scheme/register.go:{}"'
)
MANAGED_FIELDS_ENTRY = {
    "manager": "me",
    "operation": "Update",
    "apiVersion": "autoscaling/v1",
    "fieldsType": "FieldsV1",
    "fieldsV1": {"f:spec": {"f:replicas": {}}},
    "subresource": "scale",
}


def scale(**fields: Json) -> Json:
    return {
        "kind": "Scale",
        "apiVersion": "autoscaling/v1",
        "metadata": {"name": "a"},
        "spec": {"replicas": 5},
        **fields,
    }


def replacing(value: Json, path: str = "") -> Handler:
    return patch({"op": "replace", "path": path, "value": value})


async def put(api: AdmissionApi, body: Json, query: str = "fieldManager=me") -> ApiResponse:
    return await api.request("update", "a", body, subresource="scale", query=query)


def without_times(entries: Json) -> Json:
    return [{name: value for name, value in entry.items() if name != "time"} for entry in entries]


async def test_mutating_webhook_sees_the_request_with_scale_managed_fields(api: AdmissionApi) -> None:
    await api.create(spec={"heat": 1})
    await api.install_webhook(allow, kind="Mutating", rules=[ALL])
    await put(api, scale(status={"replicas": 9}), "fieldManager=me&dryRun=All")
    (request,) = api.hooks.requests
    new, old = request["object"], request["oldObject"]
    assert (new["metadata"]["name"], new["metadata"].keys()) == ("a", {"name", "namespace", "managedFields"})
    assert (new["spec"], new["status"], old["status"]) == ({"replicas": 5}, {"replicas": 9}, {"replicas": 0})
    expected = {"f:spec": {"f:replicas": {}}, "f:status": {"f:replicas": {}}}
    assert without_times(new["metadata"]["managedFields"]) == [{**MANAGED_FIELDS_ENTRY, "fieldsV1": expected}]
    assert [entry["apiVersion"] for entry in old["metadata"]["managedFields"]] == ["autoscaling/v1"]


async def test_validating_webhook_sees_the_response_scale(api: AdmissionApi) -> None:
    await api.create(spec={})
    await api.install_webhook(allow, rules=[ALL])
    response = await put(api, scale(status={"replicas": 9}))
    (request,) = api.hooks.requests
    assert request["object"] == {**response.body, "metadata": request["object"]["metadata"]}
    assert not {"managedFields"} & (request["object"]["metadata"].keys() | request["oldObject"]["metadata"].keys())
    assert (request["object"]["status"], request["oldObject"]["spec"]) == ({"replicas": 0}, {})


async def test_missing_replicas_appear_as_min_int32(api: AdmissionApi) -> None:
    await api.create(spec={})
    await api.install_webhook(allow, kind="Mutating", rules=[ALL])
    response = await api.request("patch", "a", {}, type=MERGE, subresource="scale")
    assert response.message == 'the spec replicas field ".spec.heat" cannot be empty'
    assert api.hooks.requests[0]["object"]["spec"] == {"replicas": -2147483648}


async def test_missing_type_meta_is_defaulted(api: AdmissionApi) -> None:
    await api.create(spec={"heat": 1})
    await api.install_webhook(allow, kind="Mutating", rules=[ALL])
    await put(api, {"metadata": {"name": "a"}, "spec": {"replicas": 5}})
    received = api.hooks.requests[0]["object"]
    assert (received["kind"], received["apiVersion"], received["metadata"]) == (
        "Scale",
        "autoscaling/v1",
        {"name": "a", "namespace": "default"},
    )


async def test_null_creation_timestamp_in_1_33(old_api: AdmissionApi) -> None:
    await old_api.create(spec={"heat": 1})
    await old_api.install_webhook(allow, kind="Mutating", rules=[ALL])
    await put(old_api, scale())
    assert old_api.hooks.requests[0]["object"]["metadata"]["creationTimestamp"] is None


@pytest.mark.parametrize(
    ("change", "code", "expected"),
    [
        (replacing({"apiVersion": "x/v1", "kind": "Foo"}), 500, UNREGISTERED.format(82)),
        (
            replacing({"apiVersion": "v1", "kind": "ConfigMap"}),
            500,
            "converting (v1.ConfigMap) to (v1.Scale): unknown conversion",
        ),
        (replacing("", "/apiVersion"), 500, "Object 'apiVersion' is missing in 'unstructured object has no version'"),
        (replacing("a/b/c", "/apiVersion"), 500, "Internal error occurred: unexpected GroupVersion string: a/b/c"),
        (
            replacing(1.5, "/spec/replicas"),
            500,
            "unable to convert unstructured object to autoscaling/v1, Kind=Scale: cannot convert float64 to int32",
        ),
        (
            replacing(3000000000, "/spec/replicas"),
            422,
            'Kiln.example.com "a" is invalid: .spec.heat: Invalid value: -1294967296: should be a non-negative integer',
        ),
        (replacing(-2147483648, "/spec/replicas"), 400, 'the spec replicas field ".spec.heat" cannot be empty'),
        (patch(add("/extra", 1)), 200, ""),
        (replacing({"name": "other", "namespace": "elsewhere"}, "/metadata"), 200, ""),
    ],
)
async def test_patched_scale_is_decoded(api: AdmissionApi, change: Handler, code: int, expected: str) -> None:
    await api.create(spec={"heat": 1})
    await api.install_webhook(change, kind="Mutating", rules=[ALL])
    response = await put(api, scale())
    assert (response.code, response.body.get("message", "")) == (code, expected)


async def test_scheme_location_depends_on_the_version(old_api: AdmissionApi) -> None:
    await old_api.create(spec={"heat": 1})
    await old_api.install_webhook(replacing({"apiVersion": "x/v1", "kind": "Foo"}), kind="Mutating", rules=[ALL])
    assert (await put(old_api, scale())).message == UNREGISTERED.format(84)


async def test_mutated_managed_fields_are_used(api: AdmissionApi) -> None:
    await api.create(spec={"heat": 1})
    await api.install_webhook(replacing("hooked", "/metadata/managedFields/0/manager"), kind="Mutating", rules=[ALL])
    await put(api, scale())
    entries = (await api.request("get", "a")).body["metadata"]["managedFields"]
    assert {entry["manager"]: entry["fieldsV1"] for entry in entries}["hooked"] == {"f:spec": {"f:heat": {}}}


async def test_mutated_resource_version_is_used(api: AdmissionApi) -> None:
    await api.create(spec={"heat": 1})
    await api.install_webhook(patch(add("/metadata/resourceVersion", "5")), kind="Mutating", rules=[ALL])
    assert (await put(api, scale())).code == 409


async def test_any_patch_triggers_reinvocation(api: AdmissionApi) -> None:
    """kube-apiserver holds a patched Scale as an unstructured object, which never equals the typed one."""
    await api.create(spec={"heat": 1})
    same = patch(add("/spec/replicas", 5))
    api.hooks.handlers |= {"/first": allow, "/second": same}
    hooks = (
        webhook("/first", name="a.example.com", rules=[ALL], reinvocationPolicy="IfNeeded"),
        webhook("/second", name="b.example.com", rules=[ALL]),
    )
    await api.install(configuration(*hooks, kind="Mutating"))
    await put(api, scale())
    assert len(api.hooks.requests) == 3


async def test_patch_error_includes_managed_fields(api: AdmissionApi) -> None:
    await api.create(spec={"heat": 1})
    operations = [{"op": "add", "path": "/spec/replicas", "value": "x"}]
    response = await api.request("patch", "a", operations, type="application/json-patch+json", subresource="scale")
    assert (
        '\\"managedFields\\":[{\\"manager\\":\\"unknown\\",\\"operation\\":\\"Update\\",\\"apiVersion\\":\\"autoscaling/v1\\",'
        in response.message
    )
