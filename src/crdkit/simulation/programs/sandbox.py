"""`Sandbox`, the network, volumes and processes of one pod whose containers are programs."""

from __future__ import annotations

import asyncio
import os
import re
import shutil
import site
import tempfile
from collections.abc import Collection, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Final

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.kubeconfig import encode_kubeconfig
from crdkit.simulation.kubelet.pod_status import State
from crdkit.simulation.objects import name_of, uid_of
from crdkit.simulation.programs import volumes
from crdkit.simulation.programs.process import Process
from crdkit.simulation.programs.variables import LOADS_CODE, Sources, expand
from crdkit.simulation.supervision.environment import client_environment
from crdkit.simulation.supervision.isolation import SERVICE_ACCOUNT, Mount, isolated
from crdkit.simulation.supervision.network import LOOPBACK, Dial, Network

_API_NAMES: Final = "kubernetes kubernetes.default kubernetes.default.svc kubernetes.default.svc.cluster.local"
_LEADER_ELECTION: Final = re.compile(r"--?(leader-elect|enable-leader-election)(=true)?")


class Sandbox:
    """Holds the network, volumes and processes of a pod, with its files in a new directory in ``parent``.

    ``workload`` is the UID of the pod's workload, and ``api`` is the address of the API server on the machine.
    """

    def __init__(self, pod: JsonObject, workload: str, address: str, api: tuple[str, int], parent: Path) -> None:
        self.uid, self.workload, self.address, self._api = uid_of(pod), workload, address, api
        self._hostname = pod["spec"].get("hostname") or name_of(pod)[:63]
        self._temporary = tempfile.TemporaryDirectory(dir=parent, ignore_cleanup_errors=True)
        self.directory = Path(self._temporary.name)
        self.network, self._machine = Network(), Network()
        self.volumes: dict[str, Mount] = {}
        self.tokens: dict[bytes, tuple[float, str]] = {}
        """For each token projection: when to renew its token, and that token."""
        self.processes: dict[str, list[Process]] = {}
        """The last two runs of each container, by name."""
        self.states: dict[str, State] = {}
        """The state of each container, which is ahead of the pod's status if a write has failed."""
        self.fault = ""
        """Why the volumes are incomplete."""
        self.listening: set[int] = set()
        self._files: dict[str, volumes.Files] = {}
        self._local_ports: dict[int, int] = {}

    async def isolate(self, routes: Mapping[tuple[str, int], Dial], served: Collection[object]) -> None:
        """Give the pod a network from which only the API server and ``routes`` can be reached. Raises `OSError`.

        A route takes its port on every address, so those on the ports that the pod has ``served`` are left out.
        """
        routes = {key: dial for key, dial in routes.items() if key[1] not in served}
        hosts = await self.network.route(self._hostname, self.address, routes)
        port = 0 if 443 in served or (LOOPBACK, 443) in routes else 443
        self._api = LOOPBACK, await self.network.relay(LOOPBACK, port, partial(asyncio.open_connection, *self._api))
        (self.directory / "hosts").write_text(f"{hosts}{LOOPBACK} {_API_NAMES}\n", encoding="utf-8")

    def update_volume(self, name: str, files: volumes.Files | None, directory: Path | None = None) -> None:
        """Create a volume, in ``directory`` if it outlives the pod. With ``files``, it has those and is read-only."""
        directory = directory or self.directory / "volumes" / name
        directory.mkdir(parents=True, exist_ok=True)
        if files is not None and files != self._files.get(name):
            volumes.write(directory, files)
            self._files[name] = files
        self.volumes[name] = Mount(str(directory), "", files is not None)

    def command(self, program: Sequence[str], container: JsonObject, sources: Sources) -> tuple[list[str], list[str]]:
        """Return the command that runs a program as a container, and the names of the variables that it ignores.

        Raises `ValueError` or `OSError`.
        """
        directory = self.directory / "containers" / container["name"]
        (home := directory / "home").mkdir(parents=True, exist_ok=True)
        defaults = {"HOSTNAME": self._hostname, "PYTHONUNBUFFERED": "1"}
        defaults |= {"KUBERNETES_SERVICE_HOST": self._api[0], "KUBERNETES_SERVICE_PORT": str(self._api[1])}
        given = sources.variables(container, defaults)
        arguments = [
            sources.counted(expand(each, given))
            for each in (*container.get("command", ())[1:], *container.get("args", ()))
        ]
        mounts = list(volumes.mounts_of(container, self.volumes, given))
        ignored = sorted(filter(LOADS_CODE.fullmatch, given))
        variables = {name: value for name, value in given.items() if name not in ignored}
        # The variables that find the program's code come from the machine, as they would from the image.
        inherited = {name: it for name, it in os.environ.items() if LOADS_CODE.fullmatch(name) and "CONFIG" not in name}
        inherited |= {"PYTHONUSERBASE": site.getuserbase(), "HOME": str(home)}
        if holder := self.network.holder:
            mounts += list(volumes.protect([*program, str(home)], mounts))
            mounts.insert(0, Mount(str(self.directory / "hosts"), "/etc/hosts"))
            if (Path.home() / ".kube").is_dir():  # Java finds this directory whatever HOME says.
                mounts.insert(0, Mount(str(home), str(Path.home() / ".kube")))
            return isolated(directory, [*program, *arguments], variables | inherited, mounts, holder.pid), ignored
        # Go's clients cannot find the namespace of their Lease without the ServiceAccount's files, and one copy runs.
        arguments = [volumes.rewrite(each, mounts) for each in arguments if not _LEADER_ELECTION.fullmatch(each)]
        variables |= {name: volumes.rewrite(it, mounts) for name, it in variables.items() if it != defaults.get(name)}
        variables |= inherited | self._substitutes(directory, mounts)
        return isolated(directory, [*program, *arguments], variables, ()), ignored

    def _substitutes(self, directory: Path, mounts: Sequence[Mount]) -> dict[str, str]:
        """Return variables that lead a program without mounts to its credentials, and to the volumes below /tmp."""
        shutil.rmtree(temporary := directory / "tmp", ignore_errors=True)
        temporary.mkdir()
        for source, target, _ in sorted(mounts, key=lambda mount: mount.target):
            if target.startswith("/tmp/"):  # noqa: S108 (controller-runtime looks for its certificates there)
                link = volumes.inside(self.directory, str(temporary / target.removeprefix("/tmp/")))  # noqa: S108
                link.parent.mkdir(parents=True, exist_ok=True)
                link.symlink_to(source)
        config = directory / "kubeconfig"
        for account in (Path(mount.source) for mount in mounts if mount.target == SERVICE_ACCOUNT):
            token, namespace, bundle = ((account / name).read_text() for name in ("token", "namespace", "ca.crt"))
            url = f"https://{self._api[0]}:{self._api[1]}"
            config.write_bytes(encode_kubeconfig(url, token, bundle.encode(), "pod", namespace))
        clients = client_environment(config, directory / "cache")
        return {name: clients[name] for name in ("KUBECONFIG", "PYTHONPATH")} | {"TMPDIR": str(temporary)}

    async def local_port(self, port: int) -> int:
        """Return a port on the machine's loopback that leads to a port of the pod. Raises `OSError` if it is closed."""
        dial = partial(self.network.connect, self.address, port)
        if port not in self.listening:  # A relay cannot pass on that a connection was refused.
            (await dial())[1].close()
            self.listening.add(port)
        if port not in self._local_ports:
            self._local_ports[port] = await self._machine.relay(LOOPBACK, 0, dial)
        return self._local_ports[port]

    def running(self) -> list[Process]:
        """Return the processes that have not exited."""
        return [runs[-1] for runs in self.processes.values() if runs[-1].exit_code is None]

    async def close(self) -> None:
        """Kill the processes, and remove the network and the files. The logs remain."""
        for process in self.running():
            process.stop(0)
        for process in self.running():
            await asyncio.shield(process.finished)
        await self.network.close()
        await self._machine.close()
        await asyncio.to_thread(self._temporary.cleanup)
