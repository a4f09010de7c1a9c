"""An HTTPS server that records its requests, and acts as an extension API server or as a kubelet."""

import json
import queue
import socket
import ssl
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any, NamedTuple

from scripts.support.certificate_authority import CertificateAuthority

GROUP = "extension.example.com"
API = f"/apis/{GROUP}/v1"
API_SERVICES = "/apis/apiregistration.k8s.io/v1/apiservices"
AGGREGATED = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"
VERBS = ["create", "delete", "get", "list", "watch"]
RESOURCES = [
    {"name": "kites", "singularName": "kite", "namespaced": True, "kind": "Kite", "verbs": VERBS, "shortNames": ["kt"]},
    {"name": "kites/tail", "singularName": "", "namespaced": True, "kind": "Tail", "verbs": ["get"]},
    {"name": "pods/wind", "singularName": "", "namespaced": True, "kind": "Wind", "verbs": ["get"]},
]
OPENAPI_URL = f"/openapi/v3{API}?hash=1"


class Received(NamedTuple):
    """A request. ``headers`` has the values by name in lower case, and ``peer`` is the client's common name."""

    method: str
    target: str
    headers: dict[str, list[str]]
    body: bytes
    peer: str | None


class Handler(BaseHTTPRequestHandler):
    """Handles a request with the function that a test has registered for its path, or else as an API of Kites."""

    protocol_version = "HTTP/1.1"
    server: ExtensionServer

    def do_GET(self) -> None:
        path = self.path.partition("?")[0]
        if route := self.server.routes.get(path):
            route(self)
        else:
            self._serve_api(path, self.record().body)

    do_HEAD = do_POST = do_PUT = do_PATCH = do_DELETE = do_GET  # noqa: N815

    def record(self) -> Received:
        """Read the request's body, and add the request to those that the server has received."""
        headers = {name.lower(): self.headers.get_all(name) for name in self.headers}
        subject = dict(field for part in (self.connection.getpeercert() or {}).get("subject", ()) for field in part)
        received = Received(self.command, self.path, headers, b"".join(self.body_chunks()), subject.get("commonName"))
        self.server.received.append(received)
        return received

    def body_chunks(self) -> Iterator[bytes]:
        """Yield the request's body, with each chunk of a chunked one as it arrives."""
        if not self.headers.get("Transfer-Encoding"):
            yield self.rfile.read(int(self.headers.get("Content-Length", 0)))
            return
        while size := int(self.rfile.readline(), 16):
            yield self.rfile.read(size + 2)[:size]
        self.rfile.readline()

    def respond(self, status: int, body: Any = b"", headers: dict[str, str] | None = None) -> None:
        """Send a complete response. A body that is not bytes is sent as JSON."""
        content = body if isinstance(body, bytes) else json.dumps(body).encode()
        self.begin(status, {"Content-Type": "application/json", "Content-Length": str(len(content)), **(headers or {})})
        if self.command != "HEAD":
            self.wfile.write(content)

    def begin(self, status: int, headers: dict[str, str]) -> None:
        """Send the status line and the headers."""
        self.send_response_only(status)
        for name, value in headers.items():
            self.send_header(name, value)
        self.end_headers()

    def stream(self, chunks: Iterator[bytes]) -> None:
        """Send a chunked response."""
        self.begin(200, {"Content-Type": "application/json", "Transfer-Encoding": "chunked"})
        for chunk in chunks:
            self.wfile.write(b"%x\r\n%b\r\n" % (len(chunk), chunk))
        self.wfile.write(b"0\r\n\r\n")

    def _serve_api(self, path: str, body: bytes) -> None:
        kites = self.server.kites
        match self.command, path.removeprefix(API).split("/")[1:]:
            case "GET", []:
                self.respond(200, {"kind": "APIResourceList", "groupVersion": f"{GROUP}/v1", "resources": RESOURCES})
            case "GET", ["openapi", "v3"]:
                self.respond(200, {"paths": {API[1:]: {"serverRelativeURL": OPENAPI_URL}}})
            case "GET", ["openapi", "v3", *_]:
                self.respond(200, {"openapi": "3.0.0", "info": {"title": "Kites", "version": "1"}, "paths": {}})
            case "POST", ["namespaces", namespace, "kites"]:
                kite = json.loads(body)
                kites[namespace, kite["metadata"]["name"]] = kite
                self.respond(201, kite)
            case "GET", ["namespaces", namespace, "kites"]:
                items = [kite for key, kite in list(kites.items()) if key[0] == namespace]
                self.respond(200, {"kind": "KiteList", "apiVersion": f"{GROUP}/v1", "metadata": {}, "items": items})
            case method, ["namespaces", namespace, "kites", name] if (namespace, name) in kites:
                kite = kites[namespace, name]
                if method == "DELETE" and not kite["metadata"].get("finalizers"):
                    del kites[namespace, name]
                self.respond(200, kite)
            case _:
                self.respond(404, b"404 page not found\n", {"Content-Type": "text/plain"})

    def log_message(self, *_: object) -> None:
        pass


