"""Decides where a container sees its volumes, and which of the machine's files must stay visible."""

import os
import re
import site
from collections.abc import Mapping, Sequence
from pathlib import Path, PurePosixPath
from typing import Final

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver import directories
from crdkit.simulation.programs.sandboxes.variables import expand
from crdkit.simulation.programs.sandboxes.volumes import Volume, inside
from crdkit.simulation.supervision.pinning import create_directories
from crdkit.simulation.supervision.specs import TEMPORARY_DIRECTORIES, Mount

_SYSTEM_DIRECTORIES: Final = ("/bin", "/dev", "/lib", "/lib64", "/proc", "/usr/bin", "/usr/lib")
"""The directories without which hardly any program of the machine runs."""
_HOME: Final = re.compile(r"/root|/home/[^/]+")


def mounts_of(container: JsonObject, volumes: Mapping[str, Volume], variables: Mapping[str, str]) -> list[Mount]:
    """Return the mounts of a container. Raises `ValueError` or `OSError`."""
    mounts = []
    for mount in container.get("volumeMounts", ()):
        volume = volumes[mount["name"]]
        sub_path = mount.get("subPath") or expand(mount.get("subPathExpr", ""), variables)
        source = inside(volume.directory, sub_path)
        create_directories(source, volume.directory.stat().st_mode, within=volume.directory)
        is_read_only = volume.is_read_only or mount.get("readOnly", False)
        mounts.append(Mount(str(source), absolute(mount["mountPath"]), is_read_only, volume=str(volume.directory)))
    for inner in mounts:
        _create_parents(inner, mounts)
    return mounts


def _create_parents(inner: Mount, mounts: Sequence[Mount]) -> None:
    """Create the directories in a volume that lead to a mount inside it. As on a cluster, they belong to root."""
    parent = PurePosixPath(inner.target).parent
    outers = [mount for mount in mounts if parent.is_relative_to(mount.target) and mount is not inner]
    if outer := max(outers, key=lambda mount: len(mount.target), default=None):
        directory = Path(outer.source).resolve() / parent.relative_to(outer.target)
        if os.path.realpath(directory) == str(directory):  # The container rejects a mount behind a symbolic link.
            create_directories(directory, 0o755, within=Path(outer.volume))


def absolute(path: str) -> str:
    """Return the normal form of a path in a container, where a relative one starts at the root."""
    return os.path.normpath("/" + path.lstrip("/"))


def check_system_stays_visible(mounts: Sequence[Mount]) -> None:
    """Raise `ValueError` if a mount would hide the machine's own programs and libraries, or is inside /proc."""
    system = [Path(directory).resolve() for directory in _SYSTEM_DIRECTORIES]
    for mount in mounts:
        target = Path(os.path.realpath(mount.target))
        is_in_proc = PurePosixPath(mount.target).is_relative_to("/proc")
        if is_in_proc or any(directory.is_relative_to(target) for directory in system):
            raise ValueError(f"a volume at {mount.target} would hide the system files that programs need")


def program_files(command: Sequence[str]) -> list[str]:
    """Return the machine's files and directories that a command probably needs, even if a volume would hide them."""
    named = [Path(word).absolute() for word in command if os.path.exists(word)]  # noqa: PTH110 (Path takes "" for ".")
    directories = {Path.cwd(), Path(site.getuserbase())}
    for name in ("PATH", "PYTHONPATH"):
        directories.update(Path(entry) for entry in os.environ.get(name, "").split(os.pathsep) if entry)
    for path in named:
        directories.update([path.parent, path.resolve().parent])
    # Beside a bin directory are the libraries of an interpreter.
    directories.update([directory.parent for directory in directories if directory.name == "bin"])
    paths = {Path(os.path.realpath(path)) for path in (*named, *directories)}
    return [str(path) for path in paths if os.access(path, os.R_OK)]


def with_absolute_paths(command: Sequence[str]) -> list[str]:
    """Return a command whose paths, such as ``main.py`` or ``./cmd``, are found from any working directory."""
    return [str(Path(word).absolute()) if _is_path(word) else word for word in command]


def _is_path(word: str) -> bool:
    # The name of a directory alone is more likely a subcommand or a module, as in `python -m operator`.
    has_path_syntax = "/" in word or word == "."
    return os.path.isfile(word) or (has_path_syntax and os.path.isdir(word))  # noqa: PTH112, PTH113 (Path takes "" for ".")


def shared_directories() -> list[str]:
    """Return crdkit's working directory, in which programs may write, unless it holds more than a project."""
    directory = Path.cwd()
    general = [
        Path(name).resolve()
        for name in (directories.home_directory() or "/", *TEMPORARY_DIRECTORIES, *_SYSTEM_DIRECTORIES)
    ]
    if any(path.is_relative_to(directory) for path in general):
        return []
    return [str(directory)]


def _is_provided(path: str, mounts: Sequence[Mount]) -> bool:
    """Return whether a path of a container is in a volume or in /tmp. Any other would be part of its image."""
    directories = ["/tmp", *(mount.target for mount in mounts)]  # noqa: S108
    return any(PurePosixPath(absolute(path)).is_relative_to(directory) for directory in directories)


def home_directory(variables: Mapping[str, str], mounts: Sequence[Mount]) -> str | None:
    """Return the home directory that a manifest provides, or None if only the image would have one."""
    if "HOME" in variables:
        return variables["HOME"] if _is_provided(variables["HOME"], mounts) else None
    # The image's user is not known, but a writable volume at such a path is meant for that user.
    return next((mount.target for mount in mounts if _HOME.fullmatch(mount.target) and not mount.is_read_only), None)
