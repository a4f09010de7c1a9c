"""Copies manifests out of a git revision, without touching the working tree."""

from __future__ import annotations

import os
import posixpath
from collections.abc import Sequence
from pathlib import Path, PurePosixPath
from typing import Final

from crdkit.checkers.manifests import documents, files, sources
from crdkit.checkers.manifests.documents import NoInput
from crdkit.checkers.manifests.git_repository import LINK_MODE, NOT_FOUND, Entry, GitError, GitRepository
from crdkit.checkers.manifests.renderers import MARKER_FILES

_MERGE_BASE: Final = "..."
_FETCH_IT: Final = "if it is a branch or tag, fetch it first"
_RELEASE_MARKERS: Final = (b"toolkit.fluxcd.io", b"argoproj.io")


def is_revision_path(source: str) -> bool:
    """Return whether a source is ``REVISION:PATH``. Raises `NoInput` if it is a local path as well."""
    revision, colon, _ = source.partition(":")
    if not colon or sources.is_remote(source) or Path(source).drive or source.startswith(("/", "./", "../")):
        return False
    if os.path.lexists(source) and _is_also_revision(revision.removesuffix(_MERGE_BASE)):
        raise _ambiguous(source)
    return not os.path.lexists(source)


def with_paths(source: str, paths: Sequence[str], *, is_base: bool = False) -> list[str]:
    """Expand a source that is only a git revision to ``REVISION:PATH`` for each of ``paths``.

    With ``is_base``, any revision but a tag stands for its merge base with HEAD, which is written ``REVISION...``.
    Any other source is returned as it is. Raises `NoInput` if it is neither a revision nor a path, or is both, or if
    git fails.
    """
    if ":" in source or source == documents.STDIN or set(source) & set("*?["):
        return [source]
    if os.path.lexists(source):
        if _is_also_revision(source):
            raise _ambiguous(source)
        return [source]
    if not _commit(source):
        advice = f"did you mean origin/{source}?" if _commit(f"origin/{source}") else _FETCH_IT
        raise NoInput(f"{source} does not exist as a path or as a git revision; {advice}")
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
    repository = _repository()
    entries = _list_files(repository, revision, source)
    places = {}
    selected: set[Entry] = set()
    for location in locations:
        wanted = _path_in(repository, location)
        if found := [entry for entry in entries if entry.path.is_relative_to(wanted)]:
            places[location] = directory / wanted
            selected.update(found)
        elif not (may_be_new and (repository.root / wanted).exists()):
            raise NoInput(f"{location} is neither a file nor a path in a git revision")
    (directory / ".git").mkdir()  # This marks the extent of the checkout.
    try:
        repository.write([entry for entry in entries if entry in selected], directory)
        has_marker = any(entry.mode == LINK_MODE or entry.path.name in MARKER_FILES for entry in selected)
        if has_marker or any(_has_release(directory / entry.path) for entry in selected):  # These refer to other files.
            repository.write([entry for entry in entries if entry not in selected], directory)
    except GitError as error:
        raise NoInput(f"cannot copy {source}: {error}") from error
    except OSError as error:
        raise NoInput(f"cannot copy {source}: {error.strerror}") from error
    return places, directory / _path_in(repository, ":.")


def _has_release(file: Path) -> bool:
    content = b"" if file.is_symlink() else file.read_bytes()
    return any(marker in content for marker in _RELEASE_MARKERS)


def exists(source: str) -> bool:
    """Return whether a ``REVISION:PATH`` names a file or directory."""
    location = f"{source.partition(':')[0]}:{_path_in(_repository(), source)}"
    return bool(_look_up(source, "rev-parse", "--verify", "--quiet", "--end-of-options", location))


def merge_base_warning(revision: str) -> str:
    """Return a warning if a revision from `with_paths` stands for an unknown merge base, and so for itself, or ""."""
    if not revision.endswith(_MERGE_BASE) or _merge_base(revision.removesuffix(_MERGE_BASE)):
        return ""
    is_shallow = _look_up(revision, "rev-parse", "--is-shallow-repository") == "true"
    advice = "; fetch more history" if is_shallow else ""
    return f"no merge base, so the branch's latest commit is used{advice}"


def _repository() -> GitRepository:
    return GitRepository(files.Checkout.around(".").root)


def _path_in(repository: GitRepository, location: str) -> PurePosixPath:
    """Return the PATH of ``REVISION:PATH``, relative to the root of the repository."""
    path = location.partition(":")[2]
    if path.partition("/")[0] in (".", ".."):
        path = f"{files.real('.').relative_to(repository.root).as_posix()}/{path}"
    return PurePosixPath(posixpath.normpath(path))


def _list_files(repository: GitRepository, revision: str, source: str) -> list[Entry]:
    """Return the readable files and links of a revision. Raises `NoInput` if it is missing or lacks a manifest."""
    try:
        tree = repository.download("rev-parse", "--verify", "--end-of-options", f"{revision}^{{tree}}")
        entries = [entry for entry in repository.entries(tree.decode().strip()) if not entry.is_submodule]
    except GitError as error:
        raise NoInput(f"{source} is neither a file nor a path in a git revision ({error})") from error
    for entry in entries:
        if not entry.is_readable and entry.path.name.endswith(files.SUFFIXES):
            raise NoInput(f"cannot read {entry.path} in {source}: missing or too large")
    return [entry for entry in entries if entry.is_readable]


def _commit(name: str) -> str:
    return _look_up(name, "rev-parse", "--verify", "--quiet", "--end-of-options", f"{name}^{{commit}}")


def _is_also_revision(path: str) -> bool:
    """Return whether the name of an existing path is a revision too. A path can be read even if git cannot be used."""
    try:
        return bool(_commit(path))
    except NoInput:
        return False


def _merge_base(revision: str) -> str:
    """Return the commit at which HEAD has left a revision, or "" if that is unknown, as in a shallow clone."""
    return _look_up(revision, "merge-base", "--end-of-options", revision, "HEAD")


def _look_up(source: str, *arguments: str) -> str:
    """Return the output of a git query about a source, or "" if it finds nothing. Raises `NoInput` if git fails."""
    try:
        return _repository().run(*arguments).decode().strip()
    except GitError as error:
        if error.status == NOT_FOUND:
            return ""
        raise NoInput(f"{source} does not exist as a path, and git cannot look it up: {error}") from error


def _ambiguous(source: str) -> NoInput:
    return NoInput(f"{source} is both a path and a git revision; write ./{source} for the path, or remove it")
