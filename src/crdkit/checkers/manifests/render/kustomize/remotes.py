"""Downloads the files and git repositories that kustomizations name, so that kustomize itself needs no network.

The caller must check ``--allow-remote``.
See https://github.com/kubernetes-sigs/kustomize/blob/master/examples/remoteBuild.md for the forms of a URL.
"""

import hashlib
import os
import posixpath
import re
import shutil
import tempfile
import weakref
from collections.abc import Collection
from functools import cached_property
from pathlib import Path
from typing import Final, NamedTuple
from urllib.parse import parse_qsl

from crdkit.checkers.manifests.find import files, sources
from crdkit.checkers.manifests.find.git_repository import GitError, GitRepository, TreeEntry
from crdkit.checkers.manifests.parse import documents
from crdkit.checkers.manifests.parse.documents import NoInput
from crdkit.checkers.manifests.render.tree import Tree, once_per_tree

_HOST: Final = re.compile(
    r"""(?P<url>(?:https?|ssh)://(?>[^/@]*+@)?+[\w\[][^/]*+/)
    | (?P<user>[a-z][\w.-]*+@\w[\w.-]*+)[:/]
    | github\.com[:/]""",
    re.VERBOSE | re.IGNORECASE | re.ASCII,
)
"""The start of the address of a repository on another machine. No form lets it be a local path or a flag."""
_REPOSITORY_ENDS: Final = tuple(
    re.compile(pattern, re.DOTALL)
    for pattern in (r"\A(.*?_git/[^/]*+)(.*+)", r"\A(.*?)//(.*+)", r"\A(.*?\.git)(.*+)", r"\A([^/]*+/[^/]*+)(.*+)")
)
"""The ways to divide a path into a repository and a directory, in order of precedence."""
_FALSE: Final = ("0", "f", "false")
_MAX_DOWNLOADS: Final = 2000
_MAX_SUBMODULE_DEPTH: Final = 5


class Base(NamedTuple):
    """A ``directory`` in the revision ``ref`` of the git repository at ``url``."""

    url: str
    ref: str
    directory: str = ""
    has_submodules: bool = True


def parse_base(reference: str) -> Base:
    """Return the parts of a remote base, as kustomize understands it. Raises `NoInput`."""
    address, _, query = re.sub("(?i)^git::", "", reference).partition("?")
    host = _HOST.match(address)
    matches = [pattern.fullmatch(address[host.end() :]) for pattern in _REPOSITORY_ENDS] if host else []
    match = next(filter(None, matches), None)
    if host is None or match is None:
        raise NoInput("it is not the HTTP or SSH address of a git repository")
    # Without the colon, git would take the address for a local path.
    prefix = host["url"] or (f"{host['user']}:" if host["user"] else "https://github.com/")
    parameters = dict(reversed(parse_qsl(query)))
    ref = parameters.get("ref") or parameters.get("version") or "HEAD"
    return Base(prefix + match[1], ref, match[2].lstrip("/"), parameters.get("submodules", "").lower() not in _FALSE)


@once_per_tree
def of_run(tree: Tree) -> Remotes:
    """Return the `Remotes` that all kustomizations of a tree share."""
    return Remotes(tree.checkouts)


