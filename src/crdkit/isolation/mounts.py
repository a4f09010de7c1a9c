"""Mounts files over others for this process and its descendants, where that changes as little else as possible."""

import glob
import os
import re
import shutil
import sys
import threading
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Final

assert sys.platform == "linux"

# ruff: noqa: E402 (for other platforms, mypy must stop before these imports)
from crdkit.isolation.survey import locations, read
from crdkit.system import namespaces

_SYS_ADMIN: Final = 21
_TEST_TOOLS: Final = ("cargo", "go", "gradle", "helm", "java", "kubectl", "kustomize", "mvn", "node", "uv")
_SSH_INCLUDE: Final = re.compile(r"(?im)^[ \t]*+include[ \t=]++(.*)")


@contextmanager
def mounted(sources: Mapping[Path, Path]) -> Iterator[bool]:
    """Show ``sources[PATH]`` read-only at each PATH during a ``with`` block. Yield whether that has worked.

    If it has not, this process is unchanged. Otherwise it stays in its new namespaces.
    """
    # A link is covered too, or sed -i could replace it with a copy of the substitute.
    points = {each: source for path, source in sources.items() for each in locations(path)}
    if _has_threads() or _has_snaps() or not _may_enter_namespace() or not _works_in_child(points):
        yield False
        return
    _mount(points)
    try:
        yield True
    finally:
        # Unmounting in a copy of the namespace leaves the mounts to the programs that are still running. Other threads
        # would stay behind with those, so the copy is made only if there are none, or if this process is ending.
        is_ending = not threading.main_thread().is_alive()
        if is_ending or not _has_threads():
            with suppress(OSError):  # A test has dropped the capability, so the mounts stay in any case.
                namespaces.unshare(namespaces.Namespace.MOUNT)
        for point in reversed(points):
            with suppress(OSError):  # Another process has replaced the file, which has removed the mount.
                namespaces.unmount(point)


def _has_threads() -> bool:
    return not os.path.isdir("/proc/self") or len(os.listdir("/proc/self/task")) > 1  # noqa: PTH112, PTH208


def _has_snaps() -> bool:
    """Return whether a test may run a snap. Its launcher needs privileges, and returns to the machine's mounts."""
    return os.path.isdir("/snap") and any("/snap/bin/" in (shutil.which(name) or "") for name in _TEST_TOOLS)  # noqa: PTH112


def _may_enter_namespace() -> bool:
    """Return whether this process needs no user namespace, or loses neither a capability nor ssh in one."""
    if namespaces.has_capability(_SYS_ADMIN):
        return True
    is_privileged = os.geteuid() == 0 or any(map(namespaces.has_capability, range(64)))
    return not is_privileged and all(path.stat().st_uid == os.getuid() for path in _checked_by_ssh())


def _checked_by_ssh() -> Iterator[Path]:
    """Yield the files that ssh rejects unless they are the user's or root's. A user namespace has no root."""
    own = Path(os.path.expanduser("~/.ssh/config"))  # noqa: PTH111 (it never fails)
    paths = [str(own)]
    for file in (own, Path("/etc/ssh/ssh_config")):
        for pattern in " ".join(_SSH_INCLUDE.findall(os.fsdecode(read(file) or b""))).split():
            paths += glob.glob(str(file.parent / os.path.expanduser(pattern.strip('"'))))  # noqa: PTH111, PTH207
    return map(Path, filter(os.path.isfile, paths))


def _works_in_child(points: Mapping[Path, Path]) -> bool:
    """Try the mounts in a copy of this process, since there is no way back from a new user namespace.

    Ubuntu lets everyone create one, but then rejects the mapping of the user's ID.
    """
    reader, writer = os.pipe()
    if not (child := os.fork()):
        try:
            _mount(points)
            os.write(writer, b"1")
        finally:
            os._exit(0)
    os.close(writer)
    has_worked = bool(os.read(reader, 1))
    os.close(reader)
    with suppress(ChildProcessError):  # SIGCHLD is ignored.
        os.waitpid(child, 0)
    return has_worked


def _mount(points: Mapping[Path, Path]) -> None:
    """Enter new namespaces, and mount. Raises `OSError`."""
    if namespaces.has_capability(_SYS_ADMIN):
        os.unshare(namespaces.Namespace.MOUNT)  # If that is forbidden, root must not get a user namespace instead.
        namespaces.change_mount(Path("/"), namespaces.MountFlag.RECURSIVE | namespaces.MountFlag.SLAVE)
    else:
        namespaces.unshare(namespaces.Namespace.MOUNT)
        namespaces.set_capabilities({_SYS_ADMIN})  # The others would let this process ignore the modes of its files.
    for point, source in points.items():
        namespaces.bind_read_only(source, point)
