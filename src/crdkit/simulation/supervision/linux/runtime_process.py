"""The helper process behind `Runtime`. It holds the Node's network, links pods to it, and starts containers.

Each request comes with a channel for its responses, so that crdkit can have several under way.
"""

import contextlib
import json
import os
import shutil
import signal
import socket
import sys
from collections.abc import Iterator
from functools import partial
from itertools import count
from pathlib import Path
from typing import Any, Final

assert sys.platform == "linux"

# ruff: noqa: E402 (for other platforms, mypy must stop before these imports)
from crdkit.simulation.supervision import messages
from crdkit.simulation.supervision.linux import container_init, netlink, users
from crdkit.simulation.supervision.specs import GATEWAY, ContainerSpec, Identity, Mount
from crdkit.system import namespaces
from crdkit.system.namespaces import MountFlag, Namespace

_OWN_NETWORK: Final = "/proc/self/ns/net"
_POD_NAMESPACES: Final = ("net", "mnt", "user")
"""The namespaces that the containers of a pod start from, in the order of their descriptors in a message."""


def main(descriptor: str, temporary: str) -> int:
    """Serve requests until crdkit dies. Then wait for the containers to end, and delete the directory ``temporary``."""
    with socket.socket(fileno=int(descriptor)) as channel:
        channel.set_inheritable(False)  # No program may send requests.
        try:
            node = _Node()
        except OSError as error:
            messages.send_error(channel, error)
            return 2
        with contextlib.suppress(ConnectionError):  # crdkit has already stopped, which also ends the loop.
            messages.send(channel, {})
        while request := messages.receive(channel):
            reply, *attached = request.descriptors
            with socket.socket(fileno=reply) as responses:
                try:
                    node.handle(request.fields, attached, responses)
                except OSError as error:
                    messages.send_error(responses, error)
            for attachment in attached:
                os.close(attachment)
    with contextlib.suppress(ChildProcessError):
        os.wait()  # With SIGCHLD ignored, this returns once no child is left.
    if temporary:
        shutil.rmtree(temporary, ignore_errors=True)
    return 0


class _Node:
    """The network namespace of this process, which has only loopback until pods are linked to it."""

    def __init__(self) -> None:
        namespaces.unshare(Namespace.NETWORK | Namespace.HOSTNAME)
        namespaces.adopt_orphans()
        namespaces.leave_session_keyring()
        signal.signal(signal.SIGCHLD, signal.SIG_IGN)
        socket.sethostname("crdkit")
        _set_up_loopback()
        _give_pods_own_tcp_tables()
        self._network = os.open(_OWN_NETWORK, os.O_RDONLY)
        self._link_indexes = count(netlink.POD_INDEX + 1)

    def handle(self, request: dict[str, Any], attached: list[int], responses: socket.socket) -> None:
        """Carry out one request. Raises `OSError`."""
        match request["operation"]:
            case "socket":
                with self._visiting(*attached[:1]), socket.socket(type=request["type"]) as created:
                    messages.send(responses, {}, [created.fileno()])
            case "address":
                netlink.add_address(netlink.LOOPBACK_INDEX, request["address"])
                messages.send(responses, {})
            case "route":
                netlink.add_address(netlink.LOOPBACK_INDEX, GATEWAY)
                netlink.accept_all_addresses()
                messages.send(responses, {})
            case "network":
                self._create_pod_network(request["address"], Path(request["shared_memory"]), responses)
            case "owners":
                messages.send(responses, {"can_keep": users.can_keep_owners(Path(request["directory"]))})
            case "container":
                _start_container(responses, attached, request["target_ids"])

    @contextlib.contextmanager
    def _visiting(self, network: int | None = None) -> Iterator[None]:
        """Enter the network with an open descriptor, if one is given, and return to the Node's after the block."""
        if network is not None:
            os.setns(network)
        try:
            yield
        finally:
            os.setns(self._network)

    def _create_pod_network(self, address: str, shared_memory: Path, responses: socket.socket) -> None:
        prepare = partial(_mount_shared_memory, shared_memory)
        with contextlib.ExitStack() as files:
            with users.new_user_namespace(0, 0, owning=Namespace.NETWORK, prepare=prepare) as created:
                descriptors = [files.enter_context((created / name).open("rb")).fileno() for name in _POD_NAMESPACES]
            network = descriptors[0]
            index = next(self._link_indexes)
            netlink.add_pod_link(index, network)
            with self._visiting(network):
                _set_up_loopback()
                netlink.set_up(netlink.POD_INDEX)
                netlink.add_address(netlink.POD_INDEX, address)
                netlink.add_default_route(netlink.POD_INDEX, GATEWAY)
            netlink.add_pod_route(index, address)
            messages.send(responses, {}, descriptors)


