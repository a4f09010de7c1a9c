"""Starts and kills the operator's processes, and measures whether they are working."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import Final

import psutil

from crdkit.supervision.command import Command
from crdkit.supervision.environment import client_environment
from crdkit.supervision.python_site.sitecustomize import write_service_account

_MAX_OUTPUT_BYTES: Final = 64 * 1024


def isolated_environment(kubeconfig: str, home: Path, *, patch_python: bool = True) -> dict[str, str]:
    """Return an environment in which every default way to find a cluster leads to ``kubeconfig``.

    Some programs read ``~/.kube/config`` whatever ``KUBECONFIG`` says. So ``home`` is made a copy of the user's home
    directory, by symbolic links, apart from that file.
    """
    (home / ".kube").mkdir(parents=True)
    (home / ".kube" / "config").symlink_to(kubeconfig)
    for entry in Path.home().glob("*"):
        if entry.name != ".kube":
            (home / entry.name).symlink_to(entry)
    environment = client_environment(Path(kubeconfig), home / ".kube" / "cache", patch_python=patch_python)
    return environment | {"HOME": str(home), "PYTHONUNBUFFERED": "1"}


class Operator:
    """The operator of one cluster, which keeps its files beside its ``kubeconfig``.

    With ``in_cluster``, it has a pod's variables and ServiceAccount files.
    """

    def __init__(self, arguments: Sequence[str], kubeconfig: str, *, in_cluster: bool) -> None:
        self._arguments, self._directory = arguments, Path(kubeconfig).parent
        self._files, variables = (in_cluster and write_service_account(kubeconfig)) or ("", {})
        environment = isolated_environment(kubeconfig, self._directory / "operator", patch_python=not in_cluster)
        self._environment, self._log = environment | variables, self._directory / "operator.log"
        self._command: Command | None = None

    def start(self) -> None:
        """Start the operator, after killing what is left of its last start."""
        note = b"--- restarted by crdkit ---\n" if self._command else b""
        self._stop()
        with self._log.open("ab", buffering=0) as log:
            log.write(note)
            self._command = Command(
                self._arguments, self._environment, temporary=self._directory, service_account=self._files, output=log
            )

    def exit_status(self) -> int | None:
        """Return the operator's exit status, or None if it is running or has not been started."""
        return self._command.poll() if self._command else None

    def kill(self) -> None:
        """Send SIGKILL to all of the operator's processes, without waiting."""
        for process in self._processes():
            with suppress(psutil.NoSuchProcess):
                process.kill()

    def activity(self) -> tuple[float, bool]:
        """Return the CPU seconds that the operator's processes have used, and whether one has or waits for a CPU."""
        total, is_runnable = 0.0, False
        for process in self._processes():
            with suppress(psutil.NoSuchProcess), process.oneshot():  # An exit changes the total, so it counts as work.
                total += sum(process.cpu_times()[:4])
                is_runnable |= process.status() in (psutil.STATUS_RUNNING, psutil.STATUS_DISK_SLEEP)
        return total, is_runnable

    def finish(self) -> str:
        """Kill the operator, and return the last 64 KiB of its output since the previous call."""
        self._stop()
        with self._log.open("a+b") as log:
            log.seek(max(0, log.tell() - _MAX_OUTPUT_BYTES))
            output = log.read()
            log.truncate(0)
        return output.decode(errors="replace")

    def _stop(self) -> None:
        if self._command:
            self.kill()
            self._command.stop()
            self._command = None

    def _processes(self) -> list[psutil.Process]:
        with suppress(psutil.NoSuchProcess):
            if self._command and self._command.poll() is None:
                return list(psutil.Process(self._command.pid).children(recursive=True))
        return []
