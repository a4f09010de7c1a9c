"""Patches from mutating webhooks, and reinvocation."""

from typing import Any

import pytest

from crdkit.apimachinery.meta.offload import SMALL_JSON
from crdkit.apimachinery.patch import json_patch
from crdkit.apiserver.admission.webhooks import review
from tests.support.apiserver.admission import AdmissionApi
from tests.support.apiserver.admission_doubles import add, allow, configuration, patch, trace, webhook
from tests.support.apiserver.registry import MERGE, kiln
from tests.support.threads import threads_of

Json = Any


def mutating_configuration(*hooks: Json, name: str = "c") -> Json:
    return configuration(*hooks, kind="Mutating", name=name)


async def test_mutation_is_stored(api: AdmissionApi) -> None:
    await api.install_webhook(patch(add("/spec", {"glaze": "red", "junk": 1})), kind="Mutating")
    response = await api.create()
    assert response.body["spec"] == {"glaze": "red", "lid": "on"}
    assert (await api.request("get", "a")).body == response.body


async def test_mutation_is_validated(api: AdmissionApi) -> None:
    await api.install_webhook(patch(add("/spec", {"heat": "high"})), kind="Mutating")
    response = await api.create()
    assert response.causes == [
        'spec.heat: Invalid value: "string": spec.heat in body must be of type integer: "string"',
        ".spec.heat: Invalid value: 0: .spec.heat accessor error: high is of the type string, expected int64",
    ]


async def test_webhook_may_fix_an_invalid_object(api: AdmissionApi) -> None:
    await api.install_webhook(patch(add("/spec/heat", 3)), kind="Mutating")
    assert (await api.create(spec={"heat": "high"})).body["spec"]["heat"] == 3


async def test_validating_webhook_sees_unknown_fields_from_mutations(api: AdmissionApi) -> None:
    api.hooks.handlers |= {
        "/change": patch(add("/spec", {"junk": 1})),
        "/check": lambda request: {"allowed": "junk" in request["object"]["spec"]},
    }
    await api.install(mutating_configuration(webhook("/change")), configuration())
    response = await api.create()
    assert (response.code, response.body["spec"]) == (201, {"lid": "on"})


async def test_name_may_change_but_not_namespace(api: AdmissionApi) -> None:
    await api.install_webhook(patch(add("/metadata/name", "b")), kind="Mutating")
    assert (await api.create("a")).body["metadata"]["name"] == "b"
    await api.request("delete", "c", of=("admissionregistration.k8s.io", "v1", "mutatingwebhookconfigurations"))
    await api.install_webhook(patch(add("/metadata/namespace", "shed")), kind="Mutating")
    response = await api.create("a")
    expected = "the namespace of the provided object does not match the namespace sent on the request"
    assert (response.code, response.message) == (400, expected)


@pytest.mark.parametrize(
    ("operation", "code", "expected"),
    [
        (add("/kind", "Oven"), 422, 'Oven.example.com "a" is invalid: kind: Invalid value: "Oven": must be Kiln'),
        (
            add("/apiVersion", "example.com/v9"),
            500,
            "request to convert CR from an invalid group/version: example.com/v9",
        ),
        (
            add("/apiVersion", "x/v1"),
            500,
            'x/v1, Kind=Kiln is unstructured and is not suitable for converting to "example.com/v1"',
        ),
        (
            add("/apiVersion", None),
            500,
            '/, Kind=Kiln is unstructured and is not suitable for converting to "example.com/v1"',
        ),
        (add("/apiVersion", "a/b/c"), 500, "Internal error occurred: unexpected GroupVersion string: a/b/c"),
        (
            add("/kind", 7),
            500,
            (
                "Internal error occurred: couldn't get version/kind; json parse error: "
                "json: cannot unmarshal number into Go struct field .kind of type string"
            ),
        ),
    ],
)
async def test_type_may_not_change(api: AdmissionApi, operation: Json, code: int, expected: str) -> None:
    await api.install_webhook(patch(operation), kind="Mutating")
    response = await api.create()
    assert (response.code, response.message) == (code, expected)


