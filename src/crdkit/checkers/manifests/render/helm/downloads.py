"""Downloads charts from Helm and OCI repositories into the cache, by running ``helm pull``.

crdkit reads no password. If the user has added a repository to Helm, it is passed by name, so that Helm logs in.
"""

import hashlib
import os
import re
import shutil
import tempfile
from pathlib import Path
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat import json
from crdkit.checkers.manifests.options import Sandbox
from crdkit.checkers.manifests.parse.documents import DocumentError
from crdkit.checkers.manifests.render import programs
from crdkit.checkers.manifests.render.tree import Tree
from crdkit.checkers.report.unchecked import NotChecked, Reason
from crdkit.checkers.sandbox import processes, variables
from crdkit.checkers.sandbox.processes import Command, ProcessError

_EXACT: Final = re.compile(r"v?\d++\.\d++\.\d++(?:[-+][\w.+-]++)?")
_LOOPBACK: Final = re.compile(r"oci://(?:localhost|127\.0\.0\.1|\[::1\])(?::[0-9]++)?/")
_NO_TLS: Final = re.compile("server gave HTTP response to HTTPS client|does not look like a TLS handshake")
"""The messages with which Go reports a server without TLS."""
_URL: Final = re.compile(r'://(?:[^/\s]*@)?(?P<host>[^/\s?"]*+)(?P<path>[^\s?"]*+)(?:\?[^\s"]*+)?')
"""A URL after its scheme. It can have credentials before its host, in its path or in its query."""
_MAX_UPDATE_BYTES: Final = 1 << 20


def is_exact(version: str) -> bool:
    """Return whether a version is one semantic version, as opposed to a range."""
    return _EXACT.fullmatch(version) is not None


class ChartReference(NamedTuple):
    """A chart in a repository. ``version`` may be a range."""

    repository: str
    name: str
    version: str

    @property
    def place(self) -> str:
        """The repository and the name, as one URL."""
        return f"{self.repository.rstrip('/')}/{self.name}"


def fetch(tree: Tree, reference: ChartReference) -> Path:
    """Return the directory of a chart in the cache, after running ``helm pull`` if necessary.

    A version can be pushed again, so a cached copy is used only for the git revision that the input is compared with.
    Raises `DocumentError` if a Helm repository lacks the chart or the version, or if an OCI registry has only other
    versions. Raises `NotChecked` for any other failure.
    """
    entry = tree.cache.path("charts", json.encode([reference.place, reference.version]))
    copies = sorted(entry.parent.glob(f"{entry.name}-*"))
    if copies and tree.options.is_base:
        return copies[0]
    if programs.find(tree, "helm") is None:
        raise NotChecked(Reason.NEEDS_HELM, reference.place)
    with tempfile.TemporaryDirectory(dir=entry.parent) as temporary:
        download = _Download(tree, reference, Path(temporary))
        try:
            directory = download.pull(entry)
        except (DocumentError, ProcessError, json.JsonError, OSError) as error:
            # Remove credentials from the URLs in Helm's message. With "@NAME", an untrusted chart can select a URL
            # from the user's configuration, so only its host is kept.
            is_named = not reference.repository.startswith(("http://", "https://", "oci://"))
            message = _URL.sub(r"://\g<host>" if is_named else r"://\g<host>\g<path>", str(error))
            if download.is_absent():
                raise DocumentError(message, 1) from None
            raise NotChecked(Reason.DOWNLOAD_FAILED, reference.place, message) from None
    for stale in set(copies) - {directory}:
        shutil.rmtree(stale, ignore_errors=True)
    return directory


