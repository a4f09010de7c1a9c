"""The authorizer interface and the Forbidden errors built from its decisions."""

from collections.abc import Mapping, Sequence
from typing import Final, Protocol

from crdkit.apimachinery.gocompat.fmt import quote
from crdkit.apimachinery.meta.errors import join_messages
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.status import GroupResource, StatusError, failure, forbidden
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.auth.attributes import RequestAttributes
from crdkit.apiserver.auth.rules import EVERYTHING, PolicyRule
from crdkit.apiserver.auth.user import MASTERS, User

_HTML_ESCAPES: Final = str.maketrans({"&": "&amp;", "<": "&lt;", ">": "&gt;"})


@record
class Decision:
    """Whether a request is allowed, with an optional reason."""

    allowed: bool
    reason: str = ""
    denied: bool = False
    """Whether a request that is not allowed is denied for good, so that no later authorizer is asked."""
    error: str = ""
    """Why an authorizer could not decide."""


ALLOWED: Final = Decision(allowed=True)
NO_OPINION: Final = Decision(allowed=False)


@record
class Permissions:
    """Everything that a user may do in a namespace, as RBAC rules.

    If some rules could not be looked up, ``evaluation_error`` says why.
    """

    rules: Sequence[PolicyRule]
    evaluation_error: str = ""
    incomplete: bool = False
    """Whether an authorizer that cannot list its rules may allow more."""


class Authorizer(Protocol):
    """Authorizes requests."""

    async def authorize(self, user: User, request: RequestAttributes) -> Decision:
        """Decide whether a user may make a request."""

    def permissions(self, user: User, namespace: str) -> Permissions:
        """Return everything that a user may do in a namespace, as RBAC-style rules."""


class AlwaysAllow:
    """The authorizer for ``--authorization-mode AlwaysAllow``."""

    async def authorize(self, user: User, request: RequestAttributes) -> Decision:
        """Allow the request."""
        return ALLOWED

    def permissions(self, user: User, namespace: str) -> Permissions:
        """Return rules that allow everything."""
        return Permissions(EVERYTHING)


class Chain:
    """Allows ``system:masters`` everything, and asks the ``authorizers`` in turn until one allows or denies."""

    def __init__(self, authorizers: Mapping[str, Authorizer], kube: KubeVersion) -> None:
        self._authorizers, self._shows_names = authorizers, kube.has(Feature.NAMED_AUTHORIZERS)

    async def authorize(self, user: User, request: RequestAttributes) -> Decision:
        """Return the first authorizer's decision that has an opinion, or else the reasons and errors of all."""
        if MASTERS in user.groups:
            return ALLOWED
        reasons, failures = [], []
        for name, authorizer in self._authorizers.items():
            decision = await authorizer.authorize(user, request)
            if decision.allowed or decision.denied:
                return decision
            if decision.reason:
                reasons.append(f"{name}: {decision.reason}" if self._shows_names else decision.reason)
            if decision.error:
                failures.append(decision.error)
        return Decision(False, "\n".join(reasons), error=join_messages(failures) if failures else "")

    def permissions(self, user: User, namespace: str) -> Permissions:
        """Return the rules of all authorizers. They omit the unrestricted access of ``system:masters``."""
        found = [authorizer.permissions(user, namespace) for authorizer in self._authorizers.values()]
        failures = [item.evaluation_error for item in found if item.evaluation_error]
        rules = [rule for item in found for rule in item.rules]
        return Permissions(rules, join_messages(failures) if failures else "", any(item.incomplete for item in found))


async def require(authorizer: Authorizer, user: User, request: RequestAttributes) -> None:
    """Raise `StatusError` (403) unless the user may make the request."""
    decision = await authorizer.authorize(user, request)
    if not decision.allowed:
        raise forbidden_error(user, request, decision)


def forbidden_error(user: User, request: RequestAttributes, decision: Decision) -> StatusError:
    """Build the 403 error for a denied request."""
    description = escape_html(_describe(user, request))
    message = f"{description}: {decision.reason}" if decision.reason else description
    if not request.is_resource:
        return StatusError(failure(403, "Forbidden", f"forbidden: {message}", {}))
    return forbidden(GroupResource(request.group, request.resource), request.name, message)


def escape_html(text: str) -> str:
    """Escape the characters of HTML in a message about authorization, as kube-apiserver does."""
    return text.translate(_HTML_ESCAPES)


def _describe(user: User, request: RequestAttributes) -> str:
    prefix = f"User {quote(user.name)} cannot {request.verb}"
    if not request.is_resource:
        return f"{prefix} path {quote(request.path)}"
    resource = f"{request.resource}/{request.subresource}" if request.subresource else request.resource
    scope = f"in the namespace {quote(request.namespace)}" if request.namespace else "at the cluster scope"
    return f"{prefix} resource {quote(resource)} in API group {quote(request.group)} {scope}"
