"""Measure requests to an extension API server through crdkit and kube-apiserver, and the memory of a long watch."""

import argparse
import json
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import closing, contextmanager
from http.client import HTTPResponse, HTTPSConnection
from typing import Final
from urllib.parse import urlsplit

import psutil

from benchmarks.extension_server import EVENT
from benchmarks.server import server_process
from crdkit.apiserver.http_client import unverified_tls_context
from scripts.control_plane import modules
from scripts.control_plane.processes import ADMIN_TOKEN, control_plane

_KITES: Final = "/apis/example.com/v1/namespaces/default/kites"
_REQUESTS: Final = {
    "Get 1 kB": ("GET", f"{_KITES}/a?bytes=1000", None),
    "Create 1 kB": ("POST", f"{_KITES}?bytes=1000", bytes(1000)),
    "List 100 kB": ("GET", f"{_KITES}?bytes=100000", None),
    "List 1 MB": ("GET", f"{_KITES}?bytes=1000000", None),
}
_TURNS: Final = 40
_REQUESTS_PER_TURN: Final = 10
_READS_PER_WATCH: Final = 100


class _Client(HTTPSConnection):
    """An administrator's connection to an API server."""

    def __init__(self, url: str, token: str) -> None:
        super().__init__(urlsplit(url).netloc, context=unverified_tls_context(), timeout=60)
        self._headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/json"}

    def begin(self, method: str, path: str, body: bytes | None = None) -> HTTPResponse:
        """Send a request, and return its response with the body still unread."""
        self.request(method, path, body, self._headers)
        return self.getresponse()

    def milliseconds(self, method: str, path: str, body: bytes | None) -> float:
        """Return the duration of a request, which must succeed."""
        start = time.perf_counter()
        response = self.begin(method, path, body)
        content = response.read()
        assert response.status < 300, content
        return (time.perf_counter() - start) * 1000


@contextmanager
def _extension_port() -> Iterator[int]:
    with tempfile.TemporaryDirectory() as directory:
        command = (sys.executable, "-m", "benchmarks.extension_server", directory)
        with subprocess.Popen(command, stdout=subprocess.PIPE) as process:  # noqa: S603
            try:
                assert process.stdout is not None
                yield int(process.stdout.readline())
            finally:
                process.kill()


def _register(client: _Client, port: int) -> None:
    service = {"metadata": {"name": "kites"}, "spec": {"type": "ExternalName", "externalName": "localhost"}}
    spec = {
        "group": "example.com",
        "version": "v1",
        "groupPriorityMinimum": 1,
        "versionPriority": 1,
        "service": {"namespace": "default", "name": "kites", "port": port},
        "insecureSkipTLSVerify": True,
    }
    api_service = {"metadata": {"name": "v1.example.com"}, "spec": spec}
    client.milliseconds("POST", "/api/v1/namespaces/default/services", json.dumps(service).encode())
    client.milliseconds("POST", "/apis/apiregistration.k8s.io/v1/apiservices", json.dumps(api_service).encode())
    deadline = time.monotonic() + 60
    while client.begin("GET", _KITES).read() != b"{}":
        assert time.monotonic() < deadline, "the APIService is not available"
        time.sleep(0.1)


def _compare(ours: _Client, real: _Client) -> None:
    """Print the median times. The servers take turns, so that the machine's load affects them equally."""
    for name, request in _REQUESTS.items():
        samples: dict[_Client, list[float]] = {ours: [], real: []}
        for _ in range(_TURNS):
            for client, times in samples.items():
                times.extend(client.milliseconds(*request) for _ in range(_REQUESTS_PER_TURN))
        our_time = statistics.median(samples[ours])
        real_time = statistics.median(samples[real])
        print(f"{name}: crdkit {our_time:.2f} ms, kube-apiserver {real_time:.2f} ms, ratio {our_time / real_time:.2f}")


def _watch(client: _Client, server: psutil.Process, events: int, pause: float) -> None:
    """Print how far the server's memory grows during a watch whose reader pauses after each hundredth of it."""
    start = time.perf_counter()
    memory = [server.memory_info().rss]
    response = client.begin("GET", f"{_KITES}?watch=1&events={events}")
    received = 0
    while data := response.read(events * len(EVENT) // _READS_PER_WATCH):
        received += data.count(b"\n")
        time.sleep(pause)
        memory.append(server.memory_info().rss)
    assert received == events, f"only {received} events have arrived"
    seconds = time.perf_counter() - start
    sizes = f"{memory[0] / 1e6:.1f} MB before, at most {max(memory) / 1e6:.1f} MB"
    print(f"Watch with pauses of {pause} s: {received:,} events in {seconds:.0f} s, {sizes}")


def main() -> None:
    """Start the three servers, and print the results."""
    parser = argparse.ArgumentParser(prog="python -m benchmarks.proxy", description=__doc__)
    parser.add_argument("--release", type=modules.resolve, default="1.37.2", help="the release of the real server")
    parser.add_argument("--events", type=int, default=1_000_000, help="the events of each watch, or 0 for no watch")
    options = parser.parse_args()
    with (
        _extension_port() as port,
        server_process(None, "--no-controllers") as server,
        closing(_Client(server.address.url, server.address.token)) as ours,
    ):
        with control_plane(options.release) as plane, closing(_Client(plane.url, ADMIN_TOKEN)) as real:
            _register(ours, port)
            _register(real, port)
            _compare(ours, real)
        if options.events:
            for pause in (0, 0.5):
                _watch(ours, psutil.Process(server.pid), options.events, pause)


if __name__ == "__main__":
    main()
