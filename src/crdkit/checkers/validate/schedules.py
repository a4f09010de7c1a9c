"""Says when Helm creates each object of a *release*, which is the objects of a chart. That is its *schedule*."""

import enum
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from crdkit.checkers.manifests.parse import hooks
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
    """Return the manifests that ``install`` or ``upgrade`` renders, given those of both.

    Of an object that the two render differently, the install's version is create-only.
    """
    if operation == "upgrade":  # An immutable Secret may be create-only although an upgrade renders it too.
        return [step for step in release if not step.document.is_create_only or step.document.value.get("immutable")]
    return [step for step in release if not step.document.is_only_for_upgrade]
