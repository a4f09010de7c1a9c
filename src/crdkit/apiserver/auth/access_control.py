"""Bundles a server's authenticator and authorizer for the API handlers that need them, such as TokenReview's."""

from dataclasses import field

from crdkit.apimachinery.meta.records import record
from crdkit.apiserver.auth.authentication import Authenticator
from crdkit.apiserver.auth.authorization import AlwaysAllow, Authorizer
from crdkit.apiserver.auth.escalation import EscalationChecker


@record
class AccessControl:
    """A server's authorizer and authenticator. By default, every request is authorized and no token is valid."""

    authorizer: Authorizer = field(default_factory=AlwaysAllow)
    authenticator: Authenticator = field(default_factory=lambda: Authenticator({}))
    escalation: EscalationChecker | None = None
    """Prevents privilege escalation through roles and bindings; None disables the check."""
