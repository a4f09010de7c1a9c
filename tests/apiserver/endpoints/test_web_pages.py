"""A web page cannot open a WebSocket to a server that asks for no credentials."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.support.server_process import ServerProcess, server_process
from tests.support.websocket import WebSocketClient

BROWSER = "Mozilla/5.0 (X11; Linux x86_64)"


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[ServerProcess]:
    with server_process(
        tmp_path_factory.mktemp("data"), "--memory", "--http", "--authorization-mode=AlwaysAllow"
    ) as server:
        yield server


@pytest.mark.parametrize(
    ("origin", "user_agent", "has_token", "status"),
    [
        ("https://evil.example", None, False, 403),
        ("null", BROWSER, False, 403),
        ("http://server:1234", BROWSER, False, 403),
        ("http://server:6443", BROWSER, False, 403),  # DNS rebinding
        ("http://server:6443", None, False, 101),
        ("https://dashboard.example", BROWSER, True, 101),
    ],
)
def test_a_web_page_needs_credentials(
    server: ServerProcess, origin: str, user_agent: str | None, has_token: bool, status: int
) -> None:
    headers = {"Host": "server:6443", "Origin": origin, "User-Agent": user_agent}
    with WebSocketClient(
        f"{server.url}/api/v1/secrets?watch=1", server.token if has_token else None, headers
    ) as client:
        assert client.status == status
