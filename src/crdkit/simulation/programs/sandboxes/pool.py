"""`SandboxPool`, which holds the sandboxes of all pods, and decides which class of sandbox this machine supports."""

import asyncio
import logging
import tempfile
from itertools import islice
from pathlib import Path

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.simulation.informers import Informers
from crdkit.simulation.objects import MAX_PROGRAMS
from crdkit.simulation.programs.containers.process import Process
from crdkit.simulation.programs.network.node import Node, detect_isolation
from crdkit.simulation.programs.options import Isolation, Programs
from crdkit.simulation.programs.sandboxes.isolated import IsolatedSandbox
from crdkit.simulation.programs.sandboxes.sandbox import Sandbox
from crdkit.simulation.programs.sandboxes.shared import Machine, SharedSandbox

logger = logging.getLogger(__name__)


class SandboxPool:
    """The sandboxes of pods by their storage keys, with their files in a new temporary ``directory``."""

    def __init__(self, informers: Informers, programs: Programs) -> None:
        self._programs = programs
        self._temporary = tempfile.TemporaryDirectory(
            prefix="pods-", dir=programs.directory, ignore_cleanup_errors=True
        )
        self.directory = Path(self._temporary.name).resolve()
        self.node = Node(informers, programs, self.directory)
        self._machine = Machine(informers, programs.api, [])
        self.open: dict[str, Sandbox] = {}
        self._closed: dict[str, Sandbox] = {}
        """The sandboxes of pods that have finished, which keep the output of their programs."""
        self.waiting: dict[str, None] = {}
        """The keys of the pods that wait because too many programs run, in the order in which they began to."""

    @property
    def isolation(self) -> Isolation:
        """How far this machine can isolate pods. This is known after `start`."""
        return self._programs.isolation or Isolation()

    @property
    def is_isolated(self) -> bool:
        """Whether pods get namespaces of their own."""
        return not self.isolation.error

    async def start(self) -> None:
        """Find out whether the machine has user namespaces, unless that is known."""
        if self._programs.isolation is not None:
            return
        self._programs.isolation = await detect_isolation(self.directory)
        if not self.is_isolated:
            logger.warning("crdkit: %s", self._programs.limitation)

    async def stop(self) -> None:
        """Kill all programs, and remove their networks and files."""
        await asyncio.gather(*(sandbox.close() for sandbox in self.open.values()))
        await self.node.close()
        await asyncio.to_thread(self._temporary.cleanup)

    def get(self, key: str) -> Sandbox | None:
        """Return the sandbox of a pod, even if it has been closed."""
        return self.open.get(key) or self._closed.get(key)

    def running(self) -> list[Process]:
        """Return the processes of all pods that have not exited."""
        return [process for sandbox in self.open.values() for process in sandbox.running()]

    def create(self, key: str, pod: JsonObject, address: str) -> list[str]:
        """Create the sandbox of a pod with an IPv4 address. Return the keys of the other pods that this may affect."""
        affected = self._competitors()
        self.waiting.pop(key, None)
        if self.is_isolated:
            has_owners = self.isolation.has_owners
            self.open[key] = IsolatedSandbox(pod, address, self.directory, self.node, has_owners=has_owners)
        else:
            self.open[key] = SharedSandbox(pod, address, self.directory, self._machine)
        return affected

    async def release(self, key: str, *, keep_output: bool) -> list[str]:
        """Close the sandbox of a pod, if it has one. Return the keys of the other pods that this may affect."""
        self.waiting.pop(key, None)
        if not keep_output:
            self._closed.pop(key, None)
        if (sandbox := self.open.get(key)) is None:
            return []
        await sandbox.close()
        del self.open[key]
        if keep_output:
            self._closed[key] = sandbox
        return self.affected_by_exit()

    def affected_by_exit(self) -> list[str]:
        """Return the keys of the pods that may be able to start a program after another one has exited."""
        with_sandbox = [key for key in self.open if key in self.waiting]
        return [*with_sandbox, *islice(self.waiting, MAX_PROGRAMS), *self._competitors()]

    def _competitors(self) -> list[str]:
        return [] if self.is_isolated else list(self.open)
