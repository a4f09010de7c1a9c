"""The Linux system calls for namespaces and mounts, which Python 3.11 lacks. Each function raises `OSError`.

See namespaces(7), user_namespaces(7) and mount(2).
"""

from __future__ import annotations

import ctypes
import os
import sys
from enum import IntFlag
from pathlib import Path
from typing import Final

_AT_FDCWD: Final = -100
_AT_RECURSIVE: Final = 0x8000
_MOUNT_ATTR_RDONLY: Final = 1
_SYS_MOUNT_SETATTR: Final = 442
_PR_SET_CHILD_SUBREAPER: Final = 36
_CAPABILITY_VERSION: Final = 0x20080522
_LIBC: Final = ctypes.CDLL(None, use_errno=True)


class Namespace(IntFlag):
    """The ``CLONE_NEW`` flags of unshare(2)."""

    MOUNT = 0x20000
    HOSTNAME = 0x4000000
    IPC = 0x8000000
    USER = 0x10000000
    PID = 0x20000000
    NETWORK = 0x40000000


class MountFlag(IntFlag):
    """The ``MS_`` flags of mount(2)."""

    NO_SETUID = 0x2
    NO_DEVICES = 0x4
    NO_EXEC = 0x8
    BIND = 0x1000
    MOVE = 0x2000
    RECURSIVE = 0x4000
    UNBINDABLE = 0x20000
    SLAVE = 0x80000


def unshare(namespaces: Namespace) -> None:
    """Move this process into new namespaces. Unless it is root, it gets a user namespace too, with the same IDs."""
    if sys.platform != "linux":
        raise OSError(f"{sys.platform} has no namespaces")
    user = os.getuid()
    group = os.getgid()
    if _LIBC.unshare(int(namespaces)):
        _check(_LIBC.unshare(int(namespaces | Namespace.USER)))
        Path("/proc/self/setgroups").write_text("deny", encoding="ascii")
        Path("/proc/self/uid_map").write_text(f"{user} {user} 1", encoding="ascii")
        Path("/proc/self/gid_map").write_text(f"{group} {group} 1", encoding="ascii")
    if Namespace.MOUNT in namespaces:
        change_mount(Path("/"), MountFlag.RECURSIVE | MountFlag.SLAVE)  # New mounts must not reach the machine.


def enter(descriptor: int) -> None:
    """Move this process into the namespace that an open file refers to."""
    _check(_LIBC.setns(descriptor, 0))


def join(pid: int) -> None:
    """Move this process into the user, network and host name namespaces of another."""
    for name in ("user", "net", "uts"):
        path = Path(f"/proc/{pid}/ns/{name}")
        if not path.samefile(f"/proc/self/ns/{name}"):
            with path.open("rb") as namespace:
                enter(namespace.fileno())


def adopt_orphans() -> None:
    """Make this process the parent of its descendants whose own parent exits."""
    _check(_LIBC.prctl(_PR_SET_CHILD_SUBREAPER, ctypes.c_ulong(1), 0, 0, 0))


def drop_capabilities() -> None:
    """Give up the capabilities that this process has got with its user namespace. See capset(2)."""
    header = (ctypes.c_uint32 * 2)(_CAPABILITY_VERSION, 0)
    _check(_LIBC.capset(header, (ctypes.c_uint32 * 6)()))


def mount(file_system: str, point: Path, options: str = "", flags: int = 0) -> None:
    """Mount a new file system of a type such as ``tmpfs``."""
    name = file_system.encode()
    _check(_LIBC.mount(name, os.fsencode(point), name, ctypes.c_ulong(flags), os.fsencode(options)), point)


def bind(source: Path, point: Path) -> None:
    """Make a file or directory, with the mounts below it, appear at an existing path too."""
    change_mount(point, MountFlag.BIND | MountFlag.RECURSIVE, source)


def change_mount(point: Path, flags: MountFlag, source: Path = Path("none")) -> None:
    """Call mount(2) for an operation that creates no file system."""
    _check(_LIBC.mount(os.fsencode(source), os.fsencode(point), None, ctypes.c_ulong(flags), None), point)


def set_read_only(point: Path, *, is_read_only: bool = True, recursive: bool = False) -> None:
    """Make a mount read-only or writable. Needs Linux 5.12."""
    attributes = (ctypes.c_uint64 * 4)()
    attributes[0 if is_read_only else 1] = _MOUNT_ATTR_RDONLY  # the attributes to set, and those to clear
    flags = _AT_RECURSIVE if recursive else 0
    size = ctypes.c_size_t(ctypes.sizeof(attributes))
    _check(_LIBC.syscall(_SYS_MOUNT_SETATTR, _AT_FDCWD, os.fsencode(point), flags, attributes, size), point)


def _check(result: int, path: Path | None = None) -> None:
    if result:
        number = ctypes.get_errno()
        raise OSError(number, os.strerror(number), path and str(path))
