"""The protocol that every renderer implements."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Sequence
from pathlib import Path
from typing import ClassVar

from crdkit.apimachinery.meta.records import record
from crdkit.checkers.manifests import files
from crdkit.checkers.manifests.documents import Document, DocumentError, Input
from crdkit.checkers.manifests.identity import display_name
from crdkit.checkers.manifests.origin import PLAIN, Origin
from crdkit.checkers.manifests.tree import Tree


class Incomplete(Exception):
    """Something cannot be rendered in full here, which need not be the user's fault.

    ``reason`` has the form ``reason: details``. ``rendered`` are the objects that could be had all the same.
    """

    def __init__(self, reason: str, rendered: Sequence[Document] = (), is_suspicious: bool = False) -> None:
        super().__init__(reason, rendered, is_suspicious)  # Pickling needs the arguments.
        self.reason, self.rendered, self.is_suspicious = reason, rendered, is_suspicious


@record(kw_only=True)
class Build:
    """One rendering of a kustomization or chart, or the reading of a plain file."""

    file: Path
    """The file that is being built, against which a failure is reported."""
    sources: Sequence[Path] = ()
    """The files that go in. The renderer must have passed any that are not in the listing to `Checkout.check`."""
    origin: Origin = PLAIN
    """The origin of every object that comes out."""
    run: Callable[[], list[Document]] | None = None
    """Runs a program and returns its objects, or raises `DocumentError` or `Incomplete`, maybe in another process."""
    trace: Callable[[list[Document]], Iterable[Input]]
    """Returns the output, with the objects from ``run`` attributed to their files."""
    locate: Callable[[DocumentError], Input] | None = None
    """Attributes a failure to a better place than the start of ``file``."""
    owner: Document | None = None
    """The object that has asked for the build."""
    unchecked: str = ""
    """Why the output lacks objects."""
    post_build: Callable[[list[Input]], list[Input]] = list
    """Changes the output, once that of the builds that ran with this one is in `Tree.built`."""
    warnings: Sequence[str] = ()
    """Messages about objects that the output lacks."""
    has_crds: bool = False
    """Whether this is a chart with CRDs, which other charts may look for."""
    depends_on_version: bool = False
    """Whether the output can differ between Kubernetes versions."""


def failed_build(file: Path, sources: Sequence[Path], message: str, line: int = 1) -> Build:
    """Return a build that only reports an error."""

    def run() -> list[Document]:
        raise DocumentError(message, line)

    return Build(file=file, sources=sources, run=run, trace=lambda _: ())


def failure(tree: Tree, document: Document, message: str, field: str = "metadata.name") -> list[Build]:
    """Return a build that reports why an object cannot deploy others. If it is not deployed itself, only warn."""
    if document.origin.overlay.is_left_out:
        tree.mark(document, f"in no kustomization: {message}", warn=True)
        return []
    message = f"{display_name(document.value)}: {message}"
    return [failed_build(files.locate(document.file), (), message, document.line(field))]


class Renderer:
    """Claims some files of a tree and prepares their builds. The loader calls the methods in the order of definition.

    To add a renderer, override the methods that it needs and list it in `RENDERERS`. Each file that it claims
    should be among the sources of a build, or get a reason with `Tree.skip`.
    """

    marker_files: ClassVar[tuple[str, ...]] = ()
    """Names of files that can refer to others, so that ``--crds`` renders them and a revision is copied in full."""

    def __init__(self, tree: Tree) -> None:
        self.tree = tree

    def claim(self, paths: Sequence[Path]) -> Collection[Path]:
        """Take files out of those that earlier renderers have left."""
        return ()

    def reserved(self) -> Iterable[Path]:
        """Return the files that `follow` is likely to build. Other builds of them run only if it does not."""
        return ()

    def builds(self) -> Iterable[Build]:
        """Return the builds of the claimed files."""
        return ()

    def follow(self, objects: Sequence[Document]) -> Iterable[Build]:
        """Return the builds that some objects ask for. This is called with the output of every build."""
        return ()

    def late_builds(self) -> Iterable[Build]:
        """Return the builds that depend on the outcome of the others. This is called until there are none."""
        return ()

    def finish(self, inputs: list[Input]) -> list[Input]:
        """Return the output of all builds, with any last changes."""
        return inputs
