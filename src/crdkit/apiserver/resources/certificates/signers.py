"""The permissions that users have on certificate signers."""

from crdkit.apiserver.auth.attributes import RequestAttributes
from crdkit.apiserver.auth.authorization import Authorizer
from crdkit.apiserver.auth.user import User
from crdkit.apiserver.registry.permissions import authorize_any


async def has_signer_permission(authorizer: Authorizer, user: User, verb: str, signer: str) -> bool:
    """Return whether a user has the permission ``verb`` on a signer, or on its domain, as in ``example.com/*``."""
    names = signer, f"{signer.partition('/')[0]}/*"
    choices = [RequestAttributes(verb, "certificates.k8s.io", "signers", name=name) for name in names]
    return (await authorize_any(authorizer, user, choices, "to act for the signer")).allowed
