"""Namespace deletion and the conditions that report its progress."""

from collections import Counter
from typing import Any

import pytest

from crdkit.apiextensions.crd.conditions import with_conditions
from crdkit.apiserver.controllers.namespaces import NamespaceController, RemainingContent, conditions
from crdkit.apiserver.resources.registry import Registry
from scripts.support.waiting import eventually
from tests.support.apiserver.registry import CRDS, Api, kiln, kiln_crd, kube, registry

NAMESPACES = ("", "v1", "namespaces")
__all__ = ["kube", "registry"]


@pytest.fixture
def api(registry: Registry) -> Api:
    return Api(registry)


@pytest.fixture
async def controller(registry: Registry) -> Any:
    controller = NamespaceController(registry, grace=0)
    await controller.start()
    yield controller
    await controller.stop()


async def populate(api: Api, namespace: str) -> None:
    """Create a namespace with two objects, one of which has a finalizer."""
    await api.create_crd()
    body = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace}}
    assert (await api.request("create", body=body, of=NAMESPACES)).code == 201
    await api.request("create", body=kiln("held", metadata={"finalizers": ["example.com/hold"]}), namespace=namespace)
    await api.request("create", body=kiln("free"), namespace=namespace)


def test_conditions_report_remaining_content() -> None:
    remains = RemainingContent(Counter({"crates.example.com": 2, "configmaps.": 1}), Counter({"example.com/hold": 2}))
    reported = {kind: (state, message) for kind, state, _, message in conditions(remains)}
    assert reported["NamespaceContentRemaining"] == (
        "True",
        "Some resources are remaining: configmaps. has 1 resource instances, crates.example.com has 2 resource instances",
    )
    assert reported["NamespaceFinalizersRemaining"] == (
        "True",
        "Some content in the namespace has finalizers remaining: example.com/hold in 2 resource instances",
    )
    assert reported["NamespaceDeletionContentFailure"][0] == "False"


def test_unchanged_condition_keeps_its_last_transition_time() -> None:
    first = with_conditions({"status": {}}, *conditions(RemainingContent()), now="then")
    second = with_conditions(first, *conditions(RemainingContent(Counter({"crates.example.com": 1}))), now="now")
    times = {condition["type"]: condition["lastTransitionTime"] for condition in second["status"]["conditions"]}
    assert (times["NamespaceContentRemaining"], times["NamespaceFinalizersRemaining"]) == ("now", "then")


async def test_namespace_is_deleted_with_its_content(
    api: Api, registry: Registry, controller: NamespaceController
) -> None:
    await populate(api, "n")
    response = await api.request("delete", "n", of=NAMESPACES)
    assert (response.code, response.body["status"]["phase"]) == (200, "Terminating")
    await eventually(lambda: b"SomeResourcesRemain" in registry.cache.get("/registry/namespaces/n").value)  # type: ignore[union-attr]
    assert (await api.request("get", "free", namespace="n")).code == 404
    rejected = await api.request("create", body=kiln("late"), namespace="n")
    assert rejected.message == (
        'kilns.example.com "late" is forbidden: unable to create new content in namespace n because it is being terminated'
    )
    await api.request(
        "patch", "held", {"metadata": {"finalizers": None}}, type="application/merge-patch+json", namespace="n"
    )
    await eventually(lambda: registry.cache.get("/registry/namespaces/n") is None)


async def test_namespace_stays_terminating_without_the_controller(api: Api) -> None:
    await populate(api, "n")
    await api.request("delete", "n", of=NAMESPACES)
    assert (await api.request("get", "n", of=NAMESPACES)).body["status"]["phase"] == "Terminating"
    assert (await api.request("get", "free", namespace="n")).code == 200


async def test_system_namespaces_cannot_be_deleted(api: Api) -> None:
    response = await api.request("delete", "default", of=NAMESPACES)
    assert (response.code, response.message) == (
        403,
        'namespaces "default" is forbidden: this namespace may not be deleted',
    )
    another = await api.request("delete", "default", {"preconditions": {"uid": "x"}}, of=NAMESPACES)
    assert another.code == 409


async def test_crd_that_is_never_established_does_not_block_deletion(
    api: Api, registry: Registry, controller: NamespaceController
) -> None:
    crd = kiln_crd()
    client = {"url": "https://example.com/convert", "caBundle": "Cg=="}
    webhook = {"clientConfig": client, "conversionReviewVersions": ["v1"]}
    crd["spec"]["conversion"] = {"strategy": "Webhook", "webhook": webhook}
    assert (await api.request("create", body=crd, of=CRDS)).code == 201
    assert not registry.crds.all()[0].established
    assert registry.find_kind("example.com/v1", "Kiln") is None
    body = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "n"}}
    assert (await api.request("create", body=body, of=NAMESPACES)).code == 201
    await api.request("delete", "n", of=NAMESPACES)
    await eventually(lambda: registry.cache.get("/registry/namespaces/n") is None)
