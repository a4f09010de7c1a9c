"""The API verbs on built-in kinds."""

from typing import Any

import pytest

from tests.support.apiserver.registry import MERGE, Api

CONFIG_MAPS = ("", "v1", "configmaps")
SECRETS = ("", "v1", "secrets")
ACCOUNTS = ("", "v1", "serviceaccounts")
LEASES = ("coordination.k8s.io", "v1", "leases")
EVENTS = ("", "v1", "events")
NEW_EVENTS = ("events.k8s.io", "v1", "events")
ROLES = ("rbac.authorization.k8s.io", "v1", "clusterroles")
REVIEWS = ("authorization.k8s.io", "v1", "selfsubjectaccessreviews")
HOOKS = ("admissionregistration.k8s.io", "v1", "validatingwebhookconfigurations")
STRATEGIC = "application/strategic-merge-patch+json"


async def test_config_map_allows_unconditional_update(api: Api) -> None:
    created = await api.request(
        "create", body={"metadata": {"name": "a"}, "data": {"k": "1"}}, of=CONFIG_MAPS, namespace="default"
    )
    assert (created.code, created.body["data"]) == (201, {"k": "1"})
    put = await api.request(
        "update", "a", {"metadata": {"name": "a"}, "data": {"k": "2"}}, of=CONFIG_MAPS, namespace="default"
    )
    assert (put.code, put.body["data"]) == (200, {"k": "2"})
    assert (
        await api.request("update", "b", {"metadata": {"name": "b"}}, of=CONFIG_MAPS, namespace="default")
    ).code == 404


async def test_no_op_update_keeps_resource_version(api: Api) -> None:
    metadata = {"name": "a", "finalizers": ["example.com/hold"], "labels": {"a": "b"}}
    body = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"k": "v"}}
    created = await api.request("create", body=body, of=CONFIG_MAPS, namespace="default")
    patched = await api.request(
        "patch", "a", {}, type="application/strategic-merge-patch+json", of=CONFIG_MAPS, namespace="default"
    )
    assert (patched.code, patched.body) == (200, created.body)


async def test_reordering_map_keys_is_a_no_op(api: Api) -> None:
    body = {"metadata": {"name": "a", "labels": {"b": "1", "a": "2"}}, "data": {"y": "1", "x": "2"}}
    version = (await api.request("create", body=body, of=CONFIG_MAPS, namespace="default")).body["metadata"][
        "resourceVersion"
    ]
    ordered = {"metadata": {"name": "a", "labels": {"a": "2", "b": "1"}}, "data": {"x": "2", "y": "1"}}
    same = await api.request("update", "a", ordered, of=CONFIG_MAPS, namespace="default")
    assert (same.code, same.body["metadata"]["resourceVersion"]) == (200, version)
    exchanged = {**ordered, "data": {"x": "1", "y": "2"}}
    changed = await api.request("update", "a", exchanged, of=CONFIG_MAPS, namespace="default")
    assert (changed.body["data"], changed.body["metadata"]["resourceVersion"] > version) == ({"x": "1", "y": "2"}, True)


@pytest.mark.parametrize(
    ("api_version", "kind", "expected"),
    [
        ("v1", "Secret", "converting (v1.Secret) to (core.ConfigMap): unknown conversion"),
        ("v1", "Pod", "converting (v1.Pod) to (core.ConfigMap): unknown conversion"),
        ("v1", "ConfigMapList", "converting (v1.ConfigMapList) to (core.ConfigMap): unknown conversion"),
        ("apps/v1", "Deployment", "converting (v1.Deployment) to (core.ConfigMap): unknown conversion"),
        (
            "apiextensions.k8s.io/v1",
            "CustomResourceDefinition",
            (
                'no kind "CustomResourceDefinition" is registered for version "apiextensions.k8s.io/v1" in scheme '
                '"pkg/api/legacyscheme/scheme.go:30"'
            ),
        ),
    ],
)
async def test_rejects_a_body_of_another_kind(api: Api, api_version: str, kind: str, expected: str) -> None:
    response = await api.request(
        "create", body={"apiVersion": api_version, "kind": kind}, of=CONFIG_MAPS, namespace="default"
    )
    assert (response.code, response.message) == (
        400,
        f'{kind} in version "v1" cannot be handled as a ConfigMap: {expected}',
    )


