"""Says which manifests a deploy tool applies together, and what is known about the order in which it sends them.

A *release* is the objects of a chart. Its *schedule* says when each of them is created during an install or an upgrade.
The order of plain files is not known, but kubectl sends the manifests of one file as they are written.
"""

from __future__ import annotations

import enum
from collections.abc import Iterator, Sequence
from pathlib import PurePath
from typing import NamedTuple

from crdkit.checkers.manifests import exclusions, hooks
from crdkit.checkers.manifests.documents import Document
from crdkit.checkers.validate.plan import Step


class Phase(enum.IntEnum):
    """The parts of an install or an upgrade."""

    CRDS = enum.auto()
    PRE = enum.auto()
    MAIN = enum.auto()
    POST = enum.auto()


class Creation(NamedTuple):
    """An entry of a schedule. Objects with the same phase and position are created together."""

    step: Step
    phase: Phase
    position: int = 0
    event: str = ""
    """The event for which the object is created, if it is a hook."""
    is_temporary: bool = False
    """Whether the object is deleted at the end of its phase."""


def applied_with(document: Document) -> str:
    """Return a name that the manifests which are applied together share: their rendering, or else their directory.

    Each stream stands alone, and so does each file in a directory such as ``examples`` or ``tests``.
    """
    if document.origin.is_stream:
        return document.file
    if document.origin.label:
        return document.origin.label
    return document.file if exclusions.test_directory(document.file) else str(PurePath(document.file).parent)


def is_earlier_in_file(step: Step, other: Step) -> bool:
    """Return whether two manifests are written in one plain file of the input, and ``step`` comes first."""
    is_plain = all(each.is_input and not each.document.origin.label for each in (step, other))
    is_same_file = step.document.file == other.document.file and not step.document.origin.is_stream
    return is_plain and is_same_file and step.subject.number < other.subject.number


def schedule(release: Sequence[Step], operation: str) -> Iterator[Creation]:
    """Yield the schedule of a release for an ``operation``, ``install`` or ``upgrade``."""
    for step in release:
        if not hooks.events(step.document):
            yield Creation(step, Phase.CRDS if step.document.is_in_crds_directory else Phase.MAIN)
    for phase, event in ((Phase.PRE, f"pre-{operation}"), (Phase.POST, f"post-{operation}")):
        selected = [step for step in rendered_for(release, operation) if event in hooks.events(step.document)]
        selected.sort(key=lambda step: hooks.order(step.document))
        for position, step in enumerate(selected):
            yield Creation(step, phase, position, event, hooks.is_temporary(step.document))


def rendered_for(release: Sequence[Step], operation: str) -> list[Step]:
    """Return the manifests for an operation. If an upgrade changes an object, the install's is create-only."""
    if operation == "upgrade":  # An immutable Secret may be create-only although an upgrade renders it too.
        return [step for step in release if not step.document.is_create_only or step.document.value.get("immutable")]
    create_only = {step.key for step in release if step.document.is_create_only}
    return [step for step in release if step.document.is_create_only or step.key not in create_only]
