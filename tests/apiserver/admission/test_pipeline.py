"""The objects and options that admission receives from the other stages of a write, and returns to them."""

import pytest

from crdkit.apimachinery.meta import time
from crdkit.apimachinery.patch import json_patch
from crdkit.apiserver.registry import pipeline
from tests.support.apiserver.admission import AdmissionApi
from tests.support.apiserver.admission_doubles import add, allow, binding, configuration, patch, policy, webhook
from tests.support.apiserver.objects import pod_spec
from tests.support.apiserver.registry import CRDS, JSON_PATCH, kiln
from tests.support.threads import threads_of

APPLY = {"type": "application/apply-patch+yaml", "query": "fieldManager=operator&force=true"}
PODS = {"of": ("", "v1", "pods"), "namespace": "default"}
POD_RULES = [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["*"], "resources": ["pods"]}]
POD = {"metadata": {"name": "a"}, "spec": pod_spec(nodeName="n")}


async def test_webhook_can_add_to_an_applied_empty_map(api: AdmissionApi) -> None:
    await api.install_webhook(patch(add("/metadata/labels/a", "b")), kind="Mutating")
    response = await api.request("patch", "a", kiln(metadata={"labels": {}}), **APPLY)
    assert response.body["metadata"]["labels"] == {"a": "b"}


async def test_policy_sees_an_applied_empty_map(api: AdmissionApi) -> None:
    await api.install(policy("!('a' in object.metadata.labels)"), binding())
    assert (await api.request("patch", "a", kiln(metadata={"labels": {}}), **APPLY)).code == 201


async def test_empty_map_that_a_webhook_removes_is_no_change(api: AdmissionApi) -> None:
    await api.install_webhook(patch({"op": "remove", "path": "/metadata/labels"}), kind="Mutating")
    first, second = [await api.request("patch", "a", kiln(metadata={"labels": {}}), **APPLY) for _ in range(2)]
    assert (second.code, second.body) == (200, first.body)


async def test_policy_sees_no_new_timestamp_in_a_no_op(api: AdmissionApi, monkeypatch: pytest.MonkeyPatch) -> None:
    await api.install_webhook(patch(add("/spec/heat", 2)), kind="Mutating")
    await api.request("patch", "a", kiln(spec={"heat": 1}), **APPLY)
    await api.install(policy("object == oldObject"), binding())
    monkeypatch.setattr(time, "now", lambda: "2099-01-01T00:00:00Z")
    assert (await api.request("patch", "a", kiln(spec={"heat": 1}), **APPLY)).code == 200


async def test_unknown_field_from_a_webhook_appears_once_the_crd_has_it(api: AdmissionApi) -> None:
    await api.install_webhook(patch(add("/spec/fuel", "gas")), kind="Mutating")
    assert (await api.create(spec={})).body["spec"] == {"lid": "on"}
    field = add("/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/fuel", {"type": "string"})
    await api.request("patch", "kilns.example.com", [field], of=CRDS, type=JSON_PATCH)
    assert (await api.request("get", "a")).body["spec"] == {"lid": "on", "fuel": "gas"}


async def test_plugins_run_again_before_webhooks_do(api: AdmissionApi) -> None:
    limits = {"metadata": {"name": "a"}, "spec": {"limits": [{"type": "Container", "default": {"cpu": "1"}}]}}
    await api.request("create", body=limits, of=("", "v1", "limitranges"), namespace="default")
    sidecar = add("/spec/containers/-", {"name": "sidecar", "image": "sidecar:1"})
    api.hooks.handlers["/check"] = lambda request: (
        allow(request) if len(api.hooks.paths) > 1 else patch(sidecar)(request)
    )
    await api.install(configuration(webhook(rules=POD_RULES, reinvocationPolicy="IfNeeded"), kind="Mutating"))
    response = await api.request("create", body=POD, **PODS)
    for pod in (api.hooks.requests[1]["object"], response.body):
        assert pod["spec"]["containers"][1]["resources"]["limits"] == {"cpu": "1"}


async def test_job_inherits_generated_labels_if_a_webhook_removes_its_own(api: AdmissionApi) -> None:
    rules = [POD_RULES[0] | {"apiGroups": ["batch"], "resources": ["jobs"]}]
    await api.install_webhook(patch({"op": "remove", "path": "/metadata/labels"}), kind="Mutating", rules=rules)
    template = {"metadata": {"labels": {"app": "a"}}, "spec": pod_spec(restartPolicy="Never")}
    job = {"metadata": {"name": "a"}, "spec": {"template": template}}
    response = await api.request("create", body=job, of=("batch", "v1", "jobs"), namespace="default")
    assert response.body["metadata"]["labels"]["job-name"] == "a"


async def test_plugins_tolerate_a_webhook_that_removes_metadata(api: AdmissionApi) -> None:
    await api.install_webhook(patch({"op": "remove", "path": "/metadata"}), kind="Mutating", rules=POD_RULES)
    assert (await api.request("create", body=POD, **PODS)).code == 422


async def test_deletion_is_admitted_only_if_it_sets_a_grace_period(api: AdmissionApi) -> None:
    await api.request("create", body=POD, **PODS)
    await api.install_webhook(allow, rules=POD_RULES)
    for options in ({}, {}, {"gracePeriodSeconds": 40}, {"gracePeriodSeconds": 20}):
        assert (await api.request("delete", "a", options, **PODS)).code == 200
    assert [request["options"]["gracePeriodSeconds"] for request in api.hooks.requests] == [30, 20]


async def test_options_of_a_collection_deletion_get_no_grace_period(api: AdmissionApi) -> None:
    await api.request("create", body=POD, **PODS)
    await api.install_webhook(allow, rules=POD_RULES)
    await api.request("deletecollection", **PODS)
    assert "gracePeriodSeconds" not in api.hooks.requests[0]["options"]


@pytest.mark.parametrize(("count", "inline"), [(1, True), (3000, False)])
async def test_object_that_a_webhook_enlarges_moves_to_a_thread(
    api: AdmissionApi, monkeypatch: pytest.MonkeyPatch, count: int, inline: bool
) -> None:
    await api.install_webhook(patch(add("/spec", {"trace": ["a"] * count})), kind="Mutating")
    patches, checks = threads_of(monkeypatch, json_patch, "apply_patch"), threads_of(monkeypatch, pipeline, "_validate")
    assert (await api.create()).code == 201
    assert patches == checks == [inline]


@pytest.mark.parametrize("operation", [b"copy", rb"\u0063opy", rb"cop\u0079"])
async def test_patch_with_copies_runs_in_a_thread(
    api: AdmissionApi, monkeypatch: pytest.MonkeyPatch, operation: bytes
) -> None:
    await api.create(spec={})
    inline = threads_of(monkeypatch, json_patch, "apply_patch")
    body = b'[{"op": "%s", "from": "/spec/lid", "path": "/spec/glaze"}]' % operation
    assert (await api.request("patch", "a", body, type=JSON_PATCH)).body["spec"]["glaze"] == "on"
    assert inline == [False]
