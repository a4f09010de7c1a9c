"""The process between crdkit and a `Command`'s program. It is a helper, with only the standard library.

crdkit holds the other end of a pipe. Each byte on it is a signal for the program, 0 asks to stop everything, and
the end of the pipe means that crdkit has died. On Linux, the reaper adopts orphans, so daemons cannot escape it.
It also hides the user's clusters, because it has no threads and so can enter a namespace.
"""

import contextlib
import json
import os
import selectors
import shutil
import signal
import subprocess
import sys
import time
from pathlib import Path
from typing import Final

from crdkit.isolation.cover import cover
from crdkit.isolation.survey import survey

assert sys.platform != "win32"

GRACE_SECONDS: Final = 5.0
_PR_SET_PDEATHSIG, _PR_SET_CHILD_SUBREAPER = 1, 36


def main(settings: str, *arguments: str) -> int:
    """Run the program until it exits or crdkit asks to stop it, and return its exit status.

    ``settings`` is a JSON array: the descriptor of the pipe, three arguments of `Command`, and whether the user sees
    the output. Without a program, the reaper only waits to delete the temporary directory if crdkit dies.
    """
    lifeline, temporary, kubeconfig, network_of, is_watched = json.loads(settings)
    os.set_inheritable(lifeline, False)
    wakeups, writer = os.pipe()
    os.set_blocking(writer, False)
    signal.set_wakeup_fd(writer)
    for number in (signal.SIGCHLD, signal.SIGINT, signal.SIGTERM, signal.SIGHUP, signal.SIGQUIT):
        if number == signal.SIGCHLD or signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, lambda *_: None)  # The program would inherit SIG_IGN.
    if not arguments:
        if not os.read(lifeline, 1):
            _remove(temporary)
        return 0
    environment, note = None, ""
    with contextlib.ExitStack() as stack:
        try:
            if network_of:  # This comes first, because it is impossible from another user namespace.
                _join(network_of)
            if kubeconfig is not None:
                covered = stack.enter_context(cover(survey(), has_server=bool(kubeconfig)))
                arguments = tuple(map(covered.for_argument, arguments))
                if kubeconfig:
                    stack.enter_context(covered.point_at(kubeconfig))
                environment, note = covered.for_child(os.environ), covered.note
        except OSError as error:
            sys.stderr.write(f"crdkit: cannot keep {arguments[0]} from your own clusters: {error}\n")
            return 2
        status, has_crdkit_died = _supervise(list(arguments), environment, lifeline, wakeups)
    if status and note and is_watched:
        sys.stderr.write(f"{note}\n")
    if temporary and has_crdkit_died:
        _remove(temporary)
    return status


def _join(pid: int) -> None:
    if sys.platform == "linux":
        from crdkit.system import namespaces  # noqa: PLC0415 (Linux only)

        namespaces.join(pid)


def _supervise(
    arguments: list[str], environment: dict[str, str] | None, lifeline: int, wakeups: int
) -> tuple[int, bool]:
    """Run the program, and stop its descendants. Return its exit status, and whether crdkit has died."""
    _prctl(_PR_SET_CHILD_SUBREAPER, 1)
    # Without adoption, a process group holds the descendants. A program on a terminal must stay in crdkit's group.
    has_group = sys.platform != "linux" and os.getsid(0) == os.getpid()
    try:
        program = subprocess.Popen(  # noqa: S603
            arguments,
            env=environment,
            close_fds=False,
            process_group=0 if has_group else None,
            preexec_fn=lambda: _prctl(_PR_SET_PDEATHSIG, signal.SIGKILL),  # noqa: PLW1509 (there are no threads)
        )
    except OSError as error:
        sys.stderr.write(f"crdkit: cannot run {arguments[0]}: {error.strerror}\n")
        return 127 if isinstance(error, FileNotFoundError) else 126, False
    request, selector = None, selectors.DefaultSelector()  # select() fails for descriptors above 1023.
    for descriptor in (lifeline, wakeups):
        selector.register(descriptor, selectors.EVENT_READ)
    while _reap(program) and program.returncode is None and request not in (b"", b"\0"):
        if all(key.fd != lifeline for key, _ in selector.select()):
            os.read(wakeups, 1024)
        elif request := os.read(lifeline, 1):
            os.kill(program.pid, request[0])
    _stop_descendants(program)
    if has_group:
        with contextlib.suppress(ProcessLookupError, PermissionError):  # The group is empty, or has only zombies.
            os.killpg(program.pid, signal.SIGKILL)
    status = -signal.SIGKILL if program.returncode is None else program.returncode
    return status if status >= 0 else 128 - status, request == b""


def _remove(directory: str) -> None:
    """Delete a directory tree, including directories that are not writable, as in Go's module cache."""
    for parent, names, _ in os.walk(directory):
        for path in (Path(parent, name) for name in names):
            with contextlib.suppress(OSError):  # Another reaper has deleted it.
                if not path.is_symlink():
                    path.chmod(0o700)
    shutil.rmtree(directory, ignore_errors=True)


def _prctl(option: int, value: int) -> None:
    if sys.platform == "linux":
        import ctypes  # noqa: PLC0415 (Linux only)

        ctypes.CDLL(None).prctl(option, ctypes.c_ulong(value), 0, 0, 0)


def _reap(program: subprocess.Popen[bytes]) -> bool:
    """Collect the children that have exited, and return whether any is left."""
    try:
        while (child := os.waitpid(-1, os.WNOHANG))[0]:
            if child[0] == program.pid and program.returncode is None:
                program.returncode = os.waitstatus_to_exitcode(child[1])
    except ChildProcessError:
        return False
    return True


def _stop_descendants(program: subprocess.Popen[bytes]) -> None:
    for number in (signal.SIGTERM, signal.SIGKILL):
        signalled: set[int] = set()
        deadline = time.monotonic() + GRACE_SECONDS  # Even SIGKILL fails for the process of another user.
        while _reap(program) and time.monotonic() < deadline:
            for pid in (_descendants() or {program.pid}) - signalled:
                signalled.add(pid)
                with contextlib.suppress(ProcessLookupError, PermissionError):
                    os.kill(pid, number)
            time.sleep(0.02)


def _descendants() -> set[int]:
    """Return the IDs of this process's descendants, or none where there is no /proc."""
    children: dict[int, list[int]] = {}
    for stat in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError, IndexError):  # it has just exited
            parent = int((stat / "stat").read_bytes().rpartition(b")")[2].split()[1])
            children.setdefault(parent, []).append(int(stat.name))
    found = children.pop(os.getpid(), [])
    for pid in found:
        found += children.pop(pid, [])
    return set(found)
