"""Compares the permissions that a user has needed with those that its roles grant."""

from collections.abc import Iterable, Sequence

from crdkit.apimachinery.meta.records import record
from crdkit.apiserver.auth.rules import PolicyRule, covers, expand
from crdkit.apiserver.test_hooks.needs import HeldRule, Needs, Use


@record(kw_only=True)
class Permission:
    """One verb on one resource or URL, with the rule that grants it and a request that has needed it."""

    verb: str
    """The verb as RBAC sees it, such as ``list``."""
    group: str
    """The API group, which is empty for the core group."""
    resource: str
    """The resource, such as ``deployments`` or ``deployments/status``, or a URL such as ``/metrics``."""
    name: str
    """The name of one object, if the user's rules have ``resourceNames``."""
    rule: str
    """The rule that grants it, such as ``ClusterRole manager, rules[2]``. It is empty if the permission is missing."""
    request: str
    """A request that has needed it, and why if that is not plain. It is empty if the permission is unused."""

    def __str__(self) -> str:
        resource, slash, subresource = self.resource.partition("/")
        target = f"{resource}.{self.group}{slash}{subresource}" if self.group else self.resource
        sources = "; ".join(filter(None, (self.rule, self.request)))
        return " ".join(filter(None, (self.verb, target, self.name, f"({sources})")))

    def __repr__(self) -> str:
        return f"<{self}>"


@record(kw_only=True)
class RoleCheck:
    """How the RBAC rules of a user compare with its requests. ``str()`` gives a line for each permission."""

    used: Sequence[Permission]
    """The permissions that are granted, and that a request has needed."""
    unused: Sequence[Permission]
    """The permissions that are granted, and that no request has needed."""
    missing: Sequence[Permission]
    """The permissions that were not granted when a request needed them, here or on another supported release."""

    def __str__(self) -> str:
        groups = {"missing": self.missing, "unused": self.unused, "used": self.used}
        return "\n".join(
            f"{state}: {permission}" for state, permissions in groups.items() for permission in permissions
        )


def check_role(needs: Needs, user: str) -> RoleCheck:
    """Compare the needs of a user with its rules, apart from those that everybody has. Raises `LookupError`."""
    if user not in needs.held:
        known = ", ".join(sorted(needs.held)) or "none"
        raise LookupError(f"no requests were recorded for {user}; the users with requests are: {known}")
    missing: dict[PolicyRule, Use] = {}
    served: dict[HeldRule, dict[PolicyRule, Use]] = {}
    for use in own_uses(use for use in needs.uses if use.user == user):
        granting = [held for held in use.held if covers(held.rule, use.need.permission)]
        for uses in [served.setdefault(held, {}) for held in granting] or [missing]:
            uses.setdefault(use.need.permission, use)
    used: list[Permission] = []
    unused: list[Permission] = []
    for held in sorted(held for held in needs.held[user] if not held.is_default):
        uses = served.get(held, {})
        for granted in expand(held.rule):
            first = next((use for needed, use in uses.items() if covers(granted, needed)), None)
            (used if first else unused).append(_permission(granted, held, first))
    return RoleCheck(
        used=used, unused=unused, missing=[_permission(needed, None, missing[needed]) for needed in sorted(missing)]
    )


def own_uses(uses: Iterable[Use]) -> list[Use]:
    """Return the uses that need a role of their own, since no rule that everybody has allows them."""
    return [
        use for use in uses if not any(held.is_default and covers(held.rule, use.need.permission) for held in use.held)
    ]


def _permission(single: PolicyRule, held: HeldRule | None, use: Use | None) -> Permission:
    return Permission(
        verb=single.verbs[0],
        group="".join(single.groups),
        resource="".join(single.resources or single.urls),
        name="".join(single.names),
        rule=f"{held.role}, rules[{held.position}]" if held else "",
        request=", ".join(filter(None, (f"{use.request.verb} {use.request.path}", use.need.reason))) if use else "",
    )
