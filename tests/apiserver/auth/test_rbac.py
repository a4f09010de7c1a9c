"""The RBAC authorizer and rule resolver."""

import tracemalloc

import pytest

from crdkit.apimachinery.meta.version import V1_36
from crdkit.apiserver.auth.attributes import RequestAttributes
from crdkit.apiserver.auth.authorization import ALLOWED, NO_OPINION, Chain, Decision
from crdkit.apiserver.auth.rbac import RbacAuthorizer
from crdkit.apiserver.auth.rule_resolver import RuleResolver
from crdkit.apiserver.auth.rules import PolicyRule
from crdkit.apiserver.auth.user import User
from tests.support.apiserver.rbac import RULE, RbacStore

ALICE = User("alice", ("dev", "system:authenticated"))
GET = RequestAttributes("get", "g", "kites", "ns", "a")
CLUSTER_LIST = RequestAttributes("list", "g", "kites")


def allowed(source: str) -> Decision:
    return Decision(allowed=True, reason=f"RBAC: allowed by {source}")


async def test_masters_are_always_allowed(rbac: RbacStore) -> None:
    assert (
        await Chain({"rbac": RbacAuthorizer(rbac.resolver)}, V1_36).authorize(User("root", ("system:masters",)), GET)
        == ALLOWED
    )


async def test_users_without_roles_are_denied(rbac: RbacStore) -> None:
    assert await RbacAuthorizer(rbac.resolver).authorize(ALICE, GET) == NO_OPINION


@pytest.mark.parametrize(
    ("subject", "source"),
    [
        ({"kind": "User", "name": "alice"}, 'RoleBinding "b/ns" of Role "r" to User "alice"'),
        ({"kind": "Group", "name": "dev"}, 'RoleBinding "b/ns" of Role "r" to Group "dev"'),
        ({"kind": "User", "name": "bob"}, ""),
        ({"kind": "Group", "name": "alice"}, ""),
        ({"kind": "ServiceAccount", "name": "alice"}, ""),
    ],
)
async def test_binding_grants_its_role_to_its_subjects(rbac: RbacStore, subject: dict[str, str], source: str) -> None:
    await rbac.role("r", RULE, namespace="ns")
    await rbac.bind("b", "r", subject, namespace="ns")
    assert await RbacAuthorizer(rbac.resolver).authorize(ALICE, GET) == (allowed(source) if source else NO_OPINION)


@pytest.mark.parametrize(
    ("subject", "source"),
    [
        ({"kind": "ServiceAccount", "name": "robot"}, 'RoleBinding "b/ns" of Role "r" to ServiceAccount "robot/ns"'),
        (
            {"kind": "ServiceAccount", "name": "robot", "namespace": "ns"},
            'RoleBinding "b/ns" of Role "r" to ServiceAccount "robot/ns"',
        ),
        ({"kind": "ServiceAccount", "name": "robot", "namespace": "other"}, ""),
    ],
)
async def test_service_account_namespace_defaults_to_that_of_the_binding(
    rbac: RbacStore, subject: dict[str, str], source: str
) -> None:
    await rbac.role("r", RULE, namespace="ns")
    await rbac.bind("b", "r", subject, namespace="ns")
    robot = User("system:serviceaccount:ns:robot", ("system:serviceaccounts",))
    assert await RbacAuthorizer(rbac.resolver).authorize(robot, GET) == (allowed(source) if source else NO_OPINION)


async def test_role_binding_applies_only_in_its_namespace(rbac: RbacStore) -> None:
    await rbac.role("r", RULE)
    await rbac.bind("b", "r", {"kind": "User", "name": "alice"}, namespace="ns", kind="ClusterRole")
    authorizer = RbacAuthorizer(rbac.resolver)
    assert await authorizer.authorize(ALICE, GET) == allowed('RoleBinding "b/ns" of ClusterRole "r" to User "alice"')
    assert await authorizer.authorize(ALICE, CLUSTER_LIST) == NO_OPINION
    assert await authorizer.authorize(ALICE, RequestAttributes("get", "g", "kites", "other", "a")) == NO_OPINION