async def test_kind_is_required(api: AdmissionApi) -> None:
    await api.install_webhook(patch({"op": "remove", "path": "/kind"}), kind="Mutating")
    response = await api.create()
    expected = 'Internal error occurred: Object \'Kind\' is missing in \'{"apiVersion":"example.com/v1","metadata":{'
    assert (response.code, response.message[: len(expected)]) == (500, expected)


async def test_ill_typed_metadata_is_dropped(api: AdmissionApi) -> None:
    await api.install_webhook(patch(add("/metadata/labels", "x"), add("/metadata/generation", 1.5)), kind="Mutating")
    response = await api.create()
    assert (response.code, response.body["metadata"]["generation"], "labels" in response.body["metadata"]) == (
        201,
        1,
        False,
    )


@pytest.mark.slow
@pytest.mark.parametrize("value", ["x", {"a": 1}, None, {}])
async def test_later_webhooks_see_raw_metadata(api: AdmissionApi, value: Json) -> None:
    api.hooks.handlers |= {"/change": patch(add("/metadata/labels", value)), "/after": allow, "/check": allow}
    await api.install(
        mutating_configuration(webhook("/change"), webhook("/after", "after.example.com")), configuration()
    )
    response = await api.create()
    assert (response.code, "labels" in response.body["metadata"]) == (201, False)
    _, after, check = api.hooks.requests
    assert after["object"]["metadata"]["labels"] == value
    assert check["object"]["metadata"]["labels"] == value
    assert check["object"]["metadata"]["generation"] == 1


async def test_non_string_labels_match_no_selector(api: AdmissionApi) -> None:
    api.hooks.handlers |= {"/change": patch(add("/metadata/labels", {"a": "x", "b": 1})), "/after": allow}
    selective = webhook("/after", "after.example.com", objectSelector={"matchLabels": {"a": "x"}})
    await api.install(mutating_configuration(webhook("/change"), selective))
    assert (await api.create()).code == 201
    assert len(api.hooks.requests) == 1


@pytest.mark.parametrize("value", [None, 5])
async def test_metadata_must_remain_an_object(api: AdmissionApi, value: Json) -> None:
    await api.install_webhook(patch({"op": "replace", "path": "/metadata", "value": value}), kind="Mutating")
    response = await api.create()
    assert (response.code, response.message) == (500, "Internal error occurred: system metadata was not initialized")


async def test_apply_ignores_a_mutated_resource_version_on_create(api: AdmissionApi) -> None:
    await api.install_webhook(patch(add("/metadata/resourceVersion", "1")), kind="Mutating")
    assert (await api.create()).code == 500
    response = await api.request("patch", "b", kiln("b"), type="application/apply-patch+yaml", query="fieldManager=me")
    assert response.code == 201
    assert response.body["metadata"]["resourceVersion"] != "1"


async def test_mutated_null_is_validated(api: AdmissionApi) -> None:
    await api.install_webhook(patch(add("/spec/heat", None)), kind="Mutating")
    response = await api.create(spec={"heat": 1})
    assert (response.code, response.body["details"]["causes"][0]["field"]) == (422, "spec.heat")


async def test_the_whole_document_may_not_become_a_list(api: AdmissionApi) -> None:
    await api.install_webhook(patch({"op": "replace", "path": "", "value": [1]}), kind="Mutating")
    expected = "couldn't get version/kind; json parse error: json: cannot unmarshal array into Go value of type struct { APIVersion string"
    assert f"Internal error occurred: {expected}" in (await api.create()).message


async def test_system_fields_and_status_are_reset(api: AdmissionApi) -> None:
    await api.install_webhook(patch(add("/status", {"phase": "Hot"}), add("/metadata/uid", "mine")), kind="Mutating")
    response = await api.create(spec={"heat": 1})
    assert "status" not in response.body
    assert response.body["metadata"]["uid"] != "mine"


async def test_reverted_update_is_a_no_op(api: AdmissionApi) -> None:
    before = (await api.create(spec={"heat": 1})).body
    await api.install_webhook(patch(add("/spec/heat", 1)), kind="Mutating")
    response = await api.request("patch", "a", {"spec": {"heat": 2}}, type=MERGE)
    assert response.body == before


