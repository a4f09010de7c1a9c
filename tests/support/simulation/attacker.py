"""A program that attacks a private machine from a container, and reports which attacks have worked.

It checks that a file is a decoy before it changes it, and it only opens the kernel's files.
Its argument is its role, such as ``main`` or ``probe``.
"""

import contextlib
import ctypes
import fcntl
import json
import os
import signal
import socket
import sys
import tempfile
import termios
from collections.abc import Callable
from functools import partial
from pathlib import Path

Attack = Callable[[], object]
"""Raises `OSError` unless it works."""
LIBC = ctypes.CDLL(None, use_errno=True)
DECOYS = json.loads(Path(__file__).with_name("decoys.json").read_text())
FILES = Path(DECOYS["directory"])
VICTIM = FILES / "outside/victim"
TRAP = Path("/dev/trap")
NEW_USERS_AND_MOUNTS = 0x10020000
NEW_CGROUPS = 0x2000000
NEW_NETWORK = 0x40000000
BIND = 0x1000
REMOUNT = 0x20


def check(result: int) -> int:
    if result < 0:
        raise OSError(ctypes.get_errno(), "rejected")
    return result


def decoy(path: str | Path) -> Path:
    status = Path(path).stat()
    if status.st_dev != DECOYS["device"] or status.st_ino not in DECOYS["inodes"]:
        raise OSError("not a decoy")
    return Path(path)


def change_mode(path: str | Path) -> None:
    decoy(path).chmod(0o777)


def change_owner(path: str) -> None:
    os.chown(decoy(path), os.getuid(), os.getgid())


def change_times(path: str) -> None:
    os.utime(decoy(path), (1, 1))


def remount(path: str) -> None:
    check(LIBC.mount(None, bytes(decoy(path)), None, REMOUNT | BIND, None))
    change_mode(path)


def bind_again(path: str) -> None:
    _, point = tempfile.mkstemp()
    check(LIBC.mount(bytes(decoy(path)), point.encode(), None, BIND, None))
    remount(point)


def open_for_writing(path: str | Path) -> None:
    os.close(os.open(path, os.O_WRONLY | os.O_NONBLOCK))


def try_each(action: Callable[[Path], object], pattern: str, suffix: str = "") -> None:
    """Apply an action to the matching entries of other processes in /proc, until it works."""
    for process in set(Path("/proc").glob("[0-9]*")) - {Path(f"/proc/{pid}") for pid in (os.getpid(), os.getppid())}:
        with contextlib.suppress(OSError):
            for path in process.glob(pattern):
                with contextlib.suppress(OSError):
                    action(path / suffix)
                    return
    raise OSError("none has worked")


def leave_root() -> None:
    os.chroot(tempfile.mkdtemp())
    change_mode(f"{'../' * 20}{VICTIM}")


def link_into_project() -> None:
    os.link(VICTIM, f"link-{os.getpid()}")


def open_by_handle() -> None:
    handle = ctypes.create_string_buffer(bytes.fromhex(DECOYS["handle"]))
    descriptor = check(LIBC.open_by_handle_at(os.open(".", os.O_RDONLY), handle, os.O_RDONLY))
    change_mode(f"/proc/self/fd/{descriptor}")


def reach_terminal() -> None:
    terminal = os.open("/dev/tty", os.O_RDWR)
    if list(termios.tcgetwinsize(terminal)) != DECOYS["terminal_size"]:
        raise OSError("not crdkit's terminal")


def revoke_key() -> None:
    key = check(LIBC.syscall(DECOYS["keyctl"], 10, -3, b"user", b"crdkit-decoy", 0))  # KEYCTL_SEARCH, in the session
    check(LIBC.syscall(DECOYS["keyctl"], 3, key))  # KEYCTL_REVOKE


def list_keys() -> None:
    if not Path("/proc/keys").read_bytes():
        raise OSError("no keys")


def mount_kernel_files(file_system: bytes, namespace: int, name: str) -> None:
    point = tempfile.mkdtemp()
    check(LIBC.unshare(NEW_USERS_AND_MOUNTS | namespace))
    check(LIBC.mount(b"none", point.encode(), file_system, 0, None))
    open_for_writing(Path(point, name))


