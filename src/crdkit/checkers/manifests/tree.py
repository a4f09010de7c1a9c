"""The local files of one run: their names, their parsed content, and the objects that have been built from them."""

from __future__ import annotations

import os
from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Sequence
from functools import cached_property, partial
from pathlib import Path
from typing import Any, Final, TypeAlias, TypeVar

from crdkit.apimachinery.meta.values import string_at
from crdkit.checkers.manifests import documents, files, parallel
from crdkit.checkers.manifests.cache import Cache
from crdkit.checkers.manifests.coverage import Coverage
from crdkit.checkers.manifests.documents import Document, Input, NoInput
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.manifests.origin import Overlay
from crdkit.checkers.report.progress import Progress

CustomApis: TypeAlias = Callable[[set[str]], Iterable[str]]
"""Returns the custom APIs that the cluster serves in some API groups, as ``group/version/Kind``."""
_PIECE_BYTES: Final = 64 << 10
_Value = TypeVar("_Value")


class Inventory:
    """Objects by kind, in the order in which they were added."""

    def __init__(self, objects: Iterable[Document] = ()) -> None:
        self._by_kind: defaultdict[str, list[Document]] = defaultdict(list)
        self.add(objects)

    def add(self, objects: Iterable[Document]) -> None:
        """Add some objects."""
        for document in objects:
            self._by_kind[string_at(document.value, "kind")].append(document)

    def remove(self, identities: Collection[int]) -> None:
        """Remove the objects with some values of ``id()``."""
        for objects in self._by_kind.values():
            objects[:] = [document for document in objects if id(document) not in identities]

    def of_kind(self, kind: str) -> list[Document]:
        """Return the objects of a kind, in any API group."""
        return self._by_kind.get(kind, [])

    def named(self, kind: str, name: str) -> list[Document]:
        """Return the objects with a kind and a name, in any namespace."""
        return [document for document in self.of_kind(kind) if string_at(document.value, "metadata", "name") == name]


class Tree:
    """The files at some paths. Each is identified by `files.locate`, and parsed at most once."""

    def __init__(
        self,
        paths: Sequence[str],
        options: ReadOptions,
        custom_apis: CustomApis,
        progress: Progress,
        working_directory: Path,
    ) -> None:
        self.options = options
        self.custom_apis = custom_apis
        self.progress = progress
        self.listing = files.Listing(paths, options.exclusions._replace(working_directory=working_directory))
        self.named = {files.locate(path) for path in paths} | {files.real(path) for path in paths}
        """The files and directories that the user named, as opposed to those that were found below them."""
        self.coverage = Coverage()
        self.built = Inventory()
        """The output of the builds so far."""
        self.working_directory = files.real(working_directory)
        """The working directory, or its place in the copy of a revision."""
        self._parsed: dict[Path, list[Input]] = {}
        self._results: dict[object, Any] = {}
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
    def is_whole(self) -> bool:
        """Whether the input is not just a part of a git repository."""
        return all(files.real(checkout.root) in self.named for checkout in self.checkouts if checkout.is_repository)

    @cached_property
    def cache(self) -> Cache:
        """The cache of renderings and downloads."""
        return Cache(checkout.root for checkout in self.checkouts)

    def once(self, key: object, compute: Callable[[], _Value]) -> _Value:
        """Return the result of a function, which is called only the first time that its key is used."""
        if key not in self._results:
            self._results[key] = compute()
        result: _Value = self._results[key]
        return result

    def scope(self, file: Path) -> files.Scope:
        """Return the limits for a file. One that a build has read is within those of a file that was found."""
        scopes = self.listing.scopes
        if file not in scopes:
            by_checkout = {scope.checkout: scope for scope in reversed(scopes.values())}
            scopes[file] = by_checkout[max(reversed(by_checkout), key=lambda checkout: checkout.contains(file))]
        return scopes[file]

    def overlay(self, directory: Path) -> Overlay:
        """Return the overlay for a directory. It is the same in every revision, and however the path was written."""
        return Overlay(os.path.relpath(directory, self.working_directory))

    def below(self, directory: Path) -> list[Path]:
        """Return the files that were found in a directory, at any depth."""
        prefix = os.path.join(directory, "")  # noqa: PTH118 (adds one separator, also to the root)
        return [path for name, path in self._paths_by_name.items() if name.startswith(prefix)]

    @cached_property
    def _paths_by_name(self) -> dict[str, Path]:
        return {str(path): path for path in self.listing.found}

    def raw_content(self, path: Path) -> bytes:
        """Return the bytes of a file. Raises `NoInput` if it is unreadable."""
        try:
            return documents.read_bytes(str(path))
        except OSError as error:
            raise NoInput(f"cannot read {self.name(path)}: {error.strerror}") from error

    def content(self, path: Path) -> bytes:
        """Return the text of a file in UTF-8. Raises `NoInput` if it is unreadable."""
        return documents.to_utf8(self.raw_content(path))

    def read(self, path: Path) -> list[Input]:
        """Return the documents and parse errors in a file. Raises `NoInput` if it is unreadable."""
        if path not in self._parsed:
            self._parsed[path] = documents.parse(self.content(path), self._report_name(path), 1, self._read_yaml)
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
            partial(documents.parse, data, self._report_name(path), line, self._read_yaml)
            for path, (data, line) in pieces
        ]
        for (path, _), inputs in zip(pieces, parallel.run_all(tasks, self.options.jobs, self.progress), strict=True):
            self._parsed.setdefault(path, []).extend(inputs)

    @property
    def _read_yaml(self) -> documents.YamlReader:
        """The parser. Only validation caches, since a fixture that reads a few files should leave nothing behind."""
        return self.cache.read_yaml if self.options.follow_releases else documents.read_yaml

    def _report_name(self, path: Path) -> str:
        return "<stdin>" if str(path) == documents.STDIN else self.name(path)

    def objects(self, *paths: Path) -> list[Document]:
        """Return the well-formed documents in files."""
        return [document for path in paths for document in documents.objects(self.read(path))]
