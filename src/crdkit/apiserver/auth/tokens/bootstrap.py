"""Authenticates bootstrap tokens. See https://kubernetes.io/docs/reference/access-authn-authz/bootstrap-tokens/."""

import re
from base64 import b64decode
from collections.abc import Callable, Sequence
from hmac import compare_digest
from typing import Final

from crdkit.apimachinery.gocompat import json, rfc3339
from crdkit.apimachinery.meta.time import format_seconds
from crdkit.apimachinery.scheme.kinds import SECRET
from crdkit.apiserver.auth.token_reviews import Authenticated, InvalidToken, common_audiences
from crdkit.apiserver.auth.user import User
from crdkit.apiserver.storage.cache import Cache

_TOKEN: Final = re.compile(r"([a-z0-9]{6})\.([a-z0-9]{16})")
_GROUP: Final = "system:bootstrappers"
_EXTRA_GROUP: Final = re.compile(rf"{_GROUP}:[a-z0-9:-]{{0,255}}[a-z0-9]")


class BootstrapTokens:
    """Accepts the tokens that Secrets in kube-system define. They are valid for the server's own ``audiences``."""

    def __init__(self, cache: Cache, audiences: Sequence[str], clock: Callable[[], float]) -> None:
        self._cache, self._audiences, self._clock = cache, audiences, clock

    async def review(self, token: str, audiences: Sequence[str]) -> Authenticated:
        """Return the user ``system:bootstrap:ID`` of a token. Raises `InvalidToken`, without a reason."""
        if not (match := _TOKEN.fullmatch(token)):
            raise InvalidToken
        token_id, secret = match.groups()
        data = self._secret_data(token_id)
        extra_groups = data["auth-extra-groups"].split(",") if data.get("auth-extra-groups") else []
        is_valid = (
            compare_digest(data.get("token-secret", "").encode(), secret.encode())
            and data.get("token-id") == token_id
            and data.get("usage-bootstrap-authentication") == "true"
            and not self._has_expired(data.get("expiration", ""))
            and all(map(_EXTRA_GROUP.fullmatch, extra_groups))
        )
        if not is_valid:
            raise InvalidToken
        user = User(f"system:bootstrap:{token_id}", tuple(sorted({_GROUP, *extra_groups})))
        return Authenticated(user, common_audiences(self._audiences, audiences))

    def _secret_data(self, token_id: str) -> dict[str, str]:
        """Return the values in a token's Secret, or none if that is missing, being deleted or of another type."""
        entry = self._cache.get(f"{SECRET.prefix}kube-system/bootstrap-token-{token_id}")
        secret = json.decode(entry.value) if entry else {}
        if secret.get("type") != "bootstrap.kubernetes.io/token" or secret["metadata"].get("deletionTimestamp"):
            return {}
        return {key: b64decode(value or "").decode(errors="replace") for key, value in secret.get("data", {}).items()}

    def _has_expired(self, expiration: str) -> bool:
        try:
            return bool(expiration) and rfc3339.canonical(expiration) <= format_seconds(self._clock())
        except rfc3339.TimeError:
            return True
