"""Issues and validates ServiceAccount tokens: bound ones (KEP-1205), and the legacy ones that Secrets hold."""

import time
from base64 import b64encode
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from typing import Final

from crdkit.apimachinery.gocompat import fmt, json
from crdkit.apimachinery.meta.time import format_seconds
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.uids import new_uid
from crdkit.apimachinery.scheme.kinds import SECRET, SERVICE_ACCOUNT, BuiltinKind, find_kind
from crdkit.apiserver.auth.service_accounts.key_source import KeySource
from crdkit.apiserver.auth.token_reviews import Authenticated, ExpiredToken, InvalidToken
from crdkit.apiserver.auth.user import AUTHENTICATED, User, service_account_user
from crdkit.apiserver.storage.cache import Cache

BINDABLE_KINDS: Final = {kind: find_kind("v1", kind) for kind in ("Secret", "Pod", "Node")}
LEEWAY_SECONDS: Final = 60
"""How long a token outlives its expiry time, or the deletionTimestamp of an object that it depends on."""
_EXTENDED_SECONDS: Final = 365 * 24 * 3600
_PRIVATE_CLAIM: Final = "kubernetes.io"
_EXTRA_PREFIX: Final = "authentication.kubernetes.io/"
_LEGACY_ISSUER: Final = "kubernetes/serviceaccount"
_LEGACY_PREFIX: Final = "kubernetes.io/serviceaccount/"


