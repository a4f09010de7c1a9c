"""The protocol that every renderer implements, and the base class for those of releases and Applications."""

from __future__ import annotations

import enum
from collections.abc import Callable, Collection, Iterable, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import ClassVar, Final, NamedTuple

from typing_extensions import override

from crdkit.apimachinery.meta.paths import METADATA, ROOT, FieldPath
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.values import string_at
from crdkit.checkers.manifests import files, variables
from crdkit.checkers.manifests.documents import Document, DocumentError, Input, Source
from crdkit.checkers.manifests.identity import GroupKind, display_name, group_kind
from crdkit.checkers.manifests.origin import PLAIN, Origin, Substitution, Tool
from crdkit.checkers.manifests.tree import Inventory, Tree
from crdkit.checkers.report.unchecked import NotChecked, Reason, Unchecked

_DEPLOYING_KINDS: Final = ("Application", "ApplicationSet", "Kustomization")
_MAX_NESTED: Final = 1000
_MAX_REPEATS: Final = 5
"""How often one file may be on the way to an object. More is taken for a cycle."""


class Stage(enum.IntEnum):
    """The order of builds. What may deploy other files comes before those files are built on their own."""

    BOOTSTRAP = enum.auto()
    """Flux Kustomizations that deploy themselves, and so change the objects beside them."""
    FLUX = enum.auto()
    STANDALONE = enum.auto()
    """Plain files and kustomizations that nothing else is expected to deploy."""
    ARGO_CD = enum.auto()
    ENTRY_POINT = enum.auto()
    """Those that something was expected to deploy, and that deploy others."""
    DEPLOYING_CHART = enum.auto()
    """Charts of Applications or HelmReleases."""
    LEFTOVER = enum.auto()
    """The other plain files and kustomizations that something was expected to deploy."""
    HELM_RELEASE = enum.auto()
    CHART = enum.auto()


class CertainFailure(DocumentError):
    """A build fails whatever values it is given, as when a template cannot be parsed."""


class Output(NamedTuple):
    """The objects that a program has rendered, and why there may be more."""

    objects: Sequence[Document] = ()
    unchecked: Sequence[Unchecked] = ()


@record(kw_only=True)
class Build:
    """One rendering of a kustomization or chart, or the reading of a plain file."""

    file: Path
    """The file that is being built, against which a failure is reported."""
    sources: Sequence[Path] = ()
    """The files that go in. The renderer must have passed any that are not in the listing to `Checkout.check`."""
    templates: Sequence[Path] = ()
    """The other files of a chart, which count as used only if objects come from them."""
    passed_over: Sequence[Path] = ()
    """The files that the owner's tool sees and leaves out, and which therefore get no build of their own."""
    origin: Origin = PLAIN
    """The origin of every object that comes out."""
    run: Callable[[], Output] | None = None
    """Runs a program, maybe in another process. Raises `DocumentError` or `NotChecked`."""
    trace: Callable[[Sequence[Document]], Iterable[Input]] = lambda _: ()
    """Returns the output, with the objects from ``run`` attributed to their files."""
    locate: Callable[[DocumentError], Input] | None = None
    """Attributes a failure to a better place than the start of ``file``."""
    post_build: Callable[[list[Input], Inventory], list[Input]] | None = None
    """Changes the output, given that of all builds that ran with this one."""
    owner: Document | None = None
    """The object that has asked for the build."""
    is_fallback: bool = False
    """Whether the build is dropped if Flux or Argo CD turns out to build ``file``."""
    unchecked: Sequence[Unchecked] = ()
    """Why the output will lack objects."""
    assumption: Unchecked | None = None
    """Why a failure of the build, or an error in any of its objects, may not occur in a cluster."""
    has_crds: bool = False
    """Whether the output may have CRDs, which the charts of the same stage may look for."""
    depends_on_version: bool = False
    """Whether the output can differ between Kubernetes versions."""


class Task(NamedTuple):
    """Prepares builds when its stage has come, unless its ``owner`` has been dropped by then.

    If ``prepare`` raises `NotChecked`, `NoInput` or `DocumentError`, that is reported for the owner.
    """

    stage: Stage
    prepare: Callable[[], Iterable[Build]]
    owner: Document | None = None


class Renderer:
    """Claims some files of a tree and prepares their builds. The methods are called in the order of definition.

    To add a renderer, override the methods that it needs and list it in `RENDERERS`. Each file that it claims
    should be among the sources of a build, or get a reason with `Coverage.skip`.
    """

    marker_files: ClassVar[tuple[str, ...]] = ()
    """Names of files that can refer to others, so that ``--crds`` renders them and a revision is copied in full."""

    def __init__(self, tree: Tree) -> None:
        self.tree = tree

    def claim(self, paths: Sequence[Path]) -> Collection[Path]:
        """Take files out of those that earlier renderers have left."""
        return ()

    def expected(self) -> Collection[Path]:
        """Return the files that `follow` is likely to build, so that their fallback builds wait."""
        return ()

    def tasks(self) -> Iterable[Task]:
        """Return the tasks that build the claimed files."""
        return ()

    def follow(self, document: Document) -> Iterable[Task]:
        """Return the tasks that build what an object deploys. This is called for the output of every build."""
        return ()


