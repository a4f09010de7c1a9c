"""Sign-in codes and sessions, which keep bearer tokens out of URLs and browser storage."""

import hashlib
import secrets
import time
from collections import Counter
from typing import Final, NamedTuple

CODE_LIFETIME_SECONDS: Final = 600
MAX_SESSIONS: Final = 256


class _Session(NamedTuple):
    user: str
    token: str


class _Code(NamedTuple):
    token: str
    expiry: float
    is_exposed: bool


class Sessions:
    """Stores the API bearer token behind each web console session ID and single-use sign-in code.

    IDs and codes are hashed before they are looked up, to prevent timing attacks.
    """

    def __init__(self) -> None:
        self._codes: dict[bytes, _Code] = {}
        self._sessions: dict[bytes, _Session] = {}

    def issue_code(self, token: str, *, is_exposed: bool = False) -> str:
        """Create a sign-in code that a browser can exchange once for a session, within `CODE_LIFETIME_SECONDS`.

        The session uses the bearer token ``token``, which is not sent to the browser. A code ``is_exposed`` if other
        users of the machine may get to see it.
        """
        code = secrets.token_urlsafe(18)
        self._codes[_digest(code)] = _Code(token, time.monotonic() + CODE_LIFETIME_SECONDS, is_exposed)
        return code

    def is_exposed(self, credential: str) -> bool:
        """Return whether a credential is an unused sign-in code that other users of the machine may have seen."""
        code = self._codes.get(_digest(credential))
        return code is not None and code.is_exposed

    def redeem_code(self, code: str) -> str | None:
        """Exchange a single-use sign-in code for its bearer token.

        Return None if the code is unknown, used or expired.
        """
        found = self._codes.pop(_digest(code), None)
        return found.token if found and time.monotonic() < found.expiry else None

    def open(self, user: str, token: str) -> str:
        """Start a web console session that uses a user's bearer token, and return the session ID.

        At `MAX_SESSIONS`, the oldest session of the user who has the most is ended to make room. A user who signs in
        repeatedly therefore cannot push everyone else out.
        """
        if len(self._sessions) >= MAX_SESSIONS:
            ((busiest, _),) = Counter(session.user for session in self._sessions.values()).most_common(1)
            del self._sessions[next(key for key, session in self._sessions.items() if session.user == busiest)]
        session_id = secrets.token_urlsafe(32)
        self._sessions[_digest(session_id)] = _Session(user, token)
        return session_id

    def token(self, session_id: str) -> str | None:
        """Return the bearer token of a session, or None if there is no such session."""
        session = self._sessions.get(_digest(session_id))
        return session.token if session else None

    def close(self, session_id: str) -> None:
        """End a session, if it exists."""
        self._sessions.pop(_digest(session_id), None)


def _digest(secret: str) -> bytes:
    return hashlib.sha256(secret.encode(errors="surrogateescape")).digest()
