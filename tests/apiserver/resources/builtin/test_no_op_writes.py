"""Writes that differ from the stored object only in values that are not stored, as kube-apiserver 1.34 treats them."""

import pytest

from crdkit.apimachinery.meta import time
from crdkit.apimachinery.meta.version import V1_34
from tests.support.apiserver.objects import Objects, pod_spec
from tests.support.apiserver.registry import MERGE

APPLY = {"type": "application/apply-patch+yaml", "query": "fieldManager=operator"}
EMPTY_BUNDLE = {"url": "https://example.com", "caBundle": ""}
WEBHOOK = {
    "name": "check.example.com",
    "sideEffects": "None",
    "admissionReviewVersions": ["v1"],
    "clientConfig": {"url": "https://example.com"},
}


@pytest.mark.parametrize(
    ("kind", "fields", "is_change"),
    [
        ("EndpointSlice", {"addressType": "IPv4", "endpoints": []}, False),
        ("Role", {"rules": []}, False),
        ("ConfigMap", {"binaryData": {}}, False),
        ("ConfigMap", {"immutable": True, "data": {}}, False),
        ("NetworkPolicy", {"spec": {"podSelector": {}, "ingress": [{}], "policyTypes": []}}, False),
        ("NetworkPolicy", {"spec": {"egress": []}}, True),
        ("NetworkPolicy", {"spec": {"ingress": [{"from": []}]}}, True),
        ("MutatingWebhookConfiguration", {"webhooks": [WEBHOOK]}, False),
        ("MutatingWebhookConfiguration", {"webhooks": [WEBHOOK | {"rules": []}]}, True),
        ("MutatingWebhookConfiguration", {"webhooks": [WEBHOOK | {"clientConfig": EMPTY_BUNDLE}]}, True),
    ],
)
async def test_repeated_apply(objects: Objects, monkeypatch, kind, fields, is_change) -> None:
    api_version = next(row.api_version for row in objects.api.registry.kinds() if row.kind == kind)
    config = {"apiVersion": api_version, "kind": kind, "metadata": {"name": "a"}, **fields}
    first = (await objects.request("patch", kind, "a", config, **APPLY)).body
    monkeypatch.setattr(time, "now", lambda: "2100-01-01T00:00:00Z")
    second = (await objects.request("patch", kind, "a", config, **APPLY)).body
    before, after = first.pop("metadata"), second.pop("metadata")
    assert first == second
    assert (after["resourceVersion"] != before["resourceVersion"]) == is_change
    assert (after.get("generation") != before.get("generation")) == is_change


@pytest.mark.parametrize("kube", [V1_34])
@pytest.mark.parametrize(
    ("kind", "fields", "name"),
    [
        ("ConfigMap", {"immutable": True}, "binaryData"),
        ("Secret", {"immutable": True}, "data"),
        ("StorageClass", {"provisioner": "example.com/disk"}, "parameters"),
    ],
)
async def test_empty_map_changes_an_immutable_field(objects: Objects, kind, fields, name) -> None:
    created = await objects.create(kind, **fields, **{name: {}})
    assert name not in created
    assert f"f:{name}" not in created["metadata"]["managedFields"][0]["fieldsV1"]
    (cause,) = (await objects.patch(kind, **{name: {}})).causes
    assert cause.startswith(f"{name}: Forbidden")


async def test_empty_egress_does_not_restrict_egress(objects: Objects) -> None:
    policy = await objects.create("NetworkPolicy", spec={"egress": [], "policyTypes": []})
    assert policy["spec"] == {"podSelector": {}, "policyTypes": ["Ingress"]}


@pytest.mark.parametrize(
    ("kind", "path", "item", "empty"),
    [
        ("ClusterRole", "rules", {"verbs": ["get"], "apiGroups": [""], "resources": ["pods"]}, {"resourceNames": []}),
        ("Endpoints", "subsets", {"addresses": [{"ip": "192.0.2.1"}]}, {"notReadyAddresses": []}),
        ("LimitRange", "spec.limits", {"type": "Container"}, {"max": {}}),
        ("NetworkPolicy", "spec.ingress", {}, {"from": []}),
    ],
)
async def test_empty_field_in_an_atomic_list_takes_ownership(objects: Objects, kind, path, item, empty) -> None:
    def fields(value):
        return {"spec": {path.removeprefix("spec."): [value]}} if "." in path else {path: [value]}

    await objects.create(kind, **fields(item))
    patched = await objects.request("patch", kind, "a", fields(item | empty), type=MERGE, query="fieldManager=other")
    assert "other" in [entry["manager"] for entry in patched.body["metadata"]["managedFields"]]


@pytest.mark.slow
async def test_empty_field_in_an_atomic_struct_takes_no_ownership(objects: Objects) -> None:
    created = await objects.create("NetworkPolicy", spec={})
    patched = await objects.patch("NetworkPolicy", spec={"podSelector": {"matchExpressions": []}})
    assert patched.body["metadata"]["managedFields"] == created["metadata"]["managedFields"]


async def test_default_phase_of_a_namespace_keeps_its_owner(objects: Objects) -> None:
    await objects.create("Namespace")
    config = {"apiVersion": "v1", "kind": "Namespace", "status": {"phase": "Active"}}
    applied = await objects.request("patch", "Namespace", "a", config, subresource="status", **APPLY)
    assert (await objects.patch("Namespace", status=None)).body == applied.body


@pytest.mark.parametrize("kube", [V1_34])
async def test_status_of_a_resource_claim_ignores_metadata_but_owns_it(objects: Objects) -> None:
    exactly = {"deviceClassName": "a"}
    await objects.create("ResourceClaim", spec={"devices": {"requests": [{"name": "a", "exactly": exactly}]}})
    metadata = (await objects.patch("ResourceClaim", metadata={"labels": {"a": "b"}}, status={})).body["metadata"]
    assert "labels" not in metadata
    assert {"f:metadata": {"f:labels": {".": {}, "f:a": {}}}} in [
        each["fieldsV1"] for each in metadata["managedFields"]
    ]


async def test_empty_rules_have_an_owner(objects: Objects) -> None:
    role = await objects.create("ClusterRole", rules=[])
    assert role["rules"] is None
    assert role["metadata"]["managedFields"][0]["fieldsV1"] == {"f:rules": {}}


@pytest.mark.parametrize(
    "metadata",
    [
        {"ownerReferences": [{"apiVersion": "v1", "kind": "Node", "name": "n", "uid": "1"}]},
        {"deletionTimestamp": "2020-01-01T00:00:00Z"},
    ],
)
async def test_pod_status_ignores_owners_and_deletion(objects: Objects, metadata) -> None:
    pod = await objects.create("Pod", spec=pod_spec())
    assert (await objects.patch("Pod", metadata=metadata, status={})).body == pod
