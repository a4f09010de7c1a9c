"""Runs the command of ``crdkit envtest -- COMMAND`` with crdkit standing in for kube-apiserver and etcd."""

import contextlib
import fcntl
import os
import signal
import sys
import time
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Final, TextIO

from crdkit.apiserver.directories import default_cache_directory
from crdkit.isolation.cover import python_site_variables
from crdkit.isolation.plan import go_cache_variables
from crdkit.simulation.supervision.command import Command, forwarded_signals, guarded_directory
from crdkit.system import SYSTEM
from crdkit.testing.envtest import advice, go_cache, parts
from crdkit.testing.envtest.assets import Assets, environment
from crdkit.testing.envtest.project import find_project
from crdkit.testing.envtest.stand_in import LOG_VARIABLE, POLL_SECONDS, TRACE_SUFFIX

STOP_TIMEOUT_SECONDS: Final = 20.0
EXIT_UNUSED: Final = 1
_FIRST_SHELL_STATUS: Final = 126
"""From here on, an exit status means that the command could not start or was killed."""
_DOWNLOADED: Final = """\
crdkit envtest: the suite downloaded kube-apiserver {version}, so tests ran against that instead of crdkit.
  Pass --kube-version {version}."""


def run(
    command: Sequence[str],
    assets: Assets,
    report: Callable[[str], object],
    *,
    allow_unused: bool,
    trace_file: Path | None = None,
) -> int:
    """Run a test command with crdkit in place of envtest's kube-apiserver and etcd, and return its exit status.

    If signal N killed the command, the status is 128 + N. A command that never starts the API server fails, unless
    ``allow_unused`` is set, and so does one that downloads a real server. ``report`` is called with each message
    for the user. The traces of all servers are joined in ``trace_file``, or after a failure in the cache directory.
    The user's own clusters are hidden from the command.
    """
    project = find_project(command, Path.cwd())
    # The servers' traces are written there with their Secrets, which are hidden only when they are joined.
    with guarded_directory("crdkit-envtest-") as directory, contextlib.ExitStack() as stack:
        programs = _install(assets, directory)
        record = go_cache.record(command, project, programs, assets.server_options, allow_unused=allow_unused)
        cache = go_cache.Results(None if trace_file else record)
        log = _RunLog(stack.enter_context((directory / "log").open("w+", encoding="utf-8", errors="replace")), report)
        variables = os.environ | environment(programs) | {LOG_VARIABLE: str(directory / "log")}
        variables |= go_cache_variables(os.environ, cache.key) | python_site_variables()
        child = stack.enter_context(Command(command, variables, temporary=directory, kubeconfig=""))
        for number in forwarded_signals():
            stack.callback(signal.signal, number, signal.signal(number, child.forward))
        log.relay_until(lambda: child.poll() is not None)
        log.finish()
        downloaded = assets.downloaded_versions(programs)
        status = child.wait()
        # Joining large traces takes a while, and their private parts must not stay behind.
        for number in forwarded_signals():
            signal.signal(number, lambda received, _: sys.exit(128 + received))
        if log.server_started:
            for line in parts.conclude(sorted(directory.glob(f"*{TRACE_SUFFIX}")), trace_file, has_failed=status != 0):
                report(line)
        if (log.server_started or allow_unused) and not downloaded:
            cache.keep()
    if downloaded:
        report(_DOWNLOADED.format(version=downloaded[0]))
        return status or EXIT_UNUSED
    if log.server_started or allow_unused or status >= _FIRST_SHELL_STATUS or (cache.is_known and not status):
        return status
    report(advice.after_failure(project, assets.version) if status else advice.after_success(project))
    return status or EXIT_UNUSED


def _install(assets: Assets, temporary: Path) -> Path:
    """Return a directory with the stand-ins. It is the same in each run, if the user has a cache directory."""
    with contextlib.suppress(OSError):
        (cache := default_cache_directory() / "envtest").mkdir(parents=True, exist_ok=True)
        if os.access(cache, os.W_OK) and not SYSTEM.is_shared_directory(cache):
            return assets.install(cache)
    assets.write(temporary)
    return temporary


class _RunLog:
    """Follows the log file to which the fake kube-apiserver and etcd processes write messages for the user.

    The file also serves to stop those processes. Deleting it makes them exit, and their locks on it show whether any
    is still running.
    """

    def __init__(self, file: TextIO, report: Callable[[str], object]) -> None:
        self._file, self._report = file, report
        self._seen: set[str] = set()

    @property
    def server_started(self) -> bool:
        """Whether the fake kube-apiserver has run. It writes an empty line when it starts."""
        return "" in self._seen

    def relay_until(self, done: Callable[[], bool]) -> None:
        """Show the user the messages of the fake kube-apiserver and etcd, without repeats, until ``done()`` is true."""
        while not done():
            self._relay()
            time.sleep(POLL_SECONDS)
        self._relay()

    def finish(self) -> None:
        """Stop any fake kube-apiserver and etcd processes still running."""
        Path(self._file.name).unlink(missing_ok=True)
        deadline = time.monotonic() + STOP_TIMEOUT_SECONDS
        self.relay_until(lambda: self._try_lock() or time.monotonic() > deadline)
        if not self._try_lock():
            self._report(f"crdkit envtest: a server did not stop within {STOP_TIMEOUT_SECONDS:g} seconds")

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
