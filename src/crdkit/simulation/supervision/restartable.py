"""Programs that a caller can kill, restart and observe, as a kubelet would."""

import asyncio
import os
import tempfile
import threading
import time
from abc import ABC, abstractmethod
from collections.abc import Coroutine, Sequence
from contextlib import ExitStack, suppress
from functools import partial
from pathlib import Path
from typing import Any, Final, override

import psutil

from crdkit.isolation.cover import python_site_variables
from crdkit.isolation.plan import SERVICE_ACCOUNT
from crdkit.isolation.python_site.sitecustomize import write_service_account
from crdkit.simulation.supervision.command import Command
from crdkit.simulation.supervision.isolation import isolated
from crdkit.simulation.supervision.network import LOOPBACK, assign_addresses
from crdkit.simulation.supervision.runtime import Runtime
from crdkit.simulation.supervision.specs import Mount
from crdkit.simulation.supervision.usage import Usage, measure

_MAX_OUTPUT_BYTES: Final = 1024 * 1024


def kill_processes(processes: Sequence[psutil.Process], grace_seconds: float = 0) -> None:
    """Send SIGKILL to the processes that do not end within a grace period. Ctrl-C ends that period early."""
    deadline = time.monotonic() + grace_seconds
    try:
        # psutil.wait_procs can fail with EINVAL for a process that its parent is reaping.
        while time.monotonic() < deadline and any(process.is_running() for process in processes):
            time.sleep(0.01)
    finally:
        for process in processes:
            with suppress(psutil.NoSuchProcess):
                process.kill()


class Restartable(ABC):
    """One or more programs that stay down after an exit, until `restart`."""

    @abstractmethod
    def restart(self) -> None:
        """Start the programs that have exited."""

    @abstractmethod
    def exit_status(self) -> int | None:
        """Return the exit status of a program that waits to be restarted, or None if there is none."""

    @abstractmethod
    def read_output(self) -> bytes:
        """Return what the programs have written since the last call, or at least the last mebibyte of that."""

    @abstractmethod
    def process_ids(self) -> list[int]:
        """Return the root of the process tree of each running program. Any thread may call this."""

    def has_starting_pod(self, patience: float) -> bool:
        """Return whether a pod's program is starting, and is less than ``patience`` seconds late."""
        return False

    def skip_grace_periods(self) -> bool:
        """Kill the programs that have been asked to stop, and return whether there were any."""
        return False

    def stop(self) -> None:
        """Kill the programs, which will not be restarted."""
        self.kill()

    def kill(self) -> None:
        """Send SIGKILL to all processes, without waiting. Any thread may call this."""
        processes: list[psutil.Process] = []
        for pid in self.process_ids():
            with suppress(psutil.NoSuchProcess):
                processes += psutil.Process(pid).children(recursive=True)
        kill_processes(processes)

    def usage(self) -> Usage:
        """Return the CPU seconds that the processes have used, and whether one has or waits for a CPU."""
        return measure(self.process_ids())


class RestartableCommand(Restartable):
    """A client of the cluster in ``kubeconfig``, which keeps its files beside that.

    With ``in_cluster``, it has a pod's variables and ServiceAccount files.
    """

    def __init__(self, kubeconfig: str, *, in_cluster: bool) -> None:
        self._directory = Path(tempfile.mkdtemp(dir=Path(kubeconfig).parent))
        self._kubeconfig = kubeconfig
        files, self._pod_variables = (in_cluster and write_service_account(kubeconfig)) or ("", {})
        environment = os.environ | ({} if in_cluster else python_site_variables())
        temporary = self._directory / "tmp"  # Copies of one program would otherwise overwrite each other's files.
        temporary.mkdir()
        self._environment = environment | {"TMPDIR": str(temporary), "PYTHONUNBUFFERED": "1"}
        self._log = self._directory / "log"
        self._mounts = [Mount(files, SERVICE_ACCOUNT)] if files else []
        self._network_of: int | None = None
        self._arguments: Sequence[str] = ()
        self._command: Command | None = None
        self._log.touch()
        self._bytes_read = 0

    def isolate(self, routes: Sequence[tuple[str, int, str, int]], cleanup: ExitStack) -> None:
        """Give the program a network in which only some names and ports lead to hosts and ports, until ``cleanup``."""
        loop = asyncio.new_event_loop()
        cleanup.callback(loop.close)
        (thread := threading.Thread(target=loop.run_forever, name="crdkit relay", daemon=True)).start()
        cleanup.callback(thread.join)
        cleanup.callback(loop.call_soon_threadsafe, loop.stop)

        def run(coroutine: Coroutine[Any, Any, Any]) -> Any:
            return asyncio.run_coroutine_threadsafe(coroutine, loop).result()

        runtime = run(Runtime.start())
        cleanup.callback(lambda: run(runtime.close()))
        self._network_of = runtime.pid
        addresses = assign_addresses(route[0] for route in routes)
        for name, port, host, host_port in routes:
            if not addresses[name].startswith("127."):
                run(runtime.add_address(addresses[name]))
            run(runtime.network.relay(addresses[name], port, partial(asyncio.open_connection, host, host_port)))
        hosts = {"localhost": LOOPBACK, "crdkit": LOOPBACK} | addresses
        lines = [f"{address} {name}\n" for name, address in hosts.items()]
        (self._directory / "hosts").write_text("".join(lines), encoding="utf-8")
        self._mounts.append(Mount(str(self._directory / "hosts"), "/etc/hosts"))

    def start(self, arguments: Sequence[str]) -> None:
        """Start a program, after killing the previous one."""
        self._arguments = arguments
        self.restart()

    @override
    def restart(self) -> None:
        arguments = self._arguments
        self._end()
        if self._mounts:
            arguments = isolated(self._directory, arguments, self._pod_variables, self._mounts, inherits=True)
        with self._log.open("ab", buffering=0) as log:
            self._command = Command(
                arguments,
                self._environment,
                temporary=self._directory.parent,
                kubeconfig=self._kubeconfig,
                network_of=self._network_of,
                output=log,
            )

    @override
    def exit_status(self) -> int | None:
        return self._command.poll() if self._command else None

    @override
    def read_output(self) -> bytes:
        with self._log.open("rb") as log:
            log.seek(max(self._bytes_read, self._log.stat().st_size - _MAX_OUTPUT_BYTES))
            data = log.read(_MAX_OUTPUT_BYTES)
            self._bytes_read = log.tell()
        return data

    @override
    def process_ids(self) -> list[int]:
        return [command.pid] if (command := self._command) and command.poll() is None else []

    @override
    def stop(self) -> None:
        self._end()
        self._log.write_bytes(b"")
        self._bytes_read = 0

    def _end(self) -> None:
        if self._command:
            self.kill()
            self._command.stop()
            self._command = None
