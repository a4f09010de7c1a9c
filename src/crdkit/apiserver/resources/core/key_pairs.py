"""Checks that a TLS Secret's certificate matches its private key, with the messages of Go's ``tls.X509KeyPair``."""

from collections.abc import Callable
from typing import Final

from crdkit.apimachinery.gocompat import pem

_CERTIFICATE: Final = "CERTIFICATE"
_KEY: Final = "PRIVATE KEY"
_NO_PEM: Final = "tls: failed to find any PEM data in {} input"
_SKIPPED: Final = "input after skipping PEM blocks of the following types"


def key_pair_error(certificate: bytes, key: bytes) -> str | None:
    """Return the reason why a PEM certificate and private key do not form a pair, or None if they do."""
    certificates, skipped = _select_blocks(certificate, lambda kind: kind == _CERTIFICATE)
    if not certificates:
        return _no_certificate(skipped)
    keys, skipped = _select_blocks(key, lambda kind: kind == _KEY or kind.endswith(f" {_KEY}"))
    return _mismatch(certificates[0], keys[0]) if keys else _no_key(skipped)


def _select_blocks(data: bytes, is_wanted: Callable[[str], bool]) -> tuple[list[bytes], list[str]]:
    """Pick blocks from PEM data by type, and return ``(decoded wanted blocks, types of the skipped blocks)``.

    ``is_wanted`` receives the type in each block's BEGIN line, such as ``CERTIFICATE``.
    """
    blocks = [(block.type, block.body) for block in pem.blocks(data) if block.body is not None]
    return [body for kind, body in blocks if is_wanted(kind)], [kind for kind, _ in blocks if not is_wanted(kind)]


def _no_certificate(skipped: list[str]) -> str:
    if not skipped:
        return _NO_PEM.format("certificate")
    if len(skipped) == 1 and skipped[0].endswith(_KEY):
        message = "tls: failed to find certificate PEM data in certificate input, but did find a private key"
        return f"{message}; PEM inputs may have been switched"
    return f'tls: failed to find "{_CERTIFICATE}" PEM block in certificate {_SKIPPED}: [{" ".join(skipped)}]'


def _no_key(skipped: list[str]) -> str:
    if not skipped:
        return _NO_PEM.format("key")
    if skipped == [_CERTIFICATE]:
        return "tls: found a certificate rather than a key in the PEM for the private key"
    return f'tls: failed to find PEM block with type ending in "{_KEY}" in key {_SKIPPED}: [{" ".join(skipped)}]'


def _mismatch(certificate: bytes, key: bytes) -> str | None:
    from cryptography.exceptions import UnsupportedAlgorithm  # noqa: PLC0415
    from cryptography.hazmat.primitives import serialization  # noqa: PLC0415

    from crdkit.apimachinery.gocompat.certificate import parse_certificate  # noqa: PLC0415 (slow to import)

    try:
        fields = parse_certificate(certificate).fields
    except ValueError as error:
        return str(error)
    try:
        public = fields.public_key()
    except ValueError, UnsupportedAlgorithm:
        return "x509: malformed certificate"
    try:
        derived = serialization.load_der_private_key(key, password=None).public_key()
    except ValueError, TypeError, UnsupportedAlgorithm:
        return "tls: failed to parse private key"
    if type(derived) is not type(public):
        return "tls: private key type does not match public key type"
    return None if derived == public else "tls: private key does not match public key"
