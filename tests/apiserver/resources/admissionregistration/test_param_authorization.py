"""Authors of policies and bindings must be able to read their parameters."""

from dataclasses import dataclass, field
from typing import Any

import pytest

from crdkit.apimachinery.meta.version import V1_36
from crdkit.apimachinery.scheme.kinds import MUTATING_POLICY, VALIDATING_POLICY
from crdkit.apiserver.auth.access_control import AccessControl
from crdkit.apiserver.auth.attributes import RequestAttributes
from crdkit.apiserver.auth.authorization import ALLOWED, Decision, Permissions
from crdkit.apiserver.auth.user import User
from crdkit.apiserver.resources.admissionregistration.param_authorization import (
    authorize_param_kind,
    authorize_param_ref,
)
from crdkit.apiserver.resources.registry import Registry
from tests.support.apiserver.permissions import AllowOnly
from tests.support.apiserver.registry import Api

ALICE = User("alice", ("dev", "system:authenticated"), "alice-uid", {"b": ("2",), "a": ("1", "x")})
PRINTED = "&{alice alice-uid [dev system:authenticated] map[a:[1 x] b:[2]]}"
CONFIG_MAP = {"apiVersion": "v1", "kind": "ConfigMap"}
GROUP = "admissionregistration.k8s.io"


@dataclass
class RecordingAuthorizer:
    """Returns a fixed decision and records the attributes of each request."""

    allowed: bool = False
    actions: list[tuple[str, ...]] = field(default_factory=list)

    async def authorize(self, user: User, action: RequestAttributes) -> Decision:
        del user
        self.actions.append((action.verb, action.group, action.resource, action.namespace, action.name))
        return ALLOWED if self.allowed else Decision(allowed=False, reason="")

    def permissions(self, user: User, namespace: str) -> Permissions:
        raise NotImplementedError


@pytest.fixture
def authorizer() -> RecordingAuthorizer:
    return RecordingAuthorizer()


@pytest.fixture
def cluster(api: Api, authorizer: RecordingAuthorizer) -> Registry:
    return Registry(api.registry.cache, V1_36, access_control=AccessControl(authorizer))


async def test_param_kind_must_be_readable(cluster: Registry, authorizer: RecordingAuthorizer) -> None:
    (error,) = await authorize_param_kind(cluster, ALICE, {"paramKind": CONFIG_MAP}, {})
    why = f'user {PRINTED} must have "get" permission on all objects of the referenced paramKind (kind=ConfigMap, apiVersion=v1)'
    assert error.text(V1_36) == f"spec.paramKind: Forbidden: {why}"
    assert authorizer.actions == [("get", "", "configmaps", "*", "*")]
    await authorize_param_kind(
        cluster, ALICE, {"paramKind": {"apiVersion": "x.org/v1", "kind": "Unknown"}}, {"paramKind": CONFIG_MAP}
    )
    assert authorizer.actions[1:] == [("get", "x.org", "*", "*", "*")]
    authorizer.allowed = True
    assert await authorize_param_kind(cluster, ALICE, {"paramKind": CONFIG_MAP}, {}) == []


@pytest.mark.parametrize(
    ("user", "spec", "before"),
    [
        (ALICE, {}, None),
        (ALICE, {"paramKind": CONFIG_MAP}, {"paramKind": CONFIG_MAP}),
    ],
)
async def test_skips_authorization_when_unnecessary(
    cluster: Registry, authorizer: RecordingAuthorizer, user: User, spec: Any, before: Any
) -> None:
    assert await authorize_param_kind(cluster, user, spec, before or {}) == []
    assert authorizer.actions == []


async def policy(api: Api, kind: str, plural: str, param: Any) -> None:
    rule = {"operations": ["CREATE"], "apiGroups": ["g"], "apiVersions": ["v1"], "resources": ["kilns"]}
    spec: Any = {"matchConstraints": {"resourceRules": [rule]}, "paramKind": param}
    if kind == "ValidatingAdmissionPolicy":
        spec["validations"] = [{"expression": "true"}]
    else:
        spec |= {
            "reinvocationPolicy": "Never",
            "mutations": [{"patchType": "JSONPatch", "jsonPatch": {"expression": "[JSONPatch{}]"}}],
        }
    body = {"apiVersion": f"{GROUP}/v1", "kind": kind, "metadata": {"name": "p"}, "spec": spec}
    response = await api.request("create", body=body, of=(GROUP, "v1", plural))
    assert response.code == 201, response.body


async def test_param_ref_must_be_readable(api: Api, cluster: Registry, authorizer: RecordingAuthorizer) -> None:
    await policy(api, "ValidatingAdmissionPolicy", "validatingadmissionpolicies", CONFIG_MAP)
    named = {"policyName": "p", "paramRef": {"name": "c", "namespace": "n"}}
    (error,) = await authorize_param_ref(cluster, ALICE, named, VALIDATING_POLICY)
    assert error.detail == f'user {PRINTED} does not have "get" permission on the object referenced by paramRef'
    (error,) = await authorize_param_ref(
        cluster, ALICE, {"policyName": "p", "paramRef": {"selector": {}}}, VALIDATING_POLICY
    )
    assert error.detail == f'user {PRINTED} does not have "list" permission on the object referenced by paramRef'
    assert authorizer.actions == [("get", "", "configmaps", "n", "c"), ("list", "", "configmaps", "", "")]


