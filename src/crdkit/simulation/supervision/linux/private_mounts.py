"""Mounts files over others for this process and its descendants, and changes as little else as possible for them."""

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
from crdkit.simulation.supervision.specs import CAPABILITIES
from crdkit.system import namespaces

_SET_UID: Final = CAPABILITIES.index("SETUID")
_SYS_ADMIN: Final = CAPABILITIES.index("SYS_ADMIN")
_TEST_TOOLS: Final = ("cargo", "go", "gradle", "helm", "java", "kubectl", "kustomize", "mvn", "node", "uv")
_SSH_INCLUDE: Final = re.compile(r"(?im)^[ \t]*+include[ \t=]++(.*)")


@contextmanager
def mounted(sources: Mapping[Path, Path], staging: Path) -> Iterator[bool]:
    """Show the file or directory ``sources[PATH]`` at each PATH during a ``with`` block. Yield whether that has worked.

    If it has not, this process is unchanged. Otherwise it stays in its new namespaces. ``staging`` takes other files.
    """
    if _has_threads() or _has_snaps() or not _works_in_child(sources, staging):
        yield False
        return
    points = _mount(sources, staging)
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


def _works_in_child(sources: Mapping[Path, Path], staging: Path) -> bool:
    """Try the mounts in a copy of this process, since there is no way back from a new user namespace.

    Ubuntu lets everyone create one, but then rejects the mapping of the user's ID.
    """
    reader, writer = os.pipe()
    if not (child := os.fork()):
        try:
            _mount(sources, staging)
            os.write(writer, b"1")
        finally:
            os._exit(0)
    os.close(writer)
    has_worked = bool(os.read(reader, 1))
    os.close(reader)
    with suppress(ChildProcessError):  # SIGCHLD is ignored.
        os.waitpid(child, 0)
    return has_worked


def _mount(sources: Mapping[Path, Path], staging: Path) -> list[Path]:
    """Enter new namespaces, mount, and return the mount points. Raises `OSError`."""
    if namespaces.has_capability(_SET_UID) and not namespaces.has_capability(_SYS_ADMIN):
        _enter_namespace_with_all_users()
    namespaces.unshare(namespaces.Namespace.MOUNT)
    if os.getuid() != 0:
        namespaces.set_capabilities({_SYS_ADMIN})  # The others would let this process ignore the modes of its files.
        sources = {**_own_ssh_configuration(staging), **sources}
    resolved = {path.resolve(): source for path, source in sources.items()}
    points = sorted(resolved, reverse=True)  # A file comes before the directory that hides it.
    for point in points:
        namespaces.bind(resolved[point], point)
    return points


def _enter_namespace_with_all_users() -> None:
    """Let the root of a container mount. With only its own ID, it could no longer use the files of other users."""
    from crdkit.simulation.supervision.linux import users  # noqa: PLC0415 (start-up time)

    with users.new_user_namespace(os.getuid(), os.getgid()) as directory, (directory / "user").open("rb") as namespace:
        os.setns(namespace.fileno())
    with suppress(ChildProcessError):  # SIGCHLD is ignored.
        os.waitpid(int(directory.parent.name), 0)


def _own_ssh_configuration(staging: Path) -> dict[Path, Path]:
    """Copy the configuration files of ssh that belong to root, and return the copy of each.

    In a user namespace they belong to nobody. ssh would then reject them, and git would fail too.
    """
    copies: dict[Path, Path] = {}
    files = [(path, path.parent) for path in (Path("/etc/ssh/ssh_config"), Path(os.path.expanduser("~/.ssh/config")))]  # noqa: PTH111
    for path, base in files:
        try:
            content = path.read_bytes()
        except OSError:  # ssh skips it too.
            continue
        if path.stat().st_uid != os.getuid():
            copies[path] = staging / f"ssh-{len(copies)}"
            copies[path].touch(0o600)
            copies[path].write_bytes(content)
        for pattern in " ".join(_SSH_INCLUDE.findall(os.fsdecode(content))).split():
            matches = glob.glob(str(base / os.path.expanduser(pattern.strip('"'))))  # noqa: PTH111, PTH207
            files += [entry for match in matches if (entry := (Path(match).resolve(), base)) not in files]
    return copies
