"""Defines `Build`, which describes a chart, a kustomization or plain manifests to render, and its `Outcome`.

A build is only data. `ReadyBuild` and `FailedBuild` need no program. The packages `helm` and `kustomize` define the
subclasses that do.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path
from typing import NamedTuple, TypeAlias

from crdkit.apimachinery.meta.paths import METADATA, ROOT, FieldPath
from crdkit.apimachinery.meta.records import record
from crdkit.checkers.manifests import files
from crdkit.checkers.manifests.documents import Document, DocumentError, DocumentText, Input
from crdkit.checkers.manifests.origin import PLAIN, Origin
from crdkit.checkers.report.unchecked import Reason, Unchecked


class CertainFailure(DocumentError):
    """A build fails whatever values it is given, as when a template cannot be parsed."""


class Output(NamedTuple):
    """The objects that Helm or kustomize has rendered. ``unchecked`` says why objects may be missing."""

    objects: Sequence[Document] = ()
    unchecked: Sequence[Unchecked] = ()


Outcome: TypeAlias = Output | DocumentError | Unchecked
"""The output of a build, the error with which it failed, or the reason why it could not be rendered."""


@record(kw_only=True)
class Build:
    """The fields that all types of build share."""

    file: Path
    """The file against which a failure is reported."""
    sources: Sequence[Path] = ()
    """The files that the build uses. Any that are not in `Tree.listing` must have passed `Checkout.check`."""
    ignored: Sequence[Path] = ()
    """The files that Flux or Argo CD sees and leaves out, and which therefore get no build of their own."""
    origin: Origin = PLAIN
    """The origin of every object of the build."""
    owner: Document | None = None
    """The Flux or Argo CD object that deploys the objects."""
    is_fallback: bool = False
    """Whether the build is dropped if Flux or Argo CD turns out to deploy ``file``."""
    unchecked: Sequence[Unchecked] = ()
    """The reasons, known before rendering, why the output will lack objects."""
    assumption: Unchecked | None = None
    """The reason, if any, why a failure of the build or an error in its objects may not occur in a cluster."""

    @property
    def is_unused(self) -> bool:
        """Whether the objects are probably not deployed, for example because they are test data."""
        return self.assumption is not None and self.assumption.reason is Reason.NOT_DEPLOYED


@record(kw_only=True)
class ReadyBuild(Build):
    """A build whose objects and parse errors are already known, such as those of a plain manifest."""

    inputs: Sequence[Input]


@record(kw_only=True)
class FailedBuild(Build):
    """A build that cannot start. ``located_error`` is set if there is a better place to report that than ``file``."""

    cause: DocumentError | Unchecked
    located_error: Input | None = None


def failed_build(file: Path, sources: Sequence[Path], message: str) -> Build:
    """Return a build that only reports an error, at the first line of ``file``."""
    return FailedBuild(file=file, sources=sources, cause=DocumentError(message, 1))


def invalid_owner(owner: Document, message: str, field: FieldPath = METADATA / "name") -> Build:
    """Return a build that only reports an error in a Flux or Argo CD object, at the line of one of its fields."""
    error = owner.error(field, message)
    return FailedBuild(file=files.locate(owner.file), cause=DocumentError(message, 1), located_error=error)


def at_line(file: str, line: int, document: Document) -> Document:
    """Return a rendered object with all its fields attributed to one line of a file."""
    duplicates = tuple(replace(duplicate, line=line) for duplicate in document.duplicates)
    return replace(document, file=file, source=DocumentText(b"", line), list_path=ROOT, duplicates=duplicates)
