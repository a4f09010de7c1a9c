"""Keeps the volumes of a pod in temporary directories."""

from __future__ import annotations

import asyncio
import os
import shutil
import tempfile
import time
from collections.abc import Awaitable, Callable, Iterable, Mapping
from pathlib import Path
from typing import Final, NamedTuple, TypeAlias

from crdkit.apimachinery.gocompat import fmt, json
from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.simulation.programs.sandboxes.variables import Sources

Files: TypeAlias = dict[str, tuple[bytes, int]]
"""The contents and the mode of each file in a volume, by relative path."""
RequestToken: TypeAlias = Callable[[list[str], int], Awaitable[str]]
"""Returns a ServiceAccount token for a pod, given its audiences and its lifetime in seconds."""

PROJECTED: Final = ("secret", "configMap", "downwardAPI", "projected")
"""The types of volumes whose files come from the API."""
_DEFAULT_TOKEN_SECONDS: Final = 3607
_EXTENDED_TOKEN_SECONDS: Final = 365 * 86400
"""The lifetime that kube-apiserver gives a pod's default token, whatever the projection asks for."""


class Volume(NamedTuple):
    """The ``directory`` of a volume on the machine."""

    directory: Path
    is_read_only: bool


class _Token(NamedTuple):
    value: str
    renewal_time: float


class PodVolumes:
    """The volumes of one pod, which are kept in ``directory`` unless they outlive it."""

    def __init__(self, directory: Path) -> None:
        self._directory = directory
        self.by_name: dict[str, Volume] = {}
        self._files: dict[str, Files] = {}
        self._tokens: dict[bytes, _Token] = {}

    async def update(
        self, volumes: Iterable[JsonObject], claims: Mapping[str, Path], sources: Sources, request_token: RequestToken
    ) -> list[str]:
        """Create some volumes of the pod's spec, or bring their files up to date.

        ``claims`` has the directories of those that are backed by a claim, by the name of the volume. Returns a
        message for each volume that keeps its old files. Raises `OSError`, `ValueError` or `StatusError` if one cannot
        be created.
        """
        messages = []
        for volume in volumes:
            name = volume["name"]
            directory = claims.get(name) or self._directory / name
            directory.mkdir(parents=True, exist_ok=True)
            is_projected = bool(volume.keys() & PROJECTED)
            try:
                if is_projected:
                    await self._update_files(name, await self._files_of(volume, sources, request_token))
            except (ValueError, StatusError) as error:
                if name not in self.by_name:
                    raise
                messages.append(f"MountVolume.SetUp failed for volume {fmt.quote(name)} : {error}")
            is_read_only = is_projected or volume.get("persistentVolumeClaim", {}).get("readOnly", False)
            self.by_name[name] = Volume(directory, is_read_only)
        return messages

    async def _update_files(self, name: str, files: Files) -> None:
        if files != self._files.get(name):
            await _write_in_thread(self._directory / name, files)
            self._files[name] = files

    async def _files_of(self, volume: JsonObject, sources: Sources, request_token: RequestToken) -> Files:
        default_mode = next(volume[field] for field in PROJECTED if field in volume).get("defaultMode", 0o644)
        files: Files = {}
        for source in (volume, *(volume.get("projected", {}).get("sources") or ())):
            for field, link in source.items():
                contents: Iterable[tuple[JsonObject, bytes]]
                if field == "serviceAccountToken":
                    contents = [(link, (await self._token(link, request_token)).encode())]
                else:
                    contents = _contents(field, link, sources)
                for item, content in contents:
                    files[item["path"]] = sources.counted(content), item.get("mode", default_mode)
        return files

    async def _token(self, projection: JsonObject, request_token: RequestToken) -> str:
        key = json.encode(projection)
        token = self._tokens.get(key)
        if token is None or token.renewal_time <= time.time():
            seconds = projection["expirationSeconds"]
            if seconds == _DEFAULT_TOKEN_SECONDS:
                seconds = _EXTENDED_TOKEN_SECONDS
            audiences = [projection["audience"]] if "audience" in projection else []
            token = self._tokens[key] = _Token(await request_token(audiences, seconds), time.time() + 0.8 * seconds)
        return token.value


def _contents(field: str, link: JsonObject, sources: Sources) -> Iterable[tuple[JsonObject, bytes]]:
    """Return the items in one field of a volume or projection, each with the content of its file."""
    if field == "downwardAPI":
        return ((item, sources.downward(item).encode()) for item in link.get("items", ()))
    if field in ("secret", "configMap"):
        data = sources.data(field, link, binary=True)
        items = link.get("items") or [{"key": key, "path": key} for key in data]
        return ((item, data[item["key"]]) for item in items if item["key"] in data)
    if field in ("clusterTrustBundle", "podCertificate"):
        raise ValueError(f"a {field} projection is not simulated")
    return ()


async def _write_in_thread(directory: Path, files: Files) -> None:
    writing = asyncio.create_task(asyncio.to_thread(write, directory, files))
    try:
        await asyncio.shield(writing)
    except asyncio.CancelledError:
        await asyncio.gather(writing, return_exceptions=True)  # The directory is about to be deleted.
        raise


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
