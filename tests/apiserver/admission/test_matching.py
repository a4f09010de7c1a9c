"""Matching webhooks against requests."""

from types import SimpleNamespace
from typing import Any

import pytest

from crdkit.apiserver.admission.attributes import EquivalentResource, GroupVersionKind, GroupVersionResource
from crdkit.apiserver.admission.prefilter import MAX_SELECTOR_TERMS, Candidate
from tests.support.apiserver.admission import AdmissionApi
from tests.support.apiserver.admission_doubles import KILNS, add, allow, configuration, deny, patch, policy, webhook
from tests.support.apiserver.registry import MERGE

Json = Any


@pytest.mark.parametrize(
    ("changed", "called"),
    [
        ({}, True),
        ({"operations": ["CREATE"]}, True),
        ({"operations": ["UPDATE", "DELETE"]}, False),
        ({"apiGroups": ["*"], "apiVersions": ["*"], "resources": ["*"]}, True),
        ({"apiGroups": ["other.com"]}, False),
        ({"apiVersions": ["v9"]}, False),
        ({"resources": ["*/*"]}, True),
        ({"resources": ["kilns/*"]}, True),
        ({"resources": ["*/status"]}, False),
        ({"resources": ["ovens"]}, False),
        ({"scope": "Namespaced"}, True),
        ({"scope": "Cluster"}, False),
    ],
)
async def test_rules(api: AdmissionApi, changed: Json, called: bool) -> None:
    await api.install_webhook(allow, rules=[{**KILNS, **changed}])
    await api.create()
    assert bool(api.hooks.reviews) is called


async def test_webhook_without_rules_is_not_called(api: AdmissionApi) -> None:
    await api.install_webhook(allow, rules=[])
    assert (await api.create()).code == 201
    assert api.hooks.reviews == []


async def test_resource_rule_excludes_subresources(api: AdmissionApi) -> None:
    await api.create()
    await api.install_webhook(allow)
    await api.request("patch", "a", {"status": {"phase": "Hot"}}, type=MERGE, subresource="status")
    assert api.hooks.reviews == []


async def test_object_selector_matches_the_old_object(api: AdmissionApi) -> None:
    await api.create(metadata={"labels": {"check": "yes"}})
    await api.create("b")
    await api.install_webhook(deny(), objectSelector={"matchLabels": {"check": "yes"}})
    unlabelled = {"metadata": {"labels": {"check": None}}}
    assert (await api.request("patch", "a", unlabelled, type=MERGE)).code == 400
    assert (await api.request("patch", "b", unlabelled, type=MERGE)).code == 200


@pytest.mark.parametrize(
    ("selector", "called"),
    [
        ({"matchLabels": {"kubernetes.io/metadata.name": "default"}}, True),
        (
            {"matchExpressions": [{"key": "kubernetes.io/metadata.name", "operator": "NotIn", "values": ["default"]}]},
            False,
        ),
        ({"matchExpressions": [{"key": "team", "operator": "Exists"}]}, False),
    ],
)
async def test_namespace_selector(api: AdmissionApi, selector: Json, called: bool) -> None:
    await api.install_webhook(allow, namespaceSelector=selector)
    await api.create()
    assert bool(api.hooks.reviews) is called


async def test_equivalent_match_policy(api: AdmissionApi) -> None:
    await api.install_webhook(
        lambda request: patch(add("/spec/glaze", request["object"]["apiVersion"]))(request), kind="Mutating"
    )
    response = await api.create(version="v2", spec={})
    assert (response.body["apiVersion"], response.body["spec"]["glaze"]) == ("example.com/v2", "example.com/v1")
    (request,) = api.hooks.requests
    assert (request["kind"]["version"], request["resource"]["version"]) == ("v1", "v1")
    assert (request["requestKind"]["version"], request["requestResource"]["version"]) == ("v2", "v2")


async def test_exact_match_policy(api: AdmissionApi) -> None:
    await api.install_webhook(allow, matchPolicy="Exact")
    await api.create(version="v2")
    assert api.hooks.reviews == []


async def test_exact_match_takes_precedence(api: AdmissionApi) -> None:
    await api.install_webhook(allow, rules=[KILNS, {**KILNS, "apiVersions": ["v2"]}])
    await api.create(version="v2")
    assert api.hooks.requests[0]["kind"]["version"] == "v2"


async def test_admission_configuration_is_exempt(api: AdmissionApi) -> None:
    everything = {"apiGroups": ["*"], "apiVersions": ["*"], "operations": ["*"], "resources": ["*/*"]}
    await api.install_webhook(deny(), rules=[everything])
    await api.install(configuration(webhook(), kind="Mutating", name="d"), policy("true"))
    assert api.hooks.reviews == []


async def test_deleted_configuration_no_longer_applies(api: AdmissionApi) -> None:
    await api.install_webhook(deny())
    assert (await api.create()).code == 400
    await api.request("delete", "c", of=("admissionregistration.k8s.io", "v1", "validatingwebhookconfigurations"))
    assert (await api.create()).code == 201


@pytest.mark.parametrize(
    ("changed", "expected"),
    [
        ({}, True),
        ({"apiGroups": ["*"], "resources": ["*"]}, True),
        ({"apiGroups": ["equivalent.com"]}, True),
        ({"apiGroups": ["other.com"]}, False),
        ({"resources": ["kilns/status"]}, False),
        ({"operations": ["DELETE"]}, False),
    ],
)
async def test_prefilter(api: AdmissionApi, changed: Json, expected: bool) -> None:
    versions = [
        EquivalentResource(GroupVersionResource(group, "v1", "kilns"), GroupVersionKind(group, "v1", "Kiln"))
        for group in ("example.com", "equivalent.com")
    ]
    prefilter = api.registry.admission.validating_prefilter
    target = SimpleNamespace(requested=versions[0], equivalents=versions)
    assert not prefilter.candidates(target, "CREATE", "")
    await api.install_webhook(allow, rules=[{**KILNS, **changed}])
    assert bool(prefilter.candidates(target, "CREATE", "")) is expected


async def test_namespace_selector_follows_label_changes(api: AdmissionApi) -> None:
    await api.install_webhook(deny(), namespaceSelector={"matchLabels": {"check": "yes"}})
    assert (await api.create()).code == 201
    labels = {"metadata": {"labels": {"check": "yes"}}}
    assert (await api.request("patch", "default", labels, type=MERGE, of=("", "v1", "namespaces"))).code == 200
    assert (await api.create("b")).code == 400


async def test_selector_too_long_for_the_prefilter(api: AdmissionApi) -> None:
    labels = {f"key{number}": "yes" for number in range(MAX_SELECTOR_TERMS + 1)}
    await api.install_webhook(deny(), objectSelector={"matchLabels": labels})
    assert (await api.create()).code == 201
    assert (await api.create("b", metadata={"labels": labels})).code == 400


async def test_prefilter_leaves_long_value_lists_to_exact_matching(api: AdmissionApi) -> None:
    requirement = {"key": "a", "operator": "In", "values": [f"v{number}" for number in range(MAX_SELECTOR_TERMS)]}
    await api.install_webhook(deny(), objectSelector={"matchExpressions": [requirement]})
    kilns = EquivalentResource(
        GroupVersionResource("example.com", "v1", "kilns"), GroupVersionKind("example.com", "v1", "Kiln")
    )
    target = SimpleNamespace(requested=kilns, equivalents=[])
    assert api.registry.admission.validating_prefilter.candidates(target, "CREATE", "") == [Candidate()]
