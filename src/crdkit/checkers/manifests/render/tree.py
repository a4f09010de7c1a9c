"""Defines `Tree`, the state that all stages share: the local files and their parsed content.

Its `Coverage` records what has become of each file, so that every one is either used or skipped with a reason.
"""

import os
from collections.abc import Callable, Iterable, Sequence
from functools import cached_property, partial, wraps
from pathlib import Path
from typing import Any, Concatenate, Final, NamedTuple, Protocol

from crdkit.checkers.manifests.find import files
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.manifests.parse import documents
from crdkit.checkers.manifests.parse.documents import Document, Input, NoInput
from crdkit.checkers.manifests.parse.identity import CRD_KIND, display_name
from crdkit.checkers.manifests.parse.origin import Overlay
from crdkit.checkers.manifests.render import parallel
from crdkit.checkers.manifests.render.cache import MIN_YAML_BYTES, Cache
from crdkit.checkers.report.progress import Progress
from crdkit.checkers.report.unchecked import Reason, Unchecked

_PIECE_BYTES: Final = 64 << 10
RENDERING_FAILED: Final = "rendering failed"
"""The `Unchecked.detail` for the files of a failed build."""
UPGRADE_FAILS: Final = "what an upgrade renders"
"""The ``detail`` of the `Unchecked` for a chart that fails to render as an upgrade of its installed CRDs."""


class CrdLookup(Protocol):
    """The CRDs that the cluster has besides those in the input. They are read only if a chart asks for their group."""

    def apis(self, groups: set[str]) -> Iterable[str]:
        """Return ``group/version/Kind`` for each served version of the CRDs in some API groups."""


class Unrendered(NamedTuple):
    """An object or a directory that deploys objects which were not rendered, such as a HelmRelease."""

    file: str
    name: str
    cause: Unchecked
    line: int = 1

    @classmethod
    def of(cls, document: Document, cause: Unchecked) -> Unrendered:
        """Return the entry for an object."""
        return cls(document.file, display_name(document.value), cause, document.source.first_line)


class RenderedChart(NamedTuple):
    """A chart that was rendered. ``file`` is its Chart.yaml."""

    file: str
    name: str
    overlay: Overlay


class Coverage:
    """The files that were used or skipped in one run, and the objects that deploy more than was rendered."""

    def __init__(self) -> None:
        self.used: set[Path] = set()
        self.unrendered: list[Unrendered] = []
        self.excluded: list[str] = []
        """The files that match ``--exclude``, but that a build has read. Their objects are dropped."""
        self.skipped: dict[Path, Unchecked] = {}

    def skip(self, paths: Iterable[Path], cause: Unchecked) -> None:
        """Record why files are not checked, unless a build uses them. A file's first reason stands."""
        for path in paths:
            self.skipped.setdefault(path, cause)

    def fail(self, paths: Iterable[Path]) -> None:
        """Record that the build of some files has failed, which takes the place of other reasons."""
        self.skipped |= dict.fromkeys(paths, Unchecked(Reason.OTHER_FINDING, RENDERING_FAILED))


