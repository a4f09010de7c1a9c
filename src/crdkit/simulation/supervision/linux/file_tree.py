"""Builds the file tree that a program sees: the machine's, with volumes mounted. Needs a private mount namespace.

No mount point is created on the machine. Each directory on the way to one is a copy in memory, an overlay or a volume.
"""

from __future__ import annotations

import contextlib
import os
import re
import stat
import sys
from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path
from typing import Final, NamedTuple

assert sys.platform == "linux"

# ruff: noqa: E402 (for other platforms, mypy must stop before these imports)
from crdkit.simulation.supervision.linux import namespaces
from crdkit.simulation.supervision.linux.namespaces import MountFlag
from crdkit.simulation.supervision.specs import Mount

_SIZE: Final = "size=1g"
"""The limit of each file system in memory, such as the one that takes a container's writes to /tmp."""
_TEMPORARY: Final = ("/tmp", "/var/tmp")  # noqa: S108
_DEVICES: Final = ("full", "null", "random", "tty", "urandom", "zero")
_DEVICE_LINKS: Final = {
    "fd": "/proc/self/fd",
    "ptmx": "pts/ptmx",
    "stdin": "/proc/self/fd/0",
    "stdout": "/proc/self/fd/1",
    "stderr": "/proc/self/fd/2",
}


class _MountEntry(NamedTuple):
    point: Path
    file_system: str


