"""Starts the runtime's helper process from a read-only mount of its interpreter.

Each process in a container begins as a copy of that helper. If it executes /proc/self/exe, the container gets hold of
the interpreter, on the mount from which the helper was started. See CVE-2019-5736. A copy in memory would not do,
since many interpreters find their libraries relative to their own path.
"""

import os
import sys
from pathlib import Path

assert sys.platform == "linux"

# ruff: noqa: E402 (for other platforms, mypy must stop before these imports)
from crdkit.system import namespaces


def main(descriptor: str, *command: str) -> int:
    """Execute this interpreter with a command line. If that fails, send the error on the channel ``descriptor``."""
    try:
        namespaces.unshare(namespaces.Namespace.MOUNT)
        root = namespaces.clone_read_only(Path("/"))
        os.set_inheritable(root, True)
        os.execv(f"/proc/self/fd/{root}{Path('/proc/self/exe').readlink()}", command)  # noqa: S606
    except OSError as error:
        _report_error(int(descriptor), error)
    return 2


def _report_error(descriptor: int, error: OSError) -> None:
    # These imports would delay every start.
    import socket  # noqa: PLC0415

    from crdkit.simulation.supervision import messages  # noqa: PLC0415

    with socket.socket(fileno=descriptor) as channel:
        messages.send_error(channel, error)
