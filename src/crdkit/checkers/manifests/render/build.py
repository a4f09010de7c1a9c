"""Defines `Build`, which describes one plain manifest, kustomization or chart, and how to get its objects.

`Build` itself is for objects that need no program. The packages `helm` and `kustomize` each have a subclass.
"""

from collections.abc import Iterable, Sequence
from dataclasses import replace
from pathlib import Path
from typing import ClassVar, NamedTuple

from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.records import record
from crdkit.checkers.manifests.parse.documents import Document, DocumentError, DocumentText, Input
from crdkit.checkers.manifests.parse.origin import PLAIN, Origin
from crdkit.checkers.manifests.render.tree import RenderedChart, Tree
from crdkit.checkers.report.unchecked import NotChecked, Unchecked


class CertainFailure(DocumentError):
    """A build fails whatever values it is given, as when a template cannot be parsed."""


class Output(NamedTuple):
    """The objects that Helm or kustomize has rendered. ``unchecked`` says why objects may be missing."""

    objects: Sequence[Document] = ()
    unchecked: Sequence[Unchecked] = ()


@record(kw_only=True)
class Build:
    """A set of files that yields objects. Without a program, the result is known already: ``inputs`` or ``failure``."""

    runs_program: ClassVar[bool] = False

    file: Path
    """The file against which a failure is reported."""
    sources: Sequence[Path] = ()
    """The files that the build uses. Any that are not in `Tree.listing` must have passed `Checkout.check`."""
    chart_files: Sequence[Path] = ()
    """All files of the charts that the build renders. A template counts as used only if it yields an object."""
    chart: RenderedChart | None = None
    """The chart, if the build runs Helm and not kustomize."""
    origin: Origin = PLAIN
    """The origin of every object of the build."""
    unchecked: Sequence[Unchecked] = ()
    """The reasons, known before rendering, why the output will lack objects."""
    assumption: Unchecked | None = None
    """The reason, if any, why a failure of the build or an error in its objects may not occur in a cluster."""
    inputs: Sequence[Input] = ()
    failure: DocumentError | Unchecked | None = None

    def run(self, _tree: Tree, /) -> Output:
        """Return the program's output. Raises `DocumentError` for a fault, and `NotChecked` if input is unavailable.

        This may run in a forked process, where any change to the tree is lost.
        """
        if isinstance(self.failure, Unchecked):
            raise NotChecked(*self.failure)
        if self.failure:
            raise self.failure
        return Output()

    def locate_objects(self, _tree: Tree, _rendered: Sequence[Document], /) -> Iterable[Input]:
        """Return the objects of the build, each with the file and the lines at which to report its findings."""
        return self.inputs

    def locate_error(self, tree: Tree, error: DocumentError) -> Input:
        """Return a failure of the build with the file at which to report it."""
        return Input(tree.name(self.file), error)


def failed_build(file: Path, sources: Sequence[Path], message: str) -> Build:
    """Return a build that only reports an error, at the first line of ``file``."""
    return Build(file=file, sources=sources, failure=DocumentError(message, 1))


def at_first_line(file: str, document: Document) -> Document:
    """Return a rendered object with all its fields attributed to the first line of a file."""
    duplicates = tuple(replace(duplicate, line=1) for duplicate in document.duplicates)
    return replace(document, file=file, source=DocumentText(b"", 1), list_path=ROOT, duplicates=duplicates)
