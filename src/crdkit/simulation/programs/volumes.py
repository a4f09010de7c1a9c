"""Keeps the volumes of a pod in temporary directories, and decides where a program sees them."""

from __future__ import annotations

import os
import re
import shutil
import site
import tempfile
from collections.abc import Awaitable, Callable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Final, TypeAlias

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.simulation.programs.variables import Sources, expand
from crdkit.simulation.supervision.isolation import Mount

Files: TypeAlias = dict[str, tuple[bytes, int]]
"""The contents and the mode of each file in a volume, by relative path."""

PROJECTED: Final = ("secret", "configMap", "downwardAPI", "projected")
_SYSTEM: Final = re.compile(
    r"/(usr(/local)?|etc)?|(/usr(/local)?)?/(s?bin|lib\w*)(/.*)?|/(proc|sys)(/.*)?|/etc/ld[.-].*"
)
_DATA: Final = re.compile(r"/[^/]*|/(etc|run|var|mnt|media|srv|dev|usr)/.*|/tmp/k8s-.*")
"""Where the machine is not expected to have code. Anywhere else, an interpreter might have its libraries."""
_ABSOLUTE_PATH: Final = re.compile(r"(?:(?<=file://)|(?<![\w./*-]))/(?!/)[\w./@+~-]*+")
_CODE: Final = (".py", ".pyc", ".pth", ".so", ".js", ".mjs", ".cjs", ".node", ".jar", ".class", ".rb", ".pm")


async def files_of(volume: JsonObject, sources: Sources, token: Callable[[JsonObject], Awaitable[str]]) -> Files:
    """Return the files in a volume of one of the types `PROJECTED`. Raises `ValueError` or `StatusError`."""
    files: Files = {}
    default = next(volume[field] for field in PROJECTED if field in volume).get("defaultMode", 0o644)
    for source in (volume, *(volume.get("projected", {}).get("sources") or ())):
        for field, link in source.items():
            items = link.get("items", ()) if field in ("secret", "configMap", "downwardAPI") else ()
            if field == "serviceAccountToken":
                files[link["path"]] = sources.counted(await token(link)).encode(), default
            elif field == "downwardAPI":
                contents = ((it, sources.downward(it).encode()) for it in items)
                files |= {it["path"]: (sources.counted(text), it.get("mode", default)) for it, text in contents}
            elif field in ("secret", "configMap"):
                data = sources.data(field, link, binary=True)
                items = items or [{"key": key, "path": key} for key in data]
                contents = ((it, data[it["key"]]) for it in items if it["key"] in data)
                files |= {it["path"]: (sources.counted(text), it.get("mode", default)) for it, text in contents}
            elif field in ("clusterTrustBundle", "podCertificate"):
                raise ValueError(f"a {field} projection is not simulated")
    return files


def write(directory: Path, files: Files) -> None:
    """Replace the files of a volume at once, with the kubelet's symbolic links, which programs watch for changes."""
    version, current = Path(tempfile.mkdtemp(prefix="..", dir=directory)), directory / "..data"
    try:
        for name, (content, mode) in files.items():
            (path := inside(version, name)).parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(content)
            path.chmod(mode & 0o777 | 0o400)
    except (OSError, ValueError):
        shutil.rmtree(version)
        raise
    (directory / "..new").symlink_to(version.name)
    (directory / "..new").replace(current)
    names = {entry.name for entry in version.iterdir()}
    for entry in directory.iterdir():
        if entry.name.startswith("..") and entry not in (version, current):
            shutil.rmtree(entry)
        elif entry.is_symlink() and entry != current and entry.name not in names:
            entry.unlink()
    for name in names.difference(entry.name for entry in directory.iterdir()):
        (directory / name).symlink_to(f"..data/{name}")


def inside(directory: Path, name: str) -> Path:
    """Return a path below a directory. Raises `ValueError` if it leads elsewhere, also through a symbolic link."""
    if not Path(os.path.realpath(directory / name)).is_relative_to(directory):
        raise ValueError(f"the path {name!r} leads out of its volume")
    return directory / name


def mounts_of(container: JsonObject, volumes: Mapping[str, Mount], variables: Mapping[str, str]) -> Iterator[Mount]:
    """Yield the mounts of a container, given the directory of each volume as a source. Raises `ValueError`."""
    for mount in container.get("volumeMounts", ()):
        volume, part = volumes[mount["name"]], mount.get("subPath") or expand(mount.get("subPathExpr", ""), variables)
        if not (source := inside(Path(volume.source), part)).exists():
            source.mkdir(parents=True)
        target = os.path.normpath("/" + mount["mountPath"].lstrip("/"))
        yield Mount(str(source), target, volume.is_read_only or mount.get("readOnly", False))


def protect(command: Sequence[str], mounts: Sequence[Mount]) -> Iterator[Mount]:
    """Yield the mounts that keep a program's files visible. Raises `ValueError` if ``mounts`` could change its code."""
    named = [Path(word).absolute() for word in command if os.path.exists(word)]  # noqa: PTH110 (a word may be too long)
    directories = {it if it.is_dir() else it.parent for path in named for it in (path, path.resolve())}
    # Above a bin directory are the libraries of an interpreter.
    directories = {Path.cwd(), Path(site.getuserbase()), *(it.parent if it.name == "bin" else it for it in directories)}
    directories |= {Path(entry) for entry in os.environ.get("PYTHONPATH", "").split(os.pathsep) if Path(entry).is_dir()}
    shared = {Path(it).resolve() for it in ("/", "/usr", "/usr/local", tempfile.gettempdir(), Path.home())}
    own = {path.resolve() for path in (*named, *directories)} - shared
    for mount in mounts:
        target = Path(os.path.realpath(mount.target))
        existing = next(path for path in (target, *target.parents) if path.exists())
        is_guarded = any(map(target.is_relative_to, own)) or (mount.is_read_only and not _DATA.fullmatch(str(existing)))
        files = [Path(mount.source), *Path(mount.source).rglob("*")]
        is_code = target.suffix in _CODE or any(
            it.suffix in _CODE or (it.is_file() and os.access(it, os.X_OK)) for it in files
        )
        if _SYSTEM.fullmatch(str(target)) or (is_guarded and (existing == target or is_code)):
            raise ValueError(f"a volume at {mount.target} could replace code of the program or the system")
        yield from (Mount(str(path), str(path)) for path in own if target in path.parents and path.exists())


def rewrite(text: str, mounts: Sequence[Mount]) -> str:
    """Replace the mount paths in an argument or variable with those of their sources."""

    def rewritten(path: re.Match[str]) -> str:
        above = (mount for mount in mounts if f"{path[0]}/".startswith(f"{mount.target}/"))
        mount = max(above, key=lambda each: len(each.target), default=Mount("", ""))
        return mount.source + path[0].removeprefix(mount.target)

    return _ABSOLUTE_PATH.sub(rewritten, text)
