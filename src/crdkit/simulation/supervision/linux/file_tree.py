"""Builds the file tree that a program sees: the machine's, with volumes mounted. Needs a private mount namespace.

A container sees the machine's directories through overlays, which keep its writes in memory. Where an overlay is not
possible, a directory is either read-only or a mirror: a new directory in memory, with a mount for each of its entries.

No mount point is created on the machine. Each directory on the way to one is a mirror, an overlay or a volume.
"""

import contextlib
import itertools
import os
import re
import shutil
import sys
from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path
from typing import Final, NamedTuple

assert sys.platform == "linux"

# ruff: noqa: E402 (for other platforms, mypy must stop before these imports)
from crdkit.simulation.supervision.linux import unmapped
from crdkit.simulation.supervision.pinning import create_directories, pinned
from crdkit.simulation.supervision.specs import TEMPORARY_DIRECTORIES, Mount
from crdkit.system import namespaces
from crdkit.system.namespaces import MountFlag

_SIZE: Final = "size=1g"
"""The limit of each file system in memory, such as the one that takes a container's writes to the overlays."""
_MAX_MIRROR_DEPTH: Final = 2
"""A directory with mounts below it is read-only if it is deeper than this. /var/lib/docker would take seconds."""
_SESSIONS: Final = Path("/run/user")
"""The exception to that depth. A desktop has mounts beside its session bus, whose socket runs any command."""
_USUAL_DIRECTORIES: Final = ("/usr/local/bin", "/usr/share", "/usr/src", "/var/cache", "/var/lib", "/var/log")
"""Programs often write to these directories of their image. They can here too, even if crdkit does not run as root."""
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
        self._overlay_numbers = itertools.count()
        self._layers: dict[Path, Callable[[Path], None]] = {}
        """The paths that differ from the machine's, each with the function that sets it up at a mount point."""
        self._volumes: dict[Path, Mount] = {}
        self._writable: list[Path] = []
        self._directories = {Path("/")}
        """The directories that the tree must have, with their parents. Every user can pass through them."""
        self._files: set[Path] = set()
        """The files that the tree must have as mount points."""
        self._kept: set[Path] = set()
        """The machine's paths that the program needs."""
        self._without_overlay: set[Path] = set()
        self._unmapped: set[Path] = set()

    def add_container_directories(self) -> None:
        """Add a container's own /dev and /proc, make the kernel's settings read-only, and all other files private."""
        self._is_container = True
        self._add_layer(Path("/dev"), self._mount_devices)
        self._add_layer(Path("/proc"), self._mount_processes)
        if Path("/sys").is_dir():
            self._add_layer(Path("/sys"), partial(self._share, Path("/sys")))
        for name in (*TEMPORARY_DIRECTORIES, *_USUAL_DIRECTORIES):
            self._add_directory(Path(name).resolve())

    def add_empty_directory(self, path: str) -> None:
        """Add a directory that is empty, whatever the machine has at that path."""
        self._add_layer(Path(path).resolve(), _mount_memory)

    def add_volumes(self, mounts: Sequence[Mount], keep: Sequence[str] = ()) -> None:
        """Add mounts. A path in ``keep`` that one of them would hide stays readable, and writes to it are private."""
        for mount in sorted(mounts, key=lambda mount: Path(mount.target)):
            target = self._resolve(Path(mount.target))
            self._volumes[target] = mount
            self._add_layer(target, partial(self._mount_volume, mount), is_directory=Path(mount.source).is_dir())
            self._machine_mounts.discard(Path(mount.source))  # It need not be visible at its source.
        for path in sorted(map(Path, keep)):
            self._kept.add(path)
            self._add_directory(path.parent)
            outer = next((parent for parent in path.parents if parent in self._layers), None)
            if outer in self._volumes and path not in self._layers and (path.is_dir() or path.is_file()):
                self._add_layer(path, partial(self._keep, path), is_directory=path.is_dir())

    def add_shared_directory(self, path: str) -> None:
        """Let a container change a directory of the machine, unless something that was added before hides it."""
        directory = Path(path).resolve()
        if not any(_is_within(directory, layer) for layer in self._layers):
            self._add_layer(directory, partial(self._share, directory))

    def enter(self, working_directory: Path, *, is_read_only: bool = False) -> None:
        """Make the tree this process's root. With ``is_read_only``, only volumes and /dev can be written.

        The working directory is created if it is missing.
        """
        working_directory = self._resolve(working_directory)
        self._kept.add(working_directory)
        if self._is_container:
            self._add_directory(working_directory)
            self._without_overlay = self._find_directories_without_overlay()
            self._unmapped = unmapped.find_directories(self._directories | self._kept, excluded=set(self._layers))
        _mount_memory(self._root)
        _mount_memory(self._overlays)
        namespaces.change_mount(self._root, MountFlag.UNBINDABLE)  # Otherwise the tree would contain itself.
        self._mirror(Path("/"), self._root, self._show_privately if self._is_container else self._show_shared)
        if self._is_container:
            namespaces.forbid_devices(self._root)
        with contextlib.ExitStack() as pins:
            mounts = {path: self._mount_layer(path, pins) for path in sorted(self._layers)}
            if not self._point(working_directory).exists():
                self._create_working_directory(working_directory)
            self._restrict_writes(mounts, is_read_only=is_read_only)
        # After a chroot, the machine's /proc would remain, and Linux would let the program mount a writable copy.
        namespaces.change_root(self._root)
        os.chdir(working_directory)
        Path.cwd()  # This fails if a link in /proc has led out of the tree. See CVE-2024-21626.

    def _mount_layer(self, path: Path, pins: contextlib.ExitStack) -> Path:
        """Mount a layer, and return a path to that mount, which lasts as long as ``pins``.

        The layer is set up elsewhere and then moved, since another container may be changing the way to its path.
        """
        staged = self._overlays / str(next(self._overlay_numbers))
        self._layers[path](staged)
        if self._is_container and path != Path("/dev"):
            namespaces.forbid_devices(staged)
        mount = pins.enter_context(pinned(staged))
        point = self._point(path)
        if not os.path.lexists(point):
            create_directories(point.parent)
            with pinned(point.parent) as parent:
                _create_mount_point(staged, parent / point.name)
        with pinned(point) as target:
            namespaces.change_mount(target, MountFlag.MOVE, staged)
        return mount

    def _restrict_writes(self, mounts: dict[Path, Path], *, is_read_only: bool) -> None:
        """Make those parts of the tree read-only that must be, given the mount of each layer."""
        if is_read_only:
            namespaces.set_read_only(self._root, recursive=True)
            for path in self._writable:
                namespaces.set_read_only(self._point(path), is_read_only=False)
        if self._is_container:
            self._protect_kernel_settings()
        for target, mount in self._volumes.items():
            if mount.is_read_only or is_read_only or target.is_relative_to("/sys"):
                namespaces.set_read_only(mounts[target], is_read_only=mount.is_read_only)

    def _create_working_directory(self, path: Path) -> None:
        """Create a directory. One in a volume is created at the volume's source, so that it belongs to root."""
        layer = next((parent for parent in path.parents if parent in self._layers), None)
        if layer in self._volumes:
            mount = self._volumes[layer]
            with pinned(Path(mount.source), Path(mount.volume)) as directory:
                create_directories(directory.readlink() / path.relative_to(layer))
        else:
            create_directories(self._point(path))

    def _resolve(self, path: Path) -> Path:
        """Follow the machine's symbolic links in a path, such as /var/run. They do not exist inside a volume."""
        targets = {Path(mount.target): target for target, mount in self._volumes.items()}
        outer = next((parent for parent in path.parents if parent in targets), None)
        return targets[outer] / path.relative_to(outer) if outer else path.resolve()

    def _add_layer(self, path: Path, set_up: Callable[[Path], None], *, is_directory: bool = True) -> None:
        self._layers[path] = set_up
        if is_directory:
            self._add_directory(path)
        else:
            self._add_directory(path.parent)
            self._files.add(path)

    def _add_directory(self, path: Path) -> None:
        while path not in self._directories:
            self._directories.add(path)
            path = path.parent

    def _find_directories_without_overlay(self) -> set[Path]:
        """Return the directories above a mount, which an overlay would not show, or on a way that is closed to us."""
        directories = {parent for mount in self._machine_mounts for parent in mount.parents}
        for directory in self._directories:
            if directory.is_dir() and not os.access(directory, os.X_OK):
                directories.update([directory, *directory.parents])
        return directories

    def _protect_kernel_settings(self) -> None:
        """Make /sys read-only, all of /proc that is not about a process, and any other mounts of the two."""
        processes = self._point(Path("/proc"))
        devices = self._point(Path("/sys"))
        for point, file_system in _mount_table():
            has_settings = file_system in ("proc", "sysfs") or _is_within(point, devices)
            if not has_settings or point == processes or not _is_within(point, self._root):
                continue
            if point.exists():
                namespaces.set_read_only(point, recursive=True)
        for point in processes.iterdir():
            if not point.name.isdigit() and not point.is_symlink():
                # With the serial numbers of the user's keys, a program could change them.
                source = Path(os.devnull) if point.name == "keys" else point
                namespaces.bind_read_only(source, point)

    def _mount_volume(self, mount: Mount, point: Path) -> None:
        with pinned(Path(mount.source), Path(mount.volume)) as source:
            _create_mount_point(source, point)
            if mount.keeps_owners:
                assert self._user_namespace is not None
                namespaces.bind_with_owners(source, point, self._user_namespace)
            else:
                namespaces.bind(source, point)

    def _point(self, path: Path) -> Path:
        return self._root / path.relative_to("/")

    def _mirror(self, directory: Path, point: Path, show: Callable[[Path, Path], None]) -> None:
        """Fill a new directory in memory with the entries of one of the machine's, by calling ``show`` for each."""
        _create_directory(directory, point)
        # The user may be allowed to pass through a directory such as /home, but not to list it.
        entries = {path for path in self._directories | self._kept if path.parent == directory and path != directory}
        with contextlib.suppress(FileNotFoundError, NotADirectoryError, PermissionError):
            entries.update(directory.iterdir())
        for entry in entries - self._layers.keys():
            with contextlib.suppress(FileNotFoundError, PermissionError):  # It has gone, or the user cannot use it.
                if entry not in self._directories and entry.is_symlink():
                    (point / entry.name).symlink_to(entry.readlink())
                else:
                    show(entry, point / entry.name)

    def _share(self, directory: Path, point: Path) -> None:
        """Show a directory of the machine on a mount point of its own, through which it can be changed."""
        _mount_memory(point)
        self._show_shared(directory, point)

    def _keep(self, path: Path, point: Path) -> None:
        """Show a file or directory of the machine inside a volume, without adding its entries to the volume."""
        if path.is_dir():
            _mount_memory(point)
        self._show_privately(path, point)

    def _show_shared(self, path: Path, point: Path) -> None:
        """Show a file or directory of the machine at a point in memory, through which it can be changed."""
        below = [layer for layer in self._layers if layer != path and _is_within(layer, path)]
        if below and not (self._is_container and all(map(self._has_mount_point, below))):
            self._mirror(path, point, self._show_shared)
        elif path.exists():
            with pinned(path) as source:
                _create_mount_point(source, point)
                namespaces.bind(source, point)

    def _has_mount_point(self, layer: Path) -> bool:
        """Return whether the machine has a file or directory on which a layer can be mounted."""
        return layer.is_file() if layer in self._files else layer.is_dir()

    def _show_privately(self, path: Path, point: Path) -> None:
        """Show a file or directory of the machine at a point in memory, through which it cannot be changed."""
        is_directory = path.is_dir()
        if is_directory and path not in self._without_overlay:
            with contextlib.suppress(OSError):  # Some kernels and file systems have no overlays.
                self._overlay(path, point)
                return
        is_shallow = len(path.parents) <= _MAX_MIRROR_DEPTH or path.parent == _SESSIONS
        if path in self._directories or (path in self._without_overlay and is_shallow):
            self._mirror(path, point, self._show_privately)
        elif is_directory or path.is_file():
            # Sockets and named pipes are left out, since they can be written through a read-only mount.
            _create_mount_point(path, point)
            namespaces.bind_read_only(path, point)

    def _overlay(self, directory: Path, point: Path) -> None:
        """Show a directory of the machine at a mount point, and keep what is written to it in memory."""
        layer = self._overlays / str(next(self._overlay_numbers))
        upper = layer / "upper"
        (layer / "work").mkdir(parents=True)
        _create_directory(directory, upper)
        # Without root, these could not be created later, since the directories above them belong to another user.
        if directory in self._directories:
            for path in sorted(path for path in self._directories if _is_within(path, directory)):
                _create_directory(path, upper / path.relative_to(directory))
            for path in self._files:
                if _is_within(path, directory):
                    (upper / path.relative_to(directory)).touch()
        for path in self._unmapped - self._directories:
            if _is_within(path, directory):
                copy = upper.joinpath(*path.parts[len(directory.parts) :])
                with contextlib.suppress(OSError):  # It has gone, or a mount point has taken its place.
                    copy.mkdir(parents=True, exist_ok=True)
                    shutil.copymode(path, copy)
        paths = {"lowerdir": directory, "upperdir": upper, "workdir": layer / "work"}
        options = [name + "=" + re.sub(r"[\\,:]", r"\\\g<0>", str(path)) for name, path in paths.items()]
        point.mkdir(exist_ok=True)
        namespaces.mount("overlay", point, ",".join([*options, "userxattr"]))

    def _mount_devices(self, point: Path) -> None:
        _mount_memory(point)
        for device in (Path("/dev", name) for name in _DEVICES):
            if device.exists():
                # A device can be written through a read-only mount, but its mode on the machine cannot be changed.
                _create_mount_point(device, point / device.name)
                namespaces.bind_read_only(device, point / device.name)
        for name, target in _DEVICE_LINKS.items():
            (point / name).symlink_to(target)
        (point / "pts").mkdir()
        namespaces.mount("devpts", point / "pts", "newinstance,ptmxmode=0666")
        self._writable += [Path("/dev"), Path("/dev/pts")]

    def _mount_processes(self, point: Path) -> None:
        point.mkdir()
        try:
            namespaces.mount("proc", point, flags=MountFlag.NO_SETUID | MountFlag.NO_DEVICES | MountFlag.NO_EXEC)
        except PermissionError:  # Docker hides parts of /proc, and Linux then allows no new one.
            namespaces.bind_read_only(Path("/proc"), point)
        else:
            self._writable.append(Path("/proc"))