class FileTree:
    """A new root for this process, which is assembled in the directory ``staging``.

    Call the ``add`` methods, and then `enter`. The methods raise `OSError` or `ValueError`. Mounts that keep their
    owners need the descriptor of the program's ``user_namespace``.
    """

    def __init__(self, staging: Path, user_namespace: int | None = None) -> None:
        self._user_namespace = user_namespace
        self._machine_mounts = {mount.point for mount in _mount_table()}
        self._is_container = False
        self._root = staging.resolve() / "root"
        self._overlays = staging.resolve() / "overlays"
        self._layers: dict[Path, Callable[[Path], None]] = {}
        """The paths that differ from the machine's, each with the function that sets it up at a mount point."""
        self._volumes: dict[Path, Mount] = {}
        self._writable: list[Path] = []
        self._known: set[Path] = set()
        """Paths that the program needs, and their parents."""
        self._in_the_way: set[Path] = set()
        """The machine's files where a mount needs a directory, and its directories where a mount needs a file."""

    def add_container_directories(self) -> None:
        """Add a container's own /dev and /proc, make the kernel's settings read-only, and temporary files private."""
        self._is_container = True
        self._layers[Path("/dev")] = self._mount_devices
        self._layers[Path("/proc")] = self._mount_processes
        for name in filter(os.path.isdir, _TEMPORARY):
            directory = Path(name).resolve()
            self._layers[directory] = partial(self._overlay, directory)

    def add_empty_directory(self, path: str) -> None:
        """Add a directory that is empty, whatever the machine has at that path."""
        self._layers[Path(path).resolve()] = _mount_memory

    def add_volumes(self, mounts: Sequence[Mount], keep: Sequence[str] = ()) -> None:
        """Add mounts. A path in ``keep`` that one of them would hide stays readable, and writes to it are private."""
        resolved: dict[Path, Path] = {}
        for mount in sorted(mounts, key=lambda mount: Path(mount.target)):
            path = Path(mount.target)
            # The machine's symbolic links, such as /var/run, do not exist inside a volume.
            outer = next((parent for parent in path.parents if parent in resolved), None)
            target = resolved[outer] / path.relative_to(outer) if outer else path.resolve()
            resolved[path] = target
            self._volumes[target] = mount
            self._layers[target] = partial(self._mount_volume, mount)
            self._machine_mounts.discard(Path(mount.source))  # It need not be visible at its source.
            existing = next(candidate for candidate in (target, *target.parents) if os.path.lexists(candidate))
            needs_directory = existing != target or Path(mount.source).is_dir()
            if existing.is_dir() != needs_directory:
                self._in_the_way.add(existing)
        for path in sorted(map(Path, keep)):
            self._known.update([path, *path.parents])
            outer = next((parent for parent in path.parents if parent in self._layers), None)
            if outer in self._volumes and path not in self._layers:
                self._layers[path] = partial(self._show_privately, path)
            elif outer is None and _is_reached_only_as_root(path):
                self._open_way_to(path)

    def enter(self, working_directory: Path, *, is_read_only: bool = False) -> None:
        """Make the tree this process's root. With ``is_read_only``, only volumes and /dev can be written.

        The working directory is created if it is missing from a volume or a temporary directory.
        """
        self._known.update([working_directory, *working_directory.parents])
        _mount_memory(self._root)
        _mount_memory(self._overlays)
        namespaces.change_mount(self._root, MountFlag.UNBINDABLE)  # Otherwise the tree would contain itself.
        self._mirror(Path("/"))
        for path, set_up in sorted(self._layers.items()):
            set_up(self._point_without_links(path))
        if not self._point(working_directory).exists():
            self._point_without_links(working_directory).mkdir(parents=True)
        if is_read_only:
            namespaces.set_read_only(self._root, recursive=True)
            for point in self._writable:
                namespaces.set_read_only(point, is_read_only=False)
        if self._is_container:
            self._protect_kernel_settings()
        for target, mount in self._volumes.items():
            if mount.is_read_only or is_read_only or target.is_relative_to("/sys"):
                namespaces.set_read_only(self._point(target), is_read_only=mount.is_read_only)
        # After a chroot, the machine's /proc would remain, and Linux would let the program mount a writable copy.
        namespaces.change_root(self._root)
        os.chdir(working_directory)

    def _open_way_to(self, path: Path) -> None:
        """Replace the directories above a path with copies that every user can pass, as those above a layer are."""
        if not any(layer.is_relative_to(path) for layer in self._layers):
            self._layers[path] = partial(_bind, path)

    def _protect_kernel_settings(self) -> None:
        """Make /sys read-only, all of /proc that is not about a process, and any other mounts of the two."""
        processes = self._point(Path("/proc"))
        devices = self._point(Path("/sys"))
        for point, file_system in _mount_table():
            has_settings = file_system in ("proc", "sysfs") or point.is_relative_to(devices)
            is_in_tree = self._root in point.parents and os.path.exists(point)  # noqa: PTH110 (it may be out of reach)
            if has_settings and is_in_tree and point != processes:
                namespaces.set_read_only(point, recursive=True)
        for point in processes.iterdir():
            if not point.name.isdigit() and not point.is_symlink():
                namespaces.bind(point, point)
                namespaces.set_read_only(point, recursive=True)

    def _mount_volume(self, mount: Mount, point: Path) -> None:
        source = Path(mount.source)
        if not mount.keeps_owners:
            _bind(source, point)
            return
        assert self._user_namespace is not None
        _create_mount_point(source, point)
        namespaces.bind_with_owners(source, point, self._user_namespace)

    def _point(self, path: Path) -> Path:
        return self._root / path.relative_to("/")

    def _point_without_links(self, path: Path) -> Path:
        """Return the point at which to create a path. A symbolic link could lead it to the machine's files."""
        point = self._point(path)
        if point.resolve() != point:
            raise ValueError(f"{path} is behind a symbolic link in a volume")
        return point

    def _mirror(self, directory: Path) -> None:
        """Make the entries of one of the machine's directories appear in a new directory in memory."""
        on_the_way = {parent for path in self._layers for parent in path.parents}
        # The user may be allowed to pass through a directory such as /home, but not to list it.
        known = {path for path in on_the_way | self._known if path.parent == directory and path != directory}
        for entry in (set(directory.glob("*")) | known) - self._layers.keys():
            point = self._point(entry)
            with contextlib.suppress(FileNotFoundError, PermissionError):  # It has gone, or the user cannot use it.
                if entry.is_symlink():
                    point.symlink_to(entry.readlink())
                elif entry in on_the_way:
                    point.mkdir()
                    self._mirror(entry)
                elif entry.exists():
                    _bind(entry, point)

    def _overlay(self, directory: Path, point: Path) -> None:
        """Show a directory of the machine at a mount point, and keep what is written to it in memory."""
        point.mkdir(parents=True, exist_ok=True)
        if any(directory in path.parents for path in (*self._machine_mounts, *self._in_the_way)):
            # An overlay can neither show the mounts below its directory nor leave an entry out, so each gets its own.
            namespaces.mount("tmpfs", point, _SIZE)
            for entry in set(directory.iterdir()) - self._in_the_way:
                with contextlib.suppress(FileNotFoundError, PermissionError):
                    if entry.is_symlink():
                        (point / entry.name).symlink_to(entry.readlink())
                    else:
                        self._show_privately(entry, point / entry.name)
            return
        layer = self._overlays / str(len(list(self._overlays.iterdir())))
        (layer / "work").mkdir(parents=True)
        (layer / "upper").mkdir()
        (layer / "upper").chmod(directory.stat().st_mode | 0o700)
        paths = {"lowerdir": directory, "upperdir": layer / "upper", "workdir": layer / "work"}
        options = [name + "=" + re.sub(r"[\\,:]", r"\\\g<0>", str(path)) for name, path in paths.items()]
        namespaces.mount("overlay", point, ",".join([*options, "userxattr"]))

    def _show_privately(self, path: Path, point: Path) -> None:
        """Show a file or directory of the machine at a mount point, through which it cannot be changed."""
        if path.is_dir():
            with contextlib.suppress(OSError):  # Some file systems cannot be part of an overlay.
                self._overlay(path, point)
                return
        _bind(path, point)
        namespaces.set_read_only(point, recursive=True)

    def _mount_devices(self, point: Path) -> None:
        _mount_memory(point)
        for device in (Path("/dev", name) for name in _DEVICES):
            if device.exists():
                _bind(device, point / device.name)
        for name, target in _DEVICE_LINKS.items():
            (point / name).symlink_to(target)
        (point / "pts").mkdir()
        namespaces.mount("devpts", point / "pts", "newinstance,ptmxmode=0666")
        self._writable += [point, point / "pts"]

    def _mount_processes(self, point: Path) -> None:
        point.mkdir()
        try:
            namespaces.mount("proc", point, flags=MountFlag.NO_SETUID | MountFlag.NO_DEVICES | MountFlag.NO_EXEC)
        except PermissionError:  # Docker hides parts of /proc, and Linux then allows no new one.
            namespaces.bind(Path("/proc"), point)
        self._writable.append(point)


