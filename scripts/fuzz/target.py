"""The server process under test, and the checks for tracebacks, stalls and leaks."""

import http.client
import string
import tempfile
import threading
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from urllib.parse import quote

import psutil

from scripts.fuzz.mutations import Request
from scripts.support import ROOT
from scripts.support.client import Client
from scripts.support.server_process import server_process

TOKENS = ROOT / "tests/compat/tokens.csv"
ADMIN = {"Authorization": "Bearer admintoken"}
TIMEOUT_SECONDS = 70


class Target:
    """Sends requests to a server and records a failure for each traceback, stall or missing response."""

    def __init__(self, url: str, pid: int, log: Path, max_stall: float) -> None:
        self.failures: list[str] = []
        self.longest_stall = 0.0
        self.client = Client(url, headers=ADMIN, timeout=TIMEOUT_SECONDS)
        self._url = url
        self._log = log
        self._max_stall = max_stall
        self._process = psutil.Process(pid)
        self._log_offset = 0
        self._request = Request("GET", "/", {})

    def send(self, request: Request) -> tuple[int, bytes]:
        """Return the status code and body of the response, or code 0 if there was none."""
        self._request = request
        target = quote(request.target, safe=string.punctuation, errors="replace")
        try:
            response = self.client.send(request.method, target, request.content(), request.headers)
        except (OSError, http.client.BadStatusLine, http.client.IncompleteRead) as error:
            self._fail(f"no response: {error!r}", request)
        except http.client.HTTPException:
            pass  # A valid response can carry more or longer Warning headers than http.client reads.
        else:
            return response.status, response.body
        finally:
            self._check_log(request)
        return 0, b""

    def memory(self) -> float:
        """Return the resident memory of the server in MiB."""
        return self._process.memory_info().rss / 2**20

    def probe(self, stop: threading.Event) -> None:
        """Measure, as a second client, how much CPU time the server spends before it responds."""
        with closing(Client(self._url, headers=ADMIN, timeout=TIMEOUT_SECONDS)) as client:
            while not stop.wait(0.02):
                request, before = self._request, self._cpu_seconds()
                try:
                    client.send("GET", "/version")
                except OSError as error:
                    self._fail(f"another client got no response: {error!r}", request)
                    return
                stall = self._cpu_seconds() - before
                self.longest_stall = max(self.longest_stall, stall)
                if stall > self._max_stall:
                    self._fail(f"another client waited for {stall:.2f} s of CPU time", request)

    def _cpu_seconds(self) -> float:
        times = self._process.cpu_times()
        return times.user + times.system

    def _check_log(self, request: Request) -> None:
        with self._log.open("rb") as log:
            log.seek(self._log_offset)
            output = log.read()
        self._log_offset += len(output)
        if b"Traceback" in output:
            self._fail(output[-1500:].decode(errors="replace"), request)

    def _fail(self, problem: str, request: Request) -> None:
        head = f"{request.method} {request.target!a:.300} {request.headers!a:.300}"
        self.failures.append(f"{problem}\n{head}\n{request.content()[:3000]!r}")


@contextmanager
def running_target(max_stall: float) -> Iterator[Target]:
    """Start an in-memory server on loopback, with a thread that probes it for stalls."""
    options = ("--memory", "--http", "--token-file", str(TOKENS))
    with (
        tempfile.TemporaryDirectory() as directory,
        server_process(Path(directory), *options, check_log=False) as server,
    ):
        target, stop = Target(server.url, server.pid, server.log, max_stall), threading.Event()
        prober = threading.Thread(target=target.probe, args=(stop,))
        prober.start()
        try:
            yield target
        finally:
            stop.set()
            prober.join()
            target.client.close()
            server.process.kill()
