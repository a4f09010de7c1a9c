"""The Linux system calls for namespaces, mounts and capabilities.

Each function raises `OSError`. See namespaces(7), user_namespaces(7) and mount(2).
"""

import ctypes
import errno
import itertools
import os
import sys
from collections.abc import Collection
from enum import IntFlag
from pathlib import Path
from typing import Final

assert sys.platform == "linux"

_AT_FDCWD: Final = -100
_AT_EMPTY_PATH: Final = 0x1000
_AT_RECURSIVE: Final = 0x8000
_MOUNT_ATTR_RDONLY: Final = 1
_MOUNT_ATTR_NODEV: Final = 4
_MOUNT_ATTR_IDMAP: Final = 0x100000
_OPEN_TREE_CLONE: Final = 1
_MOVE_MOUNT_F_EMPTY_PATH: Final = 4
_MNT_DETACH: Final = 2
_SYS_PIDFD_SEND_SIGNAL: Final = 424
_SYS_OPEN_TREE: Final = 428
_SYS_MOVE_MOUNT: Final = 429
_SYS_MOUNT_SETATTR: Final = 442
_SYS_KEYCTL: Final = {"x86_64": 250, "aarch64": 219}
_KEYCTL_JOIN_SESSION_KEYRING: Final = 1
_PR_SET_DUMPABLE: Final = 4
_PR_CAPBSET_DROP: Final = 24
_PR_SET_CHILD_SUBREAPER: Final = 36
_PR_SET_NO_NEW_PRIVS: Final = 38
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
    user = os.getuid()
    group = os.getgid()
    try:
        os.unshare(namespaces)
    except OSError:
        os.unshare(namespaces | Namespace.USER)
        Path("/proc/self/setgroups").write_text("deny", encoding="ascii")
        Path("/proc/self/uid_map").write_text(f"{user} {user} 1", encoding="ascii")
        Path("/proc/self/gid_map").write_text(f"{group} {group} 1", encoding="ascii")
    if Namespace.MOUNT in namespaces:
        change_mount(Path("/"), MountFlag.RECURSIVE | MountFlag.SLAVE)  # New mounts must not reach the machine.


def join(pid: int) -> None:
    """Move this process into the user, network and host name namespaces of another."""
    for name in ("user", "net", "uts"):
        path = Path(f"/proc/{pid}/ns/{name}")
        if not path.samefile(f"/proc/self/ns/{name}"):
            with path.open("rb") as namespace:
                os.setns(namespace)


def send_signal(process: int, number: int) -> None:
    """Send a signal to the process with an open directory in /proc. Conda's Python lacks `signal.pidfd_send_signal`."""
    _check(_LIBC.syscall(_SYS_PIDFD_SEND_SIGNAL, process, number, None, 0))


def adopt_orphans() -> None:
    """Make this process the parent of its descendants whose own parent exits."""
    _prctl(_PR_SET_CHILD_SUBREAPER, 1)


def forbid_tracing() -> None:
    """Close the memory, descriptors and links in /proc of this process and its copies, until they execute a file."""
    _prctl(_PR_SET_DUMPABLE, 0)


def leave_session_keyring() -> None:
    """Give this process an empty session keyring in place of the user's. See session-keyring(7)."""
    number = _SYS_KEYCTL.get(os.uname().machine)
    if number is None or sys.maxsize < 2**32:
        return
    result = _LIBC.syscall(number, _KEYCTL_JOIN_SESSION_KEYRING, None)
    if ctypes.get_errno() not in (errno.ENOSYS, errno.EPERM, errno.EACCES):  # Then no program can use keys either.
        _check(result)


def limit_bounding_set(capabilities: Collection[int]) -> None:
    """Keep this process's descendants from ever getting other capabilities than those with some numbers."""
    for number in itertools.count():
        if number in capabilities:
            continue
        try:
            _prctl(_PR_CAPBSET_DROP, number)
        except OSError as error:
            if error.errno == errno.EINVAL:  # The kernel has no more capabilities.
                return
            raise


def has_capability(number: int) -> bool:
    """Return whether this process has the capability with a number. See capget(2)."""
    sets = (ctypes.c_uint32 * 6)()
    _check(_LIBC.capget((ctypes.c_uint32 * 2)(_CAPABILITY_VERSION, 0), sets))
    return bool((sets[3] << 32 | sets[0]) >> number & 1)


def set_capabilities(capabilities: Collection[int]) -> None:
    """Give up all capabilities of this process except those with some numbers. See capset(2)."""
    header = (ctypes.c_uint32 * 2)(_CAPABILITY_VERSION, 0)
    high, low = divmod(sum(1 << number for number in capabilities), 2**32)
    _check(_LIBC.capset(header, (ctypes.c_uint32 * 6)(low, low, 0, high, high, 0)))  # effective, permitted, inheritable


