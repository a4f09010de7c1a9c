"""Sign-in codes expire, and sessions are bounded."""

from crdkit.console import sessions


def test_code_expires(monkeypatch) -> None:
    monkeypatch.setattr(sessions, "CODE_LIFETIME_SECONDS", 0)
    store = sessions.Sessions()
    assert store.redeem_code(store.issue_code("token")) is None


def test_too_many_sessions_end_only_the_oldest_of_that_user() -> None:
    store = sessions.Sessions()
    admin = store.open("admin", "admin-token")
    first, second, *_ = [store.open("viewer", "token") for _ in range(sessions.MAX_SESSIONS)]
    assert (store.token(admin), store.token(first), store.token(second)) == ("admin-token", None, "token")
