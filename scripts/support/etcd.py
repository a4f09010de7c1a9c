"""Throwaway etcd servers on free ports."""

import os
import shutil
import signal
import socket
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Final

from crdkit.apiserver.storage.etcd.settings import Endpoint, EtcdSettings
from scripts.support.programs import version_of
from scripts.support.waiting import wait_until

PROGRAM: Final = shutil.which("etcd") if version_of("etcd", "--version") >= (3, 4) else None
RAM_DISK: Final = Path("/dev/shm") if os.access("/dev/shm", os.W_OK) else None
"""Where the data is kept by default, since no test depends on etcd's disk."""


def free_ports(count: int) -> list[int]:
    """Return ports of 127.0.0.1 for servers that bind them with ``SO_REUSEADDR``, as Go's and crdkit do.

    Each is left in TIME_WAIT, so that the kernel does not give it to a parallel test before the server has started.
    """
    ports = []
    for _ in range(count):
        with socket.create_server(("127.0.0.1", 0)) as listener, socket.create_connection(listener.getsockname()):
            accepted, _ = listener.accept()
            accepted.close()  # The side that closes first enters TIME_WAIT.
            ports.append(listener.getsockname()[1])
    return ports


class Etcd:
    """One member, which can be killed and started again on the same data."""

    def __init__(
        self, *options: str, scheme: str = "http", program: Path | str | None = PROGRAM, parent: Path | None = RAM_DISK
    ) -> None:
        self.directory = Path(tempfile.mkdtemp(prefix="crdkit-etcd-", dir=parent))
        self._client, self._peer = free_ports(2)
        self.options: tuple[str, ...] = options
        self.name, self.cluster, self.advertised_peer = "default", f"default={self.peer}", self.peer
        self._scheme = scheme
        self._program = program
        self._process: subprocess.Popen[bytes] | None = None

    @property
    def pid(self) -> int:
        assert self._process is not None
        return self._process.pid

    @property
    def peer(self) -> str:
        return f"http://127.0.0.1:{self._peer}"

    @property
    def endpoint(self) -> str:
        return f"{self._scheme}://127.0.0.1:{self._client}"

    def settings(self, **more: object) -> EtcdSettings:
        return EtcdSettings(endpoints=(Endpoint.parse(self.endpoint),), **more)  # type: ignore[arg-type]

    def start(self) -> None:
        if self._program is None:
            raise FileNotFoundError("etcd 3.4 or newer is not on the PATH; make tools installs it")
        log = (self.directory / "log").open("ab")
        self._process = subprocess.Popen(
            [
                self._program,
                f"--data-dir={self.directory / 'data'}",
                f"--listen-client-urls={self.endpoint}",
                f"--advertise-client-urls={self.endpoint}",
                f"--name={self.name}",
                f"--listen-peer-urls={self.peer}",
                f"--initial-advertise-peer-urls={self.advertised_peer}",
                f"--initial-cluster={self.cluster}",
                "--heartbeat-interval=20",
                "--election-timeout=200",
                "--log-level=error",
                "--logger=zap",
                *self.options,
            ],
            stdout=log,
            stderr=log,
        )
        log.close()
        wait_until(self._is_listening)

    def check(self) -> None:
        """Raise `RuntimeError` with the log if the started process has exited."""
        assert self._process is not None
        if self._process.poll() is not None:
            raise RuntimeError(f"etcd has exited:\n{(self.directory / 'log').read_text()}")

    def _is_listening(self) -> bool:
        self.check()
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self._client)) == 0

    def kill(self) -> None:
        if self._process is not None:
            self._process.send_signal(signal.SIGKILL)
            self._process.wait()
            self._process = None

    def pause(self) -> None:
        """Freeze the process, so that it accepts connections but does not respond."""
        assert self._process is not None
        self._process.send_signal(signal.SIGSTOP)
        os.waitpid(self._process.pid, os.WUNTRACED)  # Its threads keep serving until the signal reaches them.

    def resume(self) -> None:
        assert self._process is not None
        self._process.send_signal(signal.SIGCONT)

    def remove(self) -> None:
        self.kill()
        shutil.rmtree(self.directory, ignore_errors=True)


@contextmanager
def running(program: Path | str | None = PROGRAM, parent: Path | None = RAM_DISK) -> Iterator[Etcd]:
    """Run an etcd for the duration of the context, with its data below ``parent``."""
    etcd = Etcd(program=program, parent=parent)
    etcd.start()
    try:
        yield etcd
    finally:
        etcd.remove()