def forbid_new_privileges() -> None:
    """Keep this process and its descendants from gaining privileges when they execute a file."""
    _prctl(_PR_SET_NO_NEW_PRIVS, 1)


def mount(file_system: str, point: Path, options: str = "", flags: int = 0) -> None:
    """Mount a new file system of a type such as ``tmpfs``."""
    name = file_system.encode()
    _check(_LIBC.mount(name, os.fsencode(point), name, ctypes.c_ulong(flags), os.fsencode(options)), point)


def bind(source: Path, point: Path) -> None:
    """Make a file or directory, with the mounts below it, appear at an existing path too."""
    change_mount(point, MountFlag.BIND | MountFlag.RECURSIVE, source)


def bind_read_only(source: Path, point: Path) -> None:
    """Do what `bind` does, but read-only. If this fails, nothing is mounted."""
    _attach(clone_read_only(source), point)


def clone_read_only(source: Path) -> int:
    """Return the descriptor of a new, detached and read-only mount of a path, with the mounts below it."""
    return _clone(source, _AT_RECURSIVE, _MOUNT_ATTR_RDONLY)


def bind_with_owners(source: Path, point: Path, user_namespace: int) -> None:
    """Make a file or directory appear at an existing path too, as a mount from `clone_with_owners`."""
    _attach(clone_with_owners(source, user_namespace), point)


def clone_with_owners(source: Path, user_namespace: int) -> int:
    """Return the descriptor of a new, detached mount of a path, on which a user namespace sees the real owners.

    See "ID-mapped mounts" in mount_setattr(2).
    """
    return _clone(source, 0, _MOUNT_ATTR_IDMAP, user_namespace)


def change_root(point: Path) -> None:
    """Make a mount the root of this mount namespace, and remove all mounts outside it. See pivot_root(2)."""
    os.chdir(point)
    _check(_LIBC.pivot_root(b".", b"."), point)
    unmount(Path())


def unmount(point: Path) -> None:
    """Remove the topmost mount at a path, even if it is in use."""
    _check(_LIBC.umount2(os.fsencode(point), _MNT_DETACH), point)


def change_mount(point: Path, flags: MountFlag, source: Path = Path("none")) -> None:
    """Call mount(2) for an operation that creates no file system."""
    _check(_LIBC.mount(os.fsencode(source), os.fsencode(point), None, ctypes.c_ulong(flags), None), point)


def set_read_only(point: Path, *, is_read_only: bool = True, recursive: bool = False) -> None:
    """Make a mount read-only or writable. Needs Linux 5.12."""
    attributes = (ctypes.c_uint64 * 4)()
    attributes[0 if is_read_only else 1] = _MOUNT_ATTR_RDONLY  # the attributes to set, and those to clear
    _set_attributes(point, _AT_RECURSIVE if recursive else 0, attributes)


def forbid_devices(point: Path) -> None:
    """Keep the device files on a mount, and on the mounts below it, from being opened."""
    _set_attributes(point, _AT_RECURSIVE, (ctypes.c_uint64 * 4)(_MOUNT_ATTR_NODEV))


def _set_attributes(point: Path, flags: int, attributes: ctypes.Array[ctypes.c_uint64]) -> None:
    size = ctypes.c_size_t(ctypes.sizeof(attributes))
    _check(_LIBC.syscall(_SYS_MOUNT_SETATTR, _AT_FDCWD, os.fsencode(point), flags, attributes, size), point)


def _clone(source: Path, flags: int, attribute: int, user_namespace: int = 0) -> int:
    """Return the descriptor of a new, detached mount of a path, with an attribute of mount_setattr(2)."""
    clone: int = _LIBC.syscall(_SYS_OPEN_TREE, _AT_FDCWD, os.fsencode(source), _OPEN_TREE_CLONE | os.O_CLOEXEC | flags)
    _check(clone, source)
    attributes = (ctypes.c_uint64 * 4)(attribute, 0, 0, user_namespace)
    size = ctypes.c_size_t(ctypes.sizeof(attributes))
    try:
        _check(_LIBC.syscall(_SYS_MOUNT_SETATTR, clone, b"", _AT_EMPTY_PATH | flags, attributes, size), source)
    except OSError:
        os.close(clone)
        raise
    return clone


def _attach(clone: int, point: Path) -> None:
    """Put a mount from `_clone` at a path, and close its descriptor."""
    try:
        result = _LIBC.syscall(_SYS_MOVE_MOUNT, clone, b"", _AT_FDCWD, os.fsencode(point), _MOVE_MOUNT_F_EMPTY_PATH)
        _check(result, point)
    finally:
        os.close(clone)


def _prctl(option: int, value: int) -> None:
    zero = ctypes.c_ulong(0)
    _check(_LIBC.prctl(option, ctypes.c_ulong(value), zero, zero, zero))


def _check(result: int, path: Path | None = None) -> None:
    if result < 0:
        number = ctypes.get_errno()
        raise OSError(number, os.strerror(number), path and str(path))