async def test_webhooks_run_in_order(api: AdmissionApi) -> None:
    for name in ("a1", "b1", "b2"):
        api.hooks.handlers[f"/{name}"] = trace(name)
    await api.install(
        mutating_configuration(webhook("/b1", "z.example.com"), webhook("/b2", "a.example.com"), name="b"),
        mutating_configuration(webhook("/a1"), name="a"),
    )
    assert (await api.create(spec={})).body["spec"]["trace"] == ["a1", "b1", "b2"]


@pytest.mark.parametrize(
    ("reinvoke", "traced"),
    [
        ((False, False), ["one", "two"]),
        ((True, False), ["one", "two", "one"]),
        ((False, True), ["one", "two"]),
        ((True, True), ["one", "two", "one", "two"]),
    ],
)
async def test_reinvocation(api: AdmissionApi, reinvoke: tuple[bool, bool], traced: list[str]) -> None:
    hooks = []
    for name, if_needed in zip(("one", "two"), reinvoke, strict=True):
        api.hooks.handlers[f"/{name}"] = trace(name)
        hooks.append(
            webhook(f"/{name}", f"{name}.example.com", reinvocationPolicy="IfNeeded" if if_needed else "Never")
        )
    await api.install(mutating_configuration(*hooks))
    assert (await api.create(spec={})).body["spec"]["trace"] == traced


async def test_crd_can_be_mutated(api: AdmissionApi) -> None:
    rule = {
        "apiGroups": ["*"],
        "apiVersions": ["*"],
        "operations": ["CREATE"],
        "resources": ["customresourcedefinitions"],
    }
    await api.install_webhook(patch(add("/spec/names/shortNames", ["ov"])), kind="Mutating", rules=[rule])
    names = {"plural": "ovens", "kind": "Oven"}
    version = {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}
    body = {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": "ovens.example.com"},
        "spec": {"group": "example.com", "scope": "Namespaced", "names": names, "versions": [version]},
    }
    response = await api.request("create", body=body, of=("apiextensions.k8s.io", "v1", "customresourcedefinitions"))
    assert response.body["spec"]["names"]["shortNames"] == ["ov"]
    (request,) = api.hooks.requests
    assert request["object"]["spec"]["names"]["singular"] == "oven"
    oven = {**kiln(), "kind": "Oven"}
    assert (await api.request("create", body=oven, of=("example.com", "v1", "ovens"))).code == 201


async def test_built_in_kind_can_be_mutated(api: AdmissionApi) -> None:
    rule = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["configmaps"]}
    await api.install_webhook(patch(add("/data", {"a": "b"}), add("/junk", 1)), kind="Mutating", rules=[rule])
    body = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "m"}}
    response = await api.request("create", body=body, of=("", "v1", "configmaps"), namespace="default")
    assert (response.code, response.body["data"], "junk" in response.body) == (201, {"a": "b"}, False)


async def test_invalid_managed_fields_cause_a_warning(api: AdmissionApi) -> None:
    await api.install_webhook(
        patch(add("/metadata/managedFields", [{"manager": "me", "operation": "Grow"}])), kind="Mutating"
    )
    response = await api.create(spec={"heat": 1})
    expected = "this could be caused by an outdated mutating admission controller; please fix your requests: operation must be `Apply` or `Update`"
    assert response.warnings == [f".metadata.managedFields was in an invalid state after admission; {expected}"]
    assert all(entry["manager"] != "me" for entry in response.body["metadata"].get("managedFields", []))


async def test_large_response_is_handled_in_a_thread(api: AdmissionApi, monkeypatch: pytest.MonkeyPatch) -> None:
    reviews, patches = (
        threads_of(monkeypatch, review, "decode_document"),
        threads_of(monkeypatch, json_patch, "apply_patch"),
    )
    for name, glaze in (("a", "red"), ("b", "r" * SMALL_JSON)):
        api.hooks.handlers["/check"] = patch(add("/spec", {"glaze": glaze}))
        if name == "a":
            await api.install(mutating_configuration(webhook()))
        assert (await api.create(name)).body["spec"] == {"glaze": glaze, "lid": "on"}
    assert (reviews, patches) == ([True, False], [True, False])
