"""Lists the differences between each version of a CRD and its storage version.

Without a conversion webhook, all versions read and write the same stored fields, so their schemas have to agree.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.paths import ROOT, FieldPath, Step, Wildcard
from crdkit.checkers.diff.changes import Aspect
from crdkit.checkers.diff.release.versions import storage_sampler
from crdkit.checkers.diff.schema.constraints import show
from crdkit.checkers.diff.schema.schemas import merge_type, type_name
from crdkit.checkers.dry_run.crd import InternalCRD
from crdkit.checkers.samples.nodes import ANY, Node
from crdkit.checkers.samples.sampler import Sampler

DESCRIPTIONS: Final[dict[Aspect, Callable[[Node], str]]] = {
    Aspect.TYPE: lambda node: f"the type {type_name(node.schema)}",
    Aspect.TOPOLOGY: lambda node: f"the merge strategy {merge_type(node.schema)}",
    Aspect.DEFAULT: lambda node: f"default: {show(node.schema.default)}" if node.schema.has_default else "no default",
    Aspect.NULLABLE: lambda node: f"nullable: {show(node.schema.nullable)}",
}
"""The aspects of a field in which versions have to agree, each with a function that describes it."""


class Mismatch(NamedTuple):
    """A difference at ``path`` between a version, ``other``, and the ``storage`` version.

    ``aspect`` is `Aspect.REMOVAL` if only the storage version has the field, and `Aspect.ADDITION` if it lacks it.
    """

    other: Sampler
    storage: Sampler
    path: FieldPath
    aspect: Aspect


def find_mismatches(crd: InternalCRD) -> Iterator[Mismatch]:
    """Yield the mismatches of all versions, served or not. A CRD with a conversion webhook has none."""
    if crd.uses_webhook:
        return
    storage = storage_sampler(crd)
    for version in crd.stored.versions:
        if not version.storage:
            other = Sampler(crd, version.name)
            for path, aspect in _differences(other.root, storage.root, ROOT):
                yield Mismatch(other, storage, path, aspect)


def _differences(own: Node | None, stored: Node | None, path: FieldPath) -> Iterator[tuple[FieldPath, Aspect]]:
    aspects = differing_aspects(own, stored)
    yield from ((path, aspect) for aspect in aspects)
    if own and stored and own.schema is not ANY and Aspect.TYPE not in aspects:
        steps: list[Step] = [*(stored.properties | own.properties), *Wildcard]
        for step in steps:
            yield from _differences(own.child(step), stored.child(step), path / step)


def differing_aspects(own: Node | None, stored: Node | None) -> list[Aspect]:
    """Return how a version's schema of a field differs from the storage version's. None stands for a pruned field."""
    if own is None:
        return [Aspect.REMOVAL] if stored else []
    if stored is None:
        return [Aspect.ADDITION]
    if own.schema is ANY:  # A version that preserves a field without declaring it keeps any value.
        return []
    aspects = [aspect for aspect, describe in DESCRIPTIONS.items() if describe(own) != describe(stored)]
    return [Aspect.TYPE] if Aspect.TYPE in aspects else aspects
