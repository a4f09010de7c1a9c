"""The supervisor of a container. It starts the program and any other commands, and reports how they exit.

The program is process 1 of the container, so Linux itself drops each signal for which the program has no handler.
The supervisor is process 1 of a PID namespace around that one, so the container cannot see it, and ends with it.
See pid_namespaces(7). A container that shares the PID namespace of another has neither of those two namespaces.
"""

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
from importlib.machinery import PathFinder
from pathlib import Path
from typing import Any, NamedTuple, NoReturn

assert sys.platform == "linux"

# ruff: noqa: E402 (for other platforms, mypy must stop before these imports)
from crdkit.simulation.supervision import messages
from crdkit.simulation.supervision.linux import users
from crdkit.simulation.supervision.linux.file_tree import FileTree
from crdkit.simulation.supervision.specs import ContainerSpec
from crdkit.system import namespaces
from crdkit.system.namespaces import Namespace


class _Program(NamedTuple):
    """The process ID of a container's program, and the descriptors of some of its namespaces."""

    pid: int
    pid_namespace: int
    user_namespace: int
    host_name_namespace: int


def run(
    spec: ContainerSpec, control: socket.socket, output: int, user_namespace: int, pid_namespace: int | None
) -> None:
    """Run a container until its program exits or ``control`` is closed. Its programs are in ``user_namespace``.

    This process must be in a new mount namespace, and in a new PID namespace unless the container shares
    ``pid_namespace``. The first message on ``control`` has the ``pid`` of this process on the machine, and the last
    the program's exit ``status``. Raises `OSError` if the program cannot be started.
    """
    pid = int(Path("/proc/self").readlink().name)
    os.umask(0o022)  # as in a container, whatever the user's is
    for number in signal.valid_signals() - {signal.SIGKILL, signal.SIGSTOP}:
        signal.signal(number, signal.SIG_DFL)  # The program would inherit an ignored signal.
    signal.signal(signal.SIGPIPE, lambda *_: None)
    if pid_namespace is None:
        namespaces.unshare(Namespace.PID)
    else:
        os.setns(pid_namespace)
    _detach_from_machine(output, keep=[control.fileno(), user_namespace])
    program = _start_program(spec, user_namespace)
    try:
        supervisor = _Supervisor(spec.environment, control, program)
        messages.send(control, {"pid": pid})
        status = supervisor.supervise()
    finally:
        if pid_namespace is not None:
            _kill_remaining_processes(program.host_name_namespace)
    messages.send(control, {"status": status})


def _detach_from_machine(output: int, keep: Sequence[int]) -> None:
    """Make ``output`` the standard streams, close all other descriptors but ``keep``, and shield this process.

    A container can see each copy of this process until that executes its command. See CVE-2016-9962.
    """
    for stream in (0, 1, 2):
        os.dup2(output, stream)
    for descriptor in {int(path.name) for path in Path("/proc/self/fd").iterdir()} - {0, 1, 2, *keep}:
        with contextlib.suppress(OSError):  # That of the listing is already closed.
            os.close(descriptor)
    namespaces.forbid_tracing()


def _forbid_imports() -> None:
    """Keep this process from loading a module from a file, which the container could have written."""
    sys.meta_path.remove(PathFinder)


def _start_program(spec: ContainerSpec, user_namespace: int) -> _Program:
    """Start the program in a new container. All later children of this process are in that container too."""
    ours, theirs = messages.new_channel()
    pid = os.fork()
    if not pid:
        ours.close()
        _become_program(spec, user_namespace, theirs)
    theirs.close()
    _forbid_imports()
    with ours:
        descriptors = _wait_for_step(ours)
        if not descriptors:
            raise OSError("the container has been killed before its start")
        processes, mounts, host_name, ipc = descriptors
        for namespace in (user_namespace, mounts, host_name, ipc):
            os.setns(namespace)
        os.chdir(spec.working_directory)
        users.drop_privileges(spec.identity)
        messages.send(ours, {})
        _wait_for_step(ours)  # The channel closes when the program is executed.
    return _Program(pid, processes, user_namespace, host_name)


def _wait_for_step(channel: socket.socket) -> list[int]:
    """Return the descriptors of the next message of `_become_program`, if any. Raises `OSError` if it has failed."""
    message = messages.receive(channel)
    if message and "error" in message.fields:
        raise OSError(message.fields["error"])
    return message.descriptors if message else []


def _become_program(spec: ContainerSpec, user_namespace: int, supervisor: socket.socket) -> NoReturn:
    """Set up the container, wait until the supervisor has entered it, and execute the program."""
    try:
        os.setsid()
        _enter_file_tree(spec, user_namespace)
        _forbid_imports()
        os.setns(user_namespace)
        # Linux locks the mounts that are copied to another user namespace, so no capability can make them writable.
        namespaces.unshare(Namespace.MOUNT | Namespace.HOSTNAME | Namespace.IPC)
        socket.sethostname(spec.hostname)
        os.dup2(os.open(os.devnull, os.O_RDWR), 0)  # The container's is on a read-only mount, unlike the machine's.
        descriptors = [os.open(f"/proc/self/ns/{name}", os.O_RDONLY) for name in ("pid", "mnt", "uts", "ipc")]
        messages.send(supervisor, {}, descriptors)
        if messages.receive(supervisor):
            users.drop_privileges(spec.identity)
            os.execvpe(spec.arguments[0], list(spec.arguments), spec.environment)  # noqa: S606
    except (OSError, ValueError) as error:
        messages.send_error(supervisor, error)
    finally:
        os._exit(1)


