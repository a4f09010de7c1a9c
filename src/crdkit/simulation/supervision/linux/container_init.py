"""The first process of a container. It sets up the file tree, and then starts the program and any other commands.

It has the process ID 1 in the container, so Linux kills all the others when it exits. See pid_namespaces(7).
"""

from __future__ import annotations

import contextlib
import fcntl
import os
import selectors
import signal
import socket
import subprocess
import sys
import termios
from collections.abc import Sequence
from pathlib import Path
from typing import Any, Final

assert sys.platform == "linux"

# ruff: noqa: E402 (for other platforms, mypy must stop before these imports)
from crdkit.simulation.supervision import messages
from crdkit.simulation.supervision.linux import namespaces, users
from crdkit.simulation.supervision.linux.file_tree import FileTree
from crdkit.simulation.supervision.linux.namespaces import Namespace
from crdkit.simulation.supervision.specs import ContainerSpec

_FORWARDED_SIGNALS: Final = (
    signal.SIGHUP,
    signal.SIGINT,
    signal.SIGQUIT,
    signal.SIGTERM,
    signal.SIGUSR1,
    signal.SIGUSR2,
)


def run(spec: ContainerSpec, control: socket.socket, output: int, user_namespace: int) -> None:
    """Run a container until its program exits or ``control`` is closed. Its programs are in ``user_namespace``.

    This process must be in new PID and mount namespaces. The first message on ``control`` has the ``pid`` of this
    process on the machine, and the last the program's exit ``status``. Raises `OSError` or `ValueError` if the program
    cannot be started.
    """
    assert os.getpid() == 1  # Otherwise the signal to all other processes would reach the machine's.
    pid = int(Path("/proc/self").readlink().name)
    os.umask(0o022)  # as in a container, whatever the user's is
    tree = FileTree(Path(spec.staging), user_namespace)
    tree.add_container_directories()
    for path in spec.empty_directories:
        tree.add_empty_directory(path)
    tree.add_volumes(spec.mounts, spec.keep)
    tree.enter(Path(spec.working_directory), is_read_only=spec.has_read_only_root)
    namespaces.enter(user_namespace)
    # Linux locks the mounts that are copied to another user namespace, so no capability can make them writable.
    namespaces.unshare(Namespace.MOUNT | Namespace.HOSTNAME | Namespace.IPC)
    socket.sethostname(spec.hostname)
    # Hooks often write to /proc/1/fd/1, which they may only open if this process has no more privileges than they.
    os.dup2(output, 1)
    os.dup2(output, 2)
    users.drop_privileges(spec.identity)
    init = _Init(spec, control, output)
    messages.send(control, {"pid": pid})
    status = init.supervise()
    messages.send(control, {"status": status})


class _Init:
    """Starts the program, and serves the requests to signal it or to run a command beside it."""

    def __init__(self, spec: ContainerSpec, control: socket.socket, output: int) -> None:
        self._environment = spec.environment
        self._control = control
        self._commands: dict[socket.socket, subprocess.Popen[bytes]] = {}
        """The commands that are running, by the channel that waits for their exit status."""
        self._signals, writer = os.pipe()
        os.set_blocking(writer, False)
        signal.set_wakeup_fd(writer)
        for number in (signal.SIGCHLD, *_FORWARDED_SIGNALS):
            signal.signal(number, lambda *_: None)  # The number arrives on the pipe.
        self._selector = selectors.DefaultSelector()
        self._selector.register(self._signals, selectors.EVENT_READ)
        self._selector.register(control, selectors.EVENT_READ)
        self._program = self._spawn(spec.arguments, [subprocess.DEVNULL, output, output])

    def supervise(self) -> int:
        """Serve requests until the program exits. Then kill the other processes, and return its exit status."""
        while self._program.returncode is None:
            source = self._selector.select()[0][0].fileobj
            if source == self._signals:
                self._on_signals(os.read(self._signals, 1024))
            elif source is self._control:
                self._on_request(messages.receive(self._control))
            elif isinstance(source, socket.socket):  # Nobody waits for this command any more.
                self._selector.unregister(source)
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(self._commands[source].pid, signal.SIGKILL)
        with contextlib.suppress(ProcessLookupError):
            os.kill(-1, signal.SIGKILL)
        self._reap(0)
        return _exit_status(self._program)

    def _on_signals(self, numbers: bytes) -> None:
        for number in numbers:
            if number != signal.SIGCHLD:
                os.kill(self._program.pid, number)  # as after `kill 1` in the container
        self._reap(os.WNOHANG)

    def _on_request(self, request: messages.Message | None) -> None:
        if request is None:  # crdkit has died.
            self._selector.unregister(self._control)
            os.kill(self._program.pid, signal.SIGKILL)
        elif "signal" in request.fields:
            os.kill(self._program.pid, request.fields["signal"])
        else:
            channel, *streams = request.descriptors
            self._start_command(request.fields, socket.socket(fileno=channel), streams)
            for stream in streams:
                os.close(stream)

    def _start_command(self, request: dict[str, Any], channel: socket.socket, streams: Sequence[int]) -> None:
        program, *arguments = request["arguments"]
        if program.startswith("/") and not os.path.exists(program):  # noqa: PTH110 (it may be no valid path)
            program = Path(program).name  # The image would have it there, and the machine may have it elsewhere.
        try:
            self._commands[channel] = self._spawn([program, *arguments], streams, has_terminal=request["has_terminal"])
        except (OSError, ValueError, subprocess.SubprocessError) as error:
            reason = getattr(error, "strerror", None) or error
            with contextlib.suppress(OSError):
                os.write(streams[2], f"crdkit: cannot run {program[:200]!r} from this machine: {reason}\n".encode())
            _report_exit(channel, 127 if isinstance(error, FileNotFoundError) else 126)
        else:
            self._selector.register(channel, selectors.EVENT_READ)

    def _spawn(
        self, arguments: Sequence[str], streams: Sequence[int], *, has_terminal: bool = False
    ) -> subprocess.Popen[bytes]:
        return subprocess.Popen(  # noqa: S603
            arguments,
            env=self._environment,
            stdin=streams[0],
            stdout=streams[1],
            stderr=streams[2],
            start_new_session=True,
            preexec_fn=_acquire_terminal if has_terminal else None,  # noqa: PLW1509 (this process has no threads)
        )

    def _reap(self, options: int) -> None:
        """Collect the children that have exited, including orphans, and report the exits of commands."""
        with contextlib.suppress(ChildProcessError):
            while (child := os.waitpid(-1, options))[0]:
                for process in (self._program, *self._commands.values()):
                    if process.pid == child[0] and process.returncode is None:
                        process.returncode = os.waitstatus_to_exitcode(child[1])
        for channel, command in list(self._commands.items()):
            if command.returncode is not None:
                del self._commands[channel]
                with contextlib.suppress(KeyError):  # It has been abandoned.
                    self._selector.unregister(channel)
                _report_exit(channel, _exit_status(command))


def _acquire_terminal() -> None:
    fcntl.ioctl(0, termios.TIOCSCTTY, 0)


def _exit_status(process: subprocess.Popen[bytes]) -> int:
    return process.returncode if process.returncode >= 0 else 128 - process.returncode


def _report_exit(channel: socket.socket, status: int) -> None:
    with channel, contextlib.suppress(ConnectionError):
        messages.send(channel, {"status": status})
