"""Run the server under measurement as a subprocess."""

import atexit
import http.client
import json
import os
import re
import ssl
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import Any, Final

from benchmarks import parcels

ESTABLISH_TIMEOUT: Final = 30.0
CREATED: Final = 201
CRDKIT: Final = (sys.executable, "-c", "from crdkit.cli.main import main; main()")
SERVE: Final = (*CRDKIT, "serve", "--port", "0", "--output=json")
_CACHE: Final = "PYTHONPYCACHEPREFIX"
_RESIDENT = re.compile(r"VmRSS:\s+(\d+)")


@cache
def child_environment() -> dict[str, str]:
    """Return an environment in which bytecode is cached, as it is for an installed package."""
    directory = tempfile.TemporaryDirectory(prefix="crdkit-bench-")
    atexit.register(directory.cleanup)
    environment = {name: value for name, value in os.environ.items() if name != "PYTHONDONTWRITEBYTECODE"}
    return {**environment, _CACHE: directory.name}


@dataclass(frozen=True, slots=True)
class Address:
    """The address of a server and a bearer token for it."""

    host: str
    port: int
    token: str
    tls: bool = True

    @property
    def url(self) -> str:
        """The base URL."""
        return f"{'https' if self.tls else 'http'}://{self.host}:{self.port}"


class Client:
    """One connection to a server."""

    def __init__(self, address: Address) -> None:
        self._token = address.token
        if address.tls:
            context = ssl._create_unverified_context()  # noqa: S323, SLF001 (a server on this machine, started here)
            self._connection: http.client.HTTPConnection = http.client.HTTPSConnection(
                address.host, address.port, timeout=60, context=context
            )
        else:
            self._connection = http.client.HTTPConnection(address.host, address.port, timeout=60)

    def request(
        self, method: str, path: str, body: Any = None, content_type: str = "application/json"
    ) -> tuple[int, bytes]:
        """Send a request and return the status code and the response body."""
        content = body if isinstance(body, str | None) else json.dumps(body)
        headers = {"Authorization": f"Bearer {self._token}", "Content-Type": content_type, "Accept": "application/json"}
        self._connection.request(method, path, body=content, headers=headers)
        response = self._connection.getresponse()
        return response.status, response.read()

    def close(self) -> None:
        """Close the connection."""
        self._connection.close()


class ServerProcess:
    """A running server."""

    def __init__(self, address: Address, process: subprocess.Popen[str]) -> None:
        self.address = address
        self.pid = process.pid

    def client(self) -> Client:
        """Return a new client for this server."""
        return Client(self.address)

    def memory_mib(self) -> float:
        """Return the server's resident set size."""
        return memory_mib(self.pid)


def memory_mib(pid: int) -> float:
    """Return the resident set size of a process, or 0 on systems without ``/proc``."""
    status = Path(f"/proc/{pid}/status")
    match = _RESIDENT.search(status.read_text()) if status.exists() else None
    return int(match[1]) / 1024 if match else 0.0


@contextmanager
def server_process(directory: Path | None = None, *options: str, memory: bool = True) -> Iterator[ServerProcess]:
    """Start a server on a free port, in memory or on SQLite. Certificates in ``directory`` are reused."""
    with tempfile.TemporaryDirectory() as scratch:
        command = (*SERVE, "--data-dir", str(directory or scratch), *(["--memory"] if memory else []), *options)
        process = subprocess.Popen(command, stdout=subprocess.PIPE, text=True, env=child_environment())  # noqa: S603
        try:
            assert process.stdout is not None
            details = json.loads(process.stdout.readline())
            scheme, _, authority = details["url"].partition("://")
            host, _, port = authority.rpartition(":")
            yield ServerProcess(Address(host, int(port), details["token"], tls=scheme == "https"), process)
        finally:
            process.terminate()
            process.wait()
            assert process.stdout is not None
            process.stdout.close()


def install(client: Client) -> float:
    """Create the CRD and its first custom resource, and return the elapsed milliseconds."""
    start = time.perf_counter()
    code, body = client.request("POST", parcels.CRDS, parcels.crd())
    assert code == CREATED, body
    while True:
        code, body = client.request("POST", parcels.PARCELS, parcels.parcel("first"))
        if code == CREATED:
            return (time.perf_counter() - start) * 1000
        assert time.perf_counter() - start < ESTABLISH_TIMEOUT, body
        time.sleep(0.002)
