"""Runs git on a repository without using any configuration, hook or repository that was committed as files."""

import io
import os
import re
from collections.abc import Iterable, Mapping, Sequence
from functools import cached_property
from pathlib import Path, PurePosixPath
from typing import Final, NamedTuple

from crdkit.checkers.manifests.find import files
from crdkit.checkers.manifests.parse import documents
from crdkit.checkers.sandbox import processes, variables
from crdkit.checkers.sandbox.processes import Command, ProcessError
from crdkit.system import lookup

LINK_MODE: Final = "120000"
_SETTINGS: Final = (
    f"core.hooksPath={os.devnull}",
    "core.fsmonitor=false",
    "safe.bareRepository=explicit",
    "protocol.ext.allow=never",
    "maintenance.auto=false",
)
_CONFIGURATION_PATHS: Final = ("HOME", "XDG_CONFIG_HOME", "GIT_CONFIG_GLOBAL", "GIT_CONFIG_SYSTEM")
_VARIABLE: Final = re.compile(r"\$\{?(\w++)")
NOT_FOUND: Final = 1
"""The exit status of ``rev-parse --verify --quiet`` and ``merge-base`` if there is no such object."""
MAX_OUTPUT_BYTES: Final = 128 << 20
_BATCH_BYTES: Final = 32 << 20
_MAX_COPY_BYTES: Final = 4 << 30
_MAX_HEADER_BYTES: Final = 128
"""An upper bound for the length of the line before each object in the output of ``git cat-file``."""


class GitError(Exception):
    """Git could not be run, or has failed. ``str()`` is git's own reason, and ``status`` its exit status, if any."""

    def __init__(self, reason: str, status: int | None = None) -> None:
        super().__init__(reason)
        self.status = status


class NoRepository(GitError):
    """A directory has no repository in ``.git``, so git was not run."""


class TreeEntry(NamedTuple):
    """A file, a link or a submodule in a git tree. A file that the repository lacks has no ``size``."""

    mode: str
    object_id: str
    size: int | None
    path: PurePosixPath

    @property
    def is_submodule(self) -> bool:
        """Whether the entry is a commit of another repository."""
        return self.mode == "160000"

    @property
    def is_readable(self) -> bool:
        """Whether the entry has content that is not too large."""
        return self.size is not None and self.size <= documents.MAX_BYTES


