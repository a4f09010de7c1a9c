"""The local files of one run: their names, their parsed content, and what became of each."""

from __future__ import annotations

import os
import re
from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from functools import cache, partial
from pathlib import Path
from typing import Any, Final, TypeAlias

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import string_at
from crdkit.apimachinery.meta.version import SUPPORTED
from crdkit.apimachinery.scheme.kinds import all_kinds
from crdkit.checkers.manifests import documents, files, parallel
from crdkit.checkers.manifests.documents import Document, Input, NoInput, Source
from crdkit.checkers.manifests.identity import builtin_groups, display_name, group_kind
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.manifests.origin import Overlay
from crdkit.checkers.report.progress import Progress

CustomApis: TypeAlias = Callable[[set[str]], Iterable[str]]
"""Returns the custom APIs that the cluster serves in some API groups, as ``group/version/Kind``."""
_PIECE_BYTES: Final = 64 << 10
_TYPE_FIELD: Final = re.compile(rb"""(?:^|[{,])[ \t]*+["']?(?:apiVersion|kind)["']?[ \t]*+:""", re.MULTILINE)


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
        self.options, self.custom_apis, self.progress = options, custom_apis, progress
        self.listing = files.Listing(paths, options.exclusions._replace(working_directory=working_directory))
        self.named = {files.locate(path) for path in paths} | {files.real(path) for path in paths}
        """The files and directories that the user named, as opposed to those that were found below them."""
        self.used: set[Path] = set()
        """The files that have contributed to the result."""
        self.reasons: dict[Path, str] = {}
        """Why a file is skipped, unless it is also used."""
        self.omitted: dict[str, str] = {}
        """Why other things are skipped, such as a directory that an object refers to, by name."""
        self.built: list[Document] = []
        """The output of the builds so far."""
        self.partial: dict[tuple[str, str], str] = {}
        """Why not all that something deploys is in the result, by its file and name."""
        self.warnings: list[tuple[str, str]] = []
        self.deployed: set[Path] = set()
        """The directories of the charts that releases have rendered."""
        self.charts: dict[object, Any] = {}
        """The charts that have been looked up."""
        self.working_directory = files.real(working_directory)
        """The working directory, or its place in the copy of a revision."""
        self._parsed: dict[Path, list[Input]] = {}
        self._absolute = any(Path(path).is_absolute() for path in paths)

    def name(self, path: Path) -> str:
        """Return the name of a file or directory for reports."""
        return self.listing.found.get(path) or (str(path) if self._absolute else files.relative_path(str(path)))

    @property
    def is_whole(self) -> bool:
        """Whether the input is not just a part of a git repository."""
        checkouts = {scope.checkout for scope in self.listing.scopes.values()}
        return all(files.real(it.root) in self.named for it in checkouts if it.is_repository)

    def scope(self, file: Path) -> files.Scope:
        """Return the limits for a file. One that a build has read is within those of a file that was found."""
        scopes = self.listing.scopes
        if file not in scopes:
            scopes[file] = max(scopes.values(), key=lambda scope: scope.checkout.contains(file))
        return scopes[file]

    def overlay(self, directory: Path) -> Overlay:
        """Return the overlay for a directory. It is the same in every revision, and however the path was written."""
        return Overlay(os.path.relpath(directory, self.working_directory))

    def content(self, path: Path) -> bytes:
        """Return the content of a file. Raises `NoInput` if it is unreadable."""
        try:
            return documents.to_utf8(documents.read_bytes(self.name(path)))
        except OSError as error:
            raise NoInput(f"cannot read {self.name(path)}: {error.strerror}") from error

    def read(self, path: Path) -> list[Input]:
        """Return the documents and parse errors in a file. Raises `NoInput` if it is unreadable."""
        if path not in self._parsed:
            self._parsed[path] = documents.parse(self.content(path), self._report_name(path))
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
        tasks = [partial(documents.parse, data, self._report_name(path), line) for path, (data, line) in pieces]
        for (path, _), inputs in zip(pieces, parallel.run_all(tasks, self.options.jobs, self.progress), strict=True):
            self._parsed.setdefault(path, []).extend(inputs)

    def _report_name(self, path: Path) -> str:
        return "<stdin>" if str(path) == documents.STDIN else self.name(path)

    def objects(self, *paths: Path) -> list[Document]:
        """Return the well-formed documents in files."""
        return [document for path in paths for document in documents.objects(self.read(path))]

    def skip(self, paths: Iterable[Path], reason: str) -> None:
        """Record why files are not checked. A file's first reason stands."""
        for path in paths:
            self.reasons.setdefault(path, reason)

    def mark(self, document: Document, reason: str, *, warn: bool = False) -> None:
        """Record why some of what an object deploys is not checked."""
        self.partial.setdefault((document.file, name := display_name(document.value)), reason)
        self.warnings += [(document.file, f"not checked: {name}: {reason}")] if warn else []

    def account(self) -> tuple[list[str], dict[str, str]]:
        """Return the names of the files that were used, and the reason for each of the others."""
        listing = self.listing
        reasons = {
            name: "" if reason != files.EXCLUDED and files.locate(name) in self.used else reason
            for name, reason in listing.skipped.items()
        }
        for path, name in listing.found.items():
            reasons[name] = "" if path in self.used else self.reasons.get(path, "not used by its renderer")
        skipped = {name: reason for name, reason in reasons.items() if reason}
        return [name for name in reasons if name not in skipped], self.omitted | skipped

    def has_manifests(self, path: Path) -> bool:
        """Return whether a file is meant for a cluster, in which case every document in it must be an object."""
        if path in self.named or str(path) == documents.STDIN:
            return True
        if any(_is_manifest(document.value) for document in self.objects(path)):
            return True
        has_bad_syntax = any(isinstance(document, documents.DocumentSyntaxError) for _, document in self.read(path))
        return has_bad_syntax and _TYPE_FIELD.search(self.content(path)) is not None


def at_start_of(file: str, document: Document) -> Input:
    """Attribute a rendered object to the first line of a file."""
    duplicates = tuple(replace(duplicate, line=1) for duplicate in document.duplicates)
    return Input(file, replace(document, file=file, source=Source(b"", 1), duplicates=duplicates))


def _is_manifest(value: JsonObject) -> bool:
    """Return whether a document is a Kubernetes object, however faulty, rather than the configuration of a tool."""
    group, kind = group_kind(value)
    if string_at(value, "metadata", "annotations", "config.kubernetes.io/local-config") == "true":
        return False
    if kind and value.get("apiVersion") and kind not in _builtin_kinds():
        present = [name in value for name in ("metadata", "spec")]
        is_served = group in builtin_groups() or (
            "." in group and not group.endswith(("config.k8s.io", "config.kubernetes.io"))
        )
        return any(present) if is_served else all(present)
    fields = value.keys() & {"apiVersion", "kind", "metadata", "spec"}
    return len(fields) > 1 and (fields != {"kind", "spec"} or kind in _builtin_kinds())


@cache
def _builtin_kinds() -> frozenset[str]:
    return frozenset(kind.kind for kind in all_kinds(max(SUPPORTED)))
