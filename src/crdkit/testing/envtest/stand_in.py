"""Lets the fake kube-apiserver and etcd processes show messages to the user, and makes them exit with the tests.

envtest discards the output of its servers, and leaves them running if the test process crashes or is interrupted.
"""

import contextlib
import fcntl
import os
import signal
import sys
import threading
import time
from pathlib import Path
from typing import Final

from crdkit.system import streams

PARENT_VARIABLE: Final = "CRDKIT_ENVTEST_PARENT"
"""The ID of the test process. The shell script records it, since the process may exit while Python starts."""
LOG_VARIABLE: Final = "CRDKIT_ENVTEST_LOG"
"""The run log of ``crdkit envtest -- COMMAND``. Stand-ins lock it while they run, and exit when it is deleted."""
HELP: Final = "This program is a stand-in for tests. See: crdkit envtest --help"
TRACE_SUFFIX: Final = ".trace"
POLL_SECONDS: Final = 0.1
_WATCHDOG_SECONDS: Final = 1.0
"""The time between checks for a test process that has crashed. Each check interrupts the server."""


class StandIn:
    """Lets a fake envtest binary show messages to the user, and stops its process when the tests end.

    ``program`` is the name of the binary, such as ``etcd``. The constructor starts a thread that waits for the tests
    to end and then sends this process SIGTERM.
    """

    def __init__(self, program: str) -> None:
        self._program = program
        self._parent = int(os.environ[PARENT_VARIABLE])
        self._log_path = os.environ.get(LOG_VARIABLE, "")
        self._log: int | None = None
        if self._log_path:
            self._log = os.open(self._log_path, os.O_WRONLY | os.O_APPEND)
            fcntl.flock(self._log, fcntl.LOCK_SH)
            if program == "kube-apiserver":
                os.write(self._log, b"\n")  # shows that the tests used crdkit
        threading.Thread(target=self._terminate_after_run, name="envtest-watchdog", daemon=True).start()

    def report(self, message: str) -> None:
        """Show the user a message from our substitute for kube-apiserver or etcd, whose output envtest discards.

        Under ``crdkit envtest -- COMMAND``, the message goes to a log file that this command prints. Otherwise it
        goes to the terminal or, if there is none, to the standard error of the Go test binary.
        """
        line = f"crdkit envtest: {self._program}: {message}\n"
        sys.stderr.write(line)
        if self._log is not None:
            with contextlib.suppress(OSError):  # A full disk must not fail the request that has caused the message.
                streams.write_lines(self._log, line.encode(errors="replace"))
            return
        for path in ("/dev/tty", f"/proc/{self._parent}/fd/2"):
            with (
                contextlib.suppress(OSError),
                open(path, "a", encoding="utf-8", errors="replace", opener=_open_existing) as output,
            ):
                output.write(line)
                return

    def trace_file(self) -> Path | None:
        """Return where ``crdkit envtest -- COMMAND`` expects this server's trace, or None without that command."""
        return (
            Path(self._log_path).with_name(f"{time.time_ns()}-{os.getpid()}{TRACE_SUFFIX}") if self._log_path else None
        )

    def _terminate_after_run(self) -> None:
        while os.getppid() == self._parent and (self._log is None or Path(self._log_path).exists()):
            time.sleep(_WATCHDOG_SECONDS)
        os.kill(os.getpid(), signal.SIGTERM)


def _open_existing(path: str, flags: int) -> int:
    return os.open(path, flags & ~os.O_CREAT | os.O_NONBLOCK)  # a pipe may have no reader
