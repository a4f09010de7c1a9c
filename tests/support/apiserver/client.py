"""A client that calls the ASGI application directly."""

import socket
import ssl
from typing import Any, Self

from crdkit.apiserver.auth.user import User
from crdkit.apiserver.endpoints.messages import Headers, HttpRequest
from crdkit.apiserver.endpoints.request_info import parse
from crdkit.apiserver.registry.request import Query
from crdkit.testing.server import Server

KITES = "/apis/example.com/v1/namespaces/default/kites"


def kite_crd() -> dict[str, Any]:
    schema = {
        "type": "object",
        "properties": {"spec": {"type": "object", "properties": {"lines": {"type": "integer"}}}},
    }
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": "kites.example.com"},
        "spec": {
            "group": "example.com",
            "scope": "Namespaced",
            "names": {"plural": "kites", "singular": "kite", "kind": "Kite", "listKind": "KiteList"},
            "versions": [{"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": schema}}],
        },
    }


def kite(name: str, lines: object = 2) -> dict[str, Any]:
    return {"apiVersion": "example.com/v1", "kind": "Kite", "metadata": {"name": name}, "spec": {"lines": lines}}


class Client:
    """A connection that sends exactly the bytes it is given."""

    def __init__(self, server: Server, *, handshake: bool = True) -> None:
        host, port = server.url.partition("://")[2].split(":")
        self.token = server.token
        self.socket = socket.create_connection((host, int(port)), timeout=60)
        if handshake and server.url.startswith("https:"):
            self.socket = ssl._create_unverified_context().wrap_socket(self.socket)
        self.file = self.socket.makefile("rb")

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exc_info: object) -> None:
        self.close()

    def send(self, data: bytes) -> None:
        self.socket.sendall(data)

    def request(self, line: str, *headers: str, body: bytes = b"") -> None:
        head = "\r\n".join([f"{line} HTTP/1.1", "Host: x", f"Authorization: Bearer {self.token}", *headers])
        length = f"\r\nContent-Length: {len(body)}" if body else ""
        self.send(f"{head}{length}\r\n\r\n".encode() + body)

    def read_head(self) -> tuple[int, dict[str, str]]:
        """Return the status code and headers of the next response; the code is 0 if the connection was closed."""
        status = self.file.readline().split()
        if not status:
            return 0, {}
        headers = {}
        while (line := self.file.readline().strip()) != b"":
            name, _, value = line.decode().partition(": ")
            headers[name.lower()] = value
        return int(status[1]), headers

    def read_response(self) -> tuple[int, bytes]:
        code, headers = self.read_head()
        return code, self.file.read(int(headers.get("content-length", 0))) if code else b""

    def is_served(self) -> bool:
        self.request("GET /healthz")
        return self.read_response() == (200, b"ok")

    def is_closed(self) -> bool:
        """Wait for the server's next byte, and return whether it closed the connection instead."""
        try:
            return not self.file.read(1)
        except ConnectionError:
            return True

    def close(self) -> None:
        self.file.close()
        self.socket.close()


def get_request(
    path: str = f"{KITES}/a", agent: bytes = b"kubectl/v1.36.0 (linux/amd64)", query: str = ""
) -> HttpRequest:
    request = HttpRequest("GET", path, Query.parse(query), Headers([(b"user-agent", agent)]), client_address="10.0.0.1")
    request.audit_id, request.info = "1-2-3", parse("GET", path, request.query)
    request.user = request.authenticated_user = User("alice", ("dev", "ops"), "7")
    return request
