"""The proxy subresource of pods and Services. The expected responses are those of kube-apiserver 1.34."""

import json
import ssl
import threading
from collections.abc import Iterator
from contextlib import closing
from http.client import HTTPResponse, IncompleteRead
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

import pytest

from crdkit.testing import Server
from scripts.support.certificate_authority import CertificateAuthority
from scripts.support.client import connect
from tests.support.apiserver.extension_server import echo_in_upper_case, extension_server
from tests.support.apiserver.webhook_servers import http_response
from tests.support.simulation.programs import pod, service, workload
from tests.support.websocket import WebSocketClient

pytestmark = pytest.mark.slow

PREFIX = "/api/v1/namespaces/default"


class Echo(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        content = json.dumps([self.command, self.path, body, dict(self.headers)]).encode()
        self.send_response(302 if self.path == "/moved" else 200)
        self.send_header("Location", "/new?a=1")
        self.send_header("Content-Length", str(len(content) + self.path.count("short")))
        self.end_headers()
        self.wfile.write(content)

    do_HEAD = do_POST = do_DELETE = do_GET  # noqa: N815

    def log_message(self, *_: object) -> None:
        pass


@pytest.fixture(scope="module")
def server() -> Iterator[Server]:
    container = {"name": "main", "image": "web", "ports": [{"containerPort": 8080}]}
    with HTTPServer(("127.0.0.1", 0), Echo) as backend, Server(simulate=True) as server:
        threading.Thread(target=backend.serve_forever, args=(0.01,), daemon=True).start()
        server.simulation.forward(8080, backend.server_port)
        server.simulation.forward(8081, 1)
        server.simulation.behave("pending", pod="pending")
        server.apply([service("web"), service("empty"), workload("web", container, "StatefulSet")])
        server.apply(pod(container, "pending"))
        server.simulation.advance(0)
        yield server
        backend.shutdown()


def send(server: Server, method: str, path: str, body: str | None = None, **headers: str) -> tuple[HTTPResponse, bytes]:
    context = ssl.create_default_context(cafile=server.certificate_authority)
    with closing(connect(server.url, context)) as connection:
        connection.request(method, f"{PREFIX}/{path}", body, {"Authorization": f"Bearer {server.token}"} | headers)
        response = connection.getresponse()
        return response, response.read()


@pytest.mark.parametrize("name", ["pods/web-0", "pods/http:web-0:8080", "services/web:80", "services/web:http"])
@pytest.mark.parametrize("method", ["POST", "DELETE"])
def test_request_reaches_the_pod(server: Server, name: str, method: str) -> None:
    _, content = send(server, method, f"{name}/proxy/a%20b/?z&a=%2F;x", "body")
    assert json.loads(content)[:3] == [method, "/a%20b/?z&a=%2F;x", "body"]


def test_head(server: Server) -> None:
    response, content = send(server, "HEAD", "pods/web-0/proxy/moved")
    assert (response.status, content) == (302, b"")


def test_pod_gets_no_credentials(server: Server) -> None:
    headers = {"Impersonate-User": "admin", "Impersonate-Group": "system:masters", "Color": "red"}
    _, content = send(server, "GET", "pods/web-0/proxy/", **headers)
    names = {name.lower() for name in json.loads(content)[3]}
    assert names == {"accept-encoding", "color", "connection", "host", "x-forwarded-for", "x-forwarded-uri"}


def test_proxy_needs_permission(server: Server) -> None:
    response, _ = send(server, "GET", "pods/web-0/proxy/", **{"Impersonate-User": "nobody"})
    assert response.status == 403


@pytest.mark.parametrize(("path", "code", "location"), [("", 301, "/"), ("/moved", 302, "/new?a=1")])
def test_redirects_lead_through_the_proxy(server: Server, path: str, code: int, location: str) -> None:
    response, _ = send(server, "GET", f"pods/web-0/proxy{path}")
    assert (response.status, response.getheader("Location")) == (code, f"{PREFIX}/pods/web-0/proxy{location}")


@pytest.mark.parametrize("name", ["pods/https:web-0:8443", "services/https:secure:443"])
def test_connection_is_upgraded(server: Server, tmp_path: Path, name: str) -> None:
    server.apply(service("secure", 443, 8443, selector={"app": "web"}))
    with extension_server(tmp_path) as backend:
        backend.routes["/talk"] = echo_in_upper_case
        server.simulation.forward(8443, backend.server_port)
        with WebSocketClient(f"{server.url}{PREFIX}/{name}/proxy/talk", server.token) as client:
            client.socket.sendall(b"one\nbye\n")
            assert (client.status, client.file.read()) == (101, b"hello\nONE\n")
    assert "authorization" not in backend.last_request("/talk").headers


def test_incomplete_response_is_an_error(server: Server) -> None:
    with pytest.raises((IncompleteRead, OSError)):
        send(server, "GET", "pods/web-0/proxy/short")


@pytest.mark.parametrize(
    ("name", "code", "message"),
    [
        (
            "pods/web-0:8081",
            503,
            "error trying to reach service: dial tcp 240.128.0.1:8081: connect: connection refused",
        ),
        ("pods/pending", 400, "address not allowed"),
        ("pods/ftp:web-0:1", 400, 'invalid pod request "ftp:web-0:1"'),
        ("services/web", 503, 'no endpoints available for service "web"'),
        ("services/empty:80", 503, 'no endpoints available for service "empty:80"'),
        ("services/web:99", 503, 'no service port 99 found for service "web"'),
        ("pods/web-0:99", 501, "pods/proxy is not simulated: no local port is registered for the port 99"),
    ],
)
def test_errors(server: Server, name: str, code: int, message: str) -> None:
    response = server.request("GET", f"{PREFIX}/{name}/proxy/")
    assert (response.code, response.body["message"]) == (code, message)


@pytest.mark.parametrize("has_length", [True, False])
def test_large_response_is_complete_if_a_pod_closes_tls_at_once(
    server: Server, tmp_path: Path, has_length: bool
) -> None:
    body = b"a" * 5_000_000

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            self.wfile.write(http_response(body) if has_length else b"HTTP/1.0 200 OK\r\n\r\n" + body)

    with HTTPServer(("127.0.0.1", 0), Handler) as backend:
        backend.socket = CertificateAuthority().issue(tmp_path).wrap_socket(backend.socket, server_side=True)
        threading.Thread(target=backend.handle_request, daemon=True).start()
        server.simulation.forward(8443, backend.server_port)
        _, content = send(server, "GET", "pods/https:web-0:8443/proxy/")
    assert len(content) == len(body)
