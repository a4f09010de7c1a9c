"""The permissions that users have on certificate signers."""

from crdkit.apiserver.auth.attributes import RequestAttributes
from crdkit.apiserver.auth.authorization import Authorizer
from crdkit.apiserver.auth.user import User


async def has_signer_permission(authorizer: Authorizer, user: User, verb: str, signer: str) -> bool:
    """Return whether a user has the permission ``verb`` on a signer, or on its domain, as in ``example.com/*``."""
    for name in (signer, f"{signer.partition('/')[0]}/*"):
        request = RequestAttributes(verb, "certificates.k8s.io", "signers", name=name)
        if (await authorizer.authorize(user, request)).allowed:
            return True
    return False
