"""Connect CEL's ``authorizer`` variable to the server's authorizer."""

from crdkit.apimachinery.meta.records import record
from crdkit.apiserver.auth.attributes import RequestAttributes
from crdkit.apiserver.auth.authorization import Authorizer
from crdkit.apiserver.auth.user import User, service_account_user
from crdkit.cel.libraries.authorization import AuthorizationResult, ResourceCheck, UserAuthorizer


@record
class BoundAuthorizer:
    """Performs the permission checks that a CEL expression makes through ``authorizer``, on behalf of one user."""

    authorizer: Authorizer
    user: User

    def check_path(self, verb: str, path: str) -> AuthorizationResult:
        """Check whether the user may use a verb on a non-resource URL path, such as ``/healthz``."""
        return self._authorize(RequestAttributes.for_path(verb, path))

    def check_resource(self, verb: str, check: ResourceCheck) -> AuthorizationResult:
        """Check whether the user may use a verb on the group, resource, namespace and name in ``check``."""
        request = RequestAttributes(verb, check.group, check.resource, check.namespace, check.name, check.subresource)
        return self._authorize(request)

    def as_service_account(self, namespace: str, name: str) -> UserAuthorizer:
        """Return an authorizer that checks the permissions of a ServiceAccount instead of the current user's.

        As in kube-apiserver, the account is not treated as a member of ``system:authenticated``.
        """
        return BoundAuthorizer(self.authorizer, service_account_user(namespace, name))

    def _authorize(self, request: RequestAttributes) -> AuthorizationResult:
        decision = self.authorizer.authorize(self.user, request)
        return AuthorizationResult(decision.allowed, decision.reason)
