"""The authorizer interface and the Forbidden errors built from its decisions."""

from collections.abc import Sequence
from typing import Final, Protocol

from crdkit.apimachinery.gocompat.fmt import quote
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.status import GroupResource, StatusError, failure, forbidden
from crdkit.apiserver.auth.attributes import RequestAttributes
from crdkit.apiserver.auth.rules import EVERYTHING, PolicyRule
from crdkit.apiserver.auth.user import User

_HTML_ESCAPES: Final = str.maketrans({"&": "&amp;", "<": "&lt;", ">": "&gt;"})


@record
class Decision:
    """Whether a request is allowed, with an optional reason."""

    allowed: bool
    reason: str = ""


ALLOWED: Final = Decision(allowed=True)
NO_OPINION: Final = Decision(allowed=False)


@record
class Permissions:
    """Everything that a user may do in a namespace, as RBAC rules.

    If some rules could not be looked up, ``evaluation_error`` says why.
    """

    rules: Sequence[PolicyRule]
    evaluation_error: str = ""


class Authorizer(Protocol):
    """Authorizes requests synchronously. Admission policies may call it from a worker thread."""

    def authorize(self, user: User, request: RequestAttributes) -> Decision:
        """Decide whether a user may make a request."""

    def permissions(self, user: User, namespace: str) -> Permissions:
        """Return everything that a user may do in a namespace, as RBAC-style rules."""


class AlwaysAllow:
    """The authorizer for ``--authorization-mode AlwaysAllow``."""

    def authorize(self, user: User, request: RequestAttributes) -> Decision:
        """Allow the request."""
        return ALLOWED

    def permissions(self, user: User, namespace: str) -> Permissions:
        """Return rules that allow everything."""
        return Permissions(EVERYTHING)


def require(authorizer: Authorizer, user: User, request: RequestAttributes) -> None:
    """Raise `StatusError` (403) unless the user may make the request."""
    decision = authorizer.authorize(user, request)
    if not decision.allowed:
        raise forbidden_error(user, request, decision)


def forbidden_error(user: User, request: RequestAttributes, decision: Decision) -> StatusError:
    """Build the 403 error for a denied request."""
    description = _describe(user, request).translate(_HTML_ESCAPES)
    message = f"{description}: {decision.reason}" if decision.reason else description
    if not request.is_resource:
        return StatusError(failure(403, "Forbidden", f"forbidden: {message}", {}))
    return forbidden(GroupResource(request.group, request.resource), request.name, message)


def _describe(user: User, request: RequestAttributes) -> str:
    prefix = f"User {quote(user.name)} cannot {request.verb}"
    if not request.is_resource:
        return f"{prefix} path {quote(request.path)}"
    resource = f"{request.resource}/{request.subresource}" if request.subresource else request.resource
    scope = f"in the namespace {quote(request.namespace)}" if request.namespace else "at the cluster scope"
    return f"{prefix} resource {quote(resource)} in API group {quote(request.group)} {scope}"
