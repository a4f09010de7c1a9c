"""Has Helm fetch charts from Helm and OCI repositories into the cache."""

from __future__ import annotations

import hashlib
import os
import re
import shutil
import tempfile
from pathlib import Path
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat import json
from crdkit.checkers.manifests.documents import DocumentError
from crdkit.checkers.manifests.renderers import programs
from crdkit.checkers.manifests.tree import Tree
from crdkit.checkers.report.unchecked import NotChecked, Reason
from crdkit.checkers.sandbox import variables
from crdkit.checkers.sandbox.processes import Command

_EXACT: Final = re.compile(r"v?\d++\.\d++\.\d++(?:[-+][\w.+-]++)?|sha256:\w++")
_LOOPBACK: Final = re.compile(r"oci://(?:localhost|127\.0\.0\.1|\[::1\])[:/]")


def is_exact(version: str) -> bool:
    """Return whether a version is not a range."""
    return _EXACT.fullmatch(version) is not None


class Reference(NamedTuple):
    """A chart in a repository. ``version`` may be a range, or in OCI a digest."""

    repository: str
    name: str
    version: str
    is_insecure: bool = False

    @property
    def place(self) -> str:
        """The repository and the name, as one URL."""
        return f"{self.repository.rstrip('/')}/{self.name}"

    def arguments(self) -> list[str]:
        """Return the arguments that name the chart in ``helm pull``."""
        flags = ["--plain-http"] if self.is_insecure or _LOOPBACK.match(self.place) else []
        if self.repository.startswith("http"):
            return [*flags, f"--repo={self.repository}", f"--version={self.version}", "--", self.name]
        if self.version.startswith("sha256:"):
            return [*flags, "--", f"{self.place}@{self.version}"]
        return [*flags, f"--version={self.version}", "--", self.place.removeprefix("@").removeprefix("alias:")]


def fetch(tree: Tree, reference: Reference) -> Path:
    """Return the directory of a chart in the cache, after running ``helm pull``.

    A version can be pushed again, so an earlier copy is used only for a digest, or for the base revision. Raises
    `DocumentError` if the repository lacks the chart, and `NotChecked` if it fails for another reason.
    """
    entry = tree.cache.path("charts", json.encode([reference.place, reference.version]))
    copies = sorted(entry.parent.glob(f"{entry.name}-*"))
    if copies and (tree.options.is_base or reference.version.startswith("sha256:")):
        return copies[0]
    try:
        directory = _pull(tree, reference, entry)
    except (DocumentError, OSError) as error:
        if _is_absent(tree, reference):
            raise DocumentError(str(error), 1) from error
        raise NotChecked(Reason.DOWNLOAD_FAILED, reference.place, str(error)) from error
    for stale in set(copies) - {directory}:
        shutil.rmtree(stale, ignore_errors=True)
    return directory


def _pull(tree: Tree, reference: Reference, entry: Path) -> Path:
    """Unpack a chart into a directory that is named after its content, which other processes may be reading."""
    with tempfile.TemporaryDirectory(dir=entry.parent) as temporary:
        flags = ["--untar", f"--untardir={temporary}/chart", f"--destination={temporary}"]
        _helm(tree, temporary, "pull", *flags, *reference.arguments())
        digest = hashlib.sha256()
        for file in sorted(filter(Path.is_file, Path(temporary).glob("chart/**/*"))):
            digest.update(os.fsencode(file.relative_to(temporary)) + hashlib.sha256(file.read_bytes()).digest())
        directory = entry.with_name(f"{entry.name}-{digest.hexdigest()[:16]}")
        for file in Path(temporary).glob("chart/*/Chart.yaml"):
            if not directory.exists():
                file.parent.rename(directory)
        return directory


def _is_absent(tree: Tree, reference: Reference) -> bool:
    """Return whether a repository responds, and does not have a chart that could not be pulled."""
    with tempfile.TemporaryDirectory(prefix="crdkit-") as temporary:
        try:
            if reference.repository.startswith("http"):
                return reference.name not in _search(tree, reference, temporary)
            _helm(tree, temporary, "show", "chart", *reference._replace(version=">=0.0.0-0").arguments())
        except (DocumentError, json.JsonError):
            return False
        try:  # The registry has another version. Asking again rules out a short outage.
            _helm(tree, temporary, "show", "chart", *reference.arguments())
        except DocumentError:
            return True
    return False


def _search(tree: Tree, reference: Reference, temporary: str) -> list[str]:
    """Return the names of the charts in a Helm repository that have a version in the reference's range."""
    settings = f"--repository-config={temporary}/repositories.yaml", f"--repository-cache={temporary}"
    _helm(tree, temporary, "repo", "add", *settings, "--", "source", reference.repository)
    output = _helm(tree, temporary, "search", "repo", *settings, f"--version={reference.version}", "--output=json")
    return [entry["name"].removeprefix("source/") for entry in json.decode(output)]


def _helm(tree: Tree, temporary: str, *arguments: str) -> bytes:
    """Run a command of Helm's that evaluates no template, with the user's credentials and the network."""
    helm = programs.find(tree, "helm")
    if helm is None:
        raise DocumentError("Helm is not installed", 1)
    # A URL in the repository's index could otherwise make Helm run a plugin.
    environment = variables.for_download() | {"HELM_PLUGINS": f"{temporary}/none", "TMPDIR": temporary}
    return programs.run(f"helm {arguments[0]}", Command([str(helm.path), *arguments], environment, Path(temporary)))
