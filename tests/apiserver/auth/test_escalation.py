"""Privilege escalation prevention."""

import asyncio
from typing import Any

import pytest

from crdkit.apimachinery.meta.status import GroupResource, StatusError
from crdkit.apiserver.auth.attributes import RequestAttributes
from crdkit.apiserver.auth.escalation import EscalationChecker
from crdkit.apiserver.auth.rbac import RbacAuthorizer
from crdkit.apiserver.auth.user import User
from tests.support.apiserver.rbac import RULE, RbacStore

ALICE = User("alice", ("dev", "system:authenticated"))
GROUP = "rbac.authorization.k8s.io"
ROLES, BINDINGS = GroupResource(GROUP, "roles"), GroupResource(GROUP, "rolebindings")
CREATE = RequestAttributes("create", GROUP, "roles", "ns")
ATTEMPT = (
    'user "alice" (groups=["dev" "system:authenticated"]) is attempting to grant RBAC permissions not currently held:\n'
)


@pytest.fixture
async def escalation(rbac: RbacStore) -> EscalationChecker:
    await rbac.role("held", RULE, namespace="ns")
    await rbac.bind("b", "held", {"kind": "User", "name": "alice"}, namespace="ns")
    return EscalationChecker(rbac.resolver, RbacAuthorizer(rbac.resolver))


def role(*rules: dict[str, Any], **more: Any) -> dict[str, Any]:
    return {"metadata": {"name": "x"}, "rules": list(rules), **more}


def binding(name: str) -> dict[str, Any]:
    return {"metadata": {"name": "x"}, "roleRef": {"apiGroup": GROUP, "kind": "Role", "name": name}}


async def test_held_rules_may_be_granted(escalation: EscalationChecker) -> None:
    await escalation.check_role(ALICE, CREATE, ROLES, role(RULE), None)


async def test_other_rules_are_forbidden(escalation: EscalationChecker) -> None:
    with pytest.raises(StatusError) as raised:
        await escalation.check_role(ALICE, CREATE, ROLES, role({**RULE, "verbs": ["get", "delete", "patch"]}), None)
    expected = '{APIGroups:["g"], Resources:["kites"], Verbs:["delete" "patch"]}'
    assert raised.value.status["message"] == f'roles.{GROUP} "x" is forbidden: {ATTEMPT}{expected}'
    assert raised.value.status["details"] == {"name": "x", "group": GROUP, "kind": "roles"}


async def test_aggregation_requires_cluster_admin(escalation: EscalationChecker) -> None:
    with pytest.raises(StatusError) as raised:
        await escalation.check_role(
            ALICE, CREATE, ROLES, role(aggregationRule={}, rules=[]) | {"aggregationRule": {"x": 1}}, None
        )
    assert raised.value.status["message"] == (
        f'roles.{GROUP} "x" is forbidden: must have cluster-admin privileges to use the aggregationRule: {ATTEMPT}'
        '{APIGroups:["*"], Resources:["*"], Verbs:["*"]}\n{NonResourceURLs:["*"], Verbs:["*"]}'
    )


async def test_escalate_verb_allows_any_rule(rbac: RbacStore, escalation: EscalationChecker) -> None:
    await rbac.role("held", RULE, {"verbs": ["escalate"], "apiGroups": [GROUP], "resources": ["roles"]}, namespace="ns")
    await escalation.check_role(ALICE, CREATE, ROLES, role({**RULE, "verbs": ["*"]}), None)


async def test_binding_requires_the_rules_or_the_bind_verb(rbac: RbacStore, escalation: EscalationChecker) -> None:
    await rbac.role("more", {**RULE, "resourceNames": ["a"], "verbs": ["delete"]}, namespace="ns")
    await escalation.check_binding(ALICE, BINDINGS, binding("held"), "ns")
    with pytest.raises(StatusError) as raised:
        await escalation.check_binding(ALICE, BINDINGS, binding("more"), "ns")
    expected = '{APIGroups:["g"], Resources:["kites"], ResourceNames:["a"], Verbs:["delete"]}'
    assert raised.value.status["message"] == f'rolebindings.{GROUP} "x" is forbidden: {ATTEMPT}{expected}'
    await rbac.role(
        "held",
        {"verbs": ["bind"], "apiGroups": [GROUP], "resources": ["roles"], "resourceNames": ["more"]},
        namespace="ns",
    )
    await escalation.check_binding(ALICE, BINDINGS, binding("more"), "ns")


async def test_a_missing_role_cannot_be_bound(escalation: EscalationChecker) -> None:
    with pytest.raises(StatusError) as raised:
        await escalation.check_binding(ALICE, BINDINGS, binding("gone"), "ns")
    assert (raised.value.code, raised.value.status["message"]) == (404, f'rolebindings.{GROUP} "gone" not found')


async def test_masters_are_exempt(escalation: EscalationChecker) -> None:
    root = User("root", ("system:masters",))
    await escalation.check_role(root, CREATE, ROLES, role({**RULE, "verbs": ["*"]}), None)
    await escalation.check_binding(root, BINDINGS, binding("gone"), "ns")


async def test_report_of_a_huge_rule_is_truncated(rbac: RbacStore, escalation: EscalationChecker) -> None:
    values = [f"v{number}" for number in range(1000)]
    huge = role(dict.fromkeys(("verbs", "apiGroups", "resources", "resourceNames"), values))
    with pytest.raises(StatusError, match="further permissions omitted") as raised:
        await escalation.check_role(ALICE, CREATE, ROLES, huge, None)
    assert len(str(raised.value)) < 200_000
    await rbac.role("held", *huge["rules"], namespace="ns")
    await escalation.check_role(ALICE, CREATE, ROLES, huge, None)


async def test_long_check_yields_and_can_be_cancelled(rbac: RbacStore, escalation: EscalationChecker) -> None:
    rule = dict.fromkeys(("apiGroups", "resources", "resourceNames"), tuple(map(str, range(1000))))
    await rbac.role("held", {**rule, "verbs": ["get"]}, {**rule, "verbs": ["list"]}, namespace="ns")
    with pytest.raises(TimeoutError):
        async with asyncio.timeout(0.02):
            await escalation.check_role(ALICE, CREATE, ROLES, role({**rule, "verbs": ["get", "list"]}), None)
