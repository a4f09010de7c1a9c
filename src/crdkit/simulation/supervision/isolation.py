"""Gives a program its own mounts and network, with Linux namespaces. It runs as a script, with the standard library.

With a file from `isolated` as its argument, it becomes the program. With a socket's descriptor, it holds the network
of a pod. See user_namespaces(7).
"""

from __future__ import annotations

import contextlib
import ctypes
import json
import os
import signal
import socket
import sys
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Final, NamedTuple

SCRIPT: Final = (sys.executable, "-I", "-S", __file__)
SERVICE_ACCOUNT: Final = "/var/run/secrets/kubernetes.io/serviceaccount"
_CLONE_NEWNS, _CLONE_NEWUTS, _CLONE_NEWUSER, _CLONE_NEWNET = 0x20000, 0x4000000, 0x10000000, 0x40000000
_MS_REMOUNT, _MS_BIND, _MS_MOVE, _MS_REC, _MS_UNBINDABLE, _MS_SLAVE = 0x20, 0x1000, 0x2000, 0x4000, 0x20000, 0x80000
_LIBC: Final = ctypes.CDLL(None, use_errno=True)


class Mount(NamedTuple):
    """A file or directory of the machine, and the absolute path at which a program sees it."""

    source: str
    target: str
    is_read_only: bool = False


def isolated(
    directory: Path, arguments: Sequence[str], environment: Mapping[str, str], mounts: Sequence[Mount], holder: int = 0
) -> list[str]:
    """Return a command that runs a program with ``mounts``, in the network of the process ``holder`` if there is one.

    The command's own files are written to ``directory``. It exits with 2 if the machine lacks user namespaces.
    """
    (directory / "root").mkdir(exist_ok=True)
    request = {"arguments": arguments, "environment": dict(environment), "mounts": mounts, "holder": holder}
    (directory / "program.json").write_text(json.dumps(request), encoding="ascii")
    return [*SCRIPT, str(directory / "program.json")]


def _become_program(path: Path) -> int:
    request = json.loads(path.read_bytes())
    try:
        if request["holder"]:
            _join(request["holder"])
        if request["mounts"]:
            _unshare(0)
            _replace_root(path.with_name("root").resolve(), [Mount(*each) for each in request["mounts"]])
    except (OSError, ValueError, AttributeError) as error:
        sys.stderr.write(f"crdkit: cannot mount the program's files, which needs Linux user namespaces: {error}\n")
        return 2
    for number in (signal.SIGPIPE, signal.SIGXFSZ):  # Python ignores these, and the program would inherit that.
        signal.signal(number, signal.SIG_DFL)
    try:
        os.execvpe(request["arguments"][0], request["arguments"], request["environment"])  # noqa: S606
    except (OSError, ValueError) as error:
        sys.stderr.write(f"crdkit: cannot run {request['arguments'][0]}: {error}\n")
        return 127 if isinstance(error, FileNotFoundError) else 126


def _hold_network(channel: socket.socket, hostname: str) -> int:
    """Create a network namespace, and send a socket in it for each byte that arrives, until the channel is closed.

    The first message is a dot, or else the reason why there is no network.
    """
    try:
        _unshare(_CLONE_NEWNET | _CLONE_NEWUTS)
        socket.sethostname(hostname)
    except (OSError, AttributeError) as error:
        channel.sendall(str(error).encode())
        return 2
    with contextlib.suppress(OSError):  # Without it, only ports below 1024 are unavailable.
        Path("/proc/sys/net/ipv4/ip_unprivileged_port_start").write_text("0", encoding="ascii")
    channel.sendall(b".")
    while channel.recv(1):
        with socket.socket() as new:
            socket.send_fds(channel, [b"."], [new.fileno()])
    return 0


def _unshare(flags: int) -> None:
    user, group = os.getuid(), os.getgid()
    if _LIBC.unshare(flags | _CLONE_NEWNS):  # only root may do this without a user namespace
        _check(_LIBC.unshare(flags | _CLONE_NEWNS | _CLONE_NEWUSER))
        for name, text in (("setgroups", "deny"), ("uid_map", f"{user} {user} 1"), ("gid_map", f"{group} {group} 1")):
            Path("/proc/self", name).write_text(text, encoding="ascii")
    _mount("none", "/", _MS_REC | _MS_SLAVE)


def _join(holder: int) -> None:
    for name in ("user", "net", "uts"):
        if not (path := Path(f"/proc/{holder}/ns/{name}")).samefile(f"/proc/self/ns/{name}"):
            with path.open("rb") as namespace:
                _check(_LIBC.setns(namespace.fileno(), 0))


def _replace_root(root: Path, mounts: Sequence[Mount]) -> None:
    """Build a copy of the machine's tree with additional mounts, so that no mount point is created on the machine."""
    working_directory = Path.cwd()
    targets = sorted(((Path(each.target).resolve(), each) for each in mounts), key=lambda pair: pair[0])
    _mount("tmpfs", root, 0)
    _mount("none", root, _MS_UNBINDABLE)
    _mirror(Path("/"), root, {target for target, _ in targets})
    for target, mount in targets:
        if (point := root / target.relative_to("/")).resolve() != point:
            raise ValueError(f"{target} is behind a symbolic link in a volume")
        _bind(Path(mount.source), point)
    for point in (root / target.relative_to("/") for target, mount in targets if mount.is_read_only):
        locked = os.statvfs(point).f_flag & (os.ST_NOSUID | os.ST_NODEV | os.ST_NOEXEC)
        _mount("none", point, _MS_REMOUNT | _MS_BIND | os.ST_RDONLY | locked)
    os.chdir(root)
    _mount(".", "/", _MS_MOVE)  # After a plain chroot, the program could not create user namespaces of its own.
    os.chroot(".")
    os.chdir(working_directory)


def _mirror(directory: Path, copy: Path, targets: set[Path]) -> None:
    """Make the entries of a directory appear in ``copy``, with writable directories on the way to each target."""
    for entry in set(directory.glob("*")) - targets:
        with contextlib.suppress(FileNotFoundError, PermissionError):  # It has gone, or the user cannot use it anyway.
            if entry.is_symlink():
                (copy / entry.name).symlink_to(entry.readlink())
            elif any(entry in target.parents for target in targets):
                (copy / entry.name).mkdir()
                _mirror(entry, copy / entry.name, targets)
            else:
                _bind(entry, copy / entry.name)


def _bind(source: Path, point: Path) -> None:
    if not point.exists():
        point.parent.mkdir(parents=True, exist_ok=True)
        (point.mkdir if source.is_dir() else point.touch)()
    _mount(source, point, _MS_BIND | _MS_REC)


def _mount(source: Path | str, target: Path | str, flags: int) -> None:
    _check(_LIBC.mount(os.fsencode(source), os.fsencode(target), b"tmpfs", ctypes.c_ulong(flags), None))


def _check(result: int) -> None:
    if result:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


if __name__ == "__main__":
    if sys.argv[1].isdecimal():
        sys.exit(_hold_network(socket.socket(fileno=int(sys.argv[1])), sys.argv[2]))
    sys.exit(_become_program(Path(sys.argv[1])))
