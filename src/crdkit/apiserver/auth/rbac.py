"""The RBAC authorizer. See https://kubernetes.io/docs/reference/access-authn-authz/rbac/."""

from crdkit.apiserver.auth.attributes import RequestAttributes
from crdkit.apiserver.auth.authorization import NO_OPINION, Decision, Permissions
from crdkit.apiserver.auth.rule_resolver import RuleResolver
from crdkit.apiserver.auth.rules import allows
from crdkit.apiserver.auth.user import User


class RbacAuthorizer:
    """Authorizes requests by the roles bound to the user."""

    def __init__(self, resolver: RuleResolver) -> None:
        self._resolver = resolver

    async def authorize(self, user: User, request: RequestAttributes) -> Decision:
        """Allow the request if the user has a rule that matches it."""
        grants, error = self._resolver.grants(user, request.namespace)
        for grant in grants:
            for rule in grant.rules:
                if allows(rule, request):
                    return Decision(allowed=True, reason=f"RBAC: allowed by {grant.source}")
        return Decision(allowed=False, reason=f"RBAC: {error}") if error else NO_OPINION

    def permissions(self, user: User, namespace: str) -> Permissions:
        """Return the RBAC rules that RoleBindings and ClusterRoleBindings grant a user in a namespace."""
        grants, error = self._resolver.grants(user, namespace)
        return Permissions([rule for grant in grants for rule in grant.rules], error)