class GitRepository:
    """The repository whose ``.git`` is in the directory ``root``.

    Git itself would take any directory with ``HEAD``, ``objects`` and ``refs`` for a repository, and those can be
    committed. A path with ``.git`` in it cannot. No configuration is used that lies in this repository's files, in
    those of the working directory, or in other ``untrusted`` checkouts.
    """

    def __init__(self, root: Path, untrusted: Iterable[files.Checkout] = ()) -> None:
        self.root = files.real(root)
        checkouts = (files.Checkout(self.root, is_repository=True), files.Checkout.around("."), *untrusted)
        self._untrusted = [files.real(checkout.root) for checkout in checkouts if checkout.is_repository]

    def run(self, *arguments: str) -> bytes:
        """Return the output of a git command that has no credentials and no network. Raises `GitError`."""
        marker = self.root / ".git"
        if not (marker.is_file() or (marker / "HEAD").is_file()):
            if problem := lookup.problem(marker / "HEAD"):
                raise GitError(f"cannot read {marker}: {problem}")
            raise NoRepository(f"{self.root} is not a git repository")
        return self._start(["-C", str(self.root), *arguments], self._offline)

    def download(self, *arguments: str, stdin: bytes = b"", max_bytes: int = MAX_OUTPUT_BYTES) -> bytes:
        """Return the output of a git command that may fetch, as any read in a partial clone does. Raises `GitError`."""
        # With -C, a credential helper would start in the checkout, where a version manager's file could replace it.
        command = [f"--git-dir={self._git_directory}", *arguments]
        try:
            return self._start(command, self._online or self._offline, stdin, max_bytes)
        except GitError as error:
            if self._online:
                raise
            raise GitError(
                f"{error}; git may not download, since its configuration includes a file of the checkout"
            ) from error

    def create(self) -> None:
        """Create an empty repository. Raises `GitError`."""
        self._start(["-C", str(self.root), "init", "--quiet", "--template="], self._offline)

    def entries(self, tree: str) -> list[TreeEntry]:
        """Return the entries of a tree at any depth, without the paths in ``.git`` that a malicious tree may have."""
        output = self.download("ls-tree", "-r", "-l", "-z", "--full-tree", tree)
        entries = []
        for line in filter(None, os.fsdecode(output).split("\0")):
            details, _, name = line.partition("\t")
            mode, _, object_id, size = details.split()
            if not files.is_in_git_directory(Path(name)):
                entries.append(TreeEntry(mode, object_id, int(size) if size.isdigit() else None, PurePosixPath(name)))
        return entries

    def write(self, entries: Sequence[TreeEntry], directory: Path) -> None:
        """Write readable entries to a directory. Raises `GitError` or `OSError`.

        Unlike ``git checkout``, this applies no filter from a ``.gitattributes`` file.
        """
        if sum((entry.size or 0) + _MAX_HEADER_BYTES for entry in entries) > _MAX_COPY_BYTES:
            raise GitError(f"its files are larger than {_MAX_COPY_BYTES} bytes")
        batch: list[TreeEntry] = []
        size = 0
        for number, entry in enumerate(entries, 1):
            batch.append(entry)
            size += (entry.size or 0) + _MAX_HEADER_BYTES
            if size > _BATCH_BYTES or number == len(entries):
                self._write_batch(batch, size, directory)
                batch = []
                size = 0

    def _write_batch(self, entries: Sequence[TreeEntry], size: int, directory: Path) -> None:
        requests = "".join(f"{entry.object_id}\n" for entry in entries).encode()
        stream = io.BytesIO(self.download("cat-file", "--batch", stdin=requests, max_bytes=size))
        for entry in entries:
            content = stream.read(int(stream.readline().split()[2]) + 1)[:-1]
            target = files.new_path(directory, entry.path)  # A forged tree can have ".." or a file below a link.
            if entry.mode == LINK_MODE:
                target.symlink_to(os.fsdecode(content.replace(b"\0", b"?")))
            else:
                target.write_bytes(content)

    @cached_property
    def _git_directory(self) -> str:
        """The absolute path of the git directory. Git looks it up, so that its check of the owner applies."""
        return os.fsdecode(self.run("rev-parse", "--absolute-git-dir")).removesuffix("\n")

    @cached_property
    def _offline(self) -> dict[str, str]:
        """The environment variables for a git command without credentials or network access."""
        return self._without_checkout(variables.for_git()) | {"GIT_ALLOW_PROTOCOL": "none"}

    @cached_property
    def _online(self) -> dict[str, str] | None:
        """The environment for downloads, with any variable that git's configuration uses, as in a credential helper.

        The configuration says which programs a download runs. So this is None if it includes a file of the checkout.
        """
        command = [f"--git-dir={self._git_directory}", "config", "--list", "--show-origin", "-z"]
        fields = os.fsdecode(self._start(command, self._offline)).split("\0")
        origins = {origin.removeprefix("file:") for origin in fields[::2] if origin.startswith("file:")}
        if any(map(self._is_in_checkout, origins)):
            return None
        settings = [setting for setting in fields[1::2] if not setting.startswith("remote.")]  # A URL is untrusted.
        return self._without_checkout(variables.for_download(_VARIABLE.findall(" ".join(settings))))

    def _without_checkout(self, environment: dict[str, str]) -> dict[str, str]:
        """Return an environment without the variables, such as HOME, that point to configuration in a checkout."""
        return {
            name: value
            for name, value in environment.items()
            if name not in _CONFIGURATION_PATHS or (Path(value).is_absolute() and not self._is_in_checkout(value))
        }

    def _is_in_checkout(self, path: str) -> bool:
        """Return whether the target of a path, or any link that the path names, could have been committed."""
        file = Path(self.root.anchor, path)
        places = [files.locate(step) for step in (file, *file.parents) if step.name != ".."]
        places = [files.real(file), *(place for place in places if place.is_symlink())]
        return any(
            place.is_relative_to(root) and not files.is_in_git_directory(place.relative_to(root))
            for place in places
            for root in self._untrusted
        )

    def _start(
        self,
        arguments: Sequence[str],
        environment: Mapping[str, str],
        stdin: bytes = b"",
        max_bytes: int = MAX_OUTPUT_BYTES,
    ) -> bytes:
        """Run git from the root of the file system with `_SETTINGS`, and return its output. Raises `GitError`."""
        program = processes.which("git")
        if program is None:
            raise GitError("git cannot be run: it is not installed")
        settings = [part for setting in _SETTINGS for part in ("-c", setting)]
        command = Command([str(program), *settings, *arguments], environment, Path(self.root.anchor))
        try:
            result = processes.run(command, max_bytes, stdin)
        except ProcessError as error:
            raise GitError(f"git {error}") from error
        if result.status:
            reason = " ".join(result.stderr.decode(errors="replace").split())
            raise GitError(reason or f"git exited with status {result.status}", result.status)
        return result.stdout