def _enter_file_tree(spec: ContainerSpec, user_namespace: int) -> None:
    tree = FileTree(Path(spec.staging), user_namespace)
    tree.add_container_directories()
    for path in spec.empty_directories:
        tree.add_empty_directory(path)
    tree.add_volumes(spec.mounts, spec.keep)
    for path in spec.shared_directories:
        tree.add_shared_directory(path)
    tree.enter(Path(spec.working_directory), is_read_only=spec.has_read_only_root)


def _kill_remaining_processes(host_name_namespace: int) -> None:
    """Kill the processes of a container in a shared PID namespace. They alone are in its host name namespace."""
    namespace = os.fstat(host_name_namespace)
    seen = set()
    with contextlib.suppress(FileNotFoundError):  # This process is listed only if /proc is the machine's.
        seen.add(Path("/proc/self").resolve(strict=True))
    has_killed = True
    while has_killed:  # One may have forked meanwhile.
        has_killed = False
        for directory in {path for path in Path("/proc").iterdir() if path.name.isdigit()} - seen:
            seen.add(directory)
            with contextlib.suppress(OSError), contextlib.ExitStack() as cleanup:  # It has exited, or is not ours.
                process = os.open(directory, os.O_RDONLY)
                cleanup.callback(os.close, process)
                if os.path.samestat(os.stat("ns/uts", dir_fd=process), namespace):
                    namespaces.send_signal(process, signal.SIGKILL)
                    has_killed = True


class _Supervisor:
    """Serves the requests to signal a ``program``, or to run a command beside it."""

    def __init__(self, environment: dict[str, str], control: socket.socket, program: _Program) -> None:
        self._environment = environment
        self._control = control
        self._program = program
        self._return_code: int | None = None
        self._commands: dict[socket.socket, subprocess.Popen[bytes]] = {}
        """The commands that are running, by the channel that waits for their exit status."""
        self._exits, writer = os.pipe()
        os.set_blocking(writer, False)
        signal.set_wakeup_fd(writer)
        signal.signal(signal.SIGCHLD, lambda *_: None)  # The signal arrives on the pipe.
        self._selector = selectors.DefaultSelector()
        self._selector.register(self._exits, selectors.EVENT_READ)
        self._selector.register(control, selectors.EVENT_READ)

    def supervise(self) -> int:
        """Serve requests until the program exits, which kills the other processes, and return its exit status."""
        self._reap()  # It may have exited before there was a handler.
        while self._return_code is None:
            source = self._selector.select()[0][0].fileobj
            if source == self._exits:
                os.read(self._exits, 1024)
                self._reap()
            elif source is self._control:
                self._on_request(messages.receive(self._control))
            elif isinstance(source, socket.socket):  # Nobody waits for this command any more.
                self._selector.unregister(source)
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(self._commands[source].pid, signal.SIGKILL)
        return _exit_status(self._return_code)

    def _on_request(self, request: messages.Message | None) -> None:
        if request is None:  # crdkit has died.
            self._selector.unregister(self._control)
            os.kill(self._program.pid, signal.SIGKILL)
        elif "signal" in request.fields:
            os.kill(self._program.pid, request.fields["signal"])
        elif "open_terminal" in request.fields:
            _send_terminal(socket.socket(fileno=request.descriptors[0]))
        elif "open_namespaces" in request.fields:
            with socket.socket(fileno=request.descriptors[0]) as responses, contextlib.suppress(ConnectionError):
                shared = [self._program.pid_namespace, self._program.user_namespace]
                messages.send(responses, {"ids": [os.getuid(), os.getgid()]}, shared)
        else:
            channel, *streams = request.descriptors
            self._start_command(request.fields, socket.socket(fileno=channel), streams)
            for stream in streams:
                os.close(stream)

    def _start_command(self, request: dict[str, Any], channel: socket.socket, streams: Sequence[int]) -> None:
        program, *arguments = request["arguments"]
        if program.startswith("/") and not Path(program).exists():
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
        self, arguments: Sequence[str], streams: Sequence[int], *, has_terminal: bool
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

    def _reap(self) -> None:
        """Collect the children that have exited, and report the exits of commands."""
        with contextlib.suppress(ChildProcessError):
            while (child := os.waitpid(-1, os.WNOHANG))[0]:
                return_code = os.waitstatus_to_exitcode(child[1])
                if child[0] == self._program.pid:
                    self._return_code = return_code
                for command in self._commands.values():
                    if command.pid == child[0]:
                        command.returncode = return_code
        for channel, command in list(self._commands.items()):
            if command.returncode is not None:
                del self._commands[channel]
                with contextlib.suppress(KeyError):  # It has been abandoned.
                    self._selector.unregister(channel)
                _report_exit(channel, _exit_status(command.returncode))


def _send_terminal(channel: socket.socket) -> None:
    """Open a pseudo-terminal, and send both of its ends, or else the error."""
    with channel, contextlib.suppress(ConnectionError), contextlib.ExitStack() as cleanup:
        try:
            ends = os.openpty()
        except OSError as error:
            messages.send(channel, {"error": f"cannot open a terminal: {error.strerror}"})
            return
        for end in ends:
            cleanup.callback(os.close, end)
        messages.send(channel, {}, ends)


def _acquire_terminal() -> None:
    fcntl.ioctl(0, termios.TIOCSCTTY, 0)


def _exit_status(return_code: int) -> int:
    return return_code if return_code >= 0 else 128 - return_code


def _report_exit(channel: socket.socket, status: int) -> None:
    with channel, contextlib.suppress(ConnectionError):
        messages.send(channel, {"status": status})
