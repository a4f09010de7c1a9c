"""Connect CEL's ``authorizer`` variable to the server's authorizer."""

from collections.abc import Mapping

from crdkit.apimachinery.meta.records import record
from crdkit.apiserver.auth.attributes import RequestAttributes
from crdkit.apiserver.auth.authorization import Authorizer, Decision
from crdkit.apiserver.auth.user import User, service_account_user
from crdkit.cel.libraries.authorization import AuthorizationResult, ResourceCheck, UserAuthorizer

type Decisions = Mapping[tuple[str, tuple[str, ...], RequestAttributes], Decision]
"""The decisions that an evaluation has needed so far, by the name and the groups of the user and by the request."""


class DecisionNeeded(Exception):
    """Ends an evaluation, which cannot wait for an authorizer. It is repeated once the decision is known."""

    def __init__(self, user: User, request: RequestAttributes) -> None:
        self._user, self._request = user, request

    async def decide(self, authorizer: Authorizer) -> Decisions:
        """Return the decision that the evaluation needs."""
        user, request = self._user, self._request
        return {(user.name, user.groups, request): await authorizer.authorize(user, request)}


@record
class BoundAuthorizer:
    """Looks up the permission checks that a CEL expression makes through ``authorizer``, on behalf of one user.

    The methods raise `DecisionNeeded` for a check that is not among the ``decisions``.
    """

    decisions: Decisions
    user: User

    def check_path(self, verb: str, path: str) -> AuthorizationResult:
        """Check whether the user may use a verb on a non-resource URL path, such as ``/healthz``."""
        return self._authorize(RequestAttributes.for_path(verb, path))

    def check_resource(self, verb: str, check: ResourceCheck) -> AuthorizationResult:
        """Check whether the user may use a verb on the group, resource, namespace and name in ``check``."""
        target = check.group, check.resource, check.namespace, check.name, check.subresource
        return self._authorize(
            RequestAttributes(verb, *target, field_selector=check.field_selector, label_selector=check.label_selector)
        )

    def as_service_account(self, namespace: str, name: str) -> UserAuthorizer:
        """Return an authorizer that checks the permissions of a ServiceAccount instead of the current user's.

        As in kube-apiserver, the account is not treated as a member of ``system:authenticated``.
        """
        return BoundAuthorizer(self.decisions, service_account_user(namespace, name))

    def _authorize(self, request: RequestAttributes) -> AuthorizationResult:
        if (decision := self.decisions.get((self.user.name, self.user.groups, request))) is None:
            raise DecisionNeeded(self.user, request)
        return AuthorizationResult(decision.allowed, decision.reason, decision.error)
