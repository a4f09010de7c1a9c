"""Authenticates the clients of a server behind a front proxy, as with ``--requestheader-client-ca-file``."""

import errno
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from crdkit.apimachinery.gocompat.certificate import parse_bundle, parse_certificate
from crdkit.apimachinery.gocompat.lru import LRUCache
from crdkit.apiserver.auth.certificates import user_from_certificate
from crdkit.apiserver.auth.front_proxy import RequestHeaderConfig
from crdkit.apiserver.auth.user import User


class RequestHeaderAuthenticator:
    """Finds the user of a client certificate, which either the front proxy's CA or the client CA has signed.

    TLS accepts the certificates of both, and Python does not say which chain it has verified. So a certificate counts
    for a bundle only if one of the certificates in that bundle has signed it. The constructor raises `OSError`.
    """

    def __init__(self, config: RequestHeaderConfig, client_ca_file: Path | None) -> None:
        self._config = config
        self._proxy_cas = _Bundle(config.client_ca_file)
        self._client_cas = _Bundle(client_ca_file)

    def user(self, certificate: Mapping[str, Any], der: bytes, headers: Sequence[tuple[str, str]]) -> User | None:
        """Return the user that the front proxy names in ``headers``, or else the certificate's own user, or None.

        TLS must have verified the ``certificate``, whose binary form is ``der``.
        """
        own_user = user_from_certificate(certificate, der)
        allowed = self._config.allowed_names
        has_allowed_name = not allowed or (own_user is not None and own_user.name in allowed)
        if has_allowed_name and self._proxy_cas.has_signed(der) and (user := self._config.user(headers)):
            return user
        return own_user if self._client_cas.has_signed(der) else None


class _Bundle:
    """The certificates in a PEM file, or none if there is no file."""

    def __init__(self, path: Path | None) -> None:
        self._results: LRUCache[bytes, bool] = LRUCache(1 << 20)
        self._certificates = parse_bundle(path.read_bytes()) if path else []
        if path and not self._certificates:
            raise OSError(errno.EINVAL, "no PEM certificates found", str(path))

    def has_signed(self, der: bytes) -> bool:
        """Return whether a certificate of the bundle is the given one, or has signed it."""
        result = self._results.get(der)
        if result is None:
            result = self._verify(der)
            self._results.put(der, result, 2 * len(der))
        return result

    def _verify(self, der: bytes) -> bool:
        try:
            certificate = parse_certificate(der)
        except ValueError:
            return False
        return any(ca.der == der or certificate.is_issued_by(ca) for ca in self._certificates)
