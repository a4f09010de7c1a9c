"""The authentication and authorization services that resources use while handling a request."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import field

from crdkit.auth.authorization import AlwaysAllow, Authorizer
from crdkit.auth.escalation import EscalationChecker
from crdkit.auth.user import User
from crdkit.meta.records import record


@record
class AccessControl:
    """A server's authorizer and token lookup. The defaults allow every request and know no tokens."""

    authorizer: Authorizer = field(default_factory=AlwaysAllow)
    user_for_token: Callable[[str], User | None] = lambda _token: None
    escalation: EscalationChecker | None = None
    """Prevents privilege escalation through roles and bindings; None disables the check."""
