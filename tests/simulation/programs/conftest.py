"""A server whose pods run shell scripts and a small webhook."""

import socket
from collections.abc import Iterator

import pytest

from crdkit.testing import Server
from scripts.support.waiting import TIMEOUT
from tests.support.programs import require_user_namespaces
from tests.support.simulation.programs import (
    PROGRAMS,
)


@pytest.fixture(scope="package")
def outside() -> Iterator[socket.socket]:
    """Provide a listener on this machine, which pods reach as ``db.example.com:5432``."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        listener.settimeout(TIMEOUT)
        yield listener


@pytest.fixture(scope="package")
def running_server(outside: socket.socket) -> Iterator[Server]:
    require_user_namespaces()
    routes = {
        "db.example.com:5432": f"127.0.0.1:{outside.getsockname()[1]}",
        "192.0.2.9:5432": f"127.0.0.1:{outside.getsockname()[1]}",
        "127.0.0.1:1": "127.0.0.1:1",
    }
    with Server(exec=PROGRAMS, exec_allow=routes, timeout=TIMEOUT) as server:
        yield server


@pytest.fixture
def cluster(running_server: Server) -> Iterator[Server]:
    yield running_server
    running_server.reset()
