"""The permissions that users have on certificate signers."""

from crdkit.apiserver.auth.attributes import RequestAttributes
from crdkit.apiserver.auth.authorization import Authorizer
from crdkit.apiserver.auth.user import User


def has_signer_permission(authorizer: Authorizer, user: User, verb: str, signer: str) -> bool:
    """Return whether a user has the permission ``verb`` on a signer, or on its domain, as in ``example.com/*``."""
    return any(
        authorizer.authorize(user, RequestAttributes(verb, "certificates.k8s.io", "signers", name=name)).allowed
        for name in (signer, f"{signer.partition('/')[0]}/*")
    )
