"""Keeps the volumes of a pod in temporary directories."""

import asyncio
import os
import shutil
import stat
import tempfile
from collections.abc import Awaitable, Callable, Iterable, Mapping
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat import fmt, json
from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.time import OFFSET
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.simulation.programs.sandboxes.security import Owners
from crdkit.simulation.programs.sandboxes.variables import Sources
from crdkit.simulation.supervision.pinning import pinned


class File(NamedTuple):
    """A file in a projected volume. Without a ``user``, it belongs to that of crdkit."""

    content: bytes
    mode: int
    user: int | None = None


type Files = dict[str, File]
"""The files in a volume, by relative path."""
type RequestToken = Callable[[list[str], int], Awaitable[str]]
"""Returns a ServiceAccount token for a pod, given its audiences and its lifetime in seconds."""

PROJECTED: Final = ("secret", "configMap", "downwardAPI", "projected")
"""The types of volumes whose files come from the API."""
_MAX_TOKEN_AGE_SECONDS: Final = 86400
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
    """The volumes of one pod, which are kept in ``directory`` unless they outlive it.

    With ``owners``, which needs root, their files get the owners and modes that a kubelet would give them.
    """

    def __init__(self, directory: Path, owners: Owners | None = None) -> None:
        self._owners = owners or Owners()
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
            if name not in self.by_name:
                await _in_thread(partial(self._set_up, directory))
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

    def has_old_token(self, now: float) -> bool:
        """Return whether `update` would renew a token at the time ``now`` of the server's clock."""
        return any(token.renewal_time <= now for token in self._tokens.values())

    def _set_up(self, directory: Path) -> None:
        if not directory.exists():
            directory.mkdir(parents=True, exist_ok=True)
            directory.chmod(0o777)
        group = self._owners.group
        if group is None:
            return
        status = directory.stat()
        is_shared = status.st_gid == group and status.st_mode & stat.S_ISGID
        if not (is_shared and self._owners.changes_only_on_mismatch):
            _share_with_group(directory, group, is_read_only=False)

    async def _update_files(self, name: str, files: Files) -> None:
        if files != self._files.get(name):
            await _in_thread(partial(write, self._directory / name, files, self._owners.group))
            self._files[name] = files

    async def _files_of(self, volume: JsonObject, sources: Sources, request_token: RequestToken) -> Files:
        default_mode = next(volume[field] for field in PROJECTED if field in volume).get("defaultMode", 0o644)
        files: Files = {}
        for source in (volume, *(volume.get("projected", {}).get("sources") or ())):
            for field, link in source.items():
                if field == "serviceAccountToken":
                    token = sources.counted((await self._token(link, request_token)).encode())
                    files[link["path"]] = self._owned_file(token, default_mode)
                elif field == "clusterTrustBundle":
                    files[link["path"]] = self._owned_file(sources.trust_anchors(link), default_mode)
                for item, content in _contents(field, link, sources):
                    files[item["path"]] = File(sources.counted(content), item.get("mode", default_mode))
        return files

    def _owned_file(self, content: bytes, default_mode: int) -> File:
        """Return a file that only the pod's user and group can read, if the pod has either."""
        has_owner = self._owners.user is not None or self._owners.group is not None
        return File(content, 0o600 if has_owner else default_mode, self._owners.user)

    async def _token(self, projection: JsonObject, request_token: RequestToken) -> str:
        key = json.encode(projection)
        token = self._tokens.get(key)
        now = OFFSET.get().now()
        if token is None or token.renewal_time <= now:
            seconds = projection["expirationSeconds"]
            renewal_time = now + min(0.8 * seconds, _MAX_TOKEN_AGE_SECONDS)
            if seconds == _DEFAULT_TOKEN_SECONDS:
                seconds = _EXTENDED_TOKEN_SECONDS
            audiences = [projection["audience"]] if "audience" in projection else []
            token = self._tokens[key] = _Token(await request_token(audiences, seconds), renewal_time)
        return token.value


def _contents(field: str, link: JsonObject, sources: Sources) -> Iterable[tuple[JsonObject, bytes]]:
    """Return the items in one field of a volume or projection, each with the content of its file."""
    if field == "downwardAPI":
        return ((item, sources.downward(item).encode()) for item in link.get("items", ()))
    if field in ("secret", "configMap"):
        data = sources.data(field, link, binary=True)
        items = link.get("items") or [{"key": key, "path": key} for key in data]
        return ((item, data[item["key"]]) for item in items if item["key"] in data)
    if field == "podCertificate":
        raise ValueError("a podCertificate projection is not simulated")
    return ()


async def _in_thread(change_files: Callable[[], None]) -> None:
    writing = asyncio.create_task(asyncio.to_thread(change_files))
    try:
        await asyncio.shield(writing)
    except asyncio.CancelledError:
        await asyncio.gather(writing, return_exceptions=True)  # The directory is about to be deleted.
        raise


def write(directory: Path, files: Files, group: int | None = None) -> None:
    """Replace the files of a volume at once, with the kubelet's symbolic links, which programs watch for changes.

    ``group`` is the pod's ``fsGroup``.
    """
    version, current = Path(tempfile.mkdtemp(prefix="..", dir=directory)), directory / "..data"
    try:
        for name, file in files.items():
            _write_file(inside(version, name), file)
        for parent, _, _ in os.walk(version):
            Path(parent).chmod(0o755)
        if group is not None:
            _share_with_group(version, group, is_read_only=True)
    except OSError, ValueError:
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


def _write_file(path: Path, file: File) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(file.content)
    path.chmod(file.mode & 0o777 | 0o400)
    if file.user is not None:
        shutil.chown(path, user=file.user)


def _share_with_group(directory: Path, group: int, *, is_read_only: bool) -> None:
    """Give a group access to the files in a directory, and to those that are created later, as ``fsGroup`` does."""
    access = 0o440 if is_read_only else 0o660
    for entry in (directory, *directory.rglob("*")):
        if entry.is_symlink():
            continue
        # Another pod with the same claim may delete the file, or replace it with a link.
        with suppress(FileNotFoundError, ValueError), pinned(entry, within=directory) as path:
            mode = path.stat().st_mode
            if stat.S_ISDIR(mode):
                mode |= stat.S_ISGID | 0o110
            shutil.chown(path, group=group)
            path.chmod(mode | access)


def inside(directory: Path, name: str) -> Path:
    """Return a path below a directory. Raises `ValueError` if it leads elsewhere, also through a symbolic link."""
    if not Path(os.path.realpath(directory / name)).is_relative_to(directory):
        raise ValueError(f"the path {name!r} leads out of its volume")
    return directory / name
