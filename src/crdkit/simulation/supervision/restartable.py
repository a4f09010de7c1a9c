"""Programs that a caller can kill, restart and observe, as a kubelet would."""

from __future__ import annotations

import asyncio
import tempfile
import threading
from abc import ABC, abstractmethod
from collections.abc import Coroutine, Iterable, Sequence
from contextlib import ExitStack, suppress
from functools import partial
from pathlib import Path
from typing import Any, Final

import psutil
from typing_extensions import override

from crdkit.simulation.supervision.command import Command
from crdkit.simulation.supervision.environment import isolated_environment
from crdkit.simulation.supervision.isolation import SERVICE_ACCOUNT, Mount, isolated
from crdkit.simulation.supervision.network import LOOPBACK, Network
from crdkit.simulation.supervision.python_site.sitecustomize import write_service_account

MAX_OUTPUT_BYTES: Final = 1024 * 1024
RESTARTED: Final = b"--- restarted by crdkit ---\n"


class Restartable(ABC):
    """One or more programs that stay down after an exit, until `restart`."""

    @abstractmethod
    def restart(self) -> None:
        """Start the programs that have exited."""

    @abstractmethod
    def exit_status(self) -> int | None:
        """Return the exit status of a program that waits to be restarted, or None if there is none."""

    @abstractmethod
    def output(self) -> str:
        """Return the last mebibyte of the programs' output since `stop`."""

    @abstractmethod
    def process_ids(self) -> list[int]:
        """Return the root of the process tree of each running program. Any thread may call this."""

    def stop(self) -> None:
        """Kill the programs, which will not be restarted."""
        self.kill()

    def kill(self) -> None:
        """Send SIGKILL to all processes, without waiting. Any thread may call this."""
        for process in self._processes():
            with suppress(psutil.NoSuchProcess):
                process.kill()

    def usage(self) -> tuple[float, bool]:
        """Return the CPU seconds that the processes have used, and whether one has or waits for a CPU."""
        total, is_runnable = 0.0, False
        for process in self._processes():
            with suppress(psutil.NoSuchProcess), process.oneshot():  # An exit changes the total, so it counts as work.
                total += sum(process.cpu_times()[:4])
                is_runnable |= process.status() in (psutil.STATUS_RUNNING, psutil.STATUS_DISK_SLEEP)
        return total, is_runnable

    def _processes(self) -> list[psutil.Process]:
        processes: list[psutil.Process] = []
        for pid in self.process_ids():
            with suppress(psutil.NoSuchProcess):
                processes += psutil.Process(pid).children(recursive=True)
        return processes


class RestartableCommand(Restartable):
    """A client of the cluster in ``kubeconfig``, which keeps its files beside that.

    With ``in_cluster``, it has a pod's variables and ServiceAccount files.
    """

    def __init__(self, kubeconfig: str, *, in_cluster: bool) -> None:
        self._directory = Path(tempfile.mkdtemp(dir=Path(kubeconfig).parent))
        files, variables = (in_cluster and write_service_account(kubeconfig)) or ("", {})
        environment = isolated_environment(kubeconfig, self._directory / "home", patch_python=not in_cluster)
        self._environment, self._log = environment | variables, self._directory / "log"
        self._mounts = [Mount(files, SERVICE_ACCOUNT)] if files else []
        self._network = Network()
        self._arguments: Sequence[str] = ()
        self._command: Command | None = None
        self._log.touch()

    def isolate(self, routes: Iterable[tuple[str, int, str, int]], cleanup: ExitStack) -> None:
        """Give the program a network in which only some names and ports lead to hosts and ports, until ``cleanup``."""
        loop = asyncio.new_event_loop()
        cleanup.callback(loop.close)
        (thread := threading.Thread(target=loop.run_forever, name="crdkit relay", daemon=True)).start()
        cleanup.callback(thread.join)
        cleanup.callback(loop.call_soon_threadsafe, loop.stop)

        def run(coroutine: Coroutine[Any, Any, Any]) -> Any:
            return asyncio.run_coroutine_threadsafe(coroutine, loop).result()

        cleanup.callback(lambda: run(self._network.close()))
        dials = {route[:2]: partial(asyncio.open_connection, *route[2:]) for route in routes}
        (self._directory / "hosts").write_text(run(self._network.route("crdkit", LOOPBACK, dials)), encoding="utf-8")
        self._mounts.append(Mount(str(self._directory / "hosts"), "/etc/hosts"))

    def start(self, arguments: Sequence[str]) -> None:
        """Start a program, after killing the previous one."""
        self._arguments = arguments
        self.restart()

    @override
    def restart(self) -> None:
        note, arguments = RESTARTED if self._command else b"", self._arguments
        self._end()
        if self._mounts:
            holder = self._network.holder.pid if self._network.holder else 0
            arguments = isolated(self._directory, arguments, self._environment, self._mounts, holder)
        with self._log.open("ab", buffering=0) as log:
            log.write(note)
            self._command = Command(arguments, self._environment, temporary=self._directory.parent, output=log)

    @override
    def exit_status(self) -> int | None:
        return self._command.poll() if self._command else None

    @override
    def output(self) -> str:
        with self._log.open("rb") as log:
            log.seek(max(0, self._log.stat().st_size - MAX_OUTPUT_BYTES))
            return log.read(MAX_OUTPUT_BYTES).decode(errors="replace")

    @override
    def process_ids(self) -> list[int]:
        return [command.pid] if (command := self._command) and command.poll() is None else []

    @override
    def stop(self) -> None:
        self._end()
        self._log.write_bytes(b"")

    def _end(self) -> None:
        if self._command:
            self.kill()
            self._command.stop()
            self._command = None