class _Download:
    """The Helm commands that fetch one chart. They run outside the sandbox, but evaluate no template."""

    def __init__(self, tree: Tree, reference: ChartReference, temporary: Path) -> None:
        self._tree = tree
        self._reference = reference
        self._temporary = temporary
        self._is_oci = reference.repository.startswith("oci://")
        self._flags: list[str] = []
        self._chart = reference.place if self._is_oci else ""
        """The name of the chart in Helm commands. For a Helm repository, it is set after the index is downloaded."""
        self._environment = variables.for_download() | {
            "HELM_PLUGINS": str(temporary / "none"),  # A URL in the repository's index could make Helm run a plugin.
            "HELM_REPOSITORY_CACHE": str(temporary / "indexes"),
            "TMPDIR": str(temporary),
        }

    def pull(self, entry: Path) -> Path:
        """Download and unpack the chart, and return its directory: the cache path ``entry`` plus a hash of the content.

        An existing directory is left as it is, since other processes may be reading it.
        """
        temporary = self._temporary
        if not self._is_oci:
            self._chart = f"{self._download_index()}/{self._reference.name}"
        command = ["pull", "--untar", f"--untardir={temporary}/chart", f"--destination={temporary}"]
        try:
            self._helm(*command, *self._arguments(self._reference.version))
        except DocumentError as error:
            if not (_LOOPBACK.match(self._chart) and _NO_TLS.search(str(error))):
                raise
            self._flags = ["--plain-http"]
            self._helm(*command, *self._arguments(self._reference.version))
        digest = hashlib.sha256()
        for file in sorted(filter(Path.is_file, temporary.glob("chart/**/*"))):
            digest.update(os.fsencode(file.relative_to(temporary)) + hashlib.sha256(file.read_bytes()).digest())
        directory = entry.with_name(f"{entry.name}-{digest.hexdigest()[:16]}")
        for file in temporary.glob("chart/*/Chart.yaml"):
            if not directory.exists():
                file.parent.rename(directory)
        return directory

    def _download_index(self) -> str:
        """Download the index of a Helm repository, and return the name by which Helm then knows the repository."""
        if name := self._known_name():
            self._update(name)
            return name
        # Hide the user's repositories, so that this index cannot get their credentials by listing one of their charts.
        self._environment["HELM_REPOSITORY_CONFIG"] = str(self._temporary / "repositories.yaml")
        self._helm("repo", "add", "--", "source", self._reference.repository)
        return "source"

    def _known_name(self) -> str:
        """Return the name of the user's repository that the reference names, or that has exactly its URL, if any."""
        repository = self._reference.repository
        if not repository.startswith("http"):
            return repository.removeprefix("@").removeprefix("alias:")
        if _Download not in self._tree.memo:
            self._tree.memo[_Download] = json.decode(self._helm("repo", "list", "--output=json"))
        known = self._tree.memo[_Download]
        return next((entry["name"] for entry in known if entry["url"].rstrip("/") == repository.rstrip("/")), "")

    def _update(self, name: str) -> None:
        """Download the index of one of the user's repositories."""
        result = processes.run(self._command("repo", "update", "--", name), _MAX_UPDATE_BYTES)
        if not any(self._temporary.glob("indexes/*-charts.txt")):
            # Helm prints the reason to standard output after a tab, and Helm 3 even exits with 0.
            reason = result.stdout.decode(errors="replace").partition("\t")[2].partition("\n")[0]
            raise DocumentError(f"'helm repo update' failed: {reason or result.reason}", 1)

    def is_absent(self) -> bool:
        """Return whether the repository responds, and does not have the chart that could not be pulled."""
        version = self._reference.version
        if not self._chart:
            return False
        try:
            if not self._is_oci:
                output = self._helm("search", "repo", f"--version={version}", "--output=json")
                return all(entry["name"] != self._chart for entry in json.decode(output))
            self._helm("show", "chart", *self._arguments(">=0.0.0-0"))
        except DocumentError, json.JsonError:
            return False
        try:  # The registry has another version. Asking again rules out a short outage.
            self._helm("show", "chart", *self._arguments(version))
        except DocumentError:
            return True
        return False

    def _arguments(self, version: str) -> list[str]:
        """Return the arguments that name a version of the chart."""
        return [*self._flags, f"--version={version}", "--", self._chart]

    def _helm(self, *arguments: str) -> bytes:
        name = " ".join(arguments[:2]) if arguments[0] == "repo" else arguments[0]
        return programs.run(f"helm {name}", self._command(*arguments))

    def _command(self, *arguments: str) -> Command:
        helm = programs.require(self._tree, "helm")
        # Without the sandbox, the program may be a shim, which takes its version from the working directory.
        directory = None if self._tree.options.sandbox is Sandbox.OFF else Path(helm.path.anchor)
        return Command([str(helm.path), *arguments], self._environment, directory)
