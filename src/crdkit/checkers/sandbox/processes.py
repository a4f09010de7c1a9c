"""Runs a program with limits on its time, its memory and its output."""

import os
import shutil
import signal
import subprocess
import tempfile
import threading
import time
from collections.abc import Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import IO, Any, Final, NamedTuple

from crdkit.checkers.sandbox import access, variables
from crdkit.checkers.sandbox.access import Access
from crdkit.system import SYSTEM

TIMEOUT_SECONDS: Final = 300
_FATAL_SIGNALS: Final = ("SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT")
"""The signals that end a checker, by name because Windows lacks the last two."""
_MAX_MEMORY_BYTES: Final = 4 << 30
_MAX_FILE_BYTES: Final = 1 << 30
_MAX_STDERR_BYTES: Final = 16 << 20
_CHUNK_BYTES: Final = 1 << 16
_POLL_SECONDS: Final = 0.1


class ProcessError(Exception):
    """A program could not be started, or has exceeded a limit. The message can follow the program's name."""


class Command(NamedTuple):
    """A program to run, with all of its ``environment``. The first argument is its path, from `which`.

    With ``access``, the kernel confines the program if it can, which `access.why_not_enforced` reports.
    """

    arguments: Sequence[str]
    environment: Mapping[str, str]
    directory: Path | None = None
    access: Access | None = None


class Result(NamedTuple):
    """The exit status and the output of a program."""

    status: int
    stdout: bytes
    stderr: bytes

    @property
    def reason(self) -> str:
        """The error output on one line, or the exit status if there is none."""
        return " ".join(self.stderr.decode(errors="replace").split()) or f"exit status {self.status}"


def which(name: str) -> Path | None:
    """Return the path of a program. Unlike `shutil.which`, this never looks in the working directory."""
    for directory in variables.search_path():
        for suffix in SYSTEM.program_suffixes():
            path = Path(directory, name + suffix)
            if os.access(path, os.X_OK) and path.is_file():
                return path
    return None


def skipped(name: str) -> Path | None:
    """Return the program that a shell would run, if `which` skips it because its directory in ``PATH`` is relative."""
    path = shutil.which(name)
    return Path(path) if path and not Path(path).is_absolute() else None


def run(command: Command, max_bytes: int, stdin: bytes = b"") -> Result:
    """Run a program that may print ``max_bytes``, and wait for it. Raises `ProcessError`."""
    deadline = time.monotonic() + TIMEOUT_SECONDS
    with (
        cleanup_before_termination(),
        _input(stdin) as source,
        _started(command, source, subprocess.PIPE, subprocess.PIPE) as process,
    ):
        _limit_resources(process.pid)
        assert process.stdout
        assert process.stderr
        stdout = _Reader(process.stdout, max_bytes)
        stderr = _Reader(process.stderr, _MAX_STDERR_BYTES)
        _wait([stdout, stderr], deadline)
        try:
            status = process.wait(deadline - time.monotonic())
        except subprocess.TimeoutExpired as error:
            raise _timeout() from error
    return Result(status, bytes(stdout.content), bytes(stderr.content))


def run_interactively(command: Command, stdin: IO[Any] | None) -> Result:
    """Run a program of the user's that may prompt on standard error, without limits. Raises `ProcessError`."""
    with _started(command, stdin or subprocess.DEVNULL, subprocess.PIPE, None) as process:
        stdout, _ = process.communicate()
    return Result(process.returncode, stdout, b"")


@contextmanager
def paused(command: Command) -> Iterator[int]:
    """Provide the process ID of a program that has begun to print, and is blocked because nothing reads the rest.

    The program must print more than 8 KiB. Raises `ProcessError`.
    """
    reading, writing = SYSTEM.narrow_pipe()
    with open(reading, "rb", buffering=0) as stream, ExitStack() as cleanup:  # noqa: PTH123 (a descriptor)
        with open(writing, "wb") as output:  # noqa: PTH123
            process = cleanup.enter_context(_started(command, subprocess.DEVNULL, output, subprocess.DEVNULL))
        first_byte = threading.Thread(target=stream.read, args=(1,), daemon=True)
        first_byte.start()
        _wait([first_byte], time.monotonic() + TIMEOUT_SECONDS)
        yield process.pid