class Deployer(Renderer):
    """Builds what each object of one ``kind`` deploys, in a ``stage`` in which the objects that it needs are known."""

    kind: ClassVar[GroupKind]
    tool: ClassVar[Tool]
    stage: ClassVar[Stage]

    def __init__(self, tree: Tree) -> None:
        super().__init__(tree)
        self._seen: dict[str, list[Document]] = {}
        self._nested = 0

    def prepare(self, owner: Document, origin: Origin) -> Iterable[Build]:
        """Return the builds of an object. Raises `NotChecked`, or `NoInput` or `DocumentError` if it cannot work."""
        raise NotImplementedError

    def is_same_place(self, document: Document, other: Document) -> bool:
        """Return whether two objects with the same name and spec would have the same results."""
        overlays = {document.origin.overlay, other.origin.overlay}
        if len(overlays) == 1 or any(overlay.is_plain for overlay in overlays):
            return True
        # The earlier one is gone if it came from a fallback build, which this one's build has replaced.
        return not any(built is other for built in self.tree.built.of_kind(self.kind.kind))

    @override
    def follow(self, document: Document) -> Iterable[Task]:
        value = document.value
        if self.tree.options.follow_releases and group_kind(value) == self.kind and isinstance(value.get("spec"), dict):
            yield Task(self.stage, partial(self._builds, document), document)

    def _builds(self, owner: Document) -> Iterable[Build]:
        seen = self._seen.setdefault(string_at(owner.value, "metadata", "name"), [])
        if any(self._is_repeat(owner, other) for other in seen):
            return ()
        seen.append(owner)
        origin = self._origin(owner)
        repeats = origin.ancestors.count(origin.ancestors[-1])
        if repeats > 1:
            self._nested += 1
        if repeats > _MAX_REPEATS or (repeats > 1 and self._nested > _MAX_NESTED):
            raise NotChecked(Reason.UNSUPPORTED, "too deeply nested")
        return self.prepare(variables.substitute(owner, self.tree.options.variables), origin)

    def _is_repeat(self, document: Document, other: Document) -> bool:
        """Return whether an object deploys the same as an earlier one, as when an Application manages itself."""
        namespaces = {string_at(item.value, "metadata", "namespace") for item in (document, other)} - {""}
        if len(namespaces) > 1 or (other.assumptions and not document.assumptions):
            return False
        if document.value["spec"] != other.value["spec"]:
            return False
        return document.is_unused or self.is_same_place(document, other)

    def _origin(self, owner: Document) -> Origin:
        parent = owner.origin
        file = files.locate(owner.file)
        is_substituted = owner.unresolved is not None or self.tree.options.variables
        substitution = Substitution.NEVER if is_substituted else parent.substitution
        overlay = self.tree.overlay(file.parent) if parent.overlay.is_plain else parent.overlay
        label = display_name(owner.value)
        if parent.label and file not in parent.ancestors and files.locate(parent.label) not in file.parents:
            label += f" in {parent.label}"  # Several overlays may patch the same file.
        return Origin(label, overlay, substitution, (*parent.ancestors, file), self.tool)


def deploys_others(tree: Tree, build: Build) -> bool:
    """Return whether the files of a build have a Flux Kustomization, an Application or an ApplicationSet."""
    written = tree.objects(*(path for path in build.sources if path in tree.listing.found))
    return any(document.value.get("kind") in _DEPLOYING_KINDS and "spec" in document.value for document in written)


def failed_build(file: Path, sources: Sequence[Path], message: str) -> Build:
    """Return a build that only reports an error."""

    def run() -> Output:
        raise DocumentError(message, 1)

    return Build(file=file, sources=sources, run=run)


def failure(owner: Document, message: str, field: FieldPath = METADATA / "name") -> Build:
    """Return a build that reports why an object cannot deploy others, at the line of one of its fields."""
    error = owner.error(field, message)
    return replace(failed_build(files.locate(owner.file), (), message), locate=lambda _: error)


def at_line(file: str, line: int, document: Document) -> Document:
    """Return a rendered object with all its fields attributed to one line of a file."""
    duplicates = tuple(replace(duplicate, line=line) for duplicate in document.duplicates)
    return replace(document, file=file, source=Source(b"", line), list_path=ROOT, duplicates=duplicates)
