"""Who may do what: the question, its answer, and the words of a refusal (apiserver's authorization/authorizer)."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final, Protocol

from crdkit.auth.attributes import RequestAttributes
from crdkit.auth.rules import EVERYTHING, PolicyRule
from crdkit.auth.user import User
from crdkit.gocompat.fmt import quote
from crdkit.meta.records import record
from crdkit.meta.status import GroupResource, StatusError, failure, forbidden

HTML: Final = str.maketrans({"&": "&amp;", "<": "&lt;", ">": "&gt;"})


@record
class Decision:
    """Whether an action is allowed, and why (or why not), as far as the authorizer has anything to say."""

    allowed: bool
    reason: str = ""


ALLOWED: Final = Decision(allowed=True)
NO_OPINION: Final = Decision(allowed=False)


@record
class Permissions:
    """What a user may do in a namespace as rules, for showing; ``problem`` tells why there may be more."""

    rules: Sequence[PolicyRule]
    evaluation_error: str = ""


class Authorizer(Protocol):
    """Decides without waiting: what it needs to know stands in memory."""

    def authorize(self, user: User, action: RequestAttributes) -> Decision: ...

    def permissions(self, user: User, namespace: str) -> Permissions: ...


class AlwaysAllow:
    """Everything for everybody."""

    def authorize(self, user: User, action: RequestAttributes) -> Decision:
        return ALLOWED

    def permissions(self, user: User, namespace: str) -> Permissions:
        return Permissions(EVERYTHING)


def require(authorizer: Authorizer, user: User, action: RequestAttributes) -> None:
    """Raises a `StatusError` (403) where a user may not do something."""
    decision = authorizer.authorize(user, action)
    if not decision.allowed:
        raise forbidden_error(user, action, decision)


def forbidden_error(user: User, action: RequestAttributes, decision: Decision) -> StatusError:
    """The 403 that tells what is not allowed."""
    what = _describe(user, action).translate(HTML)
    why = f"{what}: {decision.reason}" if decision.reason else what
    if not action.is_resource:
        return StatusError(failure(403, "Forbidden", f"forbidden: {why}", {}))
    return forbidden(GroupResource(action.group, action.resource), action.name, why)


def _describe(user: User, action: RequestAttributes) -> str:
    who = f"User {quote(user.name)} cannot {action.verb}"
    if not action.is_resource:
        return f"{who} path {quote(action.path)}"
    resource = f"{action.resource}/{action.subresource}" if action.subresource else action.resource
    where = f"in the namespace {quote(action.namespace)}" if action.namespace else "at the cluster scope"
    return f"{who} resource {quote(resource)} in API group {quote(action.group)} {where}"
