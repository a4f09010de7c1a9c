"""Tries several authenticators of tokens in turn."""

import logging
from collections.abc import Sequence
from dataclasses import replace
from typing import Final

from crdkit.apiserver.auth.expiring_cache import ExpiringCache
from crdkit.apiserver.auth.token_reviews import Authenticated, InvalidToken, TokenAuthenticator
from crdkit.apiserver.auth.user import ANONYMOUS, AUTHENTICATED, UNAUTHENTICATED, User

logger = logging.getLogger(__name__)

_SUCCESS_SECONDS: Final = 10
"""How long kube-apiserver accepts a token without examining it again. No flag changes that."""


class TokenChain:
    """Accepts a token if one of the ``authenticators`` does."""

    def __init__(self, authenticators: Sequence[TokenAuthenticator], cache: ExpiringCache) -> None:
        self._authenticators, self._cache = authenticators, cache

    async def review(self, token: str, audiences: Sequence[str]) -> Authenticated:
        """Return the first authenticator's result that accepts a token. Raises `InvalidToken` with all reasons."""
        question = ascii((token, *audiences)).encode()
        result: Authenticated | None = self._cache.get(self, question)
        if result:
            return result
        reasons = []
        for authenticator in self._authenticators:
            try:
                user, valid_for = await authenticator.review(token, audiences)
            except InvalidToken as error:
                reasons.append(str(error))
            else:
                result = Authenticated(_with_authenticated_group(user), valid_for)
                self._cache.put(self, question, result, _SUCCESS_SECONDS)
                return result
        if reason := ", ".join(filter(None, reasons)):  # The client gets only a 401.
            logger.warning("rejected a token: %s", reason)
        raise InvalidToken(reason)


def _with_authenticated_group(user: User) -> User:
    if user.name == ANONYMOUS.name or {AUTHENTICATED, UNAUTHENTICATED}.intersection(user.groups):
        return user
    return replace(user, groups=(*user.groups, AUTHENTICATED))