class Tree:
    """The files at the paths that the user named, and the state of reading and rendering them.

    A file is identified by its name in its resolved directory (`files.locate`), and is parsed at most once.
    """

    def __init__(
        self,
        paths: Sequence[str],
        options: ReadOptions,
        crds: CrdLookup | None,
        progress: Progress,
        working_directory: Path,
    ) -> None:
        self.options = options
        self.crds = crds
        self.progress = progress
        self.listing = files.Listing(paths, options.exclusions._replace(working_directory=working_directory))
        self.named = {files.locate(path) for path in paths} | {files.real(path) for path in paths}
        """The files and directories that the user named, as opposed to those that were found below them."""
        self.coverage = Coverage()
        self.input_objects: list[Document] = []
        """The objects of the plain manifests and kustomizations, which are built before the charts."""
        self.working_directory = files.real(working_directory)
        """The working directory, or its counterpart in the temporary copy of a git revision."""
        self._parsed: dict[Path, list[Input]] = {}
        self.memo: dict[object, Any] = {}
        """The values that are computed only once in a run, mostly through `once_per_tree`."""
        self._is_absolute = any(Path(path).is_absolute() for path in paths)

    def name(self, path: Path) -> str:
        """Return the name of a file or directory for reports."""
        if path in self.listing.found:
            return self.listing.found[path]
        return str(path) if self._is_absolute else files.relative_path(str(path))

    @cached_property
    def checkouts(self) -> set[files.Checkout]:
        """The checkouts that the files are in."""
        return {scope.checkout for scope in self.listing.scopes.values()}

    @cached_property
    def cache(self) -> Cache:
        """The cache of renderings and downloads."""
        return Cache(checkout.root for checkout in self.checkouts)

    def scope(self, file: Path) -> files.Scope:
        """Return a file's checkout and exclusions. An unlisted file gets those of a listed one in its checkout."""
        scopes = self.listing.scopes
        if file not in scopes:
            by_checkout = {scope.checkout: scope for scope in reversed(scopes.values())}
            scopes[file] = by_checkout[max(reversed(by_checkout), key=lambda checkout: checkout.contains(file))]
        return scopes[file]

    def overlay(self, directory: Path) -> Overlay:
        """Return the overlay for a directory. It is the same in every revision, and however the path was written."""
        return Overlay(os.path.relpath(directory, self.working_directory))

    def raw_content(self, path: Path) -> bytes:
        """Return the bytes of a file, a pipe or standard input. Raises `NoInput` if it is unreadable."""
        if path in self.options.pipes:
            return self.options.pipes[path]
        try:
            content = documents.read_bytes(str(path))
        except OSError as error:
            raise NoInput(f"cannot read {self.name(path)}: {error.strerror}") from error
        if files.is_pipe(path):
            self.options.pipes[path] = content
        return content

    def content(self, path: Path) -> bytes:
        """Return the text of a file in UTF-8. Raises `NoInput` if it is unreadable."""
        return documents.manifest_text(self.raw_content(path))

    def read(self, path: Path) -> list[Input]:
        """Return the documents and parse errors in a file. Raises `NoInput` if it is unreadable."""
        if path not in self._parsed:
            text = self.content(path)
            self._parsed[path] = documents.parse_text(text, self.report_name(path), 1, self._yaml_reader(text))
        return self._parsed[path]

    def read_all(self, paths: Sequence[Path]) -> None:
        """Parse files ahead of `read`, in several processes if they are large. Raises `NoInput`."""
        pieces = [
            (path, piece)
            for path in paths
            if path not in self._parsed
            for piece in documents.pieces(self.content(path), _PIECE_BYTES)
        ]
        self.progress.begin("Reading", len(pieces))
        tasks = [
            partial(documents.parse_text, data, self.report_name(path), line, self._yaml_reader(data))
            for path, (data, line) in pieces
        ]
        for (path, _), inputs in zip(pieces, parallel.run_all(tasks, self.options.jobs, self.progress), strict=True):
            self._parsed.setdefault(path, []).extend(inputs)

    def _yaml_reader(self, text: bytes) -> documents.YamlReader:
        """Return the parser for a text. Validation caches each large document, and all else only large CRDs."""
        if self.options.is_validation:
            return self.cache.read_yaml
        if len(text) >= MIN_YAML_BYTES and CRD_KIND.encode() in text:
            return partial(self.cache.read_yaml, only_crds=True)
        return documents.read_yaml

    def report_name(self, path: Path) -> str:
        """Return the `name` of a file, or ``<stdin>`` for standard input."""
        return "<stdin>" if str(path) == documents.STDIN else self.name(path)

    def objects(self, *paths: Path) -> list[Document]:
        """Return the well-formed documents in files."""
        return [document for path in paths for document in documents.objects(self.read(path))]


def once_per_tree[**Arguments, Value](
    function: Callable[Concatenate[Tree, Arguments], Value],
) -> Callable[Concatenate[Tree, Arguments], Value]:
    """Cache the results of a function like `functools.cache`, but only for the life of the tree that it is given."""

    @wraps(function)
    def cached(tree: Tree, /, *arguments: Arguments.args, **keywords: Arguments.kwargs) -> Value:
        key = (function, *arguments, *keywords.items())
        if key not in tree.memo:
            tree.memo[key] = function(tree, *arguments, **keywords)
        result: Value = tree.memo[key]
        return result

    return cached
