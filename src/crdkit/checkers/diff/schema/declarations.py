"""Recognizes one change at several places, as it appears when a generator expands a shared type at each of its uses."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.paths import FieldPath, format_path
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.diff.changes import Aspect, Change, Difference
from crdkit.checkers.diff.schema.schemas import type_name
from crdkit.checkers.samples.nodes import Node

_FIELD_ASPECTS: Final = (Aspect.ADDITION, Aspect.REMOVAL, Aspect.REQUIRED, Aspect.DEFAULT)
"""The aspects that belong to a field of an object, and not to the field's type."""


def declaration(difference: Difference, old: Node, new: Node) -> str:
    """Return a text that is the same for all uses of the type or field that a difference is about.

    ``old`` and ``new`` are the root schemas. An object type is known by the names of its properties, and a field by
    its own name and type, since a struct can be inlined in different objects.
    """
    path = difference.path
    node = new.find(path) or old.find(path)
    if node and node.properties and difference.aspect not in _FIELD_ASPECTS:
        return repr(sorted(node.properties))
    last_field = max((index for index, step in enumerate(path) if isinstance(step, str)), default=0)
    return f"{format_path(path[last_field:])} {type_name(node.schema) if node else 'undeclared'}"


class Place(NamedTuple):
    """A field of a CRD, or of its custom resources in some ``versions``."""

    crd: str
    versions: tuple[str, ...]
    path: FieldPath

    @property
    def heading(self) -> str:
        """The CRD's name with the versions."""
        return f"{self.crd} {', '.join(self.versions)}".rstrip()

    def __str__(self) -> str:
        return f"{self.heading}: {format_path(self.path)}" if self.path else self.heading


@dataclass(frozen=True)
class Entry:
    """The ``changes`` that a report shows as one, since they are the same change at different places."""

    changes: list[Change]

    @property
    def first(self) -> Change:
        """The change that represents the others, and provides the proof."""
        return next((change for change in self.changes if change.proof), self.changes[0])

    @property
    def places(self) -> list[Place]:
        """The distinct fields that changed."""
        versions: dict[tuple[str, FieldPath], list[str]] = {}
        for change in self.changes:
            names = versions.setdefault((change.crd, change.path), [])
            if change.version and change.version not in names:
                names.append(change.version)
        return [Place(crd, tuple(names), path) for (crd, path), names in versions.items()]

    @property
    def note(self) -> str:
        """The text that follows the message if the change only follows a Kubernetes type, or else an empty string."""
        followed = self.first.kubernetes_type
        return f" (follows the Kubernetes type {followed})" if followed else ""

    def as_json(self) -> JsonObject:
        """Return the entry as ``crdkit diff -o json`` prints it."""
        places = [
            {"crd": change.crd, "version": change.version, "path": format_path(change.path)} for change in self.changes
        ]
        return self.first.as_json() | {"places": places}


def group(changes: Iterable[Change]) -> list[Entry]:
    """Combine the changes that have the same verdict and message, and the same declaration or the same path."""
    declarations: dict[tuple[object, ...], str] = {}
    groups: dict[tuple[str, ...], list[Change]] = defaultdict(list)
    for change in changes:
        effect = change.label, change.message, change.kubernetes_type
        place = *effect, change.crd, change.path
        # The versions of a CRD often declare a type with slightly different fields, so the first one decides.
        if place not in declarations:
            declarations[place] = change.declaration or format_path(change.path)
        key = *effect, declarations[place]
        groups[key].append(change)
    return list(map(Entry, groups.values()))
