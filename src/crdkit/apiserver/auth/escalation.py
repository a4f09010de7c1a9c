"""Privilege escalation prevention: users can grant only the RBAC permissions that they hold themselves."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Final

from crdkit.apimachinery.gocompat.fmt import quote
from crdkit.apimachinery.meta.status import GroupResource, forbidden, not_found
from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.auth import rules
from crdkit.apiserver.auth.attributes import RequestAttributes
from crdkit.apiserver.auth.authorization import Authorizer
from crdkit.apiserver.auth.rule_resolver import RoleNotFound, RuleResolver
from crdkit.apiserver.auth.rules import EVERYTHING, Need, PolicyRule
from crdkit.apiserver.auth.user import MASTERS, User

_ROLE_RESOURCES: Final = {"Role": "roles", "ClusterRole": "clusterroles"}
_MAX_REPORT_LENGTH: Final = 128 * 1024
"""Characters of missing permissions to report. A short rule can expand to billions of permissions."""


class EscalationChecker:
    """Prevents users from granting RBAC permissions that they lack themselves when they write roles and bindings.

    ``on_needs`` gets the permissions by which a write is allowed, or would be.
    """

    def __init__(
        self,
        resolver: RuleResolver,
        authorizer: Authorizer,
        on_needs: Callable[[Iterable[Need]], object] = lambda _: None,
    ) -> None:
        self.resolver, self._authorizer, self._on_needs = resolver, authorizer, on_needs

    async def check_role(
        self,
        user: User,
        request: RequestAttributes,
        group_resource: GroupResource,
        role: JsonObject,
        old: JsonObject | None,
    ) -> None:
        """Raise `StatusError` (403) if a user writes a role that grants permissions which the user does not have.

        Users with the ``escalate`` permission are exempt. A role with an aggregationRule counts as granting
        everything.
        """
        escalate = RequestAttributes("escalate", request.group, request.resource, request.namespace, request.name)
        aggregates = role.get("aggregationRule") or (old or {}).get("aggregationRule")
        if await self._is_exempt(user, escalate, None if aggregates else _parsed_rules(role)):
            return
        name = role["metadata"].get("name") or ""
        if reason := await self._explain_missing(user, request.namespace, _parsed_rules(role)):
            raise forbidden(group_resource, name, reason)
        if aggregates and (reason := await self._explain_missing(user, request.namespace, EVERYTHING)):
            raise forbidden(
                group_resource, name, f"must have cluster-admin privileges to use the aggregationRule: {reason}"
            )

    async def check_binding(
        self, user: User, group_resource: GroupResource, binding: JsonObject, namespace: str
    ) -> None:
        """Raise `StatusError` if a user binds a role that grants permissions which the user does not have.

        Users with the ``bind`` permission on that role are exempt.
        """
        role = binding.get("roleRef") or {}
        kind, name = role.get("kind") or "", role.get("name") or ""
        if kind not in _ROLE_RESOURCES:  # validation rejects other kinds
            return
        request = RequestAttributes("bind", role.get("apiGroup") or "", _ROLE_RESOURCES[kind], namespace, name)
        try:
            requested = self.resolver.role_rules(kind, name, namespace)
        except RoleNotFound:
            requested = None
        if await self._is_exempt(user, request, requested):
            return
        if requested is None:
            raise not_found(group_resource, name)
        if reason := await self._explain_missing(user, namespace, requested):
            raise forbidden(group_resource, binding["metadata"].get("name") or "", reason)

    async def _is_exempt(self, user: User, exemption: RequestAttributes, granted: Iterable[PolicyRule] | None) -> bool:
        """Return whether a user may grant anything. ``granted`` is None if holding some rules would not be enough."""
        is_master = MASTERS in user.groups
        has_exemption = not is_master and (await self._authorizer.authorize(user, exemption)).allowed
        granted = None if granted is None else list(granted)
        if granted is None or (has_exemption and await self._explain_missing(user, exemption.namespace, granted)):
            self._on_needs([Need.of(exemption, "to grant permissions")])
        else:  # That is the smaller privilege, and so also what a test's administrator is said to need.
            permissions = (permission for rule in granted for permission in rules.expand(rule))
            self._on_needs(Need(permission, exemption.namespace, "to grant it") for permission in permissions)
        return is_master or has_exemption

    async def _explain_missing(self, user: User, namespace: str, requested: Iterable[PolicyRule]) -> str:
        """Return a message listing the requested permissions that a user lacks, or "" if there are none."""
        grants, error = self.resolver.grants(user, namespace)
        missing, truncated = await find_missing([rule for grant in grants for rule in grant.rules], requested)
        if not missing:
            return ""
        subject = f"user {quote(user.name)} (groups={rules.quote_list(user.groups)})"
        lines = [f"{subject} is attempting to grant RBAC permissions not currently held:"]
        lines += sorted({rules.describe(rule) for rule in rules.compact(missing)})
        if truncated:
            lines.append("(further permissions omitted)")
        return "\n".join(lines) + (f"; resolution errors: [{error}]" if error else "")


def _parsed_rules(role: JsonObject) -> Iterator[PolicyRule]:
    return map(PolicyRule.parse, role.get("rules") or ())


async def find_missing(held: Sequence[PolicyRule], requested: Iterable[PolicyRule]) -> tuple[list[PolicyRule], bool]:
    """Find the permissions that the ``requested`` RBAC rules would grant beyond those already ``held``.

    Returns ``(missing, truncated)``. Each missing rule is a single permission, such as "get pods". ``truncated`` is
    True if there were too many to list in an error message.
    """
    missing: list[PolicyRule] = []
    length = 0
    async for rule in time_sliced(requested):
        # Comparing two lists of URL patterns takes quadratic time, so URLs are always checked one by one.
        if not rule.urls and await _is_held(held, rule):
            continue
        async for permission in time_sliced(rules.expand(rule)):
            if not await _is_held(held, permission):
                if length > _MAX_REPORT_LENGTH:
                    return missing, True
                missing.append(permission)
                length += len(rules.describe(permission))
    return missing, False


async def _is_held(held: Sequence[PolicyRule], requested: PolicyRule) -> bool:
    async for rule in time_sliced(held):
        if rules.covers(rule, requested):
            return True
    return False
