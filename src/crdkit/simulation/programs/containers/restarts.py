"""Decides when the program of a container is restarted."""

from typing import Final

from crdkit.simulation.kubelet.containers import back_off
from crdkit.simulation.programs.containers.process import Process

_LONGEST_START_BACK_OFF: Final = 2.0


class Restarts:
    """Restarts follow the kubelet's back-off, unless programs are starting or a tool supervises them."""

    def __init__(self) -> None:
        self.is_starting = False
        """Whether a command or test waits for the programs. They often exit until another program is ready."""
        self.supervised: list[Process] | None = None
        """If it is a list, it collects the processes of containers that always restart. Those wait for `release`."""
        self.held: dict[Process, str] = {}
        """The supervised processes that have exited and wait, with the storage key of their pod."""
        self._released: set[Process] = set()

    def restart_time(self, pod_key: str, process: Process, restarts: int) -> float:
        """Return when to restart a process that has exited, in a container with some ``restarts`` so far."""
        if process in self._released:
            return 0
        if process in (self.supervised or ()):
            self.held[process] = pod_key
            return float("inf")
        delay = back_off(restarts)
        if self.is_starting:
            delay = min(0.25 * restarts, _LONGEST_START_BACK_OFF)
        return process.exit_time + delay

    def release(self) -> list[str]:
        """Let the processes that are held restart at once, and return the keys of their pods."""
        pod_keys = list(self.held.values())
        self._released.update(self.held)
        self.held = {}
        return pod_keys

    def forget(self, pod_key: str) -> None:
        """Forget the processes of a pod that has ended."""
        self.held = {process: key for process, key in self.held.items() if key != pod_key}
