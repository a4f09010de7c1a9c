"""Legacy and constrained impersonation."""

from typing import Any

import pytest

from crdkit.apimachinery.meta.status import PlainTextError, StatusError
from crdkit.apimachinery.meta.version import V1_33, V1_36, KubeVersion
from crdkit.apiserver.auth.attributes import RequestAttributes
from crdkit.apiserver.auth.authorization import AlwaysAllow
from crdkit.apiserver.auth.impersonation import impersonate
from crdkit.apiserver.auth.rbac import RbacAuthorizer
from crdkit.apiserver.auth.user import User
from tests.support.apiserver.rbac import RbacStore

ALICE = User("alice", ("dev", "system:authenticated"))
LIST = RequestAttributes("list", "g", "kites", "ns")


@pytest.mark.parametrize(
    ("headers", "user"),
    [
        ([("impersonate-user", "carol")], User("carol", ("system:authenticated",))),
        ([("impersonate-user", "carol"), ("impersonate-group", "x")], User("carol", ("x", "system:authenticated"))),
        ([("impersonate-user", "system:anonymous")], User("system:anonymous", ("system:unauthenticated",))),
        (
            [("impersonate-user", "system:serviceaccount:ns:robot")],
            User(
                "system:serviceaccount:ns:robot",
                ("system:serviceaccounts", "system:serviceaccounts:ns", "system:authenticated"),
            ),
        ),
        (
            [
                ("impersonate-user", "carol"),
                ("impersonate-uid", "7"),
                ("impersonate-extra-a%2fb", "1"),
                ("impersonate-extra-a%2fb", "2"),
            ],
            User("carol", ("system:authenticated",), "7", {"a/b": ("1", "2")}),
        ),
    ],
)
async def test_impersonated_identity(headers: list[tuple[str, str]], user: User) -> None:
    assert await impersonate(ALICE, headers, LIST, AlwaysAllow(), V1_36) == user


@pytest.mark.parametrize(
    ("kube", "message"),
    [
        (
            V1_36,
            'kites.g is forbidden: User "alice" cannot impersonate-on:user-info:list resource "kites" in API group "g" in the namespace "ns"',
        ),
        (
            V1_33,
            'users "carol" is forbidden: User "alice" cannot impersonate resource "users" in API group "" at the cluster scope',
        ),
    ],
)
async def test_impersonation_requires_permission(rbac: RbacStore, kube: KubeVersion, message: str) -> None:
    with pytest.raises(StatusError) as raised:
        await impersonate(ALICE, [("impersonate-user", "carol")], LIST, RbacAuthorizer(rbac.resolver), kube)
    assert raised.value.status["message"] == message


async def test_each_name_must_be_allowed(rbac: RbacStore) -> None:
    await rbac.role(
        "r", {"verbs": ["impersonate"], "apiGroups": [""], "resources": ["users"], "resourceNames": ["carol"]}
    )
    await rbac.bind("b", "r", {"kind": "User", "name": "alice"})
    authorizer = RbacAuthorizer(rbac.resolver)
    assert (await impersonate(ALICE, [("impersonate-user", "carol")], LIST, authorizer, V1_36)).name == "carol"
    for headers in ([("impersonate-user", "dave")], [("impersonate-user", "carol"), ("impersonate-group", "x")]):
        with pytest.raises(StatusError):
            await impersonate(ALICE, headers, LIST, authorizer, V1_36)


@pytest.mark.parametrize(
    ("headers", "fields"),
    [
        ([("impersonate-group", "x")], 'UID:"", Groups:[]string{"x"}, Extra:map[string][]string(nil)'),
        ([("impersonate-uid", "7")], 'UID:"7", Groups:[]string(nil), Extra:map[string][]string(nil)'),
        ([("impersonate-extra-k", "v")], 'UID:"", Groups:[]string(nil), Extra:map[string][]string{"k":{"v"}}'),
    ],
)
async def test_groups_uids_and_extras_need_a_user(headers: list[tuple[str, str]], fields: str) -> None:
    with pytest.raises(StatusError) as raised:
        await impersonate(ALICE, headers, RequestAttributes.for_path("get", "/version"), AlwaysAllow(), V1_36)
    message = f'requested &user.DefaultInfo{{Name:"", {fields}}} without impersonating a user name'
    assert (raised.value.code, raised.value.status["message"]) == (400, message)


async def test_missing_username_is_an_internal_error_in_1_33() -> None:
    with pytest.raises(PlainTextError) as raised:
        await impersonate(
            ALICE, [("impersonate-group", "x")], RequestAttributes.for_path("get", "/version"), AlwaysAllow(), V1_33
        )
    message = 'Internal Server Error: "/version": requested [{Group  x    }] without impersonating a user\n'
    assert (raised.value.code, raised.value.body) == (500, message)


