"""Authenticates tokens with a webhook, as ``--authentication-token-webhook-config-file`` asks."""

from collections.abc import Sequence

import msgspec

from crdkit.apimachinery.gocompat import json
from crdkit.apiserver.auth.expiring_cache import ExpiringCache
from crdkit.apiserver.auth.review_webhook import ReviewWebhook
from crdkit.apiserver.auth.token_reviews import Authenticated, InvalidToken, common_audiences
from crdkit.apiserver.auth.user import User
from crdkit.apiserver.webhooks.caller import CallFailed


class _UserInfo(msgspec.Struct, frozen=True):
    username: str = ""
    uid: str = ""
    groups: tuple[str, ...] = ()
    extra: dict[str, tuple[str, ...]] = {}


class _Status(msgspec.Struct, frozen=True):
    authenticated: bool = False
    user: _UserInfo = _UserInfo()
    audiences: tuple[str, ...] = ()
    error: str = ""


class TokenWebhook:
    """Sends a TokenReview for each token, and reuses a response without an error for ``cache_seconds``.

    A response that names no audience is valid for the server's own ``audiences``.
    """

    def __init__(
        self, webhook: ReviewWebhook, audiences: Sequence[str], cache: ExpiringCache, cache_seconds: float
    ) -> None:
        self._webhook, self._audiences, self._cache, self._cache_seconds = webhook, audiences, cache, cache_seconds

    async def review(self, token: str, audiences: Sequence[str]) -> Authenticated:
        """Return the user that the webhook names for a token. Raises `InvalidToken`."""
        status = await self._status(token.encode(errors="replace").decode(), audiences)
        valid_for = common_audiences(audiences, status.audiences or self._audiences)
        if not status.authenticated:
            raise InvalidToken(status.error)
        user = status.user
        return Authenticated(User(user.username, user.groups, user.uid, user.extra), valid_for)

    async def _status(self, token: str, audiences: Sequence[str]) -> _Status:
        spec = {"token": token, "audiences": list(audiences)}
        question = json.encode(spec)
        status: _Status | None = self._cache.get(self, question)
        if status is None:
            try:
                status = await self._webhook.send({"spec": spec, "status": {"user": {}}}, _Status)
            except CallFailed as error:
                raise InvalidToken(str(error)) from error
            if status.authenticated or not status.error:
                self._cache.put(self, question, status, self._cache_seconds)
        return status
