"""Bundles a server's authenticator and authorizer for the API handlers that need them, such as TokenReview's."""

from __future__ import annotations

from dataclasses import field

from crdkit.auth.authentication import Authenticator
from crdkit.auth.authorization import AlwaysAllow, Authorizer
from crdkit.auth.escalation import EscalationChecker
from crdkit.meta.records import record


@record
class AccessControl:
    """A server's authorizer and authenticator. By default, every request is authorized and no token is valid."""

    authorizer: Authorizer = field(default_factory=AlwaysAllow)
    authenticator: Authenticator = field(default_factory=lambda: Authenticator({}))
    escalation: EscalationChecker | None = None
    """Prevents privilege escalation through roles and bindings; None disables the check."""