async def test_unknown_policy_or_kind_needs_wildcard_permission(
    api: Api, cluster: Registry, authorizer: RecordingAuthorizer
) -> None:
    await policy(
        api, "ValidatingAdmissionPolicy", "validatingadmissionpolicies", {"apiVersion": "x.org/v1", "kind": "Unknown"}
    )
    lacks = f'determine minimum required permissions and user {PRINTED} does not have "list" permission for all groups, versions and resources'
    (error,) = await authorize_param_ref(
        cluster, ALICE, {"policyName": "none", "paramRef": {"selector": {}}}, VALIDATING_POLICY
    )
    assert error.detail == f"unable to get policy none to {lacks}"
    (error,) = await authorize_param_ref(
        cluster, ALICE, {"policyName": "p", "paramRef": {"selector": {}}}, VALIDATING_POLICY
    )
    assert error.detail == f"unable to resolve paramKind &{{x.org/v1 Unknown}} to {lacks}"
    assert authorizer.actions == [("list", "*", "*", "", ""), ("list", "x.org", "*", "", "")]


async def test_mutating_binding_message_swaps_user_and_verb(api: Api, cluster: Registry) -> None:
    await policy(api, "MutatingAdmissionPolicy", "mutatingadmissionpolicies", CONFIG_MAP)
    (error,) = await authorize_param_ref(
        cluster, ALICE, {"policyName": "p", "paramRef": {"name": "c"}}, MUTATING_POLICY
    )
    assert error.detail == f'user get does not have "{PRINTED}" permission on the object referenced by paramRef'


async def test_registry_rejects_unreadable_params(api: Api) -> None:

    registry = Registry(api.registry.cache, api.registry.kube, access_control=AccessControl(RecordingAuthorizer()))
    ref = {
        "policyName": "p",
        "validationActions": ["Deny"],
        "paramRef": {"name": "c", "parameterNotFoundAction": "Deny"},
    }
    body = {
        "apiVersion": f"{GROUP}/v1",
        "kind": "ValidatingAdmissionPolicyBinding",
        "metadata": {"name": "b"},
        "spec": ref,
    }
    resource_path = (GROUP, "v1", "validatingadmissionpolicybindings")
    response = await Api(registry).request("create", body=body, of=resource_path)
    assert (response.code, response.body["details"]["causes"][0]["reason"]) == (422, "FieldValueForbidden")
    assert response.causes[0].startswith("spec.paramRef: Forbidden: unable to get policy p to")
    assert (await api.request("create", body=body, of=resource_path)).code == 201
    label = {"metadata": {"labels": {"a": "b"}}}
    response = await Api(registry).request("patch", "b", label, of=resource_path, type="application/merge-patch+json")
    assert response.code == 422


async def test_policy_status_is_validated(api: Api) -> None:
    await policy(api, "ValidatingAdmissionPolicy", "validatingadmissionpolicies", CONFIG_MAP)
    status = {
        "typeChecking": {"expressionWarnings": [{"fieldRef": " ", "warning": ""}]},
        "conditions": [{"type": "Odd one", "status": "Perhaps", "reason": "", "message": ""}],
    }
    resource_path = (GROUP, "v1", "validatingadmissionpolicies")
    response = await api.request(
        "patch", "p", {"status": status}, of=resource_path, type="application/merge-patch+json", subresource="status"
    )
    assert response.code == 422
    assert [cause.partition(": ")[0] for cause in response.causes] == [
        "status.typeChecking.expressionWarnings[0].warning",
        "status.typeChecking.expressionWarnings[0].fieldRef",
        "status.conditions[0].type",
        "status.conditions[0].status",
        "status.conditions[0].lastTransitionTime",
        "status.conditions[0].reason",
    ]


@pytest.mark.parametrize(
    ("allowed", "code"),
    [
        ([], 403),
        (["create validatingadmissionpolicies a", "get configmaps *"], 403),
        (["create validatingadmissionpolicies/status a"], 422),
        (["create validatingadmissionpolicies/status a", "get configmaps *"], 201),
    ],
)
async def test_an_apply_to_the_status_creates_a_policy_with_the_same_permissions(
    api: Api, allowed: list[str], code: int
) -> None:
    api.registry.access_control = AccessControl(AllowOnly(*allowed))
    rule = {"apiGroups": ["a"], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["a"]}
    spec = {
        "paramKind": CONFIG_MAP,
        "matchConstraints": {"resourceRules": [rule]},
        "validations": [{"expression": "true"}],
    }
    policy = {"apiVersion": f"{GROUP}/v1", "kind": VALIDATING_POLICY.kind, "metadata": {"name": "a"}, "spec": spec}
    options = {"type": "application/apply-patch+yaml", "query": "fieldManager=a", "subresource": "status"}
    response = await api.request("patch", "a", policy, of=(GROUP, "v1", VALIDATING_POLICY.plural), **options)
    assert response.code == code
