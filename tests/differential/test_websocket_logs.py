"""A pod's log over WebSocket, from crdkit's simulation and from kube-apiserver in front of a stand-in kubelet."""

import base64
import json
import threading
from collections.abc import Iterator
from contextlib import closing, contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import pytest

from crdkit.apiserver.http.tls import GeneratedCertificate
from scripts.differential.servers import Server
from scripts.support.client import Client
from scripts.support.waiting import wait_until
from tests.support.websocket import PROTOCOL, Frame, Opcode, WebSocketClient

pytestmark = pytest.mark.slow

CRDKIT_OPTIONS = ("--simulate", "--disable-admission-plugins=ServiceAccount")
NODE = "crdkit"
PODS = "/api/v1/namespaces/default/pods"
LOG = b"one\ntwo\n"
BINARY = "binary.k8s.io"
BASE64 = "base64.binary.k8s.io"


class LogHandler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response(200)
        self.end_headers()
        self.wfile.write(LOG)


@contextmanager
def stand_in_kubelet(directory: Path) -> Iterator[int]:
    """Serve the log over HTTPS, and yield the port."""
    context = GeneratedCertificate(directory / "tls", "127.0.0.1").load()
    with ThreadingHTTPServer(("127.0.0.1", 0), LogHandler) as kubelet:
        kubelet.socket = context.wrap_socket(kubelet.socket, server_side=True)
        threading.Thread(target=kubelet.serve_forever, args=[0.01], daemon=True).start()
        yield kubelet.server_port
        kubelet.shutdown()


def post(client: Client, path: str, body: Any) -> int:
    return client.request("POST", path, json.dumps(body).encode(), {"Content-Type": "application/json"}).status


@pytest.fixture(scope="module")
def log_url(server: Server, tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    """Provide the URL of a running pod's log."""
    with stand_in_kubelet(tmp_path_factory.mktemp("kubelet")) as port, closing(server.connect()) as client:
        is_simulated = post(client, "/crdkit/pods/logs", {"text": LOG.decode()}) != 404
        if not is_simulated:
            addresses = [{"type": "InternalIP", "address": "127.0.0.1"}]
            status = {"addresses": addresses, "daemonEndpoints": {"kubeletEndpoint": {"Port": port}}}
            assert post(client, "/api/v1/nodes", {"metadata": {"name": NODE}, "status": status}) == 201
        spec = {"nodeName": NODE, "containers": [{"name": "app", "image": "app"}]}
        assert post(client, PODS, {"metadata": {"name": "web"}, "spec": spec}) == 201
        wait_until(lambda: client.request("GET", f"{PODS}/web/log").status == 200)
        yield f"{server.url}{PODS}/web/log"


@pytest.mark.parametrize("protocol", [None, BINARY])
def test_log_follows_an_empty_message(log_url: str, protocol: str | None) -> None:
    with WebSocketClient(log_url, "admintoken", {PROTOCOL: protocol, "Origin": None}) as client:
        assert (client.status, client.protocol) == (101, protocol)
        assert client.receive_until_close() == [Frame(Opcode.BINARY), Frame(Opcode.BINARY, LOG)]


@pytest.mark.parametrize("offered", [BASE64, f"unknown, {BASE64}, {BINARY}"])
def test_base64_log_is_sent_as_text(log_url: str, offered: str) -> None:
    with WebSocketClient(log_url, "admintoken", {PROTOCOL: offered}) as client:
        assert (client.status, client.protocol) == (101, BASE64)
        assert client.receive_until_close() == [Frame(Opcode.TEXT), Frame(Opcode.TEXT, base64.b64encode(LOG))]


def test_unknown_subprotocol_is_rejected(log_url: str) -> None:
    with WebSocketClient(log_url, "admintoken", {PROTOCOL: "v4.channel.k8s.io"}) as client:
        assert client.status == 403


def test_upgrade_to_spdy_is_ignored(log_url: str) -> None:
    with WebSocketClient(log_url, "admintoken", {"Upgrade": "SPDY/3.1"}) as client:
        assert (client.status, client.headers["content-type"]) == (200, "text/plain")
