"""Sign-in codes expire, and sessions are bounded."""

from crdkit.console import sessions


def test_code_expires(monkeypatch) -> None:
    monkeypatch.setattr(sessions, "CODE_LIFETIME_SECONDS", 0)
    store = sessions.Sessions()
    assert store.redeem_code(store.issue_code("token")) is None


def test_oldest_session_ends_when_there_are_too_many() -> None:
    store = sessions.Sessions()
    first, second, *_ = [store.open("token") for _ in range(sessions.MAX_SESSIONS + 1)]
    assert (store.token(first), store.token(second)) == (None, "token")
