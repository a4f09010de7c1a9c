"""X.509 client certificate authentication: the common name is the user, and the organizations are the groups."""

import hashlib
from collections.abc import Mapping
from typing import Any, Final

from crdkit.apimachinery.gocompat.lru import LRUCache
from crdkit.apiserver.auth.user import AUTHENTICATED, User

_CREDENTIAL_ID: Final = "authentication.kubernetes.io/credential-id"
_users: Final[LRUCache[bytes, User]] = LRUCache(1 << 20)
"""The users of recently seen certificates, by their binary form."""


def user_from_certificate(certificate: Mapping[str, Any], der: bytes) -> User | None:
    """Return the user of a verified certificate, or None if it has no common name.

    ``certificate`` is the result of `ssl.SSLSocket.getpeercert`, and ``der`` is its binary form.
    """
    if user := _users.get(der):
        return user
    name = ""
    groups: list[str] = []
    for part in certificate.get("subject", ()):
        for field, value in part:
            if field == "commonName":
                name = value
            elif field == "organizationName":
                groups.append(value)
    if not name:
        return None
    extra = {_CREDENTIAL_ID: (f"X509SHA256={hashlib.sha256(der).hexdigest()}",)}
    user = User(name, tuple(groups), extra=extra).with_group(AUTHENTICATED)
    _users.put(der, user, 2 * len(der))
    return user