async def test_rejects_an_event_of_the_other_group(api: Api) -> None:
    response = await api.request(
        "create", body={"apiVersion": "v1", "kind": "Event"}, of=NEW_EVENTS, namespace="default"
    )
    assert (response.code, response.message) == (
        400,
        "the API version in the data (v1) does not match the expected API version (events.k8s.io/v1)",
    )


async def test_lease_put_creates_but_needs_resource_version_to_update(api: Api) -> None:
    lease = {"metadata": {"name": "a"}, "spec": {"holderIdentity": "me"}}
    assert (await api.request("update", "a", lease, of=LEASES, namespace="default")).code == 201
    rejected = await api.request("update", "a", lease, of=LEASES, namespace="default")
    assert rejected.message == (
        'leases.coordination.k8s.io "a" is invalid: metadata.resourceVersion: Invalid value: 0: must be specified for an update'
    )


@pytest.mark.parametrize(
    ("of", "go_type"),
    [
        (("example.com", "v1", "kilns"), "unstructured.UnstructuredList"),
        (CONFIG_MAPS, "core.ConfigMapList"),
        (NEW_EVENTS, "core.EventList"),
        (LEASES, "coordination.LeaseList"),
        (("apiextensions.k8s.io", "v1", "customresourcedefinitions"), "apiextensions.CustomResourceDefinitionList"),
    ],
)
async def test_list_is_not_served_as_partial_object(api: Api, of: tuple[str, str, str], go_type: str) -> None:
    await api.create_crd()
    namespace = "" if of[0] == "apiextensions.k8s.io" else "default"
    response = await api.request("list", of=of, namespace=namespace, form=("PartialObjectMetadata", "v1"))
    assert (response.code, response.message) == (
        406,
        f"you requested PartialObjectMetadata, but the requested object is a list (*{go_type})",
    )


async def test_object_is_not_served_as_partial_list(api: Api) -> None:
    await api.request("create", body={"metadata": {"name": "a"}}, of=CONFIG_MAPS, namespace="default")
    response = await api.request(
        "get", "a", of=CONFIG_MAPS, namespace="default", form=("PartialObjectMetadataList", "v1")
    )
    assert (response.code, response.message) == (
        406,
        "you requested PartialObjectMetadataList, but the requested object is not a list (*core.ConfigMap)",
    )


async def test_warns_once_about_enforce_mountable_secrets(api: Api) -> None:
    metadata = {"name": "robot", "annotations": {"kubernetes.io/enforce-mountable-secrets": "true"}}
    created = await api.request("create", body={"metadata": metadata}, of=ACCOUNTS, namespace="default")
    [warning] = created.warnings
    assert warning == (
        "metadata.annotations[kubernetes.io/enforce-mountable-secrets]: deprecated in v1.32+; "
        "prefer separate namespaces to isolate access to mounted secrets"
    )
    changed = await api.request(
        "patch", "robot", {"metadata": {"labels": {"a": "b"}}}, of=ACCOUNTS, namespace="default", type=MERGE
    )
    assert (changed.code, changed.warnings) == (200, [])


async def test_delete_returns_the_service_account(api: Api) -> None:
    await api.request("create", body={"metadata": {"name": "robot"}}, of=ACCOUNTS, namespace="default")
    gone = await api.request("delete", "robot", of=ACCOUNTS, namespace="default")
    assert (gone.code, gone.body["kind"], gone.body["metadata"]["name"]) == (200, "ServiceAccount", "robot")


async def test_events_are_shared_by_both_groups(api: Api) -> None:
    event = {
        "metadata": {"name": "e"},
        "involvedObject": {"namespace": "default"},
        "message": "it sank",
        "source": {"component": "c"},
    }
    await api.request("create", body=event, of=EVENTS, namespace="default")
    seen = await api.request("get", "e", of=NEW_EVENTS, namespace="default")
    assert (seen.body["note"], seen.body["deprecatedSource"]) == ("it sank", {"component": "c"})
    rejected = await api.request("patch", "e", {"note": "it floats"}, of=NEW_EVENTS, namespace="default", type=MERGE)
    assert rejected.message == 'Event "e" is invalid: message: Invalid value: "it floats": field is immutable'
    changed = await api.request("patch", "e", {"count": 2}, of=EVENTS, namespace="default", type=MERGE)
    assert changed.body["count"] == 2


