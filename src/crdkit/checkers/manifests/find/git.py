"""Resolves inputs of the form ``REVISION:PATH``, and copies their files out of git into a temporary directory."""

import os
import posixpath
from collections.abc import Sequence
from functools import lru_cache
from pathlib import Path, PurePosixPath
from typing import Final, NamedTuple

from crdkit.checkers.manifests.find import files, sources
from crdkit.checkers.manifests.find.git_repository import LINK_MODE, NOT_FOUND, GitError, GitRepository, TreeEntry
from crdkit.checkers.manifests.find.submodules import Submodules
from crdkit.checkers.manifests.parse import documents
from crdkit.checkers.manifests.parse.documents import NoInput

_MERGE_BASE: Final = "..."
_FETCH_IT: Final = "if it is a branch or tag, fetch it first"


class RevisionCopy(NamedTuple):
    """The temporary copy of a revision. ``places`` has the path of each ``REVISION:PATH`` in the copy."""

    places: dict[str, Path]
    working_directory: Path
    missing: dict[PurePosixPath, str]
    """The submodules that the paths may need and that cannot be read, each with the reason."""
    missing_if_build_fails: dict[PurePosixPath, str]
    """The unreadable submodules that only a kustomization or a chart could refer to, each with the reason."""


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


def export(locations: Sequence[str], directory: Path, *, may_be_new: bool = False) -> RevisionCopy:
    """Write the files that some ``REVISION:PATH`` of one revision need to an empty directory. Raises `NoInput`.

    As in git, PATH is relative to the root of the repository unless its first component is ``.`` or ``..``. With
    ``may_be_new``, a path is left out if only the working tree has it, or if it is in a submodule that cannot be read.

    The whole revision is written if the paths contain a link, a chart or a kustomization, since these can refer to
    other files.
    """
    source = locations[0]
    repository = _repository()
    own_entries, submodules = _list_files(repository, _tree(repository, source), source)
    entries = [entry for entry in (*own_entries, *submodules.files) if entry.is_readable]
    copy = RevisionCopy({}, directory / _path_in(repository, ":."), {}, {})
    selected: set[TreeEntry] = set()
    for location in locations:
        wanted = _path_in(repository, location)
        missing = {path: reason for path, reason in submodules.missing.items() if _overlaps(path, wanted)}
        copy.missing.update(missing)
        if found := [entry for entry in entries if entry.path.is_relative_to(wanted)]:
            copy.places[location] = directory / wanted
            selected.update(found)
        elif missing and not may_be_new:
            path = min(missing)
            raise NoInput(f"cannot read {location} without the submodule {path}: {missing[path]}")
        elif not (missing or (may_be_new and (repository.root / wanted).exists())):
            raise NoInput(f"{location} is neither a file nor a path in a git revision")

    def write(chosen: set[TreeEntry]) -> None:
        repository.write([entry for entry in own_entries if entry in chosen], directory)
        submodules.write([entry for entry in submodules.files if entry in chosen], directory)

    (directory / ".git").mkdir()  # `Checkout.around` then takes the directory for the root of a repository.
    try:
        write(selected)
        if any(entry.mode == LINK_MODE for entry in selected):
            write(set(entries) - selected)
            copy.missing.update(submodules.missing)
        elif any(entry.path.name in files.MARKER_FILES for entry in selected):
            write(set(entries) - selected)
            copy.missing_if_build_fails.update(submodules.missing)
    except GitError as error:
        raise NoInput(f"cannot copy {source}: {error}") from error
    except OSError as error:
        raise NoInput(f"cannot copy {source}: {error.strerror}") from error
    return copy


def _overlaps(left: PurePosixPath, right: PurePosixPath) -> bool:
    return left.is_relative_to(right) or right.is_relative_to(left)


def exists(source: str) -> bool:
    """Return whether a ``REVISION:PATH`` names a file, which may be in a submodule. Raises `NoInput`."""
    repository = _repository()
    return _path_in(repository, source) in _paths(repository.root, _tree(repository, source))


@lru_cache(maxsize=2)
def _paths(root: Path, tree: str) -> frozenset[PurePosixPath]:
    entries, submodules = _list_files(GitRepository(root), tree, tree)
    return frozenset(entry.path for entry in (*entries, *submodules.files))


def merge_base_warning(revision: str) -> str:
    """Return a warning if ``REVISION...`` has no merge base with HEAD, so that REVISION itself is read, or else ""."""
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


def _tree(repository: GitRepository, source: str) -> str:
    """Return the ID of the tree of the revision in a ``REVISION:PATH``. Raises `NoInput`."""
    revision = source.partition(":")[0]
    if revision != (branch := revision.removesuffix(_MERGE_BASE)):
        revision = _merge_base(branch) or branch
    try:
        return repository.download("rev-parse", "--verify", "--end-of-options", f"{revision}^{{tree}}").decode().strip()
    except GitError as error:
        raise NoInput(f"{source} does not exist as a path, and git cannot look it up: {error}") from error


def _list_files(repository: GitRepository, tree: str, source: str) -> tuple[list[TreeEntry], Submodules]:
    """Return the entries of a tree, and its submodules. Raises `NoInput` if git fails or a manifest is unreadable."""
    try:
        entries = repository.entries(tree)
        submodules = Submodules(repository.root, entries)
    except GitError as error:
        raise NoInput(f"cannot read {source}: {error}") from error
    for entry in (*entries, *submodules.files):
        if not (entry.is_readable or entry.is_submodule) and entry.path.name.endswith(files.SUFFIXES):
            raise NoInput(f"cannot read {entry.path} in {source}: missing or too large")
    return entries, submodules


def _commit(name: str) -> str:
    """Return the ID of the commit that a revision names, or "" if there is none."""
    return _look_up(name, "rev-parse", "--verify", "--quiet", "--end-of-options", f"{name}^{{commit}}")


def _is_also_revision(path: str) -> bool:
    """Return whether the name of an existing path is a revision too. A path can be read even if git cannot be used."""
    try:
        return bool(_commit(path))
    except NoInput:
        return False


def _merge_base(revision: str) -> str:
    """Return the merge base of a revision and HEAD, or "" if git finds none, as in a shallow clone."""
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
