"""`SharedSandbox`, in which programs share the machine's network and files, because there are no user namespaces."""

import asyncio
import os
import re
import shutil
import socket
from collections.abc import Mapping, Sequence
from functools import partial
from io import FileIO
from pathlib import Path
from typing import Final, NamedTuple, override

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.kubeconfig import encode_kubeconfig
from crdkit.isolation.cover import PYTHON_SITE
from crdkit.isolation.plan import SERVICE_ACCOUNT, TEST_KUBECONFIG_VARIABLE
from crdkit.simulation.informers import Informers
from crdkit.simulation.kubelet.containers import containers_of
from crdkit.simulation.objects import SERVICE, namespace_of, uid_of
from crdkit.simulation.programs.containers.actions import port_of
from crdkit.simulation.programs.containers.process import Launch
from crdkit.simulation.programs.sandboxes.mounts import absolute, with_absolute_paths
from crdkit.simulation.programs.sandboxes.sandbox import Invocation, Sandbox
from crdkit.simulation.programs.sandboxes.variables import PROBES, with_machine_variables
from crdkit.simulation.programs.sandboxes.volumes import inside
from crdkit.simulation.services import selects_pod
from crdkit.simulation.supervision.command import Command
from crdkit.simulation.supervision.isolation import isolated
from crdkit.simulation.supervision.network import LOOPBACK, Streams
from crdkit.simulation.supervision.specs import Mount

_LEADER_ELECTION: Final = re.compile(r"--?(leader-elect|enable-leader-election)(=true)?")
_ABSOLUTE_PATH: Final = re.compile(r"(?:(?<=file://)|(?<![\w./*-]))/(?!/)[\w./@+~-]*+")
_SYSCTL: Final = "/proc/sys/vm/max_map_count"
_TMP: Final = "/tmp/"  # noqa: S108


class Machine(NamedTuple):
    """The address of the ``api`` server on the machine, and the open ``sandboxes`` that share it, oldest first."""

    informers: Informers
    api: tuple[str, int]
    sandboxes: list[SharedSandbox]


class SharedSandbox(Sandbox):
    """A sandbox without namespaces. The pods of one ``workload`` would compete for ports, so only the newest runs."""

    def __init__(self, pod: JsonObject, address: str, parent: Path, machine: Machine) -> None:
        super().__init__(pod, address, parent)
        self._parent = parent
        self._api = machine.api
        self._sandboxes = machine.sandboxes
        self._informers = machine.informers
        # The pods of a Job all run, whereas those of other workloads are copies of each other.
        self.workload = uid_of(self._informers.workload(pod) if pod["spec"]["restartPolicy"] == "Always" else pod)
        self._sandboxes.append(self)

    @override
    async def open(self, pod: JsonObject) -> None:
        """Do nothing, since the pod uses the machine's network."""

    @override
    async def connect(self, host: str, port: int) -> Streams:
        return await self.connect_inside(port)

    @override
    async def connect_inside(self, port: int) -> Streams:
        return await self._machine.connect(LOOPBACK, port)

    @override
    def exposes(self, pod: JsonObject, port: int) -> bool:
        """Return whether the pod declares a port, or is a Service's target on it. Others are the machine's own."""
        ports: set[int | str] = set()
        for container in containers_of(pod):
            ports.update(entry["containerPort"] for entry in container.spec.get("ports", ()))
        for service in self._informers[SERVICE].in_namespace(namespace_of(pod)):
            if selects_pod(service, pod):
                ports.update(entry["targetPort"] for entry in service["spec"].get("ports", ()))
        return port in ports

    @override
    def own_address(self) -> str:
        return LOOPBACK

    @override
    def is_superseded(self) -> bool:
        copies = self._copies()
        return bool(copies) and copies[-1] is not self

    @override
    def must_wait(self) -> bool:
        return any(copy.running() for copy in self._copies() if copy is not self)

    @override
    async def close(self) -> None:
        await super().close()
        if self in self._sandboxes:
            self._sandboxes.remove(self)

    def _copies(self) -> list[SharedSandbox]:
        return [sandbox for sandbox in self._sandboxes if sandbox.workload == self.workload]

    @override
    def _api_variables(self) -> Mapping[str, str]:
        return {"KUBERNETES_SERVICE_HOST": self._api[0], "KUBERNETES_SERVICE_PORT": str(self._api[1])}

    @override
    def _launch(self, invocation: Invocation) -> Launch:
        if invocation.security_context.get("privileged") and os.access(_SYSCTL, os.W_OK):
            raise ValueError(
                "without user namespaces, a privileged container could change this machine's sysctls; "
                "run crdkit as another user than root"
            )
        if not self.running():
            _check_probed_ports_are_free(invocation.container)
        mounts = invocation.mounts
        # Go's clients cannot find the namespace of their Lease without the ServiceAccount's files, and one copy runs.
        arguments = [rewrite(word, mounts) for word in invocation.arguments if not _LEADER_ELECTION.fullmatch(word)]
        given = {name: rewrite(value, mounts) for name, value in invocation.variables.items()}
        variables = with_machine_variables(given, invocation.program[0])
        variables["PYTHONPATH"] = os.pathsep.join(filter(None, [PYTHON_SITE, variables.get("PYTHONPATH")]))
        # A path from the manifest could lead to the user's own files and clusters.
        variables["HOME"] = str(_new_directory(invocation.directory / "home"))
        variables["KUBECONFIG"] = variables[TEST_KUBECONFIG_VARIABLE] = str(self._write_kubeconfig(invocation))
        variables["TMPDIR"] = str(self._link_temporary_volumes(invocation))
        program = invocation.program
        working_directory = Path.cwd()
        if invocation.container.get("workingDir"):
            working_directory = _create_working_directory(invocation)
            program = with_absolute_paths(program)
        command = isolated(
            invocation.directory, [*program, *arguments], variables, (), working_directory=working_directory
        )
        return Launch(partial(_start, command, self._parent), read_termination_message=lambda: b"")

    def _write_kubeconfig(self, invocation: Invocation) -> Path:
        """Return the path of a kubeconfig with the ServiceAccount's credentials. It exists if the pod has those."""
        path = invocation.directory / "kubeconfig"
        for mount in invocation.mounts:
            if mount.target == SERVICE_ACCOUNT:
                account = Path(mount.source)
                url = f"https://{self._api[0]}:{self._api[1]}"
                token = (account / "token").read_text()
                namespace = (account / "namespace").read_text()
                path.write_bytes(encode_kubeconfig(url, token, (account / "ca.crt").read_bytes(), "pod", namespace))
        return path

    def _link_temporary_volumes(self, invocation: Invocation) -> Path:
        """Return a new directory with links to the volumes below /tmp, where controller-runtime's certificates are."""
        temporary = _new_directory(invocation.directory / "tmp")
        for mount in sorted(invocation.mounts, key=lambda mount: mount.target):
            if mount.target.startswith(_TMP):
                link = inside(self.directory, str(temporary / mount.target.removeprefix(_TMP)))
                link.parent.mkdir(parents=True, exist_ok=True)
                link.symlink_to(mount.source)
        return temporary


