"""Records what has become of each file, so that every one is either used or skipped with a reason."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Final, NamedTuple

from crdkit.checkers.manifests import files
from crdkit.checkers.manifests.documents import Document
from crdkit.checkers.manifests.identity import display_name
from crdkit.checkers.manifests.origin import Overlay
from crdkit.checkers.report.unchecked import Reason, Unchecked

RENDERING_FAILED: Final = "rendering failed"
"""The detail of the reason for skipping the files of a build that has failed."""
_ONLY_FOR_OBJECTS: Final = (Reason.NOT_DEPLOYED, Reason.NEEDS_VALUES, Reason.OTHER_FINDING)
"""The reasons that give way to `Reason.NO_OBJECTS` if a file has no object."""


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


class RenderedChart(NamedTuple):
    """A chart that was rendered by itself, with its Chart.yaml as ``file``, and the ``overlay`` of its objects."""

    file: str
    name: str
    overlay: Overlay


class Coverage:
    """The files that were used or skipped in one run, and the objects whose builds lack something."""

    def __init__(self) -> None:
        self.used: set[Path] = set()
        self.deployed: set[Path] = set()
        """The files that Flux or Argo CD builds, which therefore need no build of their own."""
        self.uncertain: dict[Path, Unchecked] = {}
        """The directories whose files may not be deployed as they are, such as test data or the input of a plugin."""
        self.unrendered: list[Unrendered] = []
        self.charts: list[RenderedChart] = []
        self._skipped: dict[Path, Unchecked] = {}

    def skip(self, paths: Iterable[Path], cause: Unchecked) -> None:
        """Record why files are not checked, unless a build uses them. A file's first reason stands."""
        for path in paths:
            self._skipped.setdefault(path, cause)

    def fail(self, paths: Iterable[Path]) -> None:
        """Record that the build of some files has failed, which takes the place of other reasons."""
        self._skipped |= dict.fromkeys(paths, Unchecked(Reason.OTHER_FINDING, RENDERING_FAILED))

    def mark(self, document: Document, cause: Unchecked) -> None:
        """Record why some of what an object deploys is not checked."""
        self.unrendered.append(Unrendered.of(document, cause))

    def account(
        self, listing: files.Listing, has_objects: Callable[[Path], bool]
    ) -> tuple[list[str], dict[str, Unchecked]]:
        """Return the names of the listed files that were used, and the reason for each of the others.

        Whether a skipped file matters depends on its content, and not on the rule that has skipped it.
        """
        entries = [(files.locate(name), name, cause) for name, cause in listing.skipped.items()]
        unbuilt = Unchecked(Reason.NOT_DEPLOYED, "not part of any build")
        entries += [(path, name, self._skipped.get(path, unbuilt)) for path, name in listing.found.items()]
        used = []
        skipped = {}
        for path, name, cause in entries:
            if path in self.used and cause.reason is not Reason.EXCLUDED:
                used.append(name)
            elif cause.reason in _ONLY_FOR_OBJECTS and not has_objects(path):
                skipped[name] = Unchecked(Reason.NO_OBJECTS, cause.detail)
            elif cause == files.OTHER_FORMAT:  # A renderer may know more, as about a chart's pod.tpl.
                skipped[name] = self._skipped.get(path, cause)
            else:
                skipped[name] = cause
        return used, skipped
