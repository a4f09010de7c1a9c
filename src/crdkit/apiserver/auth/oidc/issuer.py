"""Finds the keys of an OpenID issuer, and verifies the signature, audience and lifetime of its tokens."""

import asyncio
import logging
import time
from collections.abc import Sequence
from contextlib import suppress
from typing import Final

import jwt
import msgspec

from crdkit.apimachinery.gocompat import fmt, json
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.auth.oidc.configuration import IssuerSection
from crdkit.apiserver.auth.token_reviews import InvalidToken
from crdkit.apiserver.webhooks.caller import CallFailed
from crdkit.apiserver.webhooks.client import HttpCaller

logger = logging.getLogger(__name__)

ALGORITHMS: Final = tuple(f"{family}{bits}" for family in ("ES", "PS", "RS") for bits in (256, 384, 512))
_RETRY_SECONDS: Final = 10
_TIMEOUT_SECONDS: Final = 30


class _Discovery(msgspec.Struct):
    issuer: str = ""
    jwks_uri: str = ""


class _KeySet(msgspec.Struct):
    keys: list[JsonObject] = []


class _Registered(msgspec.Struct):
    """The registered claims that are verified, or that must at least have the right type."""

    sub: str | None = None
    aud: str | list[str] | None = None
    exp: float | None = None
    nbf: float | None = None
    iat: float | None = None


class Issuer:
    """Verifies the tokens of one issuer that use one of the ``algorithms``. Create it on the event loop.

    As in kube-apiserver, discovery begins at once, and is repeated ten seconds after a failure. So the tokens of an
    issuer that starts after the server are rejected at first.
    """

    def __init__(
        self, section: IssuerSection, algorithms: Sequence[str], caller: HttpCaller, kube: KubeVersion
    ) -> None:
        self._section, self._algorithms, self._caller, self._kube = section, algorithms, caller, kube
        self._keys: list[JsonObject] = []
        self._start_discovery()

    def close(self) -> None:
        """End a discovery that is still running."""
        self._discovery.cancel()

    async def verify(self, token: str, claims: JsonObject) -> None:
        """Raise `InvalidToken` unless a token is authentic, current and meant for us. ``claims`` is its payload."""
        if self._discovery.done() and not self._discovery.result() and time.monotonic() > self._next_discovery:
            self._start_discovery()
        if not (keys_url := await asyncio.shield(self._discovery)):
            raise InvalidToken("oidc: authenticator not initialized")
        try:
            await self._verify_signature(token, keys_url)
            self._verify_claims(claims)
        except InvalidToken as error:
            raise InvalidToken(f"oidc: verify token: {error}") from error

    def _start_discovery(self) -> None:
        self._next_discovery = time.monotonic() + _RETRY_SECONDS
        self._discovery = asyncio.create_task(self._discover(), name="oidc-discovery")

    async def _discover(self) -> str:
        """Return the URL of the issuer's keys, or an empty string after a failure."""
        section = self._section
        url = section.discovery_url or f"{section.url.removesuffix('/')}/.well-known/openid-configuration"
        try:
            discovery = await self._fetch(url, _Discovery)
        except CallFailed as error:
            problem = str(error)
        else:
            if discovery.issuer == section.url and discovery.jwks_uri:
                return discovery.jwks_uri
            problem = f"{url} has no jwks_uri, or names another issuer: {fmt.quote(discovery.issuer)}"
        logger.warning("cannot verify the tokens of %s: %s", section.url, problem)
        return ""

    async def _fetch[T](self, url: str, model: type[T]) -> T:
        ca_bundle = self._section.certificate_authority.encode()
        response = await self._caller.get(url, ca_bundle, timeout_seconds=_TIMEOUT_SECONDS)
        if response.status != 200:
            raise CallFailed(f"Get {fmt.quote(url)}: status {response.status}")
        try:
            return msgspec.json.decode(response.body, type=model)
        except (ValueError, RecursionError) as error:
            raise CallFailed(f"Get {fmt.quote(url)}: {error}") from error

    async def _verify_signature(self, token: str, keys_url: str) -> None:
        try:
            header = jwt.get_unverified_header(token)
        except (jwt.PyJWTError, RecursionError) as error:
            raise InvalidToken(f"oidc: malformed jwt: {error}") from error
        if (algorithm := header.get("alg")) not in self._algorithms:
            expected, got = _quoted(self._algorithms), fmt.quote(str(algorithm))
            if self._kube.has(Feature.OIDC_LIBRARY_V3):
                raise InvalidToken(f"oidc: malformed jwt: unexpected signature algorithm {got}; expected {expected}")
            raise InvalidToken(f"oidc: id token signed with unsupported algorithm, expected {expected} got {got}")
        if self._is_signed(token, header):
            return
        try:  # The issuer may have added a key.
            self._keys = (await self._fetch(keys_url, _KeySet)).keys
        except CallFailed as error:
            raise InvalidToken(f"failed to verify signature: fetching keys {error}") from error
        if not self._is_signed(token, header):
            raise InvalidToken("failed to verify signature: failed to verify id token signature")

    def _is_signed(self, token: str, header: JsonObject) -> bool:
        for key in self._keys:
            if header.get("kid") in (None, "", key.get("kid")):
                with suppress(jwt.PyJWTError, ValueError, TypeError):  # The key is of another type, or malformed.
                    jwt.PyJWS().decode(token, jwt.PyJWK(key, header["alg"]), [header["alg"]])
                    return True
        return False

    def _verify_claims(self, claims: JsonObject) -> None:
        try:
            registered = msgspec.convert(claims, _Registered, strict=False)  # Go accepts a time in quotes.
        except msgspec.ValidationError as error:
            raise InvalidToken(f"oidc: failed to unmarshal claims: {error}") from error
        accepted = self._section.audiences
        audiences = [registered.aud] if isinstance(registered.aud, str) else registered.aud or []
        if set(accepted).isdisjoint(audiences):
            expected = f"in {_quoted(sorted(accepted))}" if len(accepted) > 1 else fmt.quote(accepted[0])
            raise InvalidToken(f"oidc: expected audience {expected} got {_quoted(audiences)}")
        now = time.time()
        if registered.exp is None or int(registered.exp) < now:
            raise InvalidToken(f"oidc: token is expired (Token Expiry: {_format_time(registered.exp)})")
        leeway = 300 if self._kube.has(Feature.OIDC_LIBRARY_V3) else 60
        if registered.nbf is not None and now + leeway < registered.nbf:
            start = _format_time(registered.nbf)
            raise InvalidToken(f"oidc: current time {_format_time(now)} before the nbf (not before) time: {start}")


def unverified_claims(token: str) -> JsonObject:
    """Return the payload of a JSON Web Token. It is empty for any other token."""
    try:
        _, payload, _ = token.split(".")
        claims = json.decode(jwt.utils.base64url_decode(payload))
    except ValueError, json.JsonError:
        return {}
    return claims if isinstance(claims, dict) else {}


def _quoted(values: Sequence[str]) -> str:
    return f"[{' '.join(map(fmt.quote, values))}]"


def _format_time(seconds: float | None) -> str:
    if seconds is None or not 0 <= seconds < 2**37:
        return "0001-01-01 00:00:00 +0000 UTC"
    return time.strftime("%Y-%m-%d %H:%M:%S +0000 UTC", time.gmtime(seconds))