def rewrite(text: str, mounts: Sequence[Mount]) -> str:
    """Replace the mount paths in an argument or variable with those of their sources."""

    def rewritten(path: re.Match[str]) -> str:
        above = (mount for mount in mounts if f"{path[0]}/".startswith(f"{mount.target}/"))
        innermost = max(above, key=lambda mount: len(mount.target), default=Mount("", ""))
        return innermost.source + path[0].removeprefix(innermost.target)

    return _ABSOLUTE_PATH.sub(rewritten, text)


def _create_working_directory(invocation: Invocation) -> Path:
    """Return the directory that stands in for a container's ``workingDir``: one in a volume, or else an empty one."""
    path = Path(absolute(invocation.container["workingDir"]))
    above = (mount for mount in invocation.mounts if path.is_relative_to(mount.target))
    mount = max(above, key=lambda mount: len(mount.target), default=None)
    if mount is None:
        return _new_directory(invocation.directory / "work")
    directory = inside(Path(mount.source), str(path.relative_to(mount.target)))
    directory.mkdir(parents=True, exist_ok=True)
    return directory


def _check_probed_ports_are_free(container: JsonObject) -> None:
    """Raise `ValueError` if another process of the machine would pass the probes of a container."""
    for probe in (container[field] for field in PROBES if field in container):
        if "exec" in probe:
            continue
        port = port_of(probe, container)
        with socket.socket() as client:
            client.settimeout(0.1)
            if isinstance(port, int) and client.connect_ex((LOOPBACK, port)) == 0:
                raise ValueError(f"the port {port} is in use on this machine, whose network the pod shares")


def _new_directory(path: Path) -> Path:
    shutil.rmtree(path, ignore_errors=True)
    path.mkdir(exist_ok=True)
    return path


class _RunningCommand:
    """A `Command` in the form of a `RunningProgram`."""

    def __init__(self, command: Command) -> None:
        self._command = command
        self.pid = command.pid

    def send_signal(self, number: int) -> None:
        self._command.send_signal(number)

    async def wait(self) -> int:
        return await asyncio.to_thread(self._command.stop)


async def _start(arguments: Sequence[str], temporary: Path, output: int) -> _RunningCommand:
    with FileIO(output, "w", closefd=False) as file:
        return _RunningCommand(Command(arguments, os.environ, temporary=temporary, output=file, is_detached=True))