def echo_in_upper_case(handler: Handler) -> None:
    """Accept an upgrade, send a greeting, and then return each line in upper case until the line ``bye``."""
    handler.record()
    handler.close_connection = True
    head = f"HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: {handler.headers['Upgrade']}\r\n\r\n"
    handler.wfile.write(head.encode() + b"hello\n")
    while (line := handler.rfile.readline()) not in (b"", b"bye\n"):
        handler.wfile.write(line.upper())
    handler.server.finished.put(line)


class ExtensionServer(ThreadingHTTPServer):
    """The server, whose certificate is valid for the Service ``kites`` in ``default``. It starts without Kites."""

    def __init__(self, directory: Path) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.ca = CertificateAuthority()
        self.tls = self.ca.issue(directory, names=["kites.default.svc"])
        self.routes: dict[str, Callable[[Handler], None]] = {}
        self.received: list[Received] = []
        self.kites: dict[tuple[str, str], Any] = {}
        self.finished: queue.Queue[Any] = queue.Queue()
        """Receives a value from each long-running handler when its connection has ended."""
        self.stopping = threading.Event()

    def trust(self, ca_pem: str) -> None:
        """Verify the certificates of clients with a CA."""
        self.tls.load_verify_locations(cadata=ca_pem)
        self.tls.verify_mode = ssl.CERT_OPTIONAL

    def finish_request(self, request: socket.socket, client_address: Any) -> None:
        with suppress(OSError), self.tls.wrap_socket(request, server_side=True) as connection:
            super().finish_request(connection, client_address)

    def last_request(self, path: str) -> Received:
        """Return the last request for a path, whatever its query."""
        return next(request for request in reversed(self.received) if request.target.partition("?")[0] == path)

    def api_service(self, **spec: Any) -> dict[str, Any]:
        """Return an APIService for this server, with changes to its spec."""
        service = {"namespace": "default", "name": "kites", "port": self.server_port}
        spec = {
            "group": GROUP,
            "version": "v1",
            "groupPriorityMinimum": 2000,
            "versionPriority": 10,
            "service": service,
            "caBundle": self.ca.ca_bundle,
        } | spec
        metadata = {"name": f"{spec['version']}.{spec['group']}"}
        return {"apiVersion": "apiregistration.k8s.io/v1", "kind": "APIService", "metadata": metadata, "spec": spec}


SERVICE = {
    "apiVersion": "v1",
    "kind": "Service",
    "metadata": {"name": "kites", "namespace": "default"},
    "spec": {"type": "ExternalName", "externalName": "localhost"},
}


@contextmanager
def extension_server(directory: Path) -> Iterator[ExtensionServer]:
    """Run a server in a thread. Its certificate is written to ``directory``."""
    with ExtensionServer(directory) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield server
        finally:
            server.stopping.set()
            server.shutdown()
