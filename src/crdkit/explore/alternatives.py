"""Separates samples with the same name, which a project offers as alternatives, so that each can be explored apart."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from typing import NamedTuple

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.manifests.documents import Document
from crdkit.checkers.manifests.identity import object_key

_Samples = dict[object, Document]
"""Samples by their kind, namespace and name."""


class Alternative(NamedTuple):
    """The ``samples`` to apply together, and the ``places`` (``file:line``) of those that other alternatives lack."""

    samples: list[JsonObject]
    places: list[str]


def split(documents: Sequence[Document]) -> list[Alternative]:
    """Return as few alternatives as have each sample once. Each has an object for every name of the first.

    The objects of a file stay together, since a sample often comes with its Secret.
    """
    groups: list[_Samples] = []
    for unit in _units(documents):
        for group in groups:
            if all(group[key].value == unit[key].value for key in group.keys() & unit.keys()):
                group.update(unit)
                break
        else:
            groups.append(unit)
    replaced = {key for group in groups[1:] for key in group}
    return [
        Alternative(
            [document.value for document in (groups[0] | group).values()],
            [f"{document.file}:{document.line()}" for key, document in group.items() if key in replaced],
        )
        for group in groups
    ]


def _units(documents: Sequence[Document]) -> list[_Samples]:
    """Return the samples of each file. If a file has a name again, that object begins a further unit."""
    units: dict[object, _Samples] = {}
    counts: Counter[object] = Counter()
    for index, document in enumerate(documents):
        key = object_key(document.value) if "name" in document.value["metadata"] else index
        counts[document.file, key] += 1
        units.setdefault((document.file, counts[document.file, key]), {})[key] = document
    return list(units.values())
