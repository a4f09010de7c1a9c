"""Starts and stops the servers, each with new data on the same disk."""

import json
import subprocess
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager
from typing import Protocol

from benchmarks.bench import Bench
from benchmarks.peers import RealServer
from scripts.control_plane.processes import ADMIN_TOKEN, ControlPlane
from scripts.support import etcd


class Server(Protocol):
    """A running API server. ``token`` is an administrator's."""

    url: str
    token: str

    @property
    def pids(self) -> list[int]:
        """The IDs of its processes."""

    def restart(self) -> None:
        """Start it again on the same data, so that it has nothing cached."""


class Crdkit:
    """``crdkit serve`` with further options, by default on SQLite."""

    def __init__(self, bench: Bench, *options: str) -> None:
        self.data = bench.new_directory()
        self._bench = bench
        self._command = ["crdkit", "serve", "--port=0", "--output=json", f"--data-dir={self.data}", *options]
        self._start()

    @property
    def pids(self) -> list[int]:
        """The ID of its process."""
        return [self._process.pid]

    def restart(self) -> None:
        """Start it again on the same data."""
        self.close()
        self._start()

    def close(self) -> None:
        """Stop it."""
        with self._process:
            self._process.terminate()

    def _start(self) -> None:
        log = self._bench.new_directory() / "serve.log"
        with log.open("w") as errors:
            environment = self._bench.environment()
            self._process = subprocess.Popen(self._command, stdout=subprocess.PIPE, stderr=errors, env=environment)  # noqa: S603
        assert self._process.stdout is not None
        if not (line := self._process.stdout.readline()):
            self.close()
            raise RuntimeError(f"crdkit serve has exited:\n{log.read_text()}")
        details = json.loads(line)
        self.url: str = details["url"]
        self.token: str = details["token"]


class Real:
    """kube-apiserver with etcd, and kube-controller-manager if there are ``controllers``."""

    def __init__(self, plane: ControlPlane, controllers: Sequence[str]) -> None:
        self.url, self.token = plane.url, ADMIN_TOKEN
        self._plane = plane
        self._controllers = controllers
        self.restart()

    @property
    def pids(self) -> list[int]:
        """The IDs of all its processes."""
        return self._plane.pids

    def restart(self) -> None:
        """Start all programs but etcd again."""
        self._plane.close()
        self._plane.start_apiserver()
        if self._controllers:
            self._plane.start_controller_manager(f"--controllers={','.join(self._controllers)}")


@contextmanager
def real_server(bench: Bench, programs: RealServer, controllers: Sequence[str]) -> Iterator[Real]:
    """Run the real server."""
    with ExitStack() as stack:
        store = stack.enter_context(etcd.running(programs.etcd, bench.directory))
        yield Real(stack.enter_context(closing(ControlPlane(programs.release, store))), controllers)
