"""Reads manifests from a git revision without checking it out."""

from __future__ import annotations

import subprocess
from collections.abc import Iterator
from pathlib import PurePosixPath
from typing import Final

from crdkit.offline.manifests import documents
from crdkit.offline.manifests.documents import Input, NoInput

_REGULAR_FILE_MODES: Final = ("100644", "100755")


def is_revision(name: str) -> bool:
    """Return whether a name is a commit, branch or tag of the repository in the working directory."""
    try:
        _git(name, "rev-parse", "--verify", "--end-of-options", f"{name}^{{commit}}")
    except NoInput:
        return False
    return True


def read_revision(source: str) -> list[Input]:
    """Read and parse the manifests in a file or directory at a git revision, such as ``main:config/crds``.

    Raises `NoInput` if they cannot be read.
    """
    object_id = _git(source, "rev-parse", "--verify", "--end-of-options", source).decode().strip()
    is_file = _git(source, "cat-file", "-t", object_id).strip() == b"blob"
    files = [(source, object_id)] if is_file else _manifests_in(source, object_id)
    return [item for name, blob in files for item in documents.parse(_git(name, "cat-file", "blob", blob), name)]


def _manifests_in(source: str, tree: str) -> Iterator[tuple[str, str]]:
    """Yield the path and git blob ID of each YAML or JSON file in a git tree, except hidden files and directories."""
    listing = _git(source, "ls-tree", "-r", "-z", "--full-tree", tree).decode(errors="replace")
    for entry in filter(None, listing.split("\0")):
        mode, _, object_id, name = entry.split(maxsplit=3)
        path = PurePosixPath(name)
        if path.suffix in documents.SUFFIXES and not any(part.startswith(".") for part in path.parts):
            if mode not in _REGULAR_FILE_MODES:
                raise NoInput(f"cannot read {name} in {source}: not a regular file")
            yield f"{source.rstrip('/')}/{name}", object_id


def _git(source: str, *arguments: str) -> bytes:
    try:
        return subprocess.run(["git", *arguments], capture_output=True, check=True).stdout  # noqa: S603, S607 (the user's git)
    except OSError as error:
        raise NoInput(f"{source} is not a file, and git cannot be run: {error.strerror}") from error
    except subprocess.CalledProcessError as error:
        reason = error.stderr.decode(errors="replace").strip()
        raise NoInput(f"{source} is neither a file nor a path in a git revision ({reason})") from error