@pytest.mark.parametrize(
    ("of", "field", "expected"),
    [
        (CONFIG_MAPS, "data.k", '"data.k" is not a known field selector: only "metadata.name", "metadata.namespace"'),
        (SECRETS, "immutable", "field label not supported: immutable"),
        (EVENTS, "count", "field label not supported: count"),
        (NEW_EVENTS, "note", "field label not supported: note"),
    ],
)
async def test_rejects_unsupported_field_selectors(
    api: Api, of: tuple[str, str, str], field: str, expected: str
) -> None:
    response = await api.request("list", of=of, namespace="default", query=f"fieldSelector={field}%3Dx")
    assert (response.code, response.message) == (400, expected)


async def test_selects_secrets_by_type(api: Api) -> None:
    for name, kind in (("a", "Opaque"), ("b", "example.com/mine")):
        await api.request("create", body={"metadata": {"name": name}, "type": kind}, of=SECRETS, namespace="default")
    result = await api.request("list", of=SECRETS, namespace="default", query="fieldSelector=type%3Dexample.com/mine")
    assert [item["metadata"]["name"] for item in result.body["items"]] == ["b"]


async def test_strategic_patch_merges_webhooks_by_name(api: Api) -> None:
    def webhook(name: str, **options: Any) -> dict[str, Any]:
        client = {"url": "https://h.example.org/x"}
        return {
            "name": f"{name}.example.com",
            "clientConfig": client,
            "sideEffects": "None",
            "admissionReviewVersions": ["v1"],
            **options,
        }

    created = await api.request(
        "create", body={"metadata": {"name": "a"}, "webhooks": [webhook("one"), webhook("two")]}, of=HOOKS
    )
    assert created.body["metadata"]["generation"] == 1
    patch = {"webhooks": [{"name": "two.example.com", "timeoutSeconds": 7}]}
    changed = await api.request("patch", "a", patch, of=HOOKS, type=STRATEGIC)
    seconds = {webhook["name"]: webhook["timeoutSeconds"] for webhook in changed.body["webhooks"]}
    assert (seconds, changed.body["metadata"]["generation"]) == ({"one.example.com": 10, "two.example.com": 7}, 2)


async def test_bootstrap_roles_exist(api: Api) -> None:
    admin = await api.request("get", "cluster-admin", of=ROLES)
    assert admin.body["rules"] == [
        {"verbs": ["*"], "apiGroups": ["*"], "resources": ["*"]},
        {"verbs": ["*"], "nonResourceURLs": ["*"]},
    ]


@pytest.mark.parametrize(
    ("spec", "expected"),
    [
        (
            {},
            "spec.resourceAttributes: Invalid value: null: exactly one of nonResourceAttributes or resourceAttributes must be specified",
        ),
        (
            {"resourceAttributes": {}, "nonResourceAttributes": {"path": "/a"}},
            'spec.nonResourceAttributes: Invalid value: {"Path":"/a","Verb":""}: cannot be specified in combination with resourceAttributes',
        ),
    ],
)
async def test_access_review_needs_exactly_one_attribute_set(api: Api, spec: dict[str, Any], expected: str) -> None:
    response = await api.request("create", body={"spec": spec}, of=REVIEWS)
    assert (response.code, response.message) == (422, f'.authorization.k8s.io "" is invalid: {expected}')


async def test_access_review_is_not_stored(api: Api) -> None:
    spec = {"resourceAttributes": {"verb": "get", "resource": "kites"}}
    response = await api.request("create", body={"spec": spec}, of=REVIEWS)
    assert response.body["metadata"].pop("managedFields")
    assert response.body == {
        "kind": "SelfSubjectAccessReview",
        "apiVersion": "authorization.k8s.io/v1",
        "metadata": {},
        "spec": spec,
        "status": {"allowed": True},
    }
    assert (await api.request("list", of=REVIEWS)).code == 405
