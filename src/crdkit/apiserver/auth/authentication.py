"""Authenticates bearer tokens, and reads the static ones of ``--token-auth-file``."""

from __future__ import annotations

import base64
import csv
import os
import re
from collections.abc import Container, Iterable, Mapping, Sequence
from hashlib import blake2b
from pathlib import Path
from typing import TYPE_CHECKING, Final

from crdkit.apimachinery.meta.status import unauthorized
from crdkit.apiserver.auth.service_accounts.tokens import ServiceAccountTokens
from crdkit.apiserver.auth.token_reviews import Authenticated, InvalidToken, TokenAuthenticator
from crdkit.apiserver.auth.user import ANONYMOUS, AUTHENTICATED, User

if TYPE_CHECKING:
    from crdkit.apiserver.auth.request_header import RequestHeaderAuthenticator

TOKEN_SUBPROTOCOL: Final = "base64url.bearer.authorization.k8s.io."  # noqa: S105
"""The prefix of a WebSocket subprotocol that carries a bearer token, since a browser cannot set the header."""
_UNPADDED_BASE64_URL: Final = re.compile(r"[A-Za-z0-9_-]*+")


class TokenFileError(ValueError):
    """A token file is unreadable or malformed."""


class Authenticator:
    """Authenticates bearer tokens: the static ones in ``tokens``, ServiceAccount tokens, and then ``further`` ones.

    ``audiences`` identify this API server, as in ``--api-audiences``. Static tokens are looked up by a hash with a
    random key, to prevent timing attacks. ``open_paths`` are those that need no credentials, and None stands for all.
    """

    def __init__(
        self,
        tokens: Mapping[str, User],
        service_accounts: ServiceAccountTokens | None = None,
        audiences: Sequence[str] = (),
        further: TokenAuthenticator | None = None,
        open_paths: Container[str] | None = None,
    ) -> None:
        self._further, self.open_paths = further, open_paths
        self.front_proxy: RequestHeaderAuthenticator | None = None
        """Finds the users of client certificates, if a proxy may have one."""
        self.admin_certificate: bytes | None = None
        """The client certificate in the server's own kubeconfig, in DER."""
        self.certificate_tokens: dict[bytes, str] = {}
        """The token that each of some client certificates, in DER, stands for in a request without one."""
        self.service_accounts, self.audiences = service_accounts, audiences
        self._key = os.urandom(32)
        self._users = {self._digest(token): user.with_group(AUTHENTICATED) for token, user in tokens.items()}

    async def authenticate(self, authorization: str, warnings: list[str]) -> User:
        """Return the user for an Authorization header, or the anonymous user if it has no bearer token.

        A warning for the client is appended to ``warnings`` if the header is ignored because of an extra space.
        Raises `StatusError` (401) for an invalid token.
        """
        words = authorization.strip().split(" ", 2)
        if len(words) < 2 or words[0].lower() != "bearer":
            return ANONYMOUS
        if not (token := words[1]):
            warnings.append(
                "the provided Authorization header contains extra space before the bearer token, and is ignored"
            )
            return ANONYMOUS
        return await self.authenticate_token(token)

    async def authenticate_token(self, token: str) -> User:
        """Return the user of a bearer token. Raises `StatusError` (401) if the token is invalid."""
        try:
            return self._users.get(self._digest(token)) or (await self._review_dynamic(token, self.audiences)).user
        except InvalidToken as error:
            raise unauthorized() from error

    async def review(self, token: str, audiences: Sequence[str] = ()) -> Authenticated:
        """Return the user of a bearer token, and which of ``audiences`` the token is valid for.

        ``audiences`` defaults to the API server's own. Raises `InvalidToken` if the token is invalid or matches
        none.
        """
        if user := self._users.get(self._digest(token)):
            matching = [audience for audience in self.audiences if not audiences or audience in audiences]
            if matching or not audiences:
                return Authenticated(user, matching)
        return await self._review_dynamic(token, audiences or self.audiences)

    async def _review_dynamic(self, token: str, audiences: Sequence[str]) -> Authenticated:
        first = InvalidToken()
        try:
            if self.service_accounts:
                return self.service_accounts.authenticate(token, audiences, self.audiences)
        except InvalidToken as error:
            first = error
        try:
            if self._further:
                return await self._further.review(token, audiences)
        except InvalidToken as error:
            if str(error):
                raise InvalidToken(", ".join(filter(None, (str(first), str(error))))) from error
        raise first

    def _digest(self, token: str) -> bytes:
        return blake2b(self._key + token.encode("utf-8", "surrogateescape")).digest()


def split_token_subprotocol(subprotocols: Sequence[str]) -> tuple[str, list[str]]:
    """Return the bearer token among a WebSocket's subprotocols, or an empty string, and the other subprotocols.

    Raises `StatusError` (401) for a malformed token, for several, and for one without another subprotocol.
    """
    others = [name for name in subprotocols if not name.startswith(TOKEN_SUBPROTOCOL)]
    encoded = [name.removeprefix(TOKEN_SUBPROTOCOL) for name in subprotocols if name.startswith(TOKEN_SUBPROTOCOL)]
    if encoded in ([], [""]):
        return "", others
    if len(encoded) > 1 or not others or not _UNPADDED_BASE64_URL.fullmatch(encoded[0]):
        raise unauthorized()
    try:
        return base64.urlsafe_b64decode(encoded[0] + "==").decode(), others
    except ValueError as error:
        raise unauthorized() from error


def read_token_file(path: Path) -> dict[str, User]:
    """Read users by token from a CSV file of ``token,user,uid,"group,group"`` rows. Raises `TokenFileError`."""
    try:
        with path.open(newline="", encoding="utf-8") as lines:
            return _parse_tokens(lines, str(path))
    except (OSError, UnicodeDecodeError, csv.Error) as error:
        msg = f"token file '{path}' cannot be read: {error}"
        raise TokenFileError(msg) from error


def _parse_tokens(lines: Iterable[str], path: str) -> dict[str, User]:
    """Parse the CSV lines of a static token file into users by token. If a token is repeated, its last row wins.

    ``path`` is used only in the message of the `TokenFileError` for a row with too few columns.
    """
    users: dict[str, User] = {}
    for record in csv.reader(lines):
        if not record:
            continue
        if len(record) < 3:
            msg = f"token file '{path}' must have at least 3 columns (token, user name, user uid), found {len(record)}"
            raise TokenFileError(msg)
        token, name, uid, *groups = record
        if token:
            users[token] = User(name, tuple(groups[0].split(",")) if groups else (), uid)
    return users