@pytest.mark.parametrize(
    ("rules", "headers", "groups"),
    [
        (
            [
                {
                    "verbs": ["impersonate:serviceaccount"],
                    "apiGroups": ["authentication.k8s.io"],
                    "resources": ["serviceaccounts"],
                }
            ],
            [("impersonate-user", "system:serviceaccount:ns:robot")],
            ("system:serviceaccounts", "system:serviceaccounts:ns", "system:authenticated"),
        ),
        (
            [{"verbs": ["impersonate:arbitrary-node"], "apiGroups": ["authentication.k8s.io"], "resources": ["nodes"]}],
            [("impersonate-user", "system:node:n1")],
            ("system:nodes", "system:authenticated"),
        ),
        (
            [
                {
                    "verbs": ["impersonate:user-info"],
                    "apiGroups": ["authentication.k8s.io"],
                    "resources": ["users", "groups"],
                }
            ],
            [("impersonate-user", "carol"), ("impersonate-group", "x")],
            ("x", "system:authenticated"),
        ),
    ],
)
async def test_constrained_permissions_are_sufficient(
    rbac: RbacStore, rules: list[dict[str, Any]], headers: list[tuple[str, str]], groups: tuple[str, ...]
) -> None:
    mode = rules[0]["verbs"][0].partition(":")[2]
    request_rule = {"verbs": [f"impersonate-on:{mode}:list"], "apiGroups": ["g"], "resources": ["kites"]}
    await rbac.role("r", *rules, request_rule)
    await rbac.bind("b", "r", {"kind": "User", "name": "alice"})
    authorizer = RbacAuthorizer(rbac.resolver)
    assert (await impersonate(ALICE, headers, LIST, authorizer, V1_36)).groups == groups
    with pytest.raises(StatusError):
        await impersonate(ALICE, headers, RequestAttributes("delete", "g", "kites", "ns"), authorizer, V1_36)
    with pytest.raises(StatusError):
        await impersonate(ALICE, headers, LIST, authorizer, V1_33)


async def allow_mode(rbac: RbacStore, mode: str, **fields: Any) -> RbacAuthorizer:
    anything = {"apiGroups": ["*"], "resources": ["*"]}
    identity = {**anything, "verbs": [f"impersonate:{mode}"], **fields}
    await rbac.role("r", identity, {**anything, "verbs": [f"impersonate-on:{mode}:list"]})
    await rbac.bind("b", "r", {"kind": "Group", "name": "dev"})
    return RbacAuthorizer(rbac.resolver)


@pytest.mark.parametrize("repeats", [1, 5])
@pytest.mark.parametrize(
    ("header", "value", "message"),
    [
        (
            "group",
            "system:masters",
            'groups.authentication.k8s.io "system:masters" is forbidden: User "alice" cannot impersonate:user-info resource "groups" in API group "authentication.k8s.io" at the cluster scope: impersonating the system:masters group is not allowed',
        ),
        ("group", "", "impersonating the empty string group is not allowed"),
        ("extra-", "v", "impersonating the empty string key in extra is not allowed"),
        ("extra-a", "v", 'extra.key: Invalid value: "a": must be a domain-prefixed path'),
        ("extra-a_b%2fc", "v", 'extra.key: Invalid value: "a_b": a lowercase RFC 1123 subdomain'),
        ("extra-a.io%2fb%20", "v", 'extra.key: Invalid value: "b ": Invalid path'),
        ("extra-a.io%2f%42", "v", 'impersonating a non-lowercase key in extra is not allowed: "a.io/B"'),
        ("extra-a.io%2fb", "", "impersonating the empty string value in extra is not allowed"),
    ],
)
async def test_prohibited_values_need_the_legacy_verb(rbac: RbacStore, header, value, message, repeats) -> None:
    headers = [("impersonate-user", "x")] + [(f"impersonate-{header}", value)] * repeats
    with pytest.raises(StatusError) as raised:
        await impersonate(ALICE, headers, LIST, await allow_mode(rbac, "user-info"), V1_36)
    assert raised.value.code == 403
    assert message in str(raised.value)
    assert (await impersonate(ALICE, headers, LIST, AlwaysAllow(), V1_36)).name == "x"


@pytest.mark.parametrize(
    ("mode", "name", "groups"),
    [
        ("user-info", "system:node:a", []),
        ("user-info", "system:serviceaccount:a:b", []),
        ("serviceaccount", "system:serviceaccount:a:b", ["system:masters"]),
        ("serviceaccount", "system:serviceaccount:a/b:c", []),
        ("arbitrary-node", "system:node:a", ["system:masters"]),
        ("arbitrary-node", "system:node:", []),
        ("associated-node", "system:node:a", []),
    ],
)
async def test_mode_covers_only_its_own_identities(rbac: RbacStore, mode, name, groups) -> None:
    headers = [("impersonate-user", name)] + [("impersonate-group", group) for group in groups]
    with pytest.raises(StatusError):
        await impersonate(ALICE, headers, LIST, await allow_mode(rbac, mode), V1_36)


async def test_service_account_may_impersonate_only_its_own_node(rbac: RbacStore) -> None:
    agent = User("system:serviceaccount:a:b", ("dev",), extra={"authentication.kubernetes.io/node-name": ("a",)})
    authorizer = await allow_mode(rbac, "associated-node")
    assert (
        "system:nodes"
        in (await impersonate(agent, [("impersonate-user", "system:node:a")], LIST, authorizer, V1_36)).groups
    )
    with pytest.raises(StatusError):
        await impersonate(agent, [("impersonate-user", "system:node:b")], LIST, authorizer, V1_36)


@pytest.mark.slow
async def test_many_extra_values_are_parsed_in_linear_time() -> None:
    headers = [("impersonate-user", "a")] + [("impersonate-extra-a.io%2fb", "c")] * 200_000
    assert len((await impersonate(ALICE, headers, LIST, AlwaysAllow(), V1_36)).extra["a.io/b"]) == 200_000
