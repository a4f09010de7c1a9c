"""Records what has become of each file, and what was not rendered."""

from __future__ import annotations

from collections.abc import Iterable
from pathlib import Path
from typing import NamedTuple

from crdkit.checkers.manifests import files
from crdkit.checkers.manifests.documents import Document
from crdkit.checkers.manifests.identity import display_name
from crdkit.checkers.report.unchecked import Reason, Unchecked


class Unrendered(NamedTuple):
    """An object or a directory, by its file and ``name``, that deploys more than was rendered."""

    file: str
    name: str
    cause: Unchecked
    line: int = 1

    @classmethod
    def of(cls, document: Document, cause: Unchecked) -> Unrendered:
        """Return the entry for an object."""
        return cls(document.file, display_name(document.value), cause, document.source.first_line)


class Coverage:
    """The files that were used or skipped in one run, and the objects whose builds lack something."""

    def __init__(self) -> None:
        self.used: set[Path] = set()
        self.deployed: set[Path] = set()
        """The files that Flux or Argo CD builds, which therefore need no build of their own."""
        self.partly_deployed: dict[Path, Unchecked] = {}
        """The directories that are deployed in a way that could not be followed, and so with unknown settings."""
        self.unrendered: list[Unrendered] = []
        self._skipped: dict[Path, Unchecked] = {}

    def skip(self, paths: Iterable[Path], reason: Reason, detail: str = "") -> None:
        """Record why files are not checked, unless a build uses them. A file's first reason stands."""
        for path in paths:
            self._skipped.setdefault(path, Unchecked(reason, detail))

    def fail(self, paths: Iterable[Path]) -> None:
        """Record that the build of some files has failed, which outweighs other reasons."""
        self._skipped |= dict.fromkeys(paths, Unchecked(Reason.RENDERING_FAILED))

    def mark(self, document: Document, cause: Unchecked) -> None:
        """Record why some of what an object deploys is not checked."""
        self.unrendered.append(Unrendered.of(document, cause))

    def account(self, listing: files.Listing) -> tuple[list[str], dict[str, Unchecked]]:
        """Return the names of the listed files that were used, and the reason for each of the others."""
        used = []
        skipped = {}
        for name, reason in listing.skipped.items():
            if reason is not Reason.EXCLUDED and files.locate(name) in self.used:
                used.append(name)
            else:
                skipped[name] = Unchecked(reason)
        for path, name in listing.found.items():
            if path in self.used:
                used.append(name)
            else:
                skipped[name] = self._skipped.get(path, Unchecked(Reason.NOT_BUILT))
        return used, skipped
