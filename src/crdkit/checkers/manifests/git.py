"""Copies manifests out of a git revision, without touching the working tree."""

from __future__ import annotations

import io
import os
import posixpath
import subprocess
from collections.abc import Sequence
from pathlib import Path, PurePosixPath
from typing import Final, NamedTuple

from crdkit.checkers.manifests import documents, files, sources
from crdkit.checkers.manifests.documents import NoInput
from crdkit.checkers.manifests.renderers import MARKER_FILES

_LINK_MODE: Final = "120000"
_MERGE_BASE: Final = "..."
_RELEASE_MARKERS: Final = (b"toolkit.fluxcd.io", b"argoproj.io")


class _Blob(NamedTuple):
    mode: str
    object_id: str
    path: PurePosixPath


def is_revision_path(source: str) -> bool:
    """Return whether a source is ``REVISION:PATH``. Raises `NoInput` if it is a local path as well."""
    revision, colon, _ = source.partition(":")
    if not colon or sources.is_remote(source) or Path(source).drive or source.startswith(("/", "./", "../")):
        return False
    if os.path.lexists(source) and _commit(revision):
        raise _ambiguous(source)
    return not os.path.lexists(source)


def with_paths(source: str, paths: Sequence[str], *, is_base: bool = False) -> list[str]:
    """Expand a source that is only a git revision to ``REVISION:PATH`` for each of ``paths``.

    With ``is_base``, any revision but a tag stands for its merge base with HEAD, which is written ``REVISION...``.
    Any other source is returned as it is. Raises `NoInput` if it is neither a revision nor a path, or is both.
    """
    if ":" in source or source == documents.STDIN or set(source) & set("*?["):
        return [source]
    if os.path.lexists(source):
        if _commit(source):
            raise _ambiguous(source)
        return [source]
    if not _commit(source):
        raise NoInput(
            f"{source} does not exist as a path or as a git revision; if it is a branch or tag, fetch it first"
        )
    if other := next((path for path in paths if not Path(path).exists()), None):
        raise NoInput(
            f"the git revision {source} needs a path, but {other} is not one; correct it or use {source}:PATH"
        )
    if is_base and not _commit(f"refs/tags/{source}") and _merge_base(source) != _commit(source):
        source += _MERGE_BASE
    return [f"{source}:./{Path(files.relative_path(path)).as_posix()}".removesuffix("/.") for path in paths]


def export(locations: Sequence[str], directory: Path, *, may_be_new: bool = False) -> tuple[dict[str, Path], Path]:
    """Write the files that some ``REVISION:PATH`` of one revision need to an empty directory. Raises `NoInput`.

    Returns the place of each and of the working directory in the copy. As in git, PATH is relative to the root of the
    repository unless it starts with a dot. With ``may_be_new``, a path that only the working tree has is left out.
    """
    source = locations[0]
    revision = source.partition(":")[0]
    if revision != (branch := revision.removesuffix(_MERGE_BASE)):
        revision = _merge_base(branch) or branch
    tree = _git(source, "rev-parse", "--verify", "--end-of-options", f"{revision}^{{tree}}").decode().strip()
    prefix = os.fsdecode(_git(source, "rev-parse", "--show-prefix")).rstrip("\n")
    blobs = _list_blobs(source, tree)
    places = {}
    selected: set[_Blob] = set()
    for location in locations:
        path = location.partition(":")[2]
        wanted = PurePosixPath(posixpath.normpath(prefix + path if path.partition("/")[0] in (".", "..") else path))
        if found := [blob for blob in blobs if blob.path.is_relative_to(wanted)]:
            places[location] = directory / wanted
            selected.update(found)
        elif not (may_be_new and Path("../" * len(PurePosixPath(prefix).parts), wanted).exists()):
            raise NoInput(f"{location} is neither a file nor a path in a git revision")
    (directory / ".git").mkdir()  # This marks the extent of the checkout.
    try:
        content = _write(source, [blob for blob in blobs if blob in selected], directory)
        has_marker = any(blob.mode == _LINK_MODE or blob.path.name in MARKER_FILES for blob in selected)
        if has_marker or any(marker in content for marker in _RELEASE_MARKERS):  # These can refer to any other file.
            _write(source, [blob for blob in blobs if blob not in selected], directory)
    except OSError as error:
        raise NoInput(f"cannot copy {source}: {error.strerror}") from error
    return places, directory / prefix


def exists(source: str) -> bool:
    """Return whether a ``REVISION:PATH`` names a file or directory."""
    return bool(_object_id("rev-parse", "--verify", "--end-of-options", source))


def lacks_merge_base(revision: str) -> bool:
    """Return whether a revision from `with_paths` stands for a merge base that is unknown, and so for itself."""
    return revision.endswith(_MERGE_BASE) and not _merge_base(revision.removesuffix(_MERGE_BASE))


def _list_blobs(source: str, tree: str) -> list[_Blob]:
    blobs = []
    for entry in filter(None, os.fsdecode(_git(source, "ls-tree", "-r", "-l", "-z", "--full-tree", tree)).split("\0")):
        details, _, name = entry.partition("\t")
        mode, kind, object_id, size = details.split()
        if kind == "blob" and size.isdigit() and int(size) <= documents.MAX_BYTES:
            blobs.append(_Blob(mode, object_id, PurePosixPath(name)))
        elif kind == "blob" and name.endswith(files.SUFFIXES):
            raise NoInput(f"cannot read {name} in {source}: missing or too large")
    return blobs


def _write(source: str, blobs: list[_Blob], directory: Path) -> bytes:
    """Write files, and return their contents."""
    requests = "".join(f"{blob.object_id}\n" for blob in blobs).encode()
    stream = io.BytesIO(_git(source, "cat-file", "--batch", stdin=requests))
    root = files.real(directory)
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
    return stream.getvalue()


def _commit(name: str) -> str:
    return _object_id("rev-parse", "--verify", "--end-of-options", f"{name}^{{commit}}")


def _merge_base(revision: str) -> str:
    """Return the commit at which HEAD has left a revision, or "" if that is unknown, as in a shallow clone."""
    return _object_id("merge-base", "--end-of-options", revision, "HEAD")


def _object_id(*arguments: str) -> str:
    try:
        return _git("", *arguments).decode().strip()
    except NoInput:
        return ""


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
