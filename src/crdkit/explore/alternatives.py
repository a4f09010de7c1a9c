"""Separates samples with the same name, which a project offers as alternatives, so that each can be explored apart."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from typing import NamedTuple

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.manifests.documents import Document
from crdkit.checkers.manifests.identity import GroupKind, group_kind, object_key
from crdkit.checkers.report.formats import abbreviate

_Samples = dict[object, Document]
"""Samples by their kind, namespace and name."""


class Alternative(NamedTuple):
    """Some ``samples`` to apply together. If they are the only ones, the ``number`` is 0 and there is no heading."""

    number: int
    heading: str
    samples: list[JsonObject]


def split(documents: Sequence[Document], cluster_scoped: Collection[GroupKind] = ()) -> Iterator[Alternative]:
    """Yield enough alternatives for each sample to be in one. Each has an object for every name of the first.

    The objects of a file stay together, since a sample often comes with its Secret.
    """
    groups: list[_Samples] = []
    for unit in _units(documents, cluster_scoped):
        for group in groups:
            if all(group[key].value == unit[key].value for key in group.keys() & unit.keys()):
                group.update(unit)
                break
        else:
            groups.append(unit)
    replaced = {key for group in groups[1:] for key in group}
    for number, group in enumerate(groups, 1):
        samples = [document.value for document in (groups[0] | group).values()]
        places = [f"{document.file}:{document.line()}" for key, document in group.items() if key in replaced]
        heading = f"Alternative {number} of {len(groups)} ({abbreviate(places)})"
        yield Alternative(number, heading, samples) if replaced else Alternative(0, "", samples)


def _units(documents: Sequence[Document], cluster_scoped: Collection[GroupKind]) -> list[_Samples]:
    """Return the samples of each file. If a file has a name again, that object begins a further unit."""
    units: dict[object, _Samples] = {}
    counts: Counter[object] = Counter()
    for index, document in enumerate(documents):
        namespaced = group_kind(document.value) not in cluster_scoped
        key = object_key(document.value, namespaced=namespaced) if "name" in document.value["metadata"] else index
        counts[document.file, key] += 1
        units.setdefault((document.file, counts[document.file, key]), {})[key] = document
    return list(units.values())