def _mount_shared_memory(point: Path) -> None:
    """Move this process into a new mount namespace, which has the file system for a pod's /dev/shm at ``point``."""
    namespaces.unshare(Namespace.MOUNT)
    namespaces.mount("tmpfs", point, "size=64m", MountFlag.NO_SETUID | MountFlag.NO_DEVICES | MountFlag.NO_EXEC)


def _set_up_loopback() -> None:
    netlink.set_up(netlink.LOOPBACK_INDEX)
    with contextlib.suppress(OSError):  # Without it, only ports below 1024 are unavailable.
        Path("/proc/sys/net/ipv4/ip_unprivileged_port_start").write_text("0", encoding="ascii")


def _give_pods_own_tcp_tables() -> None:
    """Give each network that is created from this one a hash table of its own for TCP connections.

    crdkit polls the listening ports of a starting pod, and each read of ``/proc/net/tcp`` scans the whole table. That
    of the machine takes milliseconds. See ``tcp_child_ehash_entries`` in the kernel's "IP Sysctl" documentation.
    """
    with contextlib.suppress(OSError):  # It needs Linux 6.1, and only saves time.
        Path("/proc/sys/net/ipv4/tcp_child_ehash_entries").write_text("1024", encoding="ascii")


def _start_container(control: socket.socket, attached: list[int], target_ids: list[int] | None) -> None:
    """Start the supervisor of a container. It takes two forks, since a PID namespace applies only to children.

    ``target_ids`` are the user and group of the container whose PID namespace the new one shares, if there is one.
    """
    if os.fork():
        return
    try:
        spec_file, output, network, mounts, pod_users, *target_namespaces = attached
        spec = _read_spec(spec_file)
        existing: dict[tuple[int, ...], int] = {(0, 0): pod_users}  # It owns the pod's network.
        pid_namespace = None
        if target_ids:
            pid_namespace, target_users = target_namespaces
            existing[tuple(target_ids)] = target_users  # A process can trace only those in its own user namespace.
        user_namespace = _user_namespace_for(spec.identity, existing)
        os.setns(network)
        os.setns(mounts)
        namespaces.unshare(Namespace.MOUNT)
        if pid_namespace is None:
            namespaces.unshare(Namespace.PID)
        if not os.fork():
            container_init.run(spec, control, output, user_namespace, pid_namespace)
    except (OSError, ValueError) as error:
        messages.send_error(control, error)
    finally:
        os._exit(0)


def _read_spec(descriptor: int) -> ContainerSpec:
    with os.fdopen(descriptor, "rb") as file:
        spec = ContainerSpec(*json.load(file))
    return spec._replace(mounts=[Mount(*mount) for mount in spec.mounts], identity=Identity(*spec.identity))


def _user_namespace_for(identity: Identity, existing: dict[tuple[int, ...], int]) -> int:
    """Return the descriptor of a container's user namespace, which is new unless one exists for its user and group."""
    user = os.getuid() if identity.user is None else identity.user
    group = os.getgid() if identity.group is None else identity.group
    if (user, group) in existing:
        return existing[user, group]
    with users.new_user_namespace(user, group) as created:
        return os.open(created / "user", os.O_RDONLY)
