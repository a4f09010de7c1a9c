"""The RBAC authorizer. See https://kubernetes.io/docs/reference/access-authn-authz/rbac/."""

from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.version import DEFAULT, KubeVersion
from crdkit.apiserver.auth.attributes import RequestAttributes
from crdkit.apiserver.auth.authorization import ALLOWED, NO_OPINION, Decision, Permissions
from crdkit.apiserver.auth.rule_resolver import RuleResolver
from crdkit.apiserver.auth.rules import allows
from crdkit.apiserver.auth.user import MASTERS, User


class RbacAuthorizer:
    """Authorizes requests by the roles bound to the user."""

    def __init__(self, resolver: RuleResolver, kube: KubeVersion = DEFAULT) -> None:
        self._resolver = resolver
        self._denial_prefix = "rbac: RBAC" if kube.has(Feature.NAMED_AUTHORIZERS) else "RBAC"

    def authorize(self, user: User, request: RequestAttributes) -> Decision:
        """Allow the request if the user is in ``system:masters`` or has a rule that matches it."""
        if MASTERS in user.groups:
            return ALLOWED
        grants, error = self._resolver.grants(user, request.namespace)
        for grant in grants:
            for rule in grant.rules:
                if allows(rule, request):
                    return Decision(allowed=True, reason=f"RBAC: allowed by {grant.source}")
        return Decision(allowed=False, reason=f"{self._denial_prefix}: {error}") if error else NO_OPINION

    def permissions(self, user: User, namespace: str) -> Permissions:
        """Return the RBAC rules that RoleBindings and ClusterRoleBindings grant a user in a namespace.

        The result omits the unrestricted access that members of ``system:masters`` have without any binding.
        """
        grants, error = self._resolver.grants(user, namespace)
        return Permissions([rule for grant in grants for rule in grant.rules], error)
