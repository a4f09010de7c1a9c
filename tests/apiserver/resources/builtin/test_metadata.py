"""Metadata validation of built-in kinds."""

from typing import Final

import pytest

from crdkit.apimachinery.meta.types import JsonObject
from tests.support.apiserver.registry import MERGE, Api

PLAIN_NAME: Final = "name is neither a standard finalizer name nor is it fully qualified"
CORE_KINDS: Final = (
    ("", "v1", "configmaps"),
    ("", "v1", "secrets"),
    ("", "v1", "serviceaccounts"),
    ("", "v1", "namespaces"),
)
HOOKS: Final = ("admissionregistration.k8s.io", "v1", "validatingwebhookconfigurations")
LEASES: Final = ("coordination.k8s.io", "v1", "leases")


async def rejected(api: Api, of: tuple[str, str, str], metadata: JsonObject) -> list[tuple[str, str]]:
    """Create an object, patch its metadata and return the causes of the rejection."""
    namespace = "" if of[2] in ("namespaces", HOOKS[2]) else "default"
    await api.request("create", body={"metadata": {"name": "a"}}, of=of, namespace=namespace)
    response = await api.request("patch", "a", {"metadata": metadata}, of=of, namespace=namespace, type=MERGE)
    assert response.code == 422
    return [(cause["field"], cause["message"]) for cause in response.body["details"]["causes"]]


@pytest.mark.parametrize("of", CORE_KINDS)
async def test_core_kinds_require_standard_or_qualified_finalizers(api: Api, of: tuple[str, str, str]) -> None:
    namespace = "" if of[2] == "namespaces" else "default"
    finalizers = ["orphan", "kubernetes", "example.com/hold", "hold"]
    response = await api.request(
        "create", body={"metadata": {"name": "b", "finalizers": finalizers}}, of=of, namespace=namespace
    )
    assert response.code == 422
    assert [(cause["field"], cause["message"]) for cause in response.body["details"]["causes"]] == [
        ("metadata.finalizers[3]", f'Invalid value: "hold": {PLAIN_NAME}')
    ]
    assert (
        await rejected(api, of, {"finalizers": finalizers})
        == [("metadata.finalizers[3]", f'Invalid value: "hold": {PLAIN_NAME}')] * 2
    )


async def test_leases_accept_unqualified_finalizers(api: Api) -> None:
    response = await api.request(
        "create", body={"metadata": {"name": "b", "finalizers": ["hold"]}}, of=LEASES, namespace="default"
    )
    assert response.code == 201


@pytest.mark.parametrize(
    ("of", "owners", "uids"), [(CORE_KINDS[0], 4, 2), (CORE_KINDS[3], 4, 2), (LEASES, 3, 2), (HOOKS, 3, 1)]
)
async def test_error_is_reported_once_per_check(api: Api, of: tuple[str, str, str], owners: int, uids: int) -> None:
    owner = {"apiVersion": "v1", "kind": "ConfigMap", "name": "x", "uid": ""}
    causes = await rejected(api, of, {"ownerReferences": [owner], "uid": "other"})
    assert causes.count(("metadata.ownerReferences.uid", 'Invalid value: "": must not be empty')) == owners
    assert [field for field, _ in causes].count("metadata.uid") == uids


@pytest.mark.parametrize(
    "plural",
    ["validatingwebhookconfigurations", "mutatingwebhookconfigurations", "validatingadmissionpolicybindings"],
)
async def test_admission_configuration_update_requires_resource_version(api: Api, plural: str) -> None:
    of = (HOOKS[0], "v1", plural)
    spec = {"spec": {"policyName": "p", "validationActions": ["Deny"]}} if plural.endswith("bindings") else {}
    created = await api.request("create", body={"metadata": {"name": "a"}, **spec}, of=of)
    assert created.code == 201
    response = await api.request("update", "a", {"metadata": {"name": "a"}, **spec}, of=of)
    assert (response.code, response.message) == (
        422,
        f'{plural}.{of[0]} "a" is invalid: metadata.resourceVersion: Invalid value: 0: must be specified for an update',
    )
    assert (await api.request("update", "a", created.body, of=of)).code == 200
