"""Runs the command of ``crdkit envtest -- COMMAND`` with crdkit standing in for kube-apiserver and etcd."""

from __future__ import annotations

import contextlib
import fcntl
import os
import signal
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Final, TextIO

from crdkit.envtest.assets import Assets, environment
from crdkit.envtest.stand_in import POLL_SECONDS

STOP_TIMEOUT_SECONDS: Final = 20.0
_UNUSED: Final = (
    "crdkit envtest: the command did not start crdkit. "
    "A suite that sets DownloadBinaryAssets, UseExistingCluster or its own program paths ignores the stand-ins."
)


def run(command: Sequence[str], assets: Assets, report: Callable[[str], object]) -> int:
    """Run a test command with crdkit in place of envtest's kube-apiserver and etcd, and return its exit status.

    If signal N killed the command, the status is 128 + N. ``report`` is called with each message that the fake
    servers have for the user. Raises `OSError` if the command cannot be started.
    """
    with tempfile.TemporaryDirectory(prefix="crdkit-envtest-") as temporary:
        directory = Path(temporary)
        log_path = directory / "log"
        assets.write(directory, log_path)
        with (
            log_path.open("w+", encoding="utf-8", errors="replace") as file,
            subprocess.Popen(command, env=os.environ | environment(directory), close_fds=False) as process,  # noqa: S603
            _forwarding_signals(process),
        ):
            log = _RunLog(file, report)
            log.relay_until(lambda: process.poll() is not None)
            log.finish()
    return process.returncode if process.returncode >= 0 else 128 - process.returncode


class _RunLog:
    """Follows the log file to which the fake kube-apiserver and etcd processes write messages for the user.

    The file also serves to stop those processes. Deleting it makes them exit, and their locks on it show whether any
    is still running.
    """

    def __init__(self, file: TextIO, report: Callable[[str], object]) -> None:
        self._file, self._report = file, report
        self._seen: set[str] = set()

    def relay_until(self, done: Callable[[], bool]) -> None:
        """Show the user the messages of the fake kube-apiserver and etcd, without repeats, until ``done()`` is true."""
        while not done():
            self._relay()
            time.sleep(POLL_SECONDS)
        self._relay()

    def finish(self) -> None:
        """Stop any fake kube-apiserver and etcd processes still running, and warn if the tests never started one."""
        Path(self._file.name).unlink(missing_ok=True)
        deadline = time.monotonic() + STOP_TIMEOUT_SECONDS
        self.relay_until(lambda: self._try_lock() or time.monotonic() > deadline)
        if not self._try_lock():
            self._report(f"crdkit envtest: a server did not stop within {STOP_TIMEOUT_SECONDS:g} seconds")
        if not self._seen:
            self._report(_UNUSED)

    def _relay(self) -> None:
        for line in self._file.read().splitlines():
            if line and line not in self._seen:
                self._report(line)
            self._seen.add(line)

    def _try_lock(self) -> bool:
        try:
            fcntl.flock(self._file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            return False
        return True


@contextlib.contextmanager
def _forwarding_signals(process: subprocess.Popen[bytes]) -> Iterator[None]:
    def forward(number: int, _frame: object) -> None:
        # The terminal has already sent Ctrl-C to the command, and a second one makes Ginkgo skip its cleanup.
        if number != signal.SIGINT or not _is_in_foreground():
            process.send_signal(number)

    with contextlib.ExitStack() as restore:
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            if signal.getsignal(number) != signal.SIG_IGN:
                restore.callback(signal.signal, number, signal.signal(number, forward))
        yield


def _is_in_foreground() -> bool:
    try:
        with Path("/dev/tty").open("rb", buffering=0) as terminal:
            return os.tcgetpgrp(terminal.fileno()) == os.getpgrp()
    except OSError:  # there is no terminal
        return False
