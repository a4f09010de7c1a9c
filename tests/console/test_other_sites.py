"""A page in a real browser cannot use a server that needs no credentials, whether or not it has the server's origin."""

import httpx2
import pytest

from scripts.support.server_process import server_process
from tests.support.console.ui_process import CHROMIUM

pytestmark = pytest.mark.slow
CONFIG_MAPS = "/api/v1/namespaces/default/configmaps"
ATTACKS = """async (url) => {
    const body = new Blob(['{"metadata": {"name": "a"}}']);
    const headers = {"Accept-Language": "", "Sec-Fetch-Mode": "cors", "User-Agent": "kubectl", "Origin": ""};
    await fetch(url, {method: "POST", mode: "no-cors", body, referrerPolicy: "no-referrer"});
    const path = new URL(url).pathname;
    const requests = [{method: "POST", body}, {method: "DELETE"}, {method: "GET"}];
    return Promise.all(requests.map(async (request) => (await fetch(path, {...request, headers})).status));
}"""


@pytest.mark.parametrize("host", ["rebound.example", "localhost"])
def test_a_page_can_neither_write_nor_read(browser, tmp_path, host):
    flags = ["--host-resolver-rules=MAP rebound.example 127.0.0.1", "--no-proxy-server"]
    with (
        server_process(tmp_path, "--memory", "--http", "--authorization-mode=AlwaysAllow") as server,
        browser.browser_type.launch(executable_path=CHROMIUM, args=flags) as rebound_browser,
    ):
        page = rebound_browser.new_page()
        page.goto(f"{server.url.replace('127.0.0.1', host)}/healthz")
        assert page.evaluate(ATTACKS, server.url + CONFIG_MAPS) == [403, 403, 403]
        assert httpx2.get(f"{server.url}{CONFIG_MAPS}/a").status_code == 404