@contextmanager
def cleanup_before_termination() -> Iterator[None]:
    """Let the ``with`` block clean up before a signal ends the process, as SIGTERM does, or Ctrl-C in a worker.

    A renderer has a session of its own and does not get the signal, so it would otherwise outlive crdkit.
    """
    received: list[int] = []

    def interrupt(number: int, _frame: object) -> None:
        received.append(number)
        if len(received) == 1:  # A second signal must not interrupt the cleanup.
            raise KeyboardInterrupt

    is_main_thread = threading.current_thread() is threading.main_thread()
    numbers = [number for number in signal.Signals if number.name in _FATAL_SIGNALS] if is_main_thread else []
    fatal = [number for number in numbers if signal.getsignal(number) is signal.SIG_DFL]
    try:
        for number in fatal:
            signal.signal(number, interrupt)
        yield
    finally:
        for number in fatal:
            signal.signal(number, signal.SIG_DFL)
        if received:
            signal.raise_signal(received[0])


@contextmanager
def _input(content: bytes) -> Iterator[IO[bytes] | int]:
    if not content:
        yield subprocess.DEVNULL
        return
    with tempfile.TemporaryFile() as file:
        file.write(content)
        file.seek(0)
        yield file


@contextmanager
def _started(
    command: Command, stdin: IO[Any] | int, stdout: IO[Any] | int, stderr: int | None
) -> Iterator[subprocess.Popen[bytes]]:
    """Provide a running process. If it still runs at the end, as after Ctrl-C, it is killed with its descendants."""

    def start() -> subprocess.Popen[bytes]:
        return subprocess.Popen(  # noqa: S603 (no shell, and the caller has chosen the program)
            command.arguments,
            bufsize=0,
            stdin=stdin,
            stdout=stdout,
            stderr=stderr,
            cwd=command.directory,
            env=command.environment,
            # Ctrl-C would end kustomize before its Helm, which could then no longer be found.
            start_new_session=command.access is not None,
        )

    try:
        if command.access and not access.why_not_enforced():
            process = access.call_confined(command.access, start)
        else:
            process = start()
    except (OSError, ValueError) as error:
        raise ProcessError(f"failed: {error}") from error
    try:
        yield process
    finally:
        if process.poll() is None:
            _kill_descendants(process.pid)
            process.kill()
            process.wait()


def _limit_resources(pid: int) -> None:
    """Bound a process's memory and files. The limit on CPU time ends it even if crdkit itself is killed."""
    cpu_seconds = 2 * int(TIMEOUT_SECONDS) + 1
    SYSTEM.limit_process(pid, memory_bytes=_MAX_MEMORY_BYTES, file_bytes=_MAX_FILE_BYTES, cpu_seconds=cpu_seconds)


def _kill_descendants(pid: int) -> None:
    import psutil  # noqa: PLC0415 (rarely needed)

    with suppress(psutil.Error):  # Any of them may have ended meanwhile.
        for descendant in psutil.Process(pid).children(recursive=True):
            with suppress(psutil.Error):
                descendant.kill()


class _Reader(threading.Thread):
    """Collects the ``content`` of a stream until that ends or exceeds a limit, and then closes the stream."""

    def __init__(self, stream: IO[bytes], max_bytes: int) -> None:
        super().__init__(daemon=True)
        self.content = bytearray()
        self.max_bytes = max_bytes
        self._stream = stream
        self.start()

    def run(self) -> None:
        with self._stream:
            while len(self.content) <= self.max_bytes and (chunk := self._stream.read(_CHUNK_BYTES)):
                self.content += chunk


def _wait(threads: Sequence[threading.Thread], deadline: float) -> None:
    """Wait for threads in short steps, which on Windows is the only way to notice Ctrl-C. Raises `ProcessError`."""
    readers = [thread for thread in threads if isinstance(thread, _Reader)]
    while True:
        running = [thread for thread in threads if thread.is_alive()]
        for reader in readers:
            if len(reader.content) > reader.max_bytes:
                raise ProcessError(f"printed more than {reader.max_bytes} bytes")
        if not running:
            return
        if time.monotonic() > deadline:
            raise _timeout()
        running[0].join(_POLL_SECONDS)


def _timeout() -> ProcessError:
    return ProcessError(f"timed out after {TIMEOUT_SECONDS} seconds")
