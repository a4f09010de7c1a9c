"""`Command`, a child process that is stopped with all its descendants, however crdkit ends."""

import asyncio
import contextlib
import json
import os
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import IO, Any, Self

from crdkit.isolation.cover import cover
from crdkit.isolation.survey import survey
from crdkit.simulation.supervision.isolation import helper_command


class Command:
    """Runs a program, which shares crdkit's terminal and open files. Use it as a context manager. POSIX only.

    A small process in between, the reaper, stops the program and its descendants when the program exits, when the
    block ends, or when crdkit dies. In the last case, it also deletes the directory ``temporary``. ``output`` receives
    standard output and error. A command that ``is_detached`` has no terminal, no input and no other file of crdkit.

    With ``kubeconfig``, the user's own clusters are hidden, and clients find the server in that file. If it is the
    empty string, they find none. A failed command without ``output`` prints a note if that took a separate ``HOME``. On
    Linux, the program can be in the network of the process ``network_of``.
    """

    def __init__(
        self,
        arguments: Sequence[str],
        environment: Mapping[str, str],
        *,
        temporary: Path | None = None,
        kubeconfig: str | None = None,
        network_of: int | None = None,
        output: IO[Any] | None = None,
        is_detached: bool = False,
    ) -> None:
        reader, writer = os.pipe()
        self._lifeline = os.fdopen(writer, "wb", buffering=0)
        os.set_inheritable(reader, True)
        settings = [reader, str(temporary or ""), kubeconfig, network_of, output is None]
        reaper = helper_command("reaper", json.dumps(settings))
        files: dict[str, Any] = {"close_fds": False}  # make passes its job server in inherited files
        if is_detached:
            files = {"pass_fds": [reader], "stdin": subprocess.DEVNULL, "start_new_session": True}
        try:
            self._reaper = subprocess.Popen(  # noqa: S603
                [*reaper, *arguments], env=environment, stdout=output, stderr=output, **files
            )
        finally:
            os.close(reader)

    @property
    def pid(self) -> int:
        """The process ID of the reaper, from which all of the program's processes descend."""
        return self._reaper.pid

    def poll(self) -> int | None:
        """Return the exit status as `wait` does, or None if a process is still running."""
        return None if self._reaper.poll() is None else self.wait()

    def wait(self) -> int:
        """Wait until all processes are gone, and return the program's exit status as a shell would report it."""
        status = self._reaper.wait()
        return status if status >= 0 else 128 - status

    def send_signal(self, number: int) -> None:
        """Send a signal to the program, unless it has exited."""
        with contextlib.suppress(BrokenPipeError, ValueError):
            self._lifeline.write(bytes([number]))

    def forward(self, number: int, _frame: object = None) -> None:
        """Pass on a signal that crdkit received. Install this as the handler of each of `forwarded_signals`."""
        # The terminal has already sent Ctrl-C to the program, and a second one makes Ginkgo skip its cleanup.
        if not _has_come_from_terminal(number):
            self.send_signal(number)

    def stop(self) -> int:
        """Send SIGTERM to all processes, kill those that remain after some seconds, and return the exit status."""
        self.send_signal(0)
        status = self.wait()
        self._lifeline.close()
        return status

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.stop()


@contextlib.contextmanager
def guarded_directory(prefix: str) -> Iterator[Path]:
    """Provide a private temporary directory that is deleted even if crdkit is killed with its whole process group."""
    directory = tempfile.TemporaryDirectory(prefix=prefix)
    path = Path(directory.name)
    with Command((), os.environ, temporary=path, is_detached=True), directory:
        yield path


def print_home_note() -> None:
    """Print the note that a failed `Command` prints, for a caller that has captured the output of its commands."""
    with Command(["/bin/sh", "-c", "exit 1"], os.environ, kubeconfig="") as command:
        command.wait()


async def run_in_foreground(
    arguments: Sequence[str], environment: Mapping[str, str], *, temporary: Path | None, kubeconfig: str
) -> int:
    """Run a program on any platform, and return its exit status. The arguments are those of `Command`.

    A signal to stop is left to the program, so that it can still use the server while it cleans up.
    """
    if sys.platform == "win32":
        from crdkit.simulation.supervision import windows  # noqa: PLC0415 (Windows only)

        with cover(survey(), has_server=True) as covered, covered.point_at(kubeconfig):
            return await windows.run(list(map(covered.for_argument, arguments)), covered.for_child(environment))
    with Command(arguments, environment, temporary=temporary, kubeconfig=kubeconfig) as command:
        for number in forwarded_signals():
            asyncio.get_running_loop().add_signal_handler(number, command.forward, number)
        return await asyncio.to_thread(command.wait)


def forwarded_signals() -> list[int]:
    """Return the signals that ask a program to stop, except those that are ignored, as under nohup."""
    numbers = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP, signal.SIGQUIT)
    return [number for number in numbers if signal.getsignal(number) != signal.SIG_IGN]


def _has_come_from_terminal(number: int) -> bool:
    if number not in (signal.SIGINT, signal.SIGQUIT):
        return False
    try:
        with Path("/dev/tty").open("rb", buffering=0) as terminal:
            return os.tcgetpgrp(terminal.fileno()) == os.getpgrp()
    except OSError:  # there is no terminal
        return False