class Remotes:
    """The files and repositories that one run has downloaded into a temporary ``directory``."""

    def __init__(self, checkouts: Collection[files.Checkout]) -> None:
        self._checkouts = checkouts
        self.urls: dict[Path, str] = {}
        """The URL of each file and repository that has been downloaded."""
        self._failures: dict[Path, str] = {}

    @cached_property
    def directory(self) -> Path:
        """The temporary directory, which is removed at the end of the run."""
        directory = files.real(tempfile.mkdtemp(prefix="crdkit-"))
        weakref.finalize(self, shutil.rmtree, directory, ignore_errors=True)
        return directory

    def containing(self, path: Path) -> Path | None:
        """Return the downloaded file or repository root that a path is at or below, or None for any other path."""
        if not self.urls:
            return None
        return next((place for place in (path, *path.parents) if place in self.urls), None)

    def file(self, url: str) -> Path:
        """Return the copy of a file. Raises `NoInput`."""
        if not url.lower().startswith(("https://", "http://")):
            raise NoInput(f"cannot read {url}: only a file with an HTTP address can be downloaded")
        return self._download(url)

    def file_or_base(self, url: str) -> Path:
        """Download a URL as a manifest, or failing that as a git base, and return the local path. Raises `NoInput`."""
        if not url.lower().startswith(("https://", "http://")):
            return self.base(url)
        try:
            file = self.file(url)
            if _has_only_objects(file):
                return file
            problem = f"cannot read {url}: it is not a manifest"
        except NoInput as error:
            problem = str(error)
        try:
            return self.base(url)
        except NoInput as error:
            raise NoInput(f"{problem}; {error}") from error

    def base(self, reference: str) -> Path:
        """Return the copy of a directory in a git repository. Raises `NoInput`."""
        try:
            base = parse_base(reference)
            root = self._download(base._replace(directory=""))
            directory = root / base.directory
            if not (files.Checkout(root, is_repository=True).contains(directory) and directory.is_dir()):
                raise NoInput(f"the repository has no directory {base.directory}")  # noqa: TRY301
        except NoInput as error:
            raise NoInput(f"cannot fetch {reference}: {error}") from error
        return files.real(directory)

    def _clone(self, base: Base, depth: int, directory: Path) -> None:
        """Write the files of a revision to a new directory. Raises `GitError`, `NoInput` or `OSError`."""
        if depth > _MAX_SUBMODULE_DEPTH:
            raise NoInput("its submodules are nested too deeply")
        with tempfile.TemporaryDirectory(prefix="crdkit-", ignore_cleanup_errors=True) as temporary:
            repository = GitRepository(Path(temporary), self._checkouts)
            repository.create()
            repository.run("remote", "add", "--", "origin", base.url)  # The user's settings may depend on the remote.
            repository.download("fetch", "--quiet", "--depth=1", "--no-tags", "--", base.url, base.ref)
            entries = repository.entries("FETCH_HEAD")
            directory.mkdir()
            repository.write([entry for entry in entries if entry.is_readable], directory)
            submodules = [entry for entry in entries if entry.is_submodule and base.has_submodules]
            urls = _submodule_urls(repository) if submodules else {}
        for entry in submodules:
            if url := urls.get(str(entry.path)):
                self._clone(_submodule(base, entry, url), depth + 1, files.new_path(directory, entry.path))

    def _download(self, remote: str | Base) -> Path:
        """Return the copy of a file or a repository. Each is tried only once in a run. Raises `NoInput`."""
        url = remote.url if isinstance(remote, Base) else remote
        path = self.directory / hashlib.sha256(ascii(remote).encode()).hexdigest()[:24]
        if path not in self.urls and path not in self._failures:
            if len(self.urls) + len(self._failures) >= _MAX_DOWNLOADS:
                raise NoInput(f"the kustomizations need more than {_MAX_DOWNLOADS} downloads")
            try:
                if isinstance(remote, Base):
                    self._clone(remote, 0, path)
                else:
                    path.write_bytes(sources.download(url))
                self.urls[path] = url
            except (NoInput, GitError, OSError) as error:
                self._failures[path] = " ".join(str(error).replace(str(path), url).split())
        if path in self._failures:
            raise NoInput(self._failures[path])
        return path


def _has_only_objects(file: Path) -> bool:
    """Return whether a download is a manifest, and not the web page of a repository."""
    inputs = documents.parse(file.read_bytes(), "")
    return sum("kind" in document.value for document in documents.objects(inputs)) == len(inputs)


def _submodule_urls(repository: GitRepository) -> dict[str, str]:
    """Return the URL of each submodule that git would fetch, by its path."""
    output = repository.run("config", "--blob=FETCH_HEAD:.gitmodules", "--no-includes", "--list", "-z")
    settings = dict(entry.partition("\n")[::2] for entry in os.fsdecode(output).split("\0"))
    urls = {}
    for key, path in settings.items():
        section, _, name = key.rpartition(".")
        if name == "path" and settings.get(f"{section}.update") != "none":
            urls[path] = settings.get(f"{section}.url", "")
    return urls


def _submodule(parent: Base, entry: TreeEntry, url: str) -> Base:
    """Return the revision of a submodule, whose URL may be relative to its parent's. Raises `NoInput`."""
    if url.startswith(("./", "../")) and (host := _HOST.match(parent.url)):
        url = host[0] + posixpath.normpath(f"{parent.url[host.end() :]}/{url}")
    if not (_HOST.match(url) and ":" in url.partition("/")[0]):
        raise NoInput(f"cannot fetch the submodule {entry.path}; add ?submodules=false if it is not needed")
    return Base(url, entry.object_id)