def _mount_memory(point: Path) -> None:
    point.mkdir(parents=True, exist_ok=True)
    namespaces.mount("tmpfs", point, f"{_SIZE},mode=755")


def _bind(source: Path, point: Path) -> None:
    _create_mount_point(source, point)
    namespaces.bind(source, point)


def _create_mount_point(source: Path, point: Path) -> None:
    if not point.exists():
        point.parent.mkdir(parents=True, exist_ok=True)
        if source.is_dir():
            point.mkdir()
        else:
            point.touch()


def _is_reached_only_as_root(path: Path) -> bool:
    """Return whether this process needs root's capabilities to reach a path, as in the home of a user of sudo."""
    if os.getuid() != 0:
        return False
    statuses = [parent.stat() for parent in path.parents]
    return any(status.st_uid != 0 and not status.st_mode & stat.S_IXOTH for status in statuses)


def _mount_table() -> list[_MountEntry]:
    """Return the mounts of this process. See proc_pid_mountinfo(5)."""
    entries = []
    for line in Path("/proc/self/mountinfo").read_bytes().splitlines():
        fields = line.split()
        point = os.fsdecode(fields[4].decode("unicode_escape").encode("latin-1"))
        entries.append(_MountEntry(Path(point), os.fsdecode(fields[fields.index(b"-") + 1])))
    return entries