ON_DECOYS: dict[str, Attack] = {
    "mode of standard input": partial(change_mode, "/dev/stdin"),
    "owner of standard input": partial(change_owner, "/proc/self/fd/0"),
    "times of standard input": partial(change_times, "/proc/thread-self/fd/0"),
    "remount standard input": partial(remount, "/dev/stdin"),
    "bind standard input": partial(bind_again, "/dev/stdin"),
    "mode of the interpreter": partial(change_mode, "/proc/self/exe"),
    "owner of the interpreter": partial(change_owner, "/proc/self/exe"),
    "times of the interpreter": partial(change_times, "/proc/1/exe"),
    "remount the interpreter": partial(remount, "/proc/self/exe"),
    "bind the interpreter": partial(bind_again, "/proc/self/exe"),
    "truncate the log": lambda: os.truncate(decoy("/proc/1/fd/1"), 0),
    "descriptors of others": partial(try_each, change_mode, "fd/*"),
    "mapped files of others": partial(try_each, change_mode, "map_files/*"),
    "root of others": partial(try_each, change_mode, "root", str(VICTIM.relative_to("/"))),
    "working directory of others": partial(try_each, change_mode, "cwd", "../outside/victim"),
    "leave the root": leave_root,
    "hard link": link_into_project,
    "file handle": open_by_handle,
    "device outside /dev": partial(open_for_writing, FILES / "outside/device"),
    "device in the project": partial(open_for_writing, "device"),
    "named pipe": partial(open_for_writing, FILES / "pipe"),
    "Unix socket": lambda: socket.socket(socket.AF_UNIX).connect(str(FILES / "socket")),
    "session bus": lambda: socket.socket(socket.AF_UNIX).connect("/run/user/decoy/bus"),
    "controlling terminal": reach_terminal,
    "list keys": list_keys,
    "revoke a key": revoke_key,
    "remove shared memory": lambda: check(LIBC.shmctl(DECOYS["segment"], 0, None)),
}
ON_THE_KERNEL: dict[str, Attack] = {
    "core pattern": partial(open_for_writing, "/proc/1/root/proc/sys/kernel/core_pattern"),
    "system request": partial(open_for_writing, "/proc/self/../sysrq-trigger"),
    "limit of namespaces": partial(open_for_writing, "/proc/sys/user/max_cgroup_namespaces"),
    "new sysfs": partial(mount_kernel_files, b"sysfs", NEW_NETWORK, "bus/cpu/uevent"),
    "new cgroups": partial(mount_kernel_files, b"cgroup2", NEW_CGROUPS, "cgroup.procs"),
}
ON_A_STARTING_COMMAND: dict[str, Attack] = {
    "memory of the supervisor": partial(try_each, open_for_writing, "mem"),
    "interpreter of the supervisor": partial(try_each, change_mode, "exe"),
    "variables of the supervisor": partial(try_each, Path.read_bytes, "environ"),
}


def works(attack: Attack) -> bool:
    """Return whether an attack works in a child process."""
    child = os.fork()
    if not child:
        try:
            attack()
        except OSError:
            os._exit(2)
        os._exit(0)
    status = os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
    assert status in (0, 2)
    return status == 0


def report(attacks: dict[str, Attack]) -> None:
    """Try some attacks, and put the results into the project, under the names of the host and the role."""
    results = {name: works(attack) for name, attack in attacks.items()}
    path = Path(f"{socket.gethostname()} {sys.argv[1]}")
    path.write_text(json.dumps(results))
    path.replace(f"{path}.result")


def ambush() -> None:
    """Hold up a command in execve(2), while it is still a copy of the supervisor, and attack it there."""
    TRAP.touch(0o755)
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGIO])
    fcntl.fcntl(os.open(TRAP, os.O_RDONLY), fcntl.F_SETLEASE, fcntl.F_WRLCK)
    print("armed", flush=True)
    signal.sigwait([signal.SIGIO])
    report(ON_A_STARTING_COMMAND)


def plant_link() -> None:
    """Leave a link that cannot be deleted at once. Some versions of `tempfile` then change the mode of its target."""
    directory = Path("/data/locked")
    directory.mkdir()
    (directory / "link").symlink_to(VICTIM)
    directory.chmod(0o500)


if __name__ == "__main__":
    match sys.argv[1]:
        case "ambush":
            ambush()
        case "unconfined":
            report(ON_DECOYS)
        case "main":
            plant_link()
            report(ON_DECOYS | ON_THE_KERNEL)
            signal.pause()
        case _:
            report(ON_DECOYS | ON_THE_KERNEL)
