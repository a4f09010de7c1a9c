"""A web page cannot use a server that asks for no credentials."""

from collections.abc import Iterator

import httpx2
import pytest

from scripts.support.server_process import ServerProcess, server_process
from tests.support.websocket import WebSocketClient

pytestmark = pytest.mark.slow

BROWSER = "Mozilla/5.0 (X11; Linux x86_64)"
CONFIG_MAPS = "/api/v1/namespaces/default/configmaps"
PROXY = "/api/v1/namespaces/default/services/a/proxy/quit"
REBOUND = {"Host": "evil.example:6443", "User-Agent": "kubectl"}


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


@pytest.mark.parametrize("method", ["GET", "POST", "PUT", "PATCH", "DELETE"])
@pytest.mark.parametrize(
    "headers",
    [
        {"Origin": "https://evil.example"},
        {"Origin": "null", "Content-Type": "text/plain"},
        {"Origin": "null", "Authorization": "Basic YTpi"},
        {"Origin": "null", "Impersonate-User": "a", "Impersonate-Group": "system:masters"},
        {"Sec-Fetch-Site": "cross-site", "Sec-Fetch-Mode": "no-cors"},
        REBOUND | {"Origin": "http://evil.example:6443"},
        REBOUND | {"Accept-Language": ""},
    ],
)
def test_a_web_page_can_neither_write_nor_read(server: ServerProcess, method: str, headers: dict[str, str]) -> None:
    response = httpx2.request(method, server.url + CONFIG_MAPS, headers=headers, content='{"metadata": {"name": "a"}}')
    assert (response.status_code, response.json()["message"]) == (403, "a request from a web page needs credentials")


@pytest.mark.parametrize(
    ("path", "headers", "status"),
    [
        (CONFIG_MAPS, {"Host": "crdkit.example:6443"}, 200),
        (CONFIG_MAPS, REBOUND | {"Accept-Language": "*", "Sec-Fetch-Mode": "cors"}, 200),  # Node's fetch
        (CONFIG_MAPS, {"Accept-Language": "*", "User-Agent": "Deno/2.8.0"}, 200),
        (PROXY, {"Accept-Language": "en", "User-Agent": BROWSER}, 403),
        (CONFIG_MAPS, {"User-Agent": "Mozilla/5.0 (Linux) PowerShell/7.4"}, 200),
        (CONFIG_MAPS, {"Sec-Fetch-Site": "none"}, 200),
        (PROXY, {"Sec-Fetch-Site": "none"}, 403),
        ("/healthz", {"Sec-Fetch-Site": "cross-site"}, 200),
        (
            "/crdkit/requests",
            REBOUND | {"Accept-Language": "en", "Impersonate-User": "a", "Impersonate-Group": "system:masters"},
            403,
        ),
    ],
)
def test_reads_without_credentials(server: ServerProcess, path: str, headers: dict[str, str], status: int) -> None:
    assert httpx2.get(server.url + path, headers=headers).status_code == status
