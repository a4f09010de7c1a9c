"""`Runtime`, which creates private networks and containers with Linux namespaces, through a helper process.

A socket belongs to the network in which it was created. So the helper stays inside, and hands sockets out.
This module can be imported on any system. Only the helper imports the package ``linux``.
"""

import asyncio
import contextlib
import json
import os
import socket
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path
from typing import Any, Final, Self, override

from crdkit.simulation.supervision import messages, pipes
from crdkit.simulation.supervision.isolation import helper_command
from crdkit.simulation.supervision.network import Network
from crdkit.simulation.supervision.specs import ContainerSpec
from crdkit.system import SYSTEM

KILLED: Final = 137
"""The exit status of a process after SIGKILL."""
_SEND_SECONDS: Final = 30


class Runtime:
    """A helper process with a network of its own, which has only loopback at first. Create it with `start`.

    The methods raise `OSError`. Call `close` when done, after all containers have ended.
    """

    def __init__(self, channel: socket.socket, process: subprocess.Popen[bytes]) -> None:
        self._channel = channel
        self._process = process
        self.network = PrivateNetwork(self, [])

    @classmethod
    async def start(cls, temporary: Path | None = None) -> Self:
        """Start a runtime, which deletes the directory ``temporary`` if crdkit dies. Needs Linux user namespaces."""
        if not SYSTEM.has_namespaces:
            raise OSError(f"{sys.platform} has no namespaces")
        channel, theirs = messages.new_channel()
        channel.settimeout(_SEND_SECONDS)
        with theirs:
            command = helper_command("linux.runtime_process", str(theirs.fileno()), str(temporary or ""))
            command = helper_command("linux.launcher", str(theirs.fileno()), *command)
            # Each process in a container begins as a copy of the helper, so the helper must have no credentials.
            variables = {name: os.environ[name] for name in ("LD_LIBRARY_PATH",) if name in os.environ}
            process = subprocess.Popen(  # noqa: S603, ASYNC220
                command, env=variables, stdin=subprocess.DEVNULL, pass_fds=[theirs.fileno()], start_new_session=True
            )
        runtime = cls(channel, process)
        async with contextlib.AsyncExitStack() as cleanup:
            cleanup.push_async_callback(runtime.close)
            await _response(channel)
            cleanup.pop_all()
        return runtime

    @property
    def pid(self) -> int:
        """The ID of the helper process, whose network another process can join."""
        return self._process.pid

    async def add_address(self, address: str) -> None:
        """Give the runtime's network one more IPv4 address."""
        await self.request({"operation": "address", "address": address})

    async def route_pods(self) -> None:
        """Make the runtime's network the gateway of pods. It then has every address that is not a pod's."""
        await self.request({"operation": "route"})

    async def create_network(self, address: str, shared_memory: Path) -> PrivateNetwork:
        """Create the network of a pod with an IPv4 address, and link it to the runtime's.

        For the containers in this network, the directory ``shared_memory`` is a source of mounts with 64 MiB of memory.
        """
        response = await self.request({"operation": "network", "address": address, "shared_memory": str(shared_memory)})
        return PrivateNetwork(self, response.descriptors)

    async def can_keep_owners(self, directory: Path) -> bool:
        """Return whether mounts from a directory can keep their owners, and containers can have any groups."""
        response = await self.request({"operation": "owners", "directory": str(directory)})
        return bool(response.fields["can_keep"])

    async def run(
        self, spec: ContainerSpec, network: PrivateNetwork, output: int, target: RunningContainer | None = None
    ) -> RunningContainer:
        """Start a program in a new container, which shares the PID namespace of ``target`` if there is one.

        Its standard output and error are the descriptor ``output``. That should be a pipe, since a program can change
        the mode and content of a file behind it.
        """
        with contextlib.ExitStack() as cleanup, contextlib.ExitStack() as files:
            spec_file = files.enter_context(tempfile.TemporaryFile(dir=spec.staging))
            spec_file.write(json.dumps(spec).encode())
            spec_file.seek(0)
            shared = await target.open_namespaces() if target else messages.Message({}, [])
            for descriptor in shared.descriptors:
                files.callback(os.close, descriptor)
            attached = [spec_file.fileno(), output, *network.descriptors, *shared.descriptors]
            request = {"operation": "container", "target_ids": shared.fields.get("ids")}
            control = cleanup.enter_context(_send_request(self._channel, request, attached))
            response = await _response(control)
            cleanup.pop_all()
        return RunningContainer(control, response.fields["pid"])

    async def request(self, fields: dict[str, Any], attached: Sequence[int] = ()) -> messages.Message:
        """Send a request to the helper process, and return its response."""
        with _send_request(self._channel, fields, attached) as responses:
            return await _response(responses)

    async def close(self) -> None:
        """End the connections in the runtime's network, and the helper process."""
        await self.network.close()
        self._process.kill()
        self._channel.close()
        await asyncio.to_thread(self._process.wait)


