"""Logs, exec and port-forward of simulated pods, with kubectl, the official Python client and kr8s."""

import os
import socket
import socketserver
import subprocess
import sys
import threading
from collections.abc import Iterator
from pathlib import Path

import pytest

from crdkit.testing import ExecRequest, Server
from scripts.support.programs import KUBECTL
from scripts.support.waiting import TIMEOUT
from tests.support.programs import needs_kubectl
from tests.support.simulation.cluster import annotate, cluster, simulating_server, start

pytestmark = pytest.mark.slow

__all__ = ["cluster", "simulating_server"]

LARGE = bytes(range(256)) * 4096
TRANSPORTS = pytest.mark.parametrize("websockets", ["true", "false"], ids=["websocket", "spdy"])


class Echo(socketserver.BaseRequestHandler):
    def handle(self) -> None:
        while data := self.request.recv(65536):
            self.request.sendall(data)


def greet(request: ExecRequest) -> int:
    request.write(f"{request.pod['metadata']['name']} {request.command[1]}")
    request.write_error("careful")
    return 3


def cat(request: ExecRequest) -> None:
    while data := request.read():
        request.write(data)


@pytest.fixture
def web(cluster: Server) -> Iterator[Server]:
    """A cluster with the pod ``web``, which has a log, two commands and an echo server on port 80."""
    start(cluster, "Pod/web")
    cluster.simulation.log("one\ntwo", pod="web")
    cluster.simulation.exec(greet, command=["greet"])
    cluster.simulation.exec(cat, command=["cat"])
    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Echo) as echo:
        echo.daemon_threads = True
        threading.Thread(target=echo.serve_forever, args=[0.01], daemon=True).start()
        cluster.simulation.forward(80, echo.server_address[1], pod="web")
        yield cluster
        echo.shutdown()


def kubectl(server: Server, cache: Path, arguments: str, websockets: str = "true") -> subprocess.Popen[bytes]:
    env = {"KUBECTL_REMOTE_COMMAND_WEBSOCKETS": websockets, "KUBECTL_PORT_FORWARD_WEBSOCKETS": websockets}
    command = [KUBECTL, "--kubeconfig", server.kubeconfig, "--cache-dir", cache, *arguments.split()]
    pipe = subprocess.PIPE
    return subprocess.Popen(command, stdin=pipe, stdout=pipe, stderr=pipe, env=os.environ | env)


def echo_through(connection: socket.socket, data: bytes) -> bytes:
    threading.Thread(target=connection.sendall, args=[data], daemon=True).start()
    received = b""
    while len(received) < len(data) and (part := connection.recv(65536)):
        received += part
    return received


@needs_kubectl
def test_kubectl_follows_a_log_until_the_container_stops(web: Server, tmp_path: Path) -> None:
    with kubectl(web, tmp_path, "logs web --follow --tail 1") as process:
        assert process.stdout.readline() == b"two\n"
        web.simulation.log("three")
        assert process.stdout.readline() == b"three\n"
        annotate(web, "Pod/web", "fail")
        assert process.wait(TIMEOUT) == 0


@needs_kubectl
@TRANSPORTS
def test_kubectl_exec(web: Server, tmp_path: Path, websockets: str) -> None:
    process = kubectl(web, tmp_path, "exec web -- greet you", websockets)
    stdout, stderr = process.communicate(timeout=TIMEOUT)
    assert (stdout, stderr.startswith(b"careful"), process.returncode) == (b"web you", True, 3)
    assert kubectl(web, tmp_path, "exec -i web -- cat", websockets).communicate(LARGE, TIMEOUT) == (LARGE, b"")
    assert b"no exec handler" in kubectl(web, tmp_path, "exec web -- rm x", websockets).communicate(timeout=TIMEOUT)[1]
    assert web.simulation.gaps() == ['Pod web: no exec handler is registered for the command "rm x"']


@needs_kubectl
@TRANSPORTS
def test_kubectl_port_forward(web: Server, tmp_path: Path, websockets: str) -> None:
    with kubectl(web, tmp_path, "port-forward --address 127.0.0.1 web :80", websockets) as process:
        try:
            port = int(process.stdout.readline().split()[2].rpartition(b":")[2])
            for data in (b"hello", LARGE):
                with socket.create_connection(("127.0.0.1", port), TIMEOUT) as connection:
                    assert echo_through(connection, data) == data
        finally:
            process.kill()


@pytest.mark.parametrize("library", ["kubernetes", "kr8s"])
def test_python_clients(web: Server, library: str) -> None:
    """Each runs in a process of its own, because both leave sockets open."""
    command = [sys.executable, Path(__file__).with_name("stream_clients.py"), library, web.kubeconfig]
    result = subprocess.run(command, capture_output=True, text=True, timeout=2 * TIMEOUT, check=False)
    assert result.stdout.splitlines() == ["two", "web you|careful|3", "hello"], result.stderr
