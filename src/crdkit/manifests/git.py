"""Copies manifests out of a git revision, without touching the working tree."""

from __future__ import annotations

import io
import os
import posixpath
import subprocess
from collections.abc import Sequence
from pathlib import Path, PurePosixPath
from typing import Final, NamedTuple

from crdkit.manifests import documents, files, sources
from crdkit.manifests.documents import NoInput
from crdkit.manifests.renderers import MARKER_FILES

_LINK_MODE: Final = "120000"


class _Blob(NamedTuple):
    mode: str
    object_id: str
    path: PurePosixPath


def is_revision_path(source: str) -> bool:
    """Return whether a source is ``REVISION:PATH``. Raises `NoInput` if it is a local path as well."""
    revision, colon, _ = source.partition(":")
    if not colon or sources.is_remote(source) or Path(source).drive or source.startswith(("/", "./", "../")):
        return False
    if os.path.lexists(source) and _is_revision(revision):
        raise _ambiguous(source)
    return not os.path.lexists(source)


def with_paths(source: str, paths: Sequence[str]) -> list[str]:
    """Expand a source that is only a git revision to ``REVISION:PATH`` for each of ``paths``.

    Any other source is returned as it is. Raises `NoInput` if it is neither a revision nor a path, or is both.
    """
    if ":" in source or source == documents.STDIN or set(source) & set("*?["):
        return [source]
    if os.path.lexists(source):
        if _is_revision(source):
            raise _ambiguous(source)
        return [source]
    if not _is_revision(source):
        raise NoInput(
            f"{source} does not exist as a path or as a git revision; if it is a branch or tag, fetch it first"
        )
    if other := next((path for path in paths if not Path(path).exists()), None):
        raise NoInput(
            f"the git revision {source} needs a path, but {other} is not one; correct it or use {source}:PATH"
        )
    return [f"{source}:./{Path(files.relative_path(path)).as_posix()}" for path in paths]


def export(source: str, directory: Path) -> tuple[Path, Path]:
    """Write the files that ``REVISION:PATH`` needs to an empty directory. Raises `NoInput`.

    Returns the places of PATH and of the working directory in the copy. As in git, PATH is relative to the root of
    the repository unless it starts with a dot.
    """
    revision, _, path = source.partition(":")
    tree = _git(source, "rev-parse", "--verify", "--end-of-options", f"{revision}^{{tree}}").decode().strip()
    prefix = os.fsdecode(_git(source, "rev-parse", "--show-prefix")).rstrip("\n")
    wanted = PurePosixPath(posixpath.normpath(prefix + path if path.partition("/")[0] in (".", "..") else path))
    blobs = _list_blobs(source, tree)
    selected = [blob for blob in blobs if blob.path.is_relative_to(wanted)]
    if not selected:
        raise NoInput(f"{source} is neither a file nor a path in a git revision")
    if any(blob.mode == _LINK_MODE or blob.path.name in MARKER_FILES for blob in selected):
        selected = blobs  # These can refer to any other file.
    (directory / ".git").mkdir()  # This marks the extent of the checkout.
    try:
        _write(source, selected, directory)
    except OSError as error:
        raise NoInput(f"cannot copy {source}: {error.strerror}") from error
    return directory / wanted, directory / prefix


def _list_blobs(source: str, tree: str) -> list[_Blob]:
    blobs = []
    for entry in filter(None, os.fsdecode(_git(source, "ls-tree", "-r", "-l", "-z", "--full-tree", tree)).split("\0")):
        details, _, name = entry.partition("\t")
        mode, kind, object_id, size = details.split()
        if kind == "blob" and size.isdigit() and int(size) <= documents.MAX_BYTES:
            blobs.append(_Blob(mode, object_id, PurePosixPath(name)))
        elif kind == "blob" and name.endswith((".yaml", ".yml", ".json")):
            raise NoInput(f"cannot read {name} in {source}: missing or too large")
    return blobs


def _write(source: str, blobs: list[_Blob], directory: Path) -> None:
    requests = "".join(f"{blob.object_id}\n" for blob in blobs).encode()
    stream, root = io.BytesIO(_git(source, "cat-file", "--batch", stdin=requests)), files.real(directory)
    for blob in blobs:
        content = stream.read(int(stream.readline().split()[2]) + 1)[:-1]
        target = directory / blob.path
        if not files.real(target).is_relative_to(root):  # A forged tree can have ".." or a file below a link.
            raise NoInput(f"{blob.path} in {source} leads out of the checkout")
        target.parent.mkdir(parents=True, exist_ok=True)
        if blob.mode == _LINK_MODE:
            target.symlink_to(os.fsdecode(content))
        else:
            target.write_bytes(content)


def _is_revision(name: str) -> bool:
    try:
        _git(name, "rev-parse", "--verify", "--end-of-options", f"{name}^{{commit}}")
    except NoInput:
        return False
    return True


def _ambiguous(source: str) -> NoInput:
    return NoInput(f"{source} is both a path and a git revision; write ./{source} for the path, or remove it")


def _git(source: str, *arguments: str, stdin: bytes = b"") -> bytes:
    try:
        return subprocess.run(["git", *arguments], input=stdin, capture_output=True, check=True).stdout  # noqa: S603, S607 (the user's git)
    except OSError as error:
        raise NoInput(f"{source} is not a file, and git cannot be run: {error.strerror}") from error
    except subprocess.CalledProcessError as error:
        reason = error.stderr.decode(errors="replace").strip()
        raise NoInput(f"{source} is neither a file nor a path in a git revision ({reason})") from error
