"""The keys that sign and verify JSON Web Tokens. This module is slow to import."""

import hashlib
from collections.abc import Sequence
from contextlib import suppress
from functools import cached_property
from typing import Final

import jwt
from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec, rsa
from cryptography.hazmat.primitives.serialization import Encoding, PrivateFormat, PublicFormat
from jwt.utils import base64url_encode

from crdkit.apimachinery.gocompat import json, pem
from crdkit.apimachinery.gocompat.certificate import parse_certificate
from crdkit.apimachinery.gocompat.lru import LRUCache
from crdkit.apimachinery.meta.types import JsonObject

PrivateKey = rsa.RSAPrivateKey | ec.EllipticCurvePrivateKey
PublicKey = rsa.RSAPublicKey | ec.EllipticCurvePublicKey

_CURVE_ALGORITHMS: Final = {"secp256r1": "ES256", "secp384r1": "ES384", "secp521r1": "ES512"}
_CACHE_BYTES: Final = 4 * 1024 * 1024


class KeySet:
    """Signs JSON Web Tokens with ``signing_key``, if given, and verifies them with that key or any of ``others``."""

    def __init__(self, signing_key: PrivateKey | None, others: Sequence[PublicKey]) -> None:
        self._signing_key = signing_key
        own = [signing_key.public_key()] if signing_key else []
        self._public_keys = {_key_id(key): key for key in (*own, *others)}
        self._verified: LRUCache[str, JsonObject] = LRUCache(_CACHE_BYTES)

    @cached_property
    def _signer(self) -> jwt.PyJWK:
        """The signing key as PyJWT wants it. Converting an RSA key is slow."""
        assert self._signing_key is not None
        algorithm = _algorithm(self._signing_key.public_key())
        return jwt.PyJWK(jwt.get_algorithm_by_name(algorithm).to_jwk(self._signing_key, as_dict=True), algorithm)

    def sign(self, claims: JsonObject) -> str:
        """Return a token with the given claims."""
        assert self._signing_key is not None
        public_key = self._signing_key.public_key()
        return jwt.encode(claims, self._signer, _algorithm(public_key), headers={"kid": _key_id(public_key)})

    def verify(self, token: str) -> JsonObject | None:
        """Return a JWT's claims if one of these keys signed it, or else None. Expiry and audience are not checked."""
        if (cached := self._verified.get(token)) is not None:
            return cached
        for key in self._public_keys.values():
            with suppress(jwt.PyJWTError, ValueError, RecursionError):  # The header is parsed before it is trusted.
                claims = json.decode(jwt.PyJWS().decode(token, jwt.PyJWK(_jwk(key)), [_algorithm(key)]))
                if isinstance(claims, dict):
                    self._verified.put(token, claims, 4 * len(token))
                    return claims
        return None

    def jwks(self) -> list[JsonObject]:
        """Return the public keys as JSON Web Keys (RFC 7517)."""
        return [_jwk(key) for key in self._public_keys.values()]


def generate_key() -> bytes:
    """Generate a PEM private key for signing ServiceAccount tokens. It uses ECDSA, as RSA keys are slow to generate."""
    key = ec.generate_private_key(ec.SECP256R1())
    return key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, serialization.NoEncryption())


def parse_private_key(data: bytes) -> PrivateKey:
    """Return the first private key in PEM data. Raises `ValueError`."""
    for key in _parse_keys(data):
        if isinstance(key, PrivateKey):
            return key
    raise ValueError("no RSA or ECDSA private key found")


def parse_public_keys(data: bytes) -> list[PublicKey]:
    """Return the public keys of the keys and certificates in PEM data. Raises `ValueError` if there are none."""
    if keys := _parse_keys(data):
        return [key.public_key() if isinstance(key, PrivateKey) else key for key in keys]
    raise ValueError("no RSA or ECDSA key found")


def _parse_keys(data: bytes) -> list[PrivateKey | PublicKey]:
    try:
        parsed = [_parse_block(block.type, block.body or b"") for block in pem.blocks(data)]
    except (TypeError, ValueError, UnsupportedAlgorithm) as error:
        raise ValueError("a key is malformed or encrypted") from error
    keys = [key for key in parsed if isinstance(key, PrivateKey | PublicKey)]
    curves = {key.curve.name for key in keys if not isinstance(key, rsa.RSAPrivateKey | rsa.RSAPublicKey)}
    if curves - _CURVE_ALGORITHMS.keys():
        raise ValueError("an ECDSA key must use P-256, P-384 or P-521")
    return keys


def _parse_block(label: str, der: bytes) -> object:
    if label.endswith("PRIVATE KEY"):
        # The file is the administrator's own, and checking an RSA key's primes would slow start-up.
        return serialization.load_der_private_key(der, None, unsafe_skip_rsa_key_validation=True)
    if label.endswith("PUBLIC KEY"):
        return serialization.load_der_public_key(der)
    return parse_certificate(der).fields.public_key() if label == "CERTIFICATE" else None


def _algorithm(key: PublicKey) -> str:
    return "RS256" if isinstance(key, rsa.RSAPublicKey) else _CURVE_ALGORITHMS[key.curve.name]


def _key_id(key: PublicKey) -> str:
    """Return a key's ID for the JWT ``kid`` header: the base64url-encoded SHA-256 hash of the public key.

    kube-apiserver computes the same ID, so it accepts our tokens if it is configured with the same key.
    """
    der = key.public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)
    return base64url_encode(hashlib.sha256(der).digest()).decode()


def _jwk(key: PublicKey) -> JsonObject:
    parameters = jwt.get_algorithm_by_name(_algorithm(key)).to_jwk(key, as_dict=True)
    parameters.pop("key_ops", None)
    return {"use": "sig", "kid": _key_id(key), "alg": _algorithm(key), **parameters}
