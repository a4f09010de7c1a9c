"""The AdmissionReview that a webhook receives."""

import pytest

from tests.support.apiserver.admission import AdmissionApi
from tests.support.apiserver.admission_doubles import ALL, add, allow, configuration, patch, respond, webhook
from tests.support.apiserver.registry import MERGE, kiln

KIND = {"group": "example.com", "version": "v1", "kind": "Kiln"}
RESOURCE = {"group": "example.com", "version": "v1", "resource": "kilns"}


async def test_create(api: AdmissionApi) -> None:
    await api.install_webhook(allow)
    assert (await api.create(spec={"heat": 1}, query="fieldManager=me")).code == 201
    (review,) = api.hooks.reviews
    request = review.pop("request")
    assert review == {"apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview"}
    metadata = request["object"].pop("metadata")
    assert metadata.keys() - {"managedFields"} == {"name", "namespace", "uid", "creationTimestamp", "generation"}
    del request["uid"]
    assert request == {
        "kind": KIND,
        "resource": RESOURCE,
        "requestKind": KIND,
        "requestResource": RESOURCE,
        "name": "a",
        "namespace": "default",
        "operation": "CREATE",
        "userInfo": {"username": "system:anonymous", "groups": ["system:unauthenticated"]},
        "dryRun": False,
        "options": {"apiVersion": "meta.k8s.io/v1", "kind": "CreateOptions", "fieldManager": "me"},
        "object": {"apiVersion": "example.com/v1", "kind": "Kiln", "spec": {"heat": 1, "lid": "on"}},
        "oldObject": None,
    }
    assert api.hooks.timeout_seconds == [10]


async def test_mutating_webhook_runs_before_system_fields_are_set(api: AdmissionApi) -> None:
    await api.install_webhook(allow, kind="Mutating")
    assert (await api.create(spec={"heat": 1, "junk": 2})).code == 201
    (request,) = api.hooks.requests
    request["object"]["metadata"].pop("managedFields", None)
    assert request["object"] == {
        "apiVersion": "example.com/v1",
        "kind": "Kiln",
        "metadata": {"name": "a", "namespace": "default"},
        "spec": {"heat": 1, "lid": "on"},
    }


async def test_patch_is_an_update(api: AdmissionApi) -> None:
    await api.create(spec={"heat": 1})
    await api.install_webhook(allow)
    response = await api.request("patch", "a", {"spec": {"heat": 2}}, type=MERGE, query="dryRun=All")
    (request,) = api.hooks.requests
    assert (request["operation"], request["dryRun"]) == ("UPDATE", True)
    assert request["options"] == {"apiVersion": "meta.k8s.io/v1", "kind": "UpdateOptions", "dryRun": ["All"]}
    assert request["object"]["spec"]["heat"] == response.body["spec"]["heat"] == 2
    assert request["object"]["metadata"]["generation"] == 2
    assert request["oldObject"]["spec"]["heat"] == 1


async def test_delete(api: AdmissionApi) -> None:
    await api.create()
    await api.install_webhook(allow)
    assert (await api.request("delete", "a", {"propagationPolicy": "Background"})).code == 200
    (request,) = api.hooks.requests
    assert (request["operation"], request["object"], request["oldObject"]["metadata"]["name"]) == ("DELETE", None, "a")
    assert request["options"] == {
        "apiVersion": "meta.k8s.io/v1",
        "kind": "DeleteOptions",
        "propagationPolicy": "Background",
    }


async def test_delete_collection_omits_names(api: AdmissionApi) -> None:
    await api.create("a")
    await api.create("b")
    await api.install_webhook(lambda request: {"allowed": request["oldObject"]["metadata"]["name"] == "a"})
    response = await api.request("deletecollection")
    assert response.message == 'admission webhook "check.example.com" denied the request without explanation'
    assert ["name" in request for request in api.hooks.requests] == [False, False]
    assert [(await api.request("get", name)).code for name in ("a", "b")] == [404, 200]


async def test_subresources(api: AdmissionApi) -> None:
    await api.create(spec={"heat": 1})
    await api.install_webhook(allow, rules=[ALL])
    await api.request("patch", "a", {"status": {"phase": "Cold"}}, type=MERGE, subresource="status")
    await api.request("patch", "a", {"spec": {"replicas": 5}}, type=MERGE, subresource="scale")
    status, scale = api.hooks.requests
    assert (status["subResource"], status["requestSubResource"], status["kind"]) == ("status", "status", KIND)
    assert status["object"]["status"] == {"phase": "Cold"}
    assert (scale["subResource"], scale["kind"]) == (
        "scale",
        {"group": "autoscaling", "version": "v1", "kind": "Scale"},
    )
    assert scale["resource"] == RESOURCE
    assert (scale["object"]["spec"], scale["oldObject"]["spec"]) == ({"replicas": 5}, {"replicas": 1})


async def test_scale_can_be_mutated(api: AdmissionApi) -> None:
    await api.create(spec={"heat": 1})
    await api.install_webhook(patch(add("/spec/replicas", 7)), kind="Mutating", rules=[ALL])
    response = await api.request("patch", "a", {"spec": {"replicas": 5}}, type=MERGE, subresource="scale")
    assert response.body["spec"] == {"replicas": 7}
    assert (await api.request("get", "a")).body["spec"]["heat"] == 7


async def test_only_validating_webhooks_see_a_generated_name(api: AdmissionApi) -> None:
    api.hooks.handlers |= {"/change": allow, "/check": allow}
    await api.install(configuration(webhook("/change"), kind="Mutating"), configuration())
    response = await api.request("create", body={**kiln(), "metadata": {"generateName": "k-"}})
    change, check = api.hooks.requests
    assert "name" not in change
    assert check["name"] == response.body["metadata"]["name"]


async def test_v1beta1_review(api: AdmissionApi) -> None:
    await api.install_webhook(respond(uid="other"), admissionReviewVersions=["v9", "v1beta1", "v1"])
    assert (await api.create()).code == 201
    assert api.hooks.reviews[0]["apiVersion"] == "admission.k8s.io/v1beta1"


async def test_namespace_request_has_its_own_name_as_namespace(api: AdmissionApi) -> None:
    rule = {
        "apiGroups": [""],
        "apiVersions": ["v1"],
        "operations": ["*"],
        "resources": ["namespaces"],
        "scope": "Cluster",
    }
    await api.install_webhook(
        allow, rules=[rule], namespaceSelector={"matchLabels": {"kubernetes.io/metadata.name": "shed"}}
    )
    shed = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shed"}}
    assert (await api.request("create", body=shed, of=("", "v1", "namespaces"))).code == 201
    (request,) = api.hooks.requests
    assert (request["name"], request["namespace"], request["object"]["status"]) == ("shed", "shed", {"phase": "Active"})


@pytest.mark.parametrize(("configured", "expected"), [(None, 10), (3, 3)])
async def test_timeout(api: AdmissionApi, configured: int | None, expected: int) -> None:
    await api.install_webhook(allow, **({} if configured is None else {"timeoutSeconds": configured}))
    await api.create()
    assert api.hooks.timeout_seconds == [expected]
