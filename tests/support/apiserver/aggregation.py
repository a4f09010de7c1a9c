"""Registers an extension API server with crdkit, and sends requests through the proxy."""

import http.client
import ssl
from contextlib import closing
from typing import Any

from crdkit.testing import Server
from scripts.support.client import connect
from scripts.support.waiting import TIMEOUT
from tests.support.apiserver.extension_server import (
    GROUP,
    SERVICE,
    ExtensionServer,
)

NAME = f"v1.{GROUP}"


def register(server: Server, extension: ExtensionServer, **spec: Any) -> None:
    """Create the APIService of an extension server, and wait until it is available."""
    server.apply([SERVICE, extension.api_service(**spec)])
    server.wait_for("APIService", NAME, "Available", timeout=TIMEOUT)


def send(server: Server, path: str, body: bytes | None = None, **headers: str) -> closing[http.client.HTTPSConnection]:
    """Send a GET request, and return its connection without reading the response."""
    context = ssl.create_default_context(cafile=server.certificate_authority)
    connection = connect(server.url, context)
    connection.request("GET", path, body, {"Authorization": f"Bearer {server.token}", **headers})
    return closing(connection)