class ServiceAccountTokens:
    """Issues and validates ServiceAccount tokens.

    New tokens have the first of ``issuers`` as their ``iss`` claim. Tokens from any of them are accepted. Without
    ``looks_up_legacy``, a legacy token stays valid after its Secret or ServiceAccount is gone.
    """

    def __init__(
        self,
        cache: Cache,
        keys: KeySource,
        issuers: Sequence[str],
        clock: Callable[[], float] = time.time,
        *,
        looks_up_legacy: bool = True,
    ) -> None:
        self.keys, self.issuers = keys, issuers
        self._cache, self._clock, self._looks_up_legacy = cache, clock, looks_up_legacy

    async def issue(
        self,
        account: JsonObject,
        bound: Mapping[str, JsonObject],
        audiences: Sequence[str],
        seconds: int,
        *,
        extended: bool = False,
    ) -> JsonObject:
        """Issue a ServiceAccount token that expires after ``seconds``, and return it as a TokenRequest's status.

        ``account`` is the ServiceAccount's metadata. ``bound`` ties the token to other objects: with ``{"Pod":
        pod_metadata}``, it is valid only while that Pod exists. An ``extended`` token is accepted for a year.
        """
        now = int(self._clock())
        start = min(now, int(time.time()))  # Other verifiers have the real time, as has this one after a reset.
        references = {
            kind.lower(): {field: metadata[field] for field in ("name", "uid") if field in metadata}
            for kind, metadata in {SERVICE_ACCOUNT.kind: account, **bound}.items()
        }
        warning = {"warnafter": now + seconds} if extended else {}
        claims = {
            "aud": list(audiences),
            "exp": now + (_EXTENDED_SECONDS if extended else seconds),
            "iat": start,
            "iss": self.issuers[0],
            "jti": new_uid(),
            _PRIVATE_CLAIM: {"namespace": account["namespace"], **references, **warning},
            "nbf": start,
            "sub": service_account_user(account["namespace"], account["name"]).name,
        }
        keys = await self.keys.with_signing_key()
        return {"token": keys.sign(claims), "expirationTimestamp": format_seconds(now + seconds)}

    async def issue_legacy(self, account: JsonObject, secret: str) -> str:
        """Issue a token that is valid for as long as the Secret named ``secret`` holds it.

        ``account`` is the ServiceAccount's metadata.
        """
        fields = {
            "namespace": account["namespace"],
            "secret.name": secret,
            "service-account.name": account["name"],
            "service-account.uid": account["uid"],
        }
        claims = {_LEGACY_PREFIX + name: value for name, value in fields.items()}
        subject = service_account_user(account["namespace"], account["name"]).name
        return (await self.keys.with_signing_key()).sign({"iss": _LEGACY_ISSUER, **claims, "sub": subject})

    def authenticate(self, token: str, audiences: Sequence[str], api_audiences: Sequence[str] = ()) -> Authenticated:
        """Return the user of a ServiceAccount token, and which of ``audiences`` the token is valid for.

        A legacy token names no audience, and is valid for the server's own ``api_audiences``. Raises `InvalidToken`
        if the token is not authentic, has expired, matches no audience or is bound to an object that no longer exists.
        """
        claims = self.keys.current().verify(token) if token.count(".") == 2 else None
        if claims is None or claims.get("iss") not in (*self.issuers, _LEGACY_ISSUER):
            raise InvalidToken
        try:
            if claims["iss"] == _LEGACY_ISSUER:
                matching = _matching_audiences(list(api_audiences), audiences)
                return Authenticated(self._legacy_user(token, claims), matching)
            matching = _matching_audiences(claims["aud"], audiences)
            self._check_lifetime(claims)
            self._check_objects(claims[_PRIVATE_CLAIM])
            return Authenticated(_user(claims), matching)
        except (KeyError, TypeError) as error:  # Another program can sign tokens with a key from a file.
            raise InvalidToken("service account token claims could not be validated") from error

    def find(self, kind: BuiltinKind, namespace: str, name: str) -> JsonObject | None:
        """Return a stored ServiceAccount, Pod, Secret or Node, or None if it does not exist."""
        entry = self._cache.get(f"{kind.prefix}{namespace}/{name}" if kind.namespaced else kind.prefix + name)
        return json.decode(entry.value) if entry else None

    def _legacy_user(self, token: str, claims: JsonObject) -> User:
        """Return the user of a legacy token. Raises `InvalidToken` unless its Secret and ServiceAccount still exist."""
        namespace, name = claims[f"{_LEGACY_PREFIX}namespace"], claims[f"{_LEGACY_PREFIX}service-account.name"]
        claimed = claims[f"{_LEGACY_PREFIX}service-account.uid"]
        user = replace(service_account_user(namespace, name).with_group(AUTHENTICATED), uid=claimed)
        if not self._looks_up_legacy:
            return user
        secret = self.find(SECRET, namespace, claims[f"{_LEGACY_PREFIX}secret.name"])
        if secret is None or secret["metadata"].get("deletionTimestamp"):
            raise InvalidToken("Token has been invalidated")
        if secret.get("data", {}).get("token") != b64encode(token.encode()).decode():
            raise InvalidToken("Token does not match server's copy")
        if (account := self.find(SERVICE_ACCOUNT, namespace, name)) is None:
            raise InvalidToken(f"serviceaccounts {fmt.quote(name)} not found")
        if account["metadata"].get("deletionTimestamp"):
            raise InvalidToken(f"ServiceAccount {namespace}/{name} has been deleted")
        if (uid := account["metadata"]["uid"]) != claimed:
            raise InvalidToken(f"ServiceAccount UID ({uid}) does not match claim ({claimed})")
        return user

    def _check_lifetime(self, claims: JsonObject) -> None:
        if self._clock() > claims["exp"] + LEEWAY_SECONDS:
            raise ExpiredToken(_user(claims).name)
        if self._clock() < claims["nbf"] - LEEWAY_SECONDS:
            raise InvalidToken("service account token is not valid yet")

    def _check_objects(self, references: JsonObject) -> None:
        """Raise `InvalidToken` if a token's ServiceAccount, or the object it is bound to, was deleted or recreated.

        ``references`` is the token's ``kubernetes.io`` claim, which names those objects. For a token bound to a Pod,
        the claim may also name the Pod's Node, but deleting that Node does not invalidate the token.
        """
        bound = [kind for kind in BINDABLE_KINDS.values() if kind.singular in references]
        for kind in (SERVICE_ACCOUNT, *bound[:1]):
            reference, is_account = references[kind.singular], kind is SERVICE_ACCOUNT
            obj = self.find(kind, references["namespace"], reference["name"])
            if obj is None and is_account:
                raise InvalidToken(f"serviceaccounts {fmt.quote(reference['name'])} not found")
            if obj is None or self._is_deleted(obj["metadata"]):
                raise InvalidToken("service account token has been invalidated")
            if (uid := obj["metadata"]["uid"]) != reference["uid"]:
                subject = "service account" if is_account else kind.singular
                claim = "claim" if is_account else f"service account {subject} ref claim"
                raise InvalidToken(f"{subject} UID ({uid}) does not match {claim} ({reference['uid']})")

    def _is_deleted(self, metadata: JsonObject) -> bool:
        deleted_at: str | None = metadata.get("deletionTimestamp")
        return deleted_at is not None and deleted_at < format_seconds(self._clock() - LEEWAY_SECONDS)


def _matching_audiences(claim: str | list[str], requested: Sequence[str]) -> list[str]:
    own = [claim] if isinstance(claim, str) else claim
    wanted = set(requested)
    if matching := [audience for audience in own if audience in wanted]:
        return matching
    actual, expected = (" ".join(map(fmt.quote, audiences)) for audiences in (own, requested))
    raise InvalidToken(f"token audiences [{actual}] is invalid for the target audiences [{expected}]")


def _user(claims: JsonObject) -> User:
    references = claims[_PRIVATE_CLAIM]
    extra = {
        f"{_EXTRA_PREFIX}{kind}-{field}": (references[kind][field],)
        for kind in ("node", "pod")
        for field in ("name", "uid")
        if field in references.get(kind, ())
    }
    if "jti" in claims:
        extra[f"{_EXTRA_PREFIX}credential-id"] = (f"JTI={claims['jti']}",)
    account = references[SERVICE_ACCOUNT.singular]
    user = service_account_user(references["namespace"], account["name"]).with_group(AUTHENTICATED)
    return replace(user, uid=account["uid"], extra=extra)
