"""`IsolatedSandbox`, which gives a pod its own network, and each of its containers its own mounts and processes."""

import asyncio
import re
from collections.abc import Mapping, Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Final, override

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver import directories
from crdkit.simulation.programs.containers.output import TAIL_BYTES
from crdkit.simulation.programs.containers.process import Launch
from crdkit.simulation.programs.network import resolver_files
from crdkit.simulation.programs.network.node import Node
from crdkit.simulation.programs.sandboxes import mounts, security
from crdkit.simulation.programs.sandboxes.sandbox import Invocation, Sandbox
from crdkit.simulation.programs.sandboxes.variables import with_machine_variables
from crdkit.simulation.supervision.listeners import listening_addresses
from crdkit.simulation.supervision.network import LOOPBACK, Streams
from crdkit.simulation.supervision.runtime import PrivateNetwork
from crdkit.simulation.supervision.specs import SHARED_MEMORY, ContainerSpec, Mount

_HOME: Final = "/run/crdkit/home"
"""Stands in for the home directory that the image would have."""


class IsolatedSandbox(Sandbox):
    """A sandbox made of Linux namespaces, whose network is linked to that of a ``node``."""

    def __init__(self, pod: JsonObject, address: str, parent: Path, node: Node, *, has_owners: bool) -> None:
        super().__init__(pod, address, parent, security.owners_of(pod["spec"]) if has_owners else None)
        self._has_owners = has_owners
        self._node = node
        self._uses_host_network = pod["spec"].get("hostNetwork", False)
        self._network: PrivateNetwork | None = None
        self._resolver_files: list[Mount] = []

    @override
    async def open(self, pod: JsonObject) -> None:
        if self._network is not None:
            return
        files = resolver_files.files_of(pod, self.hostname, self.address, self._node.outside_addresses)
        (self.directory / "shm").mkdir(exist_ok=True)
        self._resolver_files = _write_system_files(self.directory, files)
        self._network = await self._node.add_pod(pod, self.address, self.directory / "shm")

    @override
    async def connect(self, host: str, port: int) -> Streams:
        if host == "localhost":
            host = LOOPBACK
        if host == LOOPBACK and self._uses_host_network:
            return await self.connect_inside(port)
        if not re.fullmatch(r"[0-9.]+", host):
            raise OSError("no such host")  # A kubelet does not use the cluster's DNS.
        return await self._node.connect(host, port)

    @override
    async def connect_inside(self, port: int) -> Streams:
        if self._network is None:
            raise OSError("the pod has no network")
        return await self._network.connect(LOOPBACK, port)

    @override
    def exposes(self, pod: JsonObject, port: int) -> bool:
        return 0 < port < 2**16

    @override
    async def open_ports(self) -> set[int]:
        pids = [pid for process in self.running() for pid in process.pids]
        if not pids:
            return set()
        listening = await asyncio.to_thread(listening_addresses, pids[0])
        reachable = ("0.0.0.0", "::", self.address, f"::ffff:{self.address}")  # noqa: S104
        return {port for host, port in listening if host in reachable}

    @override
    def own_address(self) -> str:
        return self.address

    @override
    async def close(self) -> None:
        await super().close()
        if self._network is not None:
            await self._node.remove_pod(self.address, self._network)

    @override
    def _api_variables(self) -> Mapping[str, str]:
        return self._node.api_variables()

    @override
    def _launch(self, invocation: Invocation) -> Launch:
        assert self._network is not None
        container = invocation.container
        mounts.check_system_stays_visible(invocation.mounts)
        program = invocation.program
        working_directory = str(Path.cwd())
        if container.get("workingDir"):
            working_directory = mounts.absolute(container["workingDir"])
            program = mounts.with_absolute_paths(program)
        variables = with_machine_variables(invocation.variables, program[0])
        variables["HOME"] = mounts.home_directory(invocation.variables, invocation.mounts) or _HOME
        termination_log = invocation.directory / "termination-log"
        termination_log.write_bytes(b"")
        termination_log.chmod(0o666)
        identity = security.identity_of(invocation.security_context)
        if not self._has_owners:
            identity = identity._replace(supplemental_groups=None)
        has_read_only_root = invocation.security_context.get("readOnlyRootFilesystem", False)
        system_files = [
            *self._resolver_files,
            *_write_system_files(invocation.directory, security.account_files(identity, variables["HOME"])),
        ]
        own_mounts = [mount._replace(is_read_only=has_read_only_root) for mount in system_files]
        own_mounts.append(Mount(str(self.directory / "shm"), SHARED_MEMORY))
        volumes = [mount._replace(keeps_owners=self._has_owners) for mount in invocation.mounts]
        own_mounts.append(Mount(str(termination_log), _termination_path(container)))
        spec = ContainerSpec(
            arguments=[*program, *invocation.arguments],
            environment=variables,
            working_directory=working_directory,
            hostname=self.hostname,
            staging=str(invocation.directory),
            mounts=[*own_mounts, *volumes],  # The last mount at a path wins.
            keep=mounts.program_files(program),
            shared_directories=mounts.shared_directories(),
            empty_directories=_empty_directories(invocation.mounts),
            has_read_only_root=has_read_only_root,
            identity=identity,
        )
        target = self.running_container(container.get("targetContainerName", ""))
        start = partial(self._node.run, spec, self._network, target=target)
        return Launch(start, partial(_read_message, termination_log))


def _write_system_files(directory: Path, files: Mapping[str, str]) -> list[Mount]:
    """Write some files to a directory, and return the mounts that show them in /etc."""
    for name, content in files.items():
        (directory / name).write_text(content, encoding="utf-8")
        (directory / name).chmod(0o644)
    return [Mount(str(directory / name), f"/etc/{name}") for name in files]


def _empty_directories(volumes: Sequence[Mount]) -> list[str]:
    home = directories.home_directory()
    if home is None:
        return [_HOME]
    own_clusters = home / ".kube"  # Java finds these, whatever HOME says.
    is_covered = any(own_clusters.is_relative_to(mount.target) for mount in volumes)
    if own_clusters.is_dir() and not is_covered:
        return [_HOME, str(own_clusters)]
    return [_HOME]


def _termination_path(container: JsonObject) -> str:
    return mounts.absolute(container.get("terminationMessagePath", "/dev/termination-log"))


def _read_message(path: Path) -> bytes:
    """Return the end of a termination log."""
    with suppress(OSError), path.open("rb") as file:  # A program may have changed its permissions.
        file.seek(max(0, path.stat().st_size - TAIL_BYTES))
        return file.read(TAIL_BYTES)
    return b""
