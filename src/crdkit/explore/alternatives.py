"""Separates samples with the same name, which a project offers as alternatives, so that each can be explored apart."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from pathlib import PurePath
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
    """Yield enough alternatives for each sample to be in one.

    The objects of a directory or a file stay together if they can, since a sample often comes with its Secret. Each
    later alternative also has the first one's files, apart from those in which it replaces a Secret or ConfigMap.
    """
    groups: list[_Samples] = []
    for unit in _units(documents, cluster_scoped):
        for group in groups:
            if all(group[key].value == unit[key].value for key in group.keys() & unit.keys()):
                group.update(unit)
                break
        else:
            groups.append(unit)
    later_keys = {key for group in groups[1:] for key in group}
    for number, group in enumerate(groups, 1):
        replaced_files = {
            document.file
            for key, document in groups[0].items()
            if key in group and document.value["kind"] in ("Secret", "ConfigMap")
        }
        replaced_files -= {document.file for document in group.values()}
        shared = {
            key: document for key, document in groups[0].items() if key in group or document.file not in replaced_files
        }
        samples = [document.value for document in (shared | group).values()]
        if places := [f"{document.file}:{document.line()}" for key, document in group.items() if key in later_keys]:
            yield Alternative(number, f"Alternative {number} of {len(groups)} ({abbreviate(places)})", samples)
        else:
            yield Alternative(0, "", samples)


def _units(documents: Sequence[Document], cluster_scoped: Collection[GroupKind]) -> list[_Samples]:
    """Return the samples of each directory or, if that has a name twice, of each file and repetition in that file."""
    keys = [
        object_key(obj, namespaced=group_kind(obj) not in cluster_scoped) if "name" in obj["metadata"] else index
        for index, obj in enumerate(document.value for document in documents)
    ]
    in_directories = Counter(
        (PurePath(document.file).parent, key) for document, key in zip(documents, keys, strict=True)
    )
    mixed = {directory for (directory, _), count in in_directories.items() if count > 1}
    units: dict[object, _Samples] = {}
    in_files: Counter[object] = Counter()
    for document, key in zip(documents, keys, strict=True):
        file = PurePath(document.file)
        in_files[file, key] += 1
        units.setdefault((file, in_files[file, key]) if file.parent in mixed else file.parent, {})[key] = document
    return list(units.values())