class PrivateNetwork(Network):
    """The network of a pod with the open ``descriptors`` of its namespaces, or without any that of the runtime."""

    def __init__(self, runtime: Runtime, descriptors: list[int]) -> None:
        super().__init__()
        self._runtime = runtime
        self._is_closed = False
        self.descriptors = descriptors

    @override
    async def new_socket(self, socket_type: socket.SocketKind = socket.SOCK_STREAM) -> socket.socket:
        if self._is_closed:
            raise OSError("the network has been closed")
        response = await self._runtime.request({"operation": "socket", "type": socket_type}, self.descriptors)
        created = socket.socket(fileno=response.descriptors[0])
        created.setblocking(False)
        return created

    @override
    async def close(self) -> None:
        self._is_closed = True
        while self.descriptors:
            os.close(self.descriptors.pop())
        await super().close()


class RunningContainer:
    """A container whose program has started. ``pid`` is the process from which all of its processes descend."""

    def __init__(self, control: socket.socket, pid: int) -> None:
        self._control = control
        self.pid = pid

    def send_signal(self, number: int) -> None:
        """Send a signal to the program. As process 1, it gets only SIGKILL and the signals that it handles."""
        with contextlib.suppress(OSError):
            messages.send(self._control, {"signal": number})

    async def wait(self) -> int:
        """Wait until all processes are gone, and return the program's exit status. Cancelling this kills them."""
        with self._control:
            return await _exit_status(self._control)

    async def open_terminal(self) -> tuple[int, int]:
        """Return the descriptors of a new pseudo-terminal in the container, as `os.openpty` does. Raises `OSError`.

        A terminal of the machine would have no name in the container's /dev, and ``tty`` would fail.
        """
        with _send_request(self._control, {"open_terminal": True}, []) as responses:
            controller, terminal = (await _response(responses)).descriptors
        return controller, terminal

    async def open_namespaces(self) -> messages.Message:
        """Return the container's PID and user namespaces, and the ``ids`` of its user and group. Raises `OSError`."""
        with _send_request(self._control, {"open_namespaces": True}, []) as responses:
            return await _response(responses)

    def execute(self, arguments: Sequence[str], streams: Sequence[int], *, has_terminal: bool) -> asyncio.Task[int]:
        """Start a command in the container, with three descriptors as its standard streams. Raises `OSError`.

        The task returns the exit status. Cancelling it kills the command.
        """
        responses = _send_request(self._control, {"arguments": arguments, "has_terminal": has_terminal}, streams)
        task = asyncio.create_task(_exit_status(responses))
        task.add_done_callback(lambda _: responses.close())
        return task


async def isolation_error() -> str:
    """Return why this machine cannot give programs a network of their own, or an empty string if it can."""
    try:
        runtime = await Runtime.start()
    except OSError as error:
        return str(error)
    await runtime.close()
    return ""


def _send_request(channel: socket.socket, fields: dict[str, Any], attached: Sequence[int]) -> socket.socket:
    """Send a request, and return the channel on which its responses arrive."""
    ours, theirs = messages.new_channel()
    with theirs, contextlib.ExitStack() as cleanup:
        cleanup.enter_context(ours)
        messages.send(channel, fields, [theirs.fileno(), *attached])
        cleanup.pop_all()
    ours.setblocking(False)
    return ours


async def _response(channel: socket.socket) -> messages.Message:
    await pipes.wait_until_readable(channel.fileno())
    response = messages.receive(channel)
    if response is None:
        raise OSError("crdkit's container runtime has exited")
    if "error" in response.fields:
        raise OSError(response.fields["error"])
    return response


async def _exit_status(channel: socket.socket) -> int:
    try:
        return int((await _response(channel)).fields["status"])
    except OSError:  # The container's supervisor has been killed, and all others with it.
        return KILLED
