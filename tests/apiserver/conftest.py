"""The fixtures of a test server and its client."""

from collections.abc import Iterator

import pytest

from crdkit.testing import User
from crdkit.testing.server import Server
from tests.support.apiserver.client import Client, kite, kite_crd


@pytest.fixture(scope="module")
def http_server() -> Iterator[Server]:
    """A server without TLS, so that a test can see and write every byte."""
    with Server(tls=False, tokens={"alice": User("alice", ("dev",), "alice-uid")}) as server:
        server.apply(kite_crd())
        server.apply(kite("a"))
        yield server


@pytest.fixture
def client(http_server: Server) -> Iterator[Client]:
    with Client(http_server) as client:
        yield client
