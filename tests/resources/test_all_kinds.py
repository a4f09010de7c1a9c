"""Behaviour common to all built-in kinds, and the kinds with too few rules for a test module of their own."""

from __future__ import annotations

import subprocess
import sys

import pytest

from crdkit.meta.version import V1_33, V1_36, V1_37
from tests.registry.conftest import Api
from tests.resources.helpers import create_errors, decoded, update_errors

PODS = {"of": ("", "v1", "pods"), "namespace": "default"}


@pytest.mark.parametrize("kube", [V1_33, V1_36, V1_37])
async def test_every_kind_handles_an_empty_object_and_has_its_subresources(api: Api) -> None:
    for kind in api.registry.kinds():
        target = {"of": (kind.group, kind.version, kind.plural), "namespace": "default" if kind.namespaced else ""}
        if kind.prefix:
            response = await api.request("create", body={"metadata": {"name": "a"}}, **target)
            assert response.code in (201, 422), response.body
        if "list" in kind.verbs:
            assert (await api.request("list", form=("Table", "v1"), **target)).code == 200, kind.kind
        resource = api.registry.resource_of(kind)
        assert [each.name for each in kind.subresources if resource.endpoint(each.name) is None] == []


def test_start_up_loads_no_workload_kinds_and_no_token_or_pattern_library() -> None:
    script = "import sys, crdkit.testing\nwith crdkit.testing.Server(): print(*sys.modules)"
    modules = subprocess.check_output([sys.executable, "-c", script], text=True).split()
    lazy = ("jwt", "re2", *(f"crdkit.resources.{name}." for name in ("apps", "batch", "certificates", "flowcontrol")))
    assert [module for module in modules if module.startswith(lazy)] == []


@pytest.mark.parametrize(
    ("node", "subresource", "query", "code", "message"),
    [
        ("", "exec", "", 400, "pod a does not have a host assigned"),
        ("n", "log", "container=x", 400, "container x is not valid for pod a"),
        ("n", "log", "", 501, "pods/log is not available: crdkit runs no nodes or containers"),
        ("", "proxy", "", 501, "pods/proxy is not available: crdkit runs no nodes or containers"),
    ],
)
async def test_connections_fail_clearly(
    api: Api, node: str, subresource: str, query: str, code: int, message: str
) -> None:
    assert (await api.request("get", "a", subresource=subresource, **PODS)).code == 404
    spec = {"nodeName": node, "containers": [{"name": "c", "image": "i"}]}
    await api.request("create", body={"metadata": {"name": "a"}, "spec": spec}, **PODS)
    response = await api.request("get", "a", subresource=subresource, query=query, **PODS)
    assert (response.code, response.message) == (code, message)


async def test_component_statuses_are_computed(api: Api) -> None:
    target = {"of": ("", "v1", "componentstatuses"), "form": ("Table", "v1")}
    response = await api.request("list", query="fieldSelector=metadata.name=etcd-0", **target)
    assert [row["cells"] for row in response.body["rows"]] == [["etcd-0", "Healthy", "ok", ""]]
    assert response.warnings == ["v1 ComponentStatus is deprecated in v1.19+"]
    assert (await api.request("get", "other", **target)).code == 404


async def test_a_local_api_service_is_available_at_once(api: Api) -> None:
    spec = {"group": "example.com", "version": "v1", "groupPriorityMinimum": 1, "versionPriority": 1}
    body = {"metadata": {"name": "v1.example.com"}, "spec": spec}
    response = await api.request(
        "create", body=body, of=("apiregistration.k8s.io", "v1", "apiservices"), form=("Table", "v1")
    )
    assert response.body["rows"][0]["cells"][:3] == ["v1.example.com", "Local", "True"]


def test_priority_levels_are_defaulted() -> None:
    level = decoded("PriorityLevelConfiguration", {"spec": {"limited": {"limitResponse": {"queuing": {"queues": 9}}}}})
    limited = level["spec"]["limited"]
    assert limited["nominalConcurrencyShares"] == 30
    assert limited["limitResponse"]["queuing"] == {"queues": 9, "handSize": 8, "queueLengthLimit": 50}


def test_resource_claims_are_defaulted_and_immutable() -> None:
    implicit, one, two = (
        {"spec": {"devices": {"requests": [{"name": "a", "exactly": {"deviceClassName": "gpu", "count": count}}]}}}
        for count in (None, 1, 2)
    )
    assert update_errors("ResourceClaim", implicit, one) == []
    [error] = update_errors("ResourceClaim", implicit, two)
    assert error.endswith("field is immutable")


def test_a_service_cidr_can_only_gain_the_other_ip_family() -> None:
    single, dual, twice = ({"spec": {"cidrs": ["10.0.0.0/8", *more]}} for more in ([], ["fd00::/64"], ["11.0.0.0/8"]))
    assert update_errors("ServiceCIDR", single, dual) == []
    assert "one IP for each IP family" in update_errors("ServiceCIDR", single, twice)[0]
    assert "field is immutable" in update_errors("ServiceCIDR", dual, single)[0]
    assert "canonical form" in create_errors("ServiceCIDR", {"spec": {"cidrs": ["FD00::/64"]}})[0]


@pytest.mark.parametrize(("name", "code"), [("fd00::1", 201), ("FD00::1", 422), ("a", 422)])
async def test_an_ip_address_is_named_in_canonical_form(api: Api, name: str, code: int) -> None:
    body = {"metadata": {"name": name}, "spec": {"parentRef": {"resource": "services", "name": "a"}}}
    assert (await api.request("create", body=body, of=("networking.k8s.io", "v1", "ipaddresses"))).code == code
