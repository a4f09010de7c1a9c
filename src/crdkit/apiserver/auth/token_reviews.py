"""The interface of the authenticators of bearer tokens, with its result and its errors."""

from collections.abc import Sequence
from typing import NamedTuple, Protocol

from crdkit.apiserver.auth.user import User


class InvalidToken(Exception):
    """Raised for a bearer token that an authenticator does not accept.

    The message gives the reason, such as expiry. It is empty if the authenticator does not recognize the token at all.
    """


class ExpiredToken(InvalidToken):
    """Raised for an authentic ServiceAccount token of the user ``subject`` whose lifetime is over."""

    def __init__(self, subject: str) -> None:
        super().__init__("service account token has expired")
        self.subject = subject


class Authenticated(NamedTuple):
    """The result of verifying a token: its user, and the requested audiences that it is valid for."""

    user: User
    audiences: Sequence[str]


class TokenAuthenticator(Protocol):
    """Authenticates one sort of bearer token."""

    async def review(self, token: str, audiences: Sequence[str]) -> Authenticated:
        """Return the user of a token, and which of ``audiences`` it is valid for. Raises `InvalidToken`."""


def common_audiences(offered: Sequence[str], requested: Sequence[str]) -> list[str]:
    """Return the ``offered`` audiences that are requested. Raises `InvalidToken` if there are none."""
    if common := [audience for audience in offered if audience in requested]:
        return common
    raise InvalidToken
