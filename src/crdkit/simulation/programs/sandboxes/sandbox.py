"""`Sandbox`, the base class of the surroundings in which the programs of one pod run."""

import asyncio
import tempfile
from abc import ABC, abstractmethod
from collections.abc import Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import NamedTuple

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.simulation.objects import name_of, uid_of
from crdkit.simulation.programs.containers.container import ProgramContainer
from crdkit.simulation.programs.containers.process import Launch, Process
from crdkit.simulation.programs.sandboxes.mounts import mounts_of
from crdkit.simulation.programs.sandboxes.scripts import replaced_command
from crdkit.simulation.programs.sandboxes.security import Owners, context_of
from crdkit.simulation.programs.sandboxes.variables import Sources, expand
from crdkit.simulation.programs.sandboxes.volumes import PodVolumes
from crdkit.simulation.supervision.network import LOOPBACK, Network, Streams
from crdkit.simulation.supervision.runtime import RunningContainer
from crdkit.simulation.supervision.specs import Mount


class Invocation(NamedTuple):
    """A ``program`` of the machine, and what the spec of its ``container`` gives it."""

    program: Sequence[str]
    container: JsonObject
    security_context: JsonObject
    """The container's security context, with the fields of its pod's."""
    arguments: list[str]
    variables: dict[str, str]
    mounts: list[Mount]
    directory: Path
    """The container's own directory on the machine."""


class Sandbox(ABC):
    """The network, volumes and containers of a pod with an IPv4 ``address``, in a new directory in ``parent``.

    Call `open` before starting a program, and `close` in any case. Without ``owners``, all files in the volumes belong
    to the user of each program.
    """

    def __init__(self, pod: JsonObject, address: str, parent: Path, owners: Owners | None = None) -> None:
        self.uid = uid_of(pod)
        self.address = address
        self.hostname: str = pod["spec"].get("hostname") or name_of(pod)[:63].rstrip("-.")
        self._temporary = tempfile.TemporaryDirectory(dir=parent, ignore_cleanup_errors=True)
        self.directory = Path(self._temporary.name)
        self.volumes = PodVolumes(self.directory / "volumes", owners)
        self.containers: dict[str, ProgramContainer] = {}
        self.fault = ""
        """The reason why no program can start, such as a volume that is incomplete."""
        self._machine = Network()
        self._local_ports: dict[int, int] = {}
        self._reached_ports: set[int] = set()

    @abstractmethod
    async def open(self, pod: JsonObject) -> None:
        """Set up the pod's network, unless that is done. Raises `OSError` or `ValueError`."""

    @abstractmethod
    async def connect(self, host: str, port: int) -> Streams:
        """Connect from the pod's Node to a host, usually the pod's ``address``. Raises `OSError`."""

    @abstractmethod
    async def connect_inside(self, port: int) -> Streams:
        """Connect to a port on the pod's own loopback, as port-forward does. Raises `OSError`."""

    @abstractmethod
    def exposes(self, pod: JsonObject, port: int) -> bool:
        """Return whether a port number can be that of one of the pod's programs."""

    @abstractmethod
    def own_address(self) -> str:
        """Return the address on which the pod's programs can listen."""

    @abstractmethod
    def _api_variables(self) -> Mapping[str, str]:
        """Return the variables for the API server that differ from those of the Service ``kubernetes``."""

    @abstractmethod
    def _launch(self, invocation: Invocation) -> Launch:
        """Prepare the files that a program needs, and return the means to start it."""

    async def open_ports(self) -> set[int]:
        """Return the TCP ports on which other pods can reach this one's programs at the moment."""
        return set()

    def is_superseded(self) -> bool:
        """Return whether another pod runs this pod's programs instead."""
        return False

    def must_wait(self) -> bool:
        """Return whether this pod's programs can start only after those of another pod have exited."""
        return False

    def launch(self, program: Sequence[str], container: JsonObject, sources: Sources) -> Launch:
        """Return the means to run a program as a container of the pod's spec. Raises `ValueError` or `OSError`."""
        variables = sources.variables(container, self._api_variables())
        words = [*(container.get("command") or [""]), *container.get("args", ())]
        command = [sources.counted(expand(word, variables)) for word in words]
        mounts = mounts_of(container, self.volumes.by_name, variables)
        variables.setdefault("HOSTNAME", self.hostname)
        entry_point, *arguments = replaced_command(program, command, variables)
        variables["CRDKIT_COMMAND"] = entry_point
        for text in (*arguments, *variables.values()):
            if "\0" in text:
                raise ValueError("an argument or variable contains a null byte")
        directory = self.directory / "containers" / container["name"]
        directory.mkdir(parents=True, exist_ok=True)
        self._reached_ports.clear()
        context = context_of(sources.pod["spec"], container)
        return self._launch(Invocation(program, container, context, arguments, variables, mounts, directory))

    def running(self) -> list[Process]:
        """Return the processes that have not exited."""
        return [container.running for container in self.containers.values() if container.running]

    def running_container(self, name: str) -> RunningContainer | None:
        """Return the container with a name, if it is isolated and its program is running."""
        process = self.containers[name].running if name in self.containers else None
        return process.running_container if process else None

    async def local_port(self, port: int) -> int:
        """Return a port on the machine's loopback that leads to a port of the pod. Raises `OSError` if it is closed."""
        dial = partial(self.connect, self.address, port)
        if port not in self._reached_ports:  # A relay cannot pass on that a connection was refused.
            _, writer = await dial()
            writer.close()
            self._reached_ports.add(port)
        if port not in self._local_ports:
            listener = await self._machine.relay(LOOPBACK, 0, dial)
            self._local_ports[port] = listener.sockets[0].getsockname()[1]
        return self._local_ports[port]

    async def close(self) -> None:
        """Kill the processes, and remove the network and the files. The containers keep their output."""
        for process in self.running():
            process.kill()
        for process in self.running():
            await asyncio.shield(process.finished)
        await self._machine.close()
        await asyncio.to_thread(self._temporary.cleanup)
        self.volumes = PodVolumes(self.directory / "volumes")  # This frees the contents of the files.