def _is_within(path: Path, directory: Path) -> bool:
    """Return whether a path is a directory or below it. `Path.is_relative_to` would delay the start of a container."""
    return path.parts[: len(directory.parts)] == directory.parts


def _mount_memory(point: Path) -> None:
    point.mkdir(parents=True, exist_ok=True)
    namespaces.mount("tmpfs", point, f"{_SIZE},mode=755")


def _create_mount_point(source: Path, point: Path) -> None:
    """Create a directory or a file, whichever ``source`` is, unless something has its name. No link is followed."""
    with contextlib.suppress(FileExistsError):
        if source.is_dir():
            point.mkdir()
        else:
            point.touch(exist_ok=False)


def _create_directory(original: Path, point: Path) -> None:
    """Create a directory that every user can pass. It is open to all writers if the machine's ``original`` is."""
    point.mkdir(exist_ok=True)
    with contextlib.suppress(OSError):  # The machine need not have it.
        point.chmod(original.stat().st_mode | 0o755)


def _mount_table() -> list[_MountEntry]:
    """Return the mounts of this process. See proc_pid_mountinfo(5)."""
    entries = []
    for line in Path("/proc/self/mountinfo").read_bytes().splitlines():
        fields = line.split()
        point = os.fsdecode(re.sub(rb"\\([0-7]{3})", lambda escape: bytes([int(escape[1], 8)]), fields[4]))
        entries.append(_MountEntry(Path(point), os.fsdecode(fields[fields.index(b"-") + 1])))
    return entries