async def test_cluster_role_binding_applies_everywhere(rbac: RbacStore) -> None:
    await rbac.role("r", RULE)
    await rbac.bind("b", "r", {"kind": "Group", "name": "dev"})
    authorizer = RbacAuthorizer(rbac.resolver)
    expected = allowed('ClusterRoleBinding "b" of ClusterRole "r" to Group "dev"')
    assert await authorizer.authorize(ALICE, GET) == expected
    assert await authorizer.authorize(ALICE, CLUSTER_LIST) == expected


async def test_missing_roles_are_reported(rbac: RbacStore) -> None:
    await rbac.bind("b", "gone", {"kind": "User", "name": "alice"})
    await rbac.bind("c", "away", {"kind": "User", "name": "alice"}, namespace="ns")
    authorizer = RbacAuthorizer(rbac.resolver)
    assert (
        await authorizer.authorize(ALICE, CLUSTER_LIST)
    ).reason == 'RBAC: clusterrole.rbac.authorization.k8s.io "gone" not found'
    assert (await authorizer.authorize(ALICE, GET)).reason == (
        'RBAC: [clusterrole.rbac.authorization.k8s.io "gone" not found, role.rbac.authorization.k8s.io "away" not found]'
    )


async def test_changes_apply_immediately(rbac: RbacStore) -> None:
    await rbac.role("r", RULE)
    await rbac.bind("b", "r", {"kind": "User", "name": "alice"})
    authorizer = RbacAuthorizer(rbac.resolver)
    assert (await authorizer.authorize(ALICE, CLUSTER_LIST)).allowed
    await rbac.role("r", {**RULE, "verbs": ["get"]})
    assert not (await authorizer.authorize(ALICE, CLUSTER_LIST)).allowed
    await rbac.role("r", RULE)
    assert (await authorizer.authorize(ALICE, CLUSTER_LIST)).allowed
    await rbac.delete("/registry/clusterrolebindings/b")
    assert not (await authorizer.authorize(ALICE, CLUSTER_LIST)).allowed


async def test_permissions_list_all_rules(rbac: RbacStore) -> None:
    await rbac.role("r", RULE)
    await rbac.bind("b", "r", {"kind": "User", "name": "alice"})
    await rbac.bind("c", "gone", {"kind": "User", "name": "alice"})
    permissions = RbacAuthorizer(rbac.resolver).permissions(ALICE, "ns")
    assert permissions.rules == [PolicyRule(("get", "list"), ("g",), ("kites",))]
    assert permissions.evaluation_error == 'clusterrole.rbac.authorization.k8s.io "gone" not found'


async def test_requests_leave_nothing_in_memory(rbac: RbacStore) -> None:
    authorizer = RbacAuthorizer(rbac.resolver)
    tracemalloc.start()
    try:
        for number in range(100):
            name = f"{number:010000}"
            assert not (
                await authorizer.authorize(User(name, (name,)), RequestAttributes("get", "", name, name))
            ).allowed
            assert not (await authorizer.authorize(ALICE, RequestAttributes.for_path("get", name))).allowed
        assert tracemalloc.get_traced_memory()[0] < 100_000
    finally:
        tracemalloc.stop()


async def test_existing_bindings_are_loaded_and_removed_subjects_lose_access(rbac: RbacStore) -> None:
    alice, dev = {"kind": "User", "name": "alice"}, {"kind": "Group", "name": "dev"}
    await rbac.role("r", RULE)
    await rbac.bind("b", "r", dev, alice, alice)
    authorizer = RbacAuthorizer(RuleResolver(rbac.cache))
    assert await authorizer.authorize(ALICE, GET) == allowed('ClusterRoleBinding "b" of ClusterRole "r" to Group "dev"')
    assert len(authorizer.permissions(ALICE, "ns").rules) == 1
    await rbac.bind("b", "r", {"kind": "User", "name": "bob"})
    assert await authorizer.authorize(ALICE, GET) == NO_OPINION
