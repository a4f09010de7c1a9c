"""An OpenID issuer for the recorded cases: its documents, and the tokens that it signs."""

import threading
import time
from collections.abc import Mapping
from functools import cache
from typing import Any, Final

import jwt
from cryptography.hazmat.primitives.asymmetric import ec, rsa

_DISCOVERY: Final = "/.well-known/openid-configuration"
_PUBLISHED: Final = ("rsa", "ec")
_KEY_LOCK: Final = threading.Lock()


def _key(name: str) -> rsa.RSAPrivateKey | ec.EllipticCurvePrivateKey:
    with _KEY_LOCK:  # The server fetches the keys while a case signs its first token, and both must get the same.
        return _generated_key(name)


@cache
def _generated_key(name: str) -> rsa.RSAPrivateKey | ec.EllipticCurvePrivateKey:
    return ec.generate_private_key(ec.SECP256R1()) if name == "ec" else rsa.generate_private_key(65537, 2048)


def document(origin: str, path: str) -> dict[str, Any] | None:
    """Return the document at a path below ``/issuer``, or None.

    Each ``/issuer/NAME`` is an issuer, and all have the same keys. ``/issuer/elsewhere`` has the discovery document of
    ``https://issuer.example``.
    """
    if path == "/issuer/keys":
        return {"keys": [_jwk(name) for name in _PUBLISHED]}
    if not path.endswith(_DISCOVERY):
        return None
    prefix = path.removesuffix(_DISCOVERY)
    url = "https://issuer.example" if prefix == "/issuer/elsewhere" else origin + prefix
    return {"issuer": url, "jwks_uri": f"{origin}/issuer/keys"}


def _jwk(name: str) -> dict[str, Any]:
    algorithm = jwt.get_algorithm_by_name("ES256" if name == "ec" else "RS256")
    return {**algorithm.to_jwk(_key(name).public_key(), as_dict=True), "kid": name, "use": "sig"}


@cache  # Converting an RSA key is slow.
def _signer(name: str, algorithm: str) -> jwt.PyJWK | None:
    if algorithm == "none":
        return None
    key = b"a shared secret of at least 32 bytes" if algorithm == "HS256" else _key(name)
    return jwt.PyJWK(jwt.get_algorithm_by_name(algorithm).to_jwk(key, as_dict=True), algorithm)


def sign(claims: Mapping[str, Any], algorithm: str = "RS256", key: str = "", key_id: str | None = None) -> str:
    """Return a token. ``exp`` and ``nbf`` are seconds from now, and ``exp`` is an hour unless it is given or None.

    ``key`` is ``rsa``, ``ec``, or another name for a key that is not published. An empty ``key_id`` is left out.
    """
    key = key or ("ec" if algorithm.startswith("ES") else "rsa")
    key_id = key if key_id is None else key_id
    payload = {"exp": 3600, **claims}
    for name in ("exp", "nbf"):
        if (seconds := payload.pop(name, None)) is not None:
            payload[name] = int(time.time()) + seconds
    return jwt.encode(payload, _signer(key, algorithm), algorithm, headers={"kid": key_id} if key_id else None)
