"""Run ``crdkit serve`` as a subprocess."""

import json
import os
import signal
import ssl
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import closing, contextmanager
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import urlsplit

import psutil

from scripts.support.client import Client
from scripts.support.waiting import TIMEOUT, wait_until


@dataclass(frozen=True)
class ServerProcess:
    """A running server. ``token`` is the administrator's, and ``log`` receives standard error."""

    process: subprocess.Popen[str]
    log: Path
    ready_file: Path
    url: str
    token: str
    kubeconfig: str

    @property
    def host(self) -> str:
        return urlsplit(self.url).hostname

    @property
    def port(self) -> int:
        return urlsplit(self.url).port

    @property
    def pid(self) -> int:
        return self.process.pid

    def memory_kib(self) -> int:
        """Return the resident set size."""
        return psutil.Process(self.pid).memory_info().rss // 1024

    def cpu_seconds(self) -> float:
        """Return the user and system CPU time used so far."""
        times = psutil.Process(self.pid).cpu_times()
        return times.user + times.system

    def stop(self, signal_number: int = signal.SIGTERM) -> tuple[str, str]:
        """Signal the server, wait for it to exit, and return its standard output and standard error."""
        self.process.send_signal(signal_number)
        output, _ = self.process.communicate(timeout=TIMEOUT)
        return output, self.log.read_text()


@contextmanager
def server_process(
    data_dir: Path, *options: str, env: dict[str, str] | None = None, check_log: bool = True
) -> Iterator[ServerProcess]:
    """Start a server on a free port and wait until it is ready. Stop it on exit.

    With ``check_log``, print its log at the end and fail if that contains a traceback.
    """
    with tempfile.TemporaryDirectory() as scratch:
        log, ready_file = Path(scratch, "stderr"), Path(scratch, "ready.json")
        command = [sys.executable, "-m", "crdkit", "serve", "--port", "0", "--data-dir", str(data_dir)]
        command += ["--ready-file", str(ready_file), *options]
        env = {**os.environ, **(env or {})}
        with (
            log.open("wb") as stderr,
            subprocess.Popen(command, stdout=subprocess.PIPE, stderr=stderr, text=True, env=env) as process,
        ):
            try:
                wait_until(lambda: ready_file.exists() or process.poll() is not None)
                assert process.poll() is None, log.read_text()
                details = json.loads(ready_file.read_text())
                yield ServerProcess(process, log, ready_file, details["url"], details["token"], details["kubeconfig"])
                process.terminate()
                process.wait(TIMEOUT)
            finally:
                process.kill()
                errors = log.read_text() if check_log else ""
                print(errors, end="", file=sys.stderr)  # pytest shows this if the test fails
        assert "Traceback" not in errors, errors


def get(
    server: ServerProcess, path: str, *, ca_file: Path | None = None, token: str | None = None
) -> tuple[int, bytes]:
    tls = ssl.create_default_context(cafile=ca_file)
    with closing(Client(server.url, token or server.token, headers={}, tls=tls)) as client:
        response = client.send("GET", path)
    return response.status, response.body
