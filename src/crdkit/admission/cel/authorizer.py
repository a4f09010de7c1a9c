"""The authorizer as expressions ask it, on behalf of a request's user."""

from __future__ import annotations

from typing import Final

from crdkit.auth.attributes import NonResourceAttributes, RequestAttributes, ResourceAttributes
from crdkit.auth.authorization import Authorizer
from crdkit.auth.user import AUTHENTICATED, User
from crdkit.cel.libraries.authorization import AuthorizationResult, ResourceCheck, UserAuthorizer
from crdkit.meta.records import record

_SERVICE_ACCOUNT: Final = "system:serviceaccount"


@record
class Rights:
    """What one user may do."""

    authorizer: Authorizer
    user: User

    def check_path(self, verb: str, path: str) -> AuthorizationResult:
        return self._answer(NonResourceAttributes(verb, path))

    def check_resource(self, verb: str, check: ResourceCheck) -> AuthorizationResult:
        action = ResourceAttributes(verb, check.group, check.resource, check.namespace, check.name, check.subresource)
        return self._answer(action)

    def as_service_account(self, namespace: str, name: str) -> UserAuthorizer:
        groups = (f"{_SERVICE_ACCOUNT}s", f"{_SERVICE_ACCOUNT}s:{namespace}", AUTHENTICATED)
        return Rights(self.authorizer, User(f"{_SERVICE_ACCOUNT}:{namespace}:{name}", groups))

    def _answer(self, action: RequestAttributes) -> AuthorizationResult:
        decision = self.authorizer.authorize(self.user, action)
        return AuthorizationResult(decision.allowed, decision.reason)
